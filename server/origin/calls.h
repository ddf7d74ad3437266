/* calls.h - the calls of an origin for the worker's key. None goes to a folder whose file system is
 * missing (mounts.h).
 *
 * A fingerprint stands for a value, or for the lack of one, at one origin. */
#ifndef SHERD_SERVER_ORIGIN_CALLS_H
#define SHERD_SERVER_ORIGIN_CALLS_H

#include "server/origin/change.h"
#include "server/origin/lock.h"

/* Returns OK, NOT_FOUND or ORIGIN_FAILED. If the sink gives up, that is no failure of the origin,
 * and the outcome is TIMEOUT. */
enum sherd_outcome sherd_origin_get(struct sherd_worker *w, struct sherd_backend_sink sink);

/* Writes the value, or deletes the key. Returns OK, UNCERTAIN, or why nothing has changed. The
 * change's fingerprint is in the lock before the origin has all of it, so that it outlasts this
 * server. After UNCERTAIN the lock is told to linger. */
enum sherd_outcome sherd_origin_put(struct sherd_worker *w,
                                    const struct sherd_origin_change *change,
                                    struct sherd_origin_lock *lock);

/* Of what the origin has now. Returns OK also if that is nothing. */
enum sherd_outcome sherd_origin_fingerprint(struct sherd_worker *w, uint64_t *out);

#endif
