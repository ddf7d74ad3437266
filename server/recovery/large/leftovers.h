/* leftovers.h - takes away the chunks of large values that are no more (PROTOCOL 8).
 *
 * This is the slow way, for what a writer that died has left. reclaim.h is the usual one.
 *
 * The service lists chunks whose stamp has passed. One that has no claim, and whose value is not
 * the one under the owner's key now, may only go when it can never become that: so what may still
 * be under way is shut out first. Part of the sweep, on the background thread. */
#ifndef SHERD_SERVER_RECOVERY_LARGE_LEFTOVERS_H
#define SHERD_SERVER_RECOVERY_LARGE_LEFTOVERS_H

#include "server/recovery/turn.h"

struct sherd_chunks;

int sherd_chunks_new(struct sherd_chunks **out); /* 0 or -ENOMEM */
void sherd_chunks_free(struct sherd_chunks *c);  /* after the engine was closed; NULL is allowed */

bool sherd_chunks_have_room(const struct sherd_chunks *c);

/* Begins to look after a chunk; when there is no room, or it is none, nothing happens, and it is
 * listed again. */
void sherd_chunks_start(struct sherd_chunks *c, struct sherd_bytes key, const struct sherd_turn *t);

#endif
