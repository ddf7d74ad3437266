/* chunk.h - the keys of the chunks of a large value (PROTOCOL 8).
 *
 * A value larger than what is written at once lies in chunks, each a value under a key of its own;
 * an entry without shards under the caller's key makes them visible. What is said of keys here is
 * said of them within their namespace (namespace.h). */
#ifndef SHERD_COORD_OPERATION_LARGE_CHUNK_H
#define SHERD_COORD_OPERATION_LARGE_CHUNK_H

#include <sherd/base.h>
#include <stdbool.h>
#include <stdint.h>

#include "coord/base/limits.h"

/* What names a chunk. Stamp, client and owner name one upload (a client's stamps may repeat): the
 * entry has the stamp as its checksum, and the client in its version. */
struct sherd_chunk {
    uint64_t stamp;  /* a clock of ballots: until when the upload may end; the low 16 bits count the
                        uploads in chunks of one client */
    uint64_t client; /* whose ballot the entry has */
    uint32_t index;
    struct sherd_bytes owner; /* the caller's key */
};

/* The clock from which on the upload can end no more. */
static inline uint64_t sherd_chunk_before(uint64_t stamp) { return stamp & ~(uint64_t)UINT16_MAX; }

/* The number of chunks of a value of this size. */
static inline uint32_t sherd_chunk_count(uint64_t size)
{
    return (uint32_t)((size + SHERD_VALUE_BYTES_MAX - 1) / SHERD_VALUE_BYTES_MAX);
}

/* Writes the chunk's key; returns its size. The owner has at most 1024 bytes. */
size_t sherd_chunk_key(const struct sherd_chunk *chunk, uint8_t out[SHERD_KEY_BYTES_MAX]);

/* The same for the key as nodes know it, in the namespace with this id. */
size_t sherd_chunk_key_in(uint16_t ns, const struct sherd_chunk *chunk,
                          uint8_t out[SHERD_KEY_BYTES_MAX]);

/* Whether `key` is one of a chunk; then *out says which, with a view of the key. */
bool sherd_chunk_parse(struct sherd_bytes key, struct sherd_chunk *out);

#endif
