#include "client/report/health.h"

#include <bsd/string.h>
#include <errno.h>
#include <sherd/nodes.h>
#include <stdlib.h>
#include <string.h>

#include "coord/base/limits.h"

enum { NO_ID = UINT16_MAX };

static const struct sherd_conf no_conf;

static void read_progress(struct report_node *node)
{
    const json_t *stats = node->stats;

    node->recover_asked = report_stats_number(stats, "recovery", "recover_asked");
    node->recover_done = report_stats_number(stats, "recovery", "recover_done");
    node->done_bytes = report_stats_number(stats, "recovery", "bytes_done");
    node->total = report_stats_number(stats, "recovery", "keys_total");
    node->done = report_stats_number(stats, "recovery", "keys_done");
    if (node->total > 0) return;
    node->total = report_stats_number(stats, "recovery", "partitions_total");
    node->done = report_stats_number(stats, "recovery", "partitions_done");
}

const char *report_node_main_tier(const struct report_node *node)
{
    const char *kind =
        json_string_value(json_object_get(json_object_get(node->stats, "store"), "kind"));

    return kind != NULL && strcmp(kind, "memory") == 0 ? "memory" : "disk";
}

/* A store that holds cached values evicts them when it lacks space, so it refuses nothing. */
static bool is_full(const json_t *store)
{
    return json_is_true(json_object_get(store, "full")) &&
           report_stats_number(store, NULL, "cache_bytes") == 0;
}

static void read_memory_tier(struct report_node *node)
{
    const json_t *memory = json_object_get(json_object_get(node->stats, "store"), "memory");

    node->memory.is_used = memory != NULL;
    node->memory.is_full = is_full(memory);
    node->memory.bytes = report_stats_number(memory, NULL, "bytes");
    node->memory.bytes_max = report_stats_number(memory, NULL, "bytes_max");
    node->memory.keys = report_stats_number(memory, NULL, "keys");
}

static const char *state_of(const struct report_node *node)
{
    const char *task;

    if (node->stats == NULL) return "down";
    if (node->is_unconfirmed) return "unconfirmed";
    if (node->live == 0) return "starting";
    task = json_string_value(json_object_get(json_object_get(node->stats, "recovery"), "task"));
    if (node->learning > 0) return task && !strcmp(task, "rebuild") ? "rebuilding" : "learning";
    if (node->sealing > 0) return "sealing";
    if (node->forgotten > 0) return node->voting + node->kept == 0 ? "empty" : "lost";
    if (node->kept > 0) return "waiting"; /* for the loss to be accepted */
    if (node->unclean > 0) return "unclean";
    if (node->fault != NULL) return "read-only";
    if (node->is_full || node->memory.is_full) return "full";
    if (node->pending > 0) return "pending";
    return node->repairs + node->rescans > 0 ? "repairing" : "up";
}

/* Before the first map nodes are asked by their place in the file, which may be wrong. */
static bool is_of_another(const json_t *stats, uint16_t node)
{
    const json_t *id = json_object_get(stats, "node");

    return node != NO_ID && id != NULL && json_integer_value(id) != node;
}

void report_node_take(uint16_t node, json_t *stats, struct report_node *out)
{
    *out = (struct report_node){.stats = stats, .keeper_ms = -1};
    out->is_another = is_of_another(out->stats, node);
    if (out->is_another) report_node_fini(out);
    stats = out->stats;
    out->voting = report_stats_number(stats, "partitions", "voting");
    out->learning = report_stats_number(stats, "partitions", "learning");
    out->sealing = report_stats_number(stats, "partitions", "sealing");
    out->unclean = report_stats_number(stats, "partitions", "unclean");
    out->pending = report_stats_number(stats, "partitions", "pending");
    out->forgotten = report_stats_number(stats, "partitions", "forgotten");
    out->kept = report_stats_number(stats, "partitions", "lost");
    out->bytes = report_stats_number(stats, "store", "bytes");
    out->bytes_max = report_stats_number(stats, "store", "bytes_max");
    out->keys = report_stats_number(stats, "store", "keys");
    out->undecided = report_stats_number(stats, "store", "undecided");
    out->is_overdue = !json_is_false(json_object_get(stats, "undecided_overdue"));
    out->repairs = report_stats_number(stats, NULL, "repair_list") +
                   report_stats_number(stats, "recovery", "backlog");
    out->are_repairs_new = json_is_false(json_object_get(stats, "repairs_overdue"));
    out->rescans = report_stats_number(stats, NULL, "rescan_partitions");
    out->disowned = report_stats_number(json_object_get(stats, "store"), "damaged", "partitions");
    out->damaged = report_stats_number(json_object_get(stats, "store"), "damaged", "shards");
    out->suspected = report_stats_number(json_object_get(stats, "store"), "suspect", "reports");
    out->came_damaged =
        report_stats_number(json_object_get(stats, "counters"), "refused", "damaged");
    out->lost_markers = report_stats_number(stats, "store", "lost");
    out->is_full = is_full(json_object_get(stats, "store"));
    out->fault = json_string_value(json_object_get(json_object_get(stats, "store"), "fault"));
    out->live = report_stats_number(stats, NULL, "live");
    if (json_object_get(stats, "keeper_heard_ms_ago") != NULL)
        out->keeper_ms = (int64_t)report_stats_number(stats, NULL, "keeper_heard_ms_ago");
    out->is_unconfirmed = json_is_true(json_object_get(stats, "unconfirmed"));
    read_memory_tier(out);
    read_progress(out);
    out->state = state_of(out);
}

void report_node_fini(struct report_node *node)
{
    json_decref(node->stats);
    node->stats = NULL;
}

bool report_node_is_settled(const struct report_node *node)
{
    return node->stats != NULL && !node->is_unconfirmed && node->live > 0 && node->learning == 0 &&
           node->sealing == 0 && node->unclean <= node->kept && node->repairs == 0 &&
           node->rescans == 0;
}

bool report_node_is_whole(const struct report_node *node)
{
    return report_node_is_settled(node) && node->unclean == 0 && node->kept == 0 &&
           node->forgotten == 0 && node->pending == 0;
}

bool report_keeper_is_taking_over(const json_t *keeper)
{
    return json_object_get(keeper, "takeover_awaits") != NULL;
}

uint64_t report_keeper_lost(const json_t *keeper)
{
    return report_stats_number(keeper, "partitions", "lost");
}

uint64_t report_keeper_failed_audits(const json_t *keeper)
{
    return report_stats_number(keeper, "audits", "failed");
}

/* The map still counts nodes that fell silent a moment ago. The keeper knows how much each has; if
 * several are silent, their partitions overlap. */
static void count_degraded(struct report_health *h)
{
    /* Whether each node has a slot of each partition: the codes of other namespaces are not known.
     */
    bool is_on_all = h->has_info && h->members == (size_t)h->info.k + h->info.m &&
                     h->info.partitions == SHERD_DEFAULT_PARTITIONS;

    h->degraded = h->info.degraded;
    for (size_t i = 0; i < h->count; i++) {
        uint64_t slots = report_stats_number(report_keeper_node(h->keeper, i), NULL, "voter_of");
        if (h->nodes[i].stats != NULL || h->nodes[i].is_removed) continue;
        h->silent++;
        if (h->keeper == NULL && is_on_all) slots = h->info.partitions;
        if (slots > h->degraded) h->degraded = slots;
    }
    h->is_degraded_known = h->silent == 0 || h->keeper != NULL || is_on_all;
}

static void describe_node(const struct report_health *h, uint16_t node)
{
    struct report_node *out = &h->nodes[node];
    struct sherd_node_info *info = &out->info;
    struct sherd_member_info member;

    if (sherd_member_describe(h->source.client, node, &member)) {
        out->is_removed = member.state == SHERD_MEMBER_REMOVED;
        out->is_draining = member.state == SHERD_MEMBER_DRAINING;
        out->weight = member.weight;
        out->slots = member.slots;
        out->is_new = !member.has_started;
    }
    if (out->is_removed) report_node_fini(out);
    if (out->is_draining && strcmp(out->state, "up") == 0) out->state = "draining";
    sherd_node_describe(h->source.client, node, info);
    if (!h->has_info && node < h->source.conf->node_count)
        strlcpy(info->zone, h->source.conf->nodes[node].zone, sizeof(info->zone));
}

/* The nodes and the keeper, all at once: else each that is silent would cost its own wait. */
static int ask_all(struct report_health *h)
{
    struct sherd_node_report reports[SHERD_NODES_MAX + 1] = {0};
    size_t count = report_node_count(h->source.client);
    int rc;

    h->nodes = calloc(count + 1, sizeof(*h->nodes)); /* never 0 bytes */
    if (h->nodes == NULL) return -ENOMEM;
    for (size_t i = 0; i < count; i++)
        reports[i].node = (uint16_t)i;
    reports[count].node = SHERD_KEEPER;
    h->asked_wall_ms = report_wall_ms();
    rc = sherd_node_stats_all(h->source.client, reports, count + 1);
    if (rc < 0) return rc;
    h->count = count;
    for (size_t i = 0; i < count; i++) {
        report_node_take(h->has_ids ? (uint16_t)i : NO_ID, report_stats_take(reports[i].json),
                         &h->nodes[i]);
        describe_node(h, (uint16_t)i);
        h->members += !h->nodes[i].is_removed;
    }
    h->keeper = report_stats_take(reports[count].json);
    return 0;
}

static void describe_cluster(struct report_health *h)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;

    h->has_info =
        sherd_cluster_describe(h->source.client, &outcome, &h->info) == 0 && outcome == SHERD_OK;
    h->has_ids = h->has_info || h->source.conf != &no_conf;
    if (outcome == SHERD_DENIED || outcome == SHERD_INCOMPATIBLE) h->refusal = outcome;
    if (!h->has_info)
        h->info = (struct sherd_cluster_info){.k = (uint8_t)h->source.conf->k,
                                              .m = (uint8_t)h->source.conf->m};
}

int report_health_ask(struct report_source source, struct report_health *out)
{
    struct report_health h = {.source = source, .problems.texts = json_array()};
    int rc;

    if (source.conf == NULL) h.source.conf = &no_conf;
    describe_cluster(&h); /* the map says whom to ask */
    rc = h.problems.texts == NULL ? -ENOMEM : ask_all(&h);
    if (rc < 0) {
        report_health_fini(&h);
        return rc;
    }
    for (size_t i = 0; i < h.count; i++) {
        h.bytes += h.nodes[i].bytes + h.nodes[i].memory.bytes;
        h.damaged += h.nodes[i].damaged;
        h.origin_writes.failing += report_stats_number(h.nodes[i].stats, "origin", "failing");
        h.origin_writes.refused += report_stats_number(h.nodes[i].stats, "origin", "refused");
        h.origin_writes.lost += report_stats_number(h.nodes[i].stats, "origin", "lost");
    }
    if (h.has_info) describe_cluster(&h); /* the answers may have brought a newer map */
    count_degraded(&h);
    *out = h;
    return 0;
}

void report_health_fini(struct report_health *h)
{
    for (size_t i = 0; i < h->count; i++)
        report_node_fini(&h->nodes[i]);
    free(h->nodes);
    json_decref(h->keeper);
    json_decref(h->problems.texts);
    json_decref(h->problems.namespaces);
    *h = (struct report_health){0};
}

uint64_t report_health_live(const struct report_health *h)
{
    uint64_t live = 0;

    for (size_t i = 0; i < h->count; i++)
        if (h->nodes[i].live > live) live = h->nodes[i].live;
    return live;
}

bool report_health_is_good(const struct report_health *h)
{
    return report_problems_title(&h->problems) == NULL;
}
