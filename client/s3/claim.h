/* claim.h - a record that says: after this deadline, free the pieces that the head does not name.
 *
 * A writer claims its blob before it stores a piece, and the transaction that publishes the blob
 * consumes the claim. Only a piece that is stored together with its head needs none. The
 * transaction that replaces or removes a head claims that head's group. So every piece is always
 * named by a head, an upload or a claim.
 *
 * The collector must keep this order: read the claim, read the head, set `is_taken` with a
 * compare-and-set, delete the pieces, and remove the claim if it is still the one that it took. */
#ifndef SHERD_CLIENT_S3_CLAIM_H
#define SHERD_CLIENT_S3_CLAIM_H

#include "client/s3/keys.h"

struct s3_claim {
    uint64_t deadline_ms; /* by sherd_now_ms() */
    bool is_taken;        /* by a collector; no writer or reader renews it any more */
    uint64_t bucket;
    struct sherd_bytes key; /* of the object; borrowed */
};

enum { S3_CLAIM_FIXED_BYTES = 18, S3_CLAIM_BYTES_MAX = S3_CLAIM_FIXED_BYTES + S3_OBJECT_KEY_MAX };

/* Returns a view of `out`. */
static inline struct sherd_bytes s3_claim_store(const struct s3_claim *claim,
                                                uint8_t out[S3_CLAIM_BYTES_MAX])
{
    assert(claim->key.size <= S3_OBJECT_KEY_MAX);
    out[0] = S3_FORMAT;
    out[1] = claim->is_taken;
    s3_field_store(out + 2, claim->deadline_ms, 8);
    s3_field_store(out + 10, claim->bucket, 8);
    if (claim->key.size > 0) memcpy(out + S3_CLAIM_FIXED_BYTES, claim->key.data, claim->key.size);
    return (struct sherd_bytes){out, S3_CLAIM_FIXED_BYTES + claim->key.size};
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
