#include "coord/wire/ordered.h"

#include <errno.h>

#include "coord/map/namespace.h"
#include "coord/wire/fields.h"

enum {
    HOLDING_COUNT_AT = 1,
    NEXT_SIZE_AT = 3,
    HOLDING_FOLLOWS = 0x80, /* beside the slot: no other field is written */
};

/* The key of a request cannot be empty, so it names `default` by its number too. */
static void put_namespace(uint8_t out[SHERD_KEY_PREFIX_BYTES], struct sherd_bytes prefix)
{
    out[0] = SHERD_OWN_KEY;
    out[1] = SHERD_KEY_NAMESPACE;
    sherd_bytes_put_u16(out + 2, sherd_key_namespace(prefix));
}

struct sherd_request sherd_ordered_request(const struct sherd_ordered_query *q,
                                           uint8_t buffer[SHERD_ORDERED_ROOM_BYTES])
{
    uint8_t *body = buffer + SHERD_KEY_PREFIX_BYTES, *at = body;

    SHERD_ASSERT(q->delimiter.size <= SHERD_ORDERED_DELIMITER_MAX);
    put_namespace(buffer, q->prefix);
    at = sherd_bytes_put_u8(at, q->start);
    at = sherd_bytes_put_u16(at, q->count);
    at = sherd_bytes_put_u16(at, q->value_max);
    at = put_key(at, q->prefix);
    at = put_key(at, q->from);
    at = sherd_bytes_put_u8(at, (uint8_t)q->delimiter.size);
    at = sherd_bytes_put(at, q->delimiter);
    return (struct sherd_request){
        .kind = SHERD_LIST_ORDERED,
        .key = {buffer, SHERD_KEY_PREFIX_BYTES},
        .body = {body,   (size_t)(at - body)   },
        .shard_frame = -1,
    };
}

int sherd_ordered_query_decode(const struct sherd_request *r, struct sherd_ordered_query *out)
{
    uint8_t name[SHERD_KEY_PREFIX_BYTES];

    if (r->body.size == 0 || r->key.size != sizeof(name)) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(r->body);

    out->start = sherd_bytes_take_u8(&in);
    out->count = sherd_bytes_take_u16(&in);
    out->value_max = sherd_bytes_take_u16(&in);
    out->prefix = take_key(&in, true);
    out->from = take_key(&in, true);
    out->delimiter = sherd_bytes_take(&in, sherd_bytes_take_u8(&in));
    if (in.broken || sherd_bytes_left(&in) != 0 || out->start > SHERD_ORDERED_PAST ||
        out->count == 0)
        return -EBADMSG;
    put_namespace(name, out->prefix);
    return memcmp(name, r->key.data, sizeof(name)) == 0 ? 0 : -EBADMSG;
}

size_t sherd_ordered_common_prefix(const struct sherd_ordered_query *q, struct sherd_bytes key)
{
    const uint8_t *bytes = key.data, *delimiter = q->delimiter.data;
    size_t size = q->delimiter.size;

    if (size == 0) return 0;
    for (size_t at = q->prefix.size; at + size <= key.size; at++)
        if (bytes[at] == delimiter[0] && memcmp(bytes + at, delimiter, size) == 0) return at + size;
    return 0;
}

/* Most partitions of a namespace have the same epoch and fence. */
static bool follows(const struct sherd_ordered_holding *previous,
                    const struct sherd_ordered_holding *h)
{
    return h->partition == previous->partition + 1 && h->epoch == previous->epoch &&
           h->fence.confirmed == previous->fence.confirmed &&
           h->fence.collected == previous->fence.collected;
}

/* Changes the previous holding into the next. */
static void take_holding(struct sherd_bytes_reader *in, bool is_first,
                         struct sherd_ordered_holding *h)
{
    uint8_t form = sherd_bytes_take_u8(in);

    if (form & HOLDING_FOLLOWS) {
        sherd_bytes_require(in, !is_first);
        h->partition++;
    } else {
        const struct sherd_ordered_holding previous = *h;

        h->partition = sherd_bytes_take_u16(in);
        h->epoch = sherd_bytes_take_u32(in);
        h->fence.confirmed = sherd_bytes_take_u32(in);
        h->fence.collected = sherd_bytes_take_u32(in);
        sherd_bytes_require(in, h->fence.collected <= h->fence.confirmed &&
                                    (is_first || !follows(&previous, h)));
    }
    h->slot = form & (HOLDING_FOLLOWS - 1);
    sherd_bytes_require(in, h->partition < SHERD_PARTITIONS && h->slot < SHERD_SLOTS_MAX);
}

int sherd_ordered_page_decode(struct sherd_bytes body, struct sherd_ordered_page *out)
{
    if (body.size < SHERD_ORDERED_HEAD_BYTES) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(body);

    out->state = sherd_bytes_take_u8(&in);
    out->holding_count = sherd_bytes_take_u16(&in);

    size_t next_size = sherd_bytes_take_u16(&in);
    struct sherd_ordered_holding holding = {0};
    const uint8_t *holdings = in.at;

    for (uint16_t i = 0; i < out->holding_count && !in.broken; i++)
        take_holding(&in, i == 0, &holding);
    out->holdings = (struct sherd_bytes){holdings, (size_t)(in.at - holdings)};
    if (in.broken || next_size > sherd_bytes_left(&in) || next_size > SHERD_KEY_BYTES_MAX ||
        out->state > SHERD_ORDERED_OFF || (next_size != 0) != (out->state == SHERD_ORDERED_MORE) ||
        (out->state > SHERD_ORDERED_END && body.size != SHERD_ORDERED_HEAD_BYTES))
        return -EBADMSG;
    out->items = sherd_bytes_take(&in, sherd_bytes_left(&in) - next_size);
    out->next = sherd_bytes_take(&in, next_size);
    return 0;
}

bool sherd_ordered_page_next_holding(const struct sherd_ordered_page *page, size_t *at,
                                     struct sherd_ordered_holding *holding)
{
    if (*at >= page->holdings.size) return false;

    struct sherd_bytes_reader in = sherd_bytes_read(page->holdings);

    in.at += *at;
    take_holding(&in, *at == 0, holding);
    *at = page->holdings.size - sherd_bytes_left(&in);
    return !in.broken;
}

int sherd_ordered_page_next(const struct sherd_ordered_page *page, size_t *at,
                            struct sherd_ordered_item *out)
{
    if (*at >= page->items.size) return -ENODATA;

    uint8_t skips = ((const uint8_t *)page->items.data)[*at];
    size_t end = *at + 1;

    if (skips > 1 ||
        sherd_wire_next_item(page->items, &end, &out->key, out->entries, &out->count) < 0 ||
        out->count == 0)
        return -EBADMSG;
    out->skips = skips;
    *at = end;
    return 0;
}

int sherd_ordered_page_begin(struct sherd_writer_buffer *out)
{
    SHERD_ASSERT(out->size == 0);
    if (room(out) < SHERD_ORDERED_HEAD_BYTES) return -ENOBUFS;
    memset(out->data, 0, SHERD_ORDERED_HEAD_BYTES);
    out->size = SHERD_ORDERED_HEAD_BYTES;
    return 0;
}

int sherd_ordered_page_put_holding(struct sherd_writer_buffer *out,
                                   const struct sherd_ordered_holding *previous,
                                   const struct sherd_ordered_holding *holding)
{
    struct sherd_bytes_reader head =
        sherd_bytes_read((struct sherd_bytes){out->data + HOLDING_COUNT_AT, sizeof(uint16_t)});
    uint16_t count = sherd_bytes_take_u16(&head);
    bool is_short = count != 0 && follows(previous, holding);
    uint8_t *at = out->data + out->size;

    if (room(out) < (is_short ? 1 : SHERD_ORDERED_HOLDING_BYTES)) return -ENOBUFS;
    at = sherd_bytes_put_u8(at, holding->slot | (is_short ? HOLDING_FOLLOWS : 0));
    if (!is_short) {
        at = sherd_bytes_put_u16(at, holding->partition);
        at = sherd_bytes_put_u32(at, holding->epoch);
        at = sherd_bytes_put_u32(at, holding->fence.confirmed);
        at = sherd_bytes_put_u32(at, holding->fence.collected);
    }
    out->size = (size_t)(at - out->data);
    sherd_bytes_put_u16(out->data + HOLDING_COUNT_AT, count + 1);
    return 0;
}

int sherd_ordered_page_put_item(struct sherd_writer_buffer *out, struct sherd_bytes key, bool skips,
                                const struct sherd_entry *entries, uint8_t count)
{
    if (room(out) == 0) return -ENOBUFS;
    out->data[out->size++] = skips;
    if (sherd_wire_put_item(out, key, entries, count) == 0) return 0;
    out->size--;
    return -ENOBUFS;
}

int sherd_ordered_page_end(struct sherd_writer_buffer *out, enum sherd_ordered_state state,
                           struct sherd_bytes next)
{
    SHERD_ASSERT(next.size <= SHERD_KEY_BYTES_MAX);
    if (room(out) < next.size) return -ENOBUFS;
    out->data[0] = (uint8_t)state;
    sherd_bytes_put_u16(out->data + NEXT_SIZE_AT, (uint16_t)next.size);
    sherd_bytes_put(out->data + out->size, next);
    out->size += next.size;
    return 0;
}
