#include "server/node/node_state.h"

#include <errno.h>

#include "coord/base/assert.h"
#include "coord/base/bytes.h"
#include "coord/membership/map_codec.h"

enum {
    STATE_MAGIC = 0x736e6873, /* "shns" */
    STATE_FORMAT = 4,
    FORMAT_OLDEST = 3, /* it has no `retained`, `witnessed`, `collections` or `image` */
    HASH_BYTES = 8,
};

static uint8_t *put_collection(uint8_t *at, const struct sherd_collection *c)
{
    at = sherd_bytes_put_u32(at, c->fence.confirmed);
    at = sherd_bytes_put_u32(at, c->fence.collected);
    at = sherd_bytes_put_u64(at, c->decision_clock);
    at = sherd_bytes_put_u64(at, c->highest.clock);
    return sherd_bytes_put_u32(at, c->highest.epoch);
}

/* In the oldest format, one floor stands for everything that was collected. */
static struct sherd_collection take_collection(struct sherd_bytes_reader *in, uint32_t format,
                                               struct sherd_ballot floor)
{
    struct sherd_collection c = {.decision_clock = floor.clock, .highest = floor};

    if (format == FORMAT_OLDEST) return c;
    c.fence.confirmed = sherd_bytes_take_u32(in);
    c.fence.collected = sherd_bytes_take_u32(in);
    c.decision_clock = sherd_bytes_take_u64(in);
    c.highest = (struct sherd_ballot){.clock = sherd_bytes_take_u64(in)};
    c.highest.epoch = sherd_bytes_take_u32(in);
    sherd_bytes_require(in, c.fence.collected <= c.fence.confirmed);
    return c;
}

size_t sherd_node_state_encode(const struct sherd_node_state *state,
                               uint8_t out[SHERD_NODE_STATE_BYTES_MAX])
{
    uint8_t *at = out;

    SHERD_ASSERT(state->count <= SHERD_PARTITIONS);
    at = sherd_bytes_put_u32(at, STATE_MAGIC);
    at = sherd_bytes_put_u32(at, STATE_FORMAT);
    at = sherd_bytes_put_u16(at, state->node);
    at = sherd_bytes_put_u16(at, state->count);
    at = sherd_bytes_put_u64(at, state->incarnation);
    at = sherd_bytes_put_u64(at, state->live);
    at = sherd_bytes_put_u64(at, state->seen);
    at = sherd_bytes_put_u64(at, state->serial);
    at = sherd_bytes_put_u64(at, state->serial_heard);
    for (uint16_t i = 0; i < state->count; i++) {
        at = sherd_bytes_put_u64(at, state->floors[i].clock);
        at = sherd_bytes_put_u64(at, state->floors[i].client);
        at = sherd_bytes_put_u32(at, state->floors[i].epoch);
        at = sherd_bytes_put_u32(at, state->forgotten[i]);
    }
    for (uint16_t i = 0; i < state->count; i++)
        at = sherd_bytes_put_u8(at, state->rebuilt[i]);
    at = sherd_bytes_put(at, (struct sherd_bytes){state->retained, state->count});
    at = sherd_bytes_put_u16(at, state->node_count);
    for (uint16_t i = 0; i < state->node_count; i++)
        at = sherd_bytes_put_u64(at, state->witnessed[i]);
    for (uint16_t i = 0; i < state->count; i++)
        at = put_collection(at, &state->collections[i]);
    at = sherd_bytes_put_u64(at, state->image);
    at = sherd_bytes_put_u64(at, sherd_map_hash((struct sherd_bytes){out, (size_t)(at - out)}));
    SHERD_ASSERT((size_t)(at - out) <= SHERD_NODE_STATE_BYTES_MAX);
    return (size_t)(at - out);
}

/* The fields behind magic and format. */
static int take_fields(struct sherd_bytes_reader *in, uint32_t format, struct sherd_node_state *out)
{
    out->node = sherd_bytes_take_u16(in);
    out->count = sherd_bytes_take_u16(in);
    out->incarnation = sherd_bytes_take_u64(in);
    out->live = sherd_bytes_take_u64(in);
    out->seen = sherd_bytes_take_u64(in);
    out->serial = sherd_bytes_take_u64(in);
    out->serial_heard = sherd_bytes_take_u64(in);
    sherd_bytes_require(in, out->count >= 1 && out->count <= SHERD_PARTITIONS);
    sherd_bytes_require(in, out->incarnation != 0);
    for (uint16_t i = 0; i < out->count && !in->broken; i++) {
        out->floors[i].clock = sherd_bytes_take_u64(in);
        out->floors[i].client = sherd_bytes_take_u64(in);
        out->floors[i].epoch = sherd_bytes_take_u32(in);
        out->forgotten[i] = sherd_bytes_take_u32(in);
    }
    for (uint16_t i = 0; i < out->count && !in->broken; i++)
        out->rebuilt[i] = sherd_bytes_take_u8(in) != 0;
    for (uint16_t i = 0; i < out->count && !in->broken; i++)
        out->retained[i] = format > FORMAT_OLDEST ? sherd_bytes_take_u8(in) : 0;
    out->node_count = format > FORMAT_OLDEST ? sherd_bytes_take_u16(in) : 0;
    sherd_bytes_require(in, out->node_count <= SHERD_NODES_MAX);
    for (uint16_t i = 0; i < out->node_count && !in->broken; i++)
        out->witnessed[i] = sherd_bytes_take_u64(in);
    for (uint16_t i = 0; i < out->count && !in->broken; i++)
        out->collections[i] = take_collection(in, format, out->floors[i]);
    out->image = format > FORMAT_OLDEST ? sherd_bytes_take_u64(in) : 0;
    return in->broken || sherd_bytes_left(in) != HASH_BYTES ? -EBADMSG : 0;
}

int sherd_node_state_decode(struct sherd_bytes in, struct sherd_node_state *out)
{
    if (in.size < HASH_BYTES) return -EBADMSG;

    struct sherd_bytes_reader all = sherd_bytes_read(in);
    struct sherd_bytes_reader tail = sherd_bytes_read(
        (struct sherd_bytes){(const uint8_t *)in.data + in.size - HASH_BYTES, HASH_BYTES});
    uint32_t magic = sherd_bytes_take_u32(&all), format = sherd_bytes_take_u32(&all);

    if (all.broken || magic != STATE_MAGIC ||
        sherd_bytes_take_u64(&tail) !=
            sherd_map_hash((struct sherd_bytes){in.data, in.size - HASH_BYTES}))
        return -EBADMSG;
    if (format < FORMAT_OLDEST || format > STATE_FORMAT) return -EPROTONOSUPPORT;
    return take_fields(&all, format, out);
}
