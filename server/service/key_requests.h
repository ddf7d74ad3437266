/* key_requests.h - carries out a request to one key. It loads the record, steps the participant
 * (coord/replica/participant.h), applies the change and adds the answer.
 *
 * This is the hot path of the server. It tells the caches, the work queues and the watchers what
 * came of each request, and has no state of its own. */
#ifndef SHERD_SERVER_SERVICE_KEY_REQUESTS_H
#define SHERD_SERVER_SERVICE_KEY_REQUESTS_H

#include "coord/replica/partition.h"
#include "server/cache/caches.h"
#include "server/cache/eviction.h"
#include "server/common/signals.h"
#include "server/meter/meter.h"
#include "server/node/counters.h"
#include "server/node/local_clock.h"
#include "server/node/metadata.h"
#include "server/node/parity.h"
#include "server/node/records.h"
#include "server/node/stores.h"
#include "server/node/work_queues.h"
#include "server/service/backups.h"
#include "server/service/changes.h"
#include "server/service/contention.h"
#include "server/service/large_values.h"
#include "server/service/replies.h"
#include "server/upkeep/budget.h"
#include "server/upkeep/load.h"

enum { SHERD_SERVICE_GROUP = 32 }; /* requests of a message that are prefetched together */
static_assert((int)SHERD_SERVICE_GROUP <= (int)SHERD_WIRE_KEYS_KEPT,
              "the reader must keep the keys of a whole group");

struct sherd_key_requests {
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    const struct sherd_parity *parity;
    struct sherd_metadata *metadata;
    struct sherd_records *records;
    struct sherd_work_queues *queues;
    struct sherd_caches *caches;
    struct sherd_eviction *eviction;
    struct sherd_budget *budget;
    struct sherd_load *load;
    struct sherd_changes *changes;
    struct sherd_backups *backups;
    struct sherd_large_values *large;
    struct sherd_meter *meter;
    struct sherd_replies *replies;
    struct sherd_contention *contention;
    struct sherd_counters *counters;
    struct sherd_signals *signals;
};

/* Who has sent a request. */
struct sherd_requester {
    bool is_local;    /* this node's background thread */
    bool is_operator; /* see server/meter/meter.h; only such a one is told the paths of files */
};

/* Sets key_hash (0 before the first map) of at most SHERD_SERVICE_GROUP requests before they are
 * served, and has the stores prefetch what they will need. */
void sherd_key_requests_locate(const struct sherd_key_requests *k, struct sherd_request *group,
                               size_t count);

/* Sets the partition of one request, just before it is served. A SEAL before it in the group may
 * have brought other namespaces, or the seed of the hash. */
void sherd_key_requests_place(const struct sherd_key_requests *k, struct sherd_request *r);

/* Serves a request whose partition is in the current epoch. `frame` is the frame of its shard, or
 * NULL; it is moved from if the shard is kept. */
void sherd_key_requests_serve(struct sherd_key_requests *k, struct sherd_request *r,
                              struct sherd_requester from, zmq_msg_t *frame,
                              struct sherd_router_reply *reply);

/* Serves a request without an id, for one key of a batch. Returns whether it was acknowledged. */
bool sherd_key_requests_serve_quietly(struct sherd_key_requests *k, struct sherd_request *r,
                                      struct sherd_router_reply *reply);

#endif
