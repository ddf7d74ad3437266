#include "server/cache/capacity.h"

#include <sys/param.h>

#include "coord/map/claim.h"
#include "coord/map/decision.h"
#include "coord/operation/large/chunk.h"

enum {
    HEADROOM_PARTS = 64, /* one in so many parts of a store is not for caches */
    DISK_GAP_PARTS = 4,  /* one in so many parts of a disk is kept free, to make compaction cheap */
    /* While chunks arrive, the budget (server/upkeep/budget.h) withholds the memory of so many of
       their shards, and at most one in so many parts of the store. */
    WITHHELD_SHARDS = 8,
    WITHHELD_PARTS = 4,
    RESERVED_PARTS = 8,
    UNSIZED_PARTS = 8, /* a cache evicts one in so many parts for a value that may not fit */
    AWAITED_MS = 500,  /* a writer that still waits has asked again by then */
    LAST_DELETES_BYTES = 256 << 10, /* of a disk, for the deletes of keys that are there */
};

void sherd_capacity_refresh(struct sherd_capacity *capacity)
{
    capacity->memory.is_measured = capacity->disk.is_measured = false;
    for (size_t i = 0; i < capacity->caches->partitions->namespaces.count; i++)
        capacity->namespaces[i].is_measured = false;
}

struct sherd_store_capacity *sherd_capacity_of_store(struct sherd_capacity *capacity,
                                                     const struct sherd_store *store)
{
    struct sherd_store_capacity *of = store->ops->limit ? &capacity->memory : &capacity->disk;

    if (of->is_measured) return of;
    of->is_measured = true;
    store->ops->stats(store, &of->stats);

    uint64_t limit = of->stats.bytes_soft_max;

    of->most_bytes = MAX(of->most_bytes, limit);
    of->high_water =
        store->ops->limit ? sherd_capacity_high_water(limit) : limit - limit / DISK_GAP_PARTS;
    return of;
}

struct sherd_namespace_capacity *sherd_capacity_of_namespace(struct sherd_capacity *capacity,
                                                             const struct sherd_namespace *ns)
{
    const struct sherd_partitions *partitions = capacity->caches->partitions;
    const struct sherd_store *store = sherd_stores_of(capacity->caches->stores, ns->first);
    struct sherd_namespace_capacity *of = &capacity->namespaces[ns - partitions->namespaces.list];

    if (of->is_measured) return of;
    of->is_measured = true;
    of->holding = (struct sherd_holding){.quota = UINT64_MAX};
    if (ns->quota_bytes != 0)
        of->holding.quota = sherd_caches_share_of(partitions, ns, ns->quota_bytes);
    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++) {
        if (partitions->states[p].incarnation == 0) continue;

        struct sherd_store_shards shards = store->ops->shards(store, p);

        of->holding.shards += shards.count;
        of->holding.bytes += shards.bytes;
    }
    return of;
}

bool sherd_capacity_is_cache_in(const struct sherd_capacity *capacity,
                                const struct sherd_namespace *ns, const struct sherd_store *store)
{
    return ns->k != 0 && ns->kind == SHERD_CACHE &&
           sherd_stores_of(capacity->caches->stores, ns->first) == store;
}

uint64_t sherd_capacity_bytes_beside(const struct sherd_store_stats *stats)
{
    uint64_t others = stats->shard_bytes + stats->bounds_bytes;

    return (stats->bytes - MIN(others, stats->bytes)) / (stats->keys - stats->bounds_keys + 1);
}

uint64_t sherd_capacity_garbage_bytes(const struct sherd_store_stats *stats)
{
    return stats->tombstones * sherd_capacity_bytes_beside(stats) + stats->bounds_bytes;
}

static void await(const struct sherd_capacity *capacity, struct sherd_awaited *awaited,
                  uint64_t bytes)
{
    uint64_t now_ms = capacity->caches->clock->now_ms;

    if (bytes >= sherd_awaited_bytes(awaited, now_ms))
        *awaited = (struct sherd_awaited){bytes, now_ms + AWAITED_MS};
}

/* Other nodes may still refuse the shard that was awaited, and more chunks may follow it. So its
 * space stays reserved for a moment, unless that would cost much of the limit a second time. */
static void note_admitted(struct sherd_awaited *awaited, uint64_t bytes, uint64_t limit)
{
    if (bytes >= awaited->bytes && bytes > limit / RESERVED_PARTS) awaited->bytes = 0;
}

/* What a smaller shard must leave free, or a stream of them would starve the one that waits. */
static uint64_t reserved_bytes(const struct sherd_capacity *capacity,
                               const struct sherd_awaited *awaited, uint64_t bytes)
{
    uint64_t reserved = sherd_awaited_bytes(awaited, capacity->caches->clock->now_ms);

    return bytes < reserved ? reserved : 0;
}

/* What the store would gain if its caches were empty. Zero if it has no cache. */
static uint64_t reclaimable_bytes(struct sherd_capacity *capacity, const struct sherd_store *store)
{
    const struct sherd_namespaces *all = &capacity->caches->partitions->namespaces;
    const struct sherd_store_stats *stats = &sherd_capacity_of_store(capacity, store)->stats;
    uint64_t freed = 0;
    bool has_cache = false;

    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++) {
        if (!sherd_capacity_is_cache_in(capacity, ns, store)) continue;

        const struct sherd_holding *holding = &sherd_capacity_of_namespace(capacity, ns)->holding;

        freed += holding->bytes + holding->shards * sherd_capacity_bytes_beside(stats);
        has_cache = true;
    }
    return has_cache ? freed + sherd_capacity_garbage_bytes(stats) : 0;
}

/* A value that takes the place of one as large is no new data. */
static uint64_t growth_of(const struct sherd_request *r, const struct sherd_record *record)
{
    const struct sherd_entry *old = sherd_record_newest_committed(record);

    return r->shard.size - MIN(old ? old->shard.size : 0, r->shard.size);
}

/* The largest value that a namespace can hold here, by its quota and by its store. A cached value
 * above the high-water mark would be evicted as soon as it is complete. */
static uint64_t most_by_quota(struct sherd_capacity *capacity, const struct sherd_namespace *ns)
{
    uint64_t quota = sherd_capacity_of_namespace(capacity, ns)->holding.quota;

    return ns->kind == SHERD_CACHE ? sherd_capacity_high_water(quota) : quota;
}

static uint64_t most_by_store(struct sherd_capacity *capacity, const struct sherd_store *store,
                              bool is_cache)
{
    const struct sherd_store_capacity *of = sherd_capacity_of_store(capacity, store);
    uint64_t limit = is_cache ? of->high_water : of->stats.bytes_soft_max;
    uint64_t kept = of->stats.bytes - MIN(reclaimable_bytes(capacity, store), of->stats.bytes);

    return limit - MIN(kept, limit);
}

/* A value of unknown size may fail at any chunk, and all that was evicted for it is then gone for
 * nothing. So beyond a small part of the cache, it gets only space that is free. */
static bool may_grow(struct sherd_capacity *capacity, const struct sherd_namespace *ns,
                     const struct sherd_request *r, uint64_t share)
{
    const struct sherd_store *store = sherd_stores_of(capacity->caches->stores, r->partition);
    const struct sherd_store_capacity *of = sherd_capacity_of_store(capacity, store);
    uint64_t held = sherd_capacity_of_namespace(capacity, ns)->holding.bytes;
    uint64_t by_quota = most_by_quota(capacity, ns);

    if (share > by_quota / UNSIZED_PARTS && held + r->shard.size > by_quota) {
        capacity->has_met_quota = true;
        return false;
    }
    return share <= most_by_store(capacity, store, true) / UNSIZED_PARTS ||
           of->stats.bytes + r->shard.size <= of->high_water;
}

/* Whether the request brings no chunk, or one of a value that can fit. A chunk's key says how many
 * come before it, so an upload can ask about its last chunk before it sends the others. */
static bool may_be_completed(struct sherd_capacity *capacity, const struct sherd_namespace *ns,
                             const struct sherd_request *r)
{
    struct sherd_chunk chunk;

    if (!sherd_chunk_parse(sherd_key_within(r->key), &chunk) || chunk.index == SHERD_CHUNK_CLAIM)
        return true;
    /* Nobody knows how small compressed chunks will be. A cache needs a guess, and takes this one
     * for typical. Its writer has learnt from the probe whether they would fit as they are. */
    if (ns->compress && ns->kind != SHERD_CACHE) return true;

    bool is_unsized = ns->kind == SHERD_CACHE && (r->flags & SHERD_UNSIZED);
    uint64_t each = is_unsized && ns->compress ? r->shard.size * ns->k : SHERD_CHUNK_BYTES;

    const struct sherd_store *store = sherd_stores_of(capacity->caches->stores, r->partition);
    const struct sherd_store_capacity *of = sherd_capacity_of_store(capacity, store);
    uint64_t before = chunk.index * each;
    uint64_t share =
        sherd_caches_share_of(capacity->caches->partitions, ns, before) + r->shard.size;

    capacity->has_met_quota |= share > most_by_quota(capacity, ns);
    if (share > most_by_quota(capacity, ns)) return false;
    /* What a store holds may include the chunks that this very upload has sent so far. */
    if (ns->kind != SHERD_CACHE) return share <= of->stats.bytes_soft_max;
    if (is_unsized && !may_grow(capacity, ns, r, share)) return false;
    if (store->ops->limit) {
        uint64_t shard = SHERD_VALUE_BYTES_MAX / ns->k;
        uint64_t withheld = MIN(WITHHELD_SHARDS * shard, of->most_bytes / WITHHELD_PARTS);

        share += withheld - MIN(of->most_bytes - of->stats.bytes_soft_max, withheld);
    }
    return share <= most_by_store(capacity, store, true);
}

static enum sherd_space space_in_quota(struct sherd_capacity *capacity,
                                       const struct sherd_namespace *ns, uint64_t shard_size,
                                       uint64_t growth)
{
    const struct sherd_namespace_capacity *of = sherd_capacity_of_namespace(capacity, ns);
    uint64_t wanted = of->holding.bytes + growth + reserved_bytes(capacity, &of->awaited, growth);

    if (shard_size > most_by_quota(capacity, ns)) return SHERD_SPACE_NONE;
    if (growth == 0 || wanted <= of->holding.quota) return SHERD_SPACE_FREE;
    return ns->kind == SHERD_CACHE ? SHERD_SPACE_COMING : SHERD_SPACE_NONE;
}

/* For a request that has found no space: whether it is worth waiting. */
static enum sherd_space prospect(struct sherd_capacity *capacity, const struct sherd_store *store,
                                 uint64_t bytes, bool is_cache)
{
    const struct sherd_store_capacity *of = sherd_capacity_of_store(capacity, store);

    if (store->ops->fault(store) < 0) return SHERD_SPACE_NONE;
    /* A disk has the space of deleted values again only after it has been compacted. */
    if (!store->ops->limit && of->stats.bytes + bytes < of->high_water) return SHERD_SPACE_COMING;
    if (reclaimable_bytes(capacity, store) == 0) return SHERD_SPACE_NONE;
    return bytes < most_by_store(capacity, store, is_cache) ? SHERD_SPACE_COMING : SHERD_SPACE_NONE;
}

static enum sherd_space space_in_store(struct sherd_capacity *capacity,
                                       const struct sherd_store *store, bool is_cache,
                                       const struct sherd_request *r)
{
    size_t size = r->shard.size;

    if (is_cache) {
        const struct sherd_store_capacity *of = sherd_capacity_of_store(capacity, store);

        size += of->stats.bytes_soft_max / HEADROOM_PARTS +
                reserved_bytes(capacity, &of->awaited, size);
    }
    if (store->ops->has_room(store, r->key.size, size, false)) return SHERD_SPACE_FREE;
    return prospect(capacity, store, r->shard.size, is_cache);
}

static enum sherd_space admit_value(struct sherd_capacity *capacity,
                                    const struct sherd_namespace *ns, const struct sherd_request *r,
                                    const struct sherd_record *record)
{
    const struct sherd_store *store = sherd_stores_of(capacity->caches->stores, r->partition);
    struct sherd_store_capacity *of_store = store->ops->limit ? &capacity->memory : &capacity->disk;
    struct sherd_namespace_capacity *of_ns =
        &capacity->namespaces[ns - capacity->caches->partitions->namespaces.list];
    uint64_t growth = growth_of(r, record);
    enum sherd_space in_store = space_in_store(capacity, store, ns->kind == SHERD_CACHE, r);
    enum sherd_space in_quota =
        ns->quota_bytes ? space_in_quota(capacity, ns, r->shard.size, growth) : SHERD_SPACE_FREE;

    capacity->has_met_quota = in_quota != SHERD_SPACE_FREE;
    if (in_store == SHERD_SPACE_NONE || in_quota == SHERD_SPACE_NONE ||
        !may_be_completed(capacity, ns, r))
        return SHERD_SPACE_NONE;
    if (in_store == SHERD_SPACE_COMING) await(capacity, &of_store->awaited, r->shard.size);
    if (in_quota == SHERD_SPACE_COMING) await(capacity, &of_ns->awaited, growth);
    if (in_store == SHERD_SPACE_COMING || in_quota == SHERD_SPACE_COMING) return SHERD_SPACE_COMING;
    note_admitted(&of_store->awaited, r->shard.size, of_store->high_water);
    note_admitted(&of_ns->awaited, growth, of_ns->holding.quota);
    of_ns->holding.bytes += growth;
    return SHERD_SPACE_FREE;
}

static bool is_lock(const struct sherd_request *r)
{
    const unsigned lock = SHERD_META_TOMBSTONE | SHERD_META_PROVISIONAL;

    return r->kind == SHERD_PREPARE && (r->meta.flags & lock) == lock;
}

/* A gateway writes a claim before it deletes an object, and marks a bucket before it deletes it. */
static bool is_claim_or_mark(const struct sherd_request *r, const struct sherd_record *record)
{
    const struct sherd_entry *old = sherd_record_newest_committed(record);

    return sherd_is_claim(r->key, r->meta.size) ||
           (sherd_is_rewritten_to_delete(r->key, r->meta.size) && old &&
            !(old->meta.flags & SHERD_META_TOMBSTONE));
}

/* Whether a delete cannot go on without the request. The claim of a new upload is no such step. */
static bool is_step_of_delete(const struct sherd_request *r, const struct sherd_record *record)
{
    struct sherd_ballot transaction;

    if (sherd_decision_parse(r->key, &transaction)) return (r->flags & SHERD_FROM_RESERVE) != 0;
    return is_lock(r) ||
           (is_claim_or_mark(r, record) && (sherd_request_has_home(r) || record->count != 0));
}

/* A transaction may name absent keys among those that it deletes. Neither such a lock nor a claim
 * frees anything itself, so they leave half of the reserve for repairs. A disk has a further part
 * that only deletes may use, and so the steps of a delete go on there. */
static bool has_room_before_delete(const struct sherd_store *store, const struct sherd_request *r,
                                   const struct sherd_record *record)
{
    size_t kept = record->count != 0 ? 0 : LAST_DELETES_BYTES;
    struct sherd_store_stats stats;

    if (!store->ops->limit && is_step_of_delete(r, record))
        return store->ops->has_room(store, r->key.size + r->shard.size + kept, 0, true);
    if (!is_lock(r) && !is_claim_or_mark(r, record)) return false;
    store->ops->stats(store, &stats);
    return store->ops->has_room(store, r->key.size, (stats.bytes_max - stats.bytes_soft_max) / 2,
                                true);
}

enum sherd_space sherd_capacity_admit(struct sherd_capacity *capacity,
                                      const struct sherd_request *r,
                                      const struct sherd_record *record)
{
    const struct sherd_store *store = sherd_stores_of(capacity->caches->stores, r->partition);
    const struct sherd_namespace *ns;

    capacity->has_met_quota = false;
    if (r->kind != SHERD_PREPARE && r->kind != SHERD_INSERT && r->kind != SHERD_ABORT &&
        r->kind != SHERD_PROMISE)
        return SHERD_SPACE_FREE;
    ns = sherd_namespaces_of_partition(&capacity->caches->partitions->namespaces, r->partition);
    if (ns && r->kind == SHERD_PREPARE && !(r->flags & SHERD_FROM_RESERVE) &&
        !(r->meta.flags & SHERD_META_TOMBSTONE) && !is_claim_or_mark(r, record))
        return admit_value(capacity, ns, r, record);
    if (store->ops->has_room(store, r->key.size, r->shard.size,
                             sherd_request_may_use_reserve(r, record)) ||
        has_room_before_delete(store, r, record))
        return SHERD_SPACE_FREE;
    return prospect(capacity, store, r->shard.size, false);
}
