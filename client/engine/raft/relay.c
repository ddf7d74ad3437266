#include "client/engine/raft/relay.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/engine/maps.h"
#include "client/engine/refused.h"

enum {
    READ_PATIENCE_MS = 1000, /* with one node; it grows with each attempt */
    PAUSE_STEP_US = 5000,
    PAUSE_MAX_US = 100000,
    WRITE_MARGIN_US = 100000,
};

static bool is_write(const struct sherd_exchange *x)
{
    return x->origin ? x->origin->operation == SHERD_ORIGIN_WRITE
                     : sherd_raft_is_write(x->request.operation);
}

/* Only the member of the exchange's kind is used. */
struct result {
    struct sherd_raft_result raft;
    struct sherd_origin_result origin;
};

static void finish(struct sherd_exchange *x, struct result *result, enum sherd_outcome outcome)
{
    result->raft.outcome = result->origin.outcome = outcome;
    x->relay = NULL;
    if (x->origin)
        x->origin_done(x->context, &result->origin);
    else
        x->done(x->context, &result->raft);
}

static void fail(struct sherd_exchange *x, enum sherd_outcome outcome)
{
    finish(x, &(struct result){0}, outcome);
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
    if (x->origin)
        x->agents_left++;
    else if (x->relay->node == x->node)
        x->relay->node++;
}

/* Returns UNCERTAIN if the answer does not say whether the request was executed. */
static enum sherd_outcome read_answer(const struct sherd_exchange *x, const struct sherd_answer *a,
                                      struct result *out)
{
    if (!a) return SHERD_UNCERTAIN;
    if (a->kind == SHERD_RESULT) {
        if (x->origin && sherd_origin_result_decode(a->body, &out->origin) == 0)
            return out->origin.outcome;
        if (!x->origin && sherd_raft_result_decode(a->body, &out->raft) == 0)
            return out->raft.outcome;
        *out = (struct result){0};
    }
    if (sherd_answer_is_denied(a)) return SHERD_DENIED;
    if (a->kind == SHERD_NACK && a->reason == SHERD_REASON_BAD) return SHERD_BAD_ARGUMENT;
    return a->kind == SHERD_NACK || a->kind == SHERD_STALE ? SHERD_NO_QUORUM : SHERD_UNCERTAIN;
}

static int call(struct sherd_exchange *x, struct sherd_origin_request *origin);

static void confirm(struct sherd_exchange *x)
{
    struct sherd_origin_request request = {.operation = SHERD_ORIGIN_CONFIRM};

    if (!sherd_relay_may_repeat(x) || call(x, &request) < 0) try_later(x, SHERD_TIMEOUT);
}

static void on_answer(void *context, const struct sherd_answer *a)
{
    struct sherd_exchange *x = context;
    struct result result = {0};
    enum sherd_outcome outcome = read_answer(x, a, &result);
    bool was_not_done = outcome == SHERD_NO_QUORUM || outcome == SHERD_NO_NAMESPACE;
    bool is_unknown = outcome == SHERD_UNCERTAIN;

    if (result.origin.needs_confirmation) {
        confirm(x);
        return;
    }
    if (was_not_done || is_unknown) leave_node(x);
    /* Either the node's map is behind, or ours is. */
    if (outcome == SHERD_NO_NAMESPACE) sherd_current_map_ask(x->relay->current, NULL, 0);
    if (was_not_done || (is_unknown && !is_write(x)))
        try_later(x, SHERD_NO_QUORUM);
    else
        finish(x, &result, outcome);
}

static bool choose_agent(struct sherd_exchange *x)
{
    const struct sherd_map *map = x->relay->current->map;
    const struct sherd_partition *p = sherd_map_find(map, x->key, sherd_maps_hash_key(map, x->key));
    uint16_t reachable[SHERD_SLOTS_MAX], count = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint16_t node = p->node[sherd_slots_first(rest)];

        if (sherd_identity_is_reachable(x->relay->identity, node)) reachable[count++] = node;
    }
    if (count != 0) x->node = reachable[x->agents_left % count];
    return count != 0;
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

/* A write gets all the time that is left, because nothing else can be tried after it, and so does
 * a fetch, because an origin may be slow. The node is told of less, so that its word that nothing
 * was done still arrives in time. */
static int call(struct sherd_exchange *x, struct sherd_origin_request *origin)
{
    uint32_t wait_ms = sherd_clock_ms_until(x->deadline_us);
    struct sherd_request r = {
        .kind = origin ? SHERD_ORIGIN : SHERD_RAFT, .key = x->key, .shard_frame = -1};
    size_t size =
        origin ? sherd_origin_request_bytes(origin) : sherd_raft_request_bytes(&x->request);
    uint8_t *body = malloc(size);
    int rc;

    if (!body) return -ENOMEM;
    if (origin) {
        origin->timeout_ms = wait_ms - wait_ms / 8;
        origin->sent_ms = x->relay->peers->wall_ms;
        sherd_origin_request_encode(origin, body);
    } else {
        if (!is_write(x)) wait_ms = MIN(wait_ms, READ_PATIENCE_MS * (x->attempts + 1U));
        x->request.timeout_ms = wait_ms - wait_ms / 4;
        x->request.sent_ms = x->relay->peers->wall_ms;
        sherd_raft_request_encode(&x->request, body);
        x->node = x->relay->node;
    }
    r.body = (struct sherd_bytes){body, size};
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
    rc = (x->origin ? choose_agent(x) : choose_node(x->relay)) ? call(x, x->origin) : -ENOTCONN;
    if (rc == -ENOTCONN) leave_node(x);
    if (rc < 0) try_later(x, rc == -ENOMEM ? SHERD_NO_MEMORY : SHERD_NO_QUORUM);
}

/* A write that is sent at the last moment would be UNCERTAIN for no better reason. */
bool sherd_relay_may_repeat(const struct sherd_exchange *x)
{
    uint64_t margin_us = is_write(x) ? WRITE_MARGIN_US : 0;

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
    x->attempts = x->agents_left = 0;
    attempt(x);
}

void sherd_relay_cancel(struct sherd_exchange *x)
{
    if (!x->relay) return;
    sherd_alarms_cancel(x->relay->alarms, &x->pause);
    sherd_calls_cancel(x->relay->calls, x);
    x->relay = NULL;
}
