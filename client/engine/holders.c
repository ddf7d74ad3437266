#include "client/engine/holders.h"

#include "client/engine/maps.h"

enum { TIMEOUT_MS = 1000 };

static void on_answer(void *context, const struct sherd_answer *answer)
{
    struct sherd_holders_call *call = context;

    if (!call) return;
    if (answer && answer->kind == SHERD_ACK) call->acks++;
    if (answer && answer->kind == SHERD_NACK && answer->reason == SHERD_REASON_LOCKED)
        call->locked++;
    if (--call->waiting == 0) call->done(call->context);
}

bool sherd_holders_ask(struct sherd_engine *e, const struct sherd_request *request,
                       struct sherd_holders_call *call)
{
    const struct sherd_map *map = sherd_engine_map(e);
    struct sherd_request r = *request;
    uint8_t asked = 0;

    if (call) call->waiting = 0;
    if (!map) return false;

    const struct sherd_partition *p = sherd_map_find(map, r.key, sherd_maps_hash_key(map, r.key));
    uint32_t holders = sherd_partition_holders(p);

    r.epoch = p->epoch;
    r.shard_frame = -1;
    for (uint32_t rest = holders; rest != 0; rest &= rest - 1) {
        r.slot = sherd_slots_first(rest);
        if (sherd_engine_is_reachable(e, p->node[r.slot]) &&
            sherd_engine_call(e, p->node[r.slot], &r, TIMEOUT_MS, on_answer, call) == 0)
            asked++;
    }
    if (call) {
        call->waiting = asked;
        call->holders = sherd_slots_count(holders);
        call->acks = call->locked = 0;
    }
    return asked > 0;
}
