#include "client/engine/calls.h"

#include <errno.h>
#include <stdlib.h>

#include "client/base/clock.h"
#include "client/net/call_ids.h"

struct sherd_call {
    struct sherd_timer timer;
    struct sherd_call *next; /* free, or failed */
    uint32_t index, generation;
    bool active, failed;
    const struct sherd_peer *peer;
    sherd_call_done *done;
    void *context;
};

static struct sherd_call *take_call(struct sherd_calls *calls)
{
    struct sherd_call *call = calls->first_free;

    if (call) {
        calls->first_free = call->next;
    } else {
        if (calls->count == SHERD_CALLS_MAX) return NULL;
        if (calls->count == calls->capacity) {
            uint32_t capacity = calls->capacity ? calls->capacity * 2 : 16;
            struct sherd_call **list =
                reallocarray(calls->list, capacity, sizeof(struct sherd_call *));
            if (!list) return NULL;
            calls->list = list;
            calls->capacity = capacity;
        }
        call = calloc(1, sizeof(*call));
        if (!call) return NULL;
        call->index = calls->count;
        call->timer.kind = SHERD_TIMER_CALL;
        calls->list[calls->count++] = call;
    }
    call->generation = (call->generation + 1) & SHERD_ID_GENERATION_MASK;
    call->active = true;
    calls->active++;
    return call;
}

static void release_call(struct sherd_calls *calls, struct sherd_call *call)
{
    sherd_timers_cancel(calls->timers, &call->timer);
    call->active = call->failed = false;
    call->next = calls->first_free;
    calls->first_free = call;
    calls->active--;
}

static uint64_t id_of_call(const struct sherd_call *call)
{
    return SHERD_ID_CALL | (uint64_t)call->generation << 16 | call->index;
}

static struct sherd_call *call_of(const struct sherd_calls *calls, uint64_t id)
{
    uint32_t index = (uint32_t)id & UINT16_MAX;
    struct sherd_call *call = index < calls->count ? calls->list[index] : NULL;

    return call && call->active && !call->failed && id_of_call(call) == id ? call : NULL;
}

static void end_call(struct sherd_calls *calls, struct sherd_call *call,
                     const struct sherd_answer *a)
{
    sherd_call_done *done = call->done;
    void *context = call->context;

    release_call(calls, call);
    calls->has_ended = true;
    if (done) done(context, a);
}

/* Told of at the end of the turn: the failure may come up while the call is being made. */
static void fail_call(struct sherd_calls *calls, struct sherd_call *call)
{
    call->failed = true;
    call->next = calls->first_failed;
    calls->first_failed = call;
}

void sherd_calls_end_failed(struct sherd_calls *calls)
{
    while (calls->first_failed) {
        struct sherd_call *call = calls->first_failed;
        calls->first_failed = call->next;
        end_call(calls, call, NULL);
    }
}

void sherd_calls_timer(struct sherd_calls *calls, struct sherd_timer *timer)
{
    struct sherd_call *call =
        (struct sherd_call *)(void *)((char *)timer - offsetof(struct sherd_call, timer));

    if (!call->failed) end_call(calls, call, NULL);
}

void sherd_calls_fini(struct sherd_calls *calls)
{
    for (uint32_t i = 0; i < calls->count; i++)
        free(calls->list[i]);
    free(calls->list);
}

/* Only a map says which node a seed is. In a client, one that has none either is taken for the node
 * of its place: else tools could not tell a server that waits for its keeper from one that is down.
 * A server's seeds lack itself, so their places say nothing. */
static struct sherd_peer *callee(struct sherd_calls *calls, uint16_t node)
{
    bool goes_by_place =
        !calls->current->map && calls->connector->self_node < 0 && node < calls->peers->count;

    if (goes_by_place && calls->peers->list[node]->lacks_map) return calls->peers->list[node];
    return sherd_peers_of(calls->peers, node);
}

int sherd_calls_make(struct sherd_calls *calls, uint16_t node, const struct sherd_request *request,
                     uint32_t timeout_ms, sherd_call_done *done, void *context)
{
    struct sherd_peer *p;
    struct sherd_request r = *request;
    struct sherd_call *call;
    int rc;

    if (node == SHERD_KEEPER) sherd_connector_need_keeper(calls->connector, timeout_ms);
    p = callee(calls, node);
    if (!p || p->state != SHERD_PEER_READY) return -ENOTCONN;
    if (sherd_message_is_for_keys(r.kind) && sherd_identity_ignores(calls->identity, p))
        return -ENOTCONN;
    call = take_call(calls);
    if (!call) return -ENOMEM;
    call->peer = NULL; /* not sent yet: a connection that breaks meanwhile does not fail it */
    call->done = done;
    call->context = context;
    r.id = id_of_call(call);
    rc = sherd_peer_add(calls->peers, p, &r, NULL);
    if (rc < 0) {
        release_call(calls, call);
        return rc == -EAGAIN ? -ENOTCONN : rc;
    }
    call->peer = p;
    if (!call->failed)
        sherd_timers_set(calls->timers, &call->timer,
                         sherd_clock_now_us() + timeout_ms * UINT64_C(1000));
    return 0;
}

void sherd_calls_cancel(struct sherd_calls *calls, const void *context)
{
    for (uint32_t i = 0; i < calls->count; i++)
        if (calls->list[i]->active && calls->list[i]->context == context)
            calls->list[i]->done = NULL;
}

void sherd_calls_answer(struct sherd_calls *calls, struct sherd_peer *p,
                        const struct sherd_answer *a)
{
    struct sherd_call *call = call_of(calls, a->id);
    bool is_of_keys = a->kind == SHERD_PAGE || a->kind == SHERD_STATE;

    if (!call)
        calls->peers->stats->late_answers++;
    else if (call->peer != p)
        calls->peers->stats->bad_messages++;
    else
        end_call(calls, call, is_of_keys && sherd_identity_ignores(calls->identity, p) ? NULL : a);
}

void sherd_calls_note_unsent(struct sherd_calls *calls, uint64_t id)
{
    struct sherd_call *call = call_of(calls, id);

    if (call) fail_call(calls, call);
}

void sherd_calls_note_gone(struct sherd_calls *calls, const struct sherd_peer *p)
{
    for (uint32_t i = 0; i < calls->count; i++)
        if (calls->list[i]->active && !calls->list[i]->failed && calls->list[i]->peer == p)
            fail_call(calls, calls->list[i]);
}

void sherd_calls_note_ignored(struct sherd_calls *calls, const struct sherd_peer *p)
{
    const struct sherd_answer stale = {.kind = SHERD_STALE, .reason = SHERD_REASON_SESSION};

    for (uint32_t i = 0, count = calls->count; i < count; i++)
        if (calls->list[i]->active && !calls->list[i]->failed && calls->list[i]->peer == p)
            end_call(calls, calls->list[i], &stale);
}
