/* placement.h - which nodes hold the slots of a partition.
 *
 * Weighted rendezvous hashing (Thaler and Ravishankar 1998; the weighting: Schindelhauer and
 * Schomaker 2005) in integers: score = -weight / log2(hash), so that every machine computes the
 * same. One slot per node; a partition takes its nodes from as many zones as there are before it
 * takes a second one from any. Nodes that name no zone are in one zone together. */
#ifndef SHERD_COORD_MAP_PLACEMENT_H
#define SHERD_COORD_MAP_PLACEMENT_H

#include "coord/map/map.h"

/* Whether the node is meant to hold slots. */
static inline bool sherd_placement_is_open(const struct sherd_node *node)
{
    return node->state == SHERD_NODE_ACTIVE && node->weight != 0;
}

/* Whether the node is meant to hold slots of the namespaces in this pool. */
static inline bool sherd_placement_takes(const struct sherd_map *map, uint8_t pool, uint16_t node)
{
    return sherd_placement_is_open(&map->nodes[node]) && sherd_pool_has(&map->pools, pool, node);
}

/* The same for the pool of a partition's namespace. */
static inline bool sherd_placement_takes_partition(const struct sherd_map *map, uint16_t partition,
                                                   uint16_t node)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(&map->namespaces, partition);

    return ns && sherd_placement_takes(map, ns->pool, node);
}

bool sherd_placement_same_zone(const struct sherd_node *a, const struct sherd_node *b);

/* The best node for one vacant slot of a partition that `taken` (slot -> node or SHERD_NO_NODE, n
 * of them) already occupies, or SHERD_NO_NODE. A node that drains is the last resort: a shard
 * there is better than none. `seed` is the partition, or any other number for another draw. */
uint16_t sherd_placement_replace(const struct sherd_node *nodes, uint16_t node_count,
                                 const bool *usable, uint32_t seed, uint8_t n,
                                 const uint16_t *taken);

/* Leaves in `usable` only the nodes among which sherd_placement_replace() would draw. */
void sherd_placement_narrow(const struct sherd_node *nodes, uint16_t node_count, uint8_t n,
                            const uint16_t *taken, bool *usable);

/* Sets nodes[id] for each node that holds a slot, or is the target of a move. */
void sherd_placement_add_holders(const struct sherd_map *map, bool *nodes);

/* One slot for each zone without which `p` has no read quorum. None if it has no parity. */
uint32_t sherd_placement_crowded(const struct sherd_node *nodes, const struct sherd_partition *p);

#endif
