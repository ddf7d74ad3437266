/* piece_read.h - reads some or all bytes of one piece (sherd/blob.h). */
#ifndef SHERD_CLIENT_API_LARGE_PIECE_READ_H
#define SHERD_CLIENT_API_LARGE_PIECE_READ_H

#include <sherd/blob.h>

/* Writes the check behind the `size` bytes of a block. */
void sherd_piece_seal_block(void *block, size_t size, uint64_t place);

/* The caller zeroes it, sets the first group of members, and keeps it until `done`. */
struct sherd_piece_read {
    uint32_t ns;
    struct sherd_piece_site site;
    size_t first, length; /* of the bytes that are wanted; `length` is not 0 */
    uint32_t timeout_ms;
    void (*done)(struct sherd_piece_read *read);
    void *context;

    /* As of a GET, but LOST if the value has another size. After OK, the wanted bytes are those of
     * the spans, in their order. They lie where they have arrived, and were verified. */
    enum sherd_outcome outcome;
    const struct sherd_bytes *spans;
    size_t span_count;

    struct sherd_piece_reading *internal;
};

/* If at most half of the piece's blocks are wanted, it asks only for those. If the nodes are on
 * this host, it reads their files. Whenever one of these fails, it reads the whole value, which
 * repairs or reports damage. Returns 0 or a negative errno. */
[[nodiscard]] int sherd_piece_read_submit(struct sherd_client *c, struct sherd_piece_read *read);

/* Lets go of a read that is under way. Call it in the thread of its client. */
void sherd_piece_read_cancel(struct sherd_piece_read *read);

/* Frees the bytes of a read that is not under way. Any thread may call it, also repeatedly. */
void sherd_piece_read_fini(struct sherd_piece_read *read);

#endif
