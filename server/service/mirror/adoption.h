/* adoption.h - makes the records of a slot that was just handed over this node's own.
 *
 * The old holder's work queues do not move with its records. So the new holder goes through them
 * once, queues the undecided entries for the resolver and the values of a cache for eviction, and
 * asks for a repair run in place of the repair list. The background scan finds what has expired. */
#ifndef SHERD_SERVER_SERVICE_MIRROR_ADOPTION_H
#define SHERD_SERVER_SERVICE_MIRROR_ADOPTION_H

#include "server/cache/caches.h"

/* Zero is a valid start. */
struct sherd_adoption {
    uint32_t awaited[SHERD_PARTITIONS]; /* the incarnation of a move to this node; 0: none */
    uint64_t from[SHERD_PARTITIONS];    /* the hash at which its adoption goes on */
};

/* Call it in each tick. It notices hand-overs by itself, and does a bounded amount of work. */
void sherd_adoption_step(struct sherd_adoption *adoption, struct sherd_caches *caches,
                         struct sherd_signals *signals);

/* The node has records of this move. Without this, a quick move could pass between two ticks. */
static inline void sherd_adoption_await(struct sherd_adoption *adoption, uint16_t partition,
                                        uint32_t incarnation)
{
    adoption->awaited[partition] = incarnation;
    adoption->from[partition] = 0;
}

#endif
