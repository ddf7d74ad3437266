/* identity.h - checks that the server at a node's endpoint is that node, in this cluster.
 *
 * Addresses are reused and names can be stale. An incarnation that the map does not know is
 * unverified: it gets no requests about keys until it has shown a map of this cluster. Once a
 * second, connections that lead to the wrong server are closed, so that they are made anew. */
#ifndef SHERD_CLIENT_ENGINE_CLUSTER_IDENTITY_H
#define SHERD_CLIENT_ENGINE_CLUSTER_IDENTITY_H

#include "client/engine/cluster/current_map.h"

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_identity {
    struct sherd_peers *peers;
    struct sherd_current_map *current;
    int self_node; /* -1 in a client */

    uint64_t check_us; /* when the connections are checked next */
    bool doubts_keeper;
};

/* True if the peer stands for a node of the map, which may be NULL, but is unverified. */
bool sherd_identity_is_unverified(const struct sherd_map *map, const struct sherd_peer *p);

/* True if the node is connected, was not late lately, and is known to be of this cluster. */
bool sherd_identity_is_reachable(const struct sherd_identity *id, uint16_t node);

/* True if the peer has shown the map of another cluster. */
bool sherd_identity_is_foreign(const struct sherd_identity *id, const struct sherd_peer *p);

/* Asks the peer for its map if it is unverified, at most ten times a second. */
void sherd_identity_verify(struct sherd_identity *id, struct sherd_peer *p);

/* True if the peer is unverified, so that what it says about keys does not count. It is then asked
 * for its map. */
bool sherd_identity_ignores(struct sherd_identity *id, struct sherd_peer *p);

/* True if the peer, which may be NULL, is READY and may be sent requests about keys. */
bool sherd_identity_may_send(struct sherd_identity *id, struct sherd_peer *p);

/* Notes which incarnations `next` replaces. Call it before `next` succeeds the current map. */
void sherd_identity_note_replaced(struct sherd_identity *id, const struct sherd_map *next);

/* If the keeper is doubted, the next check closes the connection to it. */
void sherd_identity_doubt_keeper(struct sherd_identity *id, bool doubts);

/* Looks for an incarnation at a peer: the next check closes the connection if it leads elsewhere.
 * Returns true if the search is new, and has queued a PING. */
bool sherd_identity_seek(struct sherd_identity *id, struct sherd_peer *p, uint64_t sought);

/* Checks the connections if that is due, and returns whether it was. Call it in each turn. */
bool sherd_identity_check(struct sherd_identity *id);

#endif
