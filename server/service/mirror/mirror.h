/* mirror.h - serves MIRROR, on both sides of a planned move (PROTOCOL 7.15).
 *
 * A step is served only for the move that the sealed map names, and the target's steps only for
 * its own background thread. The answer is a RESULT, or one of these:
 *   STALE             the node knows no such move, or no such run
 *   NACK(full)        there is no space for the answer or the page yet; ask again
 *   NACK(store full)  the target has no capacity
 *   NACK              of any other reason: the step has failed, and the run with it */
#ifndef SHERD_SERVER_SERVICE_MIRROR_MIRROR_H
#define SHERD_SERVER_SERVICE_MIRROR_MIRROR_H

#include "server/cache/capacity.h"
#include "server/service/mirror/adoption.h"
#include "server/service/replies.h"
#include "server/upkeep/load.h"

/* Set the pointers, and zero the rest. */
struct sherd_mirror {
    struct sherd_records *records;
    struct sherd_capacity *capacity;
    const struct sherd_load *load;
    struct sherd_replies *replies;
    struct sherd_signals *signals;

    struct sherd_adoption adoption;
};

void sherd_mirror_fini(struct sherd_mirror *mirror);

void sherd_mirror_serve(struct sherd_mirror *mirror, const struct sherd_request *r, bool is_local,
                        struct sherd_router_reply *reply);

/* Frees the logs of moves that have ended, and adopts the slots that were handed over. */
void sherd_mirror_tick(struct sherd_mirror *mirror);

#endif
