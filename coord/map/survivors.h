/* survivors.h - whether some slots of a partition still know what its open epochs decided. */
#ifndef SHERD_COORD_MAP_SURVIVORS_H
#define SHERD_COORD_MAP_SURVIVORS_H

#include "coord/map/map.h"

/* Voters of `x` that still have the memory they voted with, among these slots of `p`. */
static inline uint8_t sherd_epoch_survivors(const struct sherd_partition *p,
                                            const struct sherd_epoch *x, uint32_t slots)
{
    uint8_t count = 0;

    for (uint32_t rest = x->voters & slots; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        if (x->incarnation[slot] == p->incarnation[slot]) count++;
    }
    return count;
}

/* Whether enough of the oldest `epochs` open epochs is left for an answer to be fresh (PROTOCOL
 * 7.4). Without, it cannot even be said which keys had a value: after a scan of what is left, they
 * would have none. */
static inline bool sherd_partition_is_traceable(const struct sherd_partition *p, uint32_t epochs,
                                                uint32_t slots)
{
    for (const struct sherd_epoch *x = p->open; x < p->open + epochs; x++) {
        struct sherd_quorum quorum = sherd_epoch_quorum(p, x);
        if (sherd_epoch_survivors(p, x, slots) < quorum.n - quorum.q + 1) return false;
    }
    return true;
}

/* Whether every key can be read from these slots. */
static inline bool sherd_partition_is_readable(const struct sherd_partition *p, uint32_t slots)
{
    return sherd_slots_count(slots & p->voters) >= sherd_partition_quorum(p).r &&
           sherd_partition_is_traceable(p, p->open_count, slots);
}

#endif
