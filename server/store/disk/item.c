#include "server/store/disk/item.h"

#include <lz4.h>
#include <sherd/ecc.h>

#include "coord/base/assert.h"
#include "server/common/bits.h"

enum { CHECKED_BYTES = SHERD_DISK_HEADER_BYTES - 4, COMMIT_HEAD_BYTES = 8 + 4 + 4 };

void sherd_disk_item_put_header(const struct sherd_disk_item *item, uint64_t identity,
                                uint8_t out[SHERD_DISK_HEADER_BYTES])
{
    uint8_t checked[CHECKED_BYTES + 2 * sizeof(uint64_t)];
    uint8_t *at = sherd_bytes_put_u32(checked, item->size);

    at = sherd_bytes_put_u64(sherd_bytes_put_u16(at, item->partition), item->hash);
    sherd_bytes_put_u64(sherd_bytes_put_u64(at, item->address), identity);
    out = sherd_bytes_put(out, (struct sherd_bytes){checked, CHECKED_BYTES});
    sherd_bytes_put_u32(out, (uint32_t)sherd_checksum(checked, sizeof(checked)));
}

bool sherd_disk_item_has_header(const struct sherd_disk_item *item, uint64_t identity,
                                const uint8_t header[SHERD_DISK_HEADER_BYTES])
{
    uint8_t expected[SHERD_DISK_HEADER_BYTES];

    sherd_disk_item_put_header(item, identity, expected);
    return memcmp(header, expected, sizeof(expected)) == 0;
}

bool sherd_disk_item_parse(const uint8_t header[SHERD_DISK_HEADER_BYTES], uint64_t address,
                           uint64_t identity, struct sherd_disk_item *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){header, CHECKED_BYTES});

    *out = (struct sherd_disk_item){.address = address, .size = sherd_bytes_take_u32(&in)};
    if (out->size == 0 || out->size > SHERD_DISK_BODY_BYTES_MAX) return false;
    out->partition = sherd_bytes_take_u16(&in);
    out->hash = sherd_bytes_take_u64(&in);
    return (out->partition < SHERD_PARTITIONS || out->partition == SHERD_DISK_COMMIT_MARK) &&
           sherd_disk_item_has_header(out, identity, header);
}

/* ---- changes ---- */

uint8_t *sherd_disk_change_put(uint8_t *at, const struct sherd_disk_change *c)
{
    at = sherd_bytes_put_u16(at, (uint16_t)c->key.size);
    at = sherd_bytes_put_u32(at, (uint32_t)c->before.size);
    at = sherd_bytes_put_u32(at, (uint32_t)c->after.size);
    return sherd_bytes_put(sherd_bytes_put(sherd_bytes_put(at, c->key), c->before), c->after);
}

static bool is_key(struct sherd_bytes key)
{
    struct sherd_bytes_reader in = sherd_bytes_read(key);

    switch (sherd_bytes_take_u8(&in)) {
    case SHERD_DISK_EXPIRY: sherd_bytes_take_u64(&in); [[fallthrough]];
    case SHERD_DISK_PARTITION:
    case SHERD_DISK_RECORDS: sherd_disk_take_name(&in); break;
    case SHERD_DISK_NOTE: sherd_bytes_take_u8(&in); break;
    case SHERD_DISK_TRACE: break;
    case SHERD_DISK_ORDERED: return key.size <= 1 + SHERD_KEY_BYTES_MAX;
    default: return false;
    }
    return !in.broken && sherd_bytes_left(&in) == 0;
}

int sherd_disk_change_take(struct sherd_bytes_reader *in, struct sherd_disk_change *out)
{
    if (sherd_bytes_left(in) == 0) return 0;

    size_t key = sherd_bytes_take_u16(in), before = sherd_bytes_take_u32(in);
    size_t after = sherd_bytes_take_u32(in);

    out->key = sherd_bytes_take(in, key);
    out->before = sherd_bytes_take(in, before);
    out->after = sherd_bytes_take(in, after);
    return !in->broken && is_key(out->key) ? 1 : -EUCLEAN;
}

void sherd_disk_trace_make(struct sherd_disk_trace *trace, uint64_t start,
                           struct sherd_bytes changes)
{
    struct sherd_bytes_reader in = sherd_bytes_read(changes);
    struct sherd_disk_change c;

    *trace = (struct sherd_disk_trace){};
    sherd_bytes_put_u64(trace->start, start);
    while (sherd_disk_change_take(&in, &c) == 1) {
        enum sherd_disk_kind kind = sherd_disk_kind_of(c.key);

        trace->has_ordered |= kind == SHERD_DISK_ORDERED;
        if (kind == SHERD_DISK_RECORDS || kind == SHERD_DISK_PARTITION)
            sherd_put_bit(trace->partitions, sherd_disk_name_of(c.key).partition, true);
    }
}

struct sherd_disk_change sherd_disk_trace_change(const struct sherd_disk_trace *trace)
{
    static const enum sherd_disk_kind key = SHERD_DISK_TRACE;

    return (struct sherd_disk_change){
        {&key,  1             },
        {"",    0             },
        {trace, sizeof(*trace)}
    };
}

bool sherd_disk_trace_find(struct sherd_bytes changes, uint64_t start, struct sherd_disk_trace *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read(changes);
    struct sherd_disk_change c;

    while (sherd_disk_change_take(&in, &c) == 1) {
        if (sherd_disk_kind_of(c.key) != SHERD_DISK_TRACE || c.after.size != sizeof(*out)) continue;
        memcpy(out, c.after.data, sizeof(*out));
        in = sherd_bytes_read(c.after);
        return sherd_bytes_take_u64(&in) == start;
    }
    return false;
}

/* ---- commits ---- */

size_t sherd_disk_commit_bytes_max(size_t changes)
{
    return SHERD_DISK_HEADER_BYTES + COMMIT_HEAD_BYTES + LZ4_COMPRESSBOUND(changes);
}

/* The two values of a change are mostly alike, and so are the ballots of neighbours. */
void sherd_disk_commit_append(struct sherd_disk_buffer *items, struct sherd_bytes changes)
{
    uint8_t *at = items->data + items->size + SHERD_DISK_HEADER_BYTES + COMMIT_HEAD_BYTES;

    SHERD_ASSERT(items->capacity - items->size >= sherd_disk_commit_bytes_max(changes.size));
    sherd_bytes_put_u32(at - 4, (uint32_t)changes.size);
    at += LZ4_compress_default(changes.data, (char *)at, (int)changes.size,
                               LZ4_compressBound((int)changes.size));
    items->size = (size_t)(at - items->data);
}

void sherd_disk_commit_seal(struct sherd_disk_buffer *items, size_t at, uint64_t start,
                            uint64_t identity)
{
    uint8_t *body = items->data + at + SHERD_DISK_HEADER_BYTES;
    struct sherd_disk_item item = {.address = start + at,
                                   .size = (uint32_t)(items->data + items->size - body),
                                   .partition = SHERD_DISK_COMMIT_MARK};

    sherd_bytes_put_u32(sherd_bytes_put_u64(body, start), sherd_crc32c(items->data, at));
    item.hash = sherd_checksum(body, item.size);
    sherd_disk_item_put_header(&item, identity, items->data + at);
}

int sherd_disk_commit_unpack(const struct sherd_disk_item *item, struct sherd_bytes body,
                             struct sherd_disk_commit *out, struct sherd_disk_buffer *changes)
{
    struct sherd_bytes_reader in = sherd_bytes_read(body);

    out->start = sherd_bytes_take_u64(&in);
    out->crc = sherd_bytes_take_u32(&in);

    uint32_t size = sherd_bytes_take_u32(&in);

    if (in.broken || size > SHERD_DISK_BODY_BYTES_MAX || out->start > item->address ||
        item->hash != sherd_checksum(body.data, body.size))
        return -EUCLEAN;
    changes->size = 0;
    if (sherd_disk_buffer_reserve(changes, size) < 0) return -ENOMEM;
    if (LZ4_decompress_safe((const char *)in.at, (char *)changes->data, (int)sherd_bytes_left(&in),
                            (int)size) != (int)size)
        return -EUCLEAN;
    changes->size = size;
    return 0;
}
