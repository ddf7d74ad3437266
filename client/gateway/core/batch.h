/* batch.h - one round of reading, running and writing: for one job, or for several jobs of one key.
 *
 * The batch knows nothing of who waits. Its owner decides what to do about its outcome. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_BATCH_H
#define SHERD_CLIENT_GATEWAY_CORE_BATCH_H

#include "client/gateway/core/job.h"

enum { GATEWAY_BATCH_JOBS_MAX = 1024 };

/* One distinct key of the batch. */
struct gateway_slot {
    const struct gateway_key *key;
    enum gateway_need need;
    struct gateway_item item;
    struct sherd_op read, write;  /* the second also validates a read */
    struct sherd_absence absence; /* of the last validation */
};

struct gateway_batch {
    struct sherd_client *client;
    struct gateway_job **jobs;
    /* The batch may leave the last jobs out, and lowers this: they need a version that only the
     * write of the others will make, or they would copy a large value too often at once. */
    size_t job_count;
    /* Returns the job that may share the batch behind its last one, or NULL. A batch that is going
     * to write adds such late jobs: its write succeeds only if what it has read is still there. */
    struct gateway_job *(*next_job)(const struct gateway_job *last);
    size_t late_count; /* of the jobs; they are the last ones */
    /* SHERD_CONFLICT: a key has changed, and the batch may be started again. */
    void (*done)(struct gateway_batch *batch, enum sherd_outcome outcome);
    uint64_t begun_us; /* when it was last started */
    bool has_run;      /* the jobs did, so a failure is one of their writes */
    bool is_withdrawn;

    /* For the owner. */
    void *owner;
    uint64_t deadline_ms, due_ms;
    unsigned attempts;
    LIST_ENTRY(gateway_batch) link;

    /* For batch.c. */
    unsigned validations;  /* that have begun */
    bool is_in_doubt;      /* the present one may have missed a value */
    bool has_written_some; /* of the keys that it writes one by one */
    enum sherd_outcome outcome;
    size_t asked, pending, read_bytes;
    struct sherd_txn *txn;
    struct gateway_job **longer_list; /* takes the place of the first one when jobs come late */
    size_t slot_count;
    struct gateway_slot slots[];
};

/* The list of jobs is copied. Returns NULL if there is no memory. */
struct gateway_batch *gateway_batch_new(struct sherd_client *client, struct gateway_job **jobs,
                                        size_t job_count);

/* `done` may be called before this returns. */
void gateway_batch_start(struct gateway_batch *batch);

/* Call it when a sender has left. If the batch is writing for that sender without having read, it
 * withdraws the write. Should that then fail, the outcome is CONFLICT, and the next start reads. */
void gateway_batch_review(struct gateway_batch *batch);

/* The items are valid until then. */
void gateway_batch_free(struct gateway_batch *batch);

#endif
