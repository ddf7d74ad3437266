/* holdings.h - the shards that one node holds of one namespace, and their byte-time.
 *
 * Shards are summed by the time at which they expire, so the byte-time stops exactly then, however
 * late the store frees them. That time is rounded down by less than a thousandth of the TTL, which
 * keeps the number of sums to about a thousand for each order of magnitude of TTLs. */
#ifndef SHERD_SERVER_METER_HOLDINGS_H
#define SHERD_SERVER_METER_HOLDINGS_H

#include "coord/base/record.h"
#include "coord/wire/meter.h"

/* What one entry adds. */
struct sherd_entry_holding {
    uint64_t expires_ms; /* 0: never */
    uint32_t bytes;
    /* Of a large value with a TTL: this slot's part of its chunks. They have no TTL of their own
     * and are paid for where they lie, so this counts only towards the future. */
    uint64_t chunk_bytes;
};

/* What the entries of one record add. */
struct sherd_record_holdings {
    uint8_t count;
    struct sherd_entry_holding list[SHERD_ENTRIES_MAX];
};

struct sherd_expiry_sum {
    uint64_t expires_ms, bytes, chunk_bytes;
};

/* All zero holds nothing. */
struct sherd_holdings {
    uint64_t at_ms;                  /* the cluster's time that it was advanced to */
    uint64_t lasting_bytes;          /* without a TTL */
    uint64_t ttl_bytes, chunk_bytes; /* over `sums` */
    sherd_meter_byte_ms future;      /* as of `at_ms` */
    struct sherd_expiry_sum *sums;   /* in ascending order, all after `at_ms` */
    size_t count, capacity;
};

/* `k` is that of the record's code. */
void sherd_record_holdings_of(const struct sherd_record *record, uint8_t k,
                              struct sherd_record_holdings *out);
struct sherd_entry_holding sherd_entry_holding_of(struct sherd_ballot ballot,
                                                  const struct sherd_meta *meta, size_t shard_size,
                                                  uint8_t k);

/* The byte-time that is still to come at this time. */
sherd_meter_byte_ms sherd_entry_holding_future(const struct sherd_entry_holding *holding,
                                               uint64_t time_ms);

void sherd_holdings_fini(struct sherd_holdings *h);

/* Lets time pass, and returns the byte-time of the shards with a TTL meanwhile. */
sherd_meter_byte_ms sherd_holdings_advance(struct sherd_holdings *h, uint64_t time_ms);

/* A record has changed. Nothing falls below zero. False: an entry is left out for lack of memory.
 */
bool sherd_holdings_replace(struct sherd_holdings *h, const struct sherd_record_holdings *before,
                            const struct sherd_record_holdings *after);

#endif
