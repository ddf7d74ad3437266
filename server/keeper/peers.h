/* peers.h - the keeper's connections to the nodes, and the maps that it pushes over them.
 *
 * A node is reached through the connection of its last admitted report. A push to a node that is
 * gone, or does not read, is dropped and counted; its next heartbeat causes another. */
#ifndef SHERD_SERVER_KEEPER_PEERS_H
#define SHERD_SERVER_KEEPER_PEERS_H

#include "coord/base/ballot.h"
#include "server/common/unread.h"
#include "server/keeper/authority.h"

struct sherd_keeper_peer {
    zmq_msg_t identity; /* of the connection; valid only if `known` */
    int connection;     /* its descriptor */
    bool known;
    uint64_t map_version, live, lease_term; /* as last reported */
};

/* Ready for use once the four pointers are set and the rest is zero. */
struct sherd_keeper_peers {
    void *socket;                /* the keeper's ROUTER, borrowed */
    struct sherd_unread *unread; /* of that socket */
    const struct sherd_keeper_authority *authority;
    struct sherd_keeper_counters *counters;

    struct sherd_hlc clock;
    struct sherd_router_reply push;
    uint64_t asked_due_ms; /* `due_ms` of the map for which nodes were last asked to report */
    struct sherd_keeper_peer of[SHERD_NODES_MAX];
};

void sherd_keeper_peers_fini(struct sherd_keeper_peers *p);

/* Nothing is pushed to a node until it has reported again. */
void sherd_keeper_peers_forget(struct sherd_keeper_peers *p);

/* Returns the envelope for any message of the keeper, and advances the clock. */
struct sherd_envelope sherd_keeper_peers_envelope(struct sherd_keeper_peers *p, uint8_t type);

/* Records an admitted report, and the connection on which it came. */
void sherd_keeper_peers_remember(struct sherd_keeper_peers *p, const struct sherd_report *r,
                                 struct sherd_router_message *in);

/* Whether the node is alive and sees this keeper's lease, so that it could take it. */
bool sherd_keeper_peers_is_candidate(const struct sherd_keeper_peers *p, uint16_t node);

/* Tells one node, or all, what it lacks: the current map, or that this map is live. */
void sherd_keeper_peers_push(struct sherd_keeper_peers *p, uint16_t node);
void sherd_keeper_peers_push_all(struct sherd_keeper_peers *p);

/* Has all nodes report at once. */
void sherd_keeper_peers_ask_all(struct sherd_keeper_peers *p);

/* Does so once for each map that is waiting for their reports. */
void sherd_keeper_peers_ask_if_due(struct sherd_keeper_peers *p);

#endif
