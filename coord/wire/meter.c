#include "coord/wire/meter.h"

#include <errno.h>

#include "coord/base/assert.h"
#include "coord/base/bytes.h"

enum { HALF_BITS = 64 };

static uint8_t *put_byte_ms(uint8_t *at, sherd_meter_byte_ms v)
{
    return sherd_bytes_put_u64(sherd_bytes_put_u64(at, (uint64_t)v), (uint64_t)(v >> HALF_BITS));
}

static sherd_meter_byte_ms take_byte_ms(struct sherd_bytes_reader *in)
{
    uint64_t low = sherd_bytes_take_u64(in);

    return (sherd_meter_byte_ms)sherd_bytes_take_u64(in) << HALF_BITS | low;
}

static int end_of(const struct sherd_bytes_reader *in)
{
    return in->broken || sherd_bytes_left(in) != 0 ? -EBADMSG : 0;
}

size_t sherd_meter_request_encode(const struct sherd_meter_request *r,
                                  uint8_t out[SHERD_METER_REQUEST_BYTES_MAX])
{
    uint8_t *at = sherd_bytes_put_u8(out, r->mode);

    SHERD_ASSERT(r->count <= SHERD_METER_BUDGETS_MAX);
    at = sherd_bytes_put_u64(at, r->start);
    at = sherd_bytes_put_u64(at, r->basis);
    at = sherd_bytes_put_u16(at, r->count);
    for (const struct sherd_meter_budget *b = r->budgets; b < r->budgets + r->count; b++) {
        at = sherd_bytes_put_u16(at, b->tenant);
        at = sherd_bytes_put_u64(at, b->credit);
        at = sherd_bytes_put_u64(at, b->share);
        at = sherd_bytes_put_u64(at, b->price_mib_hour);
        at = sherd_bytes_put_u64(at, b->price_read);
        at = sherd_bytes_put_u64(at, b->price_write);
    }
    return (size_t)(at - out);
}

int sherd_meter_request_decode(struct sherd_bytes body, struct sherd_meter_request *out)
{
    if (body.size == 0) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(body);

    out->mode = sherd_bytes_take_u8(&in);
    out->start = sherd_bytes_take_u64(&in);
    out->basis = sherd_bytes_take_u64(&in);
    out->count = sherd_bytes_take_u16(&in);
    if (out->mode > SHERD_METER_OFF || out->count > SHERD_METER_BUDGETS_MAX) return -EBADMSG;
    for (struct sherd_meter_budget *b = out->budgets; b < out->budgets + out->count; b++) {
        b->tenant = sherd_bytes_take_u16(&in);
        b->credit = sherd_bytes_take_u64(&in);
        b->share = sherd_bytes_take_u64(&in);
        b->price_mib_hour = sherd_bytes_take_u64(&in);
        b->price_read = sherd_bytes_take_u64(&in);
        b->price_write = sherd_bytes_take_u64(&in);
    }
    return end_of(&in);
}

size_t sherd_meter_result_encode(const struct sherd_meter_result *r,
                                 uint8_t out[SHERD_METER_RESULT_BYTES_MAX])
{
    uint8_t *at = sherd_bytes_put_u64(out, r->start);

    SHERD_ASSERT(r->count <= SHERD_NAMESPACES_MAX);
    at = sherd_bytes_put_u64(at, r->number);
    at = sherd_bytes_put_u16(at, r->count);
    for (const struct sherd_meter_reading *g = r->readings; g < r->readings + r->count; g++) {
        at = sherd_bytes_put_u16(at, g->ns);
        at = sherd_bytes_put_u16(at, g->tenant);
        at = sherd_bytes_put_u8(at, g->is_counting);
        at = sherd_bytes_put_u64(at, g->writes);
        at = sherd_bytes_put_u64(at, g->reads);
        at = sherd_bytes_put_u64(at, g->deletes);
        at = put_byte_ms(at, g->held);
        at = put_byte_ms(at, g->held_ttl);
        at = sherd_bytes_put_u64(at, g->bytes);
        at = put_byte_ms(at, g->future);
    }
    return (size_t)(at - out);
}

static void take_reading(struct sherd_bytes_reader *in, struct sherd_meter_reading *out)
{
    out->ns = sherd_bytes_take_u16(in);
    out->tenant = sherd_bytes_take_u16(in);

    uint8_t is_counting = sherd_bytes_take_u8(in);

    sherd_bytes_require(in, is_counting <= 1);
    out->is_counting = is_counting != 0;
    out->writes = sherd_bytes_take_u64(in);
    out->reads = sherd_bytes_take_u64(in);
    out->deletes = sherd_bytes_take_u64(in);
    out->held = take_byte_ms(in);
    out->held_ttl = take_byte_ms(in);
    out->bytes = sherd_bytes_take_u64(in);
    out->future = take_byte_ms(in);
}

int sherd_meter_result_decode(struct sherd_bytes body, struct sherd_meter_result *out)
{
    if (body.size == 0) return -EBADMSG;

    struct sherd_bytes_reader in = sherd_bytes_read(body);

    out->start = sherd_bytes_take_u64(&in);
    out->number = sherd_bytes_take_u64(&in);
    out->count = sherd_bytes_take_u16(&in);
    if (out->count > SHERD_NAMESPACES_MAX) return -EBADMSG;
    for (uint16_t i = 0; i < out->count; i++)
        take_reading(&in, &out->readings[i]);
    return end_of(&in);
}
