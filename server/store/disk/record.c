#include "server/store/disk/record.h"

#include <errno.h>

#include "coord/base/assert.h"

enum record_flags { HAS_PROMISED = 1, HAS_REFUSED = 2, RECORD_FLAGS = 3 };

enum entry_flags {
    COMMITTED = 1,
    SHOWN = 2,
    HAS_SHARD = 4,
    ELSEWHERE = 8, /* the shard: its id is here */
    HAS_VERSION = 16,
    EXPIRES = 32,
    EXTENDED = 64,
    STRICT = 128, /* not LENIENT, which all entries of formats 4 and 6 are */
};

/* Ballots are written straight to their places. To copy one whose fields were just stored stalls
 * the processor, which took most of the time of parsing a record. `twin` may be the same as `b`. */
static void take_ballot(struct sherd_bytes_reader *in, struct sherd_ballot *b,
                        struct sherd_ballot *twin)
{
    uint32_t epoch = sherd_bytes_take_u32(in);
    uint64_t clock = sherd_bytes_take_u64(in);
    uint64_t client = sherd_bytes_take_u64(in);

    b->epoch = epoch;
    b->clock = clock;
    b->client = client;
    twin->epoch = epoch;
    twin->clock = clock;
    twin->client = client;
}

static uint8_t *put_ballot(uint8_t *at, struct sherd_ballot b)
{
    at = sherd_bytes_put_u32(at, b.epoch);
    at = sherd_bytes_put_u64(at, b.clock);
    return sherd_bytes_put_u64(at, b.client);
}

static void take_bound(struct sherd_bytes_reader *in, bool is_there, struct sherd_ballot *b)
{
    *b = SHERD_BALLOT_ZERO;
    if (!is_there) return;
    take_ballot(in, b, b);
    sherd_bytes_require(in, !sherd_ballot_is_zero(*b));
}

/* The shard's bytes, or its id. */
static uint64_t take_shard(struct sherd_bytes_reader *in, uint8_t flags, struct sherd_entry *e)
{
    uint64_t id = 0;
    uint32_t size = 0;

    e->shard = (struct sherd_bytes){NULL, 0};
    if (!e->has_shard) return 0;
    size = sherd_bytes_take_u32(in);
    if (flags & ELSEWHERE) {
        id = sherd_bytes_take_u64(in);
        sherd_bytes_require(in, id != 0 && size != 0);
        sherd_bytes_require(in, size <= SHERD_MESSAGE_BYTES_MAX);
        e->shard.size = size;
    } else {
        sherd_bytes_require(in, size <= SHERD_STORED_INLINE_MAX);
        e->shard = sherd_bytes_take(in, size);
    }
    return id;
}

static uint64_t take_entry(struct sherd_bytes_reader *in, struct sherd_entry *e)
{
    uint8_t flags = sherd_bytes_take_u8(in);

    sherd_bytes_require(in, (flags & HAS_SHARD) || !(flags & ELSEWHERE));
    e->committed = (flags & COMMITTED) != 0;
    e->shown = (flags & SHOWN) != 0;
    e->has_shard = (flags & HAS_SHARD) != 0;
    e->shed = false;
    e->handle = NULL;
    e->meta.flags = sherd_bytes_take_u8(in);
    take_ballot(in, &e->ballot, &e->version);
    if (flags & HAS_VERSION) {
        take_ballot(in, &e->version, &e->version);
        sherd_bytes_require(in, !sherd_ballot_equal(e->ballot, e->version));
    }
    e->meta.checksum = sherd_bytes_take_u64(in);
    e->meta.expires_ms = 0;
    if (flags & EXPIRES) {
        e->meta.expires_ms = sherd_bytes_take_u64(in);
        sherd_bytes_require(in, e->meta.expires_ms != 0);
    }
    e->meta.size = sherd_bytes_take_u32(in);
    /* A record is written again from what was read, so nothing may be skipped. */
    bool is_known = sherd_meta_take_extension(in, (flags & EXTENDED) != 0, &e->meta);
    sherd_bytes_require(in, is_known && !(e->meta.flags & SHERD_META_LENIENT));
    if (!(flags & STRICT)) sherd_meta_make_lenient(&e->meta);
    e->crc = sherd_bytes_take_u32(in);
    return take_shard(in, flags, e);
}

int sherd_stored_next(struct sherd_bytes_reader *in, struct sherd_stored_record *out)
{
    struct sherd_record *r = &out->record;
    uint8_t flags = 0;
    size_t size = 0;

    if (!in->broken && sherd_bytes_left(in) == 0) return 0;
    size = sherd_bytes_take_u16(in);
    sherd_bytes_require(in, size > 0 && size <= SHERD_KEY_BYTES_MAX);
    out->key = sherd_bytes_take(in, size);
    flags = sherd_bytes_take_u8(in);
    r->count = sherd_bytes_take_u8(in);
    sherd_bytes_require(in, flags <= RECORD_FLAGS && r->count <= SHERD_ENTRIES_MAX);
    sherd_bytes_require(in, flags != 0 || r->count != 0);
    take_bound(in, (flags & HAS_PROMISED) != 0, &r->promised);
    take_bound(in, (flags & HAS_REFUSED) != 0, &r->refused);
    for (uint8_t i = 0; i < r->count && !in->broken; i++)
        out->shard_ids[i] = take_entry(in, &r->entries[i]);
    return in->broken ? -EBADMSG : 1;
}

bool sherd_stored_is_any(const struct sherd_record *r)
{
    return r->count != 0 || sherd_record_has_bounds(r);
}

uint64_t sherd_stored_expiry(struct sherd_bytes records)
{
    struct sherd_bytes_reader in = sherd_bytes_read(records);
    struct sherd_stored_record r;
    uint64_t first_ms = 0;

    while (sherd_stored_next(&in, &r) == 1) {
        const struct sherd_entry *e = sherd_record_newest_committed(&r.record);

        if (!e || e->meta.expires_ms == 0 || (e->meta.flags & SHERD_META_TOMBSTONE)) continue;
        if (first_ms == 0 || e->meta.expires_ms < first_ms) first_ms = e->meta.expires_ms;
    }
    return first_ms;
}

static struct sherd_meta extended_part(const struct sherd_entry *e)
{
    struct sherd_meta meta = e->meta;

    meta.flags &= (uint16_t)~SHERD_META_LENIENT;
    return meta;
}

static uint8_t flags_of(const struct sherd_entry *e, uint64_t shard_id)
{
    bool versioned = !sherd_ballot_equal(e->ballot, e->version);
    struct sherd_meta meta = extended_part(e);

    return (uint8_t)((e->committed ? COMMITTED : 0) | (e->shown ? SHOWN : 0) |
                     (e->has_shard ? HAS_SHARD : 0) | (shard_id != 0 ? ELSEWHERE : 0) |
                     (versioned ? HAS_VERSION : 0) | (e->meta.expires_ms != 0 ? EXPIRES : 0) |
                     (sherd_meta_is_extended(&meta) ? EXTENDED : 0) |
                     (e->meta.flags & SHERD_META_LENIENT ? 0 : STRICT));
}

static size_t entry_bytes(const struct sherd_entry *e, uint64_t shard_id)
{
    uint8_t flags = flags_of(e, shard_id);
    struct sherd_meta meta = extended_part(e);
    size_t size = 2 + SHERD_STORED_BALLOT_BYTES + 8 + 4 + 4 + sherd_meta_extension_size(&meta);

    if (flags & HAS_VERSION) size += SHERD_STORED_BALLOT_BYTES;
    if (flags & EXPIRES) size += 8;
    if (flags & HAS_SHARD) size += 4 + (shard_id != 0 ? 8 : e->shard.size);
    return size;
}

static uint8_t *put_entry(uint8_t *at, const struct sherd_entry *e, uint64_t shard_id)
{
    uint8_t flags = flags_of(e, shard_id);
    struct sherd_meta meta = extended_part(e);

    at = sherd_bytes_put_u8(at, flags);
    at = sherd_bytes_put_u8(at, (uint8_t)e->meta.flags);
    at = put_ballot(at, e->ballot);
    if (flags & HAS_VERSION) at = put_ballot(at, e->version);
    at = sherd_bytes_put_u64(at, e->meta.checksum);
    if (flags & EXPIRES) at = sherd_bytes_put_u64(at, e->meta.expires_ms);
    at = sherd_bytes_put_u32(at, e->meta.size);
    at = sherd_meta_put_extension(at, &meta);
    at = sherd_bytes_put_u32(at, e->crc);
    if (!(flags & HAS_SHARD)) return at;
    at = sherd_bytes_put_u32(at, (uint32_t)e->shard.size);
    if (shard_id != 0) return sherd_bytes_put_u64(at, shard_id);
    return sherd_bytes_put(at, e->shard);
}

size_t sherd_stored_bytes(const struct sherd_stored_record *r)
{
    size_t size = 2 + r->key.size + 2;

    if (!sherd_ballot_is_zero(r->record.promised)) size += SHERD_STORED_BALLOT_BYTES;
    if (!sherd_ballot_is_zero(r->record.refused)) size += SHERD_STORED_BALLOT_BYTES;
    for (uint8_t i = 0; i < r->record.count; i++)
        size += entry_bytes(&r->record.entries[i], r->shard_ids[i]);
    return size;
}

uint8_t *sherd_stored_put(uint8_t *at, const struct sherd_stored_record *r)
{
    bool promised = !sherd_ballot_is_zero(r->record.promised);
    bool refused = !sherd_ballot_is_zero(r->record.refused);

    SHERD_ASSERT(r->key.size > 0 && r->key.size <= SHERD_KEY_BYTES_MAX);
    at = sherd_bytes_put_u16(at, (uint16_t)r->key.size);
    at = sherd_bytes_put(at, r->key);
    at = sherd_bytes_put_u8(at,
                            (uint8_t)((promised ? HAS_PROMISED : 0) | (refused ? HAS_REFUSED : 0)));
    at = sherd_bytes_put_u8(at, r->record.count);
    if (promised) at = put_ballot(at, r->record.promised);
    if (refused) at = put_ballot(at, r->record.refused);
    for (uint8_t i = 0; i < r->record.count; i++)
        at = put_entry(at, &r->record.entries[i], r->shard_ids[i]);
    return at;
}

int sherd_stored_relocate(struct sherd_bytes records, uint8_t *out,
                          int (*move)(void *context, size_t size, uint64_t *address), void *context)
{
    struct sherd_bytes_reader in = sherd_bytes_read(records);
    struct sherd_stored_record r;
    int rc;

    while ((rc = sherd_stored_next(&in, &r)) == 1) {
        for (uint8_t i = 0; i < r.record.count; i++) {
            if (r.shard_ids[i] == 0) continue;
            rc = move(context, r.record.entries[i].shard.size, &r.shard_ids[i]);
            if (rc != 0) return rc;
        }
        out = sherd_stored_put(out, &r);
    }
    return rc;
}
