#include "server/node/pressure.h"

#include "coord/map/namespace.h"

enum {
    TOMBSTONE_BYTES = 128, /* with a short key, and its share of the index */
    TOLERATED_SHARE = 16,  /* tombstones may take one part in so many of a store */
    KEY_BYTES = 64,
    SHARD_BYTES = 1024,
};

static bool is_pressed(const struct sherd_store *store)
{
    struct sherd_store_stats stats;

    store->ops->stats(store, &stats);
    if (stats.tombstones == 0) return false;
    return stats.tombstones * TOMBSTONE_BYTES >= stats.bytes_max / TOLERATED_SHARE ||
           !store->ops->has_room(store, KEY_BYTES, SHARD_BYTES, false);
}

void sherd_pressure_report(const struct sherd_stores *stores, struct sherd_signals *signals)
{
    const struct sherd_store *memory = sherd_stores_memory(stores);
    unsigned tiers = 0;

    if (is_pressed(stores->main)) tiers |= 1U << SHERD_TIER_DISK;
    if (memory && is_pressed(memory)) tiers |= 1U << SHERD_TIER_MEMORY;
    atomic_store(&signals->pressed_tiers, (uint8_t)tiers);
}
