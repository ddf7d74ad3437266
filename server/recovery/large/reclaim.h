/* reclaim.h - frees the chunks of a large value soon after it was replaced, deleted or evicted, or
 * has expired (PROTOCOL 8).
 *
 * It acts on the service's news (upload_news.h). Every holder of the key gets that news. They act a
 * second apart in the order of their slots, so that all but the first usually find nothing left to
 * do. Chunks stay while a download holds a lease on them, unless a cache has evicted the value.
 *
 * Its memory is bounded and does not survive a restart. What it drops, or cannot free for minutes,
 * is left to the background scan (leftovers.h). It runs on the background thread. */
#ifndef SHERD_SERVER_RECOVERY_LARGE_RECLAIM_H
#define SHERD_SERVER_RECOVERY_LARGE_RECLAIM_H

#include "coord/operation/large/upload_news.h"
#include "server/recovery/turn.h"

struct sherd_reclaim;

int sherd_reclaim_new(struct sherd_reclaim **out); /* 0 or -ENOMEM */
void sherd_reclaim_free(struct sherd_reclaim *r);  /* after the engine was closed; may be NULL */

/* Takes the body of a page of LIST UPLOADS, which may be empty, and starts the work that is due. */
void sherd_reclaim_turn(struct sherd_reclaim *r, struct sherd_bytes news,
                        const struct sherd_turn *t);

/* A cache has evicted this key. If it is a chunk of a value, the rest of that value follows. */
void sherd_reclaim_note_evicted(struct sherd_reclaim *r, struct sherd_bytes key);

#endif
