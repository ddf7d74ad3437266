/* namespace_stats.h - how much of each namespace this node has, from the stores' counters.
 *
 * Each figure sums over the nodes to that of the cluster. `held_bytes` counts all shards.
 * `stored_bytes` counts only data shards, so it is the size of the values after compression. `keys`
 * counts a value, or a chunk of one, on the node that holds the lowest slot of its partition.
 * `voter` has the slots in which this node votes, and their shards and bytes. From these a client
 * can tell whether the sums are complete, and estimate them if they are not. */
#ifndef SHERD_SERVER_SERVICE_NAMESPACE_STATS_H
#define SHERD_SERVER_SERVICE_NAMESPACE_STATS_H

#include <jansson.h>

#include "server/access/rights.h"
#include "server/node/stores.h"

/* An array with an object for each namespace that `rights` may see. NULL: no memory. */
json_t *sherd_namespace_stats_json(const struct sherd_partitions *partitions,
                                   const struct sherd_stores *stores,
                                   const struct sherd_rights *rights);

/* Estimates how many of the bytes that `store` uses belong to values of caches. */
uint64_t sherd_namespace_stats_cache_bytes(const struct sherd_partitions *partitions,
                                           const struct sherd_stores *stores,
                                           const struct sherd_store *store);

#endif
