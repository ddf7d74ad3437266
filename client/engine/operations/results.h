/* results.h - gives callers the outcomes of their operations, in the terms of sherd.h.
 *
 * All functions call the operation's `done`, which may submit, forget or free operations. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_RESULTS_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_RESULTS_H

#include "client/engine/caller.h"
#include "client/engine/cluster/reporter.h"
#include "client/engine/operations/pool.h"

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_results {
    struct sherd_pool *pool;
    struct sherd_flow *flow;
    struct sherd_reporter *reporter;
    /* Offers a read that has missed in a namespace with an origin. True: it is taken over. */
    bool (*take_miss)(void *context, struct sherd_op *op, const struct sherd_namespace *ns);
    void *miss_context;

    /* May be NULL. It sees each operation that the cluster has answered, before its caller does.
     * `begun_us` is 0 for one that is not counted. */
    void (*observe)(void *observer, struct sherd_op *op, uint64_t begun_us);
    void *observer;

    int finished; /* operations, since the owner last cleared this */
};

/* Answers the caller of a run, those of its riders, and those of the writes that it overtook. */
void sherd_results_answer(struct sherd_results *results, struct sherd_run *run);

/* Ends an operation that has no run, with no result but its outcome. */
void sherd_results_end(struct sherd_results *results, struct sherd_op *op,
                       enum sherd_outcome outcome);

/* Ends a GET whose results the near cache has filled in. */
void sherd_results_end_local_hit(struct sherd_results *results, struct sherd_op *op);

/* The results of an operation that has succeeded without a run. */
struct sherd_op_yield {
    struct sherd_value value; /* of an INCREMENT, without the number's text */
    uint64_t size;
    int64_t number;
};

/* Ends such an operation with OK. Its caller owns the value. */
void sherd_results_succeed(struct sherd_results *results, struct sherd_op *op,
                           const struct sherd_op_yield *yield);

/* Ends an operation that has no run with the results of another, whose value its caller owns. */
void sherd_results_adopt(struct sherd_results *results, struct sherd_op *op,
                         const struct sherd_op *from, enum sherd_outcome outcome);

#endif
