/* job.h - one RAFT request, from its arrival to its encoded result.
 *
 * An operation on a key is a single transaction, so etcd orders it. Whoever finds that a value has
 * expired deletes it before saying so. No later request can therefore see the value again, even if
 * it goes through a node whose idea of the time is a little behind.
 *
 * What the wire format calls a revision is a version of versions.h, which is etcd's revision plus a
 * base. A value that was stored without a base has one that follows from the map's term. */
#ifndef SHERD_SERVER_RAFT_JOB_H
#define SHERD_SERVER_RAFT_JOB_H

#include <sys/queue.h>

#include "coord/replica/partition.h"
#include "coord/wire/raft.h"
#include "server/common/sender.h"
#include "server/raft/versions.h"

enum { SHERD_RAFT_SMALL_RESULT_BYTES = 64 };

struct sherd_raft_job {
    STAILQ_ENTRY(sherd_raft_job) link;
    struct sherd_sender sender;
    struct sherd_raft *raft; /* once it is submitted */

    uint64_t cluster;
    uint64_t term_base; /* of values without their own */
    uint16_t ns;
    struct sherd_bytes key; /* within the namespace; of a LIST, the prefix */
    struct sherd_raft_request request;
    uint64_t deadline_us;

    struct sherd_raft_versions *versions; /* of the thread, from its start on */
    uint64_t now_ms;                      /* the cluster's time, as of its start */
    bool has_expired; /* a read has met an expired value, which it now deletes */

    /* Of a write. */
    struct sherd_raft_second guard; /* the condition of the request under way */
    uint64_t next_second;           /* that this request moves the record on to, or 0 */
    bool skips_second;              /* etcd is too full for that, but takes a delete */
    uint64_t found_revision;        /* of the expected value, if it is older than the record */

    struct sherd_bytes result; /* encoded; empty until the job has ended */
    void *large_result;
    uint8_t small_result[SHERD_RAFT_SMALL_RESULT_BYTES];

    size_t size; /* of this allocation */
    uint8_t bytes[];
};

STAILQ_HEAD(sherd_raft_jobs, sherd_raft_job);

/* Copies the key and the body of `r`. Returns 0, -EBADMSG or -ENOMEM. */
int sherd_raft_job_new(const struct sherd_request *r, const struct sherd_partitions *map,
                       uint64_t now_us, struct sherd_raft_job **out);
void sherd_raft_job_free(struct sherd_raft_job *job);

/* Whether it is a write that must not go to etcd any more, because it could replace a later one.
 * One that is held up inside etcd is stopped by the record of the second (versions.h). */
bool sherd_raft_job_is_late(const struct sherd_raft_job *job, uint64_t now_ms);

/* What to ask etcd next. `prefix` is that of sherd_etcd_prefix(). */
struct sherd_etcd_request sherd_raft_job_request(struct sherd_raft_job *job, const char *prefix);

/* Takes what came of that. Returns true if the job has ended, and false if it has more to ask. */
bool sherd_raft_job_take(struct sherd_raft_job *job, const char *prefix, int status,
                         const json_t *reply);

/* Ends it with nothing but an outcome, in place of any result that it had. */
void sherd_raft_job_end(struct sherd_raft_job *job, enum sherd_outcome outcome);

#endif
