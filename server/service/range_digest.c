#include "server/service/range_digest.h"

#include <errno.h>
#include <sherd/ecc.h>

#include "coord/base/bytes.h"

enum {
    GIVEN_RECORDS_MAX = 8 * SHERD_DIGEST_RECORDS, /* of a digest: bounds the turn */
};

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

/* Adds a bounded number of records, in whole hashes. Returns 0, or an error of the store. */
static int sum_more(struct sherd_records *records, uint16_t partition, struct sherd_summing *s)
{
    struct sherd_store_key cursor = {.partition = partition, .hash = s->next}, key;
    struct sherd_record record;
    unsigned count = 0;
    int rc;

    while ((rc = sherd_records_next(records, &cursor, false, &key, &record)) == 1) {
        if (count++ >= GIVEN_RECORDS_MAX && key.hash != cursor.hash) {
            s->next = key.hash;
            return 0;
        }
        sherd_summary_count(&s->summary, key.key, &record, 1);
        cursor = key;
    }
    s->is_whole = s->is_valid = rc == 0;
    return rc;
}

static bool is_empty(struct sherd_records *records, uint16_t partition)
{
    struct sherd_store_key cursor = {.partition = partition}, key;
    struct sherd_record record;

    return sherd_records_next(records, &cursor, false, &key, &record) != 1;
}

/* All voters ask for it, so it is kept. Returns NULL instead of making clients wait for one that
 * their next write would void. */
static const struct sherd_summing *sum_memory(struct sherd_records *records, uint16_t partition)
{
    struct sherd_summing *s = &records->summings[partition];

    /* Dropping a partition is the one change that does not go through `records`. */
    if (!s->is_valid || is_empty(records, partition)) *s = (struct sherd_summing){.is_valid = true};
    if (s->is_whole) return s;
    if (atomic_load(&records->metadata->signals->is_serving)) return NULL;
    return sum_more(records, partition, s) == 0 ? s : NULL;
}

static size_t put_summary(struct sherd_records *records, uint16_t partition,
                          uint8_t out[SHERD_DIGEST_BYTES])
{
    const struct sherd_store *store = sherd_stores_of(records->stores, partition);
    struct sherd_summing on_disk = {.is_whole = true};
    const struct sherd_summing *s = store->ops->summary ? &on_disk : sum_memory(records, partition);

    if (!s || (s == &on_disk && !store->ops->summary(store, partition, &on_disk.summary))) return 0;

    struct sherd_digest digest = {.last = s->is_whole ? UINT64_MAX : s->next - 1,
                                  .count = s->summary.unsettled,
                                  .sum = s->summary.sum};

    return sherd_digest_encode(&digest, out);
}

size_t sherd_range_digest(struct sherd_records *records, const struct sherd_request *r,
                          uint64_t wall_ms, struct sherd_slice slice,
                          uint8_t out[SHERD_DIGEST_BYTES])
{
    if (r->body.size == SHERD_DIGEST_SUMMARY_BYTES) return put_summary(records, r->partition, out);

    struct sherd_digest_range range = {UINT64_MAX, UINT64_MAX};
    bool is_given = sherd_digest_range_decode(r->body, &range);
    /* In a range that another chose there may be more here, and rightly: bounds, new keys. */
    uint64_t records_max = is_given ? GIVEN_RECORDS_MAX : SHERD_DIGEST_RECORDS;
    struct sherd_digest digest = {.last = range.last};
    struct sherd_store_key cursor = {.partition = r->partition, .hash = r->since}, key;
    struct sherd_record record;
    int rc;

    while ((rc = sherd_records_next(records, &cursor, false, &key, &record)) == 1) {
        if (key.hash > range.last) break;
        bool is_enough =
            digest.records >= records_max || (digest.records > 0 && sherd_slice_is_over(slice));
        if (is_enough && key.hash != cursor.hash) {
            digest.last = cursor.hash; /* whole hashes only */
            break;
        }
        uint64_t mark = is_young(&record, range.young_clock) ? 0 : mark_of(&key, &record, wall_ms);
        digest.sum ^= mark;
        digest.count += mark != 0;
        digest.records++;
        cursor = key;
    }
    if (rc == -EINPROGRESS && digest.records > 0) { /* the records of one hash come together */
        records->is_waiting = false;
        digest.last = cursor.hash;
        rc = 0;
    }
    return rc < 0 ? 0 : sherd_digest_encode(&digest, out);
}
