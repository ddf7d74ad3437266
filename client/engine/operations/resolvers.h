/* resolvers.h - finds out what became of transactions, by operations on their decision records
 * (coord/map/decision.h). All who ask the same question at the same time share one answer. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_RESOLVERS_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_RESOLVERS_H

#include "client/engine/caller.h"
#include "client/engine/operations/env.h"
#include "client/engine/operations/waiting.h"

struct sherd_resolver;

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_resolvers {
    struct sherd_waiting *waiting;
    struct sherd_env_builder *builder;

    struct sherd_resolver *first;
};

/* Frees the questions that are still open, and calls nobody. */
void sherd_resolvers_fini(struct sherd_resolvers *resolvers);

/* Calls `told` once, in a later turn. Returns 0, or -ENOMEM and does not call it. */
int sherd_resolvers_ask(struct sherd_resolvers *resolvers, struct sherd_ballot id,
                        enum sherd_asking how, sherd_resolve_handler *told, void *context,
                        uint64_t tag);

#endif
