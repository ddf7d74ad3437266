/* relief.h - lowers the share of a node that stays overloaded or nearly full. Pure.
 *
 * It works in the pools whose policy follows the load, and only sets `relief` in the map. The
 * planner takes that as a lower weight and moves the slots, so it never moves them back by itself.
 *
 * A node stands out if it is busy or nearly full, and well above the median of the pool's other
 * nodes: where all are loaded, moves would only add work. Four rules prevent oscillation:
 *   1. A node must stand out for SHERD_RELIEF_AFTER_MS before its share is halved.
 *   2. No time counts while slots of the pool are moved or rebuilt, which is load of its own.
 *   3. A share is doubled only if the node would be clear of the limits with twice its load.
 *   4. That must hold for SHERD_RESTORE_AFTER_MS, and twice as long after each relapse. */
#ifndef SHERD_COORD_BALANCE_RELIEF_H
#define SHERD_COORD_BALANCE_RELIEF_H

#include "coord/base/strain.h"
#include "coord/map/map.h"

enum {
    SHERD_NEARLY_FULL_PERCENT = 80,
    SHERD_RELIEF_AFTER_MS = 10000,
    SHERD_RESTORE_AFTER_MS = 60000,
};

struct sherd_relief_node {
    uint32_t hot_ms, calm_ms;
    uint8_t relapses;
    bool was_restored; /* since it was last relieved */
};

/* It begins as all zero, and only sets the pace. */
struct sherd_relief {
    uint64_t looked_ms;
    struct sherd_relief_node nodes[SHERD_POOLS_MAX][SHERD_NODES_MAX];
};

/* Call it at least once a second. `strains` and `alive` are by node id. Returns whether it has
 * changed map->pools. */
bool sherd_relief_step(struct sherd_relief *r, struct sherd_map *map,
                       const struct sherd_strain *strains, const bool *alive, uint64_t now_ms);

/* For a namespace that is about to be placed. If it is alone in its pool, nothing has to move, so
 * the shares follow the capacity that the nodes have left at once. */
void sherd_relief_begin(struct sherd_map *map, const struct sherd_namespace *ns,
                        const struct sherd_strain *strains, const bool *alive);

#endif
