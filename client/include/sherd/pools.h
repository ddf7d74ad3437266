/* pools.h - named sets of nodes, each with a policy that places the slots of its namespaces. See
 * docs/pools.md.
 *
 * All functions wait like sherd_run(), and return 0 or a negative errno. A change needs the keeper
 * and an administrator, and may be repeated. Its result is that of a change of a node (nodes.h),
 * where NOT_FOUND is about the pool or one of the nodes. */
#ifndef SHERD_POOLS_H
#define SHERD_POOLS_H

#include <sherd/nodes.h>

#ifdef __cplusplus
extern "C" {
#endif

/* What is NULL stays as it is. A new pool needs nodes, and its policy is rendezvous by default. */
struct sherd_pool_spec {
    const char *nodes;  /* ids and ranges of ids, such as "0,2,5-8" */
    const char *policy; /* rendezvous, round-robin, random, least-used or two-choices */
};

/* The rules for `name` are those for a namespace's. CONFLICT: another pool has the name, or there
 * are 32. */
SHERD_API int sherd_pool_create(struct sherd_client *c, const char *name,
                                const struct sherd_pool_spec *spec,
                                struct sherd_member_result *out);

/* The slots follow in the background. CONFLICT: a namespace of the pool would lack nodes, or the
 * pool is `default` and was given nodes. */
SHERD_API int sherd_pool_set(struct sherd_client *c, const char *name,
                             const struct sherd_pool_spec *spec, struct sherd_member_result *out);

/* CONFLICT: a namespace is in the pool, or it is `default`. */
SHERD_API int sherd_pool_remove(struct sherd_client *c, const char *name,
                                struct sherd_member_result *out);

/* Describes one pool as a JSON object, or with `name` NULL all as {"pools": [...]}, by the newest
 * map that the client has. The caller frees *json, which is NULL unless the outcome is OK.
 * NOT_FOUND: there is no such pool. */
SHERD_API int sherd_pool_describe(struct sherd_client *c, const char *name,
                                  enum sherd_outcome *outcome, char **json);

#ifdef __cplusplus
}
#endif

#endif
