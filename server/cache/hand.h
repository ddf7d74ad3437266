/* hand.h - finds cold values in a cache on disk.
 *
 * A cache on disk may have more keys than memory could queue. So a hand passes over the store's own
 * index, in the order of the hashes, and lowers the count (counts.h) of each value that it spares.
 * This is the CLOCK algorithm with counters. It stops at the first value whose count is zero. If a
 * small sample has none, it takes one that was not used since it was written, so that a writer
 * need not wait for a whole round.
 *
 * With the policies lfu and fifo the hand ignores the counts. Of the next few values it takes the
 * one that was used least often, or written longest ago. An expired value comes first.
 *
 * The hand is also the last resort of any cache, in memory too. When only chunks are left and a
 * writer waits, it takes an old one, with which the whole upload goes. */
#ifndef SHERD_SERVER_CACHE_HAND_H
#define SHERD_SERVER_CACHE_HAND_H

#include "server/cache/caches.h"

/* Examines a few keys of a cache. Returns true, and fills *out, if it has found one to evict.
 * `is_awaited`: a writer waits for the space. */
bool sherd_hand_advance(struct sherd_caches *caches, const struct sherd_namespace *ns,
                        bool is_awaited, struct sherd_candidate *out);

#endif
