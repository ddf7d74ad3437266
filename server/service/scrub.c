/* scrub.c - reads every shard again, slowly, so that one that rots is found before it is needed,
 * and tells peers what is held here in few bytes. */
#include <string.h>

#include <sherd/ecc.h>

#include "client/base/clock.h"
#include "coord/base/bytes.h"
#include "server/common/digest.h"
#include "server/service/service_parts.h"

enum {
    SCRUB_RECORDS = 500,    /* a tick, at most */
    BUSY_US_MAX = 5000,     /* of a tick, instead of a slice, while the node serves clients */
    SCRUB_PAUSE_MS = 60000, /* after each whole round */
    RECORD_BYTES = 128,     /* what looking at a record counts beside its shards */
    GIVEN_RECORDS_MAX = 8 * SHERD_DIGEST_RECORDS, /* of a digest: bounds the turn */
};

/* The cursor has the key in memory of its own: a change may take the view away. */
static void keep_place(struct sherd_scrub *scrub, const struct sherd_store_key *key)
{
    memcpy(scrub->key, key->key.data, key->key.size);
    scrub->at.hash = key->hash;
    scrub->at.key = (struct sherd_bytes){scrub->key, key->key.size};
}

/* Anywhere: a round may take longer than the process lives, and must not always miss the same. */
void sherd_service_begin_scrub(struct sherd_service *s)
{
    s->scrub.rate = (struct sherd_rate){.bytes_per_second = s->conf->scrub_rate_bytes,
                                        .burst_ms = 2 * SHERD_TICK_MS};
    if (s->conf->scrub_rate_bytes != 0)
        s->scrub.at.partition = (uint16_t)(s->now_ms % s->partitions.count);
}

/* Reads one record with its shards, so that damage is found (records.c), or goes on to the next
 * partition. False: no more in this tick. */
static bool step(struct sherd_service *s)
{
    struct sherd_scrub *scrub = &s->scrub;
    struct sherd_store_key key;
    struct sherd_record record;
    int rc = sherd_service_next(s, &scrub->at, true, &key, &record);

    if (rc < 0) return false; /* here again, in the next tick */
    if (rc == 1) {
        keep_place(scrub, &key);
        uint64_t bytes = RECORD_BYTES + sherd_entries_shard_bytes(record.entries, record.count);
        scrub->bytes += bytes;
        sherd_rate_take(&scrub->rate, bytes);
        return true;
    }
    scrub->at = (struct sherd_store_key){
        .partition = (uint16_t)((scrub->at.partition + 1) % s->partitions.count)};
    if (++scrub->partitions_done < s->partitions.count) return true;
    scrub->partitions_done = 0;
    scrub->rounds++;
    scrub->again_ms = s->now_ms + SCRUB_PAUSE_MS;
    return false;
}

/* Requests wait while the disk is waited for: hence the bound on time. */
void sherd_service_scrub(struct sherd_service *s)
{
    struct sherd_scrub *scrub = &s->scrub;
    uint64_t end_us;

    if (scrub->rate.bytes_per_second == 0 || s->now_ms < scrub->again_ms) return;
    end_us = sherd_clock_now_us() + (s->now_ms < s->busy_until_ms ? BUSY_US_MAX : SHERD_SLICE_US);
    sherd_rate_fill(&scrub->rate, s->now_ms);
    for (unsigned i = 0; i < SCRUB_RECORDS && sherd_rate_allows(&scrub->rate); i++)
        if (!step(s) || sherd_clock_now_us() >= end_us) return;
}

/* What must be alike on all voters: the newest value that is known to be complete. */
static uint64_t mark_of(const struct sherd_store_key *key, const struct sherd_record *record,
                        uint64_t wall_ms)
{
    const struct sherd_entry *e = sherd_record_newest_committed(record);
    uint8_t bytes[32], *at = bytes;

    if (!e || sherd_meta_is_absent(&e->meta, wall_ms)) return 0;
    at = sherd_bytes_put_u64(at, key->hash);
    at = sherd_bytes_put_u64(at, e->version.clock);
    at = sherd_bytes_put_u64(at, e->version.client);
    at = sherd_bytes_put_u32(at, e->version.epoch);
    at = sherd_bytes_put_u32(at, e->has_shard || e->shed);
    return sherd_checksum(bytes, (size_t)(at - bytes));
}

static bool is_young(const struct sherd_record *record, uint64_t young_clock)
{
    return record->count > 0 && record->entries[record->count - 1].ballot.clock >= young_clock;
}

void sherd_service_digest(struct sherd_service *s, const struct sherd_request *r,
                          struct sherd_slice slice, struct sherd_answer *a)
{
    struct sherd_digest_range range = {UINT64_MAX, UINT64_MAX};
    bool is_given = sherd_digest_range_decode(r->body, &range);
    /* In a range that another chose there may be more here, and rightly: bounds, new keys. */
    uint64_t records_max = is_given ? GIVEN_RECORDS_MAX : SHERD_DIGEST_RECORDS;
    struct sherd_digest digest = {.last = range.last};
    struct sherd_store_key cursor = {.partition = r->partition, .hash = r->since}, key;
    struct sherd_record record;
    int rc;

    while ((rc = sherd_service_next(s, &cursor, false, &key, &record)) == 1) {
        if (key.hash > range.last) break;
        bool is_enough =
            digest.records >= records_max || (digest.records > 0 && sherd_slice_is_over(slice));
        if (is_enough && key.hash != cursor.hash) {
            digest.last = cursor.hash; /* whole hashes only */
            break;
        }
        uint64_t mark =
            is_young(&record, range.young_clock) ? 0 : mark_of(&key, &record, s->wall_ms);
        digest.sum ^= mark;
        digest.count += mark != 0;
        digest.records++;
        cursor = key;
    }
    if (rc < 0) return; /* an empty body says nothing */
    a->body = (struct sherd_bytes){s->digest, sherd_digest_encode(&digest, s->digest)};
}
