#include "server/cache/eviction.h"

#include <sys/param.h>

enum {
    BEGIN_PARTS = 15,    /* of the capacity: with more in use, values are evicted */
    TOMBSTONE_PARTS = 2, /* kept free at most, for tombstones */
    FLOODED_PARTS = 8,   /* when they take so many, nothing more is evicted */
    REPAIR_STEPS = 4,    /* of the reserve: one is freed for repairs that lack room */
    EXPIRED_PARTS = 11,  /* with more than that goes what has expired */
    LOPSIDED = 2,        /* times the values of other partitions: then those of `unread` go */
    CHANCE = 2,          /* times the root of a count: so far it may be off by chance */
};

void sherd_eviction_init(struct sherd_eviction *eviction, struct sherd_caches *caches,
                         struct sherd_parity *parity, struct sherd_work_queues *queues,
                         const struct sherd_signals *signals)
{
    *eviction = (struct sherd_eviction){
        .clock = caches->clock,
        .partitions = caches->partitions,
        .stores = caches->stores,
        .signals = signals,
        .queues = queues,
        .caches = caches,
    };
    eviction->expiry = (struct sherd_expiry){
        .clock = caches->clock,
        .partitions = caches->partitions,
        .stores = caches->stores,
        .records = caches->records,
        .caches = caches,
    };
    eviction->shedding = (struct sherd_shedding){
        .clock = caches->clock,
        .partitions = caches->partitions,
        .stores = caches->stores,
        .signals = signals,
        .parity = parity,
        .queues = queues,
        .caches = caches,
    };
}

/* Keys whose reads this node sees. */
static size_t count_read(const struct sherd_cache *cache)
{
    return sherd_evict_count(&cache->led) + sherd_evict_count(&cache->others);
}

/* What a key with an entry takes beside its shard; its tombstone takes as much. */
static uint64_t bytes_beside(const struct sherd_store_stats *stats)
{
    uint64_t bytes = stats->bytes - stats->shard_bytes - stats->bounds_bytes;

    return bytes / (stats->keys - stats->bounds_keys + 1);
}

struct weight {
    uint64_t values, partitions;
};

/* Whether partitions of `unread` have far more values than the others, and not by chance: a count
 * of n varies by about its root (Poisson). Their bytes would not tell: a few large values make any
 * partition heavy. */
static bool is_lopsided(const struct sherd_cache *cache, struct weight read, struct weight unread)
{
    if (read.partitions == 0) return true;

    uint64_t allowed = LOPSIDED * read.values * unread.partitions / read.partitions;
    uint64_t beyond = unread.values > allowed ? unread.values - allowed : 0;

    if (count_read(cache) == 0) return beyond > 0; /* nothing else can go */
    return beyond * beyond > CHANCE * CHANCE * unread.values;
}

/* What a cache takes here, about, and how evenly: in the partitions from which anything can be
 * evicted. */
static void weigh(struct sherd_eviction *eviction, struct sherd_cache *cache,
                  const struct sherd_namespace *ns, const struct sherd_store_stats *stats)
{
    const struct sherd_store *memory = sherd_stores_memory(eviction->stores);
    struct weight read = {0}, unread = {0};
    uint64_t writable = 0, bytes = 0;

    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++) {
        if (atomic_load(&eviction->signals->is_unwritable[p])) continue;
        writable++;
        const struct sherd_evict *queue = sherd_caches_queue_of(eviction->caches, p);
        if (!queue) continue;
        struct sherd_store_shards shards = memory->ops->shards(memory, p);
        struct weight *w = queue == &cache->unread ? &unread : &read;
        bytes += shards.bytes;
        w->values += shards.count;
        w->partitions++;
    }
    if (writable != 0) bytes += count_read(cache) * bytes_beside(stats) * writable / ns->partitions;
    cache->bytes = bytes;
    cache->is_lopsided = is_lopsided(cache, read, unread);
}

/* A node with less room than the others is the only one that evicts. If it spared the values of
 * which it sees no reads, it would end with nothing else, and be full for good. */
static bool is_turn_of_unread(const struct sherd_cache *cache)
{
    return cache->is_lopsided && sherd_evict_count(&cache->unread) > 0;
}

/* The cache that weighs most, and its queue whose turn it is. Nobody evicts against anybody as long
 * as each node has enough of its own: one with less room than the others would soon have none of
 * that, and still be full. */
static struct sherd_evict *next_queue(struct sherd_eviction *eviction,
                                      const struct sherd_namespace **ns)
{
    struct sherd_cache *most = NULL;

    for (uint16_t i = 0; i < eviction->partitions->namespaces.count; i++) {
        struct sherd_cache *c = &eviction->caches->list[i];
        if (c->bytes == 0 || (count_read(c) == 0 && !is_turn_of_unread(c)))
            continue; /* none can go */
        if (most && c->bytes <= most->bytes) continue;
        most = c;
        *ns = &eviction->partitions->namespaces.list[i];
    }
    if (!most) return NULL;
    if (is_turn_of_unread(most)) return &most->unread;
    /* Of the led ones, where all have as much room. */
    size_t share = count_read(most) / sherd_cache_slots_read(*ns),
           led = sherd_evict_count(&most->led);
    return led > 0 && led >= share - share / 8 ? &most->led : &most->others;
}

/* The value of a queued key, if it still belongs there. Else the entry loses its heat, since the
 * caller drops the key; the background scan queues a value where it belongs. */
static const struct sherd_entry *queued_value(struct sherd_eviction *eviction,
                                              const struct sherd_evict *queue, uint16_t partition,
                                              uint64_t hash, struct sherd_record *record)
{
    const struct sherd_entry *e = sherd_caches_newest_at(eviction->caches, partition, hash, record);

    if (!e || sherd_caches_belongs(eviction->caches, e, partition, queue)) return e;
    sherd_stores_memory(eviction->stores)->ops->set_heat(e->handle, SHERD_HEAT_NONE);
    return NULL;
}

/* Looks at one key. If it is to go it counts as going, and the bytes that it gives back are
 * returned; 0 if it stays or is gone. */
static uint64_t look(struct sherd_eviction *eviction, struct sherd_evict *queue, uint16_t partition,
                     uint64_t hash, uint64_t beside)
{
    struct sherd_record record;
    const struct sherd_entry *e = queued_value(eviction, queue, partition, hash, &record);
    enum sherd_heat heat =
        e ? sherd_stores_memory(eviction->stores)->ops->heat(e->handle) : SHERD_HEAT_NONE;
    enum sherd_heat then = sherd_evict_judge(queue, heat);

    if (e) sherd_stores_memory(eviction->stores)->ops->set_heat(e->handle, then);
    if (heat == SHERD_HEAT_NONE || then != SHERD_HEAT_NONE) return 0;

    struct sherd_queue_item item = {.due_ms = eviction->clock->now_ms,
                                    .hash = hash,
                                    .ballot = e->version,
                                    .partition = partition};
    if (!sherd_queue_push(&eviction->queues->victims, item)) return 0;
    sherd_caches_note_victim(eviction->caches, e->shard.size);
    return e->shard.size + beside;
}

/* What was deleted or expired leaves its key behind: where there is room enough, nobody else looks.
 */
static void tidy(struct sherd_eviction *eviction, struct sherd_evict *queue,
                 const struct sherd_namespace *ns, uint64_t values)
{
    struct sherd_record record;
    uint64_t hash;

    for (unsigned i = 0;
         i < SHERD_CACHE_LOOKS_MAX && sherd_evict_count(queue) > 2 * values + SHERD_CACHE_LOOKS_MAX;
         i++) {
        if (!sherd_evict_peek(queue, &hash)) return;
        if (queued_value(eviction, queue, sherd_namespace_partition(ns, hash), hash, &record))
            sherd_evict_tidy(queue);
        else
            sherd_evict_judge(queue, SHERD_HEAT_NONE);
    }
}

/* Marks stay for two minutes: tombstones, and the bounds that failed writes leave of new keys. */
static uint64_t mark_bytes(const struct sherd_eviction *eviction,
                           const struct sherd_store_stats *stats)
{
    return (stats->tombstones + eviction->caches->going) * bytes_beside(stats) +
           stats->bounds_bytes;
}

bool sherd_eviction_must_collect_soon(const struct sherd_eviction *eviction)
{
    const struct sherd_store *memory = sherd_stores_memory(eviction->stores);
    struct sherd_store_stats stats;

    if (!memory) return false; /* it evicts nothing */
    memory->ops->stats(memory, &stats);
    return mark_bytes(eviction, &stats) >
           stats.bytes_soft_max / SHERD_CACHE_PARTS * (FLOODED_PARTS / 2);
}

/* New keys that come fast enough would leave nothing but marks. Then writes are refused until
 * these are forgotten, and the warmest values stay. But repairs must find room: nothing is
 * forgotten until they have made the epoch clean. */
static bool is_flooded(const struct sherd_eviction *eviction, const struct sherd_store_stats *stats)
{
    uint64_t reserve = stats->bytes_max - stats->bytes_soft_max;

    return mark_bytes(eviction, stats) >
               stats->bytes_soft_max / SHERD_CACHE_PARTS * FLOODED_PARTS &&
           stats->bytes < stats->bytes_soft_max + reserve / 4;
}

/* Bytes that this node has too many, beside what is going already. A value that goes leaves a
 * tombstone for two minutes; that of a small value takes nearly as much room as the value did. So
 * marks count as free, and `room` is kept for them: else all small values would go, in vain. */
static uint64_t excess(struct sherd_eviction *eviction, const struct sherd_store_stats *stats)
{
    uint64_t part = stats->bytes_soft_max / SHERD_CACHE_PARTS, beside = bytes_beside(stats);
    uint64_t shard = stats->shard_bytes / (stats->shards + 1);
    uint64_t room = TOMBSTONE_PARTS * part * beside / (beside + shard + 1);
    uint64_t begin = BEGIN_PARTS * part - room;
    uint64_t free_soon = stats->tombstones * beside + stats->bounds_bytes, used;

    if (is_flooded(eviction, stats)) return 0;
    /* Where shards are the larger part, each value that goes gives room at once. */
    if (free_soon > room && shard > beside) free_soon = room;
    free_soon += eviction->caches->going_bytes + eviction->caches->going * beside;
    used = stats->bytes > free_soon ? stats->bytes - free_soon : 0;
    if (eviction->refused < stats->bytes_soft_max / 2) used += eviction->refused;
    eviction->refused = 0;
    return used > begin ? used - begin : 0;
}

/* Whether a rebuild or repair has lacked room lately, while some marks wait for a clean epoch. */
static bool may_be_stuck(const struct sherd_eviction *eviction)
{
    if (eviction->clock->now_ms >= atomic_load(&eviction->signals->full_until_ms)) return false;
    for (uint16_t p = 0; p < eviction->partitions->count; p++)
        if (eviction->partitions->states[p].incarnation != 0 &&
            !eviction->partitions->states[p].lost && !eviction->partitions->states[p].clean &&
            sherd_stores_is_in_memory(eviction->stores, p))
            return true;
    return false;
}

/* Bytes to free so that repairs go on. Only shards count, no marks; so a little at a time, or all
 * small values would go at once. */
static uint64_t excess_for_repairs(const struct sherd_eviction *eviction,
                                   const struct sherd_store_stats *stats)
{
    uint64_t step = (stats->bytes_max - stats->bytes_soft_max) / REPAIR_STEPS;
    uint64_t allowed = stats->bytes_max - step + eviction->caches->going_bytes;

    return stats->bytes > allowed && may_be_stuck(eviction) ? stats->bytes - allowed : 0;
}

/* Chooses victims for `bytes`, and for about 1 / (k + m) of a part more: the holders of a cache
 * fill up together, and each victim frees room on all of them. */
static void choose(struct sherd_eviction *eviction, const struct sherd_store_stats *stats,
                   uint64_t bytes)
{
    const struct sherd_namespace *all = eviction->partitions->namespaces.list, *ns = NULL;
    uint64_t beside = bytes_beside(stats), hash, enough;

    for (uint16_t i = 0; i < eviction->partitions->namespaces.count; i++)
        if (all[i].kind == SHERD_CACHE) weigh(eviction, &eviction->caches->list[i], &all[i], stats);
    if (!next_queue(eviction, &ns)) return;
    enough = bytes + stats->bytes_soft_max / SHERD_CACHE_PARTS / ((uint64_t)ns->k + ns->m);
    for (unsigned i = 0; i < SHERD_CACHE_LOOKS_MAX && enough > 0; i++) {
        struct sherd_evict *queue = next_queue(eviction, &ns);
        bool listed = eviction->queues->victims.count < eviction->queues->victims.count_max;
        if (!listed || !queue || !sherd_evict_peek(queue, &hash)) return;
        uint64_t freed = look(eviction, queue, sherd_namespace_partition(ns, hash), hash, beside);
        enough -= freed < enough ? freed : enough;
    }
}

void sherd_eviction_relieve(struct sherd_eviction *eviction)
{
    const struct sherd_namespace *all = eviction->partitions->namespaces.list;
    const struct sherd_store *memory = sherd_stores_memory(eviction->stores);
    struct sherd_store_stats stats;
    uint64_t too_many, values;

    if (!memory) return;
    memory->ops->stats(memory, &stats);
    if (stats.bytes > stats.bytes_soft_max / SHERD_CACHE_PARTS * EXPIRED_PARTS) {
        sherd_expiry_free(&eviction->expiry);
        memory->ops->stats(memory, &stats);
    }
    values = stats.keys > stats.tombstones ? stats.keys - stats.tombstones : 0;
    for (uint16_t i = 0; i < eviction->partitions->namespaces.count; i++) {
        tidy(eviction, &eviction->caches->list[i].led, &all[i], values);
        tidy(eviction, &eviction->caches->list[i].others, &all[i], values);
        tidy(eviction, &eviction->caches->list[i].unread, &all[i], values);
    }
    sherd_shedding_step(&eviction->shedding, &stats);
    sherd_caches_give_up_on_victims(eviction->caches, atomic_load(&eviction->signals->is_evicting));
    too_many = excess(eviction, &stats);
    too_many = MAX(too_many, excess_for_repairs(eviction, &stats));
    if (too_many > 0) choose(eviction, &stats, too_many);
}
