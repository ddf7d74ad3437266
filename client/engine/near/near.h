/* near.h - the near cache: values that a client keeps, and answers reads with by itself.
 *
 * It sees every operation when it is submitted and when it ends, whoever has made it, so a client
 * sees its own writes. The changes of others come from the nodes (follower.h). A value is served
 * only if all changes of its partition were heard up to `staleness_ms` before the read began.
 *
 * A read that goes to the cluster first makes an entry without a value, which notes the versions
 * that are heard of. The result is kept only if that entry was there all the time, and no higher
 * version was heard of meanwhile. Whenever the version of a change is unknown, the entry goes. */
#ifndef SHERD_CLIENT_ENGINE_NEAR_NEAR_H
#define SHERD_CLIENT_ENGINE_NEAR_NEAR_H

#include <sherd/near.h>

#include "client/engine/calls.h"
#include "client/engine/cluster/timekeeper.h"
#include "client/engine/operations/results.h"

struct sherd_near;

struct sherd_near_parts {
    struct sherd_calls *calls;
    struct sherd_current_map *current;
    const struct sherd_timekeeper *timekeeper;
    struct sherd_results *results; /* the cache becomes its observer */
};

/* 0, -EINVAL or -ENOMEM. */
int sherd_near_new(const struct sherd_near_options *options, const struct sherd_near_parts *parts,
                   struct sherd_near **out);

/* Hits that were not delivered are abandoned. NULL is allowed. */
void sherd_near_free(struct sherd_near *n);

/* Offers a caller's operation before it is queued. Returns true if it is a hit, which
 * sherd_near_deliver() will end. */
bool sherd_near_take(struct sherd_near *n, struct sherd_op *op);

/* Notes an operation of any kind that goes to the cluster. */
void sherd_near_note_submitted(struct sherd_near *n, const struct sherd_op *op);

/* Lets go of the operation if it is a hit that was not delivered. */
void sherd_near_forget(struct sherd_near *n, struct sherd_op *op);

bool sherd_near_has_hits(const struct sherd_near *n);

/* Ends a bounded number of hits, also those that their callbacks submit. */
void sherd_near_deliver(struct sherd_near *n);

/* Asks the nodes for changes if that is due. Call it in each turn. */
void sherd_near_follow(struct sherd_near *n, uint64_t now_us);

/* When sherd_near_follow() has work next, or UINT64_MAX. */
uint64_t sherd_near_due_us(const struct sherd_near *n);

void sherd_near_fill_stats(const struct sherd_near *n, struct sherd_near_stats *out);

#endif
