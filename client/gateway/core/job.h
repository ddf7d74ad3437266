/* job.h - a request as the gateway runs it: some keys, and a function on their items (jobs.h). */
#ifndef SHERD_CLIENT_GATEWAY_CORE_JOB_H
#define SHERD_CLIENT_GATEWAY_CORE_JOB_H

#include <bsd/sys/queue.h>

#include "client/gateway/core/item.h"
#include "client/gateway/core/sender.h"

enum gateway_need {
    GATEWAY_NEED_NOTHING, /* `run` overwrites or deletes the key without looking at it */
    GATEWAY_NEED_META,    /* whether it exists, its size, expiry and version */
    GATEWAY_NEED_VALUE,   /* those, its bytes and its attributes */
};

struct gateway_lane;

struct gateway_key {
    uint32_t ns; /* as in struct sherd_op; 0: the gateway's namespace */
    struct sherd_bytes key;
    enum gateway_need need;
    /* Valid in `run` and, after SHERD_OK, for the version in `done`. A key that a job names twice
     * has one item. */
    struct gateway_item *item;

    uint64_t since_ms; /* for jobs.c and batch.c: what was written after it is newer than the job */

    /* For lanes.c. */
    struct gateway_job *job;
    struct gateway_lane *lane;
    size_t index;   /* among the distinct keys of its job */
    bool is_queued; /* not the second mention of a key */
    TAILQ_ENTRY(gateway_key) link;
};

/* The caller owns it, and keeps it and its keys unchanged until `done`. Zero it first. */
struct gateway_job {
    struct gateway_key *keys;
    size_t key_count;
    bool needs_version; /* it compares versions, or tells one */
    bool may_be_stale;  /* it only shows a value, which the near cache may supply */
    bool may_abandon;   /* `run` may return false: it shares nothing with others */
    /* It only sets or deletes keys, whatever they held. Where writes go to an origin, which has no
     * transactions, it writes them one by one instead of ending UNSUPPORTED. */
    bool may_split;
    bool only_adds; /* to a number or a text, so it replaces nothing and is never overtaken */
    bool is_overtaken;
    /* Optional. Once it has left, the job replaces no value that is newer than its request. It
     * ends with CONFLICT instead, and `is_overtaken` is set. */
    struct gateway_sender *sender;

    /* May be called several times, so it starts its reply anew each time and has no other effect.
     * Returns false to discard its changes; the outcome is then SHERD_DENIED. */
    bool (*run)(struct gateway_job *job);
    /* Called once, and never from within gateway_jobs_submit(). It may free the job and submit
     * others. After SHERD_OK the last `run` is what happened. After SHERD_UNCERTAIN its changes may
     * have happened; after any other outcome nothing did. */
    void (*done)(struct gateway_job *job, enum sherd_outcome outcome);

    /* Optional: called before `done` if the job has failed. If it returns true, the job keeps its
     * place and runs again, and it may have raised the `need` of its keys. */
    bool (*recover)(struct gateway_job *job, enum sherd_outcome outcome);

    uint64_t now_ms; /* the cluster's time, for `run` */

    /* For jobs.c. */
    size_t lanes_ahead; /* keys on which earlier jobs wait */
    size_t lane_count, hits;
    enum sherd_outcome outcome;
    bool is_solo, has_changed;
    STAILQ_ENTRY(gateway_job) link;
};

/* Whether it must not replace a newer value. */
static inline bool gateway_job_is_orphan(const struct gateway_job *job)
{
    return job->sender && job->sender->has_left && !job->only_adds;
}

#endif
