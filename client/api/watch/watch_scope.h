/* watch_scope.h - which keys a watch is about: a prefix in one namespace. It never changes.
 *
 * The modules of a watch number the namespace's partitions from 0, and call such a number `part`.
 */
#ifndef SHERD_CLIENT_API_WATCH_SCOPE_H
#define SHERD_CLIENT_API_WATCH_SCOPE_H

#include "client/engine/engine.h"

struct sherd_watch_scope {
    struct sherd_engine *engine;
    uint16_t ns, first, part_count; /* the namespace, and its partitions in the map */
    size_t prefix_size;
    uint8_t prefix[SHERD_KEY_BYTES_MAX]; /* as nodes know it */
};

/* The engine's namespace must be in its map. */
static inline void sherd_watch_scope_init(struct sherd_watch_scope *scope,
                                          struct sherd_engine *engine, struct sherd_bytes prefix)
{
    const struct sherd_namespace *ns = sherd_engine_namespace(engine);

    scope->engine = engine;
    scope->ns = ns->id;
    scope->first = ns->first;
    scope->part_count = ns->partitions;
    scope->prefix_size = sherd_key_in(ns->id, prefix, scope->prefix);
}

static inline struct sherd_bytes sherd_watch_scope_prefix(const struct sherd_watch_scope *scope)
{
    return (struct sherd_bytes){scope->prefix, scope->prefix_size};
}

/* True if the namespace still exists, with the same partitions. Any poll may change that. */
static inline bool sherd_watch_scope_exists(const struct sherd_watch_scope *scope)
{
    const struct sherd_namespace *ns = sherd_engine_namespace(scope->engine);

    return ns && ns->id == scope->ns && ns->first == scope->first &&
           ns->partitions == scope->part_count;
}

/* The partition, as the newest map has it. */
static inline const struct sherd_partition *
sherd_watch_scope_partition(const struct sherd_watch_scope *scope, uint16_t part)
{
    return sherd_map_partition(sherd_engine_map(scope->engine), (uint32_t)scope->first + part);
}

#endif
