/* refusal.h - why one server refuses this client as a whole, as opposed to a single request.
 *
 * A refused client asks again at least once a second, with a new connection or a PING. A refusal
 * therefore lapses soon unless it is repeated, and a client that was not polled for a while does
 * not act on an old one. */
#ifndef SHERD_CLIENT_NET_REFUSAL_H
#define SHERD_CLIENT_NET_REFUSAL_H

#include <sherd/base.h>

#include "coord/wire/versions.h"

enum { SHERD_REFUSAL_LAPSE_US = 2000000, SHERD_REFUSAL_TEXT_SIZE = 512 };

enum sherd_refusal_cause {
    SHERD_REFUSAL_NONE,
    SHERD_REFUSAL_KEY,       /* it does not know the client's key, or that was revoked */
    SHERD_REFUSAL_NEEDS_KEY, /* it has keys, and the client has none */
    SHERD_REFUSAL_NO_KEYS,   /* it has no keys, and the client has one */
    SHERD_REFUSAL_STRANGER,  /* it seems to have another cluster key (links.c) */
    SHERD_REFUSAL_VERSION,   /* there is no common wire version */
};

struct sherd_refusal {
    enum sherd_refusal_cause cause;
    uint64_t asked_us;                   /* when the attempt began that was refused */
    struct sherd_wire_versions versions; /* of the server, with the cause VERSION */
};

/* Returns DENIED or INCOMPATIBLE, or OK if there is no refusal or it has lapsed. */
static inline enum sherd_outcome sherd_refusal_outcome(const struct sherd_refusal *r,
                                                       uint64_t now_us)
{
    if (r->cause == SHERD_REFUSAL_NONE || now_us > r->asked_us + SHERD_REFUSAL_LAPSE_US)
        return SHERD_OK;
    return r->cause == SHERD_REFUSAL_VERSION ? SHERD_INCOMPATIBLE : SHERD_DENIED;
}

/* Writes one line for a human. `own` are the client's versions. */
void sherd_refusal_describe(const struct sherd_refusal *r, const char *endpoint,
                            struct sherd_wire_versions own, char out[SHERD_REFUSAL_TEXT_SIZE]);

#endif
