/* env.h - builds what a step of an operation is told of the world (struct sherd_env): the time, a
 * random number, and which nodes of its key are reachable, slow or worth asking first. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_ENV_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_ENV_H

#include "client/engine/cluster/timekeeper.h"
#include "client/engine/operations/hedge.h"
#include "client/engine/operations/pool.h"

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_env_builder {
    const struct sherd_peers *peers;
    const struct sherd_current_map *current;
    struct sherd_timekeeper *timekeeper;
    const struct sherd_pool *pool;
    const struct sherd_flow *flow;
    const struct sherd_hedge *hedge;
    uint64_t random_state;

    /* True if all nodes are reachable, in the incarnations that the map knows, and none is slow or
     * overdue. A step then need not look at the nodes of its key. */
    bool are_all_well;
    struct sherd_met met;
};

/* Finds out whether all nodes are well. Call it in each turn, after the nodes have been judged. */
void sherd_env_builder_survey(struct sherd_env_builder *b);

/* Discards the last survey. Call it at once when a session ends or the map changes. */
static inline void sherd_env_builder_invalidate(struct sherd_env_builder *b)
{
    b->are_all_well = false;
}

/* Makes later steps back off from a transaction that somebody else is ending. */
void sherd_env_builder_stay_away(struct sherd_env_builder *b, struct sherd_ballot id);

void sherd_env_builder_build(struct sherd_env_builder *b, const struct sherd_run *run,
                             const struct sherd_event *event, struct sherd_env *env);

#endif
