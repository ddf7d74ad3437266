#include "coord/wire/mirror.h"

#include <errno.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "coord/wire/fields.h"

enum {
    ITEM_HEAD_BYTES = 9,
    RECORD_HEAD_BYTES = 2 * BALLOT_BYTES + 2,
};

void sherd_mirror_put_request(uint8_t *out, const struct sherd_mirror_request *r)
{
    out = sherd_bytes_put_u8(out, r->step);
    out = sherd_bytes_put_u32(out, r->incarnation);
    out = sherd_bytes_put_u64(out, r->run);
    out = sherd_bytes_put_u64(out, r->from);
    sherd_bytes_put_u32(out, r->limit);
}

bool sherd_mirror_take_request(struct sherd_bytes body, struct sherd_mirror_request *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read(body);

    out->step = sherd_bytes_take_u8(&in);
    out->incarnation = sherd_bytes_take_u32(&in);
    out->run = sherd_bytes_take_u64(&in);
    out->from = sherd_bytes_take_u64(&in);
    out->limit = sherd_bytes_take_u32(&in);
    out->payload = sherd_bytes_take(&in, sherd_bytes_left(&in));
    return !in.broken && out->step >= SHERD_MIRROR_SUMMARIZE && out->step <= SHERD_MIRROR_STORE &&
           out->incarnation != 0 && out->run != 0;
}

/* The entries on the wire lack the flag `shown`, because no client needs it. */
static uint8_t *put_record_head(uint8_t *at, const struct sherd_record *record)
{
    unsigned shown = 0;

    for (uint8_t i = 0; i < record->count; i++)
        if (record->entries[i].shown) shown |= 1U << i;
    at = put_ballot(at, record->promised);
    at = put_ballot(at, record->refused);
    return sherd_bytes_put_u16(at, (uint16_t)shown);
}

uint64_t sherd_mirror_record_digest(struct sherd_bytes key, const struct sherd_record *record)
{
    uint8_t bytes[2 * sizeof(struct sherd_entry)]; /* no field is longer on the wire */
    uint64_t digest = XXH3_64bits(key.data, key.size);

    digest = XXH3_64bits_withSeed(bytes, (size_t)(put_record_head(bytes, record) - bytes), digest);
    for (uint8_t i = 0; i < record->count; i++) {
        struct sherd_entry e = record->entries[i];

        e.shard = (struct sherd_bytes){NULL, 0};
        e.shed = false; /* no store keeps it */
        if (!e.has_shard) e.crc = 0;
        digest = XXH3_64bits_withSeed(bytes, (size_t)(put_entry(bytes, &e) - bytes), digest);
    }
    return digest;
}

size_t sherd_mirror_put_summary(uint8_t *out, const struct sherd_mirror_summary *summary)
{
    uint8_t *at = sherd_bytes_put_u64(out, summary->last);

    for (uint32_t i = 0; i < summary->count; i++) {
        at = sherd_bytes_put_u64(at, summary->digests[i].hash);
        at = sherd_bytes_put_u64(at, summary->digests[i].sum);
    }
    return (size_t)(at - out);
}

bool sherd_mirror_take_summary(struct sherd_bytes body, uint64_t from,
                               struct sherd_mirror_summary *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read(body);

    out->last = sherd_bytes_take_u64(&in);
    sherd_bytes_require(&in, body.size <= SHERD_MIRROR_SUMMARY_BYTES_MAX && from <= out->last);
    for (out->count = 0; !in.broken && sherd_bytes_left(&in) > 0; out->count++) {
        struct sherd_mirror_digest *d = &out->digests[out->count];

        d->hash = sherd_bytes_take_u64(&in);
        d->sum = sherd_bytes_take_u64(&in);
        sherd_bytes_require(&in, d->hash <= out->last &&
                                     (out->count == 0 ? d->hash >= from : d->hash > d[-1].hash));
    }
    return !in.broken;
}

void sherd_mirror_put_page(uint8_t *out, const struct sherd_mirror_page *page)
{
    out = sherd_bytes_put_u64(out, page->reached);
    out = sherd_bytes_put_u32(out, page->pending);
    out = sherd_bytes_put_u32(out, page->frozen_in);
    out = put_ballot(out, page->floor);
    out = put_ballot(out, page->collected);
    out = sherd_bytes_put_u32(out, page->fence.confirmed);
    out = sherd_bytes_put_u32(out, page->fence.collected);
    sherd_bytes_put_u64(out, page->decision_clock);
}

bool sherd_mirror_take_page(struct sherd_bytes body, struct sherd_mirror_page *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read(body);

    out->reached = sherd_bytes_take_u64(&in);
    out->pending = sherd_bytes_take_u32(&in);
    out->frozen_in = sherd_bytes_take_u32(&in);
    out->floor = take_ballot(&in);
    out->collected = take_ballot(&in);
    out->fence.confirmed = sherd_bytes_take_u32(&in);
    out->fence.collected = sherd_bytes_take_u32(&in);
    out->decision_clock = sherd_bytes_take_u64(&in);
    out->items = sherd_bytes_take(&in, sherd_bytes_left(&in));
    return !in.broken && out->fence.collected <= out->fence.confirmed;
}

size_t sherd_mirror_item_bytes(const struct sherd_mirror_item *item)
{
    if (item->kind == SHERD_MIRROR_GONE) return ITEM_HEAD_BYTES;
    return ITEM_HEAD_BYTES + RECORD_HEAD_BYTES +
           sherd_wire_item_bytes(item->key, item->record.entries, item->record.count);
}

void sherd_mirror_put_item(struct sherd_writer_buffer *out, const struct sherd_mirror_item *item)
{
    uint8_t *at = out->data + out->size;

    SHERD_ASSERT(room(out) >= sherd_mirror_item_bytes(item));
    at = sherd_bytes_put_u8(at, item->kind);
    at = sherd_bytes_put_u64(at, item->hash);
    if (item->kind != SHERD_MIRROR_GONE) {
        at = put_record_head(at, &item->record);
        at = put_key(at, item->key);
        at = put_entries(at, item->record.entries, item->record.count);
    }
    out->size = (size_t)(at - out->data);
}

static void take_record(struct sherd_bytes_reader *in, struct sherd_mirror_item *out)
{
    struct sherd_record *record = &out->record;

    record->promised = take_ballot(in);
    record->refused = take_ballot(in);

    unsigned shown = sherd_bytes_take_u16(in);

    out->key = take_key(in, false);
    record->count = take_entries(in, record->entries);
    if (in->broken) return;
    sherd_bytes_require(in, shown >> record->count == 0);
    for (uint8_t i = 0; i < record->count; i++) {
        struct sherd_entry *e = &record->entries[i];

        e->shown = (shown >> i & 1) != 0;
        sherd_bytes_require(in, e->has_shard == (e->shard.data != NULL) && !e->shed);
        sherd_bytes_require(in, i == 0 || sherd_ballot_compare(e[-1].ballot, e->ballot) < 0);
    }
}

int sherd_mirror_next_item(struct sherd_bytes items, size_t *at, struct sherd_mirror_item *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read(items);

    if (*at >= items.size) return *at == items.size ? -ENODATA : -EBADMSG;
    in.at += *at;
    out->kind = sherd_bytes_take_u8(&in);
    out->hash = sherd_bytes_take_u64(&in);
    out->key = (struct sherd_bytes){NULL, 0};
    out->record.count = 0;
    sherd_bytes_require(&in, out->kind <= SHERD_MIRROR_MORE);
    if (out->kind != SHERD_MIRROR_GONE) take_record(&in, out);
    if (in.broken) return -EBADMSG;
    *at = items.size - sherd_bytes_left(&in);
    return 0;
}
