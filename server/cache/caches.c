#include "server/cache/caches.h"

#include <sherd/ecc.h>
#include <sys/param.h>

#include "coord/operation/large/chunk.h"
#include "coord/wire/origin.h"

void sherd_cache_clear(struct sherd_cache *cache, uint16_t id, enum sherd_evict_policy policy)
{
    sherd_evict_fini(&cache->led);
    sherd_evict_fini(&cache->others);
    sherd_evict_fini(&cache->unread);
    sherd_evict_fini(&cache->whole);
    *cache = (struct sherd_cache){.ns = id,
                                  .led = {.policy = policy},
                                  .others = {.policy = policy},
                                  .unread = {.policy = SHERD_EVICT_LRU}};
}

void sherd_caches_fini(struct sherd_caches *caches)
{
    for (size_t i = 0; i < SHERD_NAMESPACES_MAX; i++)
        sherd_cache_clear(&caches->list[i], 0, SHERD_EVICT_S3FIFO);
    sherd_counts_fini(&caches->counts);
    sherd_frequency_fini(&caches->frequency);
}

void sherd_caches_fit(struct sherd_caches *caches)
{
    for (unsigned i = 0; i < SHERD_NAMESPACES_MAX; i++) {
        const struct sherd_namespace *ns = &caches->partitions->namespaces.list[i];
        struct sherd_cache *cache = &caches->list[i];
        bool is_cache =
            i < caches->partitions->namespaces.count && ns->k != 0 && ns->kind == SHERD_CACHE;

        if (!is_cache)
            sherd_cache_clear(cache, 0, SHERD_EVICT_S3FIFO);
        else if (cache->ns != ns->id)
            sherd_cache_clear(cache, ns->id, (enum sherd_evict_policy)ns->evict);
    }
}

uint8_t sherd_cache_slots_read(const struct sherd_namespace *ns) { return ns->k > 1 ? ns->k : 2; }

/* The namespace of a partition, if that is a cache and this node holds a slot of it. */
static const struct sherd_namespace *held_cache(const struct sherd_caches *caches,
                                                uint16_t partition)
{
    const struct sherd_namespace *ns =
        sherd_namespaces_of_partition(&caches->partitions->namespaces, partition);
    bool is_held = caches->partitions->states[partition].incarnation != 0;

    return ns && ns->kind == SHERD_CACHE && is_held ? ns : NULL;
}

struct sherd_evict *sherd_caches_queue_of(struct sherd_caches *caches, uint16_t partition)
{
    const struct sherd_partition_state *state = &caches->partitions->states[partition];
    const struct sherd_namespace *ns = held_cache(caches, partition);

    if (!ns || !sherd_stores_is_in_memory(caches->stores, partition)) return NULL;
    if (sherd_slots_first(state->holders) == state->slot) return &sherd_caches_at(caches, ns)->led;
    if (state->slot >= sherd_cache_slots_read(ns)) return &sherd_caches_at(caches, ns)->unread;
    return &sherd_caches_at(caches, ns)->others;
}

uint64_t sherd_caches_share_of(const struct sherd_partitions *partitions,
                               const struct sherd_namespace *ns, uint64_t bytes)
{
    uint64_t held = 0, slots = (uint64_t)ns->k * ns->partitions;

    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++)
        held += partitions->states[p].incarnation != 0;
    return slots ? bytes / slots * held + bytes % slots * held / slots : 0;
}

/* The entry that readers find. One whose shard was freed keeps its heat as long as its key is
 * queued, so that the next value of that key is not queued a second time. */
static const struct sherd_entry *newest_of(const struct sherd_record *record)
{
    const struct sherd_entry *e = sherd_record_newest_committed(record);

    return e && e->handle ? e : NULL;
}

/* The entry of a large value counts although it has no shard: it stands for its chunks. */
static bool is_value(const struct sherd_caches *caches, const struct sherd_entry *e)
{
    return e->has_shard || ((e->meta.flags & SHERD_META_LARGE) &&
                            !sherd_meta_is_absent(&e->meta, caches->clock->wall_ms));
}

bool sherd_caches_is_evictable(const struct sherd_caches *caches, struct sherd_bytes key,
                               const struct sherd_entry *e)
{
    struct sherd_chunk chunk;

    return is_value(caches, e) && !sherd_chunk_parse(sherd_key_within(key), &chunk) &&
           !sherd_origin_is_record(key);
}

struct sherd_candidate sherd_caches_candidate(const struct sherd_caches *caches, uint16_t partition,
                                              uint64_t hash, const struct sherd_entry *e)
{
    const struct sherd_namespace *ns = held_cache(caches, partition);
    uint64_t bytes = e->shard.size;

    if (ns && (e->meta.flags & SHERD_META_LARGE))
        bytes += sherd_caches_share_of(caches->partitions, ns, sherd_meta_value_size(&e->meta));
    return (struct sherd_candidate){partition, hash, e->version, (uint32_t)MIN(bytes, UINT32_MAX)};
}

struct sherd_cached sherd_caches_find(struct sherd_caches *caches,
                                      const struct sherd_store_key *key,
                                      const struct sherd_record *record)
{
    const struct sherd_store *store = sherd_stores_of(caches->stores, key->partition);
    const struct sherd_entry *e = held_cache(caches, key->partition) ? newest_of(record) : NULL;

    if (!e) return (struct sherd_cached){0};

    bool is_large = (e->meta.flags & SHERD_META_LARGE) != 0;

    return (struct sherd_cached){
        .is_there = sherd_caches_is_evictable(caches, key->key, e),
        .heat = store->ops->heat ? store->ops->heat(e->handle) : SHERD_HEAT_COLD,
        .version = e->version,
        .shard_size = e->shard.size,
        .upload = is_large ? e->meta.checksum : 0,
        .large_size = is_large ? sherd_meta_value_size(&e->meta) : 0,
    };
}

static void note_chunk_gone(struct sherd_caches *caches, const struct sherd_namespace *ns,
                            const struct sherd_chunk *chunk, size_t shard_size)
{
    uint8_t owner[SHERD_KEY_BYTES_MAX];
    size_t size = sherd_key_in(ns->id, chunk->owner, owner);

    sherd_victims_note_chunk_gone(
        &caches->victims, sherd_hash_key(caches->partitions->cluster, owner, size), shard_size);
}

/* What the key had `before` has been replaced by `e`. Each holder of a large value counts its
 * chunks as going, whoever has removed it, or each would evict another one meanwhile. */
static void note_replaced(struct sherd_caches *caches, const struct sherd_namespace *ns,
                          const struct sherd_store_key *key, struct sherd_cached before,
                          const struct sherd_entry *e)
{
    struct sherd_chunk chunk;

    sherd_victims_note_gone(&caches->victims, key->hash);
    if (sherd_chunk_parse(sherd_key_within(key->key), &chunk))
        note_chunk_gone(caches, ns, &chunk, before.shard_size);
    if (before.upload == 0 || before.upload == e->meta.checksum) return;
    sherd_victims_add(
        &caches->victims,
        (struct sherd_victim){
            .hash = key->hash,
            .since_ms = caches->clock->now_ms,
            .bytes = (uint32_t)MIN(sherd_caches_share_of(caches->partitions, ns, before.large_size),
                                   UINT32_MAX),
            .place = (uint8_t)(ns - caches->partitions->namespaces.list),
            .is_chunks = true,
        });
}

/* What was just written has its parity. */
static void note_whole(struct sherd_caches *caches, const struct sherd_store_key *key,
                       const struct sherd_evict *queue)
{
    const struct sherd_namespaces *all = &caches->partitions->namespaces;
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(all, key->partition);
    struct sherd_cache *cache = &caches->list[ns - all->list];

    if (cache->sheds && queue == &cache->led) sherd_evict_add(&cache->whole, key->hash);
}

/* `is_used`: the value was read, or is a new version. */
static void warm_in_memory(struct sherd_caches *caches, const struct sherd_store_key *key,
                           const struct sherd_entry *e, enum sherd_heat heat, bool is_used,
                           bool comes)
{
    struct sherd_evict *queue = sherd_caches_queue_of(caches, key->partition);

    if (heat != SHERD_HEAT_NONE) {
        if (is_used && heat < SHERD_HEAT_HOT) heat++;
    } else if (!comes || (!is_used && sherd_victims_has(&caches->victims, key->hash))) {
        return; /* a victim is queued again only when its eviction has been given up */
    } else if (sherd_evict_add(queue, key->hash)) {
        heat = SHERD_HEAT_COLD;
    }
    if (comes && caches->parity->is_pressed) note_whole(caches, key, queue);
    sherd_stores_memory(caches->stores)->ops->set_heat(e->handle, heat);
}

void sherd_caches_warm(struct sherd_caches *caches, const struct sherd_store_key *key,
                       const struct sherd_record *record, struct sherd_cached before,
                       const struct sherd_request *r)
{
    bool reads = r->kind == SHERD_READ && (r->flags & SHERD_UNNOTICED) == 0;
    bool comes = r->kind == SHERD_COMMIT || r->kind == SHERD_INSERT;
    const struct sherd_namespace *ns = reads || comes ? held_cache(caches, key->partition) : NULL;
    const struct sherd_entry *e = ns ? sherd_record_newest_committed(record) : NULL;

    if (!e) return;

    bool is_new = !sherd_ballot_equal(e->version, before.version);
    bool is_evictable = sherd_caches_is_evictable(caches, key->key, e);

    if (comes && is_new && !sherd_ballot_is_zero(before.version))
        note_replaced(caches, ns, key, before, e);
    if (ns->evict == SHERD_EVICT_LFU && is_evictable && (reads || is_new))
        sherd_frequency_note(&caches->frequency, key->hash);
    if (sherd_stores_is_in_memory(caches->stores, key->partition)) {
        if (is_evictable && e->handle)
            warm_in_memory(caches, key, e, before.heat, reads || is_new, comes);
    } else if (is_evictable && (reads || is_new)) {
        sherd_counts_set(&caches->counts, key->hash,
                         sherd_counts_get(&caches->counts, key->hash) + 1);
    } else if (!is_evictable && before.is_there) {
        sherd_counts_set(&caches->counts, key->hash, 0);
    }
}

const struct sherd_entry *sherd_caches_newest_at(struct sherd_caches *caches, uint16_t partition,
                                                 uint64_t hash, struct sherd_record *record)
{
    struct sherd_store_key cursor = {.partition = partition, .hash = hash}, key;

    if (sherd_records_next_of_hash(caches->records, &cursor, &key, record) != 1) return NULL;
    return newest_of(record);
}

bool sherd_caches_belongs(struct sherd_caches *caches, const struct sherd_entry *e,
                          uint16_t partition, const struct sherd_evict *queue)
{
    return e && is_value(caches, e) && sherd_caches_queue_of(caches, partition) == queue;
}
