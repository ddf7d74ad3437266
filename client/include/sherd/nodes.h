/* nodes.h - adds, changes and removes the nodes of a running cluster. See docs/operations.md.
 *
 * The changes need the keeper and an administrator, and wait like sherd_run(). Each returns once
 * the change is durable and the reachable nodes follow it. Each may be repeated, also after
 * UNCERTAIN. They return 0, or a negative errno. */
#ifndef SHERD_NODES_H
#define SHERD_NODES_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

enum sherd_member_state {
    SHERD_MEMBER_ACTIVE,
    SHERD_MEMBER_DRAINING, /* its data moves to the other nodes, and it gets no more */
    SHERD_MEMBER_REMOVED,  /* only its id and last endpoint are left */
};

struct sherd_member_info {
    char endpoint[128];
    char zone[32]; /* empty if it has none */
    uint16_t weight;
    enum sherd_member_state state;
    bool has_started; /* its server has reported since it was added */
    uint32_t slots;   /* partitions of which it has or is getting shards, or that still need it */
};

/* Describes a node as the newest map that the client has, and does not wait; see
 * sherd_cluster_describe(). False: there is no map, or the id has never been used. */
SHERD_API bool sherd_member_describe(const struct sherd_client *c, uint16_t node,
                                     struct sherd_member_info *out);

/* Whether the client's map says that the node was removed. Ids have such gaps. */
SHERD_API bool sherd_member_is_removed(const struct sherd_client *c, uint16_t node);

/* What is NULL or 0 stays as it is. A new node has no zone and the weight 1 then. */
struct sherd_member_spec {
    const char *endpoint; /* "tcp://HOST:PORT" or "HOST:PORT" */
    const char *zone;     /* "": none */
    unsigned weight;      /* up to 1000 */
    bool ends_drain;
};

struct sherd_member_result {
    /* BAD_ARGUMENT: the spec is malformed. NOT_FOUND: there is no such node. CONFLICT: the keeper
     * refuses. Nothing has changed after these three, and `why` has a sentence. */
    enum sherd_outcome outcome;
    uint16_t node; /* after OK */
    char why[512];
};

/* Adds a node at spec->endpoint, unless it is there already. It gets data once its server runs. */
SHERD_API int sherd_member_add(struct sherd_client *c, const struct sherd_member_spec *spec,
                               struct sherd_member_result *out);

/* Another endpoint is refused while the node's server runs at the old one. */
SHERD_API int sherd_member_set(struct sherd_client *c, uint16_t node,
                               const struct sherd_member_spec *spec,
                               struct sherd_member_result *out);

/* Begins to move the node's data away. It is refused if a namespace would lack nodes. */
SHERD_API int sherd_member_drain(struct sherd_client *c, uint16_t node,
                                 struct sherd_member_result *out);

/* Removes a node that has no slots. Any other is only drained, with the outcome OK as well: call
 * this again when its `slots` are 0. It is refused like a drain, and for the only possible keeper.
 */
SHERD_API int sherd_member_remove(struct sherd_client *c, uint16_t node,
                                  struct sherd_member_result *out);

#ifdef __cplusplus
}
#endif

#endif
