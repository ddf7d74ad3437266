#include "coord/operation/large/chunk.h"

#include "coord/base/assert.h"
#include "coord/base/bytes.h"
#include "coord/map/namespace.h"

enum { FIXED_BYTES = 2 + 8 + 8 + 4 };

size_t sherd_chunk_key(const struct sherd_chunk *chunk, uint8_t out[SHERD_KEY_BYTES_MAX])
{
    uint8_t *at = out;

    SHERD_ASSERT(FIXED_BYTES + chunk->owner.size <= SHERD_KEY_BYTES_MAX);
    at = sherd_bytes_put_u8(at, SHERD_OWN_KEY);
    at = sherd_bytes_put_u8(at, SHERD_KEY_CHUNK);
    at = sherd_bytes_put_u64(at, chunk->stamp);
    at = sherd_bytes_put_u64(at, chunk->client);
    at = sherd_bytes_put_u32(at, chunk->index);
    at = sherd_bytes_put(at, chunk->owner);
    return (size_t)(at - out);
}

size_t sherd_chunk_key_in(uint16_t ns, const struct sherd_chunk *chunk,
                          uint8_t out[SHERD_KEY_BYTES_MAX])
{
    uint8_t within[SHERD_KEY_BYTES_MAX];

    return sherd_key_in(ns, (struct sherd_bytes){within, sherd_chunk_key(chunk, within)}, out);
}

bool sherd_chunk_parse(struct sherd_bytes key, struct sherd_chunk *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read(key);

    if (key.size <= FIXED_BYTES || sherd_bytes_take_u8(&in) != SHERD_OWN_KEY ||
        sherd_bytes_take_u8(&in) != SHERD_KEY_CHUNK)
        return false;
    out->stamp = sherd_bytes_take_u64(&in);
    out->client = sherd_bytes_take_u64(&in);
    out->index = sherd_bytes_take_u32(&in);
    out->owner = sherd_bytes_take(&in, key.size - FIXED_BYTES);
    return true;
}
