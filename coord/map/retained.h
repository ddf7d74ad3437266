/* retained.h - shards that a node keeps after it has lost its slot. Pure.
 *
 * A node that is marked out and returns with its store does not erase it. It retains the records of
 * a partition, and gets its slot back as a learner if no voter holds that slot. Once the partition
 * is fully protected without them, it offers its shards of lost values, and then drops them all. It
 * also offers them while another slot is vacant, because it would drop them to take that one.
 *
 * The retained records decide nothing, because the voters may have deleted a key and collected its
 * tombstone in the meantime. Two rules ensure that. sherd_choose() ignores a ballot of an older
 * epoch that no voter holds. And before a learner reports that it is rebuilt, it discards every
 * entry of an older epoch whose version no voter holds. What remains serves for decoding at once,
 * and need not be rebuilt.
 *
 * If fewer than k voters have their state, the partition is in `salvage`: the learners only compare
 * their records with those voters, and are then admitted, which makes up k again. */
#ifndef SHERD_COORD_MAP_RETAINED_H
#define SHERD_COORD_MAP_RETAINED_H

#include "coord/map/map.h"

/* One byte says what a store has of a partition: 0 for nothing, or else the slot plus one, with
 * SHERD_RETAINED_WHOLE if the node has been a voter in that slot. A report adds
 * SHERD_RETAINED_OFFERED once the node has made its offer in the present epoch. */
enum { SHERD_RETAINED_WHOLE = 0x80, SHERD_RETAINED_OFFERED = 0x40 };

static inline bool sherd_retained_awaits_offer(uint8_t reported)
{
    return (reported & (SHERD_RETAINED_WHOLE | SHERD_RETAINED_OFFERED)) == SHERD_RETAINED_WHOLE;
}

static inline uint8_t sherd_retained_of(uint8_t slot, bool is_whole)
{
    return (uint8_t)((slot + 1) | (is_whole ? SHERD_RETAINED_WHOLE : 0));
}

static inline uint8_t sherd_retained_slot(uint8_t retained)
{
    return (uint8_t)((retained & ~SHERD_RETAINED_WHOLE) - 1);
}

static inline bool sherd_retained_is_of_slot(uint8_t retained, uint8_t slot)
{
    return (retained & ~SHERD_RETAINED_WHOLE) == slot + 1;
}

/* Whether `node`, whose store has `retained` of partition `p`, keeps it under a map that gives it
 * `slot` with a new incarnation, or no slot (-1). */
bool sherd_retained_is_kept(const struct sherd_partition *p, uint16_t node, uint8_t retained,
                            int slot);

/* Whether every slot has a voter other than `node`, and a scan has given each of them every value.
 */
bool sherd_retained_is_surplus(const struct sherd_partition *p, uint16_t node);

/* Whether `node` may be needed for a slot without a voter, while another node votes in the retained
 * one. */
bool sherd_retained_is_in_the_way(const struct sherd_partition *p, uint16_t node, uint8_t retained);

#endif
