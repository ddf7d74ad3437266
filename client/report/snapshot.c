#include "client/report/snapshot.h"

#include <string.h>
#include <sys/param.h>

enum { KINDS_MAX = 32, BUCKETS_MAX = 64, HOT_KEYS_MAX = 20 };

/* The operations of one kind. All figures are per second, summed over nodes and namespaces. */
struct kind {
    const char *name;
    double all, ok, not_found, conflicts;
    double buckets[BUCKETS_MAX];
};

struct totals {
    const struct sherd_user *viewer;
    struct kind kinds[KINDS_MAX];
    size_t kind_count;
    const json_t *bounds_us;
    double repaired, rebuilt_bytes; /* per second */
    bool has_rates;
};

/* Two answers of one node. `before` is NULL if it has restarted, and counts from zero again. */
struct period {
    const json_t *before, *now;
    double seconds; /* 0: there is nothing to compare with */
};

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL ? text : "";
}

static bool has_same(const json_t *a, const json_t *b, const char *name)
{
    return strcmp(text_of(a, name), text_of(b, name)) == 0;
}

static struct period period_of(const json_t *before, const json_t *now)
{
    uint64_t from_ms = report_stats_number(before, NULL, "uptime_ms");
    uint64_t to_ms = report_stats_number(now, NULL, "uptime_ms");

    if (!json_is_object(before)) return (struct period){.now = now};
    if (to_ms < from_ms || !has_same(before, now, "incarnation") ||
        report_stats_number(now, NULL, "cpu_us") < report_stats_number(before, NULL, "cpu_us")) {
        /* Include the time that it was down, or its first requests would look like a spike. */
        double passed_ms = (double)report_stats_number(now, NULL, "wall_ms") -
                           (double)report_stats_number(before, NULL, "wall_ms");

        return (struct period){NULL, now, MAX((double)to_ms, passed_ms) / 1000};
    }
    return (struct period){before, now, (double)(to_ms - from_ms) / 1000};
}

static double rate(const struct period *p, const json_t *before, const json_t *now)
{
    double growth = json_number_value(now) - json_number_value(before);

    return growth > 0 && p->seconds > 0 ? growth / p->seconds : 0;
}

static double counter_rate(const struct period *p, const char *outer, const char *name)
{
    const json_t *before = outer != NULL ? json_object_get(p->before, outer) : p->before;
    const json_t *now = outer != NULL ? json_object_get(p->now, outer) : p->now;

    return rate(p, json_object_get(before, name), json_object_get(now, name));
}

/* Rounded to three decimals, or null. */
static json_t *figure(bool is_known, double value)
{
    if (!is_known || !(value < 1e15)) return json_null();
    return json_real((double)(int64_t)(value * 1000 + 0.5) / 1000);
}

static struct kind *find_kind(struct totals *t, const char *name)
{
    for (size_t i = 0; i < t->kind_count; i++)
        if (strcmp(t->kinds[i].name, name) == 0) return &t->kinds[i];
    if (t->kind_count == KINDS_MAX) return NULL;
    t->kinds[t->kind_count].name = name;
    return &t->kinds[t->kind_count++];
}

/* The element of `rows` that has the namespace of `row`, and the same member `name`; or NULL. */
static json_t *find_row(const json_t *rows, const json_t *row, const char *name)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *other = json_array_get(rows, i);

        if (has_same(other, row, "ns") &&
            json_equal(json_object_get(other, name), json_object_get(row, name)))
            return other;
    }
    return NULL;
}

static void add_operations(struct totals *t, const struct period *p, const json_t *row)
{
    const json_t *before = find_row(json_object_get(p->before, "operations"), row, "kind");
    struct kind *kind = find_kind(t, text_of(row, "kind"));
    const char *outcome;
    const json_t *count;

    if (kind == NULL) return;
    json_object_foreach(json_object_get(row, "outcomes"), outcome, count)
    {
        double added =
            rate(p, json_object_get(json_object_get(before, "outcomes"), outcome), count);

        kind->all += added;
        if (strcmp(outcome, "OK") == 0) kind->ok += added;
        if (strcmp(outcome, "NOT_FOUND") == 0) kind->not_found += added;
        if (strcmp(outcome, "CONFLICT") == 0) kind->conflicts += added;
    }
    for (size_t i = 0; i < BUCKETS_MAX; i++)
        kind->buckets[i] += rate(p, json_array_get(json_object_get(before, "latency_buckets"), i),
                                 json_array_get(json_object_get(row, "latency_buckets"), i));
}

static void add_node(struct totals *t, const struct period *p)
{
    const json_t *rows = json_object_get(p->now, "operations");

    if (p->seconds <= 0) return;
    t->has_rates = true;
    t->bounds_us = json_object_get(p->now, "latency_bounds_us");
    t->repaired += counter_rate(p, "recovery", "repaired");
    t->rebuilt_bytes += counter_rate(p, "recovery", "rebuilt_bytes");
    for (size_t i = 0; i < json_array_size(rows); i++)
        if (report_may_see(t->viewer, text_of(json_array_get(rows, i), "ns")))
            add_operations(t, p, json_array_get(rows, i));
}

/* Interpolates within the bucket, as Prometheus does. Above the last bound, it gives that bound. */
static json_t *percentile_us(const struct kind *kind, const json_t *bounds, double fraction)
{
    double rank = 0, lower = 0;

    for (size_t i = 0; i < BUCKETS_MAX; i++)
        rank += kind->buckets[i] * fraction;
    if (rank <= 0) return json_null();
    for (size_t i = 0; i < MIN(json_array_size(bounds), BUCKETS_MAX); i++) {
        double upper = json_number_value(json_array_get(bounds, i));

        if (rank <= kind->buckets[i])
            return figure(true, lower + (upper - lower) * rank / kind->buckets[i]);
        rank -= kind->buckets[i];
        lower = upper;
    }
    return figure(true, lower);
}

static double rate_of(const json_t *row)
{
    return json_number_value(json_object_get(row, "per_second"));
}

/* Keeps `rows` sorted by falling rate. Takes the reference. */
static void insert_by_rate(json_t *rows, json_t *row)
{
    size_t position = 0;

    while (position < json_array_size(rows) &&
           rate_of(json_array_get(rows, position)) >= rate_of(row))
        position++;
    json_array_insert_new(rows, position, row);
}

static void set_operations(json_t *snapshot, const struct totals *t)
{
    json_t *rows = json_array();
    double all = 0, hits = 0, misses = 0;

    for (const struct kind *k = t->kinds; k < t->kinds + t->kind_count; k++) {
        if (k->all <= 0) continue;
        all += k->all;
        if (strcmp(k->name, "get") == 0) {
            hits = k->ok;
            misses = k->not_found;
        }
        insert_by_rate(rows, json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "kind", k->name,
                                       "per_second", figure(true, k->all), "conflicts_per_second",
                                       figure(true, k->conflicts), "errors_per_second",
                                       figure(true, k->all - k->ok - k->not_found - k->conflicts),
                                       "p50_us", percentile_us(k, t->bounds_us, 0.5), "p90_us",
                                       percentile_us(k, t->bounds_us, 0.9), "p99_us",
                                       percentile_us(k, t->bounds_us, 0.99)));
    }
    json_object_set_new(snapshot, "per_second", figure(t->has_rates, all));
    json_object_set_new(snapshot, "hit_ratio",
                        hits + misses > 0 ? figure(true, hits / (hits + misses)) : json_null());
    json_object_set_new(snapshot, "operations", rows);
}

static void add_hot_key(json_t *sums, const json_t *row)
{
    json_t *sum = find_row(sums, row, "key");

    if (sum == NULL)
        json_array_append_new(sums, json_deep_copy(row));
    else
        json_object_set_new(sum, "per_second", json_real(rate_of(sum) + rate_of(row)));
}

/* Each client reports to one node, so a key's rate is the sum over the nodes. */
static json_t *json_of_hot_keys(const struct report_health *h, const struct sherd_user *viewer)
{
    json_t *sums = json_array(), *hottest = json_array(), *row;
    size_t i;

    if (viewer != NULL && viewer->prefix[0] != '\0') {
        json_decref(sums);
        return hottest;
    }
    for (size_t node = 0; node < h->count; node++) {
        const json_t *rows = json_object_get(h->nodes[node].stats, "hot_keys");

        for (i = 0; i < json_array_size(rows); i++)
            if (report_may_see(viewer, text_of(json_array_get(rows, i), "ns")))
                add_hot_key(sums, json_array_get(rows, i));
    }
    json_array_foreach(sums, i, row)
    {
        json_object_set_new(row, "per_second", figure(true, rate_of(row)));
        insert_by_rate(hottest, json_incref(row));
        json_array_remove(hottest, HOT_KEYS_MAX); /* if there is one too many */
    }
    json_decref(sums);
    return hottest;
}

static json_t *json_of_node(size_t id, const struct report_node *node, const struct period *p)
{
    bool has_rates = p->seconds > 0;

    if (node->stats == NULL)
        return json_pack("{s:I, s:s}", "id", (json_int_t)id, "state", node->state);
    return json_pack(
        "{s:I, s:s, s:o, s:o, s:O?, s:O?, s:I, s:I, s:I, s:I, s:I, s:I, s:o}", "id", (json_int_t)id,
        "state", node->state, "requests_per_second",
        figure(has_rates, counter_rate(p, "counters", "requests")), "cpu_percent",
        figure(has_rates, counter_rate(p, NULL, "cpu_us") / 1e4), "rss_bytes",
        json_object_get(node->stats, "rss_bytes"), "connections",
        json_object_get(node->stats, "connections"), "keys", (json_int_t)node->keys, "bytes",
        (json_int_t)node->bytes, "bytes_max", (json_int_t)node->bytes_max, "memory_tier_bytes",
        (json_int_t)node->memory.bytes, "memory_tier_bytes_max", (json_int_t)node->memory.bytes_max,
        "repairs_waiting", (json_int_t)node->repairs, "repair_percent",
        figure(node->total > 0 && !report_node_is_settled(node),
               100 * (double)MIN(node->done, node->total) / (double)MAX(node->total, 1)));
}

static json_t *json_of_repairs(const struct report_health *h, const struct totals *t)
{
    return json_pack(
        "{s:o, s:i, s:o, s:o}", "degraded_partitions",
        h->has_info && h->is_degraded_known ? json_integer((json_int_t)h->degraded) : json_null(),
        "lost_partitions", (int)h->info.lost, "keys_per_second", figure(t->has_rates, t->repaired),
        "rebuilt_bytes_per_second", figure(t->has_rates, t->rebuilt_bytes));
}

json_t *report_snapshot_take(json_t *history, const struct report_health *h,
                             const struct sherd_user *viewer)
{
    struct totals totals = {.viewer = viewer};
    json_t *nodes = json_array(), *snapshot;

    for (size_t i = 0; i < h->count; i++) {
        struct period period = {0};

        if (i == json_array_size(history)) json_array_append_new(history, json_null());
        if (h->nodes[i].is_removed) continue;
        if (h->nodes[i].stats != NULL)
            period = period_of(json_array_get(history, i), h->nodes[i].stats);
        add_node(&totals, &period);
        json_array_append_new(nodes, json_of_node(i, &h->nodes[i], &period));
        if (h->nodes[i].stats != NULL) json_array_set(history, i, h->nodes[i].stats);
    }
    snapshot =
        json_pack("{s:I, s:I, s:o, s:o, s:o}", "time_ms", (json_int_t)h->asked_wall_ms,
                  "nodes_answering", (json_int_t)(h->members - h->silent), "nodes", nodes,
                  "repairs", json_of_repairs(h, &totals), "hot_keys", json_of_hot_keys(h, viewer));
    set_operations(snapshot, &totals);
    return snapshot;
}
