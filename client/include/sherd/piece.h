/* piece.h - the immutable pieces in which gateways store large objects.
 *
 * A piece is an ordinary value that is written once. It consists of blocks, each of which is
 * followed by a check of its bytes and of its place in its object. So a block proves itself, and a
 * reader can take it from the one node that holds it, without a quorum. */
#ifndef SHERD_PIECE_H
#define SHERD_PIECE_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

enum {
    SHERD_BLOCK_BYTES = 32 << 10, /* of the object; only a piece's last block may have fewer */
    SHERD_BLOCK_CHECK_BYTES = 8,
    SHERD_BLOCK_STRIDE = SHERD_BLOCK_BYTES + SHERD_BLOCK_CHECK_BYTES,
};

/* The size of the value that holds `size` bytes of an object. */
static inline size_t sherd_piece_stored_size(size_t size)
{
    return size + (size + SHERD_BLOCK_BYTES - 1) / SHERD_BLOCK_BYTES * SHERD_BLOCK_CHECK_BYTES;
}

/* Writes the check behind the `size` bytes of a block. `place` is a number that the blocks of a
 * piece count on from a random start, so that other blocks do not have it. */
SHERD_API void sherd_piece_seal_block(void *block, size_t size, uint64_t place);

/* A read of some or all bytes of a piece. The caller zeroes it, sets the first group of members,
 * and keeps it and its key until `done` is called from inside sherd_poll(). */
struct sherd_piece_read {
    uint32_t ns;
    struct sherd_bytes key;
    size_t size;          /* of the piece, without checks */
    size_t first, length; /* of the bytes that are wanted; `length` is not 0 */
    uint64_t place;       /* of its first block */
    bool is_plain;        /* the value has no checks, so all of it is read */
    uint32_t timeout_ms;
    void (*done)(struct sherd_piece_read *read);
    void *context;

    /* As of a GET, but LOST if the value has another size. After OK, the wanted bytes are those of
     * the spans, in their order. They lie where they have arrived, and were verified. */
    enum sherd_outcome outcome;
    const struct sherd_bytes *spans;
    size_t span_count;

    void *internal;
};

/* Returns as sherd_submit(). If at most half of the piece's blocks are wanted, it asks only for
 * those. Whenever that fails, it reads the whole value, which repairs or reports damage. */
SHERD_API int sherd_piece_read_submit(struct sherd_client *c, struct sherd_piece_read *read);

/* Frees the bytes of a read that is not under way. Any thread may call it, also repeatedly. */
SHERD_API void sherd_piece_read_fini(struct sherd_piece_read *read);

#ifdef __cplusplus
}
#endif

#endif
