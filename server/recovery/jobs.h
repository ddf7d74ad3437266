/* jobs.h - operations that the background thread runs on keys: FINISH, REPAIR, SHUT, EVICT, SHED.
 *
 * Each owns a copy of its key. Whoever starts jobs bounds how many of them it has. Those that read
 * a value wait here, first come first served, while others have too many bytes at hand; one that is
 * stuck does not count for long, unless memory is tight. */
#ifndef SHERD_SERVER_RECOVERY_JOBS_H
#define SHERD_SERVER_RECOVERY_JOBS_H

#include "client/engine/engine.h"
#include "client/engine/pace.h"
#include "server/common/signals.h"

enum { SHERD_JOB_TIMEOUT_MS = 3000 };

struct sherd_job;

/* Zero it before first use, but for the engine. */
struct sherd_jobs {
    struct sherd_engine *engine;
    uint64_t spare_bytes;    /* that jobs may have at hand beyond those of pace.h */
    struct sherd_job *first; /* of all */
    struct sherd_job *first_waiting, *last_waiting;
    struct sherd_pace pace;
    uint32_t lately_size; /* signals.h; any key may have such a value by now */
    uint64_t now_ms, log_due_ms;
};

/* `key` lives until this returns. May start jobs. */
typedef void sherd_job_done(void *context, struct sherd_bytes key, enum sherd_outcome outcome);

/* Starts what has waited, if there is room now. */
void sherd_jobs_turn(struct sherd_jobs *jobs, uint64_t now_ms, const struct sherd_signals *signals);

/* The larger of `size` and what a job would read of this value. */
static inline uint32_t sherd_jobs_larger(uint32_t size, const struct sherd_meta *meta)
{
    uint32_t coded = sherd_meta_is_bare(meta) ? 0 : sherd_meta_coded_size(meta);

    return coded > size ? coded : size;
}

/* What a job would read of the value that this LOOK has found, if any. */
static inline uint32_t sherd_jobs_size_found(const struct sherd_op *look)
{
    return look->large ? 0 : (uint32_t)look->size;
}

/* Whether the next job would have to wait for the memory of one that is started now. */
bool sherd_jobs_would_hold_up(const struct sherd_jobs *jobs, uint32_t value_size);

/* `value_size`: as far as it is known.
 * `done` is called from a later poll of the engine, exactly once, unless jobs are ended before.
 * 0; -ENOMEM, -EINVAL (no key): `done` is not called. */
int sherd_jobs_start(struct sherd_jobs *jobs, enum sherd_op_kind kind, struct sherd_bytes key,
                     uint32_t value_size, sherd_job_done *done, void *context);

/* Likewise, a FINISH or a SETTLE with a time of its own. -EALREADY: the key has one of these, which
 * this would outbid. */
int sherd_jobs_finish(struct sherd_jobs *jobs, enum sherd_op_kind kind, struct sherd_bytes key,
                      uint32_t value_size, uint32_t timeout_ms, sherd_job_done *done,
                      void *context);

/* Likewise, a SHUT of all ballots below this clock. */
int sherd_jobs_shut(struct sherd_jobs *jobs, struct sherd_bytes key, uint64_t clock,
                    uint32_t value_size, sherd_job_done *done, void *context);

/* Likewise, EVICT or SHED, if the value is still of this entry's version. */
int sherd_jobs_start_if(struct sherd_jobs *jobs, enum sherd_op_kind kind, struct sherd_bytes key,
                        const struct sherd_entry *entry, sherd_job_done *done, void *context);

/* Frees the jobs with this context that still wait; `done` is not called. Returns how many. */
unsigned sherd_jobs_cancel(struct sherd_jobs *jobs, const void *context);

/* Frees what still runs: after the engine was closed. */
void sherd_jobs_fini(struct sherd_jobs *jobs);

#endif
