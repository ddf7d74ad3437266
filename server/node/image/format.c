#include "server/node/image/format.h"

#include <errno.h>
#include <stdlib.h>

#include "coord/base/bytes.h"
#include "server/node/node_state.h"
#include "server/store/disk/record.h"

enum {
    MAGIC = 0x6d696873, /* "shim" */
    FORMAT = 2,         /* the entries of format 1 lack the flag STRICT, and need no conversion */
    HEADER_BYTES = 32,
    PREFIX_BYTES = 4, /* of a record: its size and its partition */
    FOLLOWS = 1,      /* in the place of a shard's address: its bytes come after the record */
    SHARD_BYTES_MAX = 2 * SHERD_CODED_BYTES_MAX, /* far above a whole value with its padding */
};

static_assert(SHERD_STORED_RECORD_BYTES_MAX <= UINT16_MAX, "a record's size is a u16");

void sherd_image_write_header(struct sherd_stream *s, const struct sherd_image_header *h)
{
    uint8_t bytes[HEADER_BYTES], *at = bytes;

    at = sherd_bytes_put_u32(at, MAGIC);
    at = sherd_bytes_put_u32(at, FORMAT);
    at = sherd_bytes_put_u64(at, h->id);
    at = sherd_bytes_put_u64(at, h->bytes);
    at = sherd_bytes_put_u32(at, (uint32_t)h->state.size);
    sherd_bytes_put_u32(at, (uint32_t)h->map.size);
    sherd_stream_write(s, (struct sherd_bytes){bytes, sizeof(bytes)});
    sherd_stream_write(s, h->state);
    sherd_stream_write(s, h->map);
}

void sherd_image_read_header(struct sherd_stream *s, struct sherd_image_header *out)
{
    uint8_t bytes[HEADER_BYTES];
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){bytes, sizeof(bytes)});

    *out = (struct sherd_image_header){0};
    if (!sherd_stream_read(s, bytes, sizeof(bytes))) return;
    if (sherd_bytes_take_u32(&in) != MAGIC) sherd_stream_fail(s, -EBADMSG);

    uint32_t format = sherd_bytes_take_u32(&in);

    if (format == 0 || format > FORMAT) sherd_stream_fail(s, -EPROTONOSUPPORT);
    out->id = sherd_bytes_take_u64(&in);
    out->bytes = sherd_bytes_take_u64(&in);

    size_t state_size = sherd_bytes_take_u32(&in), map_size = sherd_bytes_take_u32(&in);
    if (state_size == 0 || state_size > SHERD_NODE_STATE_BYTES_MAX || map_size == 0 ||
        map_size > SHERD_MESSAGE_BYTES_MAX)
        sherd_stream_fail(s, -EBADMSG);
    if (s->error < 0) return;
    out->memory = malloc(state_size + map_size);
    if (!out->memory) {
        sherd_stream_fail(s, -ENOMEM);
        return;
    }
    if (!sherd_stream_read(s, out->memory, state_size + map_size)) return;
    out->state = (struct sherd_bytes){out->memory, state_size};
    out->map = (struct sherd_bytes){(uint8_t *)out->memory + state_size, map_size};
}

static void write_record(struct sherd_stream *s, uint16_t partition, struct sherd_stored_record *r)
{
    uint8_t bytes[PREFIX_BYTES + SHERD_STORED_RECORD_BYTES_MAX];
    const struct sherd_entry *entries = r->record.entries;

    for (uint8_t i = 0; i < r->record.count; i++)
        r->shard_ids[i] =
            entries[i].has_shard && entries[i].shard.size > SHERD_STORED_INLINE_MAX ? FOLLOWS : 0;

    size_t size = (size_t)(sherd_stored_put(bytes + PREFIX_BYTES, r) - bytes);
    sherd_bytes_put_u16(sherd_bytes_put_u16(bytes, (uint16_t)(size - PREFIX_BYTES)), partition);
    sherd_stream_write(s, (struct sherd_bytes){bytes, size});
    for (uint8_t i = 0; i < r->record.count; i++)
        if (r->shard_ids[i] != 0) sherd_stream_write(s, entries[i].shard);
}

void sherd_image_write_records(struct sherd_stream *s, struct sherd_store *store)
{
    static const uint8_t end[PREFIX_BYTES];
    struct sherd_stored_record r;

    for (unsigned p = 0; p < SHERD_PARTITIONS; p++) {
        struct sherd_store_key cursor = {.partition = (uint16_t)p}, key;

        while (s->error == 0 &&
               store->ops->next(store, cursor.partition, &cursor, false, &key, &r.record) == 1) {
            r.key = key.key;
            write_record(s, key.partition, &r);
            cursor = key;
        }
    }
    sherd_stream_write(s, (struct sherd_bytes){end, sizeof(end)});
}

/* A store takes one new entry at a time. `shard` is a buffer for the largest. */
static void add_record(struct sherd_stream *s, struct sherd_store *store,
                       const struct sherd_store_key *key, const struct sherd_stored_record *r,
                       uint8_t *shard)
{
    struct sherd_change change = {.put = r->record.count > 0, .bounds = true};
    struct sherd_record held;

    store->ops->load(store, key, false, &held);
    if (sherd_stored_is_any(&held)) sherd_stream_fail(s, -EBADMSG);
    for (uint8_t i = 0; s->error == 0 && (i == 0 || i < r->record.count); i++) {
        if (i > 0) store->ops->load(store, key, false, &held);
        held.promised = r->record.promised;
        held.refused = r->record.refused;
        if (change.put) held.entries[held.count++] = r->record.entries[i];
        if (change.put && r->shard_ids[i] != 0) {
            held.entries[i].shard.data = shard;
            if (held.entries[i].shard.size > SHARD_BYTES_MAX) sherd_stream_fail(s, -EBADMSG);
            if (!sherd_stream_read(s, shard, held.entries[i].shard.size)) return;
        }
        sherd_stream_fail(s, store->ops->apply(store, key, &held, &change, NULL));
    }
}

/* False at the end, and after an error. */
static bool read_record(struct sherd_stream *s, struct sherd_store *store, uint8_t *shard)
{
    uint8_t bytes[SHERD_STORED_RECORD_BYTES_MAX];
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){bytes, PREFIX_BYTES});
    struct sherd_stored_record r;

    if (!sherd_stream_read(s, bytes, PREFIX_BYTES)) return false;

    size_t size = sherd_bytes_take_u16(&in);
    struct sherd_store_key key = {.partition = sherd_bytes_take_u16(&in)};
    if (size == 0) return false;
    if (size > sizeof(bytes) || key.partition >= SHERD_PARTITIONS) sherd_stream_fail(s, -EBADMSG);
    if (!sherd_stream_read(s, bytes, size)) return false;
    in = sherd_bytes_read((struct sherd_bytes){bytes, size});
    if (sherd_stored_next(&in, &r) != 1 || sherd_bytes_left(&in) != 0) {
        sherd_stream_fail(s, -EBADMSG);
        return false;
    }
    key.key = r.key;
    key.hash = sherd_hash_key(store->hash_seed, r.key.data, r.key.size);
    add_record(s, store, &key, &r, shard);
    return s->error == 0;
}

void sherd_image_read_records(struct sherd_stream *s, struct sherd_store *store)
{
    uint8_t *shard = malloc(SHARD_BYTES_MAX);

    if (!shard) sherd_stream_fail(s, -ENOMEM);
    while (read_record(s, store, shard))
        continue;
    free(shard);
}
