#include "coord/wire/raft.h"

#include <errno.h>

#include "coord/wire/fields.h"

enum {
    REQUEST_FIXED_BYTES = 1 + 1 + 4 + 8 + 8 + 8 + 8 + 4 + 4 + 2,
    RESULT_FIXED_BYTES = 1 + 8 + 8 + 4 + 4 + 4 + 4 + 2,
    ITEMS_BYTES_MAX = SHERD_RAFT_PAGE_KEYS_MAX * SHERD_RAFT_ITEM_BYTES_MAX,
};

size_t sherd_raft_request_bytes(const struct sherd_raft_request *r)
{
    return REQUEST_FIXED_BYTES + r->attributes.size + r->value.size + r->after.size;
}

void sherd_raft_request_encode(const struct sherd_raft_request *r, uint8_t *out)
{
    uint8_t *at = sherd_bytes_put_u8(out, r->operation);

    at = sherd_bytes_put_u8(at, r->condition);
    at = sherd_bytes_put_u32(at, r->timeout_ms);
    at = sherd_bytes_put_u64(at, r->sent_ms);
    at = sherd_bytes_put_u64(at, r->revision);
    at = sherd_bytes_put_u64(at, r->expires_ms);
    at = sherd_bytes_put_u64(at, r->from_hash);
    at = put_body(at, r->attributes);
    at = put_body(at, r->value);
    put_key(at, r->after);
}

static bool is_consistent(const struct sherd_raft_request *r)
{
    bool is_put = r->operation == SHERD_RAFT_PUT;

    if (r->operation > SHERD_RAFT_DELETE || r->condition > SHERD_RAFT_IF_REVISION) return false;
    if (r->condition != SHERD_RAFT_ALWAYS && !sherd_raft_is_write(r->operation)) return false;
    if (r->condition == SHERD_RAFT_IF_ABSENT && !is_put) return false;
    if ((r->condition == SHERD_RAFT_IF_REVISION) != (r->revision != 0)) return false;
    if (!is_put && (r->expires_ms != 0 || r->attributes.size != 0 || r->value.size != 0))
        return false;
    if (r->operation != SHERD_RAFT_LIST && (r->after.size != 0 || r->from_hash != 0)) return false;
    return r->revision <= INT64_MAX;
}

int sherd_raft_request_decode(struct sherd_bytes body, struct sherd_raft_request *out)
{
    if (body.size < REQUEST_FIXED_BYTES) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(body);
    out->operation = sherd_bytes_take_u8(&in);
    out->condition = sherd_bytes_take_u8(&in);
    out->timeout_ms = sherd_bytes_take_u32(&in);
    out->sent_ms = sherd_bytes_take_u64(&in);
    out->revision = sherd_bytes_take_u64(&in);
    out->expires_ms = sherd_bytes_take_u64(&in);
    out->from_hash = sherd_bytes_take_u64(&in);
    out->attributes = take_body(&in, SHERD_ATTRIBUTES_BYTES_MAX);
    out->value = take_body(&in, SHERD_RAFT_VALUE_BYTES_MAX);
    out->after = take_key(&in, true);
    return !in.broken && sherd_bytes_left(&in) == 0 && is_consistent(out) ? 0 : -EBADMSG;
}

size_t sherd_raft_result_bytes(const struct sherd_raft_result *r)
{
    return RESULT_FIXED_BYTES + r->attributes.size + r->value.size + r->items.size + r->after.size;
}

void sherd_raft_result_encode(const struct sherd_raft_result *r, uint8_t *out)
{
    uint8_t *at = sherd_bytes_put_u8(out, (uint8_t)r->outcome);

    at = sherd_bytes_put_u64(at, r->revision);
    at = sherd_bytes_put_u64(at, r->expires_ms);
    at = sherd_bytes_put_u32(at, r->size);
    at = put_body(at, r->attributes);
    at = put_body(at, r->value);
    at = put_body(at, r->items);
    put_key(at, r->after);
}

static bool are_items(struct sherd_bytes items)
{
    struct sherd_bytes key;
    uint32_t size;

    while (items.size != 0)
        if (!sherd_raft_next_item(&items, &key, &size)) return false;
    return true;
}

int sherd_raft_result_decode(struct sherd_bytes body, struct sherd_raft_result *out)
{
    if (body.size < RESULT_FIXED_BYTES) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(body);
    uint8_t outcome = sherd_bytes_take_u8(&in);
    if (outcome >= SHERD_OUTCOME_COUNT) return -EBADMSG;

    out->outcome = outcome;
    out->revision = sherd_bytes_take_u64(&in);
    out->expires_ms = sherd_bytes_take_u64(&in);
    out->size = sherd_bytes_take_u32(&in);
    out->attributes = take_body(&in, SHERD_ATTRIBUTES_BYTES_MAX);
    out->value = take_body(&in, SHERD_RAFT_VALUE_BYTES_MAX);
    out->items = take_body(&in, ITEMS_BYTES_MAX);
    out->after = take_key(&in, true);
    return !in.broken && sherd_bytes_left(&in) == 0 && are_items(out->items) ? 0 : -EBADMSG;
}

int sherd_raft_put_item(struct sherd_writer_buffer *out, struct sherd_bytes key, uint32_t size)
{
    size_t bytes = sizeof(uint16_t) + key.size + sizeof(size);

    if (room(out) < bytes) return -ENOBUFS;
    sherd_bytes_put_u32(put_key(out->data + out->size, key), size);
    out->size += bytes;
    return 0;
}

bool sherd_raft_next_item(struct sherd_bytes *items, struct sherd_bytes *key, uint32_t *size)
{
    if (items->size == 0) return false;

    struct sherd_bytes_reader in = sherd_bytes_read(*items);
    *key = take_key(&in, false);
    *size = sherd_bytes_take_u32(&in);
    if (in.broken) return false;
    *items = (struct sherd_bytes){in.at, sherd_bytes_left(&in)};
    return true;
}
