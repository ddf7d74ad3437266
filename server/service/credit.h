/* credit.h - how much each session may send (docs/formats.md, "Credit").
 *
 * A session may always send a window of bytes. For more it asks with RESERVE, and waits until
 * grants.h has space for it. */
#ifndef SHERD_SERVER_SERVICE_CREDIT_H
#define SHERD_SERVER_SERVICE_CREDIT_H

#include "server/node/counters.h"
#include "server/node/local_clock.h"
#include "server/service/grants.h"
#include "server/service/replies.h"
#include "server/service/sessions.h"

/* Set the pointers, `window` and `grants.bytes_max`, and zero the rest. */
struct sherd_credit {
    const struct sherd_local_clock *clock;
    struct sherd_sessions *sessions;
    struct sherd_replies *replies;
    struct sherd_counters *counters;

    uint64_t window; /* bytes that each session may send without asking */
    struct sherd_grants grants;
};

/* Counts a message of the known session `id`, and returns that session's new credit. */
uint64_t sherd_credit_take(struct sherd_credit *c, uint64_t id,
                           const struct sherd_router_message *in);

/* Carries out a RESERVE in such a message. */
void sherd_credit_reserve(struct sherd_credit *c, uint64_t id, uint64_t credit, bool may_write,
                          struct sherd_router_message *in);

/* Sends credit to waiting sessions, in arrival order. Returns whether it may have used `router`. */
bool sherd_credit_grant(struct sherd_credit *c, void *router);

#endif
