/* stores.h - the one or two stores of a server, and which of them holds a partition. */
#ifndef SHERD_SERVER_NODE_STORES_H
#define SHERD_SERVER_NODE_STORES_H

#include "server/node/tiers.h"
#include "server/store/store.h"

struct sherd_stores {
    struct sherd_store *main; /* the configured one, which also keeps the node metadata */
    struct sherd_tiers tiers; /* the memory tier beside a disk */
};

/* The store that holds a partition's records. */
static inline struct sherd_store *sherd_stores_of(const struct sherd_stores *stores,
                                                  uint16_t partition)
{
    return stores->tiers.is_in_memory[partition] ? stores->tiers.memory : stores->main;
}

/* Whether that store is in memory. */
static inline bool sherd_stores_is_in_memory(const struct sherd_stores *stores, uint16_t partition)
{
    return sherd_stores_of(stores, partition)->ops->heat != NULL;
}

/* The store that `max_memory` bounds, and from which caches evict. NULL: all is on disk. */
static inline struct sherd_store *sherd_stores_memory(const struct sherd_stores *stores)
{
    if (stores->tiers.is_used) return stores->tiers.memory;
    return stores->main->ops->limit ? stores->main : NULL;
}

/* Where copies of a partition's records may be, or NULL if its namespace keeps none. */
static inline struct sherd_hot *sherd_stores_hot(const struct sherd_stores *stores,
                                                 uint16_t partition)
{
    struct sherd_hot *hot = stores->tiers.hot;

    return hot && sherd_hot_stats(hot, partition) ? hot : NULL;
}

/* What records may take of `max_memory`: half at least. The rest is what a server takes beside
 * them once it evicts and repairs. */
static inline uint64_t sherd_stores_capacity(uint64_t max_memory)
{
    enum { OTHER_BYTES = 28 << 20 };

    return max_memory - (max_memory / 2 < OTHER_BYTES ? max_memory / 2 : OTHER_BYTES);
}

/* As has_undecided() of store.h, over both tiers. */
static inline bool sherd_stores_has_undecided(const struct sherd_stores *stores, uint64_t clock)
{
    return stores->main->ops->has_undecided(stores->main, clock) ||
           (stores->tiers.is_used &&
            stores->tiers.memory->ops->has_undecided(stores->tiers.memory, clock));
}

/* Closes those that are open. */
static inline void sherd_stores_close(struct sherd_stores *stores)
{
    sherd_hot_free(stores->tiers.hot);
    if (stores->main) stores->main->ops->close(stores->main);
    if (stores->tiers.memory) stores->tiers.memory->ops->close(stores->tiers.memory);
}

#endif
