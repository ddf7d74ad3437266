/* expiry.h - frees what has expired in caches, before anything else goes.
 *
 * Each node frees its own shards; the entries stay, and count as tombstones (PROTOCOL 8). No index
 * is kept for it. The keys of a cache are examined in the order of their hashes, for as long as
 * enough of them have expired; Redis's active expiry does likewise. Each cache remembers where its
 * search stands. */
#ifndef SHERD_SERVER_CACHE_EXPIRY_H
#define SHERD_SERVER_CACHE_EXPIRY_H

#include "coord/replica/partition.h"
#include "server/cache/caches.h"
#include "server/node/local_clock.h"
#include "server/node/records.h"
#include "server/node/stores.h"

struct sherd_expiry {
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    struct sherd_records *records;
    struct sherd_caches *caches;
};

/* Frees some shards of expired values; more, the more there are. Only in the memory store. */
void sherd_expiry_free(struct sherd_expiry *expiry);

#endif
