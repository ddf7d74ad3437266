/* relay.h - gets a RAFT request (coord/wire/raft.h) carried out by some node.
 *
 * Any node will do, so a client stays with one until that fails it. A read is then sent to the next
 * node, and so is a write that was certainly not executed. Any other write ends as UNCERTAIN: it is
 * never sent twice.
 *
 * An ORIGIN request (coord/wire/origin.h) goes the same way, but to the voters of its key in their
 * order, so that the requests of all clients for one key meet at one node. */
#ifndef SHERD_CLIENT_ENGINE_RAFT_RELAY_H
#define SHERD_CLIENT_ENGINE_RAFT_RELAY_H

#include "client/engine/alarms.h"
#include "client/engine/calls.h"
#include "client/engine/raft/exchange.h"

/* The owner sets all members. */
struct sherd_relay {
    const struct sherd_peers *peers;
    struct sherd_current_map *current;
    const struct sherd_identity *identity;
    struct sherd_calls *calls;
    struct sherd_alarms *alarms;
    uint16_t node; /* the first that is tried, modulo their number; random, to spread the clients */
};

/* Begins an exchange. There must be a map. */
void sherd_relay_send(struct sherd_relay *relay, struct sherd_exchange *x);

/* Whether enough time is left to send a request like this one again. */
bool sherd_relay_may_repeat(const struct sherd_exchange *x);

/* Lets go of an exchange, if it is under way. Its `done` is not called. */
void sherd_relay_cancel(struct sherd_exchange *x);

#endif
