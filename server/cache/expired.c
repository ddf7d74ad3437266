/* expired.c - where room is short, caches free what has expired before anything else goes.
 *
 * Each node frees its own shards; the entries stay, and count as tombstones (PROTOCOL 8).
 * No index is kept for it. The keys of a cache are looked at in the order of their hashes, and as
 * long as enough of them have expired; Redis's active expiry does likewise. */
#include <sys/param.h>

#include "server/service/service_parts.h"

enum {
    BATCH_LOOKS = 256,        /* records, and ends of partitions */
    BATCHES_MAX = 8,          /* of one cache in one turn */
    GAIN_MIN = 32 << 10,      /* bytes of a batch: with fewer the next one waits for a tick */
    SHARD_GAIN_MIN = 4 << 10, /* a smaller shard counts as so many: its eviction is spared, too */
};

/* Returns what is gained, in bytes. The record's views may be gone afterwards. */
static size_t free_if_expired(struct sherd_service *s, const struct sherd_store_key *key,
                              const struct sherd_record *record)
{
    struct sherd_store *memory = sherd_service_memory(s);
    const struct sherd_entry *e = &record->entries[0];

    if (record->count != 1 || !sherd_entry_is_gone_from_cache(e, s->wall_ms)) return 0;

    /* What was chosen to go counts as free already, until its eviction finds it here. What was
     * repaired looks the same, and has to wait until the walk has queued it. */
    struct sherd_cached cached = sherd_service_cached(s, key, record);
    if (cached.is_there && cached.heat == SHERD_HEAT_NONE) return 0;

    size_t gain = e->has_shard ? MAX(e->shard.size, SHARD_GAIN_MIN) : 0;
    return memory->ops->expire(memory, key, e->handle) == 0 ? gain : 0;
}

static void next_partition(struct sherd_expired_search *at, const struct sherd_namespace *ns)
{
    at->partition = (uint16_t)((at->partition + 1) % ns->partitions);
    at->hash = 0;
}

/* Returns what is gained. Of keys with one hash only the first is looked at. */
static size_t free_batch(struct sherd_service *s, const struct sherd_namespace *ns,
                         struct sherd_expired_search *at)
{
    struct sherd_store_key key;
    struct sherd_record record;
    size_t gain = 0;

    for (unsigned i = 0; i < BATCH_LOOKS; i++) {
        const struct sherd_store_key cursor = {.partition = (uint16_t)(ns->first + at->partition),
                                               .hash = at->hash};
        bool is_found = sherd_service_next(s, &cursor, false, &key, &record) == 1;

        if (is_found && key.hash != UINT64_MAX)
            at->hash = key.hash + 1;
        else
            next_partition(at, ns);
        if (is_found) gain += free_if_expired(s, &key, &record);
    }
    return gain;
}

static void search(struct sherd_service *s, const struct sherd_namespace *ns,
                   struct sherd_expired_search *at)
{
    if (s->now_ms < at->again_ms) return;
    for (unsigned i = 0; i < BATCHES_MAX; i++) {
        if (free_batch(s, ns, at) >= GAIN_MIN) continue;
        at->again_ms = s->now_ms + SHERD_TICK_MS;
        return;
    }
}

void sherd_service_free_expired(struct sherd_service *s)
{
    if (s->skew.lead_ms != 0) return;
    for (uint16_t i = 0; i < s->partitions.namespaces.count; i++) {
        const struct sherd_namespace *ns = &s->partitions.namespaces.list[i];

        if (ns->k != 0 && ns->kind == SHERD_CACHE &&
            sherd_service_store_of(s, ns->first)->ops->expire)
            search(s, ns, &s->pressure.caches[i].expired);
    }
}
