#include "client/report/diagnosis.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/report/keeper_view.h"
#include "coord/base/limits.h"

enum { MISSED_MS = 3000 }; /* a node has connected to the keeper by then, also on a busy machine */

/* Adds "node 3 has 2 partitions WHAT", unless the count is 0. */
static void add_count(struct report_health *h, enum report_problem kind, size_t node,
                      uint64_t count, const char *noun, const char *what)
{
    char text[REPORT_COUNT_TEXT];

    if (count > 0)
        report_problems_add(&h->problems, kind, "node %zu has %s %s", node,
                            report_show_count(text, count, noun), what);
}

/* Whether the keeper has not heard the node for some seconds. */
static bool is_missed(const struct report_health *h, size_t node)
{
    const json_t *seen = report_keeper_node(h->keeper, node);
    const json_t *ago = json_object_get(seen, "heard_ms_ago"); /* null: never */

    if (json_is_null(ago)) ago = json_object_get(h->keeper, "uptime_ms");
    return json_integer_value(ago) >= MISSED_MS;
}

/* If it answers none, the cause is more likely the keeper's disk than the network. */
static bool keeper_answers_some_node(const struct report_health *h)
{
    for (size_t i = 0; i < h->count; i++)
        if (h->nodes[i].keeper_ms >= 0 && h->nodes[i].keeper_ms < MISSED_MS) return true;
    return false;
}

/* Whether the node reports but gets no map, which is the only large message of the keeper. */
static bool is_deaf(const struct report_health *h, size_t node)
{
    const json_t *seen = report_keeper_node(h->keeper, node);

    return json_is_integer(json_object_get(seen, "heard_ms_ago")) && !is_missed(h, node) &&
           h->nodes[node].keeper_ms >= MISSED_MS && keeper_answers_some_node(h) &&
           report_stats_number(seen, NULL, "map_version") <
               report_stats_number(h->keeper, NULL, "version");
}

static void judge_unreachable(struct report_health *h, size_t node)
{
    const char *mapped = h->nodes[node].info.endpoint;
    const char *configured =
        node < h->source.conf->node_count ? h->source.conf->nodes[node].endpoint : mapped;

    if (h->nodes[node].is_new)
        report_problems_add(&h->problems, REPORT_PROBLEM_NOT_STARTED,
                            "node %zu (%s) does not answer, and has not started since it was added",
                            node, mapped);
    else
        report_problems_add(&h->problems, REPORT_PROBLEM_UNREACHABLE,
                            "node %zu (%s) does not answer", node, mapped);
    if (strcmp(mapped, configured) != 0)
        report_problems_add(
            &h->problems, REPORT_PROBLEM_MOVED,
            "this file has node %zu at %s, which differs from its address in the cluster map", node,
            configured);
}

static void judge_store(struct report_health *h, size_t i)
{
    const struct report_node *node = &h->nodes[i];
    char used[REPORT_SIZE_TEXT], limit[REPORT_SIZE_TEXT];

    if (node->is_unconfirmed)
        report_problems_add(
            &h->problems, REPORT_PROBLEM_UNCONFIRMED,
            "node %zu waits until the keeper or enough other nodes confirm that its "
            "store is not an old copy",
            i);
    if (node->fault != NULL)
        report_problems_add(
            &h->problems, REPORT_PROBLEM_STORE_FAULT,
            "node %zu refuses writes, because its store reports '%s'; it still serves reads", i,
            node->fault);
    else if (node->is_full)
        report_problems_add(&h->problems, REPORT_PROBLEM_FULL,
                            "node %zu is full (%s of %s used), so it refuses writes", i,
                            report_show_size(used, node->bytes),
                            report_show_size(limit, node->bytes_max));
    if (node->memory.is_full)
        report_problems_add(&h->problems, REPORT_PROBLEM_FULL,
                            "the memory tier of node %zu is full (%s of %s used), so it refuses "
                            "writes to the namespaces in memory",
                            i, report_show_size(used, node->memory.bytes),
                            report_show_size(limit, node->memory.bytes_max));
}

/* A rebalance changes the map and begins epochs all the time, at no cost in protection. */
static bool is_only_moving(const struct report_health *h)
{
    return h->silent == 0 &&
           json_is_true(json_object_get(json_object_get(h->keeper, "rebalance"), "only_moving"));
}

static void judge_node(struct report_health *h, size_t i)
{
    const struct report_node *node = &h->nodes[i];
    const char *refusal =
        json_string_value(json_object_get(report_keeper_node(h->keeper, i), "refused"));

    if (refusal != NULL)
        report_problems_add(&h->problems, REPORT_PROBLEM_REFUSED, "the keeper says: node %zu %s", i,
                            refusal);
    if (refusal == NULL && node->stats != NULL && is_missed(h, i))
        report_problems_add(
            &h->problems, REPORT_PROBLEM_NOT_REPORTING,
            "node %zu runs, but does not report to the keeper (%s), which may mark it "
            "out after vacate_after_ms",
            i, report_keeper_view_endpoint(h));
    if (is_deaf(h, i))
        report_problems_add(
            &h->problems, REPORT_PROBLEM_GETS_NO_MAP,
            "node %zu reports to the keeper but receives no map and no answers, so it "
            "may be marked out after vacate_after_ms",
            i);
    if (node->is_another)
        report_problems_add(&h->problems, REPORT_PROBLEM_WRONG_FILE,
                            "the server at %s says that it is not node %zu", node->info.endpoint,
                            i);
    else if (node->stats == NULL &&
             report_keeper_node_is(report_keeper_node(h->keeper, i), "starting"))
        report_problems_add(&h->problems, REPORT_PROBLEM_OPENING,
                            "node %zu is still opening its store", i);
    else if (node->stats == NULL)
        judge_unreachable(h, i);
    else if (node->live < report_health_live(h) && (node->live == 0 || !is_only_moving(h)))
        report_problems_add(&h->problems, REPORT_PROBLEM_MAP_CHANGE,
                            "node %zu still uses cluster map %llu, and the newest is %llu", i,
                            (unsigned long long)node->live,
                            (unsigned long long)report_health_live(h));
    add_count(h, REPORT_PROBLEM_LOST_ON_NODE, i, node->forgotten, "lost partition",
              "missing from its store, because it came back empty");
    add_count(h, REPORT_PROBLEM_LOST_ON_NODE, i, node->kept, "lost partition",
              "still in its store, but too few other nodes have their shards");
    add_count(h, REPORT_PROBLEM_REBUILD, i, node->pending, "partition",
              "whose rebuild has not begun; it waits for unreachable nodes or for the keeper");
    add_count(h, REPORT_PROBLEM_REBUILD, i, node->learning, "partition", "to be rebuilt");
    if (!is_only_moving(h))
        add_count(h, REPORT_PROBLEM_MAP_CHANGE, i, node->sealing, "partition",
                  "waiting for a new cluster map to come into force");
    if (node->learning == 0 && node->kept == 0 && !is_only_moving(h))
        add_count(h, REPORT_PROBLEM_MAP_CHANGE, i, node->unclean, "partition",
                  "waiting for the rebuild of another node, or for a check of the keys");
    /* A node that does not serve yet always counts one repair: the catch-up after its start. */
    if (node->are_repairs_new)
        h->new_repairs += node->repairs;
    else if (node->live > 0 && !node->is_unconfirmed)
        add_count(h, REPORT_PROBLEM_REPAIR, i, node->repairs, "repair",
                  "of keys or whole partitions still to be done");
    add_count(h, REPORT_PROBLEM_REPAIR, i, node->rescans, "partition",
              "to be scanned for missing shards");
    judge_store(h, i);
}

static void judge_degraded(struct report_health *h)
{
    const char *why = h->silent > 0 ? "each has a shard on an unreachable node"
                                    : "each lacks a node that has all its shards";

    if (h->degraded > 0)
        report_problems_add(
            &h->problems, REPORT_PROBLEM_DEGRADED, "%s%llu of %u partitions are degraded: %s",
            (h->silent > 1 || !h->is_degraded_known) && h->degraded < h->info.partitions
                ? "at least "
                : "",
            (unsigned long long)h->degraded, h->info.partitions, why);
}

/* Goes by who answers this client. Whom the keeper hears says nothing about what clients can do. */
static void judge_quorums(struct report_health *h)
{
    bool is_serving[SHERD_NODES_MAX];

    for (size_t i = 0; i < h->count; i++)
        is_serving[i] = h->nodes[i].stats != NULL && !h->nodes[i].is_unconfirmed;
    h->outage = sherd_cluster_outage(h->source.client, is_serving, h->count);
    for (size_t i = 0; i < h->count; i++)
        if (h->nodes[i].live == 0 || h->nodes[i].pending > 0 ||
            report_keeper_refusal(report_keeper_node(h->keeper, i)) != NULL)
            is_serving[i] = false;
    h->possible_outage = sherd_cluster_outage(h->source.client, is_serving, h->count);
    if (h->outage.unwritable > 0)
        report_problems_add(&h->problems, REPORT_PROBLEM_OUTAGE,
                            "%u of %u partitions cannot be written, and %u of them cannot be read, "
                            "because too few of their nodes answer and have their shards",
                            h->outage.unwritable, h->info.partitions, h->outage.unreadable);
}

static void judge_keeper(struct report_health *h)
{
    const char *fault = json_string_value(json_object_get(h->keeper, "fault"));
    uint64_t awaited = report_stats_number(h->keeper, NULL, "takeover_awaits");
    char text[REPORT_COUNT_TEXT];

    if (fault != NULL)
        report_problems_add(
            &h->problems, REPORT_PROBLEM_KEEPER_FAULT,
            "the keeper cannot write its map (%s), so no node can be marked out or rebuilt", fault);
    if (!report_keeper_is_taking_over(h->keeper)) return;
    report_problems_add(
        &h->problems, REPORT_PROBLEM_MAP_CHANGE,
        "the keeper is restoring its map from the nodes, and rebuilds no node until "
        "it has finished");
    if (report_stats_number(h->keeper, NULL, "version") == 0)
        report_problems_add(&h->problems, REPORT_PROBLEM_TAKEOVER_WITHOUT_MAP,
                            "no node has given the keeper a map yet");
    else if (awaited > 0)
        report_problems_add(&h->problems, REPORT_PROBLEM_TAKEOVER_WAITS,
                            "the keeper hears too few nodes to restore the map of %s",
                            report_show_count(text, awaited, "partition"));
}

static void judge_audits(struct report_health *h)
{
    uint64_t wanted = report_stats_number(h->keeper, "audits", "wanted");
    uint64_t held = report_keeper_failed_audits(h->keeper);
    char text[REPORT_COUNT_TEXT];

    if (wanted > 0)
        report_problems_add(
            &h->problems, REPORT_PROBLEM_MAP_CHANGE,
            "the keeper is checking that %s can do without the nodes that are marked "
            "out or cannot write; it must reach all other nodes for that",
            report_show_count(text, wanted, "partition"));
    if (held > 0)
        report_problems_add(
            &h->problems, REPORT_PROBLEM_NEEDED_NODES,
            "%s may hold values that would be lost without the nodes that are marked "
            "out or cannot write, so the keeper does not replace those nodes",
            report_show_count(text, held, "partition"));
}

/* True if some node is down or marked out. */
static bool may_lack_a_node(const struct report_health *h)
{
    for (size_t i = 0; i < h->count; i++)
        if (report_keeper_node_is(report_keeper_node(h->keeper, i), "out")) return true;
    return h->silent > 0;
}

/* Names the namespaces too, so that the operator knows what accepting the loss would delete. */
static void judge_losses(struct report_health *h)
{
    struct sherd_ns all[SHERD_NS_MAX];
    enum sherd_outcome outcome = SHERD_OK;
    enum report_problem kind = may_lack_a_node(h) ? REPORT_PROBLEM_LOST_WITH_NODES_DOWN
                                                  : REPORT_PROBLEM_LOST_WITH_NODES_UP;
    size_t count = 0;

    if (h->info.lost == 0) return;
    report_problems_add(&h->problems, kind,
                        "%u of %u partitions are lost, because too few nodes kept their shards",
                        h->info.lost, h->info.partitions);
    if (sherd_ns_list(h->source.client, all, &count, &outcome) != 0 || count < 2) return;
    for (const struct sherd_ns *ns = all; ns < all + count; ns++) {
        char what[REPORT_COUNT_TEXT];

        if (ns->lost == 0) continue;
        snprintf(what, sizeof(what), "lost %u of its %u partitions", ns->lost, ns->partitions);
        report_problems_add_of(&h->problems, kind, ns->name, what);
    }
}

/* Each marker is on all nodes of its partition, so the sum of the nodes' counts is too high, and
 * where there are more nodes than shards, the highest count is too low. */
static uint64_t estimate_lost_values(const struct report_health *h)
{
    uint64_t most = 0, sum = 0, shards = (uint64_t)h->info.k + h->info.m;

    for (size_t i = 0; i < h->count; i++) {
        most = MAX(most, h->nodes[i].lost_markers);
        sum += h->nodes[i].lost_markers;
    }
    return MAX(most, sum / MAX(shards, 1));
}

static void judge_lost_values(struct report_health *h)
{
    const struct report_losses *losses = &h->losses;
    char text[REPORT_COUNT_TEXT];

    report_losses_count(h->source.client, estimate_lost_values(h), &h->losses);
    if (losses->values == 0) return;
    report_problems_add(
        &h->problems, REPORT_PROBLEM_LOST_VALUES, "%s%s LOST, because too few shards are left",
        losses->is_exact ? "" : "about ", report_show_count(text, losses->values, "value"));
    for (size_t i = 0; i < losses->namespace_count; i++)
        report_problems_add_of(&h->problems, REPORT_PROBLEM_LOST_VALUES, losses->namespaces[i].name,
                               report_show_count(text, losses->namespaces[i].values, "LOST value"));
}

static void judge_origin_writes(struct report_health *h)
{
    char text[REPORT_COUNT_TEXT];

    if (h->origin_writes.lost > 0)
        report_problems_add(&h->problems, REPORT_PROBLEM_LOST_WRITES,
                            "%s lost on the way to an origin, because too few shards are left",
                            report_show_count(text, h->origin_writes.lost, "acknowledged write"));
    if (h->origin_writes.refused > 0)
        report_problems_add(
            &h->problems, REPORT_PROBLEM_REFUSED_WRITES, "an origin refuses %s",
            report_show_count(text, h->origin_writes.refused, "acknowledged write"));
}

static void judge_cluster(struct report_health *h)
{
    const struct sherd_cluster_info *info = &h->info;
    uint64_t worn = report_stats_number(h->keeper, NULL, "one_loss_from_lost");

    report_keeper_view_judge_absence(h);
    judge_keeper(h);
    report_keeper_view_judge_etcd(h);
    judge_audits(h);
    if (!h->has_info) {
        report_problems_add(&h->problems, REPORT_PROBLEM_NO_MAP, "no node knows a cluster map");
        return;
    }
    if (h->source.conf->node_count > info->node_count)
        report_problems_add(&h->problems, REPORT_PROBLEM_NOT_ADDED,
                            "this file lists %zu nodes, but the cluster has only %u",
                            h->source.conf->node_count, info->node_count);
    judge_losses(h);
    judge_lost_values(h);
    judge_origin_writes(h);
    judge_degraded(h);
    judge_quorums(h);
    if (info->learning > 0)
        report_problems_add(&h->problems, REPORT_PROBLEM_REBUILD,
                            "%u of %u partitions have a node that is being rebuilt", info->learning,
                            info->partitions);
    if (info->unclean > 0 && !is_only_moving(h))
        report_problems_add(
            &h->problems, REPORT_PROBLEM_MAP_CHANGE,
            "%u of %u partitions have yet to be checked after a change of their nodes",
            info->unclean, info->partitions);
    if (worn > 0)
        report_problems_add(&h->problems, REPORT_PROBLEM_LAST_SHARDS,
                            "%llu of %u partitions may be LOST if one more node loses its data",
                            (unsigned long long)worn, info->partitions);
    if (report_health_live(h) < info->map_version && !is_only_moving(h))
        report_problems_add(&h->problems, REPORT_PROBLEM_MAP_CHANGE,
                            "cluster map %llu is not in force yet",
                            (unsigned long long)info->map_version);
}

static uint64_t wall_ms_of(const struct report_node *node)
{
    return report_stats_number(node->stats, NULL, "wall_ms");
}

static int compare_ms(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

/* The median of the nodes' clocks; where that lies between two, this machine's decides. */
static uint64_t usual_wall_ms(const struct report_health *h)
{
    uint64_t all[SHERD_NODES_MAX + 1];
    size_t count = 0;

    for (size_t i = 0; i < h->count; i++)
        if (wall_ms_of(&h->nodes[i]) != 0) all[count++] = wall_ms_of(&h->nodes[i]);
    if (count % 2 == 0) all[count++] = h->asked_wall_ms;
    qsort(all, count, sizeof(all[0]), compare_ms);
    return all[count / 2];
}

/* Negative: behind. 0 if within SHERD_CLOCK_AHEAD_MAX_MS. */
static int64_t lead_s(uint64_t ms, uint64_t usual_ms)
{
    uint64_t off_ms = ms > usual_ms ? ms - usual_ms : usual_ms - ms;
    int64_t off_s = off_ms > SHERD_CLOCK_AHEAD_MAX_MS ? (int64_t)((off_ms + 500) / 1000) : 0;

    return ms > usual_ms ? off_s : -off_s;
}

static void judge_clocks(struct report_health *h)
{
    uint64_t usual_ms = usual_wall_ms(h);

    for (size_t i = 0; i < h->count; i++) {
        uint64_t ms = wall_ms_of(&h->nodes[i]);
        int64_t lead = lead_s(ms, usual_ms);

        if (ms != 0 && lead != 0)
            report_problems_add(
                &h->problems, REPORT_PROBLEM_CLOCK,
                "node %zu: its clock is %lld s %s the others', so it refuses writes, "
                "and no node can garbage-collect deleted and expired keys",
                i, llabs(lead), lead > 0 ? "ahead of" : "behind");
    }
}

static void judge_undecided(struct report_health *h)
{
    h->is_otherwise_good = report_health_is_good(h);
    for (size_t i = 0; i < h->count; i++) {
        const struct report_node *node = &h->nodes[i];
        h->undecided += node->undecided;
        if (node->is_overdue)
            add_count(h, REPORT_PROBLEM_UNDECIDED, i, node->undecided, "write",
                      "undecided for longer than usual");
    }
}

void report_diagnose(struct report_health *h)
{
    judge_cluster(h);
    if (!h->has_ids) return;
    for (size_t i = 0; i < h->count; i++)
        if (!h->nodes[i].is_removed) judge_node(h, i);
    judge_clocks(h);
    judge_undecided(h);
}
