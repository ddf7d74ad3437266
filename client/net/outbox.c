#include "client/net/outbox.h"

#include <errno.h>
#include <stdlib.h>

#include "client/net/call_ids.h"

enum { RESERVE_AGAIN_US = 250000 }; /* it, or the grant, may have been lost */

struct sherd_held {
    struct sherd_batch batch;
    struct sherd_held *next;
};

static uint64_t credit_for(const struct sherd_outbox *o, const struct sherd_batch *batch)
{
    return o->used + sherd_wire_credit_of(sherd_batch_bytes(batch));
}

static bool may_leave(const struct sherd_outbox *o, const struct sherd_batch *batch)
{
    return o->credit == 0 || credit_for(o, batch) <= o->credit;
}

static int send_now(struct sherd_outbox *o, const struct sherd_route *route,
                    struct sherd_envelope *e, struct sherd_batch *batch)
{
    uint64_t used = credit_for(o, batch);
    int rc;

    e->number = ++o->number;
    rc = sherd_batch_send(batch, route, e);
    if (rc == 0) o->used = used;
    return rc;
}

int sherd_outbox_put(struct sherd_outbox *o, const struct sherd_route *route,
                     struct sherd_envelope *e, struct sherd_batch *batch)
{
    struct sherd_held *held;

    if (!o->first && may_leave(o, batch)) return send_now(o, route, e, batch);
    held = calloc(1, sizeof(*held));
    if (!held) {
        sherd_batch_clear(batch);
        return -ENOMEM;
    }
    sherd_batch_move(&held->batch, batch);
    if (o->first)
        o->last->next = held;
    else
        o->first = held;
    o->last = held;
    return 0;
}

static void drop_first(struct sherd_outbox *o)
{
    struct sherd_held *held = o->first;

    o->first = held->next;
    o->reserve_us = 0;
    o->has_withdrawn = false;
    sherd_batch_fini(&held->batch);
    free(held);
}

/* It has an id for the node to say so if it does not know the session. */
static int reserve(struct sherd_outbox *o, const struct sherd_route *route,
                   struct sherd_envelope *e, uint64_t credit)
{
    struct sherd_request r = {
        .kind = SHERD_RESERVE, .id = SHERD_ID_RESERVE, .since = credit, .shard_frame = -1};
    struct sherd_batch batch = {0};
    int rc = sherd_batch_add(&batch, &r, NULL);

    if (rc == 0) rc = send_now(o, route, e, &batch);
    sherd_batch_fini(&batch);
    return rc;
}

int sherd_outbox_advance(struct sherd_outbox *o, const struct sherd_route *route,
                         struct sherd_envelope *e, uint64_t now_us)
{
    while (o->first && may_leave(o, &o->first->batch)) {
        int rc = send_now(o, route, e, &o->first->batch);

        drop_first(o);
        if (rc < 0) return rc;
    }
    if (!o->first || now_us < o->reserve_us) return 0;
    o->reserve_us = now_us + RESERVE_AGAIN_US;
    return reserve(o, route, e, credit_for(o, &o->first->batch));
}

void sherd_outbox_withdraw(struct sherd_outbox *o, const struct sherd_route *route,
                           struct sherd_envelope *e)
{
    if (o->has_withdrawn) return;
    o->has_withdrawn = true;
    o->reserve_us = 0;
    reserve(o, route, e, 0); /* if that is lost, the grant ends by itself */
}

void sherd_outbox_reset(struct sherd_outbox *o)
{
    while (o->first)
        drop_first(o);
    *o = (struct sherd_outbox){0};
}
