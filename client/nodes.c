/* nodes.c - questions to nodes, or to the keeper: what tools ask for. */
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

/* Sends those whose node is connected by now. Returns how many are left, or negative errno. */
static int send_unsent(struct sherd_client *c, struct sherd_question *list, size_t count,
                       uint32_t timeout_ms)
{
    int left = 0;

    for (struct sherd_question *q = list; q < list + count; q++) {
        const struct sherd_request r = {.kind = q->kind, .body = q->body, .shard_frame = -1};
        int rc;

        if (q->is_sent) continue;
        rc = sherd_engine_call(c->engine, q->node, &r, timeout_ms, on_call_done, q);
        if (rc < 0 && rc != -ENOTCONN) return rc;
        q->is_sent = rc == 0;
        left += !q->is_sent;
    }
    return left;
}

/* Waits for the connections; each question has what is left of the time for its answer. */
static int send_all(struct sherd_client *c, struct sherd_question *list, size_t count)
{
    uint64_t end_us = sherd_clock_now_us() + c->timeout_ms * UINT64_C(1000), now_us;

    while ((now_us = sherd_clock_now_us()) < end_us) {
        int rc = send_unsent(c, list, count, (uint32_t)((end_us - now_us) / 1000 + 1));

        if (rc <= 0) return rc;
        rc = sherd_engine_poll(c->engine, SHERD_POLL_MS);
        if (rc < 0) return rc;
    }
    return 0;
}

int sherd_client_ask(struct sherd_client *c, struct sherd_question *list, size_t count)
{
    int rc;

    if (sherd_engine_is_polling(c->engine)) return -EDEADLK;
    for (size_t i = 0; i < count; i++)
        list[i].outcome = SHERD_NO_QUORUM;
    rc = send_all(c, list, count);
    for (struct sherd_question *q = list; q < list + count; q++) {
        while (rc >= 0 && q->is_sent && !q->done)
            rc = sherd_engine_poll(c->engine, -1);
        if (rc < 0) sherd_engine_cancel(c->engine, q);
    }
    return rc < 0 ? rc : 0;
}

static struct sherd_question stats_of(uint16_t node)
{
    return (struct sherd_question){.node = node, .kind = SHERD_STATS, .want = SHERD_STATS_ARE};
}

int sherd_node_stats(struct sherd_client *c, uint16_t node, enum sherd_outcome *outcome,
                     char **json)
{
    struct sherd_question w = stats_of(node);
    int rc = sherd_client_ask(c, &w, 1);

    *json = w.text;
    *outcome = w.outcome;
    return rc;
}

int sherd_node_stats_all(struct sherd_client *c, struct sherd_node_report *reports, size_t count)
{
    struct sherd_question *list = calloc(count + 1, sizeof(*list)); /* never 0 bytes */
    int rc;

    if (!list) return -ENOMEM;
    for (size_t i = 0; i < count; i++)
        list[i] = stats_of(reports[i].node);
    rc = sherd_client_ask(c, list, count);
    for (size_t i = 0; i < count; i++) {
        if (rc < 0) {
            free(list[i].text);
            continue;
        }
        reports[i].outcome = list[i].outcome;
        reports[i].json = list[i].text;
    }
    free(list);
    return rc;
}

int sherd_node_recover(struct sherd_client *c, uint16_t node, enum sherd_outcome *outcome)
{
    struct sherd_question w = {.node = node, .kind = SHERD_RECOVER, .want = SHERD_ACK};
    int rc = sherd_client_ask(c, &w, 1);

    *outcome = w.outcome;
    return rc;
}

int sherd_accept_loss(struct sherd_client *c, enum sherd_outcome *outcome)
{
    struct sherd_question w = {.node = SHERD_KEEPER, .kind = SHERD_ACCEPT_LOSS, .want = SHERD_ACK};
    int rc = sherd_client_ask(c, &w, 1);

    *outcome = w.outcome;
    return rc;
}
