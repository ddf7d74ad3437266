#include "server/cache/caches.h"

enum {
    STAYS_MS = 500, /* so long after the last eviction, victims are taken to stay */
};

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

struct sherd_evict *sherd_caches_queue_of(struct sherd_caches *caches, uint16_t partition)
{
    const struct sherd_namespaces *all = &caches->partitions->namespaces;
    const struct sherd_partition_state *state = &caches->partitions->states[partition];
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(all, partition);

    if (!ns || ns->kind != SHERD_CACHE || !sherd_stores_is_in_memory(caches->stores, partition) ||
        state->incarnation == 0)
        return NULL;
    if (sherd_slots_first(state->holders) == state->slot) return &caches->list[ns - all->list].led;
    if (state->slot >= sherd_cache_slots_read(ns)) return &caches->list[ns - all->list].unread;
    return &caches->list[ns - all->list].others;
}

/* The entry that readers find. One whose shard was freed keeps its heat as long as its key is
 * queued, so that the next value of that key is not queued a second time. */
static const struct sherd_entry *newest_of(const struct sherd_record *record)
{
    const struct sherd_entry *e = sherd_record_newest_committed(record);

    return e && e->handle ? e : NULL;
}

/* Whether the entry is one to be queued and evicted. That of a large value has no shard; left out,
 * it would stay for ever when its chunks have gone. */
static bool is_value(const struct sherd_caches *caches, const struct sherd_entry *e)
{
    return e->has_shard || ((e->meta.flags & SHERD_META_LARGE) &&
                            !sherd_meta_is_absent(&e->meta, caches->clock->wall_ms));
}

struct sherd_cached sherd_caches_find(struct sherd_caches *caches,
                                      const struct sherd_store_key *key,
                                      const struct sherd_record *record)
{
    const struct sherd_entry *e =
        sherd_caches_queue_of(caches, key->partition) ? newest_of(record) : NULL;

    if (!e) return (struct sherd_cached){0};
    return (struct sherd_cached){.is_there = is_value(caches, e),
                                 .heat = sherd_stores_memory(caches->stores)->ops->heat(e->handle),
                                 .version = e->version,
                                 .shard_size = e->shard.size};
}

/* A value that was in no queue has gone, was replaced, or is queued again: mostly one that was
 * chosen here. What other nodes chose must not count: ours would be forgotten, and more chosen in
 * their place. One that was never counted (repaired, or given up on) makes the figures too low,
 * until the next are chosen. */
static void note_going_no_more(struct sherd_caches *caches, size_t shard_size)
{
    if (caches->going == 0) return;
    caches->going--;
    caches->going_bytes = caches->going > 0 && caches->going_bytes > shard_size
                              ? caches->going_bytes - shard_size
                              : 0;
    caches->went_ms = caches->clock->now_ms;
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

void sherd_caches_warm(struct sherd_caches *caches, const struct sherd_store_key *key,
                       const struct sherd_record *record, struct sherd_cached before,
                       const struct sherd_request *r)
{
    bool is_queued = before.heat != SHERD_HEAT_NONE;
    bool reads = r->kind == SHERD_READ && (r->flags & SHERD_UNNOTICED) == 0 && is_queued;
    bool comes = r->kind == SHERD_COMMIT || r->kind == SHERD_INSERT;
    struct sherd_evict *queue =
        reads || comes ? sherd_caches_queue_of(caches, key->partition) : NULL;
    const struct sherd_entry *e = queue ? newest_of(record) : NULL;
    enum sherd_heat now = before.heat;

    if (comes && before.is_there && !is_queued) note_going_no_more(caches, before.shard_size);
    if (!e || !is_value(caches, e)) return;
    bool is_written_again = is_queued && !sherd_ballot_equal(e->version, before.version);
    if ((reads || is_written_again) && now < SHERD_HEAT_HOT) now++;
    if (!is_queued && sherd_evict_add(queue, key->hash)) now = SHERD_HEAT_COLD;
    if (comes && caches->parity->is_pressed) note_whole(caches, key, queue);
    sherd_stores_memory(caches->stores)->ops->set_heat(e->handle, now);
}

const struct sherd_entry *sherd_caches_newest_at(struct sherd_caches *caches, uint16_t partition,
                                                 uint64_t hash, struct sherd_record *record)
{
    struct sherd_store_key cursor = {.partition = partition, .hash = hash}, key;

    if (sherd_records_next(caches->records, &cursor, false, &key, record) != 1 || key.hash != hash)
        return NULL;
    return newest_of(record);
}

bool sherd_caches_belongs(struct sherd_caches *caches, const struct sherd_entry *e,
                          uint16_t partition, const struct sherd_evict *queue)
{
    return e && is_value(caches, e) && sherd_caches_queue_of(caches, partition) == queue;
}

void sherd_caches_note_victim(struct sherd_caches *caches, size_t shard_size)
{
    if (caches->going++ == 0) caches->went_ms = caches->clock->now_ms;
    caches->going_bytes += shard_size;
}

/* Victims that do not go stop counting as free. But not while evictions run: those that wait for a
 * hung node may all succeed later, and so would any that were chosen in their place. */
void sherd_caches_give_up_on_victims(struct sherd_caches *caches, bool is_evicting)
{
    if (is_evicting) caches->went_ms = caches->clock->now_ms;
    if (caches->clock->now_ms - caches->went_ms > STAYS_MS) caches->going = caches->going_bytes = 0;
}
