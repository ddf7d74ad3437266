/* claim.h - a record that says: after this deadline, free the pieces that the head does not name.
 *
 * A writer claims its blob before it stores a piece, and the transaction that publishes the blob
 * consumes the claim. Only a piece that is stored together with its head needs none. The
 * transaction that replaces or removes a head claims that head's group. So every piece is always
 * named by a head, an upload or a claim.
 *
 * A claim names the object for which its group was written. Each copy that shares the group has a
 * reference (keys.h), which the transaction that writes its head adds.
 *
 * The collector must keep this order: read the claim, read those heads, set `is_taken` with a
 * compare-and-set, delete the pieces, and remove the claim if it is still the one that it took. A
 * copy that it misses was made from a head that it either finds, or whose removal has rewritten the
 * claim. */
#ifndef SHERD_CLIENT_S3_CLAIM_H
#define SHERD_CLIENT_S3_CLAIM_H

#include "client/s3/head.h"

struct s3_claim {
    uint64_t deadline_ms; /* by sherd_now_ms() */
    bool is_taken;        /* by a server; no writer renews it any more */
    uint64_t bucket;
    struct sherd_bytes key; /* of the object; borrowed */
};

enum {
    S3_CLAIM_TERMS_BYTES = 10, /* the owner follows: a bucket and a key */
    S3_CLAIM_FIXED_BYTES = S3_CLAIM_TERMS_BYTES + 8,
    S3_CLAIM_BYTES_MAX = S3_CLAIM_FIXED_BYTES + S3_OBJECT_KEY_MAX,
};

enum { S3_CLAIM_GRACE_MS = 10000 }; /* no claim is settled sooner after it was written */

static inline void s3_claim_store_terms(uint8_t *out, bool is_taken, uint64_t deadline_ms)
{
    out[0] = S3_FORMAT;
    out[1] = is_taken;
    s3_field_store(out + 2, deadline_ms, 8);
}

/* Returns a view of `out`. */
static inline struct sherd_bytes s3_claim_store(const struct s3_claim *claim,
                                                uint8_t out[S3_CLAIM_BYTES_MAX])
{
    assert(claim->key.size <= S3_OBJECT_KEY_MAX);
    s3_claim_store_terms(out, claim->is_taken, claim->deadline_ms);
    s3_field_store(out + S3_CLAIM_TERMS_BYTES, claim->bucket, 8);
    if (claim->key.size > 0) memcpy(out + S3_CLAIM_FIXED_BYTES, claim->key.data, claim->key.size);
    return (struct sherd_bytes){out, S3_CLAIM_FIXED_BYTES + claim->key.size};
}

/* The claim on the group of a head that goes. The other two name that head's object. */
static inline struct s3_claim s3_claim_of_head(const struct s3_head *head, uint64_t bucket,
                                               struct sherd_bytes key, uint64_t deadline_ms)
{
    struct s3_claim claim = {.deadline_ms = deadline_ms, .bucket = bucket, .key = key};

    if (head->original.size > 0) s3_key_parse_head(head->original, &claim.bucket, &claim.key);
    return claim;
}

static inline bool s3_claim_decode(struct sherd_bytes value, struct s3_claim *out)
{
    struct s3_fields in = {.rest = value};
    uint64_t format = s3_field_take_number(&in, 1);
    uint64_t taken = s3_field_take_number(&in, 1);

    out->is_taken = taken == 1;
    out->deadline_ms = s3_field_take_number(&in, 8);
    out->bucket = s3_field_take_number(&in, 8);
    out->key = in.rest;
    return !in.has_failed && format == S3_FORMAT && taken <= 1 &&
           out->key.size <= S3_OBJECT_KEY_MAX;
}

#endif
