/* claim.h - the reserved keys in which gateways note what they have yet to delete.
 *
 * A gateway frees space by writing such a claim first. So a small claim is taken beyond the quota
 * and by a full store, and a transaction that only deletes and claims counts as one that deletes.
 * The locks of an origin's agents are claims too, since they are taken to empty a full journal. */
#ifndef SHERD_COORD_MAP_CLAIM_H
#define SHERD_COORD_MAP_CLAIM_H

#include "coord/base/bytes.h"
#include "coord/map/namespace.h"

#define SHERD_CLAIM_ORIGIN_LOCKS "\001origin/l" /* among the records of coord/wire/origin.h */

enum { SHERD_CLAIM_FIRST_BYTE = 'c', SHERD_CLAIM_BYTES_MAX = 2048 };

/* `key` is as nodes know it, or within its namespace. */
static inline bool sherd_is_claim(struct sherd_bytes key, uint64_t value_size)
{
    if (!sherd_key_is_reserved(key) || value_size > SHERD_CLAIM_BYTES_MAX) return false;

    struct sherd_bytes name = sherd_key_of_caller(key);
    const struct sherd_bytes locks = {SHERD_CLAIM_ORIGIN_LOCKS,
                                      sizeof(SHERD_CLAIM_ORIGIN_LOCKS) - 1};

    if (sherd_bytes_has_prefix(name, locks)) return true;
    return name.size > 0 && *(const uint8_t *)name.data == SHERD_CLAIM_FIRST_BYTE;
}

/* The record of an S3 bucket, or the marker of a restore. Each is rewritten before the bucket, or
 * what a failed restore has left, is deleted. */
static inline bool sherd_is_rewritten_to_delete(struct sherd_bytes key, uint64_t value_size)
{
    struct sherd_bytes name = sherd_key_of_caller(key);
    const char *first = name.data;

    return sherd_key_is_reserved(key) && value_size <= SHERD_CLAIM_BYTES_MAX && name.size > 0 &&
           (*first == 'B' || *first == 'R');
}

#endif
