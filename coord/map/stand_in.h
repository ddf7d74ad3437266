/* stand_in.h - how a partition of copies takes writes while a node restarts (PROTOCOL 7.7). Pure.
 *
 * At 1+1 the voter that is left has nobody for the second copy. So a spare node *stands in*: it
 * votes in one slot beyond those of the code, and is given nothing but the new writes. The absent
 * voter is *parked*: it becomes a learner, but keeps its incarnation and rebuilds nothing. When it
 * is back it votes again at once, and the stand-in is parked instead.
 *
 * Neither needs all values, because answers must be fresh for every open epoch (PROTOCOL 7.4), and
 * each of those epochs has two survivors. They are closed only by the map that dismisses the
 * stand-in, after a scan has given the others every value. */
#ifndef SHERD_COORD_MAP_STAND_IN_H
#define SHERD_COORD_MAP_STAND_IN_H

#include "coord/map/map.h"

/* The learners that have voted in an open epoch, with the memory that they still have. */
static inline uint32_t sherd_partition_parked(const struct sherd_partition *p)
{
    uint32_t parked = 0;

    for (uint32_t rest = p->learners; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);

        for (const struct sherd_epoch *x = p->open; x < p->open + p->open_count; x++)
            if (sherd_slots_has(x->voters, slot) && x->incarnation[slot] == p->incarnation[slot])
                parked |= sherd_slot(slot);
    }
    return parked;
}

/* The holders whose records count: those of any other may be stale (retained.h). */
static inline uint32_t sherd_partition_survivors(const struct sherd_partition *p)
{
    return p->voters | sherd_partition_parked(p);
}

/* The learners that must fetch all values. */
static inline uint32_t sherd_partition_rebuilders(const struct sherd_partition *p)
{
    return p->learners & sherd_partition_code_slots(p) & ~sherd_partition_parked(p);
}

#endif
