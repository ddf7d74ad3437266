/* balance.h - which slots should move, and where to. Pure.
 *
 * A plan leads from a map to a layout in which, in this order of importance,
 *   1. no node that drains, has weight 0 or is outside the pool of a namespace holds its slots,
 *   2. each partition is spread over the zones as evenly as they allow,
 *   3. each node is within a slot of its share of each namespace (shares.h), and
 *   4. each node is within a slot, or 3 %, of its share of all namespaces together.
 * In a pool with the policy `random`, 3 allows a quarter of the share more or less, and 4 does not
 * apply. Every step of the search improves on one of these and harms none before it, so plans
 * cannot oscillate, and a balanced map has an empty plan.
 *
 * The moves of a plan are independent. The caller may make any of them in any order and plan again
 * at any time. The plan does not say whether a move can begin now: the caller checks that the
 * partition is clean, has no move under way, and that its holders are alive. */
#ifndef SHERD_COORD_BALANCE_BALANCE_H
#define SHERD_COORD_BALANCE_BALANCE_H

#include "coord/map/map.h"

/* Too large for a stack. It needs no initialisation. */
struct sherd_balance {
    uint32_t moves;                                   /* those under way are not among them */
    uint32_t moving[SHERD_PARTITIONS];                /* the slots of each partition that move */
    uint16_t node[SHERD_PARTITIONS][SHERD_SLOTS_MAX]; /* the target of each of those slots */
};

/* Plans all moves that remain, and returns their number. Moves under way count as done.
 *
 * `usable` tells for each node whether it can take a slot now; the node's state and weight need
 * not be considered in it. A node that is not usable keeps its share as long as it holds any slot,
 * so nothing moves because a node is unreachable. Partitions that are lost or have a vacant slot
 * stay as they are. The result depends only on `usable` and on the map's nodes, pools and holders.
 */
uint32_t sherd_balance_plan(struct sherd_balance *plan, const struct sherd_map *map,
                            const bool *usable);

/* Evens out a namespace that is being created, by changing `node` of its partitions in place. All
 * their slots must name usable nodes. */
void sherd_balance_spread(struct sherd_map *map, const struct sherd_namespace *ns,
                          const bool *usable);

#endif
