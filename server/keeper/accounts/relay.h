/* relay.h - runs the accountant beside the keeper, and passes ACCOUNT requests to it.
 *
 * The accountant's thread starts when the map has a ledger or the first request comes, and ends
 * with the keeper. The keeper's thread never waits for it. */
#ifndef SHERD_SERVER_KEEPER_ACCOUNTS_RELAY_H
#define SHERD_SERVER_KEEPER_ACCOUNTS_RELAY_H

#include "server/accounts/accountant.h"
#include "server/keeper/peers.h"

/* Ready for use once `peers` and all of `config` but the desk are set, and the rest is zero. */
struct sherd_account_relay {
    struct sherd_keeper_peers *peers;
    struct sherd_accountant_config config;

    struct sherd_accountant *accountant; /* NULL until its thread runs */
    struct sherd_desk desk;
    pthread_t thread;
    uint64_t map_version; /* the newest that the accountant was given */
    uint64_t retry_ms;    /* after the thread could not start */
};

/* Stops the accountant and waits for it. The keeper's thread must have ended. */
void sherd_account_relay_fini(struct sherd_account_relay *relay);

/* Takes a request that came in `session` with the message `in`. It is answered in a later turn. */
void sherd_account_relay_submit(struct sherd_account_relay *relay, const struct sherd_request *r,
                                const struct sherd_rights *rights, uint64_t session,
                                struct sherd_router_message *in);

/* Gives the accountant any new map, and sends its answers. */
void sherd_account_relay_turn(struct sherd_account_relay *relay);

/* Whether the change drops a damaged ledger for which accounting has been turned off. */
bool sherd_account_relay_may_drop(const struct sherd_account_relay *relay,
                                  const struct sherd_namespace_change *change);

/* A descriptor that is readable while answers wait, or -1. */
int sherd_account_relay_fd(const struct sherd_account_relay *relay);

#endif
