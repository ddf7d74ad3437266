#include "client/engine/operations/pool.h"

#include <stdlib.h>

#include "client/net/call_ids.h"
#include "coord/base/assert.h"

void sherd_pool_fini(struct sherd_pool *pool)
{
    for (uint32_t i = 0; i < sherd_pool_size(pool); i++)
        sherd_run_fini(sherd_pool_at(pool, i));
    for (uint32_t i = 0; i < pool->chunk_count; i++)
        free(pool->chunks[i]);
}

struct sherd_run *sherd_pool_find(const struct sherd_pool *pool, uint64_t id)
{
    uint32_t index = (uint32_t)(id >> 16) & UINT16_MAX;
    struct sherd_run *run = index < sherd_pool_size(pool) ? sherd_pool_at(pool, index) : NULL;

    return run && run->active && sherd_run_tag(run) == (id & ~(uint64_t)UINT16_MAX) ? run : NULL;
}

static void grow(struct sherd_pool *pool)
{
    size_t runs = (size_t)(pool->chunk_count + 1) * SHERD_RUNS_CHUNK;
    struct sherd_run *chunk;

    if (pool->chunk_count == SHERD_RUNS_CHUNKS_MAX) return;
    if (sherd_timers_reserve(pool->timers, runs + pool->other_timers) < 0) return;
    chunk = calloc(SHERD_RUNS_CHUNK, sizeof(*chunk));
    if (!chunk) return;
    for (uint32_t i = SHERD_RUNS_CHUNK; i-- > 0;) { /* the first comes off the list first */
        chunk[i].index = pool->chunk_count * SHERD_RUNS_CHUNK + i;
        chunk[i].timer.kind = SHERD_TIMER_RUN;
        chunk[i].next_free = pool->free_runs;
        pool->free_runs = &chunk[i];
    }
    pool->chunks[pool->chunk_count++] = chunk;
}

struct sherd_run *sherd_pool_take(struct sherd_pool *pool)
{
    struct sherd_run *run;

    if (!pool->free_runs) grow(pool);
    run = pool->free_runs;
    if (!run) return NULL;
    pool->free_runs = run->next_free;
    run->generation = (run->generation + 1) & SHERD_ID_GENERATION_MASK;
    if (run->generation == 0) run->generation = 1;
    run->active = true;
    run->asked_round = 0;
    run->lacked_memory = false;
    /* It may still be queued from its last use; then it has nothing to tell. */
    run->pending = (struct sherd_pending){.next = run->pending.next, .queued = run->pending.queued};
    pool->active_runs++;
    sherd_operation_clear(&run->op);
    return run;
}

static void start(struct sherd_pool *pool, struct sherd_run *run)
{
    sherd_flow_start(pool->flow, run);
    sherd_inbox_put_start(pool->inbox, run);
}

void sherd_pool_launch(struct sherd_pool *pool, struct sherd_run *run)
{
    pool->active_writes += run->is_write;
    sherd_flow_admit(pool->flow, run);
    sherd_timers_set(pool->timers, &run->timer, run->op.deadline_us);
    if (run->is_write ? sherd_writers_add(&pool->writers, run)
                      : !sherd_sharing_add_read(&pool->sharing, run))
        start(pool, run);
}

void sherd_pool_release(struct sherd_pool *pool, struct sherd_run *run)
{
    struct sherd_run *successor = NULL;

    sherd_timers_cancel(pool->timers, &run->timer);
    sherd_flow_release(pool->flow, run);
    if (run->carrier)
        sherd_run_remove_follower(run->carrier, run);
    else if (run->is_follower)
        sherd_writers_remove_follower(&pool->writers, run);
    else if (run->is_write)
        successor = sherd_writers_remove_leader(&pool->writers, run);
    if (successor) start(pool, successor);
    pool->active_writes -= run->is_write;
    sherd_run_reset(run);
    run->user = NULL;
    run->active = false;
    run->next_free = pool->free_runs;
    pool->free_runs = run;
    pool->active_runs--;
}

struct sherd_op *sherd_pool_drop_follower(struct sherd_pool *pool, struct sherd_run *run)
{
    struct sherd_op *user = run->user;
    struct sherd_run *carrier = run->carrier;

    SHERD_ASSERT(run->is_follower);
    sherd_pool_release(pool, run);
    if (carrier && !carrier->user && !carrier->op.answered && !sherd_sharing_first_rider(carrier))
        sherd_pool_release(pool, carrier);
    return user;
}

void sherd_pool_forget(struct sherd_pool *pool, const struct sherd_op *op)
{
    for (uint32_t i = 0; i < sherd_pool_size(pool); i++) {
        struct sherd_run *run = sherd_pool_at(pool, i);
        if (run->user != op) continue;
        if (run->is_follower)
            sherd_pool_drop_follower(pool, run);
        else if (sherd_sharing_first_rider(run))
            run->user = NULL;
        else
            sherd_pool_release(pool, run); /* it may still want to look at the value */
        break;
    }
}
