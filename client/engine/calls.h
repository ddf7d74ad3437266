/* calls.h - single requests to single nodes, outside any operation (see sherd_engine_call()).
 *
 * Each call ends exactly once: with its answer, or without one when its time is over or its
 * connection is lost. Its `done` is never called while the call is being made. */
#ifndef SHERD_CLIENT_ENGINE_CALLS_H
#define SHERD_CLIENT_ENGINE_CALLS_H

#include "client/base/timers.h"
#include "client/engine/caller.h"
#include "client/engine/cluster/connector.h"
#include "client/engine/cluster/identity.h"

enum {
    SHERD_CALLS_MAX = 4096,
    SHERD_TIMER_CALL = 2, /* the kind of a call's timer */
};

struct sherd_call;

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_calls {
    struct sherd_peers *peers;
    struct sherd_timers *timers; /* with room for SHERD_CALLS_MAX */
    const struct sherd_current_map *current;
    struct sherd_connector *connector;
    struct sherd_identity *identity;

    struct sherd_call **list;
    uint32_t count, capacity;
    struct sherd_call *first_free, *first_failed;
    size_t active;
    bool has_ended; /* some call has, since the owner last cleared this */
};

/* Frees all calls, and calls nobody. */
void sherd_calls_fini(struct sherd_calls *calls);

/* See sherd_engine_call() and sherd_engine_cancel(). */
int sherd_calls_make(struct sherd_calls *calls, uint16_t node, const struct sherd_request *request,
                     uint32_t timeout_ms, sherd_call_done *done, void *context);
void sherd_calls_cancel(struct sherd_calls *calls, const void *context);

/* Ends the call that an answer or a due timer belongs to. */
void sherd_calls_answer(struct sherd_calls *calls, struct sherd_peer *p,
                        const struct sherd_answer *a);
void sherd_calls_timer(struct sherd_calls *calls, struct sherd_timer *timer);

/* Marks calls as failed: one whose request never left, or all to a peer whose session has ended. */
void sherd_calls_note_unsent(struct sherd_calls *calls, uint64_t id);
void sherd_calls_note_gone(struct sherd_calls *calls, const struct sherd_peer *p);

/* Ends the calls that were marked as failed. Call it at the end of each turn. */
void sherd_calls_end_failed(struct sherd_calls *calls);

/* The server has done nothing with its calls, so they end with STALE(SESSION), upon which their
 * callers ask again. */
void sherd_calls_note_ignored(struct sherd_calls *calls, const struct sherd_peer *p);

#endif
