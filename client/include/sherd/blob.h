/* blob.h - the one writer and reader of everything large: values above SHERD_VALUE_MAX, and the
 * objects of gateways. Programs that only store values use sherd_put_* and sherd_get_* instead.
 *
 * A blob is a sequence of pieces, which are ordinary values that are written once. A piece consists
 * of blocks, each of which is followed by a check of its bytes and of its place in its blob. So a
 * block proves itself, and a reader can take it from the one node that holds it, without a quorum.
 *
 * Nothing here waits. A function that says to wait is called again after `wake`, which comes from
 * sherd_poll() or from the carrier, and may free the writer or reader. */
#ifndef SHERD_BLOB_H
#define SHERD_BLOB_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

enum {
    SHERD_PIECE_BYTES = 2 << 20,  /* of the blob; only its last piece may have fewer */
    SHERD_BLOCK_BYTES = 32 << 10, /* likewise */
    SHERD_BLOCK_CHECK_BYTES = 8,
    SHERD_BLOCK_STRIDE = SHERD_BLOCK_BYTES + SHERD_BLOCK_CHECK_BYTES,
    /* So many pieces a writer or reader may always hold. If it has to wait for the cluster, it
     * takes more from a budget that the whole process shares. */
    SHERD_WINDOW_PIECES = 3,
};

/* The size of the value that holds `size` bytes of a blob. */
static inline size_t sherd_piece_stored_size(size_t size)
{
    return size + (size + SHERD_BLOCK_BYTES - 1) / SHERD_BLOCK_BYTES * SHERD_BLOCK_CHECK_BYTES;
}

struct sherd_piece_key {
    size_t size;
    uint8_t data[SHERD_RESERVED_KEY_MAX];
};

/* ---- Other threads ---- */

/* The coding and sending of one piece, or its reading. */
struct sherd_piece_job {
    uint32_t ns;
    /* The carrier calls this in the thread of `helper`, a client that knows the namespace. */
    void (*run)(struct sherd_piece_job *job, struct sherd_client *helper);
    /* The carrier sets these two first. `leave` is called in that thread when the work has ended.
     */
    void (*leave)(void *trip);
    void *trip;
    /* The carrier then calls this in the thread that the job came from. */
    void (*done)(struct sherd_piece_job *job);
};

/* From now on the client's pieces go through `carry`, which returns false if it cannot take one.
 * All jobs must be done before the client is closed. */
SHERD_API void sherd_blob_set_carrier(struct sherd_client *c,
                                      bool (*carry)(void *context, struct sherd_piece_job *job),
                                      void *context);

/* ---- Writing ---- */

/* A claim is a record that keeps the servers from freeing the pieces until its deadline. The writer
 * renews it whenever it is used. It fails with CONFLICT if it has paused for too long. */
struct sherd_blob_plan {
    uint32_t ns;
    uint64_t size;  /* 0: it is not known */
    uint64_t place; /* of the first block: a random number, from which the others count on */
    void (*name)(void *context, uint32_t index, struct sherd_piece_key *out);
    uint32_t timeout_ms; /* of one attempt to store a piece */

    struct sherd_bytes claim_key, claim_owner; /* copied; the owner ends the claim's value */
    uint32_t claim_ms;                         /* for how long it is made; 0: never */
    /* If not 0, the pieces' names protect them until this time. The claim is then written only to
     * go beyond it, and expires by itself. */
    uint64_t named_until_ms;

    bool is_held;      /* nothing is claimed or sent before SHERD_BLOB_STORED is awaited */
    bool is_inspected; /* each piece stays until sherd_blob_writer_release() */
    bool is_cached;    /* then it does not wait for free space, and ... */
    uint32_t fitting;  /* ... the cache evicts only a little for pieces from this index on */

    void (*wake)(void *context);
    void *context;
};

struct sherd_blob_writer;

/* The client must have reached the cluster. NULL: there is no memory. */
SHERD_API struct sherd_blob_writer *sherd_blob_writer_new(struct sherd_client *c,
                                                          const struct sherd_blob_plan *plan);

/* It may be called at any time. Unless the blob `is_published`, a claim that does not expire is
 * made due. NULL is allowed. */
SHERD_API void sherd_blob_writer_free(struct sherd_blob_writer *w, bool is_published);

/* Copies the bytes, of which there should be at most a piece. It does nothing after a failure. */
SHERD_API void sherd_blob_writer_add(struct sherd_blob_writer *w, struct sherd_bytes bytes);

enum sherd_blob_goal {
    SHERD_BLOB_SPACE,  /* more may be added */
    SHERD_BLOB_STORED, /* all that was added, which is now the whole blob, under a fresh claim */
    SHERD_BLOB_QUIET,  /* it gives up, and no other thread works for it any more */
};

/* Returns false if the goal is reached, or cannot be reached because the writer has failed. */
SHERD_API bool sherd_blob_writer_must_wait(struct sherd_blob_writer *w, enum sherd_blob_goal goal);

struct sherd_blob_status {
    enum sherd_outcome outcome; /* never UNCERTAIN, since nobody sees the blob yet */
    uint64_t added;
    unsigned sending;                   /* pieces that are full and not yet stored */
    uint64_t claimed_until_ms;          /* by sherd_now_ms() */
    struct sherd_version claim_version; /* zero if none was written */
    uint8_t shards_missing;             /* of the piece that lacked most */
};

/* Valid and up to date until the writer is freed. */
SHERD_API const struct sherd_blob_status *
sherd_blob_writer_status(const struct sherd_blob_writer *w);

/* Has the claim last at least so long from now, once SHERD_BLOB_STORED is reached again. */
SHERD_API void sherd_blob_writer_extend(struct sherd_blob_writer *w, uint32_t claim_ms);

struct sherd_piece_view {
    const uint8_t *blocks; /* with their checks; NULL if there is no such piece */
    size_t size;           /* without those */
    bool is_stored;
};

/* The first piece that is full and, if the plan `is_inspected`, not yet released. Other threads may
 * read its blocks until then. */
SHERD_API struct sherd_piece_view sherd_blob_writer_inspect(const struct sherd_blob_writer *w);
SHERD_API void sherd_blob_writer_release(struct sherd_blob_writer *w);

/* The value of the first piece of a writer that `is_held`, or nothing. */
SHERD_API struct sherd_bytes sherd_blob_writer_held(const struct sherd_blob_writer *w);

/* ---- Reading ---- */

struct sherd_piece_site {
    struct sherd_piece_key key;
    uint64_t start; /* the offset of its first byte */
    size_t size;    /* without checks */
    uint64_t place; /* of its first block */
    bool is_plain;  /* an earlier release wrote it without checks, so all of it is read */
};

/* One blob, or several in a row. */
struct sherd_blob_source {
    uint32_t ns;
    /* Describes the piece with the byte at this offset. */
    void (*locate)(void *context, uint64_t offset, struct sherd_piece_site *out);
    uint32_t timeout_ms; /* of one attempt to read a piece */
    /* If not empty, the reader holds a lease of this name, and so keeps the servers from freeing
     * the pieces. It lapses if the reader is not used for more than a minute. */
    struct sherd_bytes lease_key;
    void (*wake)(void *context);
    void *context;
};

struct sherd_blob_reader;

/* NULL: there is no memory. */
SHERD_API struct sherd_blob_reader *sherd_blob_reader_new(struct sherd_client *c,
                                                          const struct sherd_blob_source *source);

/* It may be called at any time. NULL is allowed. */
SHERD_API void sherd_blob_reader_free(struct sherd_blob_reader *r);

/* The bytes from `at` up to `end` are read next, and no more than their blocks are fetched. */
SHERD_API void sherd_blob_reader_aim(struct sherd_blob_reader *r, uint64_t at, uint64_t end);

/* Shows the next bytes, which were verified and are valid until the reader moves on. With OK and no
 * bytes, wait. The outcome is that of a GET of their piece, which the next call asks for again. It
 * must not be called at the end. */
SHERD_API enum sherd_outcome sherd_blob_reader_peek(struct sherd_blob_reader *r,
                                                    struct sherd_bytes *out);
SHERD_API void sherd_blob_reader_skip(struct sherd_blob_reader *r, size_t size);

/* Copies and skips up to `size` of the bytes that have arrived, and returns their number. */
SHERD_API size_t sherd_blob_reader_copy(struct sherd_blob_reader *r, void *out, size_t size);

/* After a first peek that has shown bytes: if all that was aimed at lies in one piece, it points
 * *out to its spans and returns their number. Otherwise it returns 0. */
SHERD_API size_t sherd_blob_reader_spans(const struct sherd_blob_reader *r,
                                         const struct sherd_bytes **out);

/* Renews the lease if that is due, and is cheap otherwise. */
SHERD_API void sherd_blob_reader_renew(struct sherd_blob_reader *r);

#ifdef __cplusplus
}
#endif

#endif
