#include "server/cache/eviction.h"

#include <sys/param.h>

#include "server/cache/hand.h"
#include "server/store/slice.h"

enum {
    TOMBSTONE_PARTS = 2, /* of the capacity: kept free at most, for tombstones */
    HURRY_PARTS = 4,     /* when they take so many, repair runs are told to hurry */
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
        .capacity = {.caches = caches},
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

struct weight {
    uint64_t values, partitions;
};

/* Whether partitions of `unread` have far more values than the others, and not by chance: a count
 * of n varies by about its root (Poisson). Their bytes would not tell: a few large values make any
 * partition heavy. */
static bool is_lopsided(struct weight read, struct weight unread)
{
    if (read.partitions == 0) return true;

    uint64_t allowed = LOPSIDED * read.values * unread.partitions / read.partitions;
    uint64_t beyond = unread.values > allowed ? unread.values - allowed : 0;

    return beyond * beyond > CHANCE * CHANCE * unread.values;
}

/* Whether victims come from this partition only when it is far fuller than the others. */
static bool is_spared(struct sherd_eviction *eviction, const struct sherd_namespace *ns,
                      uint16_t partition)
{
    const struct sherd_partition_state *state = &eviction->partitions->states[partition];

    if (!sherd_stores_is_in_memory(eviction->stores, partition))
        return sherd_slots_first(state->holders) != state->slot;
    return sherd_caches_queue_of(eviction->caches, partition) ==
           &sherd_caches_at(eviction->caches, ns)->unread;
}

/* What a cache takes here, about, and how evenly: in the partitions from which anything can be
 * evicted. */
static void weigh(struct sherd_eviction *eviction, const struct sherd_namespace *ns,
                  uint64_t beside)
{
    const struct sherd_store *store = sherd_stores_of(eviction->stores, ns->first);
    struct sherd_cache *cache = sherd_caches_at(eviction->caches, ns);
    struct weight read = {0}, unread = {0};

    cache->bytes = 0;
    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++) {
        if (atomic_load(&eviction->signals->is_unwritable[p]) ||
            eviction->partitions->states[p].incarnation == 0)
            continue;
        struct sherd_store_shards shards = store->ops->shards(store, p);
        struct weight *w = is_spared(eviction, ns, p) ? &unread : &read;
        cache->bytes += shards.bytes + shards.count * beside;
        w->values += shards.count;
        w->partitions++;
    }
    cache->is_lopsided = is_lopsided(read, unread);
}

/* The queue whose turn it is, of a cache in memory. Nobody evicts against anybody as long as each
 * node has enough of its own. But a node with less capacity than the others is the only one that
 * evicts. If it spared the values of which it sees no reads, it would end with nothing else, and be
 * full for good. */
static struct sherd_evict *next_queue(struct sherd_cache *cache, const struct sherd_namespace *ns)
{
    size_t share = count_read(cache) / sherd_cache_slots_read(ns);
    size_t led = sherd_evict_count(&cache->led);

    if (count_read(cache) == 0 || (cache->is_lopsided && sherd_evict_count(&cache->unread) > 0))
        return &cache->unread;
    return led > 0 && led >= share - share / 8 ? &cache->led : &cache->others;
}

/* Whether the next victim of a cache that has just been weighed comes from its queues. */
static bool has_queued(struct sherd_eviction *eviction, const struct sherd_namespace *ns)
{
    return sherd_evict_count(next_queue(sherd_caches_at(eviction->caches, ns), ns)) > 0;
}

/* Whether such a cache may have anything to evict. */
static bool can_give(struct sherd_eviction *eviction, const struct sherd_namespace *ns)
{
    const struct sherd_cache *cache = sherd_caches_at(eviction->caches, ns);

    return cache->bytes != 0 &&
           (has_queued(eviction, ns) || eviction->clock->now_ms >= cache->hand.again_ms);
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

/* Examines the next key of a cache in memory. Returns true, and fills *out, if it is to go. */
static bool advance_queue(struct sherd_eviction *eviction, const struct sherd_namespace *ns,
                          struct sherd_candidate *out)
{
    const struct sherd_store_ops *ops = sherd_stores_memory(eviction->stores)->ops;
    struct sherd_evict *queue = next_queue(sherd_caches_at(eviction->caches, ns), ns);
    struct sherd_record record;
    uint64_t hash;

    sherd_evict_sample(queue, &eviction->caches->frequency);
    if (!sherd_evict_peek(queue, &hash) ||
        !sherd_victims_has_space(&eviction->caches->victims, hash))
        return false;

    uint16_t partition = sherd_namespace_partition(ns, hash);
    const struct sherd_entry *e = queued_value(eviction, queue, partition, hash, &record);
    enum sherd_heat heat = e ? ops->heat(e->handle) : SHERD_HEAT_NONE;
    enum sherd_heat then = sherd_evict_judge(queue, heat);

    if (!e) return false;
    ops->set_heat(e->handle, then);
    if (heat == SHERD_HEAT_NONE || then != SHERD_HEAT_NONE) return false;
    *out = sherd_caches_candidate(eviction->caches, partition, hash, e);
    return true;
}

/* Hands a victim to the background thread, and counts its space as free. */
static bool condemn(struct sherd_eviction *eviction, const struct sherd_namespace *ns,
                    const struct sherd_candidate *choice)
{
    const struct sherd_victim victim = {
        .hash = choice->hash,
        .since_ms = eviction->clock->now_ms,
        .bytes = choice->bytes,
        .place = (uint8_t)(ns - eviction->partitions->namespaces.list),
    };
    const struct sherd_queue_item item = {.due_ms = eviction->clock->now_ms,
                                          .hash = choice->hash,
                                          .ballot = choice->version,
                                          .partition = choice->partition};

    return sherd_victims_has_space(&eviction->caches->victims, choice->hash) &&
           sherd_queue_push(&eviction->queues->victims, item) &&
           sherd_victims_add(&eviction->caches->victims, victim);
}

/* Chooses victims of a cache that has just been weighed, until they free `bytes`. Each frees
 * `beside` more than its shards. */
static void choose(struct sherd_eviction *eviction, const struct sherd_namespace *ns,
                   uint64_t bytes, uint64_t beside, bool is_awaited)
{
    const struct sherd_queue *listed = &eviction->queues->victims;
    const struct sherd_store *store = sherd_stores_of(eviction->stores, ns->first);
    struct sherd_slice slice = sherd_slice_of(store, SHERD_SLICE_US);

    eviction->caches->records->is_waiting = false;
    for (unsigned i = 0; i < SHERD_CACHE_LOOKS_MAX && bytes > 0; i++) {
        struct sherd_candidate choice;

        if (listed->count >= listed->count_max || !can_give(eviction, ns) ||
            eviction->caches->records->is_waiting || sherd_slice_is_over(slice))
            return;
        if (has_queued(eviction, ns)
                ? !advance_queue(eviction, ns, &choice)
                : !sherd_hand_advance(eviction->caches, ns, is_awaited, &choice))
            continue;
        if (!condemn(eviction, ns, &choice)) return;
        bytes -= MIN(choice.bytes + beside, bytes);
    }
}

/* The most keys that a queue should have: half as many again as it has values. */
static size_t queue_limit(struct sherd_eviction *eviction, const struct sherd_evict *queue,
                          const struct sherd_namespace *ns)
{
    const struct sherd_store *memory = sherd_stores_memory(eviction->stores);
    size_t values = 0;

    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++)
        if (sherd_caches_queue_of(eviction->caches, p) == queue)
            values += memory->ops->shards(memory, p).count;
    return values + values / 2 + SHERD_CACHE_LOOKS_MAX;
}

/* A value that was deleted, has expired, or was evicted by another node leaves its key behind in a
 * queue. Those keys take memory, and a node that evicts nothing itself would never drop them. */
static void tidy(struct sherd_eviction *eviction, struct sherd_evict *queue,
                 const struct sherd_namespace *ns)
{
    struct sherd_record record;
    uint64_t hash;

    if (sherd_evict_count(queue) <= queue->limit) return;
    queue->limit = queue_limit(eviction, queue, ns);
    for (unsigned i = 0; i < SHERD_CACHE_LOOKS_MAX && sherd_evict_count(queue) > queue->limit;
         i++) {
        if (!sherd_evict_peek(queue, &hash)) return;
        if (queued_value(eviction, queue, sherd_namespace_partition(ns, hash), hash, &record))
            sherd_evict_tidy(queue);
        else
            sherd_evict_judge(queue, SHERD_HEAT_NONE);
    }
}

bool sherd_eviction_must_collect_soon(const struct sherd_eviction *eviction)
{
    const struct sherd_store *memory = sherd_stores_memory(eviction->stores);
    struct sherd_store_stats stats;

    if (!memory) return false;
    memory->ops->stats(memory, &stats);
    return sherd_capacity_garbage_bytes(&stats) >
           stats.bytes_soft_max / SHERD_CACHE_PARTS * HURRY_PARTS;
}

/* Bytes that a store has too many, beside what is going already. The tombstone of a small value
 * takes nearly as much space as the value did, until it is collected a moment later. So tombstones
 * count as free, and `room` is kept for them. Otherwise all small values would go at once. */
static uint64_t excess(const struct sherd_store_capacity *of, struct sherd_victims_sum going,
                       uint64_t awaited)
{
    const struct sherd_store_stats *stats = &of->stats;
    uint64_t part = stats->bytes_soft_max / SHERD_CACHE_PARTS;
    uint64_t beside = sherd_capacity_bytes_beside(stats);
    uint64_t shard = stats->shard_bytes / (stats->shards + 1);
    uint64_t room = TOMBSTONE_PARTS * part / (beside + shard + 1) * beside;
    uint64_t begin = of->high_water - room;
    uint64_t free_soon = sherd_capacity_garbage_bytes(stats), used;

    /* Where shards are the larger part, each value that goes gives room at once. */
    if (free_soon > room && shard > beside) free_soon = room;
    free_soon += going.bytes + going.count * beside;
    used = stats->bytes - MIN(free_soon, stats->bytes) + awaited;
    return used > begin ? used - begin : 0;
}

/* Whether a rebuild or repair has lacked room lately, while some marks wait for a clean epoch. */
static bool may_be_stuck(const struct sherd_eviction *eviction, const struct sherd_store *store)
{
    if (eviction->clock->now_ms >= atomic_load(&eviction->signals->full_until_ms)) return false;
    for (uint16_t p = 0; p < eviction->partitions->count; p++)
        if (eviction->partitions->states[p].incarnation != 0 &&
            !eviction->partitions->states[p].lost && !eviction->partitions->states[p].clean &&
            sherd_stores_of(eviction->stores, p) == store)
            return true;
    return false;
}

/* Bytes to free so that repairs go on. Only shards count, no marks; so a little at a time, or all
 * small values would go at once. */
static uint64_t excess_for_repairs(const struct sherd_eviction *eviction,
                                   const struct sherd_store *store,
                                   const struct sherd_store_stats *stats, uint64_t going_bytes)
{
    uint64_t step = (stats->bytes_max - stats->bytes_soft_max) / REPAIR_STEPS;
    uint64_t allowed = stats->bytes_max - step + going_bytes;

    return stats->bytes > allowed && may_be_stuck(eviction, store) ? stats->bytes - allowed : 0;
}

/* What a node frees beyond its excess: about 1 / (k + m) of a part of the limit. The holders of a
 * cache fill up together, and each victim frees space on all of them. */
static uint64_t batch_bytes(const struct sherd_namespace *ns, uint64_t limit)
{
    return limit / SHERD_CACHE_PARTS / ((uint64_t)ns->k + ns->m);
}

/* The cache of this store that takes most space and can give some of it; NULL if none can. */
static const struct sherd_namespace *heaviest(struct sherd_eviction *eviction,
                                              const struct sherd_store *store, uint64_t beside)
{
    const struct sherd_namespaces *all = &eviction->partitions->namespaces;
    const struct sherd_namespace *most = NULL;

    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++) {
        if (!sherd_capacity_is_cache_in(&eviction->capacity, ns, store)) continue;
        weigh(eviction, ns, beside);
        if (!can_give(eviction, ns)) continue;
        if (!most || sherd_caches_at(eviction->caches, ns)->bytes >
                         sherd_caches_at(eviction->caches, most)->bytes)
            most = ns;
    }
    return most;
}

void sherd_eviction_note_new_limit(struct sherd_eviction *eviction)
{
    struct sherd_capacity *capacity = &eviction->capacity;

    capacity->memory.is_shrinking = capacity->disk.is_shrinking = true;
    capacity->memory.most_bytes = capacity->disk.most_bytes = 0;
}

/* All holders of a cache may have got the lower limit, and each victim frees space on all of them.
 * If each chose victims for its whole `lack`, k + m times too much would go. So it chooses its
 * share, and looks again when that is gone. */
static uint64_t share_of_lack(struct sherd_store_capacity *of, const struct sherd_namespace *ns,
                              uint64_t lack, uint64_t going_bytes)
{
    uint64_t share = (lack + going_bytes) / ((uint64_t)ns->k + ns->m);

    if (lack + going_bytes <= batch_bytes(ns, of->stats.bytes_soft_max)) of->is_shrinking = false;
    return share - MIN(going_bytes, share);
}

static void relieve_store(struct sherd_eviction *eviction, const struct sherd_store *store)
{
    const struct sherd_namespaces *all = &eviction->partitions->namespaces;
    const struct sherd_namespace *ns;
    struct sherd_victims_sum going = {0};
    bool has_cache = false, has_lfu = false;

    for (uint16_t i = 0; i < all->count; i++) {
        if (!sherd_capacity_is_cache_in(&eviction->capacity, &all->list[i], store)) continue;
        going.count += eviction->caches->victims.of[i].count;
        going.bytes += eviction->caches->victims.of[i].bytes;
        has_cache = true;
        if (all->list[i].evict == SHERD_EVICT_LFU) has_lfu = true;
    }
    if (!has_cache || store->ops->fault(store) < 0) return;

    struct sherd_store_capacity *of = sherd_capacity_of_store(&eviction->capacity, store);
    uint64_t beside = sherd_capacity_bytes_beside(&of->stats);
    uint64_t awaited = sherd_awaited_bytes(&of->awaited, eviction->clock->now_ms);
    uint64_t lack = excess(of, going, awaited);
    uint64_t for_repairs = excess_for_repairs(eviction, store, &of->stats, going.bytes);

    if (!store->ops->heat) sherd_counts_fit(&eviction->caches->counts, of->stats.shards);
    if (has_lfu) sherd_frequency_fit(&eviction->caches->frequency, of->stats.shards);
    if (lack == 0 && going.count == 0) of->is_shrinking = false;
    if (lack == 0 && for_repairs == 0) return;
    ns = heaviest(eviction, store, beside);
    if (ns && of->is_shrinking)
        choose(eviction, ns,
               share_of_lack(of, ns, MAX(lack, for_repairs), going.bytes + going.count * beside),
               beside, awaited != 0);
    else if (ns)
        choose(eviction, ns, MAX(lack, for_repairs) + batch_bytes(ns, of->stats.bytes_soft_max),
               beside, awaited != 0);
}

/* A quota counts only shards, so tombstones play no part here. */
static void relieve_quota(struct sherd_eviction *eviction, const struct sherd_namespace *ns)
{
    const struct sherd_namespace_capacity *of =
        sherd_capacity_of_namespace(&eviction->capacity, ns);
    uint64_t going = eviction->caches->victims.of[ns - eviction->partitions->namespaces.list].bytes;
    uint64_t awaited = sherd_awaited_bytes(&of->awaited, eviction->clock->now_ms);
    uint64_t wanted = of->holding.bytes + awaited;
    uint64_t allowed = sherd_capacity_high_water(of->holding.quota) + going;

    if (wanted <= allowed) return;
    weigh(eviction, ns, 0);
    choose(eviction, ns, wanted - allowed + batch_bytes(ns, of->holding.quota), 0, awaited != 0);
}

/* What comes before eviction in memory: expiry, the upkeep of the queues, and shedding. */
static void tend_memory(struct sherd_eviction *eviction, const struct sherd_store *memory)
{
    const struct sherd_namespace *all = eviction->partitions->namespaces.list;
    struct sherd_store_stats stats;

    memory->ops->stats(memory, &stats);
    if (stats.bytes > stats.bytes_soft_max / SHERD_CACHE_PARTS * EXPIRED_PARTS) {
        sherd_expiry_free(&eviction->expiry);
        memory->ops->stats(memory, &stats);
    }
    for (uint16_t i = 0; i < eviction->partitions->namespaces.count; i++) {
        tidy(eviction, &eviction->caches->list[i].led, &all[i]);
        tidy(eviction, &eviction->caches->list[i].others, &all[i]);
        tidy(eviction, &eviction->caches->list[i].unread, &all[i]);
    }
    sherd_shedding_step(&eviction->shedding, &stats);
}

void sherd_eviction_relieve(struct sherd_eviction *eviction)
{
    const struct sherd_namespaces *all = &eviction->partitions->namespaces;
    const struct sherd_store *memory = sherd_stores_memory(eviction->stores);

    if (memory) tend_memory(eviction, memory);
    sherd_capacity_refresh(&eviction->capacity);
    sherd_victims_review(&eviction->caches->victims, eviction->clock->now_ms,
                         atomic_load(&eviction->signals->is_evicting));
    /* A cache at its quota comes first, since what it gives up may spare the others. */
    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++)
        if (ns->k != 0 && ns->kind == SHERD_CACHE && ns->quota_bytes != 0)
            relieve_quota(eviction, ns);
    if (memory) relieve_store(eviction, memory);
    if (memory != eviction->stores->main) relieve_store(eviction, eviction->stores->main);
    sherd_capacity_refresh(&eviction->capacity); /* the next turn may find another map */
}
