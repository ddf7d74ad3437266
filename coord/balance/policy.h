/* policy.h - which node of a pool gets a slot that has no holder. Pure.
 *
 * Zones come first under every policy (placement.h). Among the nodes that they leave,
 *   rendezvous   takes the best weighted hash of partition and node,
 *   round-robin  takes the nodes in the order of their ids, each partition beginning one further,
 *   random       draws one by weight,
 *   least-used   takes the least loaded, or draws among those that are nearly so, and
 *   two-choices  draws two, and takes the less loaded (Azar, Broder, Karlin and Upfal 1994).
 * How many slots a node keeps in the long run is up to the planner (balance.h). */
#ifndef SHERD_COORD_BALANCE_POLICY_H
#define SHERD_COORD_BALANCE_POLICY_H

#include "coord/base/strain.h"
#include "coord/map/map.h"

struct sherd_candidates {
    const struct sherd_map *map;
    const struct sherd_namespace *ns;   /* whose pool is chosen from */
    const bool *usable;                 /* by node id; the pool need not be considered in it */
    const struct sherd_strain *strains; /* by node id */
};

/* A node for one more slot of a partition that `taken` (slot -> node or SHERD_NO_NODE, k + m of
 * them) occupies, or SHERD_NO_NODE. The same arguments give the same node. */
uint16_t sherd_policy_choose(const struct sherd_candidates *from, uint16_t partition,
                             const uint16_t *taken);

#endif
