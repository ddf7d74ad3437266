#include "client/engine/raft/relay.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/engine/refused.h"

enum {
    READ_PATIENCE_MS = 1000, /* with one node; it grows with each attempt */
    PAUSE_STEP_US = 5000,
    PAUSE_MAX_US = 100000,
    WRITE_MARGIN_US = 100000,
};

static void finish(struct sherd_exchange *x, const struct sherd_raft_result *result)
{
    x->relay = NULL;
    x->done(x->context, result);
}

static void fail(struct sherd_exchange *x, enum sherd_outcome outcome)
{
    finish(x, &(struct sherd_raft_result){.outcome = outcome});
}

/* The first failure is followed by another attempt at once, and later ones by growing pauses. */
static void try_later(struct sherd_exchange *x, enum sherd_outcome failure)
{
    uint64_t pause_us = MIN((uint64_t)x->attempts * PAUSE_STEP_US, PAUSE_MAX_US);

    x->failure = failure;
    if (x->attempts < UINT16_MAX) x->attempts++;
    sherd_alarms_set(x->relay->alarms, &x->pause,
                     MIN(x->relay->peers->now_us + pause_us, x->deadline_us));
}

/* Other exchanges may have left the node already. */
static void leave_node(struct sherd_exchange *x)
{
    if (x->relay->node == x->node) x->relay->node++;
}

/* Returns UNCERTAIN if the answer does not say whether the request was executed. */
static struct sherd_raft_result result_of(const struct sherd_answer *a)
{
    struct sherd_raft_result result;
    enum sherd_outcome outcome = SHERD_UNCERTAIN;

    if (!a) return (struct sherd_raft_result){.outcome = outcome};
    if (a->kind == SHERD_RESULT && sherd_raft_result_decode(a->body, &result) == 0) return result;
    if (sherd_answer_is_denied(a))
        outcome = SHERD_DENIED;
    else if (a->kind == SHERD_NACK && a->reason == SHERD_REASON_BAD)
        outcome = SHERD_BAD_ARGUMENT;
    else if (a->kind == SHERD_NACK || a->kind == SHERD_STALE)
        outcome = SHERD_NO_QUORUM;
    return (struct sherd_raft_result){.outcome = outcome};
}

static void on_answer(void *context, const struct sherd_answer *a)
{
    struct sherd_exchange *x = context;
    struct sherd_raft_result result = result_of(a);
    bool was_not_done = result.outcome == SHERD_NO_QUORUM || result.outcome == SHERD_NO_NAMESPACE;
    bool is_unknown = result.outcome == SHERD_UNCERTAIN;

    if (was_not_done || is_unknown) leave_node(x);
    /* Either the node's map is behind, or ours is. */
    if (result.outcome == SHERD_NO_NAMESPACE) sherd_current_map_ask(x->relay->current, NULL, 0);
    if (was_not_done || (is_unknown && !sherd_raft_is_write(x->request.operation)))
        try_later(x, SHERD_NO_QUORUM);
    else
        finish(x, &result);
}

static bool choose_node(struct sherd_relay *relay)
{
    uint16_t count = relay->current->map->node_count;

    for (uint16_t i = 0; i < count; i++) {
        uint16_t node = (uint16_t)((relay->node + i) % count);

        if (!sherd_identity_is_reachable(relay->identity, node)) continue;
        relay->node = node;
        return true;
    }
    return false;
}

/* A write gets all the time that is left, because nothing else can be tried after it. The node is
 * told of less, so that its word that nothing was done still arrives in time. */
static int call(struct sherd_exchange *x)
{
    uint32_t left_ms = sherd_clock_ms_until(x->deadline_us);
    bool is_write = sherd_raft_is_write(x->request.operation);
    uint32_t wait_ms = is_write ? left_ms : MIN(left_ms, READ_PATIENCE_MS * (x->attempts + 1U));
    struct sherd_request r = {.kind = SHERD_RAFT, .key = x->key, .shard_frame = -1};
    size_t size = sherd_raft_request_bytes(&x->request);
    uint8_t *body = malloc(size);
    int rc;

    if (!body) return -ENOMEM;
    x->request.timeout_ms = wait_ms - wait_ms / 4;
    sherd_raft_request_encode(&x->request, body);
    r.body = (struct sherd_bytes){body, size};
    x->node = x->relay->node;
    rc = sherd_calls_make(x->relay->calls, x->node, &r, wait_ms, on_answer, x);
    free(body);
    return rc;
}

/* Never calls `done`. */
static void attempt(struct sherd_exchange *x)
{
    int rc;

    if (sherd_clock_now_us() >= x->deadline_us) {
        try_later(x, x->failure);
        return;
    }
    rc = choose_node(x->relay) ? call(x) : -ENOTCONN;
    if (rc == -ENOTCONN) leave_node(x);
    if (rc < 0) try_later(x, rc == -ENOMEM ? SHERD_NO_MEMORY : SHERD_NO_QUORUM);
}

/* A write that is sent at the last moment would be UNCERTAIN for no better reason. */
bool sherd_relay_may_repeat(const struct sherd_exchange *x)
{
    uint64_t margin_us = sherd_raft_is_write(x->request.operation) ? WRITE_MARGIN_US : 0;

    return sherd_clock_now_us() + margin_us < x->deadline_us;
}

static void on_pause_over(void *context)
{
    struct sherd_exchange *x = context;
    const struct sherd_relay *relay = x->relay;
    enum sherd_outcome refusal = sherd_refused_by_cluster(relay->peers);

    if (refusal != SHERD_OK)
        fail(x, refusal);
    else if (!sherd_namespaces_of_key(&relay->current->map->namespaces, x->key))
        fail(x, SHERD_NO_NAMESPACE);
    else if (!sherd_relay_may_repeat(x))
        fail(x, x->failure);
    else
        attempt(x);
}

void sherd_relay_send(struct sherd_relay *relay, struct sherd_exchange *x)
{
    x->relay = relay;
    x->pause = (struct sherd_alarm){.ring = on_pause_over, .context = x};
    x->failure = SHERD_TIMEOUT;
    x->attempts = 0;
    attempt(x);
}

void sherd_relay_cancel(struct sherd_exchange *x)
{
    if (!x->relay) return;
    sherd_alarms_cancel(x->relay->alarms, &x->pause);
    sherd_calls_cancel(x->relay->calls, x);
    x->relay = NULL;
}
