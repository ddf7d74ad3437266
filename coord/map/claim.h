/* claim.h - the reserved keys in which gateways note what they have yet to delete.
 *
 * A gateway frees space by writing such a claim first. So a small claim is taken beyond the quota
 * and by a full store, and a transaction that only deletes and claims counts as one that deletes.
 */
#ifndef SHERD_COORD_MAP_CLAIM_H
#define SHERD_COORD_MAP_CLAIM_H

#include "coord/map/namespace.h"

enum { SHERD_CLAIM_FIRST_BYTE = 'c', SHERD_CLAIM_BYTES_MAX = 2048 };

/* `key` is as nodes know it, or within its namespace. */
static inline bool sherd_is_claim(struct sherd_bytes key, uint64_t value_size)
{
    if (!sherd_key_is_reserved(key) || value_size > SHERD_CLAIM_BYTES_MAX) return false;

    struct sherd_bytes name = sherd_key_of_caller(key);

    return name.size > 0 && *(const uint8_t *)name.data == SHERD_CLAIM_FIRST_BYTE;
}

#endif
