/* access.h - what the threads of a server share to decide who gets in, and to get in elsewhere.
 *
 * main.c fills one before the first thread starts, and it outlives all of them. */
#ifndef SHERD_SERVER_ACCESS_ACCESS_H
#define SHERD_SERVER_ACCESS_ACCESS_H

#include "client/access/credential.h"
#include "client/base/refusals.h"
#include "server/access/connections.h"
#include "server/access/users.h"

struct sherd_access {
    const struct sherd_credential *credential; /* a node's; NULL in a cluster without keys */
    struct sherd_users *users;
    struct sherd_refusals refusals;  /* handshakes and requests, on both ports */
    _Atomic uint32_t connections;    /* that are open to the node's port (server/accept.h) */
    struct sherd_connections *keyed; /* of both ports; NULL without keys, and in an embedded node */
};

/* The keys with which this server connects to others, or NULL. */
static inline const struct sherd_keys *sherd_access_keys(const struct sherd_access *access)
{
    return access->credential ? &access->credential->keys : NULL;
}

#endif
