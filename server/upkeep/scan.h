/* scan.h - the background scan, which goes slowly through all records, again and again.
 *
 * It frees what has expired and drops bounds that the floor has passed. For the background thread
 * it queues tombstones that can be collected, leftover chunks and decision records, and undecided
 * entries that their queue has lost. */
#ifndef SHERD_SERVER_UPKEEP_SCAN_H
#define SHERD_SERVER_UPKEEP_SCAN_H

#include "coord/replica/partition.h"
#include "server/cache/caches.h"
#include "server/node/local_clock.h"
#include "server/node/metadata.h"
#include "server/node/parity.h"
#include "server/node/records.h"
#include "server/node/stores.h"
#include "server/node/work_queues.h"

/* Where a background scan stands. Each tier has its own, so that a large disk does not delay the
 * collection of a cache's tombstones. */
struct sherd_scan_cursor {
    uint64_t again_ms;
    unsigned visited, gone;         /* records, in the last tick */
    uint64_t began_ms, previous_ms; /* wall clock, when this round and the one before began */
    uint64_t all_chunks_ms;         /* when the next round is to look after all chunks */
    bool all_chunks;                /* this one is */
    unsigned garbage;               /* records of this round that are overdue for collection */
    uint64_t leftovers_ms;          /* when the next round is to collect what other holders lead */
    bool takes_leftovers;           /* this one does */
    struct sherd_store_key at;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

/* Set the pointers, and zero the rest. */
struct sherd_scan {
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    struct sherd_metadata *metadata;
    struct sherd_records *records;
    struct sherd_work_queues *queues;
    struct sherd_parity *parity;
    struct sherd_caches *caches;

    struct sherd_scan_cursor main, memory; /* of the main store, and of the memory tier beside it */
    struct sherd_scan_cursor expired;      /* at the hash that one of the next two has reached */
    struct sherd_store_expiry to_collect, to_strip; /* among the expiries of a store on disk */
    uint64_t search_again_ms; /* no search for undecided entries begins before */
};

/* In each tick: does a bounded part of the scan. */
void sherd_scan_step(struct sherd_scan *scan);

#endif
