#include "server/service/contention.h"

#include <string.h>

void sherd_contention_init(struct sherd_contention *c, const struct sherd_local_clock *clock,
                           struct sherd_replies *replies)
{
    c->clock = clock;
    c->replies = replies;
    c->history = (struct sherd_history){.ring = c->proposals, .capacity = SHERD_HISTORY_PROPOSALS};
    c->queue = (struct sherd_key_queue){.places = c->places, .capacity = SHERD_QUEUE_PLACES};
}

void sherd_contention_queue(struct sherd_contention *c, const struct sherd_request *r,
                            uint64_t session, zmq_msg_t *identity, struct sherd_router_reply *reply)
{
    struct sherd_place_address from = {.session = session};
    size_t size = zmq_msg_size(identity);

    if (size > sizeof(from.bytes)) {
        sherd_replies_add_small(c->replies, r, SHERD_NACK, SHERD_REASON_BAD, reply);
        return;
    }
    memcpy(from.bytes, zmq_msg_data(identity), size);
    from.size = (uint8_t)size;
    if (!sherd_key_queue_serve(&c->queue, r, &from, c->clock->now_ms))
        sherd_replies_add_small(c->replies, r, SHERD_NACK, SHERD_REASON_FULL, reply);
    else if (r->since == 0)
        sherd_replies_add_small(c->replies, r, SHERD_ACK, SHERD_REASON_NONE, reply);
}

static bool tell(struct sherd_contention *c, void *router, const struct sherd_place *place)
{
    const struct sherd_request r = {.id = place->id, .slot = place->slot};
    struct sherd_answer a = {.kind = SHERD_ACK,
                             .flags =
                                 sherd_key_queue_flags(&c->queue, place->key_hash, place->client)};
    struct sherd_router_reply reply = {0};
    zmq_msg_t identity;
    bool is_sent = false;

    if (zmq_msg_init_size(&identity, place->address.size) < 0) return false;
    memcpy(zmq_msg_data(&identity), place->address.bytes, place->address.size);
    if (sherd_replies_begin(c->replies, &reply, place->address.session, 0)) {
        sherd_replies_add(c->replies, &r, &a, NULL, &reply);
        is_sent = reply.count != 0 && sherd_router_send(router, &identity, &reply) == 0;
    }
    zmq_msg_close(&identity);
    sherd_router_reply_fini(&reply);
    return is_sent;
}

bool sherd_contention_hand_out_turns(struct sherd_contention *c, void *router)
{
    const struct sherd_place *place;
    bool has_tried = false;

    while ((place = sherd_key_queue_next(&c->queue, c->clock->now_ms)) != NULL) {
        has_tried = true;
        if (!tell(c, router, place)) sherd_key_queue_skip(&c->queue, place);
    }
    return has_tried;
}
