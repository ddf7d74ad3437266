/* job.h - one ORIGIN request, from its arrival to its encoded result. */
#ifndef SHERD_SERVER_ORIGIN_JOB_H
#define SHERD_SERVER_ORIGIN_JOB_H

#include <sys/queue.h>

#include "coord/wire/origin.h"
#include "server/common/sender.h"

enum { SHERD_ORIGIN_SMALL_RESULT_BYTES = 384 }; /* enough for one with a reason */

/* A caller's key, and where it belongs. */
struct sherd_origin_key {
    struct sherd_bytes name; /* within the namespace */
    uint64_t hash;           /* of the nodes' name for it */
    uint16_t ns;
};

struct sherd_origin_job {
    TAILQ_ENTRY(sherd_origin_job) link;
    struct sherd_sender sender;

    struct sherd_origin_key key;
    struct sherd_origin_request request;
    uint64_t deadline_us;
    size_t bytes; /* of this allocation */

    struct sherd_bytes result; /* encoded; empty until the job has ended */
    uint8_t *large_result;     /* NULL if it is in `small_result` */
    uint8_t small_result[SHERD_ORIGIN_SMALL_RESULT_BYTES];
    uint8_t copies[]; /* of the key and the body */
};

TAILQ_HEAD(sherd_origin_jobs, sherd_origin_job);

bool sherd_origin_key_equals(const struct sherd_origin_key *a, const struct sherd_origin_key *b);

/* Checks and copies a request. 0, -EBADMSG or -ENOMEM. */
int sherd_origin_job_new(const struct sherd_request *r, uint64_t cluster,
                         struct sherd_origin_job **out);

/* A job whose result asks the sender of this write for a CONFIRM. nullptr: no memory. */
struct sherd_origin_job *sherd_origin_job_new_question(const struct sherd_origin_job *write);

void sherd_origin_job_free(struct sherd_origin_job *job);

/* Each replaces the result that the job has. */
void sherd_origin_job_answer(struct sherd_origin_job *job,
                             const struct sherd_origin_result *result);
void sherd_origin_job_end(struct sherd_origin_job *job, enum sherd_outcome outcome);

/* For a job that has succeeded, but whose result cannot be sent. */
void sherd_origin_job_lose_result(struct sherd_origin_job *job);

#endif
