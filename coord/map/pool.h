/* pool.h - a named set of nodes, and the policy by which slots are placed on them.
 *
 * Each namespace is in one pool, and only the nodes of that pool are given its slots. Pool 0 is
 * `default`: it always exists, has all nodes, and is valid when it is all zero. */
#ifndef SHERD_COORD_MAP_POOL_H
#define SHERD_COORD_MAP_POOL_H

#include <stdint.h>

#include "coord/base/limits.h"

enum {
    SHERD_POOLS_MAX = 32, /* `default` included */
    SHERD_NO_POOL = UINT8_MAX,
    SHERD_RELIEF_MAX = 100,
};

/* coord/balance/policy.h says what they do. */
enum sherd_policy {
    SHERD_POLICY_RENDEZVOUS,
    SHERD_POLICY_ROUND_ROBIN,
    SHERD_POLICY_RANDOM,
    SHERD_POLICY_LEAST_USED,
    SHERD_POLICY_TWO_CHOICES,
    SHERD_POLICIES,
};

struct sherd_node_pool {
    char name[SHERD_NAMESPACE_BYTES_MAX]; /* as a namespace's; empty in pool 0 and in a free one */
    uint8_t policy;                       /* enum sherd_policy */
    bool has[SHERD_NODES_MAX];            /* by node id; unused in pool 0 */
    /* The percentage of each node's weight that is withheld because of its load (relief.h). It is
     * in the map so that every planner, also that of a later keeper, comes to the same shares. */
    uint8_t relief[SHERD_NODES_MAX];
};

struct sherd_pools {
    uint8_t last; /* the highest number that has been used */
    struct sherd_node_pool list[SHERD_POOLS_MAX];
};

static inline bool sherd_policy_follows_load(uint8_t policy)
{
    return policy == SHERD_POLICY_LEAST_USED || policy == SHERD_POLICY_TWO_CHOICES;
}

static inline bool sherd_pool_exists(const struct sherd_pools *all, uint8_t pool)
{
    return pool == 0 || (pool <= all->last && all->list[pool].name[0] != '\0');
}

static inline bool sherd_pool_has(const struct sherd_pools *all, uint8_t pool, uint16_t node)
{
    return pool == 0 || all->list[pool].has[node];
}

static inline const char *sherd_pool_name(const struct sherd_pools *all, uint8_t pool)
{
    return pool == 0 ? "default" : all->list[pool].name;
}

/* The number of the pool with this name, or SHERD_NO_POOL. */
uint8_t sherd_pool_named(const struct sherd_pools *all, const char *name);

#endif
