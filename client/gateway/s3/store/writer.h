/* writer.h - stores one blob as it streams in, with several pieces in flight, under a claim.
 *
 * Nobody sees the blob until a transaction names it and consumes the claim. Otherwise the collector
 * frees it. No outcome is UNCERTAIN, because a blob that is not published changes nothing. CONFLICT
 * means that the writer paused for so long that its claim was taken. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_WRITER_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_WRITER_H

#include <sherd/async.h>

#include "client/gateway/s3/store/keys.h"

enum {
    S3_WRITER_PIECES = 6,                                      /* in flight */
    S3_WRITER_BYTES = (S3_WRITER_PIECES + 2) * S3_PIECE_BYTES, /* that a writer holds at most */
};

struct s3_writer;

/* The place is copied. The client must have reached the cluster. NULL: there is no memory. */
struct s3_writer *s3_writer_new(const struct s3_place *place, struct s3_group group, uint64_t blob);

/* It may be called at any time: a `done` that is still to come is then not called. If the claim is
 * still there, it is made due. NULL is allowed. */
void s3_writer_free(struct s3_writer *w);

/* Copies the bytes, of which there should be at most S3_PIECE_BYTES. Returns OK or the failure. */
enum sherd_outcome s3_writer_add(struct s3_writer *w, struct sherd_bytes bytes);

/* Returns false if more may be added at once. Otherwise `done` is called when that is so. */
bool s3_writer_must_wait(struct s3_writer *w, sherd_done_fn *done, void *context);

/* Stores the rest. `done` is called later, when all is stored or something has failed. Returns
 * OK, or a failure, after which `done` is not called. */
enum sherd_outcome s3_writer_finish(struct s3_writer *w, sherd_done_fn *done, void *context);

/* After a finish that ended with OK: the claim, for s3_txn_consume() or struct s3_commit. */
struct sherd_bytes s3_writer_claim_key(const struct s3_writer *w);
struct sherd_version s3_writer_claim_version(const struct s3_writer *w);

/* Says that the claim was consumed, which saves s3_writer_free() an operation. */
void s3_writer_set_published(struct s3_writer *w);

#endif
