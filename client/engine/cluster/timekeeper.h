/* timekeeper.h - the cluster's time (coord/base/cluster_time.h), and the client id and clock from
 * which ballots are drawn.
 *
 * The time is estimated from the clocks of the reachable nodes, never from this machine's wall
 * clock. The time of the current turn is kept in the peers, where all modules read it. */
#ifndef SHERD_CLIENT_ENGINE_CLUSTER_TIMEKEEPER_H
#define SHERD_CLIENT_ENGINE_CLUSTER_TIMEKEEPER_H

#include "client/engine/cluster/connector.h"
#include "client/engine/cluster/identity.h"

/* The owner sets the first group of members, zeroes the rest and calls sherd_timekeeper_renew(). */
struct sherd_timekeeper {
    struct sherd_peers *peers;
    const struct sherd_current_map *current;
    const struct sherd_identity *identity;
    const struct sherd_connector *connector;
    bool has_key;
    uint8_t public_key[SHERD_CURVE_KEY_SIZE]; /* the client id shows whose it is */

    struct sherd_cluster_time time;
    struct sherd_hlc clock;
    uint64_t client;
    size_t pins; /* callers that need `client` to stay as it is; see sherd_engine_unpin() */
};

/* Estimates the time anew. */
void sherd_timekeeper_update(struct sherd_timekeeper *t);

/* True while it is worth waiting a moment for more nodes to tell their time. */
bool sherd_timekeeper_has_doubts(const struct sherd_timekeeper *t);

/* The cluster's time at this moment, or 0 if it is not known. */
uint64_t sherd_timekeeper_now_ms(const struct sherd_timekeeper *t);

/* True if the cluster's time stepped back so far that a new client id is needed. */
static inline bool sherd_timekeeper_must_renew(const struct sherd_timekeeper *t)
{
    return sherd_hlc_is_stranded(&t->clock, t->peers->wall_ms) && t->pins == 0;
}

/* Takes a new client id and starts its clock afresh. No operation may be running. */
void sherd_timekeeper_renew(struct sherd_timekeeper *t);

struct sherd_ballot sherd_timekeeper_new_ballot(struct sherd_timekeeper *t);

/* The clock of a ballot that would be drawn in so many milliseconds. */
uint64_t sherd_timekeeper_clock_in(const struct sherd_timekeeper *t, uint64_t ms);

#endif
