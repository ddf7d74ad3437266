/* queue.h - holds operations that are relayed to a node, from admission to their results.
 *
 * The writes of one key run one at a time, in order. Only a limited number of operations run at
 * once, and the others wait here rather than in the engine's queue, so an etcd or an origin that
 * does not answer holds up no other namespace. */
#ifndef SHERD_CLIENT_ENGINE_RAFT_QUEUE_H
#define SHERD_CLIENT_ENGINE_RAFT_QUEUE_H

#include "client/engine/raft/task.h"

enum { SHERD_RAFT_BUCKETS = 64 };

TAILQ_HEAD(sherd_raft_entries, sherd_raft_entry);

struct sherd_raft_queue {
    struct sherd_relay *relay;
    struct sherd_results *results;
    const struct sherd_task_kind *kind; /* that of Raft, unless the owner sets another */
    void *context;                      /* of the tasks */

    struct sherd_raft_entries blocked; /* behind a write of their key */
    struct sherd_raft_entries ready, running;
    struct sherd_raft_entries late; /* about to end with TIMEOUT; empty between turns */
    struct sherd_raft_entries
        writes[SHERD_RAFT_BUCKETS]; /* all, by the hash of the key, in order */
    size_t running_count;
    bool is_starting;
    struct sherd_alarm expiry; /* set while some operation waits */
};

void sherd_raft_queue_init(struct sherd_raft_queue *q, struct sherd_relay *relay,
                           struct sherd_results *results);

/* Frees all operations, and calls nobody. */
void sherd_raft_queue_fini(struct sherd_raft_queue *q);

/* Takes over an operation that has left the engine's queue. It may end at once. */
void sherd_raft_queue_add(struct sherd_raft_queue *q, struct sherd_op *op,
                          const struct sherd_namespace *ns);

/* Takes an operation back if it is here. Its `done` is not called. */
void sherd_raft_queue_forget(struct sherd_raft_queue *q, const struct sherd_op *op);

/* Makes an operation end with TIMEOUT if it is here and has not been started. */
void sherd_raft_queue_withdraw(struct sherd_raft_queue *q, const struct sherd_op *op);

#endif
