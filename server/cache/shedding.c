#include "server/cache/shedding.h"

enum {
    SHED_PARTS = 12,         /* of the capacity: with more in use parity goes ... */
    REGAIN_PARTS = 10,       /* ... which comes back with less than that */
    SHED_EVERY_MS = 250,     /* by then what was chosen has gone */
    WHOLE_AGAIN_MS = 600000, /* so often all are looked at again */
    WHOLE_SHARE = 4,         /* of the values one in so many, at least, has its parity */
    SHEDS_MAX = 1024,        /* values whose parity is going */
};

/* From now on the parity of this cache goes, or stays. */
static void turn_shedding(struct sherd_shedding *shedding, struct sherd_cache *cache, bool sheds)
{
    sherd_evict_fini(&cache->whole);
    cache->whole.policy = SHERD_EVICT_LRU;
    cache->goes = SHERD_HEAT_NONE;
    cache->looks = 0;
    cache->sheds = sheds;
    cache->whole_ms = shedding->clock->now_ms;
    cache->unshed = atomic_load(&shedding->signals->unshed);
    if (sheds) sherd_evict_copy(&cache->whole, &cache->led); /* without memory: some of them */
}

/* Whether `whole` is to be made anew: with keys that were written again and again, or, after some
 * time, to find those whose parity could not go when they were chosen. */
static bool is_worn(const struct sherd_shedding *shedding, const struct sherd_cache *cache)
{
    size_t led = sherd_evict_count(&cache->led), whole = sherd_evict_count(&cache->whole);

    if (whole > 2 * led + SHERD_CACHE_LOOKS_MAX) return true;
    return whole <= led / WHOLE_SHARE &&
           shedding->clock->now_ms - cache->whole_ms >= WHOLE_AGAIN_MS &&
           atomic_load(&shedding->signals->unshed) != cache->unshed;
}

/* In the first round through `whole` the parity of cold values goes, in the next that of those that
 * were read once, then all. */
static void begin_round(struct sherd_cache *cache)
{
    cache->looks = sherd_evict_count(&cache->whole);
    if (cache->goes < SHERD_HEAT_HOT) cache->goes++;
}

/* Chooses values whose parity goes, about so many bytes of it; returns how many are left. */
static uint64_t shed(struct sherd_shedding *shedding, struct sherd_cache *cache,
                     const struct sherd_namespace *ns, uint64_t enough)
{
    size_t kept = sherd_evict_count(&cache->led) / WHOLE_SHARE;
    struct sherd_record record;
    uint64_t hash;

    for (unsigned i = 0;
         i < SHERD_CACHE_LOOKS_MAX && enough > 0 && shedding->queues->sheds.count < SHEDS_MAX;
         i++) {
        if (sherd_evict_count(&cache->whole) <= kept) { /* and who comes next is cold first */
            cache->goes = SHERD_HEAT_NONE;
            cache->looks = 0;
            break;
        }
        if (cache->looks == 0) begin_round(cache);
        cache->looks--;
        if (!sherd_evict_peek(&cache->whole, &hash)) break;
        uint16_t partition = sherd_namespace_partition(ns, hash);
        const struct sherd_entry *e =
            sherd_caches_newest_at(shedding->caches, partition, hash, &record);
        /* The key stays in `led`. The entry of a large value has no parity. */
        if (!sherd_caches_belongs(shedding->caches, e, partition, &cache->led) || !e->has_shard)
            e = NULL;
        if (e && sherd_stores_memory(shedding->stores)->ops->heat(e->handle) > cache->goes) {
            sherd_evict_spare(&cache->whole);
            continue;
        }
        if (e && !sherd_queue_push(&shedding->queues->sheds,
                                   (struct sherd_queue_item){.due_ms = shedding->clock->now_ms,
                                                             .hash = hash,
                                                             .ballot = e->version,
                                                             .partition = partition}))
            break;
        sherd_evict_judge(&cache->whole, SHERD_HEAT_COLD);
        uint64_t freed = e ? (uint64_t)e->shard.size * ns->m : 0;
        enough -= freed < enough ? freed : enough;
    }
    return enough;
}

/* Parity goes well before any value does: so there is time for it, and a node that has less room
 * than the others is relieved by them. Each node frees as much on all together as it lacks itself;
 * what was chosen has gone before more is. */
void sherd_shedding_step(struct sherd_shedding *shedding, const struct sherd_store_stats *stats)
{
    uint64_t part = stats->bytes_soft_max / SHERD_CACHE_PARTS, enough = 0;

    if (stats->bytes > SHED_PARTS * part) shedding->parity->is_pressed = true;
    if (stats->bytes < REGAIN_PARTS * part) shedding->parity->is_pressed = false;
    if (stats->bytes > SHED_PARTS * part &&
        shedding->clock->now_ms - shedding->shed_ms >= SHED_EVERY_MS) {
        enough = stats->bytes - SHED_PARTS * part;
        shedding->shed_ms = shedding->clock->now_ms;
    }
    for (uint16_t i = 0; i < shedding->partitions->namespaces.count; i++) {
        const struct sherd_namespace *ns = &shedding->partitions->namespaces.list[i];
        struct sherd_cache *cache = &shedding->caches->list[i];
        bool sheds = ns->shed_parity && shedding->parity->is_pressed;
        if (sheds != cache->sheds || (sheds && is_worn(shedding, cache)))
            turn_shedding(shedding, cache, sheds);
        if (sheds) enough = shed(shedding, cache, ns, enough);
    }
}
