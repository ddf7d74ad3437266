/* pool.h - the operation pool: owns the runs, from their admission to their release.
 *
 * Runs are allocated in chunks and reused. They never move, and each use has a new generation, so a
 * late answer cannot reach the wrong operation. Releasing a run gives back its timer, its bytes and
 * its share of flow control, and starts the next write of its key. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_POOL_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_POOL_H

#include "client/engine/operations/flow.h"
#include "client/engine/operations/inbox.h"
#include "client/engine/operations/sharing.h"
#include "client/engine/operations/writers.h"

enum { SHERD_RUNS_CHUNK = 64, SHERD_RUNS_CHUNKS_MAX = 64 };

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_pool {
    struct sherd_timers *timers;
    size_t other_timers; /* how many timers others may set; the pool reserves its own on top */
    struct sherd_flow *flow;
    struct sherd_inbox *inbox;

    size_t active_runs, active_writes;
    struct sherd_run *free_runs;
    uint32_t chunk_count;
    struct sherd_run *chunks[SHERD_RUNS_CHUNKS_MAX];
    struct sherd_writers writers;
    struct sherd_sharing sharing;
};

void sherd_pool_fini(struct sherd_pool *pool);

/* The number of runs, active or not, and the one at an index below that number. */
static inline uint32_t sherd_pool_size(const struct sherd_pool *pool)
{
    return pool->chunk_count * SHERD_RUNS_CHUNK;
}

static inline struct sherd_run *sherd_pool_at(const struct sherd_pool *pool, uint32_t index)
{
    return &pool->chunks[index / SHERD_RUNS_CHUNK][index % SHERD_RUNS_CHUNK];
}

/* The run that a request's id belongs to, or NULL if it has ended. */
struct sherd_run *sherd_pool_find(const struct sherd_pool *pool, uint64_t id);

/* Takes a run for the caller to fill in and launch. Returns NULL if the pool cannot grow. */
struct sherd_run *sherd_pool_take(struct sherd_pool *pool);

/* Sets the run's deadline and starts it, or queues it behind the write in progress on its key, or
 * lets it ride on a read of its key that is about to start. */
void sherd_pool_launch(struct sherd_pool *pool, struct sherd_run *run);

void sherd_pool_release(struct sherd_pool *pool, struct sherd_run *run);

/* Releases a follower, and its carrier if that ran only for it. Returns its operation, which is
 * still to be ended. */
struct sherd_op *sherd_pool_drop_follower(struct sherd_pool *pool, struct sherd_run *run);

/* Releases the run of an operation, if it has one, without answering it. A run that has riders
 * goes on for them. */
void sherd_pool_forget(struct sherd_pool *pool, const struct sherd_op *op);

#endif
