/* routing.h - hands what the peers report to whom it concerns.
 *
 * The id of an answer (client/net/call_ids.h) says whether it belongs to a run, a call or a request
 * for a map. An answer from the wrong node, or one that comes too late, is counted and dropped.
 * Lost connections and new maps are announced to all whom they affect. */
#ifndef SHERD_CLIENT_ENGINE_ROUTING_H
#define SHERD_CLIENT_ENGINE_ROUTING_H

#include "client/engine/calls.h"
#include "client/engine/cluster/freshness.h"
#include "client/engine/cluster/seeds.h"
#include "client/engine/operations/step.h"
#include "client/engine/shortages.h"

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_routing {
    struct sherd_peers *peers;
    struct sherd_current_map *current;
    struct sherd_connector *connector;
    struct sherd_freshness *freshness;
    struct sherd_identity *identity;
    struct sherd_seeds *seeds;
    const struct sherd_waiting *waiting;
    struct sherd_inbox *inbox;
    struct sherd_pool *pool;
    struct sherd_env_builder *builder;
    struct sherd_stepper *stepper;
    struct sherd_calls *calls;

    sherd_push_handler *push; /* may be set at any time */
    void *push_context;
    struct sherd_shortages shortages;
    bool has_news; /* a push came or a peer became ready, since the owner last cleared this */
};

/* The handlers for the peers, whose `owner` must be a struct sherd_routing. */
extern const struct sherd_peer_handlers sherd_routing_handlers;

/* Takes over a map if it is newer than the current one. Returns 0, -EBADMSG or -ENOMEM. */
int sherd_routing_take_map(struct sherd_routing *rt, struct sherd_bytes encoded);

#endif
