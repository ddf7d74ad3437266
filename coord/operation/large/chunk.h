/* chunk.h - the keys of the pieces of a large value (PROTOCOL 8).
 *
 * A value larger than what is written at once lies in pieces, each a value under a key of its own;
 * an entry without shards under the caller's key makes them visible. A chunk is such a piece, as
 * opposed to one of an S3 object. What is said of keys here is said of them within their namespace
 * (namespace.h). */
#ifndef SHERD_COORD_OPERATION_LARGE_CHUNK_H
#define SHERD_COORD_OPERATION_LARGE_CHUNK_H

#include <sherd/base.h>
#include <stdbool.h>
#include <stdint.h>

#include "coord/base/limits.h"
#include "coord/base/stamp.h"

/* What names a chunk. Stamp, client and owner name one upload (a client's stamps may repeat): the
 * entry has the stamp as its checksum, and the client in its version. */
struct sherd_chunk {
    uint64_t stamp; /* a clock of ballots: until when the upload may end without a claim; the low 16
                       bits count the uploads in chunks of one client */
    uint64_t client; /* whose ballot the entry has */
    uint32_t index;
    struct sherd_bytes owner; /* the caller's key */
};

/* In place of an index: the claim, which lets the upload go on beyond its stamp until it expires.
 */
#define SHERD_CHUNK_CLAIM UINT32_MAX

/* How many bytes of the value each chunk but the last has. */
static inline uint32_t sherd_chunk_bytes(uint64_t stamp)
{
    return sherd_stamp_is_plain(stamp) ? SHERD_VALUE_BYTES_MAX : SHERD_CHUNK_BYTES;
}

/* The number of chunks of a value of this size. */
static inline uint32_t sherd_chunk_count(uint64_t stamp, uint64_t size)
{
    return (uint32_t)((size + sherd_chunk_bytes(stamp) - 1) / sherd_chunk_bytes(stamp));
}

/* Writes the chunk's key; returns its size. The owner has at most 1024 bytes. */
size_t sherd_chunk_key(const struct sherd_chunk *chunk, uint8_t out[SHERD_KEY_BYTES_MAX]);

/* The same for the key as nodes know it, in the namespace with this id. */
size_t sherd_chunk_key_in(uint16_t ns, const struct sherd_chunk *chunk,
                          uint8_t out[SHERD_KEY_BYTES_MAX]);

/* Whether `key` is one of a chunk or claim; then *out says which, with a view of the key. */
bool sherd_chunk_parse(struct sherd_bytes key, struct sherd_chunk *out);

#endif
