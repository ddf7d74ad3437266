#include "coord/base/client_id.h"

#define XXH_INLINE_ALL /* only the header: coord links nothing */
#include <xxhash.h>

enum { HASH_BITS = 24 };

uint64_t sherd_client_id_make(const uint8_t *public_key, uint64_t random)
{
    const uint64_t hash_mask = (UINT64_C(1) << HASH_BITS) - 1;
    uint64_t drawn = random & ~hash_mask;

    if (!public_key) return random;
    return drawn | (XXH64(public_key, SHERD_CLIENT_KEY_BYTES, drawn) & hash_mask);
}

bool sherd_client_id_belongs_to(uint64_t id, const uint8_t *public_key)
{
    return sherd_client_id_make(public_key, id) == id;
}
