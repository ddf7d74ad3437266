/* chunks.h - what uploads and downloads both need to address the chunks of a large value. */
#ifndef SHERD_CLIENT_API_LARGE_CHUNKS_H
#define SHERD_CLIENT_API_LARGE_CHUNKS_H

#include <endian.h>
#include <sherd/async.h>
#include <sherd/blob.h>

#include "client/api/client.h"
#include "coord/base/assert.h"
#include "coord/operation/large/chunk.h"

static_assert((int)SHERD_PIECE_BYTES == (int)SHERD_CHUNK_BYTES, "one size has two names");
static_assert(SHERD_LARGE_MAX == SHERD_LARGE_BYTES_MAX, "one limit has two names");

static inline void sherd_chunk_name(struct sherd_chunk chunk, uint32_t index,
                                    struct sherd_piece_key *out)
{
    uint8_t key[SHERD_KEY_BYTES_MAX];

    chunk.index = index;
    out->size = sherd_chunk_key(&chunk, key);
    SHERD_ASSERT(out->size <= sizeof(out->data));
    memcpy(out->data, key, out->size);
}

/* Of the upload's first block. */
static inline uint64_t sherd_chunk_place(const struct sherd_chunk *name)
{
    const uint64_t numbers[] = {htole64(name->stamp), htole64(name->client)};

    return sherd_checksum(numbers, sizeof(numbers));
}

/* An operation on one chunk, with the memory for its key. */
struct sherd_chunk_op {
    struct sherd_op op;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

/* Submits `request` for the chunk. Its namespace must be valid, so that this cannot fail. */
static inline void sherd_chunk_op_submit(struct sherd_chunk_op *o, struct sherd_engine *e,
                                         const struct sherd_op *request,
                                         const struct sherd_chunk *chunk)
{
    o->op = *request;
    o->op.key = (struct sherd_bytes){o->key, sherd_chunk_key(chunk, o->key)};
    if (sherd_engine_submit(e, &o->op) < 0) o->op.outcome = SHERD_BAD_ARGUMENT;
}

/* Lets go of the operation if it is under way. */
static inline void sherd_chunks_forget(struct sherd_engine *e, struct sherd_op *op)
{
    if (op->internal) sherd_engine_forget(e, op);
}

/* The namespace of this number (0: the client's) in the newest map, or NULL. */
static inline const struct sherd_namespace *sherd_chunks_namespace(struct sherd_client *c,
                                                                   uint32_t ns)
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(c));
    struct sherd_ns_rules rules;

    if (!sherd_ns_rules(c, ns, &rules)) return NULL;
    return sherd_namespaces_numbered(&map->namespaces, (uint16_t)(rules.number - 1));
}

/* In a cache a chunk may be evicted at any time, which makes its value a miss. */
static inline bool sherd_chunks_are_cached(struct sherd_client *c, uint32_t ns)
{
    const struct sherd_namespace *found = sherd_chunks_namespace(c, ns);

    return found && found->kind == SHERD_CACHE;
}

#endif
