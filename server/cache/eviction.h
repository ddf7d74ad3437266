/* eviction.h - frees space in caches when a store is nearly full, or a cache is near its quota.
 * In memory, expired values go first (expiry.h), then parity (shedding.h), and then cold values
 * (evict.h). On disk a hand finds the expired and the cold values (hand.h).
 *
 * A value of a cache goes everywhere at once, by a conditional delete, so that no orphan shards
 * stay behind (PROTOCOL 8). The holder of its lowest slot decides: it sees the reads, and nobody
 * evicts against anybody, unless some node has less capacity than others. The background thread
 * fetches the victims with LIST EVICT, and deletes them. */
#ifndef SHERD_SERVER_CACHE_EVICTION_H
#define SHERD_SERVER_CACHE_EVICTION_H

#include "coord/replica/partition.h"
#include "server/cache/caches.h"
#include "server/cache/capacity.h"
#include "server/cache/expiry.h"
#include "server/cache/shedding.h"
#include "server/common/signals.h"
#include "server/node/local_clock.h"
#include "server/node/stores.h"
#include "server/node/work_queues.h"

struct sherd_eviction {
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    const struct sherd_signals *signals;
    struct sherd_work_queues *queues;
    struct sherd_caches *caches;

    struct sherd_expiry expiry;
    struct sherd_shedding shedding;
    struct sherd_capacity capacity;
};

/* Evicts from `caches`, and so from the stores, partitions and records that those refer to. */
void sherd_eviction_init(struct sherd_eviction *eviction, struct sherd_caches *caches,
                         struct sherd_parity *parity, struct sherd_work_queues *queues,
                         const struct sherd_signals *signals);

/* The operator has changed `max_memory` or `max_disk`. */
void sherd_eviction_note_new_limit(struct sherd_eviction *eviction);

/* In each turn: chooses what must go, if little space is left. */
void sherd_eviction_relieve(struct sherd_eviction *eviction);

/* Whether tombstones and bounds take so much space that writes will be refused unless they go. */
bool sherd_eviction_must_collect_soon(const struct sherd_eviction *eviction);

#endif
