#include "server/upkeep/scrub.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "server/store/slice.h"

enum {
    SCRUB_RECORDS = 500,    /* a tick, at most */
    BUSY_US_MAX = 5000,     /* of a tick, instead of a slice, while the node serves clients */
    SCRUB_PAUSE_MS = 60000, /* after each whole round */
    RECORD_BYTES = 128,     /* what looking at a record counts beside its shards */
    LOOKUP_BYTES = 1536,    /* ... and the least that a step on disk counts */
    BUSY_LOOKUP_BYTES = 16 << 10,
    STEPS_A_SHARD = 3, /* at most: itself, and the commits that prepare and decide it */
    TURN_STEPS = 64,
    ROUND_S = 12 * 24 * 3600, /* which leaves two days for pauses */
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
    scrub->bytes_per_second = bytes_per_second;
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
    const struct sherd_stores *stores = scrub->records->stores;
    int rc = sherd_stores_is_in_memory(stores, scrub->at.partition)
                 ? sherd_records_next(scrub->records, &scrub->at, true, &key, &record)
                 : 0;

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
    scrub->rounds += !stores->main->ops->scrub;
    scrub->memory_covered_ms = scrub->clock->wall_ms;
    scrub->memory_again_ms = scrub->clock->now_ms + SCRUB_PAUSE_MS;
    return false;
}

static uint64_t least_of_a_step(const struct sherd_scrub *scrub)
{
    return sherd_load_is_busy(scrub->load, scrub->clock->now_ms) ? BUSY_LOOKUP_BYTES : LOOKUP_BYTES;
}

static void fill_rate(struct sherd_scrub *scrub)
{
    const struct sherd_store *store = scrub->records->stores->main;
    struct sherd_store_stats stats = {};

    if (scrub->follows_size && store->ops->scrub) store->ops->stats(store, &stats);

    uint64_t live_bytes = stats.bytes + stats.shards * STEPS_A_SHARD * least_of_a_step(scrub);

    /* A third of the log may be dead. */
    scrub->rate.bytes_per_second = MAX(scrub->bytes_per_second, live_bytes * 3 / 2 / ROUND_S);
    sherd_rate_fill(&scrub->rate, scrub->clock->now_ms);
}

/* Requests wait meanwhile: hence the bound on time. */
void sherd_scrub_tick(struct sherd_scrub *scrub)
{
    uint64_t end_us;

    if (scrub->bytes_per_second == 0) return;
    fill_rate(scrub);
    if (scrub->clock->now_ms < scrub->memory_again_ms) return;
    end_us = sherd_clock_now_us() +
             (sherd_load_is_busy(scrub->load, scrub->clock->now_ms) ? BUSY_US_MAX : SHERD_SLICE_US);
    for (unsigned i = 0; i < SCRUB_RECORDS && sherd_rate_allows(&scrub->rate); i++)
        if (!step(scrub) || sherd_clock_now_us() >= end_us) return;
}

/* Returns false if the disk has yet to give something. */
static bool load_suspect(struct sherd_scrub *scrub)
{
    struct sherd_store_key cursor = scrub->suspect, key;
    uint8_t name[SHERD_KEY_BYTES_MAX];
    struct sherd_record record;
    int rc;

    while ((rc = sherd_records_next_of_hash(scrub->records, &cursor, &key, &record)) == 1) {
        cursor.key = (struct sherd_bytes){memcpy(name, key.key.data, key.key.size), key.key.size};
        rc = sherd_records_load(scrub->records, &cursor, true, &record);
        if (rc < 0) break;
    }
    scrub->has_suspect = rc == -EINPROGRESS;
    return !scrub->has_suspect;
}

static enum sherd_store_finding scrub_disk(struct sherd_scrub *scrub, struct sherd_store *store)
{
    uint64_t bytes = 0;

    if (scrub->bytes_per_second == 0 || scrub->clock->now_ms < scrub->disk_again_ms ||
        !sherd_rate_allows(&scrub->rate))
        return SHERD_STORE_LATER;

    enum sherd_store_finding finding = store->ops->scrub(store, &bytes, &scrub->suspect);

    scrub->bytes += bytes;
    if (bytes != 0) sherd_rate_take(&scrub->rate, MAX(bytes, least_of_a_step(scrub)));
    if (finding != SHERD_STORE_DONE) return finding;
    scrub->rounds++;
    scrub->disk_again_ms = scrub->clock->now_ms + SCRUB_PAUSE_MS;
    return SHERD_STORE_LATER;
}

bool sherd_scrub_step(struct sherd_scrub *scrub)
{
    struct sherd_store *store = scrub->records->stores->main;

    if (!store->ops->scrub) return false;
    for (unsigned i = 0; i < TURN_STEPS; i++) {
        if (scrub->has_suspect && !load_suspect(scrub)) return false;

        enum sherd_store_finding finding = store->ops->search(store, &scrub->suspect);

        if (finding == SHERD_STORE_DONE) finding = scrub_disk(scrub, store);
        if (finding == SHERD_STORE_LATER) return false;
        scrub->has_suspect = finding == SHERD_STORE_SUSPECT;
    }
    return true;
}

uint64_t sherd_scrub_covered_ms(const struct sherd_scrub *scrub)
{
    const struct sherd_store *store = scrub->records->stores->main;

    return store->ops->scrub ? store->scrubbed_ms : scrub->memory_covered_ms;
}
