#include "server/service/credit.h"

#include <string.h>

uint64_t sherd_credit_take(struct sherd_credit *c, uint64_t id,
                           const struct sherd_router_message *in)
{
    struct sherd_session *session = sherd_sessions_find(c->sessions, id);
    size_t used = sherd_wire_credit_of(sherd_router_message_bytes(in));

    if (used > 0) sherd_grants_end(&c->grants, id);
    if (used > 0 && session->granted_ms != 0) {
        session->is_tardy = c->clock->now_ms - session->granted_ms > SHERD_GRANT_TARDY_MS;
        session->granted_ms = 0;
    }
    session->credit_used += used;
    return session->credit_used + c->window;
}

void sherd_credit_reserve(struct sherd_credit *c, uint64_t id, uint64_t credit, bool may_write,
                          struct sherd_router_message *in)
{
    uint64_t used = sherd_sessions_find(c->sessions, id)->credit_used;
    struct sherd_grant wanted = {.session = id, .credit = credit, .bytes = credit - used};
    size_t size = zmq_msg_size(&in->identity);

    if (credit == 0) {
        sherd_grants_end(&c->grants, id);
        return;
    }
    if (credit <= used || size > sizeof(wanted.identity)) {
        c->counters->bad_request++;
        return;
    }
    /* A reader sends no shards, so its grant sets nothing aside and keeps no writer waiting. */
    if (!may_write) wanted.bytes = 0;
    memcpy(wanted.identity, zmq_msg_data(&in->identity), size);
    wanted.identity_size = (uint8_t)size;
    sherd_grants_ask(&c->grants, &wanted);
}

static bool send_grant(struct sherd_credit *c, void *router, const struct sherd_grant *grant)
{
    struct sherd_router_reply reply = {0};
    zmq_msg_t identity;
    bool sent;

    if (zmq_msg_init_size(&identity, grant->identity_size) < 0) return false;
    memcpy(zmq_msg_data(&identity), grant->identity, grant->identity_size);
    sent = sherd_replies_begin(c->replies, &reply, grant->session, grant->credit) &&
           sherd_router_send(router, &identity, &reply) == 0;
    zmq_msg_close(&identity);
    sherd_router_reply_fini(&reply);
    return sent;
}

bool sherd_credit_grant(struct sherd_credit *c, void *router)
{
    const struct sherd_grant *grant;
    bool has_sent = false;

    while ((grant = sherd_grants_next(&c->grants, c->clock->now_ms)) != NULL) {
        struct sherd_session *session = sherd_sessions_find(c->sessions, grant->session);

        if (session) {
            session->granted_ms = c->clock->now_ms;
            has_sent = true;
        }
        if (!session || !send_grant(c, router, grant) || session->is_tardy)
            sherd_grants_end(&c->grants, grant->session);
    }
    return has_sent;
}
