/* shedding.h - chooses the values of a cache that lose their parity when memory is short.
 *
 * The coldest go first. The background thread fetches the choices with LIST SHED, and has the
 * holders of the parity drop it. */
#ifndef SHERD_SERVER_CACHE_SHEDDING_H
#define SHERD_SERVER_CACHE_SHEDDING_H

#include "coord/replica/partition.h"
#include "server/cache/caches.h"
#include "server/common/signals.h"
#include "server/node/local_clock.h"
#include "server/node/parity.h"
#include "server/node/stores.h"
#include "server/node/work_queues.h"

/* Set the pointers, and zero the rest. */
struct sherd_shedding {
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    const struct sherd_signals *signals;
    struct sherd_parity *parity;
    struct sherd_work_queues *queues;
    struct sherd_caches *caches;

    uint64_t shed_ms; /* when parity was chosen last */
};

/* In each turn. `stats` are those of the memory store. */
void sherd_shedding_step(struct sherd_shedding *shedding, const struct sherd_store_stats *stats);

#endif
