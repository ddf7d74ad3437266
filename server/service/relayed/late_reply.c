#include "server/service/relayed/late_reply.h"

#include <string.h>

enum { REPLY_FULL_BYTES = 256 << 10, REPLY_RECORDS_MAX = 1024 };

bool sherd_sender_of(const struct sherd_request *r, uint64_t session,
                     struct sherd_router_message *in, struct sherd_sender *out)
{
    size_t size = zmq_msg_size(&in->identity);

    *out = (struct sherd_sender){.address.session = session,
                                 .id = r->id,
                                 .connection = sherd_router_connection(in),
                                 .kind = r->kind,
                                 .slot = r->slot};
    if (size > sizeof(out->address.bytes)) return false;
    memcpy(out->address.bytes, zmq_msg_data(&in->identity), size);
    out->address.size = (uint8_t)size;
    return true;
}

void sherd_outlet_add_result(const struct sherd_outlet *outlet, const struct sherd_request *r,
                             struct sherd_bytes result, struct sherd_router_reply *reply)
{
    struct sherd_answer a = {.kind = SHERD_RESULT, .body = result};

    sherd_replies_add(outlet->replies, r, &a, NULL, reply);
}

void sherd_late_reply_begin(struct sherd_late_reply *late, const struct sherd_outlet *outlet,
                            const struct sherd_sender *to)
{
    *late = (struct sherd_late_reply){
        .outlet = outlet,
        .to = *to,
        .reply.allowance = sherd_unread_allowance(outlet->unread, to->connection),
    };
    late->has_begun = sherd_replies_begin(outlet->replies, &late->reply, to->address.session, 0);
}

bool sherd_late_reply_takes(const struct sherd_late_reply *late, const struct sherd_sender *to)
{
    const struct sherd_place_address *a = &late->to.address, *b = &to->address;

    return a->session == b->session && a->size == b->size &&
           memcmp(a->bytes, b->bytes, a->size) == 0 && late->reply.buffer.size < REPLY_FULL_BYTES &&
           late->reply.count < REPLY_RECORDS_MAX;
}

bool sherd_late_reply_allows(struct sherd_late_reply *late, size_t size)
{
    if (sherd_router_reply_allows(&late->reply, size)) return true;
    late->outlet->counters->reply_full++;
    return false;
}

void sherd_late_reply_add(struct sherd_late_reply *late, const struct sherd_sender *to,
                          struct sherd_bytes result)
{
    const struct sherd_request r = {.kind = to->kind, .id = to->id, .slot = to->slot};

    if (late->has_begun) sherd_outlet_add_result(late->outlet, &r, result, &late->reply);
}

void sherd_late_reply_send(struct sherd_late_reply *late)
{
    const struct sherd_outlet *outlet = late->outlet;
    size_t bytes = sherd_router_reply_bytes(&late->reply);
    zmq_msg_t identity;

    if (late->reply.count != 0 && zmq_msg_init_size(&identity, late->to.address.size) == 0) {
        memcpy(zmq_msg_data(&identity), late->to.address.bytes, late->to.address.size);
        if (sherd_unread_add(outlet->unread, late->to.connection, &late->reply) &&
            sherd_router_send(outlet->router, &identity, &late->reply) == 0)
            outlet->counters->bytes_out += bytes;
        else
            outlet->counters->answers_dropped++;
        zmq_msg_close(&identity);
    }
    sherd_router_reply_fini(&late->reply);
}
