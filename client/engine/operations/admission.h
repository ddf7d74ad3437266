/* admission.h - takes operations out of the waiting queue: it starts, refuses or expires them.
 *
 * An operation starts when the map and the time are known, the pool has a place for it and flow
 * control allows it. Operations start in order, except that reads pass writes that have no place.
 */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_ADMISSION_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_ADMISSION_H

#include "client/engine/cluster/freshness.h"
#include "client/engine/operations/step.h"

enum { SHERD_WRITES_MAX = 55 * SHERD_RUNS_CHUNK }; /* the places of the pool that writes may take */

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_admission {
    const struct sherd_peers *peers;
    const struct sherd_current_map *current;
    const struct sherd_connector *connector;
    const struct sherd_timekeeper *timekeeper;
    struct sherd_freshness *freshness;
    struct sherd_waiting *waiting;
    struct sherd_pool *pool;
    struct sherd_flow *flow;
    struct sherd_stepper *stepper;
    struct sherd_results *results;
    bool is_server;
    /* Takes over an operation that needs no run: any in a Raft namespace, and those for which
     * `needs_origin` is true. That is NULL in a server, which sees only what is cached. */
    void (*divert)(void *context, struct sherd_op *op, const struct sherd_namespace *ns);
    bool (*needs_origin)(const struct sherd_op *op, const struct sherd_namespace *ns);
    void *divert_context;

    bool lacks_run;           /* this turn found no memory for another; the next one tries again */
    uint64_t forgotten_count; /* waiting operations that their callers took back, ever */
    uint64_t expired_us;      /* when the deadlines were last checked */
};

/* True if sherd_admission_start() has something to do. */
bool sherd_admission_can_start(const struct sherd_admission *a);

/* Starts or refuses as many operations as one turn allows. */
void sherd_admission_start(struct sherd_admission *a);

/* Ends the waiting operations whose deadlines have passed. It looks every 20 ms at most. */
void sherd_admission_expire(struct sherd_admission *a);

/* Takes back an operation, whether it waits or runs. Its `done` is not called. */
void sherd_admission_forget(struct sherd_admission *a, struct sherd_op *op);

/* Lets a write begin no further attempt, whether it waits or runs. It then ends with TIMEOUT. */
void sherd_admission_withdraw(struct sherd_admission *a, struct sherd_op *op);

#endif
