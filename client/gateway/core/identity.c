#include "client/gateway/core/identity.h"

#include <stdlib.h>

enum { LOOK_MS = 5 };

/* It lives in an empty reply, which keeps its connection paused. */
struct waiter {
    struct gateway_reply *reply;
    uint64_t ticket;
    STAILQ_ENTRY(waiter) link;
};

struct gateway_sign_ins {
    struct gateway_task task;
    struct gateway *gateway;
    STAILQ_HEAD(, waiter) waiters; /* in the order of their tickets */
};

static int turn(struct gateway_task *task)
{
    struct gateway_sign_ins *sign_ins = (struct gateway_sign_ins *)task;
    struct waiter *waiter;

    while ((waiter = STAILQ_FIRST(&sign_ins->waiters)) != NULL) {
        if (!gateway_users_is_refreshed(sign_ins->gateway, waiter->ticket)) return LOOK_MS;
        STAILQ_REMOVE_HEAD(&sign_ins->waiters, link);
        gateway_reply_end(waiter->reply);
    }
    return -1;
}

struct gateway_sign_ins *gateway_sign_ins_new(struct gateway_loop *loop)
{
    struct gateway_sign_ins *sign_ins = calloc(1, sizeof(*sign_ins));

    if (!sign_ins) return NULL;
    sign_ins->task.turn = turn;
    sign_ins->gateway = gateway_loop_gateway(loop);
    STAILQ_INIT(&sign_ins->waiters);
    gateway_loop_add_task(loop, &sign_ins->task);
    return sign_ins;
}

void gateway_sign_ins_free(struct gateway_sign_ins *sign_ins) { free(sign_ins); }

static bool begin_waiting(struct gateway_sign_ins *sign_ins, struct gateway_connection *c)
{
    struct gateway_reply *reply = gateway_reply_new(c, sizeof(struct waiter));

    if (!reply) return false;

    struct waiter *waiter = gateway_reply_request(reply);
    waiter->reply = reply;
    waiter->ticket = gateway_users_refresh(sign_ins->gateway);
    /* This task may have had its turn, so the loop must not go to sleep before the next. */
    if (STAILQ_EMPTY(&sign_ins->waiters)) gateway_loop_wake(gateway_connection_thread(c)->loop);
    STAILQ_INSERT_TAIL(&sign_ins->waiters, waiter, link);
    gateway_connection_pause(c);
    return true;
}

enum gateway_sign_in gateway_identity_sign_in(struct gateway_sign_ins *sign_ins,
                                              struct gateway_connection *c,
                                              struct gateway_identity *identity,
                                              struct sherd_bytes name, struct sherd_bytes password)
{
    bool is_known = gateway_users_try(sign_ins->gateway, name, password, &identity->login);

    identity->has_waited = !is_known && !identity->has_waited && begin_waiting(sign_ins, c);
    if (identity->has_waited) return GATEWAY_SIGN_IN_WAITS;
    if (is_known) {
        identity->requests = 0;
        gateway_connection_admit(c);
        return GATEWAY_SIGN_IN_DONE;
    }
    if (!gateway_users_are_current(sign_ins->gateway->users)) {
        gateway_connection_end(c); /* or the requests behind it would be refused as anonymous */
        return GATEWAY_SIGN_IN_UNAVAILABLE;
    }
    /* The name is not logged, because it may be a password that was typed in the wrong place. */
    gateway_users_note_refusal(sign_ins->gateway, "its user name or password is wrong");
    return GATEWAY_SIGN_IN_WRONG;
}

const char *gateway_identity_limit(struct gateway *gateway, struct gateway_identity *identity,
                                   size_t size, bool is_complete)
{
    const char *why = NULL;

    if (gateway_users_has_role(gateway, &identity->login, SHERD_ROLE_READER)) return NULL;
    if (size > GATEWAY_ANONYMOUS_REQUEST_BYTES_MAX)
        why = "request too large: the limit is 4 KiB until the client has signed in";
    else if (is_complete && !identity->has_waited &&
             ++identity->requests > GATEWAY_ANONYMOUS_REQUESTS_MAX)
        why = "too many requests: the limit is 64 until the client has signed in";
    if (why) gateway_users_note_refusal(gateway, why);
    return why;
}
