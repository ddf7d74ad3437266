#include "server/cache/expiry.h"

#include <sys/param.h>

enum {
    BATCH_LOOKS = 256,        /* records, and ends of partitions */
    BATCHES_MAX = 8,          /* of one cache in one turn */
    GAIN_MIN = 32 << 10,      /* bytes of a batch: with fewer the next one waits for a tick */
    SHARD_GAIN_MIN = 4 << 10, /* a smaller shard counts as so many: its eviction is spared, too */
};

/* Returns what is gained, in bytes. The record's views may be gone afterwards. */
static size_t free_if_expired(struct sherd_expiry *expiry, const struct sherd_store_key *key,
                              const struct sherd_record *record)
{
    const struct sherd_entry *e = &record->entries[0];

    if (record->count != 1 || !sherd_entry_is_gone_from_cache(e, expiry->clock->wall_ms)) return 0;

    /* What was chosen to go counts as free already, until its eviction finds it here. What was
     * repaired looks the same, and has to wait until the background scan has queued it. */
    struct sherd_cached cached = sherd_caches_find(expiry->caches, key, record);
    if (cached.is_there && cached.heat == SHERD_HEAT_NONE) return 0;

    size_t gain = e->has_shard ? MAX(e->shard.size, SHARD_GAIN_MIN) : 0;
    return sherd_records_expire(expiry->records, key, e->handle) == 0 ? gain : 0;
}

static void next_partition(struct sherd_expired_search *at, const struct sherd_namespace *ns)
{
    at->partition = (uint16_t)((at->partition + 1) % ns->partitions);
    at->hash = 0;
}

/* Returns what is gained. Of keys with one hash only the first is looked at. */
static size_t free_batch(struct sherd_expiry *expiry, const struct sherd_namespace *ns,
                         struct sherd_expired_search *at)
{
    struct sherd_store_key key;
    struct sherd_record record;
    size_t gain = 0;

    for (unsigned i = 0; i < BATCH_LOOKS; i++) {
        const struct sherd_store_key cursor = {.partition = (uint16_t)(ns->first + at->partition),
                                               .hash = at->hash};
        bool is_found = sherd_records_next(expiry->records, &cursor, false, &key, &record) == 1;

        if (is_found && key.hash != UINT64_MAX)
            at->hash = key.hash + 1;
        else
            next_partition(at, ns);
        if (is_found) gain += free_if_expired(expiry, &key, &record);
    }
    return gain;
}

static void search(struct sherd_expiry *expiry, const struct sherd_namespace *ns,
                   struct sherd_expired_search *at)
{
    if (expiry->clock->now_ms < at->again_ms) return;
    for (unsigned i = 0; i < BATCHES_MAX; i++) {
        if (free_batch(expiry, ns, at) >= GAIN_MIN) continue;
        at->again_ms = expiry->clock->now_ms + SHERD_TICK_MS;
        return;
    }
}

void sherd_expiry_free(struct sherd_expiry *expiry)
{
    for (uint16_t i = 0; i < expiry->partitions->namespaces.count; i++) {
        const struct sherd_namespace *ns = &expiry->partitions->namespaces.list[i];

        if (ns->k != 0 && ns->kind == SHERD_CACHE &&
            sherd_stores_of(expiry->stores, ns->first)->ops->expire)
            search(expiry, ns, &expiry->caches->list[i].expired);
    }
}
