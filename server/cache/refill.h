/* refill.h - queues the values that a node has loaded from a memory image for eviction.
 *
 * The background scan would find them too, but until it had, a full cache would evict only what is
 * newly written. */
#ifndef SHERD_SERVER_CACHE_REFILL_H
#define SHERD_SERVER_CACHE_REFILL_H

#include "server/cache/caches.h"

/* After sherd_caches_fit(), and before the first request. All values begin cold. */
void sherd_caches_refill(struct sherd_caches *caches);

#endif
