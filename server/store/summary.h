/* summary.h - what a node holds of a whole partition, in a form that is the same on every node.
 *
 * Only the newest entry of each key counts. If the summaries of all voters have the same sum and no
 * unsettled key, then each key is committed under one ballot on all of them, with its shards, and a
 * catch-up would find nothing to repair. */
#ifndef SHERD_SERVER_STORE_SUMMARY_H
#define SHERD_SERVER_STORE_SUMMARY_H

#include <sherd/ecc.h>

#include "coord/base/bytes.h"
#include "coord/base/record.h"

/* All zero is that of an empty partition. */
struct sherd_summary {
    uint64_t sum;       /* of a hash of each key and its newest ballot */
    uint64_t unsettled; /* keys whose newest entry is undecided or dense, or lacks its shard */
};

/* Adds a record, or takes it away again if `times` is -1. */
static inline void sherd_summary_count(struct sherd_summary *s, struct sherd_bytes key,
                                       const struct sherd_record *record, int times)
{
    uint8_t bytes[3 * sizeof(uint64_t) + sizeof(uint32_t)], *at = bytes;

    if (record->count == 0) return;

    const struct sherd_entry *e = &record->entries[record->count - 1];

    if (!e->committed || e->meta.k != 0 || (!e->has_shard && !sherd_meta_is_bare(&e->meta))) {
        s->unsettled += (uint64_t)times;
        return;
    }
    at = sherd_bytes_put_u64(at, sherd_checksum(key.data, key.size));
    at = sherd_bytes_put_u64(at, e->ballot.clock);
    at = sherd_bytes_put_u64(at, e->ballot.client);
    sherd_bytes_put_u32(at, e->ballot.epoch);
    s->sum += (uint64_t)times * sherd_checksum(bytes, sizeof(bytes));
}

#endif
