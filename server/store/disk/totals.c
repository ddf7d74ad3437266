#include "server/store/disk/totals.h"

#include "server/store/disk/item.h"
#include "server/store/lost.h"

enum {
    INDEX_KEY_BYTES = 20, /* of a name in the index, and what RocksDB adds to it */
    CHANGE_BYTES = 80,    /* of a compressed change in the log, besides the record's key */
    SEGMENT_BYTES = 4 * 8,
};

uint64_t sherd_disk_shard_cost(size_t key_size, size_t shard_size)
{
    return SHERD_DISK_HEADER_BYTES + shard_size + CHANGE_BYTES + key_size;
}

static struct sherd_disk_part *use_part(struct sherd_disk_totals *t, uint16_t partition)
{
    if (partition >= t->part_count) t->part_count = (uint16_t)(partition + 1);
    return &t->parts[partition];
}

static void count_entries(struct sherd_disk_totals *t, const struct sherd_stored_record *r,
                          int times, uint64_t counts[SHERD_DISK_COUNTS])
{
    for (uint8_t i = 0; i < r->record.count; i++) {
        const struct sherd_entry *e = &r->record.entries[i];

        if (!e->committed) sherd_store_undecided_count(&t->undecided, e->ballot.clock, times);
        counts[SHERD_DISK_UNDECIDED] += !e->committed;
        counts[SHERD_DISK_TOMBSTONES] += e->committed && (e->meta.flags & SHERD_META_TOMBSTONE);
        counts[SHERD_DISK_LOST] +=
            e->committed && sherd_store_counts_as_lost(r->key, e->meta.flags);
        counts[SHERD_DISK_SHARDS] += e->has_shard;
        counts[SHERD_DISK_SHARD_BYTES] += e->shard.size;
        if (r->shard_ids[i] == 0) continue;

        struct sherd_disk_segment *segment =
            sherd_disk_segments_find(&t->segments, r->shard_ids[i]);
        uint64_t cost = sherd_disk_shard_cost(r->key.size, e->shard.size);

        counts[SHERD_DISK_LOG_BYTES] += cost;
        if (segment) segment->live_bytes += (uint64_t)times * cost;
    }
}

void sherd_disk_totals_count(struct sherd_disk_totals *t, uint16_t partition,
                             struct sherd_bytes records, int times)
{
    if (records.size == 0) return;

    struct sherd_disk_part *part = use_part(t, partition);
    struct sherd_bytes_reader in = sherd_bytes_read(records);
    uint64_t counts[SHERD_DISK_COUNTS] = {[SHERD_DISK_INDEX_BYTES] =
                                              INDEX_KEY_BYTES + records.size};
    struct sherd_stored_record r;

    while (sherd_stored_next(&in, &r) == 1) {
        counts[SHERD_DISK_KEYS]++;
        sherd_summary_count(&part->summary, r.key, &r.record, times);
        count_entries(t, &r, times, counts);
    }
    for (unsigned i = 0; i < SHERD_DISK_COUNTS; i++) {
        part->counts[i] += (uint64_t)times * counts[i];
        t->counts[i] += (uint64_t)times * counts[i];
    }
}

struct sherd_bytes sherd_disk_part_encode(const struct sherd_disk_part *part,
                                          uint8_t out[SHERD_DISK_PART_BYTES])
{
    uint8_t *at = sherd_bytes_put_u8(sherd_bytes_put_u32(out, part->generation), part->is_damaged);

    for (unsigned i = 0; i < SHERD_DISK_COUNTS; i++)
        at = sherd_bytes_put_u64(at, part->counts[i]);
    sherd_bytes_put_u64(sherd_bytes_put_u64(at, part->summary.sum), part->summary.unsettled);
    return (struct sherd_bytes){out, SHERD_DISK_PART_BYTES};
}

void sherd_disk_totals_set_part(struct sherd_disk_totals *t, uint16_t partition,
                                struct sherd_bytes encoded)
{
    struct sherd_disk_part *part = use_part(t, partition);
    struct sherd_bytes_reader in = sherd_bytes_read(encoded);

    part->generation = sherd_bytes_take_u32(&in);
    part->is_damaged = sherd_bytes_take_u8(&in) != 0;
    for (unsigned i = 0; i < SHERD_DISK_COUNTS; i++) {
        t->counts[i] -= part->counts[i];
        part->counts[i] = sherd_bytes_take_u64(&in);
        t->counts[i] += part->counts[i];
    }
    part->summary.sum = sherd_bytes_take_u64(&in);
    part->summary.unsettled = sherd_bytes_take_u64(&in);
    t->undecided.entries = t->counts[SHERD_DISK_UNDECIDED];
    sherd_store_undecided_drop(&t->undecided, 0);
}

void sherd_disk_totals_mark_damaged(struct sherd_disk_totals *t, uint16_t partition)
{
    use_part(t, partition)->is_damaged = true;
}

int sherd_disk_totals_encode(const struct sherd_disk_totals *t, uint64_t identity,
                             struct sherd_disk_buffer *out)
{
    out->size = 0;
    if (sherd_disk_buffer_reserve(out, 8 + 2 + t->part_count * (size_t)(SHERD_DISK_PART_BYTES + 4) +
                                           sizeof(t->undecided.by_span) +
                                           t->segments.count * SEGMENT_BYTES) < 0)
        return -ENOMEM;

    uint8_t *at = sherd_bytes_put_u16(sherd_bytes_put_u64(out->data, identity), t->part_count);

    for (uint16_t p = 0; p < t->part_count; p++) {
        at += sherd_disk_part_encode(&t->parts[p], at).size;
        at = sherd_bytes_put_u32(at, t->cleaned[p]);
    }
    for (unsigned i = 0; i < SHERD_UNDECIDED_SPANS; i++)
        at = sherd_bytes_put_u32(at, t->undecided.by_span[i]);
    for (size_t i = 0; i < t->segments.count; i++) {
        const struct sherd_disk_segment *s = &t->segments.list[i];

        if (s->is_doomed) continue;
        at = sherd_bytes_put_u64(sherd_bytes_put_u64(at, s->start), s->end);
        at = sherd_bytes_put_u64(sherd_bytes_put_u64(at, s->first), s->live_bytes);
    }
    out->size = (size_t)(at - out->data);
    return 0;
}

int sherd_disk_totals_decode(struct sherd_disk_totals *t, uint64_t identity,
                             struct sherd_bytes state)
{
    struct sherd_bytes_reader in = sherd_bytes_read(state);

    sherd_bytes_require(&in, sherd_bytes_take_u64(&in) == identity);

    uint16_t part_count = sherd_bytes_take_u16(&in);

    sherd_bytes_require(&in, part_count <= SHERD_PARTITIONS);
    for (uint16_t p = 0; p < part_count; p++) {
        struct sherd_bytes part = sherd_bytes_take(&in, SHERD_DISK_PART_BYTES);

        if (in.broken) return -EUCLEAN;
        sherd_disk_totals_set_part(t, p, part);
        t->cleaned[p] = sherd_bytes_take_u32(&in);
    }
    for (unsigned i = 0; i < SHERD_UNDECIDED_SPANS; i++)
        t->undecided.by_span[i] = sherd_bytes_take_u32(&in);
    for (uint64_t before = 1; sherd_bytes_left(&in) > 0;) {
        uint64_t start = sherd_bytes_take_u64(&in), end = sherd_bytes_take_u64(&in);
        uint64_t first = sherd_bytes_take_u64(&in), live_bytes = sherd_bytes_take_u64(&in);

        if (in.broken || start < before || first < start || end < first) return -EUCLEAN;
        if (sherd_disk_segments_add(&t->segments, start, end) < 0) return -ENOMEM;
        sherd_disk_segments_last(&t->segments)->first = first;
        sherd_disk_segments_last(&t->segments)->live_bytes = live_bytes;
        before = end;
    }
    return in.broken || t->segments.count == 0 ? -EUCLEAN : 0;
}
