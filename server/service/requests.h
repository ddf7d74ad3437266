/* requests.h - checks whether a request may be served, and hands it to the module that serves it.
 *
 * A request that names a partition is served only in a live epoch that both sides know. SEAL, LIVE
 * and the work queues are only for this node's own background thread. The small requests to the
 * node as a whole are answered here. */
#ifndef SHERD_SERVER_SERVICE_REQUESTS_H
#define SHERD_SERVER_SERVICE_REQUESTS_H

#include "coord/replica/partition.h"
#include "server/access/guard.h"
#include "server/cache/caches.h"
#include "server/common/signals.h"
#include "server/node/counters.h"
#include "server/node/local_clock.h"
#include "server/node/metadata.h"
#include "server/service/key_requests.h"
#include "server/service/listing.h"
#include "server/service/replies.h"
#include "server/service/stats.h"
#include "server/service/usage/activity.h"
#include "server/service/waiting/outgoing.h"
#include "server/upkeep/load.h"

struct sherd_requests {
    const struct sherd_local_clock *clock;
    const struct sherd_node_stats *stats;
    struct sherd_guard *guard;
    struct sherd_partitions *partitions;
    struct sherd_metadata *metadata;
    struct sherd_caches *caches;
    struct sherd_key_requests *keys;
    struct sherd_listing *listing;
    struct sherd_activity *activity;
    struct sherd_load *load;
    struct sherd_replies *replies;
    struct sherd_counters *counters;
    struct sherd_signals *signals;
};

/* Answers a request with DENIED, and counts it. */
void sherd_requests_deny(struct sherd_requests *q, const struct sherd_request *r,
                         const struct sherd_rights *rights, struct sherd_router_reply *reply);

/* Whether the sender may make a request that went through sherd_key_requests_locate(). If not, the
 * request has been answered, and nothing else may be done for it. */
bool sherd_requests_admit(struct sherd_requests *q, const struct sherd_request *r,
                          const struct sherd_rights *rights, struct sherd_router_reply *reply);

/* Serves one request that was admitted. `is_local`: it came from this
 * node's background thread. `frame` is the frame of its shard, or NULL; it is moved from if kept.
 */
void sherd_requests_serve(struct sherd_requests *q, struct sherd_request *r,
                          const struct sherd_rights *rights, bool is_local, zmq_msg_t *frame,
                          struct sherd_router_reply *reply);

/* The reply that a request's answer goes into, so that it waits no longer than it must. */
enum sherd_lane sherd_requests_lane_of(const struct sherd_requests *q, struct sherd_request *r);

/* After it was served: the last group of the disk's changes that its answer depends on. The store's
 * `seen` must have been zero before. */
uint64_t sherd_requests_group_of(const struct sherd_requests *q, const struct sherd_request *r,
                                 enum sherd_lane lane);

#endif
