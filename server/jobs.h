/* jobs.h - operations that the background thread runs on keys: FINISH, REPAIR, REMOVE and SHED.
 *
 * Each owns a copy of its key. Whoever starts jobs bounds how many of them it has running, and
 * asks sherd_jobs_have_room() before one that reads a value. */
#ifndef SHERD_SERVER_JOBS_H
#define SHERD_SERVER_JOBS_H

#include "client/engine.h"
#include "client/pace.h"

struct sherd_job;

struct sherd_jobs {
    struct sherd_engine *engine;
    struct sherd_job *first; /* running */
    struct sherd_pace pace;
};

/* `key` lives until this returns. May start jobs. */
typedef void sherd_job_done(void *context, struct sherd_bytes key, enum sherd_outcome outcome);

/* Whether the values that jobs have at hand leave memory for another. Those that are stuck do not
 * count for long. */
bool sherd_jobs_have_room(struct sherd_jobs *jobs, uint64_t now_ms);

/* The larger of `size` and what a job would read of this value. */
static inline uint32_t sherd_jobs_larger(uint32_t size, const struct sherd_meta *meta)
{
    return !sherd_meta_is_bare(meta) && meta->size > size ? meta->size : size;
}

/* `value_size`: as far as it is known.
 * `done` is called from a later poll of the engine, exactly once, unless jobs are ended before.
 * 0; -ENOMEM, -EINVAL (no key): `done` is not called. */
int sherd_jobs_start(struct sherd_jobs *jobs, enum sherd_op_kind kind, struct sherd_bytes key,
                     uint32_t value_size, sherd_job_done *done, void *context);

/* Likewise, REMOVE or SHED, if the value is still of this version. */
int sherd_jobs_start_if(struct sherd_jobs *jobs, enum sherd_op_kind kind, struct sherd_bytes key,
                        struct sherd_ballot version, sherd_job_done *done, void *context);

/* Frees what still runs: after the engine was closed. */
void sherd_jobs_fini(struct sherd_jobs *jobs);

#endif
