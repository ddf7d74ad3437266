/* caller.h - what the engine's callers and its modules both need: the types of callbacks, and the
 * results of an operation. It lets the modules do without engine.h, which lies above them. */
#ifndef SHERD_CLIENT_ENGINE_CALLER_H
#define SHERD_CLIENT_ENGINE_CALLER_H

#include <sherd/sherd.h>

#include "coord/wire/message.h"

enum { SHERD_NAMESPACE_US = 500000 }; /* how long a namespace that no map has is looked for */

/* See sherd_engine_call() and sherd_engine_on_push(). */
typedef void sherd_call_done(void *context, const struct sherd_answer *answer);
typedef void sherd_push_handler(void *context, uint16_t from, const struct sherd_request *request);

/* OK: COMMITTED; NOT_FOUND: ABORTED, or all that it wrote is known to be committed; LOST: nobody
 * will ever know; others: not decided, or nobody could be asked. `tag` is what was given. */
typedef void sherd_resolve_handler(void *context, uint64_t tag, enum sherd_outcome outcome);

/* Zeroes what an operation gives back, but its outcome; frees nothing. */
void sherd_op_clear_results(struct sherd_op *op);

/* Makes this the result of an INCREMENT, as a number and as text. */
void sherd_op_fill_number(struct sherd_op *op, int64_t number);

#endif
