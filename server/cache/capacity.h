/* capacity.h - decides whether this node has space for a request, and if not, whether it will have.
 *
 * Three limits apply to a new value. Its store must have space for it. A cache must also leave a
 * little of that space to the other namespaces. And its namespace must stay within this node's
 * share of the quota. Deletes, claims, Finishes and repairs are bound only by the store's reserve.
 *
 * A writer is told to wait only if enough space can be made for it. Otherwise it is refused
 * for good, and nothing is evicted on its behalf. */
#ifndef SHERD_SERVER_CACHE_CAPACITY_H
#define SHERD_SERVER_CACHE_CAPACITY_H

#include "server/cache/caches.h"

enum sherd_space {
    SHERD_SPACE_FREE,
    SHERD_SPACE_COMING, /* eviction or compaction will make it */
    SHERD_SPACE_NONE,
};

/* The largest shard that has lately been told to wait. It may need more than is kept free. */
struct sherd_awaited {
    uint64_t bytes, until_ms;
};

/* What a namespace takes on this node. */
struct sherd_holding {
    uint64_t shards, bytes;
    uint64_t quota; /* this node's share of it, in bytes of shards; UINT64_MAX: it has none */
};

/* One store. Its figures are taken at most once between two calls of sherd_capacity_refresh(). */
struct sherd_store_capacity {
    bool is_measured;
    struct sherd_store_stats stats;
    uint64_t high_water; /* above so many bytes its caches evict */
    uint64_t
        most_bytes;    /* the highest that stats.bytes_soft_max has been under the present limit */
    bool is_shrinking; /* the operator has set a limit, and it is still far above that */
    struct sherd_awaited awaited;
};

/* Likewise, one namespace. What is admitted meanwhile is added. */
struct sherd_namespace_capacity {
    bool is_measured;
    struct sherd_holding holding;
    struct sherd_awaited awaited; /* for its quota */
};

/* Set the pointer, and zero the rest. */
struct sherd_capacity {
    struct sherd_caches *caches;

    bool has_met_quota; /* the request that was last judged finds no space in its quota */
    struct sherd_store_capacity memory, disk;
    struct sherd_namespace_capacity namespaces[SHERD_NAMESPACES_MAX]; /* by place in the map */
};

/* Drops the figures, so that they are taken again when they are needed. Call it in each turn. */
void sherd_capacity_refresh(struct sherd_capacity *capacity);

struct sherd_store_capacity *sherd_capacity_of_store(struct sherd_capacity *capacity,
                                                     const struct sherd_store *store);
struct sherd_namespace_capacity *sherd_capacity_of_namespace(struct sherd_capacity *capacity,
                                                             const struct sherd_namespace *ns);

/* Whether there is space for what the request may add to the record. */
enum sherd_space sherd_capacity_admit(struct sherd_capacity *capacity,
                                      const struct sherd_request *r,
                                      const struct sherd_record *record);

/* Whether `ns` is a cache in this store. */
bool sherd_capacity_is_cache_in(const struct sherd_capacity *capacity,
                                const struct sherd_namespace *ns, const struct sherd_store *store);

/* How much of its quota, or of the memory, a cache fills before it evicts. */
static inline uint64_t sherd_capacity_high_water(uint64_t limit)
{
    return limit - limit / SHERD_CACHE_PARTS;
}

static inline uint64_t sherd_awaited_bytes(const struct sherd_awaited *awaited, uint64_t now_ms)
{
    return now_ms < awaited->until_ms ? awaited->bytes : 0;
}

/* What a key with an entry takes beside its shard. Its tombstone takes as much. */
uint64_t sherd_capacity_bytes_beside(const struct sherd_store_stats *stats);

/* What tombstones take, and the bounds that failed writes leave of new keys. */
uint64_t sherd_capacity_garbage_bytes(const struct sherd_store_stats *stats);

#endif
