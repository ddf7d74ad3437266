/* claim.h - a record that says: after this deadline, free the pieces that the head does not name.
 *
 * A writer claims its blob before it stores a piece, and the transaction that publishes the blob
 * consumes the claim. Only a piece that is stored together with its head needs none (commit.h). The
 * transaction that replaces or removes a head claims that head's group. So every piece is always
 * named by a head, an upload or a claim.
 *
 * The collector must keep this order: read the claim, read the head, set `is_taken` with a
 * compare-and-set, delete the pieces, and remove the claim if it is still the one that it took. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_CLAIM_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_CLAIM_H

#include "client/gateway/core/buffer.h"
#include "client/gateway/core/limits.h"
#include "client/gateway/s3/store/keys.h"

/* Writers and readers renew a claim when their client makes progress, so it must outlast the
 * longest pause that a client may take. */
enum {
    S3_CLAIM_RENEW_MS = 5000,
    S3_CLAIM_MS = GATEWAY_STALL_MS + 3 * S3_CLAIM_RENEW_MS,
};

struct s3_claim {
    uint64_t deadline_ms; /* by sherd_now_ms() */
    bool is_taken;        /* by a collector; no writer or reader renews it any more */
    uint64_t bucket;
    struct sherd_bytes key; /* of the object; borrowed */
};

void s3_claim_encode(const struct s3_claim *claim, struct gateway_buffer *out);
bool s3_claim_decode(struct sherd_bytes value, struct s3_claim *out);

/* These add to a transaction, and return 0 or a negative errno. The first claims a whole group. The
 * second deletes a record, on the condition that it has this version. */
int s3_txn_claim(struct sherd_txn *txn, const struct s3_place *place, struct s3_group group,
                 uint64_t deadline_ms);
int s3_txn_consume(struct sherd_txn *txn, uint32_t ns, struct sherd_bytes key,
                   struct sherd_version version);

#endif
