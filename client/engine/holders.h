/* holders.h - sends one request to all reachable holders of its key, and counts their answers.
 *
 * There is no quorum and no retry, so this is for requests whose loss does no lasting harm. */
#ifndef SHERD_CLIENT_ENGINE_HOLDERS_H
#define SHERD_CLIENT_ENGINE_HOLDERS_H

#include "client/engine/engine.h"

/* The owner sets the first group of members, and zeroes the rest. To let go of a call that is under
 * way, pass it to sherd_engine_cancel(). */
struct sherd_holders_call {
    void (*done)(void *context); /* called from a poll when no answer is outstanding any more */
    void *context;

    uint8_t waiting; /* not 0 while it is under way */
    uint8_t holders; /* also those that were not asked */
    uint8_t acks;
    uint8_t locked; /* answers that were NACK(locked) */
};

/* The request's key is as nodes know it, and its epoch and slot are filled in. `call` may be NULL
 * if the answers do not matter. Returns false if nobody could be asked; `done` is then not called.
 */
bool sherd_holders_ask(struct sherd_engine *e, const struct sherd_request *request,
                       struct sherd_holders_call *call);

#endif
