#include "server/monitor/samples.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { BOUNDS_MAX = 128, WORD_BYTES = 32 };

/* `path` is a list of member names, separated by dots. Returns NULL if one is missing. */
static json_t *at(const json_t *object, const char *path)
{
    for (;;) {
        size_t size = strcspn(path, ".");
        json_t *member = json_object_getn(object, path, size);

        if (path[size] == '\0') return member;
        object = member;
        path += size + 1;
    }
}

static uint64_t number(const json_t *value)
{
    return json_is_true(value) ? 1 : (uint64_t)json_integer_value(value);
}

static const char *text_at(const json_t *object, const char *path)
{
    const char *text = json_string_value(at(object, path));

    return text ? text : "";
}

static void add(struct sherd_metrics *m, enum sherd_metric metric, const char *const *labels,
                const json_t *value)
{
    if (value) sherd_metrics_add(m, metric, labels, number(value));
}

/* One sample for each member, whose name is the label. */
static void add_members(struct sherd_metrics *m, enum sherd_metric metric, json_t *object)
{
    const char *name;
    json_t *value;

    json_object_foreach(object, name, value) add(m, metric, SHERD_LABELS(name), value);
}

static void add_latency(struct sherd_metrics *m, const json_t *operation, const json_t *bounds)
{
    uint64_t bounds_us[BOUNDS_MAX], counts[BOUNDS_MAX + 1];
    struct sherd_metric_buckets buckets = {json_array_size(bounds), bounds_us, counts,
                                           number(at(operation, "latency_us_sum"))};

    if (buckets.bound_count > BOUNDS_MAX) return;
    for (size_t i = 0; i < buckets.bound_count; i++)
        bounds_us[i] = number(json_array_get(bounds, i));
    for (size_t i = 0; i <= buckets.bound_count; i++)
        counts[i] = number(json_array_get(at(operation, "latency_buckets"), i));
    sherd_metrics_add_buckets(m, SHERD_METRIC_OPERATION_DURATION,
                              SHERD_LABELS(text_at(operation, "ns"), text_at(operation, "kind")),
                              &buckets);
}

static void add_outcomes(struct sherd_metrics *m, const json_t *operation)
{
    const char *ns = text_at(operation, "ns"), *kind = text_at(operation, "kind"), *outcome;
    json_t *outcomes = at(operation, "outcomes"), *count;

    json_object_foreach(outcomes, outcome, count)
    {
        char label[WORD_BYTES] = "";

        for (size_t i = 0; i < sizeof(label) - 1 && outcome[i]; i++)
            label[i] = (char)(tolower)((unsigned char)outcome[i]);
        add(m, SHERD_METRIC_OPERATIONS, SHERD_LABELS(ns, kind, label), count);
    }
    if (strcmp(kind, "get") != 0) return;
    sherd_metrics_add(m, SHERD_METRIC_HITS, SHERD_LABELS(ns), number(at(outcomes, "OK")));
    sherd_metrics_add(m, SHERD_METRIC_MISSES, SHERD_LABELS(ns), number(at(outcomes, "NOT_FOUND")));
}

static void add_hot(struct sherd_metrics *m, const char *ns, const json_t *hot)
{
    add(m, SHERD_METRIC_HOT_USED, SHERD_LABELS(ns), at(hot, "bytes"));
    add(m, SHERD_METRIC_HOT_CAPACITY, SHERD_LABELS(ns), at(hot, "bytes_max"));
    add(m, SHERD_METRIC_HOT_HITS, SHERD_LABELS(ns), at(hot, "hits"));
    add(m, SHERD_METRIC_HOT_MISSES, SHERD_LABELS(ns), at(hot, "misses"));
    add(m, SHERD_METRIC_HOT_PROMOTIONS, SHERD_LABELS(ns), at(hot, "promotions"));
    add(m, SHERD_METRIC_HOT_DEMOTIONS, SHERD_LABELS(ns), at(hot, "demotions"));
}

static void add_reads(struct sherd_metrics *m, const json_t *reads)
{
    for (size_t i = 0; i < json_array_size(reads); i++) {
        const json_t *row = json_array_get(reads, i);

        add(m, SHERD_METRIC_READS, SHERD_LABELS(text_at(row, "ns"), text_at(row, "source")),
            at(row, "count"));
    }
}

static void add_namespace(struct sherd_metrics *m, const json_t *ns)
{
    const char *const *labels = SHERD_LABELS(text_at(ns, "name"), text_at(ns, "tier"));

    add(m, SHERD_METRIC_NAMESPACE_KEYS, labels, at(ns, "keys"));
    add(m, SHERD_METRIC_NAMESPACE_STORED, labels, at(ns, "stored_bytes"));
    add(m, SHERD_METRIC_NAMESPACE_HELD, labels, at(ns, "held_bytes"));
    add_hot(m, text_at(ns, "name"), at(ns, "hot"));
    if (number(at(ns, "quota_bytes")) > 0)
        add(m, SHERD_METRIC_NAMESPACE_QUOTA, SHERD_LABELS(text_at(ns, "name"), text_at(ns, "kind")),
            at(ns, "quota_bytes"));
}

static void add_tier(struct sherd_metrics *m, const char *tier, const json_t *store)
{
    const json_t *capacity = at(store, "bytes_max");

    add(m, SHERD_METRIC_STORE_USED, SHERD_LABELS(tier), at(store, "bytes"));
    add(m, SHERD_METRIC_STORE_CACHE, SHERD_LABELS(tier), at(store, "cache_bytes"));
    add(m, SHERD_METRIC_STORE_FULL, SHERD_LABELS(tier), at(store, "full"));
    if (json_integer_value(capacity) > 0)
        add(m, SHERD_METRIC_STORE_CAPACITY, SHERD_LABELS(tier), capacity);
}

static void add_store(struct sherd_metrics *m, const json_t *stats)
{
    const char *tier = strcmp(text_at(stats, "store.kind"), "lmdb") == 0 ? "disk" : "memory";
    char node[WORD_BYTES];

    snprintf(node, sizeof(node), "%u", (unsigned)number(at(stats, "node")));
    sherd_metrics_add(m, SHERD_METRIC_NODE_INFO,
                      SHERD_LABELS(node, text_at(stats, "cluster"), tier), 1);
    add_tier(m, tier, at(stats, "store"));
    add_tier(m, "memory", at(stats, "store.memory"));
    sherd_metrics_add(m, SHERD_METRIC_STORE_FAULT, NULL, json_is_string(at(stats, "store.fault")));
}

static void add_repair(struct sherd_metrics *m, const json_t *stats)
{
    static const char *const tasks[] = {"rebuild", "scan", "catch-up"};
    const char *task = text_at(stats, "recovery.task");
    uint64_t done = number(at(stats, "recovery.partitions_done"));
    uint64_t total = number(at(stats, "recovery.partitions_total"));
    bool is_done = strcmp(task, "idle") == 0 || done >= total;

    for (size_t i = 0; i < sizeof(tasks) / sizeof(*tasks); i++)
        sherd_metrics_add(m, SHERD_METRIC_REPAIR_ACTIVE, SHERD_LABELS(tasks[i]),
                          strcmp(task, tasks[i]) == 0);
    sherd_metrics_add_real(m, SHERD_METRIC_REPAIR_PROGRESS, NULL,
                           is_done ? 1 : (double)done / (double)total);
    sherd_metrics_add(m, SHERD_METRIC_REPAIR_BACKLOG, NULL,
                      number(at(stats, "recovery.backlog")) + number(at(stats, "repair_list")) +
                          number(at(stats, "rescan_partitions")));
}

static void add_context(struct sherd_metrics *m, const json_t *sample)
{
    static const struct {
        enum sherd_metric metric;
        const char *name;
        double unit;
    } gauges[] = {
        {SHERD_METRIC_NODE_BUSY,         "busy_percent",                 100 },
        {SHERD_METRIC_NODE_FULL,         "full_percent",                 100 },
        {SHERD_METRIC_HOST_CPU,          "cpu_percent",                  100 },
        {SHERD_METRIC_HOST_CPUS,         "cpu_millicores",               1000},
        {SHERD_METRIC_HOST_MEMORY_USED,  "memory_used_bytes",            1   },
        {SHERD_METRIC_HOST_MEMORY_TOTAL, "memory_total_bytes",           1   },
        {SHERD_METRIC_HOST_DISK_USED,    "disk_used_bytes",              1   },
        {SHERD_METRIC_HOST_DISK_TOTAL,   "disk_total_bytes",             1   },
        {SHERD_METRIC_HOST_DISK_BUSY,    "disk_percent",                 100 },
        {SHERD_METRIC_HOST_NETWORK_IN,   "network_in_bytes_per_second",  1   },
        {SHERD_METRIC_HOST_NETWORK_OUT,  "network_out_bytes_per_second", 1   },
    };

    for (size_t i = 0; sample && i < sizeof(gauges) / sizeof(*gauges); i++)
        sherd_metrics_add_real(m, gauges[i].metric, NULL,
                               (double)number(at(sample, gauges[i].name)) / gauges[i].unit);
}

static void add_etcd(struct sherd_metrics *m, const json_t *etcd)
{
    const json_t *members = at(etcd, "members");
    uint64_t down = 0;

    if (!members) return;
    for (size_t i = 0; i < json_array_size(members); i++)
        down += json_is_string(at(json_array_get(members, i), "problem"));
    sherd_metrics_add(m, SHERD_METRIC_ETCD_MEMBERS_DOWN, nullptr, down);
    sherd_metrics_add(m, SHERD_METRIC_RAFT_FAILING, nullptr,
                      json_is_string(at(etcd, "raft_problem")));
}

void sherd_samples_of_node(struct sherd_metrics *m, const json_t *stats)
{
    static const struct {
        enum sherd_metric metric;
        const char *path;
    } plain[] = {
        {SHERD_METRIC_REQUESTS,         "counters.requests"     },
        {SHERD_METRIC_RECEIVED_BYTES,   "counters.bytes_in"     },
        {SHERD_METRIC_SENT_BYTES,       "counters.bytes_out"    },
        {SHERD_METRIC_CONNECTIONS,      "connections"           },
        {SHERD_METRIC_TOMBSTONES,       "store.tombstones"      },
        {SHERD_METRIC_UNDECIDED,        "store.undecided"       },
        {SHERD_METRIC_LOST_VALUES,      "store.lost"            },
        {SHERD_METRIC_DAMAGED_SHARDS,   "store.damaged.shards"  },
        {SHERD_METRIC_EVICTIONS,        "recovery.evicted"      },
        {SHERD_METRIC_SHED,             "recovery.shed"         },
        {SHERD_METRIC_SCRUBBED_BYTES,   "scrub.bytes"           },
        {SHERD_METRIC_ORIGIN_FETCHES,   "origin.fetches"        },
        {SHERD_METRIC_ORIGIN_JOINED,    "origin.joined"         },
        {SHERD_METRIC_ORIGIN_WRITES,    "origin.writes"         },
        {SHERD_METRIC_ORIGIN_FAILURES,  "origin.failures"       },
        {SHERD_METRIC_ORIGIN_UNWRITTEN, "origin.unwritten"      },
        {SHERD_METRIC_ORIGIN_FAILING,   "origin.failing"        },
        {SHERD_METRIC_ORIGIN_REFUSED,   "origin.refused"        },
        {SHERD_METRIC_ORIGIN_LOST,      "origin.lost"           },
        {SHERD_METRIC_MAP_VERSION,      "map_version"           },
        {SHERD_METRIC_REPAIRED_KEYS,    "recovery.repaired"     },
        {SHERD_METRIC_REBUILT_KEYS,     "recovery.rebuilt_keys" },
        {SHERD_METRIC_REBUILT_BYTES,    "recovery.rebuilt_bytes"},
    };
    const json_t *namespaces = at(stats, "namespaces"), *operations = at(stats, "operations");

    for (size_t i = 0; i < sizeof(plain) / sizeof(*plain); i++)
        add(m, plain[i].metric, NULL, at(stats, plain[i].path));
    for (size_t i = 0; i < json_array_size(namespaces); i++)
        add_namespace(m, json_array_get(namespaces, i));
    for (size_t i = 0; i < json_array_size(operations); i++) {
        add_outcomes(m, json_array_get(operations, i));
        add_latency(m, json_array_get(operations, i), at(stats, "latency_bounds_us"));
    }
    add_reads(m, at(stats, "reads"));
    add_members(m, SHERD_METRIC_REFUSALS, at(stats, "counters.refused"));
    add_members(m, SHERD_METRIC_NODE_PARTITIONS, at(stats, "partitions"));
    sherd_metrics_add(m, SHERD_METRIC_PEERS_UNREACHABLE, NULL,
                      json_array_size(at(stats, "unreached")));
    add_store(m, stats);
    add_repair(m, stats);
    add_etcd(m, at(stats, "etcd"));
    add_context(m, at(stats, "context"));
}

static void add_nodes(struct sherd_metrics *m, const json_t *nodes)
{
    static const char *const states[] = {"up", "starting", "unheard", "silent", "out"};

    for (size_t s = 0; s < sizeof(states) / sizeof(*states); s++) {
        uint64_t count = 0;

        for (size_t i = 0; i < json_array_size(nodes); i++)
            count += strcmp(text_at(json_array_get(nodes, i), "state"), states[s]) == 0;
        sherd_metrics_add(m, SHERD_METRIC_KEEPER_NODES, SHERD_LABELS(states[s]), count);
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        char id[WORD_BYTES];

        if (strcmp(text_at(node, "state"), "removed") == 0) continue;
        snprintf(id, sizeof(id), "%u", (unsigned)number(at(node, "id")));
        sherd_metrics_add(m, SHERD_METRIC_KEEPER_NODE_UP,
                          SHERD_LABELS(id, text_at(node, "endpoint")),
                          strcmp(text_at(node, "state"), "up") == 0);
    }
}

void sherd_samples_of_keeper(struct sherd_metrics *m, const json_t *stats)
{
    static const struct {
        const char *state, *path;
    } states[] = {
        {"clean",              "partitions.clean"       },
        {"sealing",            "partitions.sealing"     },
        {"learning",           "partitions.learning"    },
        {"vacant",             "partitions.vacant"      },
        {"lost",               "partitions.lost"        },
        {"unreadable",         "without_quorum.to_read" },
        {"unwritable",         "without_quorum.to_write"},
        {"one_loss_from_lost", "one_loss_from_lost"     },
    };

    for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++)
        add(m, SHERD_METRIC_KEEPER_PARTITIONS_IN, SHERD_LABELS(states[i].state),
            at(stats, states[i].path));
    add(m, SHERD_METRIC_KEEPER_PARTITIONS, NULL, at(stats, "partitions.total"));
    add(m, SHERD_METRIC_KEEPER_MOVES, NULL, at(stats, "rebalance.remaining"));
    sherd_metrics_add(m, SHERD_METRIC_KEEPER_FAULT, NULL, at(stats, "fault") != NULL);
    sherd_metrics_add(m, SHERD_METRIC_KEEPER_CANDIDATES, NULL,
                      json_array_size(at(stats, "candidates")));
    add_nodes(m, at(stats, "nodes"));
}
