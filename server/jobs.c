#include "server/jobs.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/compute.h"

enum {
    JOB_TIMEOUT_MS = 3000,
    PACE_MS = 250,
    COPIES = 4, /* of a value in one job, about: the shards that came, itself, its new shards */
};

struct sherd_job {
    struct sherd_op op;
    struct sherd_jobs *jobs;
    struct sherd_job *next, **link; /* link: what points at this one */
    sherd_job_done *done;
    void *context;
    struct sherd_pace_share share;
    uint8_t key[];
};

static void unlink_job(struct sherd_job *job)
{
    sherd_pace_give_back(&job->jobs->pace, job->share);
    *job->link = job->next;
    if (job->next) job->next->link = job->link;
}

static void link_job(struct sherd_jobs *jobs, struct sherd_job *job)
{
    job->next = jobs->first;
    job->link = &jobs->first;
    if (job->next) job->next->link = &job->next;
    jobs->first = job;
}

static void on_done(struct sherd_op *op)
{
    struct sherd_job *job = op->context;

    unlink_job(job);
    job->done(job->context, op->key, op->outcome);
    free(op->result.data);
    free(job);
}

static int start(struct sherd_jobs *jobs, const struct sherd_op *op, uint32_t value_size,
                 sherd_job_done *done, void *context)
{
    struct sherd_bytes key = op->key;

    if (key.size == 0 || key.size > SHERD_KEY_BYTES_MAX) return -EINVAL;

    struct sherd_job *job = calloc(1, sizeof(*job) + key.size);
    int rc;

    if (!job) return -ENOMEM;
    memcpy(job->key, key.data, key.size);
    job->jobs = jobs;
    job->done = done;
    job->context = context;
    job->op = *op;
    job->op.key = (struct sherd_bytes){job->key, key.size};
    job->op.timeout_ms = JOB_TIMEOUT_MS;
    job->op.done = on_done;
    job->op.context = job;
    job->share = sherd_pace_take(&jobs->pace, (uint64_t)COPIES * value_size);
    link_job(jobs, job);
    rc = sherd_engine_submit(jobs->engine, &job->op);
    if (rc < 0) {
        unlink_job(job);
        free(job);
    }
    return rc;
}

bool sherd_jobs_have_room(struct sherd_jobs *jobs, uint64_t now_ms)
{
    sherd_pace_advance(&jobs->pace, now_ms / PACE_MS);
    return !sherd_pace_is_full(&jobs->pace);
}

int sherd_jobs_start(struct sherd_jobs *jobs, enum sherd_op_kind kind, struct sherd_bytes key,
                     uint32_t value_size, sherd_job_done *done, void *context)
{
    return start(jobs, &(struct sherd_op){.kind = kind, .key = key}, value_size, done, context);
}

int sherd_jobs_start_if(struct sherd_jobs *jobs, enum sherd_op_kind kind, struct sherd_bytes key,
                        struct sherd_ballot version, sherd_job_done *done, void *context)
{
    const struct sherd_op op = {.kind = kind,
                                .key = key,
                                .use_expect = true,
                                .ack_quorum = true,
                                .expect = sherd_version_of(version)};

    return start(jobs, &op, 0, done, context);
}

void sherd_jobs_fini(struct sherd_jobs *jobs)
{
    for (struct sherd_job *job = jobs->first, *next; job; job = next) {
        next = job->next;
        free(job);
    }
    jobs->first = NULL;
}
