/* writer.h - has the library store one blob as it streams in (sherd/blob.h), and the hashers hash
 * its pieces.
 *
 * Nobody sees the blob until a transaction names it and consumes the claim. Otherwise the servers
 * free it. No outcome is UNCERTAIN, because a blob that is not published changes nothing. CONFLICT
 * means that the writer paused for so long that its claim was taken. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_WRITER_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_WRITER_H

#include <sherd/async.h>

#include "client/gateway/s3/auth/chain.h"
#include "client/gateway/s3/store/head.h"

/* That a writer holds at most, beside its share of the process's budget. */
enum { S3_WRITER_BYTES = (SHERD_WINDOW_PIECES + 1) * SHERD_PIECE_BYTES };

struct s3_writer;

/* The place is copied. Its client must have reached the cluster. If `keeps_only_piece`, a blob of
 * one piece is neither claimed nor sent until S3_WRITER_STORED is awaited. NULL: there is no
 * memory.
 */
struct s3_writer *s3_writer_new(const struct s3_place *place, struct s3_group group,
                                struct s3_blob blob, bool keeps_only_piece);

/* It may be called at any time: a `done` that is still to come is then not called. If the claim is
 * still there, it is made due. NULL is allowed. */
void s3_writer_free(struct s3_writer *w);

/* The hashes that it adds the bytes to. Set them before the first bytes, and read them after
 * S3_WRITER_HASHED. */
struct s3_hashes *s3_writer_hashes(struct s3_writer *w);

/* The cuts in S3_HASH_PAYLOAD. They are all verified after S3_WRITER_HASHED. */
struct s3_chain *s3_writer_chain(struct s3_writer *w);

/* Copies the bytes, of which there should be at most a piece. All calls together must not bring
 * more than the blob's size. Returns OK or the failure. */
enum sherd_outcome s3_writer_add(struct s3_writer *w, struct sherd_bytes bytes);

enum s3_writer_goal : uint8_t {
    S3_WRITER_SPACE,  /* more may be added */
    S3_WRITER_HASHED, /* all that fills a piece, or the blob */
    S3_WRITER_STORED, /* the whole blob, which must have been added */
};

/* Returns false if the goal is reached, or the writer has failed. Otherwise `done` is called when
 * one of these is so. */
bool s3_writer_must_wait(struct s3_writer *w, enum s3_writer_goal goal, sherd_done_fn *done,
                         void *context);

/* OK, or why it has failed. */
enum sherd_outcome s3_writer_outcome(const struct s3_writer *w);

/* The value of the piece that it keeps, or nothing. */
struct sherd_bytes s3_writer_only_piece(const struct s3_writer *w);

/* After S3_WRITER_STORED: the claim, for s3_txn_consume() or struct s3_commit. */
struct sherd_bytes s3_writer_claim_key(const struct s3_writer *w);
struct sherd_version s3_writer_claim_version(const struct s3_writer *w);

/* Says that the claim was consumed, which saves s3_writer_free() an operation. */
void s3_writer_set_published(struct s3_writer *w);

#endif
