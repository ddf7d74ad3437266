#include "server/service/stats.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>

#include <jansson.h>
#include <sherd/near.h>

#include "server/service/namespace_stats.h"

static json_t *number(uint64_t n) { return json_integer((json_int_t)n); }

static json_t *hex(uint64_t n)
{
    char text[20];

    snprintf(text, sizeof(text), "%016" PRIx64, n);
    return json_string(text);
}

static json_t *partitions_json(const struct sherd_node_stats *s)
{
    unsigned voting = 0, learning = 0, sealing = 0, unclean = 0, lost = 0, pending = 0,
             forgotten = 0;

    for (uint16_t p = 0; p < s->partitions->count; p++) {
        const struct sherd_partition_state *state = &s->partitions->states[p];
        if (state->incarnation == 0) {
            if (state->named && state->lost) forgotten++;
            if (state->named && !state->lost) pending++; /* it is not a learner yet */
            continue;
        }
        if (state->lost)
            lost++;
        else if (state->epoch > s->partitions->live)
            sealing++;
        else if (state->voter)
            voting++;
        else
            learning++;
        if (!state->clean) unclean++;
    }
    return json_pack("{s:i,s:i,s:i,s:i,s:i,s:i,s:i}", "voting", voting, "learning", learning,
                     "sealing", sealing, "unclean", unclean, "lost", lost, "pending", pending,
                     "forgotten", forgotten);
}

/* As it is within its namespace, or in hexadecimal when it is no text. */
static json_t *key_json(const uint8_t *key, size_t size)
{
    struct sherd_bytes within = sherd_key_within((struct sherd_bytes){key, size});
    json_t *text =
        memchr(within.data, 0, within.size) ? NULL : json_stringn(within.data, within.size);
    char hexed[2 + 2 * SHERD_KEY_BYTES_MAX + 1] = "0x";

    if (text) return text;
    for (size_t i = 0; i < within.size; i++)
        snprintf(hexed + 2 + 2 * i, 3, "%02x", ((const uint8_t *)within.data)[i]);
    return json_string(hexed);
}

static json_t *keys_json(const struct sherd_last_keys *last, const struct sherd_rights *rights)
{
    json_t *keys = json_array();

    for (unsigned i = 0; i < SHERD_LAST_KEYS; i++)
        if (last->size[i] != 0 &&
            sherd_rights_may_see(rights, (struct sherd_bytes){last->key[i], last->size[i]}))
            json_array_append_new(keys, key_json(last->key[i], last->size[i]));
    return keys;
}

static json_t *damaged_json(const struct sherd_damage *d, const struct sherd_rights *rights)
{
    return json_pack("{s:o,s:o,s:o}", "shards", number(d->shards), "partitions",
                     number(d->partitions), "keys", keys_json(&d->keys, rights));
}

static json_t *suspect_json(const struct sherd_suspicion *suspicion,
                            const struct sherd_rights *rights)
{
    return json_pack("{s:o,s:o}", "reports", number(suspicion->reports), "keys",
                     keys_json(&suspicion->keys, rights));
}

enum { SMALL_KEY_BYTES = 16, SMALL_SHARD_BYTES = 1024 };

static bool is_full(const struct sherd_store *store)
{
    return !store->ops->has_room(store, SMALL_KEY_BYTES, SMALL_SHARD_BYTES, false);
}

static json_t *cache_bytes(const struct sherd_node_stats *s, const struct sherd_store *store)
{
    return number(sherd_namespace_stats_cache_bytes(s->partitions, s->stores, store));
}

static uint8_t full_percent(const struct sherd_node_stats *s, const struct sherd_store *store)
{
    uint64_t cached = sherd_namespace_stats_cache_bytes(s->partitions, s->stores, store);
    struct sherd_store_stats stats;

    store->ops->stats(store, &stats);

    double kept = (double)(stats.bytes - MIN(stats.bytes, cached));

    return (uint8_t)MIN(100 * kept / (double)MAX(stats.bytes_soft_max, 1), 100);
}

uint8_t sherd_node_stats_full_percent(const struct sherd_node_stats *s)
{
    uint8_t of_main = full_percent(s, s->stores->main);
    uint8_t of_memory = s->stores->tiers.is_used ? full_percent(s, s->stores->tiers.memory) : 0;

    return MAX(of_main, of_memory);
}

/* NULL unless the node keeps some namespaces in memory beside its disk. */
static json_t *memory_tier_json(const struct sherd_node_stats *s)
{
    const struct sherd_store *store = s->stores->tiers.memory;
    struct sherd_store_stats stats;

    if (!s->stores->tiers.is_used) return NULL;
    store->ops->stats(store, &stats);
    return json_pack("{s:o,s:o,s:o,s:b,s:o}", "bytes", number(stats.bytes), "bytes_max",
                     number(stats.bytes_max), "keys", number(stats.keys), "full", is_full(store),
                     "cache_bytes", cache_bytes(s, store));
}

static json_t *store_json(const struct sherd_node_stats *s, const struct sherd_rights *rights)
{
    struct sherd_store_stats stats;
    int fault = sherd_metadata_refusal(s->metadata);

    s->stores->main->ops->stats(s->stores->main, &stats);
    sherd_tiers_add_stats(&s->stores->tiers, &stats);
    return json_pack("{s:o*,s:s,s:b,s:b,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o}",
                     "memory", memory_tier_json(s), "kind", s->conf->store, "deleted",
                     s->stores->main->is_deleted, "full", is_full(s->stores->main), "fault",
                     fault ? json_string(strerror(-fault)) : json_null(), "damaged",
                     damaged_json(&s->records->damage, rights), "suspect",
                     suspect_json(&s->records->suspicion, rights), "bytes", number(stats.bytes),
                     "bytes_max", number(stats.bytes_max), "keys", number(stats.keys), "shards",
                     number(stats.shards), "shard_bytes", number(stats.shard_bytes), "undecided",
                     number(stats.undecided), "tombstones", number(stats.tombstones), "lost",
                     number(stats.lost), "cache_bytes", cache_bytes(s, s->stores->main),
                     "index_bytes", number(sherd_index_bytes(&s->records->index)));
}

static json_t *counters_json(const struct sherd_node_stats *s)
{
    json_t *refused = json_object();

#define X(name) json_object_set_new(refused, #name, number(s->counters->name));
    SHERD_COUNTER_MAP(X)
#undef X
    json_object_set_new(refused, "denied", number(atomic_load(&s->access->refusals.count)));
    return json_pack("{s:o,s:o,s:o,s:o,s:o}", "requests", number(s->counters->requests), "messages",
                     number(s->counters->messages), "bytes_in", number(s->counters->bytes_in),
                     "bytes_out", number(s->counters->bytes_out), "refused", refused);
}

static json_t *scrub_json(const struct sherd_node_stats *s)
{
    return json_pack("{s:o,s:o,s:o,s:o,s:o}", "rounds", number(s->scrub->rounds), "covered_ms",
                     number(sherd_scrub_covered_ms(s->scrub)), "bytes",
                     number(s->scrub->bytes), "compared",
                     number(atomic_load(&s->progress->compared)), "differed",
                     number(atomic_load(&s->progress->differed)));
}

static json_t *recovery_json(const struct sherd_node_stats *s)
{
    static const char *const tasks[] = {"idle", "rebuild", "scan", "catch-up"};
    const struct sherd_progress *p = s->progress;
    uint32_t task = atomic_load(&p->task);
    json_t *out = json_object();

    json_object_set_new(out, "task", json_string(task < 4 ? tasks[task] : "idle"));
#define FIELD(name) json_object_set_new(out, #name, number(atomic_load(&p->name)))
    FIELD(partitions_done);
    FIELD(partitions_total);
    FIELD(keys_done);
    FIELD(bytes_done);
    FIELD(keys_total);
    FIELD(rebuilt_keys);
    FIELD(rebuilt_bytes);
    FIELD(moved_keys);
    FIELD(moved_bytes);
    FIELD(moves);
    FIELD(swept);
    FIELD(repaired);
    FIELD(forgotten);
    FIELD(evicted);
    FIELD(shed);
    json_object_set_new(out, "backlog", number(atomic_load(&s->signals->backlog)));
    json_object_set_new(out, "recover_asked", number(atomic_load(&s->signals->recover_asked)));
    json_object_set_new(out, "recover_done", number(atomic_load(&s->signals->recover_done)));
    FIELD(started_ms);
    FIELD(ended_ms);
#undef FIELD
    return out;
}

/* Processor time of this process so far, all threads. */
static uint64_t cpu_us(void)
{
    struct rusage used;

    if (getrusage(RUSAGE_SELF, &used) < 0) return 0;
    return (uint64_t)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000000 +
           (uint64_t)(used.ru_utime.tv_usec + used.ru_stime.tv_usec);
}

static uint64_t rescans(const struct sherd_node_stats *s)
{
    uint64_t count = 0;

    for (unsigned i = 0; i < SHERD_PARTITIONS / 64; i++)
        count += (uint64_t)__builtin_popcountll(atomic_load(&s->signals->rescan_asked[i]) &
                                                ~atomic_load(&s->signals->moved_here[i]));
    return count;
}

/* The other nodes that the background has not reached for some seconds. */
static json_t *unreached_json(const struct sherd_node_stats *s)
{
    json_t *nodes = json_array();

    for (size_t i = 0; i < SHERD_NODES_MAX; i++) {
        uint64_t reached_ms = atomic_load(&s->progress->reached_ms[i]);

        if (i != s->partitions->node &&
            sherd_progress_counts_node(s->progress, s->conf->node_count, i) &&
            s->clock->now_ms > MAX(reached_ms, s->clock->started_ms) + SHERD_UNREACHED_MS)
            json_array_append_new(nodes, number(i));
    }
    return nodes;
}

static json_t *text_or_null(const char *text) { return text[0] ? json_string(text) : NULL; }

/* What this server sees of the keeper's lease. It is null unless the server is a candidate. */
static json_t *lease_json(const struct sherd_node_stats *s)
{
    struct sherd_keeper_news news;

    sherd_keeper_post_get(&s->signals->keeper, &news);
    if (news.backend == SHERD_BACKEND_NONE) return json_null();
    /* A path or a shortened message need not be valid UTF-8. */
    json_t *problem = text_or_null(news.problem);
    if (news.problem[0] && !problem) problem = json_string("see the log of this node");
    return json_pack("{s:s,s:o?,s:o?,s:o?,s:o?}", "backend",
                     news.backend == SHERD_BACKEND_ETCD ? "etcd" : "folder", "term",
                     news.term ? hex(news.term) : NULL, "holder",
                     news.term ? number(news.node) : NULL, "endpoint",
                     news.term ? text_or_null(news.endpoint) : NULL, "problem", problem);
}

static json_t *tally_json(const char *ns, enum sherd_usage_kind kind, const struct sherd_tally *t)
{
    json_t *outcomes = json_object(), *buckets = json_array();

    for (enum sherd_outcome o = SHERD_OK; o < SHERD_OUTCOME_COUNT; o++)
        if (t->outcomes[o] != 0)
            json_object_set_new(outcomes, sherd_outcome_name(o), number(t->outcomes[o]));
    for (unsigned i = 0; i < SHERD_LATENCY_BUCKETS; i++)
        json_array_append_new(buckets, number(t->buckets[i]));
    return json_pack("{s:s,s:s,s:o,s:o,s:o}", "ns", ns, "kind", sherd_usage_kind_name(kind),
                     "outcomes", outcomes, "latency_us_sum", number(t->latency_us_sum),
                     "latency_buckets", buckets);
}

static void append_reads(json_t *array, const char *ns, const uint64_t reads[SHERD_USAGE_SOURCES])
{
    for (enum sherd_read_source source = 0; source < SHERD_READ_SOURCES; source++)
        if (reads[source] != 0)
            json_array_append_new(array, json_pack("{s:s,s:s,s:o}", "ns", ns, "source",
                                                   sherd_read_source_name(source), "count",
                                                   number(reads[source])));
}

static void append_hot_keys(json_t *array, const char *ns, const struct sherd_hot_keys *hot_keys,
                            uint64_t now_ms)
{
    struct sherd_hot_key top[SHERD_HOT_KEYS_SHOWN];
    size_t count = sherd_hot_keys_top(hot_keys, now_ms, top);

    for (size_t i = 0; i < count; i++)
        json_array_append_new(array, json_pack("{s:s,s:o,s:f}", "ns", ns, "key",
                                               key_json(top[i].key.data, top[i].key.size),
                                               "per_second", top[i].per_second));
}

/* What clients have reported. */
static void set_activity(json_t *out, const struct sherd_node_stats *s,
                         const struct sherd_rights *rights)
{
    const struct sherd_namespaces *all = &s->partitions->namespaces;
    json_t *bounds = json_array(), *operations = json_array(), *hot_keys = json_array();
    json_t *reads = json_array();

    for (unsigned i = 0; i < SHERD_LATENCY_BOUNDS; i++)
        json_array_append_new(bounds, number(sherd_latency_bounds_us[i]));
    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++) {
        const struct sherd_namespace_activity *a = sherd_activity_of(s->activity, ns, rights);

        if (!a) continue;
        for (enum sherd_usage_kind kind = 0; kind < SHERD_USAGE_KINDS; kind++)
            if (sherd_tally_total(&a->tallies[kind]) != 0)
                json_array_append_new(operations, tally_json(ns->name, kind, &a->tallies[kind]));
        append_reads(reads, ns->name, a->reads);
        append_hot_keys(hot_keys, ns->name, &a->hot_keys, s->clock->now_ms);
    }
    json_object_set_new(out, "latency_bounds_us", bounds);
    json_object_set_new(out, "operations", operations);
    json_object_set_new(out, "reads", reads);
    json_object_set_new(out, "hot_keys", hot_keys);
}

char *sherd_node_stats_json(const struct sherd_node_stats *s, const struct sherd_rights *rights)
{
    uint64_t keeper_ms = atomic_load(&s->progress->keeper_heard_ms);
    json_t *out = json_object();
    char *text;

    json_object_set_new(out, "node", number(s->partitions->node));
    json_object_set_new(out, "incarnation", hex(s->partitions->incarnation));
    json_object_set_new(out, "cluster", hex(s->partitions->cluster));
    json_object_set_new(out, "secure", json_boolean(s->access->credential != NULL));
    json_object_set_new(out, "map_version", number(s->partitions->version));
    json_object_set_new(out, "live", number(s->partitions->live));
    json_object_set_new(out, "uptime_ms", number(s->clock->now_ms - s->clock->started_ms));
    json_object_set_new(out, "wall_ms", number(s->clock->own_ms));
    json_object_set_new(out, "cpu_us", number(cpu_us()));
    json_object_set_new(out, "rss_bytes", number(sherd_budget_resident_bytes(s->budget)));
    json_object_set_new(out, "partitions", partitions_json(s));
    json_object_set_new(out, "store", store_json(s, rights));
    json_object_set_new(
        out, "unconfirmed",
        json_boolean(s->metadata->serial.is_unconfirmed && s->partitions->version != 0));
    json_object_set_new(out, "undecided_queue", number(s->queues->undecided.count));
    json_object_set_new(out, "undecided_overdue",
                        json_boolean(sherd_work_queues_has_overdue(s->queues)));
    /* What is on its way to the background is still to be repaired. */
    json_object_set_new(out, "repair_list",
                        number(s->queues->repair.count + (s->queues->has_repair_page ? 1 : 0)));
    json_object_set_new(out, "repairs_overdue",
                        json_boolean(sherd_work_queues_has_overdue_repairs(s->queues)));
    json_object_set_new(out, "rescan_partitions", number(rescans(s)));
    json_object_set_new(out, "counters", counters_json(s));
    json_object_set_new(out, "recovery", recovery_json(s));
    json_object_set_new(out, "scrub", scrub_json(s));
    if (s->settings) json_object_set_new(out, "settings", sherd_effective_json(s->settings));
    if (s->context) json_object_set_new(out, "context", sherd_context_now_json(s->context));
    json_object_set_new(out, "unreached", unreached_json(s));
    json_object_set_new(out, "namespaces",
                        sherd_namespace_stats_json(s->partitions, s->stores, rights));
    json_object_set_new(out, "lease", lease_json(s));
    set_activity(out, s, rights);
    sherd_origin_requests_report(s->origin, out);
    sherd_raft_requests_report(s->raft, out);
    json_object_set_new(out, "connections", number(atomic_load(&s->access->connections)));
    if (!s->clock->skew.is_unknown)
        json_object_set_new(out, "clock_offset_ms", json_integer(s->clock->skew.offset_ms));
    if (keeper_ms)
        json_object_set_new(out, "keeper_heard_ms_ago", number(s->clock->now_ms - keeper_ms));
    text = json_dumps(out, JSON_COMPACT | JSON_REAL_PRECISION(4));
    json_decref(out);
    return text;
}
