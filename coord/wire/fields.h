/* fields.h - what records of several kinds have in common, for the files of this folder alone:
 * ballots, metadata, keys, bodies, shards, entries. put_* writes unchecked, take_* reads checked,
 * as in bytes.h; *_bytes is the exact size of what put_* writes. */
#ifndef SHERD_COORD_WIRE_FIELDS_H
#define SHERD_COORD_WIRE_FIELDS_H

#include "coord/base/assert.h"
#include "coord/base/bytes.h"
#include "coord/base/meta_extension.h"
#include "coord/base/prefetch.h"
#include "coord/wire/wire.h"

/* What only the wire says: of a request's value, and of an entry. */
enum form {
    FORM_VERSION = 1,   /* the version differs from the ballot, and follows */
    FORM_SHARD = 2,     /* the shard follows */
    FORM_COMMITTED = 4, /* from here on: entries alone */
    FORM_HAS_SHARD = 8,
    FORM_SHED = 16, /* never with HAS_SHARD */
    FORM_ALL = 31,
    FORM_FIELDS = 32, /* of an entry that is coded against the one before: they follow */
};

enum {
    BALLOT_BYTES = 20,
    META_BYTES = 21,
    ENTRY_FIXED_BYTES = 1 + BALLOT_BYTES + META_BYTES + 4,
    META_FLAGS_ALL = SHERD_META_TOMBSTONE | SHERD_META_CONDITIONAL | SHERD_META_LOST |
                     SHERD_META_WHOLE | SHERD_META_LARGE | SHERD_META_PACKED |
                     SHERD_META_PROVISIONAL | SHERD_META_EVICTED | SHERD_META_LENIENT,
};

#define META_SIZE_EXTENDED (UINT32_C(1) << 31) /* in the size of a meta: an extension follows */

static inline size_t room(const struct sherd_writer_buffer *out)
{
    return out->capacity - out->size;
}

static inline uint8_t *put_ballot(uint8_t *at, struct sherd_ballot b)
{
    at = sherd_bytes_put_u32(at, b.epoch);
    at = sherd_bytes_put_u64(at, b.clock);
    return sherd_bytes_put_u64(at, b.client);
}

static inline struct sherd_ballot take_ballot(struct sherd_bytes_reader *in)
{
    struct sherd_ballot b = {0};

    b.epoch = sherd_bytes_take_u32(in);
    b.clock = sherd_bytes_take_u64(in);
    b.client = sherd_bytes_take_u64(in);
    return b;
}

/* The version is left out where it is the ballot, and must be: there is one encoding of it. */
static inline size_t version_bytes(struct sherd_ballot version, struct sherd_ballot ballot)
{
    return sherd_ballot_equal(version, ballot) ? 0 : BALLOT_BYTES;
}

static inline struct sherd_ballot take_version(struct sherd_bytes_reader *in, uint8_t form,
                                               struct sherd_ballot ballot)
{
    if ((form & FORM_VERSION) == 0) return ballot;

    struct sherd_ballot version = take_ballot(in);
    sherd_bytes_require(in, !sherd_ballot_equal(version, ballot));
    return version;
}

static inline uint8_t *put_meta(uint8_t *at, const struct sherd_meta *m)
{
    at = sherd_bytes_put_u64(at, m->checksum);
    at = sherd_bytes_put_u64(at, m->expires_ms);
    at = sherd_bytes_put_u32(at, m->size | (sherd_meta_is_extended(m) ? META_SIZE_EXTENDED : 0));
    at = sherd_bytes_put_u8(at, (uint8_t)m->flags);
    return sherd_meta_put_extension(at, m);
}

static inline bool is_valid_meta(const struct sherd_meta *m)
{
    if ((m->flags & ~META_FLAGS_ALL) != 0) return false;
    if ((m->flags & SHERD_META_LARGE) == 0)
        return sherd_meta_value_size(m) <= SHERD_VALUE_BYTES_MAX;
    return m->size <= SHERD_GIB && sherd_meta_value_size(m) <= SHERD_LARGE_BYTES_MAX &&
           m->checksum != 0; /* its stamp */
}

static inline struct sherd_meta take_meta(struct sherd_bytes_reader *in)
{
    struct sherd_meta m = {0};

    m.checksum = sherd_bytes_take_u64(in);
    m.expires_ms = sherd_bytes_take_u64(in);
    m.size = sherd_bytes_take_u32(in);
    m.flags = sherd_bytes_take_u8(in);
    sherd_meta_take_extension(in, (m.size & META_SIZE_EXTENDED) != 0, &m);
    m.size &= ~META_SIZE_EXTENDED;
    sherd_bytes_require(in, is_valid_meta(&m));
    return m;
}

static inline uint8_t *put_key(uint8_t *at, struct sherd_bytes key)
{
    SHERD_ASSERT(key.size <= SHERD_KEY_BYTES_MAX);
    at = sherd_bytes_put_u16(at, (uint16_t)key.size);
    return sherd_bytes_put(at, key);
}

static inline struct sherd_bytes take_key(struct sherd_bytes_reader *in, bool may_be_empty)
{
    uint16_t size = sherd_bytes_take_u16(in);

    sherd_bytes_require(in, size <= SHERD_KEY_BYTES_MAX && (size != 0 || may_be_empty));
    return sherd_bytes_take(in, size);
}

static inline uint8_t *put_body(uint8_t *at, struct sherd_bytes body)
{
    SHERD_ASSERT(body.size <= SHERD_MESSAGE_BYTES_MAX);
    at = sherd_bytes_put_u32(at, (uint32_t)body.size);
    if (body.data == at) return at + body.size; /* written in its place (wire.h) */
    SHERD_ASSERT((uintptr_t)body.data + body.size <= (uintptr_t)at ||
                 (uintptr_t)at + body.size <= (uintptr_t)body.data);
    return sherd_bytes_put(at, body);
}

static inline struct sherd_bytes take_body(struct sherd_bytes_reader *in, size_t size_max)
{
    uint32_t size = sherd_bytes_take_u32(in);

    sherd_bytes_require(in, size <= size_max);
    return sherd_bytes_take(in, size);
}

/* The form of an entry */

static inline uint8_t form_of(const struct sherd_entry *e)
{
    return (uint8_t)((sherd_ballot_equal(e->ballot, e->version) ? 0 : FORM_VERSION) |
                     (e->shard.data == NULL ? 0 : FORM_SHARD) |
                     (e->committed ? FORM_COMMITTED : 0) | (e->has_shard ? FORM_HAS_SHARD : 0) |
                     (e->shed ? FORM_SHED : 0));
}

/* Begins *out anew, with what the form says. */
static inline void apply_form(struct sherd_bytes_reader *in, uint8_t form, struct sherd_entry *out)
{
    *out = (struct sherd_entry){.committed = (form & FORM_COMMITTED) != 0,
                                .has_shard = (form & FORM_HAS_SHARD) != 0,
                                .shed = (form & FORM_SHED) != 0};
    sherd_bytes_require(in, form <= FORM_ALL && !(out->shed && out->has_shard));
}

/* Entries within a body, such as the items of a page. Each stands alone, with its shard inline. */

static inline size_t entry_bytes(const struct sherd_entry *e)
{
    return ENTRY_FIXED_BYTES + sherd_meta_extension_size(&e->meta) +
           version_bytes(e->version, e->ballot) +
           (e->shard.data == NULL ? 0 : sizeof(uint32_t) + e->shard.size);
}

static inline size_t entries_bytes(const struct sherd_entry *entries, uint8_t count)
{
    size_t size = 1;

    for (uint8_t i = 0; i < count; i++)
        size += entry_bytes(&entries[i]);
    return size;
}

static inline uint8_t *put_entry(uint8_t *at, const struct sherd_entry *e)
{
    uint8_t form = form_of(e);

    at = sherd_bytes_put_u8(at, form);
    at = put_ballot(at, e->ballot);
    if (form & FORM_VERSION) at = put_ballot(at, e->version);
    at = put_meta(at, &e->meta);
    at = sherd_bytes_put_u32(at, e->crc);
    if (e->shard.data == NULL) return at;

    SHERD_ASSERT(e->shard.size <= SHERD_CODED_BYTES_MAX);
    at = sherd_bytes_put_u32(at, (uint32_t)e->shard.size);
    sherd_copy_uncached(at, e->shard.data, e->shard.size);
    return at + e->shard.size;
}

static inline uint8_t *put_entries(uint8_t *at, const struct sherd_entry *entries, uint8_t count)
{
    SHERD_ASSERT(count <= SHERD_ENTRIES_MAX);
    at = sherd_bytes_put_u8(at, count);
    for (uint8_t i = 0; i < count; i++)
        at = put_entry(at, &entries[i]);
    return at;
}

static inline void take_entry(struct sherd_bytes_reader *in, struct sherd_entry *out)
{
    uint8_t form = sherd_bytes_take_u8(in);

    apply_form(in, form, out);
    out->ballot = take_ballot(in);
    out->version = take_version(in, form, out->ballot);
    out->meta = take_meta(in);
    out->crc = sherd_bytes_take_u32(in);
    if (form & FORM_SHARD) out->shard = take_body(in, SHERD_CODED_BYTES_MAX);
}

static inline uint8_t take_entries(struct sherd_bytes_reader *in, struct sherd_entry *entries)
{
    uint8_t count = sherd_bytes_take_u8(in);

    sherd_bytes_require(in, count <= SHERD_ENTRIES_MAX);
    for (uint8_t i = 0; i < count && !in->broken; i++)
        take_entry(in, &entries[i]);
    return count;
}

#endif
