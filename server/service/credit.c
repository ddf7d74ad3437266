/* credit.c - how much each session may send (docs/formats.md, "Credit"). */
#include <string.h>

#include "server/service/service_parts.h"

uint64_t sherd_service_take_credit(struct sherd_service *s, uint64_t id)
{
    struct sherd_session *session = sherd_sessions_find(&s->sessions, id);
    size_t used = sherd_wire_credit_of(sherd_router_message_bytes(&s->in));

    if (used > 0) sherd_grants_end(&s->grants, id);
    if (used > 0 && session->granted_ms != 0) {
        session->is_tardy = s->now_ms - session->granted_ms > SHERD_GRANT_TARDY_MS;
        session->granted_ms = 0;
    }
    session->credit_used += used;
    return session->credit_used + s->budget.window;
}

void sherd_service_reserve(struct sherd_service *s, uint64_t id, uint64_t credit)
{
    uint64_t used = sherd_sessions_find(&s->sessions, id)->credit_used;
    struct sherd_grant wanted = {.session = id, .credit = credit, .bytes = credit - used};
    size_t size = zmq_msg_size(&s->in.identity);

    if (credit == 0) {
        sherd_grants_end(&s->grants, id);
        return;
    }
    if (credit <= used || size > sizeof(wanted.identity)) {
        s->counters.bad_request++;
        return;
    }
    memcpy(wanted.identity, zmq_msg_data(&s->in.identity), size);
    wanted.identity_size = (uint8_t)size;
    sherd_grants_ask(&s->grants, &wanted);
}

static bool send_grant(struct sherd_service *s, const struct sherd_grant *grant)
{
    struct sherd_router_reply reply = {0};
    zmq_msg_t identity;
    bool sent;

    if (zmq_msg_init_size(&identity, grant->identity_size) < 0) return false;
    memcpy(zmq_msg_data(&identity), grant->identity, grant->identity_size);
    sent = sherd_service_begin_reply(s, &reply, grant->session, grant->credit) &&
           sherd_router_send(s->tcp.router, &identity, &reply) == 0;
    s->tcp.may_have_messages = true; /* sending may have swallowed the news */
    zmq_msg_close(&identity);
    sherd_router_reply_fini(&reply);
    return sent;
}

void sherd_service_grant(struct sherd_service *s)
{
    const struct sherd_grant *grant;

    while ((grant = sherd_grants_next(&s->grants, s->now_ms)) != NULL) {
        struct sherd_session *session = sherd_sessions_find(&s->sessions, grant->session);

        if (session) session->granted_ms = s->now_ms;
        if (!session || !send_grant(s, grant) || session->is_tardy)
            sherd_grants_end(&s->grants, grant->session);
    }
}
