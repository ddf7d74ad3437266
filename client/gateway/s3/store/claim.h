/* claim.h - how gateways write the claims of client/s3/claim.h. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_CLAIM_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_CLAIM_H

#include "client/gateway/core/limits.h"
#include "client/gateway/s3/store/keys.h"
#include "client/s3/claim.h"

/* A writer renews its claim when its client makes progress, so the claim must outlast the longest
 * pause that a client may take. */
enum { S3_CLAIM_MS = GATEWAY_STALL_MS + 15000 };

/* These add to a transaction, and return 0 or a negative errno. The first claims a whole group,
 * which was written for the object at `place`. The
 * second deletes a record, on the condition that it has this version. */
int s3_txn_claim(struct sherd_txn *txn, const struct s3_place *place, struct s3_group group,
                 uint64_t now_ms);
int s3_txn_consume(struct sherd_txn *txn, uint32_t ns, struct sherd_bytes key,
                   struct sherd_version version);

#endif
