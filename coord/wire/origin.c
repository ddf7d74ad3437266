#include "coord/wire/origin.h"

#include <errno.h>

#include "coord/map/namespace.h"
#include "coord/wire/fields.h"

enum {
    READ_BYTES = 1 + 4,
    WRITE_BYTES = READ_BYTES + 1 + 1 + BALLOT_BYTES + 8 * 8,
    RESULT_BYTES = 1 + BALLOT_BYTES + 8 + 8 + 1 + 1 + 1,
    SIZES_BYTES = 2 + 4, /* of the attributes and of the value */
    IS_UNCACHED = 1,
    NEEDS_CONFIRMATION = 2,
};

static bool is_reserved_with(struct sherd_bytes key, struct sherd_bytes prefix)
{
    return sherd_key_is_reserved(key) && sherd_bytes_has_prefix(sherd_key_of_caller(key), prefix);
}

bool sherd_origin_is_record(struct sherd_bytes key)
{
    return is_reserved_with(
        key, (struct sherd_bytes){SHERD_ORIGIN_RECORDS, sizeof(SHERD_ORIGIN_RECORDS) - 1});
}

bool sherd_origin_is_journal_entry(struct sherd_bytes key)
{
    return is_reserved_with(
        key, (struct sherd_bytes){SHERD_ORIGIN_JOURNAL, sizeof(SHERD_ORIGIN_JOURNAL) - 1});
}

size_t sherd_origin_refusal_encode(const struct sherd_origin_refusal *r,
                                   uint8_t out[static SHERD_ORIGIN_REFUSAL_BYTES_MAX])
{
    struct sherd_bytes reason = r->reason;

    if (reason.size > SHERD_ORIGIN_REFUSAL_BYTES_MAX - BALLOT_BYTES)
        reason.size = SHERD_ORIGIN_REFUSAL_BYTES_MAX - BALLOT_BYTES;
    return (size_t)(sherd_bytes_put(put_ballot(out, r->version), reason) - out);
}

int sherd_origin_refusal_decode(struct sherd_bytes record, struct sherd_origin_refusal *out)
{
    if (record.size < BALLOT_BYTES) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(record);

    out->version = take_ballot(&in);
    out->reason = sherd_bytes_take(&in, sherd_bytes_left(&in));
    return 0;
}

static bool has_write_fields(const struct sherd_origin_request *r)
{
    return r->operation == SHERD_ORIGIN_WRITE || r->operation == SHERD_ORIGIN_DISCARD;
}

static void put_content(uint8_t *at, struct sherd_bytes attributes, struct sherd_bytes value)
{
    at = sherd_bytes_put(sherd_bytes_put_u16(at, (uint16_t)attributes.size), attributes);
    sherd_bytes_put(sherd_bytes_put_u32(at, (uint32_t)value.size), value);
}

static void take_content(struct sherd_bytes_reader *in, struct sherd_bytes *attributes,
                         struct sherd_bytes *value)
{
    *attributes = sherd_bytes_take(in, sherd_bytes_take_u16(in));
    *value = sherd_bytes_take(in, sherd_bytes_take_u32(in));
    sherd_bytes_require(in, attributes->size <= SHERD_ATTRIBUTES_BYTES_MAX &&
                                value->size <= SHERD_VALUE_BYTES_MAX);
}

static int end_of(const struct sherd_bytes_reader *in)
{
    return in->broken || sherd_bytes_left(in) != 0 ? -EBADMSG : 0;
}

size_t sherd_origin_request_bytes(const struct sherd_origin_request *r)
{
    if (!has_write_fields(r)) return READ_BYTES;
    return WRITE_BYTES + SIZES_BYTES + r->attributes.size + r->value.size;
}

void sherd_origin_request_encode(const struct sherd_origin_request *r, uint8_t *out)
{
    uint8_t *at = sherd_bytes_put_u32(sherd_bytes_put_u8(out, r->operation), r->timeout_ms);

    if (!has_write_fields(r)) return;
    at = sherd_bytes_put_u64(at, r->sent_ms);
    at = sherd_bytes_put_u8(at, r->kind);
    at = sherd_bytes_put_u8(at, r->use_expect);
    at = put_ballot(at, r->expect);
    at = sherd_bytes_put_u64(at, (uint64_t)r->delta);
    at = sherd_bytes_put_u64(at, r->ttl_ms);
    at = sherd_bytes_put_u64(at, r->expires_ms);
    at = sherd_bytes_put_u64(at, r->large);
    at = sherd_bytes_put_u64(at, r->uploader);
    at = sherd_bytes_put_u64(at, r->large_size);
    at = sherd_bytes_put_u64(at, r->before_ms);
    put_content(at, r->attributes, r->value);
}

static void take_write(struct sherd_bytes_reader *in, struct sherd_origin_request *out)
{
    out->sent_ms = sherd_bytes_take_u64(in);
    out->kind = sherd_bytes_take_u8(in);

    uint8_t use_expect = sherd_bytes_take_u8(in);

    out->use_expect = use_expect != 0;
    out->expect = take_ballot(in);
    out->delta = (int64_t)sherd_bytes_take_u64(in);
    out->ttl_ms = sherd_bytes_take_u64(in);
    out->expires_ms = sherd_bytes_take_u64(in);
    out->large = sherd_bytes_take_u64(in);
    out->uploader = sherd_bytes_take_u64(in);
    out->large_size = sherd_bytes_take_u64(in);
    out->before_ms = sherd_bytes_take_u64(in);
    take_content(in, &out->attributes, &out->value);
    sherd_bytes_require(in, use_expect <= 1);
    if (out->large == 0)
        sherd_bytes_require(in, (out->uploader | out->large_size | out->before_ms) == 0);
    else
        sherd_bytes_require(in, out->uploader != 0 && out->before_ms != 0 && out->value.size == 0 &&
                                    out->large_size > SHERD_VALUE_BYTES_MAX &&
                                    out->large_size <= SHERD_LARGE_BYTES_MAX);
}

int sherd_origin_request_decode(struct sherd_bytes body, struct sherd_origin_request *out)
{
    if (body.size == 0) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(body);

    *out = (struct sherd_origin_request){.operation = sherd_bytes_take_u8(&in)};
    out->timeout_ms = sherd_bytes_take_u32(&in);
    sherd_bytes_require(&in, out->operation <= SHERD_ORIGIN_CONFIRM);
    if (has_write_fields(out)) take_write(&in, out);
    return end_of(&in);
}

size_t sherd_origin_result_bytes(const struct sherd_origin_result *r)
{
    return RESULT_BYTES + SIZES_BYTES + r->attributes.size + r->value.size;
}

void sherd_origin_result_encode(const struct sherd_origin_result *r, uint8_t *out)
{
    uint8_t *at = put_ballot(sherd_bytes_put_u8(out, (uint8_t)r->outcome), r->version);

    at = sherd_bytes_put_u64(at, r->expires_ms);
    at = sherd_bytes_put_u64(at, (uint64_t)r->number);
    at = sherd_bytes_put_u8(at, r->shards_held);
    at = sherd_bytes_put_u8(at, r->shards_total);
    at = sherd_bytes_put_u8(at, (r->is_uncached ? IS_UNCACHED : 0) |
                                    (r->needs_confirmation ? NEEDS_CONFIRMATION : 0));
    put_content(at, r->attributes, r->value);
}

int sherd_origin_result_decode(struct sherd_bytes body, struct sherd_origin_result *out)
{
    if (body.size == 0) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(body);
    uint8_t outcome = sherd_bytes_take_u8(&in);

    if (outcome >= SHERD_OUTCOME_COUNT) return -EBADMSG;
    *out = (struct sherd_origin_result){.outcome = (enum sherd_outcome)outcome};
    out->version = take_ballot(&in);
    out->expires_ms = sherd_bytes_take_u64(&in);
    out->number = (int64_t)sherd_bytes_take_u64(&in);
    out->shards_held = sherd_bytes_take_u8(&in);
    out->shards_total = sherd_bytes_take_u8(&in);

    uint8_t flags = sherd_bytes_take_u8(&in);

    sherd_bytes_require(&in, flags <= (IS_UNCACHED | NEEDS_CONFIRMATION));
    out->is_uncached = (flags & IS_UNCACHED) != 0;
    out->needs_confirmation = (flags & NEEDS_CONFIRMATION) != 0;
    take_content(&in, &out->attributes, &out->value);
    return end_of(&in);
}
