/* pressure.c - what goes from a cache when memory is nearly full.
 *
 * A value of a cache goes everywhere at once, by a conditional delete, so that no orphan shards
 * stay behind (PROTOCOL 8). The holder of its lowest slot decides: it sees the reads, and nobody
 * evicts against anybody, unless some node has less room than others. What is chosen here is
 * deleted by the background thread (LIST EVICT). What has expired is freed before (expired.c). */
#include <sys/param.h>

#include "server/service/service_parts.h"

enum {
    LOOKS_MAX = 512,         /* keys looked at in one turn */
    PARTS = 16,              /* of the room: it is relieved ... */
    BEGIN_PARTS = 15,        /* ... when more than so many are used */
    TOMBSTONE_PARTS = 2,     /* kept free at most, for tombstones */
    FLOODED_PARTS = 8,       /* when they take so many, nothing more is evicted */
    REPAIR_STEPS = 4,        /* of the reserve: one is freed for repairs that lack room */
    SHED_PARTS = 12,         /* with more than that parity goes ... */
    REGAIN_PARTS = 10,       /* ... which comes back with less than that */
    EXPIRED_PARTS = 11,      /* with more than that goes what has expired */
    SHED_EVERY_MS = 250,     /* by then what was chosen has gone */
    WHOLE_AGAIN_MS = 600000, /* so often all are looked at again */
    WHOLE_SHARE = 4,         /* of the values one in so many, at least, has its parity */
    LOPSIDED = 2,            /* times the values of other partitions: then those of `unread` go */
    CHANCE = 2,              /* times the root of a count: so far it may be off by chance */
    SHEDS_MAX = 1024,        /* values whose parity is going */
    STAYS_MS = 500,          /* so long after the last eviction, victims are taken to stay */
};

/* ---- who is warm ---- */

void sherd_service_clear_cache(struct sherd_cache *cache, uint16_t id,
                               enum sherd_evict_policy policy)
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

void sherd_service_fit_caches(struct sherd_service *s)
{
    for (uint16_t i = 0; i < SHERD_NAMESPACES_MAX; i++) {
        const struct sherd_namespace *ns = &s->partitions.namespaces.list[i];
        struct sherd_cache *cache = &s->pressure.caches[i];
        bool is_cache = i < s->partitions.namespaces.count && ns->k != 0 && ns->kind == SHERD_CACHE;

        if (!is_cache)
            sherd_service_clear_cache(cache, 0, SHERD_EVICT_S3FIFO);
        else if (cache->ns != ns->id)
            sherd_service_clear_cache(cache, ns->id, (enum sherd_evict_policy)ns->evict);
    }
}

static bool is_in_memory(const struct sherd_service *s, uint16_t partition)
{
    return sherd_service_store_of(s, partition)->ops->heat != NULL;
}

/* Readers ask the first k slots. Where that is one, another one can make room, too. */
static uint8_t slots_read(const struct sherd_namespace *ns) { return ns->k > 1 ? ns->k : 2; }

/* The queue for values of this partition; NULL: it is no cache, or is not held here. */
static struct sherd_evict *queue_of(struct sherd_service *s, uint16_t partition)
{
    const struct sherd_namespaces *all = &s->partitions.namespaces;
    const struct sherd_partition_state *state = &s->states[partition];
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(all, partition);

    if (!ns || ns->kind != SHERD_CACHE || !is_in_memory(s, partition) || state->incarnation == 0)
        return NULL;
    if (sherd_slots_first(state->holders) == state->slot)
        return &s->pressure.caches[ns - all->list].led;
    if (state->slot >= slots_read(ns)) return &s->pressure.caches[ns - all->list].unread;
    return &s->pressure.caches[ns - all->list].others;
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
static bool is_value(const struct sherd_service *s, const struct sherd_entry *e)
{
    return e->has_shard ||
           ((e->meta.flags & SHERD_META_LARGE) && !sherd_meta_is_absent(&e->meta, s->wall_ms));
}

struct sherd_cached sherd_service_cached(struct sherd_service *s, const struct sherd_store_key *key,
                                         const struct sherd_record *record)
{
    const struct sherd_entry *e = queue_of(s, key->partition) ? newest_of(record) : NULL;

    if (!e) return (struct sherd_cached){0};
    return (struct sherd_cached){.is_there = is_value(s, e),
                                 .heat = sherd_service_memory(s)->ops->heat(e->handle),
                                 .version = e->version,
                                 .shard_size = e->shard.size};
}

/* A value that was in no queue has gone, was replaced, or is queued again: mostly one that was
 * chosen here. What other nodes chose must not count: ours would be forgotten, and more chosen in
 * their place. One that was never counted (repaired, or given up on) makes the figures too low,
 * until the next are chosen. */
static void note_going_no_more(struct sherd_service *s, size_t shard_size)
{
    struct sherd_pressure *p = &s->pressure;

    if (p->going == 0) return;
    p->going--;
    p->going_bytes = p->going > 0 && p->going_bytes > shard_size ? p->going_bytes - shard_size : 0;
    p->went_ms = s->now_ms;
}

/* What was just written has its parity. */
static void note_whole(struct sherd_service *s, const struct sherd_store_key *key,
                       const struct sherd_evict *queue)
{
    const struct sherd_namespaces *all = &s->partitions.namespaces;
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(all, key->partition);
    struct sherd_cache *cache = &s->pressure.caches[ns - all->list];

    if (cache->sheds && queue == &cache->led) sherd_evict_add(&cache->whole, key->hash);
}

void sherd_service_warm(struct sherd_service *s, const struct sherd_store_key *key,
                        const struct sherd_record *record, struct sherd_cached before,
                        const struct sherd_request *r)
{
    bool is_queued = before.heat != SHERD_HEAT_NONE;
    bool reads = r->kind == SHERD_READ && (r->flags & SHERD_UNNOTICED) == 0 && is_queued;
    bool comes = r->kind == SHERD_COMMIT || r->kind == SHERD_INSERT;
    struct sherd_evict *queue = reads || comes ? queue_of(s, key->partition) : NULL;
    const struct sherd_entry *e = queue ? newest_of(record) : NULL;
    enum sherd_heat now = before.heat;

    if (comes && before.is_there && !is_queued) note_going_no_more(s, before.shard_size);
    if (!e || !is_value(s, e)) return;
    bool is_written_again = is_queued && !sherd_ballot_equal(e->version, before.version);
    if ((reads || is_written_again) && now < SHERD_HEAT_HOT) now++;
    if (!is_queued && sherd_evict_add(queue, key->hash)) now = SHERD_HEAT_COLD;
    if (comes && s->pressure.pressed) note_whole(s, key, queue);
    sherd_service_memory(s)->ops->set_heat(e->handle, now);
}

/* ---- parity ---- */

/* The cache of which this node holds parity in that partition, in memory; NULL: of none. */
static const struct sherd_namespace *cache_with_parity(const struct sherd_service *s,
                                                       uint16_t partition)
{
    const struct sherd_namespace *ns =
        sherd_namespaces_of_partition(&s->partitions.namespaces, partition);
    bool is_it = ns && ns->kind == SHERD_CACHE && is_in_memory(s, partition);

    return is_it && s->states[partition].slot >= ns->k ? ns : NULL;
}

/* What is wanted of a cache depends on the room there is, so no record says that it was shed: what
 * lacks its parity under pressure is as it should be, and what lacks it without is repaired. */
bool sherd_service_sheds(const struct sherd_service *s, uint16_t partition)
{
    const struct sherd_namespace *ns = s->pressure.pressed ? cache_with_parity(s, partition) : NULL;

    return ns && ns->shed_parity;
}

void sherd_service_mark_shed(const struct sherd_service *s, uint16_t partition,
                             struct sherd_record *record)
{
    if (sherd_service_sheds(s, partition)) sherd_record_mark_shed(record);
}

void sherd_service_regain(struct sherd_service *s, const struct sherd_store_key *key,
                          const struct sherd_record *record)
{
    const struct sherd_entry *e = &record->entries[0];

    if (!s->states[key->partition].voter) return; /* its room is for what it has yet to learn */
    if (record->count == 1 && e->committed && !e->has_shard &&
        !sherd_meta_is_empty(&e->meta, s->wall_ms) && cache_with_parity(s, key->partition) &&
        !sherd_service_sheds(s, key->partition))
        sherd_service_repair_later(s, key, s->now_ms);
}

/* ---- who goes ---- */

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
static void weigh(struct sherd_service *s, struct sherd_cache *cache,
                  const struct sherd_namespace *ns, const struct sherd_store_stats *stats)
{
    const struct sherd_store *memory = sherd_service_memory(s);
    struct weight read = {0}, unread = {0};
    uint64_t writable = 0, bytes = 0;

    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++) {
        if (atomic_load(&s->signals->is_unwritable[p])) continue;
        writable++;
        const struct sherd_evict *queue = queue_of(s, p);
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
static struct sherd_evict *next_queue(struct sherd_service *s, const struct sherd_namespace **ns)
{
    struct sherd_cache *most = NULL;

    for (uint16_t i = 0; i < s->partitions.namespaces.count; i++) {
        struct sherd_cache *c = &s->pressure.caches[i];
        if (c->bytes == 0 || (count_read(c) == 0 && !is_turn_of_unread(c)))
            continue; /* none can go */
        if (most && c->bytes <= most->bytes) continue;
        most = c;
        *ns = &s->partitions.namespaces.list[i];
    }
    if (!most) return NULL;
    if (is_turn_of_unread(most)) return &most->unread;
    /* Of the led ones, where all have as much room. */
    size_t share = count_read(most) / slots_read(*ns), led = sherd_evict_count(&most->led);
    return led > 0 && led >= share - share / 8 ? &most->led : &most->others;
}

static const struct sherd_entry *newest_at(struct sherd_service *s, uint16_t partition,
                                           uint64_t hash, struct sherd_record *record)
{
    struct sherd_store_key cursor = {.partition = partition, .hash = hash}, key;

    if (sherd_service_next(s, &cursor, false, &key, record) != 1 || key.hash != hash) return NULL;
    return newest_of(record);
}

/* Whether it is a value, and one for this queue: nodes come and go. */
static bool belongs(struct sherd_service *s, const struct sherd_entry *e, uint16_t partition,
                    const struct sherd_evict *queue)
{
    return e && is_value(s, e) && queue_of(s, partition) == queue;
}

/* The value of a queued key, if it still belongs there. Else the entry loses its heat, since the
 * caller drops the key; the walk queues a value where it belongs. */
static const struct sherd_entry *queued_value(struct sherd_service *s,
                                              const struct sherd_evict *queue, uint16_t partition,
                                              uint64_t hash, struct sherd_record *record)
{
    const struct sherd_entry *e = newest_at(s, partition, hash, record);

    if (!e || belongs(s, e, partition, queue)) return e;
    sherd_service_memory(s)->ops->set_heat(e->handle, SHERD_HEAT_NONE);
    return NULL;
}

/* From now on the parity of this cache goes, or stays. */
static void turn_shedding(struct sherd_service *s, struct sherd_cache *cache, bool sheds)
{
    sherd_evict_fini(&cache->whole);
    cache->whole.policy = SHERD_EVICT_LRU;
    cache->goes = SHERD_HEAT_NONE;
    cache->looks = 0;
    cache->sheds = sheds;
    cache->whole_ms = s->now_ms;
    cache->unshed = atomic_load(&s->signals->unshed);
    if (sheds) sherd_evict_copy(&cache->whole, &cache->led); /* without memory: some of them */
}

/* Whether `whole` is to be made anew: with keys that were written again and again, or, after some
 * time, to find those whose parity could not go when they were chosen. */
static bool is_worn(const struct sherd_service *s, const struct sherd_cache *cache)
{
    size_t led = sherd_evict_count(&cache->led), whole = sherd_evict_count(&cache->whole);

    if (whole > 2 * led + LOOKS_MAX) return true;
    return whole <= led / WHOLE_SHARE && s->now_ms - cache->whole_ms >= WHOLE_AGAIN_MS &&
           atomic_load(&s->signals->unshed) != cache->unshed;
}

/* In the first round through `whole` the parity of cold values goes, in the next that of those that
 * were read once, then all. */
static void begin_round(struct sherd_cache *cache)
{
    cache->looks = sherd_evict_count(&cache->whole);
    if (cache->goes < SHERD_HEAT_HOT) cache->goes++;
}

/* Chooses values whose parity goes, about so many bytes of it; returns how many are left. */
static uint64_t shed(struct sherd_service *s, struct sherd_cache *cache,
                     const struct sherd_namespace *ns, uint64_t enough)
{
    size_t kept = sherd_evict_count(&cache->led) / WHOLE_SHARE;
    struct sherd_record record;
    uint64_t hash;

    for (unsigned i = 0; i < LOOKS_MAX && enough > 0 && s->sheds.count < SHEDS_MAX; i++) {
        if (sherd_evict_count(&cache->whole) <= kept) { /* and who comes next is cold first */
            cache->goes = SHERD_HEAT_NONE;
            cache->looks = 0;
            break;
        }
        if (cache->looks == 0) begin_round(cache);
        cache->looks--;
        if (!sherd_evict_peek(&cache->whole, &hash)) break;
        uint16_t partition = sherd_namespace_partition(ns, hash);
        const struct sherd_entry *e = newest_at(s, partition, hash, &record);
        /* The key stays in `led`. The entry of a large value has no parity. */
        if (!belongs(s, e, partition, &cache->led) || !e->has_shard) e = NULL;
        if (e && sherd_service_memory(s)->ops->heat(e->handle) > cache->goes) {
            sherd_evict_spare(&cache->whole);
            continue;
        }
        if (e && !sherd_queue_push(&s->sheds, (struct sherd_queue_item){.due_ms = s->now_ms,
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
static void shed_parity(struct sherd_service *s, const struct sherd_store_stats *stats)
{
    uint64_t part = stats->bytes_soft_max / PARTS, enough = 0;

    if (stats->bytes > SHED_PARTS * part) s->pressure.pressed = true;
    if (stats->bytes < REGAIN_PARTS * part) s->pressure.pressed = false;
    if (stats->bytes > SHED_PARTS * part && s->now_ms - s->pressure.shed_ms >= SHED_EVERY_MS) {
        enough = stats->bytes - SHED_PARTS * part;
        s->pressure.shed_ms = s->now_ms;
    }
    for (uint16_t i = 0; i < s->partitions.namespaces.count; i++) {
        const struct sherd_namespace *ns = &s->partitions.namespaces.list[i];
        struct sherd_cache *cache = &s->pressure.caches[i];
        bool sheds = ns->shed_parity && s->pressure.pressed;
        if (sheds != cache->sheds || (sheds && is_worn(s, cache))) turn_shedding(s, cache, sheds);
        if (sheds) enough = shed(s, cache, ns, enough);
    }
}

/* Looks at one key. If it is to go it counts as going, and the bytes that it gives back are
 * returned; 0 if it stays or is gone. */
static uint64_t look(struct sherd_service *s, struct sherd_evict *queue, uint16_t partition,
                     uint64_t hash, uint64_t beside)
{
    struct sherd_record record;
    const struct sherd_entry *e = queued_value(s, queue, partition, hash, &record);
    enum sherd_heat heat = e ? sherd_service_memory(s)->ops->heat(e->handle) : SHERD_HEAT_NONE;
    enum sherd_heat then = sherd_evict_judge(queue, heat);

    if (e) sherd_service_memory(s)->ops->set_heat(e->handle, then);
    if (heat == SHERD_HEAT_NONE || then != SHERD_HEAT_NONE) return 0;

    struct sherd_queue_item item = {
        .due_ms = s->now_ms, .hash = hash, .ballot = e->version, .partition = partition};
    if (!sherd_queue_push(&s->victims, item)) return 0;
    if (s->pressure.going++ == 0) s->pressure.went_ms = s->now_ms;
    s->pressure.going_bytes += e->shard.size;
    return e->shard.size + beside;
}

/* What was deleted or expired leaves its key behind: where there is room enough, nobody else looks.
 */
static void tidy(struct sherd_service *s, struct sherd_evict *queue,
                 const struct sherd_namespace *ns, uint64_t values)
{
    struct sherd_record record;
    uint64_t hash;

    for (unsigned i = 0; i < LOOKS_MAX && sherd_evict_count(queue) > 2 * values + LOOKS_MAX; i++) {
        if (!sherd_evict_peek(queue, &hash)) return;
        if (queued_value(s, queue, sherd_namespace_partition(ns, hash), hash, &record))
            sherd_evict_tidy(queue);
        else
            sherd_evict_judge(queue, SHERD_HEAT_NONE);
    }
}

/* Marks stay for two minutes: tombstones, and the bounds that failed writes leave of new keys. */
static uint64_t mark_bytes(const struct sherd_service *s, const struct sherd_store_stats *stats)
{
    return (stats->tombstones + s->pressure.going) * bytes_beside(stats) + stats->bounds_bytes;
}

bool sherd_service_must_forget_soon(const struct sherd_service *s)
{
    const struct sherd_store *memory = sherd_service_memory(s);
    struct sherd_store_stats stats;

    if (!memory) return false; /* it evicts nothing */
    memory->ops->stats(memory, &stats);
    return mark_bytes(s, &stats) > stats.bytes_soft_max / PARTS * (FLOODED_PARTS / 2);
}

/* New keys that come fast enough would leave nothing but marks. Then writes are refused until
 * these are forgotten, and the warmest values stay. But repairs must find room: nothing is
 * forgotten until they have made the epoch clean. */
static bool is_flooded(const struct sherd_service *s, const struct sherd_store_stats *stats)
{
    uint64_t reserve = stats->bytes_max - stats->bytes_soft_max;

    return mark_bytes(s, stats) > stats->bytes_soft_max / PARTS * FLOODED_PARTS &&
           stats->bytes < stats->bytes_soft_max + reserve / 4;
}

/* Victims that do not go stop counting as free. But not while evictions run: those that wait for a
 * hung node may all succeed later, and so would any that were chosen in their place. */
static void give_up_on_victims(struct sherd_service *s)
{
    struct sherd_pressure *p = &s->pressure;

    if (atomic_load(&s->signals->is_evicting)) p->went_ms = s->now_ms;
    if (s->now_ms - p->went_ms > STAYS_MS) p->going = p->going_bytes = 0;
}

/* Bytes that this node has too many, beside what is going already. A value that goes leaves a
 * tombstone for two minutes; that of a small value takes nearly as much room as the value did. So
 * marks count as free, and `room` is kept for them: else all small values would go, in vain. */
static uint64_t excess(struct sherd_service *s, const struct sherd_store_stats *stats)
{
    uint64_t part = stats->bytes_soft_max / PARTS, beside = bytes_beside(stats);
    uint64_t shard = stats->shard_bytes / (stats->shards + 1);
    uint64_t room = TOMBSTONE_PARTS * part * beside / (beside + shard + 1);
    uint64_t begin = BEGIN_PARTS * part - room;
    uint64_t free_soon = stats->tombstones * beside + stats->bounds_bytes, used;

    if (is_flooded(s, stats)) return 0;
    /* Where shards are the larger part, each value that goes gives room at once. */
    if (free_soon > room && shard > beside) free_soon = room;
    free_soon += s->pressure.going_bytes + s->pressure.going * beside;
    used = stats->bytes > free_soon ? stats->bytes - free_soon : 0;
    if (s->pressure.refused < stats->bytes_soft_max / 2) used += s->pressure.refused;
    s->pressure.refused = 0;
    return used > begin ? used - begin : 0;
}

/* Whether a rebuild or repair has lacked room lately, while some marks wait for a clean epoch. */
static bool may_be_stuck(const struct sherd_service *s)
{
    if (s->now_ms >= atomic_load(&s->signals->full_until_ms)) return false;
    for (uint16_t p = 0; p < s->partitions.count; p++)
        if (s->states[p].incarnation != 0 && !s->states[p].lost && !s->states[p].clean &&
            is_in_memory(s, p))
            return true;
    return false;
}

/* Bytes to free so that repairs go on. Only shards count, no marks; so a little at a time, or all
 * small values would go at once. */
static uint64_t excess_for_repairs(const struct sherd_service *s,
                                   const struct sherd_store_stats *stats)
{
    uint64_t step = (stats->bytes_max - stats->bytes_soft_max) / REPAIR_STEPS;
    uint64_t allowed = stats->bytes_max - step + s->pressure.going_bytes;

    return stats->bytes > allowed && may_be_stuck(s) ? stats->bytes - allowed : 0;
}

/* Chooses victims for `bytes`, and for about 1 / (k + m) of a part more: the holders of a cache
 * fill up together, and each victim frees room on all of them. */
static void choose(struct sherd_service *s, const struct sherd_store_stats *stats, uint64_t bytes)
{
    const struct sherd_namespace *all = s->partitions.namespaces.list, *ns = NULL;
    uint64_t beside = bytes_beside(stats), hash, enough;

    for (uint16_t i = 0; i < s->partitions.namespaces.count; i++)
        if (all[i].kind == SHERD_CACHE) weigh(s, &s->pressure.caches[i], &all[i], stats);
    if (!next_queue(s, &ns)) return;
    enough = bytes + stats->bytes_soft_max / PARTS / ((uint64_t)ns->k + ns->m);
    for (unsigned i = 0; i < LOOKS_MAX && enough > 0; i++) {
        struct sherd_evict *queue = next_queue(s, &ns);
        bool listed = s->victims.count < s->victims.count_max;
        if (!listed || !queue || !sherd_evict_peek(queue, &hash)) return;
        uint64_t freed = look(s, queue, sherd_namespace_partition(ns, hash), hash, beside);
        enough -= freed < enough ? freed : enough;
    }
}

void sherd_service_relieve(struct sherd_service *s)
{
    const struct sherd_namespace *all = s->partitions.namespaces.list;
    const struct sherd_store *memory = sherd_service_memory(s);
    struct sherd_store_stats stats;
    uint64_t too_many, values;

    if (!memory) return;
    memory->ops->stats(memory, &stats);
    if (stats.bytes > stats.bytes_soft_max / PARTS * EXPIRED_PARTS) {
        sherd_service_free_expired(s);
        memory->ops->stats(memory, &stats);
    }
    values = stats.keys > stats.tombstones ? stats.keys - stats.tombstones : 0;
    for (uint16_t i = 0; i < s->partitions.namespaces.count; i++) {
        tidy(s, &s->pressure.caches[i].led, &all[i], values);
        tidy(s, &s->pressure.caches[i].others, &all[i], values);
        tidy(s, &s->pressure.caches[i].unread, &all[i], values);
    }
    shed_parity(s, &stats);
    give_up_on_victims(s);
    too_many = excess(s, &stats);
    too_many = MAX(too_many, excess_for_repairs(s, &stats));
    if (too_many > 0) choose(s, &stats, too_many);
}
