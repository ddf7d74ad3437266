/* nodes.c - one question to one node, or to the keeper: what tools ask for. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/client_parts.h"
#include "client/clock.h"

static void on_call_done(void *context, const struct sherd_answer *a)
{
    struct sherd_question *q = context;

    q->done = true;
    if (!a) return;
    q->outcome = a->kind == q->want ? SHERD_OK : SHERD_DENIED;
    q->reason = a->reason;
    q->map_version = a->map_version;
    if (q->outcome != SHERD_OK || q->want != SHERD_STATS_ARE) return;
    q->text = malloc(a->body.size + 1);
    if (!q->text) {
        q->outcome = SHERD_NO_MEMORY;
        return;
    }
    if (a->body.size != 0) memcpy(q->text, a->body.data, a->body.size);
    q->text[a->body.size] = '\0';
}

int sherd_client_ask(struct sherd_client *c, uint16_t node, struct sherd_question *q)
{
    const struct sherd_request r = {.kind = q->kind, .body = q->body, .shard_frame = -1};
    uint64_t end_us = sherd_clock_now_us() + c->timeout_ms * UINT64_C(1000), now_us;
    int rc;

    if (sherd_engine_is_polling(c->engine)) return -EDEADLK;
    q->outcome = SHERD_NO_QUORUM;
    while ((now_us = sherd_clock_now_us()) < end_us) {
        rc = sherd_engine_call(c->engine, node, &r, (uint32_t)((end_us - now_us) / 1000 + 1),
                               on_call_done, q);
        if (rc == 0) break;
        if (rc != -ENOTCONN) return rc;
        rc = sherd_engine_poll(c->engine, SHERD_POLL_MS);
        if (rc < 0) return rc;
    }
    if (now_us >= end_us) return 0;
    while (!q->done) {
        rc = sherd_engine_poll(c->engine, -1);
        if (rc < 0) {
            sherd_engine_cancel(c->engine, q);
            return rc;
        }
    }
    return 0;
}

int sherd_node_stats(struct sherd_client *c, uint16_t node, enum sherd_outcome *outcome,
                     char **json)
{
    struct sherd_question w = {.kind = SHERD_STATS, .want = SHERD_STATS_ARE};
    int rc = sherd_client_ask(c, node, &w);

    *json = w.text;
    *outcome = w.outcome;
    return rc;
}

int sherd_node_recover(struct sherd_client *c, uint16_t node, enum sherd_outcome *outcome)
{
    struct sherd_question w = {.kind = SHERD_RECOVER, .want = SHERD_ACK};
    int rc = sherd_client_ask(c, node, &w);

    *outcome = w.outcome;
    return rc;
}

int sherd_accept_loss(struct sherd_client *c, enum sherd_outcome *outcome)
{
    struct sherd_question w = {.kind = SHERD_ACCEPT_LOSS, .want = SHERD_ACK};
    int rc = sherd_client_ask(c, SHERD_KEEPER, &w);

    *outcome = w.outcome;
    return rc;
}
