#include "client/api/raft_pager.h"

#include <sys/param.h>

#include "client/base/clock.h"
#include "client/engine/maps.h"

enum { DROPPED_BITS = 12 }; /* of a hash, so that a double holds each position exactly */

static const uint64_t last_position = (UINT64_MAX >> DROPPED_BITS) + 1;

/* It is never 0, which stands for the end of a scan. */
static uint64_t position_of(const struct sherd_raft_pager *p, struct sherd_bytes key)
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(p->client));
    uint8_t bytes[SHERD_KEY_BYTES_MAX];
    struct sherd_bytes name = {bytes,
                               sherd_key_in(sherd_key_namespace(p->node_prefix), key, bytes)};

    return (sherd_maps_hash_key(map, name) >> DROPPED_BITS) + 1;
}

/* The first position of which the answer may lack keys, but at least one step ahead. */
static uint64_t end_of(const struct sherd_raft_pager *p, const struct sherd_raft_result *r)
{
    return r->after.size != 0 ? MAX(position_of(p, r->after), p->position + 1) : UINT64_MAX;
}

static enum sherd_outcome take_keys(struct sherd_raft_pager *p, const struct sherd_raft_result *r)
{
    struct sherd_bytes items = r->items, key;
    uint64_t end, last = 0;
    uint32_t size;

    if (r->after.size > SHERD_KEY_MAX) return SHERD_DAMAGED;
    end = end_of(p, r);
    while (sherd_raft_next_item(&items, &key, &size)) {
        const struct sherd_scanned scanned = {.key = key, .size = size};

        if (!sherd_client_is_key(key)) continue;

        uint64_t position = position_of(p, key);

        if (position > last && p->buffer->count >= p->wanted) end = MIN(end, position);
        if (position >= end) break;
        if (position < p->position) continue;
        if (sherd_page_buffer_add(p->buffer, &scanned, (struct sherd_version){0}) < 0) {
            sherd_page_buffer_clear(p->buffer);
            return SHERD_NO_MEMORY;
        }
        last = position;
    }
    p->position = end;
    p->is_at_end = end > last_position;
    p->after = (struct sherd_bytes){0};
    return SHERD_OK;
}

static void on_listed(void *context, const struct sherd_raft_result *r)
{
    struct sherd_raft_pager *p = context;

    p->done(p->context, r->outcome == SHERD_OK ? take_keys(p, r) : r->outcome);
}

void sherd_raft_pager_fetch(struct sherd_raft_pager *p, size_t wanted)
{
    uint64_t timeout_us = sherd_client_timeout_ms(p->client) * UINT64_C(1000);
    struct sherd_raft_request list = {.operation = SHERD_RAFT_LIST};

    if (p->position == 0) p->position = p->after.size != 0 ? position_of(p, p->after) : 1;
    if (p->after.size != 0)
        list.after = p->after;
    else
        list.from_hash = (MIN(p->position, last_position) - 1) << DROPPED_BITS;
    p->wanted = wanted;
    p->exchange = (struct sherd_exchange){
        .key = p->node_prefix,
        .request = list,
        .deadline_us = sherd_clock_now_us() + timeout_us,
        .done = on_listed,
        .context = p,
    };
    sherd_engine_exchange(sherd_client_engine(p->client), &p->exchange);
}

void sherd_raft_pager_fini(struct sherd_raft_pager *p)
{
    sherd_engine_cancel_exchange(&p->exchange);
}
