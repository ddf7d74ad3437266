/* commit.h - writes or removes the head of an object, atomically with its conditions.
 *
 * If the head that goes names blobs, the same transaction claims them for the servers. A commit
 * that loses a race against another writer is repeated. One that ends UNCERTAIN never is. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_COMMIT_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_COMMIT_H

#include "client/gateway/core/bulk.h"
#include "client/gateway/core/sender.h"
#include "client/gateway/s3/store/convoy.h"
#include "client/gateway/s3/store/head.h"

enum s3_commit_refusal {
    S3_COMMIT_NOT_REFUSED,
    S3_COMMIT_PRECONDITION,  /* If-Match or If-None-Match does not hold */
    S3_COMMIT_NO_OBJECT,     /* there is If-Match, but no object */
    S3_COMMIT_CONSUMED_GONE, /* `consumed` or `source` has changed or is gone */
    S3_COMMIT_CONTENDED,     /* other writers were faster again and again */
};

/* The caller owns it, and keeps it and what it points to until `done`. Zero it first. */
struct s3_commit {
    struct s3_place place;
    struct sherd_bytes head; /* encoded; empty: remove the object, which is OK if there is none */
    const char *if_match;    /* the header, or NULL */
    bool if_absent;          /* If-None-Match: * */
    /* Optional. Once it has left, nothing more is written, and the outcome is TIMEOUT. Each write
     * is conditional on a read from before that, so none can replace a later object. */
    struct gateway_sender *sender;
    struct s3_convoy *convoy; /* optional; of this thread */

    /* The only piece of the new head, which the same transaction stores, so that it needs no claim.
     * Empty: none. Such a commit is refused as contended after one lost race, because each
     * repetition would send the piece again. */
    struct sherd_bytes piece, piece_key;

    /* A record that must have this version, and is deleted in the same transaction: the writer's
     * claim, or the upload. Empty: none. */
    struct sherd_bytes consumed;
    struct sherd_version consumed_version;
    /* If not NULL, this group is claimed too, which frees what the new head does not name. */
    const struct s3_group *tidied;
    /* If not NULL, the new head names the same blobs as the present one, which must have this
     * group. Otherwise the commit is refused as contended. */
    const struct s3_group *kept;
    /* If not NULL, the new head is a copy that shares the group `shared` with the head which this
     * GET has found. That head must still be there. */
    const struct sherd_op *source;
    struct s3_group shared;

    /* Called once, never from within s3_commit_submit(), and may free the commit. After CONFLICT,
     * `refusal` says why. BAD_VALUE: the present head has an unknown format. */
    void (*done)(struct s3_commit *commit, enum sherd_outcome outcome);
    void *context;
    enum s3_commit_refusal refusal;

    /* For commit.c. */
    struct s3_key key;
    struct sherd_op op;
    uint64_t deadline_ms;
    struct s3_convoy_member member;

    /* Its transaction. */
    struct gateway_bulk_job job;
    struct sherd_txn *txn;
    uint64_t now_ms;
    bool frees_group;
    struct s3_group replaced;
    struct s3_key original; /* of the head that goes, if that is a copy */
    enum sherd_outcome outcome;
};

/* Returns 0, or a negative errno, after which `done` is not called. */
int s3_commit_submit(struct s3_commit *commit);

#endif
