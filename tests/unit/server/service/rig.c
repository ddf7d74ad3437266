#include "tests/unit/server/service/rig.h"

#include <stdlib.h>

static void init_stats(struct rig *s, const struct sherd_conf *conf, struct sherd_signals *signals)
{
    static const struct sherd_progress no_progress;
    static const struct sherd_access no_keys;

    s->activity.namespaces = &s->node.partitions.namespaces;
    s->stats = (struct sherd_node_stats){
        .conf = conf,
        .access = &no_keys,
        .progress = &no_progress,
        .signals = signals,
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .stores = &s->node.stores,
        .metadata = &s->node.metadata,
        .records = &s->node.records,
        .queues = &s->node.queues,
        .budget = &s->budget,
        .scrub = &s->scrub,
        .activity = &s->activity,
        .counters = &s->node.counters,
    };
}

static void init_requests(struct rig *s, const struct sherd_conf *conf,
                          struct sherd_signals *signals)
{
    init_stats(s, conf, signals);
    s->replies = (struct sherd_replies){
        .partitions = &s->node.partitions,
        .clock = &s->node.clock,
        .counters = &s->node.counters,
    };
    s->listing = (struct sherd_listing){
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .stores = &s->node.stores,
        .metadata = &s->node.metadata,
        .signals = signals,
        .load = &s->load,
        .eviction = &s->eviction,
        .records = &s->node.records,
        .queues = &s->node.queues,
        .changes = &s->changes,
        .counters = &s->node.counters,
    };
    sherd_contention_init(&s->contention, &s->node.clock, &s->replies);
    s->meter.records = &s->node.records;
    s->keys = (struct sherd_key_requests){
        .meter = &s->meter,
        .large = &s->large,
        .contention = &s->contention,
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .stores = &s->node.stores,
        .parity = &s->node.parity,
        .metadata = &s->node.metadata,
        .records = &s->node.records,
        .queues = &s->node.queues,
        .caches = &s->caches,
        .eviction = &s->eviction,
        .budget = &s->budget,
        .load = &s->load,
        .changes = &s->changes,
        .backups = &s->backups,
        .replies = &s->replies,
        .counters = &s->node.counters,
        .signals = signals,
    };
    s->requests = (struct sherd_requests){
        .clock = &s->node.clock,
        .stats = &s->stats,
        .partitions = &s->node.partitions,
        .metadata = &s->node.metadata,
        .caches = &s->caches,
        .keys = &s->keys,
        .listing = &s->listing,
        .load = &s->load,
        .replies = &s->replies,
        .counters = &s->node.counters,
        .signals = signals,
    };
}

struct rig *rig_new(const struct sherd_conf *conf, uint64_t incarnation,
                    struct sherd_signals *signals)
{
    struct rig *s = calloc(1, sizeof(*s));

    if (!s) return NULL;
    sherd_local_node_init(&s->node, conf, incarnation, signals);
    s->budget = (struct sherd_budget){
        .clock = &s->node.clock,
        .stores = &s->node.stores,
        .counters = &s->node.counters,
        .signals = signals,
    };
    s->caches = (struct sherd_caches){
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .stores = &s->node.stores,
        .parity = &s->node.parity,
        .records = &s->node.records,
    };
    sherd_eviction_init(&s->eviction, &s->caches, &s->node.parity, &s->node.queues, signals);
    s->scan = (struct sherd_scan){
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .stores = &s->node.stores,
        .metadata = &s->node.metadata,
        .records = &s->node.records,
        .queues = &s->node.queues,
        .parity = &s->node.parity,
        .caches = &s->caches,
    };
    s->scrub = (struct sherd_scrub){
        .clock = &s->node.clock,
        .partitions = &s->node.partitions,
        .load = &s->load,
        .records = &s->node.records,
    };
    init_requests(s, conf, signals);
    return s;
}

void rig_free(struct rig *s)
{
    sherd_listing_fini(&s->listing);
    sherd_changes_fini(&s->changes);
    sherd_backups_fini(&s->backups);
    sherd_meter_fini(&s->meter);
    sherd_caches_fini(&s->caches);
    sherd_local_node_fini(&s->node);
    free(s);
}
