#include "server/upkeep/scrub.h"

#include <string.h>

#include "client/base/clock.h"
#include "server/store/slice.h"

enum {
    SCRUB_RECORDS = 500,    /* a tick, at most */
    BUSY_US_MAX = 5000,     /* of a tick, instead of a slice, while the node serves clients */
    SCRUB_PAUSE_MS = 60000, /* after each whole round */
    RECORD_BYTES = 128,     /* what looking at a record counts beside its shards */
};

/* The cursor has the key in memory of its own: a change may take the view away. */
static void keep_place(struct sherd_scrub *scrub, const struct sherd_store_key *key)
{
    memcpy(scrub->key, key->key.data, key->key.size);
    scrub->at.hash = key->hash;
    scrub->at.key = (struct sherd_bytes){scrub->key, key->key.size};
}

void sherd_scrub_set_rate(struct sherd_scrub *scrub, uint64_t bytes_per_second)
{
    scrub->rate =
        (struct sherd_rate){.bytes_per_second = bytes_per_second, .burst_ms = 2 * SHERD_TICK_MS};
}

/* Anywhere: a round may take longer than the process lives, and must not always miss the same. */
void sherd_scrub_begin(struct sherd_scrub *scrub, uint64_t bytes_per_second)
{
    sherd_scrub_set_rate(scrub, bytes_per_second);
    if (bytes_per_second != 0)
        scrub->at.partition = (uint16_t)(scrub->clock->now_ms % scrub->partitions->count);
}

/* Reads one record with its shards, so that damage is found (records.c), or goes on to the next
 * partition. False: no more in this tick. */
static bool step(struct sherd_scrub *scrub)
{
    struct sherd_store_key key;
    struct sherd_record record;
    int rc = sherd_records_next(scrub->records, &scrub->at, true, &key, &record);

    if (rc < 0) return false; /* here again, in the next tick */
    if (rc == 1) {
        keep_place(scrub, &key);
        uint64_t bytes = RECORD_BYTES + sherd_entries_shard_bytes(record.entries, record.count);
        scrub->bytes += bytes;
        sherd_rate_take(&scrub->rate, bytes);
        return true;
    }
    scrub->at = (struct sherd_store_key){
        .partition = (uint16_t)((scrub->at.partition + 1) % scrub->partitions->count)};
    if (++scrub->partitions_done < scrub->partitions->count) return true;
    scrub->partitions_done = 0;
    scrub->rounds++;
    scrub->again_ms = scrub->clock->now_ms + SCRUB_PAUSE_MS;
    return false;
}

/* Requests wait while the disk is waited for: hence the bound on time. */
void sherd_scrub_step(struct sherd_scrub *scrub)
{
    uint64_t end_us;

    if (scrub->rate.bytes_per_second == 0 || scrub->clock->now_ms < scrub->again_ms) return;
    end_us = sherd_clock_now_us() +
             (sherd_load_is_busy(scrub->load, scrub->clock->now_ms) ? BUSY_US_MAX : SHERD_SLICE_US);
    sherd_rate_fill(&scrub->rate, scrub->clock->now_ms);
    for (unsigned i = 0; i < SCRUB_RECORDS && sherd_rate_allows(&scrub->rate); i++)
        if (!step(scrub) || sherd_clock_now_us() >= end_us) return;
}
