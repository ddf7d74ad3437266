#include "server/origin/finder.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/api/scanner.h"
#include "client/engine/maps.h"
#include "server/origin/doubt.h"

/* Of each search. The first grows while refused writes go through, as after a fix of the origin. */
static constexpr uint64_t RETRIES = 2;
static constexpr uint64_t RETRIES_PER_SUCCESS = 8;
static constexpr uint64_t CHECKS = 256;

struct search {
    struct sherd_finder *finder;
    uint16_t ns;
    uint64_t *refused; /* the hashes of the namespace's refused keys */
    size_t refused_count, refused_capacity;
    bool lacks_memory;
};

static void begin_round(struct sherd_finder_rota *r, uint64_t share)
{
    r->first = r->count != 0 ? (r->first + r->share) % r->count : 0;
    r->share = share;
    r->last_count = r->count;
    r->count = 0;
}

static bool is_its_turn(struct sherd_finder_rota *r)
{
    uint64_t place = r->count++;

    return (place >= r->first ? place - r->first : place + r->last_count - r->first) < r->share;
}

/* Returns false unless the record has this prefix, followed by a caller's key. */
static bool take_key(const struct search *search, struct sherd_bytes record, const char *prefix,
                     struct sherd_origin_key *key)
{
    uint8_t bytes[SHERD_KEY_BYTES_MAX];
    size_t size = strlen(prefix);

    if (!sherd_bytes_has_prefix(record, (struct sherd_bytes){prefix, size})) return false;
    *key = (struct sherd_origin_key){
        .name = {(const uint8_t *)record.data + size, record.size - size},
          .ns = search->ns
    };
    if (!sherd_client_is_key(key->name)) return false;
    key->hash =
        sherd_maps_hash_key(sherd_worker_map(search->finder->worker),
                            (struct sherd_bytes){bytes, sherd_key_in(key->ns, key->name, bytes)});
    return true;
}

static bool is_agent_of(const struct sherd_worker *w, const struct sherd_origin_key *key)
{
    const struct sherd_engine *e = sherd_client_engine(w->client);
    uint8_t bytes[SHERD_KEY_BYTES_MAX];
    const struct sherd_bytes whole = {bytes, sherd_key_in(key->ns, key->name, bytes)};
    const struct sherd_partition *p = sherd_map_find(sherd_engine_map(e), whole, key->hash);

    for (uint32_t rest = p ? p->voters : 0; rest != 0; rest &= rest - 1) {
        uint16_t node = p->node[sherd_slots_first(rest)];

        if (node == sherd_engine_self_node(e)) return true;
        if (sherd_engine_is_reachable(e, node)) return false;
    }
    return false;
}

static bool remember_refused(struct search *s, uint64_t hash)
{
    if (s->refused_count == s->refused_capacity) {
        size_t capacity = MAX(2 * s->refused_capacity, 64);
        uint64_t *larger = reallocarray(s->refused, capacity, sizeof(*larger));

        s->lacks_memory = !larger;
        if (!larger) return false;
        s->refused = larger;
        s->refused_capacity = capacity;
    }
    s->refused[s->refused_count++] = hash;
    return true;
}

static int compare_hashes(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static bool is_refused(const struct search *s, uint64_t hash)
{
    return s->refused_count != 0 &&
           bsearch(&hash, s->refused, s->refused_count, sizeof(hash), compare_hashes);
}

static bool on_refusal(void *context, const struct sherd_scanned *record)
{
    struct search *search = context;
    struct sherd_finder *f = search->finder;
    struct sherd_origin_key key;

    if (!take_key(search, record->key, SHERD_ORIGIN_REFUSAL, &key)) return true;
    if (is_agent_of(f->worker, &key) && is_its_turn(&f->refused)) f->found(f->context, &key);
    return remember_refused(search, key.hash);
}

static bool on_record(void *context, const struct sherd_scanned *record)
{
    const struct search *search = context;
    struct sherd_finder *f = search->finder;
    struct sherd_origin_key key;
    bool needs_work = false;

    if (take_key(search, record->key, SHERD_ORIGIN_JOURNAL, &key)) {
        bool is_sendable = !record->is_lost && !is_refused(search, key.hash);

        f->sendable += is_sendable;
        f->lost += record->is_lost && is_agent_of(f->worker, &key);
        needs_work = is_sendable && is_agent_of(f->worker, &key);
    } else if (take_key(search, record->key, SHERD_DOUBT_KEPT, &key)) {
        needs_work = is_agent_of(f->worker, &key) && is_its_turn(&f->kept);
    } else if (take_key(search, record->key, SHERD_LOCK_WRITE, &key) ||
               take_key(search, record->key, SHERD_LOCK_FLUSH, &key)) {
        needs_work = is_agent_of(f->worker, &key);
    }
    if (needs_work) f->found(f->context, &key);
    return !atomic_load(f->worker->is_stopping);
}

/* Lost partitions are the keeper's to report. */
static bool scan(struct search *search, const char *prefix,
                 bool (*each)(void *context, const struct sherd_scanned *record))
{
    const struct sherd_worker *w = search->finder->worker;
    const struct sherd_scan_options options = {
        .ns = (search->ns + 1U) | SHERD_NS_RESERVED, .prefix = {prefix, strlen(prefix)}
    };
    enum sherd_outcome outcome = SHERD_OK;

    return sherd_scan_keys_until(w->client, &options, w->is_stopping, each, search, &outcome) ==
               0 &&
           (outcome == SHERD_OK || outcome == SHERD_LOST);
}

static bool search_namespace(struct sherd_finder *finder, const struct sherd_namespace *ns)
{
    struct search search = {.finder = finder, .ns = ns->id};
    bool is_complete = ns->tier != SHERD_TIER_DISK ||
                       (scan(&search, SHERD_ORIGIN_REFUSAL, on_refusal) && !search.lacks_memory);

    if (search.refused_count != 0)
        qsort(search.refused, search.refused_count, sizeof(*search.refused), compare_hashes);
    if (!scan(&search, SHERD_ORIGIN_RECORDS, on_record)) is_complete = false;
    free(search.refused);
    return is_complete;
}

bool sherd_finder_run(struct sherd_finder *finder)
{
    const struct sherd_worker *w = finder->worker;
    const struct sherd_finder_rota *refused = &finder->refused;
    uint64_t successes = refused->last_count - MIN(refused->count, refused->last_count);
    bool is_complete = true;

    if (!sherd_worker_map(w)) return false;
    begin_round(&finder->refused, RETRIES + RETRIES_PER_SUCCESS * successes);
    begin_round(&finder->kept, CHECKS);
    finder->lost = finder->sendable = 0;
    /* Each scan may bring a newer map. */
    for (uint16_t i = 0; i < sherd_worker_map(w)->namespaces.count; i++) {
        const struct sherd_namespace *ns = &sherd_worker_map(w)->namespaces.list[i];

        if (atomic_load(w->is_stopping)) return false;
        if (ns->k == 0 || ns->origin[0] == '\0') continue;
        if (ns->write_mode == SHERD_WRITE_NONE && !finder->looks_everywhere) continue;
        if (!search_namespace(finder, ns)) is_complete = false;
    }
    return is_complete;
}
