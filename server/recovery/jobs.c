#include "server/recovery/jobs.h"

#define LIBBSD_NETBSD_VIS /* it warns unless told which of its two forms is meant */
#include <bsd/vis.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/log.h"
#include "client/value/compute.h"
#include "coord/base/assert.h"

enum {
    PACE_MS = 250,
    LOG_EVERY_MS = 1000,
    COPIES = 4, /* of a value in one job, about: itself, and its shards */
    SMALL_COST_BYTES = SHERD_PACE_BYTES / 128, /* dozens of such jobs leave room for others */
};

struct sherd_job {
    struct sherd_op op;
    struct sherd_jobs *jobs;
    struct sherd_job *next, **link; /* link: what points at this one */
    struct sherd_job *next_waiting;
    uint32_t value_size;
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

/* Only the operator can mend that, and nothing else names the key. */
static void log_unverifiable(struct sherd_jobs *jobs, struct sherd_bytes key)
{
    const struct sherd_map *map = sherd_engine_map(jobs->engine);
    const struct sherd_namespace *ns = map ? sherd_namespaces_of_key(&map->namespaces, key) : NULL;
    struct sherd_bytes within = sherd_key_within(key);
    char text[4 * SHERD_KEY_BYTES_MAX + 1];

    if (!ns || jobs->now_ms < jobs->log_due_ms) return;
    jobs->log_due_ms = jobs->now_ms + LOG_EVERY_MS;
    strvisx(text, within.data, within.size, VIS_OCTAL | VIS_TAB | VIS_NL);
    log_warn(
        "a value's shards do not give its checksum; set or delete it anew: namespace %.*s, key %s",
        (int)sizeof(ns->name), ns->name, text);
}

static void on_done(struct sherd_op *op)
{
    struct sherd_job *job = op->context;

    if ((op->kind == SHERD_OP_REPAIR || op->kind == SHERD_OP_REPAIR_VOTERS) &&
        op->outcome == SHERD_DAMAGED)
        log_unverifiable(job->jobs, op->key);
    unlink_job(job);
    job->done(job->context, op->key, op->outcome);
    sherd_value_fini(&op->result);
    free(job);
}

static int make(struct sherd_jobs *jobs, const struct sherd_op *op, sherd_job_done *done,
                void *context, struct sherd_job **out)
{
    struct sherd_bytes key = op->key;

    if (key.size == 0 || key.size > SHERD_KEY_BYTES_MAX) return -EINVAL;

    struct sherd_job *job = calloc(1, sizeof(*job) + key.size);

    if (!job) return -ENOMEM;
    memcpy(job->key, key.data, key.size);
    job->jobs = jobs;
    job->done = done;
    job->context = context;
    job->op = *op;
    job->op.key = (struct sherd_bytes){job->key, key.size};
    if (op->timeout_ms == 0) job->op.timeout_ms = SHERD_JOB_TIMEOUT_MS;
    job->op.done = on_done;
    job->op.context = job;
    link_job(jobs, job);
    *out = job;
    return 0;
}

static void submit(struct sherd_job *job)
{
    int rc = sherd_engine_submit(job->jobs->engine, &job->op);

    SHERD_ASSERT(rc == 0); /* only its key could be wrong, and make() has looked at that */
}

static uint64_t cost_of(const struct sherd_jobs *jobs, uint32_t value_size)
{
    return (uint64_t)COPIES * (value_size > jobs->lately_size ? value_size : jobs->lately_size);
}

static bool has_room_after(const struct sherd_jobs *jobs, uint64_t bytes)
{
    return sherd_pace_bytes(&jobs->pace) + bytes < SHERD_PACE_BYTES + jobs->spare_bytes;
}

bool sherd_jobs_would_hold_up(const struct sherd_jobs *jobs, uint32_t value_size)
{
    uint64_t cost = cost_of(jobs, value_size);

    return cost > SMALL_COST_BYTES && (jobs->first_waiting || !has_room_after(jobs, cost));
}

static void start_waiting(struct sherd_jobs *jobs)
{
    while (jobs->first_waiting && has_room_after(jobs, 0)) {
        struct sherd_job *job = jobs->first_waiting;

        jobs->first_waiting = job->next_waiting;
        job->share = sherd_pace_take(&jobs->pace, cost_of(jobs, job->value_size));
        submit(job);
    }
}

void sherd_jobs_turn(struct sherd_jobs *jobs, uint64_t now_ms, const struct sherd_signals *signals)
{
    jobs->now_ms = now_ms;
    jobs->lately_size = atomic_load(&signals->lately_size);
    if (!atomic_load(&signals->is_tight)) sherd_pace_advance(&jobs->pace, now_ms / PACE_MS);
    start_waiting(jobs);
}

static int queue(struct sherd_jobs *jobs, const struct sherd_op *op, uint32_t value_size,
                 sherd_job_done *done, void *context)
{
    struct sherd_job *job = NULL;
    int rc = make(jobs, op, done, context, &job);

    if (rc < 0) return rc;
    job->value_size = value_size;
    if (jobs->first_waiting)
        jobs->last_waiting->next_waiting = job;
    else
        jobs->first_waiting = job;
    jobs->last_waiting = job;
    start_waiting(jobs);
    return 0;
}

int sherd_jobs_start(struct sherd_jobs *jobs, enum sherd_op_kind kind, struct sherd_bytes key,
                     uint32_t value_size, sherd_job_done *done, void *context)
{
    return queue(jobs, &(struct sherd_op){.kind = kind, .key = key}, value_size, done, context);
}

static bool is_finishing(const struct sherd_jobs *jobs, struct sherd_bytes key)
{
    for (const struct sherd_job *job = jobs->first; job; job = job->next)
        if ((job->op.kind == SHERD_OP_FINISH || job->op.kind == SHERD_OP_SETTLE) &&
            job->op.key.size == key.size && memcmp(job->key, key.data, key.size) == 0)
            return true;
    return false;
}

int sherd_jobs_finish(struct sherd_jobs *jobs, enum sherd_op_kind kind, struct sherd_bytes key,
                      uint32_t value_size, uint32_t timeout_ms, sherd_job_done *done, void *context)
{
    const struct sherd_op op = {.kind = kind, .key = key, .timeout_ms = timeout_ms};

    return is_finishing(jobs, key) ? -EALREADY : queue(jobs, &op, value_size, done, context);
}

int sherd_jobs_shut(struct sherd_jobs *jobs, struct sherd_bytes key, uint64_t clock,
                    uint32_t value_size, sherd_job_done *done, void *context)
{
    const struct sherd_op op = {.kind = SHERD_OP_SHUT, .key = key, .large = clock};

    return queue(jobs, &op, value_size, done, context);
}

int sherd_jobs_start_if(struct sherd_jobs *jobs, enum sherd_op_kind kind, struct sherd_bytes key,
                        const struct sherd_entry *entry, sherd_job_done *done, void *context)
{
    const struct sherd_op op = {.kind = kind,
                                .key = key,
                                .use_expect = true,
                                .ack_quorum = true,
                                .number = sherd_jobs_larger(0, &entry->meta),
                                .expect = sherd_version_of(entry->version)};
    struct sherd_job *job = NULL;
    int rc = make(jobs, &op, done, context, &job);

    if (rc == 0) submit(job);
    return rc;
}

unsigned sherd_jobs_cancel(struct sherd_jobs *jobs, const void *context)
{
    unsigned count = 0;

    for (struct sherd_job **at = &jobs->first_waiting, *job; (job = *at) != NULL;) {
        if (job->context != context) {
            jobs->last_waiting = job;
            at = &job->next_waiting;
            continue;
        }
        *at = job->next_waiting;
        unlink_job(job);
        free(job);
        count++;
    }
    return count;
}

void sherd_jobs_fini(struct sherd_jobs *jobs)
{
    for (struct sherd_job *job = jobs->first, *next; job; job = next) {
        next = job->next;
        free(job);
    }
    jobs->first = jobs->first_waiting = NULL;
}
