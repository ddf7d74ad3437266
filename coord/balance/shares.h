/* shares.h - how many slots of a namespace each node should hold. Pure.
 *
 * Shares follow the weights as far as two rules allow: a node holds at most one slot of a
 * partition, and a partition is spread over the zones as evenly as possible. What a node or a zone
 * cannot take goes to the others, again by weight. */
#ifndef SHERD_COORD_BALANCE_SHARES_H
#define SHERD_COORD_BALANCE_SHARES_H

#include "coord/map/map.h"

enum { SHERD_SHARE_SLOT = 1 << 16 }; /* shares are fixed-point numbers; this is one slot */

/* The nodes among which slots are shared. */
struct sherd_sharers {
    uint16_t node_count, zone_count;
    uint16_t weight[SHERD_NODES_MAX]; /* 0: the node has no share */
    uint8_t zone[SHERD_NODES_MAX];    /* zones are numbered from 0 */
};

/* Takes the nodes of the pool `default` that are `present` and may hold slots. */
void sherd_sharers_init(struct sherd_sharers *sharers, const struct sherd_map *map,
                        const bool *present);

/* Takes those of another pool in their place. Weights are lowered by the pool's relief, but never
 * to 0: a relieved node still holds what no other can. */
void sherd_sharers_weigh(struct sherd_sharers *sharers, const struct sherd_map *map, uint8_t pool,
                         const bool *present);

/* The share of each node in `partitions` partitions of `n` slots each. */
void sherd_shares_of(const struct sherd_sharers *sharers, uint16_t partitions, uint8_t n,
                     uint32_t shares[SHERD_NODES_MAX]);

#endif
