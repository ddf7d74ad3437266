/* serve.h - answers the keeper's requests: heartbeats, and those of clients and operators.
 *
 * An answer to a peer that is gone, or does not read, is dropped and counted. The peer asks again.
 */
#ifndef SHERD_SERVER_KEEPER_SERVE_H
#define SHERD_SERVER_KEEPER_SERVE_H

#include "server/access/access.h"
#include "server/access/guard.h"
#include "server/common/router.h"
#include "server/keeper/accounts/relay.h"
#include "server/keeper/authority.h"
#include "server/keeper/claim.h"
#include "server/keeper/peers.h"
#include "server/keeper/rebalance/report.h"
#include "server/keeper/refusals.h"
#include "server/keeper/serials.h"
#include "server/keeper/user_record.h"

/* Ready for use once the pointers are set and the rest is zero. */
struct sherd_keeper_server {
    void *socket;             /* the keeper's ROUTER, borrowed */
    const char *endpoint;     /* of that socket */
    struct sherd_guard guard; /* with its `access` set */
    struct sherd_keeper_authority *authority;
    struct sherd_keeper_peers *peers;
    struct sherd_keeper_claims *claims;
    struct sherd_keeper_refusals *refusals;
    struct sherd_keeper_serials *serials;
    struct sherd_user_record *users;
    struct sherd_account_relay *accounts;
    struct sherd_keeper_counters *counters;

    struct sherd_keeper_planned planned;
    struct sherd_router_message in;
    struct sherd_router_reply reply;
};

void sherd_keeper_server_fini(struct sherd_keeper_server *s);

/* Handles a bounded number of the messages that have arrived. Returns 0, or a negative errno if the
 * socket is broken. */
int sherd_keeper_serve(struct sherd_keeper_server *s);

#endif
