/* claims.h - frees the space of S3 objects that were replaced, deleted or never finished.
 *
 * Every few seconds a node goes through the claims (client/s3/claim.h) in its own ordered index,
 * and settles those of which it is the first voter that can be reached. When there are none, it
 * asks no other node for anything. */
#ifndef SHERD_SERVER_RECOVERY_LARGE_CLAIMS_H
#define SHERD_SERVER_RECOVERY_LARGE_CLAIMS_H

#include "client/api/list/source.h"
#include "server/recovery/large/settlement.h"
#include "server/recovery/turn.h"

enum { SHERD_SETTLEMENTS_MAX = 8 };

/* The owner sets `client`, whose engine is that of the turns, and zeroes the rest. */
struct sherd_claims {
    struct sherd_client *client;

    uint64_t round_due_ms;
    uint16_t place; /* of the next namespace in the map */
    bool is_listing;
    struct sherd_source source;
    struct sherd_position position;
    uint8_t prefix[SHERD_KEY_BYTES_MAX];
    struct sherd_settlement *settlements[SHERD_SETTLEMENTS_MAX];
};

void sherd_claims_turn(struct sherd_claims *c, const struct sherd_turn *t);

/* Call it just before the client is closed. */
void sherd_claims_fini(struct sherd_claims *c);

#endif
