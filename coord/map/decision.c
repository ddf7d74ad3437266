#include "coord/map/decision.h"

#include "coord/base/limits.h"
#include "coord/map/namespace.h"

struct sherd_bytes sherd_decision_key(struct sherd_ballot b, uint8_t out[SHERD_DECISION_KEY_BYTES])
{
    uint8_t *at = out;

    at = sherd_bytes_put_u8(at, SHERD_OWN_KEY);
    at = sherd_bytes_put_u8(at, SHERD_KEY_DECISION);
    at = sherd_bytes_put_u64(at, b.clock);
    sherd_bytes_put_u64(at, b.client);
    return (struct sherd_bytes){out, SHERD_DECISION_KEY_BYTES};
}

bool sherd_decision_parse(struct sherd_bytes key, struct sherd_ballot *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read(key);

    if (key.size != SHERD_DECISION_KEY_BYTES || sherd_bytes_take_u8(&in) != SHERD_OWN_KEY ||
        sherd_bytes_take_u8(&in) != SHERD_KEY_DECISION)
        return false;
    *out = SHERD_BALLOT_ZERO;
    out->clock = sherd_bytes_take_u64(&in);
    out->client = sherd_bytes_take_u64(&in);
    return true;
}

bool sherd_decision_is_shut_in_future(struct sherd_bytes key, uint64_t clock, uint64_t wall_ms)
{
    struct sherd_ballot id;

    return sherd_decision_parse(key, &id) && clock > id.clock &&
           sherd_clock_is_ahead(sherd_decision_shut_clock(id), wall_ms);
}

bool sherd_decision_next(struct sherd_bytes_reader *in, struct sherd_bytes *key)
{
    if (in->broken || sherd_bytes_left(in) == 0) return false;
    size_t size = sherd_bytes_take_u16(in);
    sherd_bytes_require(in, size > 0 && size <= SHERD_KEY_BYTES_MAX);
    *key = sherd_bytes_take(in, size);
    return !in->broken;
}
