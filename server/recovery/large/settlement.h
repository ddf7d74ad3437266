/* settlement.h - settles one claim (client/s3/claim.h): if it is due, frees the pieces under it
 * that no head names. Any number of servers may do so at once. After a failure, the claim stays. */
#ifndef SHERD_SERVER_RECOVERY_LARGE_SETTLEMENT_H
#define SHERD_SERVER_RECOVERY_LARGE_SETTLEMENT_H

#include "client/api/client.h"

struct sherd_settlement;

/* Copies the claim's key, which is as nodes know it. The work goes on in polls. Null: there is no
 * memory, or the key is none of a claim. */
struct sherd_settlement *sherd_settlement_new(struct sherd_client *client, struct sherd_bytes key);

bool sherd_settlement_has_ended(const struct sherd_settlement *s);

/* It must have ended, unless the client is closed next, without a poll. Null is allowed. */
void sherd_settlement_free(struct sherd_settlement *s);

#endif
