/* lanes.h - for each key that some job of this thread names, the jobs that wait for it, in order.
 *
 * A job joins the lanes of all its keys at once, so the order is the same in every lane and no two
 * jobs wait for each other. A job is ready when it is the first in each of its lanes. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_LANES_H
#define SHERD_CLIENT_GATEWAY_CORE_LANES_H

#include "client/gateway/core/job.h"

struct gateway_lane {
    TAILQ_HEAD(gateway_key_list, gateway_key) queue;
    struct gateway_lane *next; /* in its bucket */
    uint64_t hash;
    /* For batch.c, by gateway_now_ms(). */
    uint64_t newest_ms;  /* when the newest write that its jobs have seen or made was asked for */
    uint64_t written_ms; /* a version up to this time was written by one of its jobs, or is gone */
    uint32_t ns;
    size_t key_size;
    char key[];
};

STAILQ_HEAD(gateway_job_list, gateway_job);

struct gateway_lanes {
    struct gateway_lane **buckets;
    size_t bucket_count, count;
    uint64_t seed;
    struct gateway_job_list ready; /* the owner takes jobs from here */
};

void gateway_lanes_init(struct gateway_lanes *lanes);
void gateway_lanes_fini(struct gateway_lanes *lanes);

/* Returns false if there is no memory; the job is then in no lane. */
bool gateway_lanes_join(struct gateway_lanes *lanes, struct gateway_job *job);

/* Takes a job out of its lanes. Jobs that are then first in all of theirs become ready. So of
 * several jobs that ran together, the first must leave last. */
void gateway_lanes_leave(struct gateway_lanes *lanes, struct gateway_job *job);

/* The job that follows a job of one key in its lane, or NULL. */
static inline struct gateway_job *gateway_lanes_behind(const struct gateway_job *job)
{
    const struct gateway_key *next = TAILQ_NEXT(&job->keys[0], link);

    return next ? next->job : NULL;
}

#endif
