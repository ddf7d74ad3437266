#include "client/cli/admin/health.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "coord/base/limits.h"

enum { MISSED_MS = 3000 }; /* a node has connected to the keeper by then, also on a busy machine */

/* A number in nested objects; 0 when it is missing, as in a node of another version. */
static uint64_t number(const json_t *object, const char *outer, const char *name)
{
    const json_t *place = outer != NULL ? json_object_get(object, outer) : object;
    json_int_t value = json_integer_value(json_object_get(place, name));

    return value > 0 ? (uint64_t)value : 0;
}

static void read_progress(struct cli_node *node)
{
    const json_t *stats = node->stats;

    node->recover_asked = number(stats, "recovery", "recover_asked");
    node->recover_done = number(stats, "recovery", "recover_done");
    node->done_bytes = number(stats, "recovery", "bytes_done");
    node->total = number(stats, "recovery", "keys_total");
    node->done = number(stats, "recovery", "keys_done");
    if (node->total > 0) return;
    node->total = number(stats, "recovery", "partitions_total");
    node->done = number(stats, "recovery", "partitions_done");
}

static void read_memory_tier(struct cli_node *node)
{
    const json_t *memory = json_object_get(json_object_get(node->stats, "store"), "memory");

    node->memory.is_used = memory != NULL;
    node->memory.is_full = json_is_true(json_object_get(memory, "full"));
    node->memory.bytes = number(memory, NULL, "bytes");
    node->memory.bytes_max = number(memory, NULL, "bytes_max");
    node->memory.keys = number(memory, NULL, "keys");
}

static const char *state_of(const struct cli_node *node)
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

    return id != NULL && json_integer_value(id) != node;
}

/* Takes `stats` over; NULL: the node has not answered. */
static void take_stats(uint16_t node, json_t *stats, struct cli_node *out)
{
    *out = (struct cli_node){.stats = stats, .keeper_ms = -1};
    out->is_another = is_of_another(out->stats, node);
    if (out->is_another) cli_node_fini(out);
    stats = out->stats;
    out->voting = number(stats, "partitions", "voting");
    out->learning = number(stats, "partitions", "learning");
    out->sealing = number(stats, "partitions", "sealing");
    out->unclean = number(stats, "partitions", "unclean");
    out->pending = number(stats, "partitions", "pending");
    out->forgotten = number(stats, "partitions", "forgotten");
    out->kept = number(stats, "partitions", "lost");
    out->bytes = number(stats, "store", "bytes");
    out->bytes_max = number(stats, "store", "bytes_max");
    out->keys = number(stats, "store", "keys");
    out->undecided = number(stats, "store", "undecided");
    out->is_overdue = !json_is_false(json_object_get(stats, "undecided_overdue"));
    out->repairs = number(stats, NULL, "repair_list") + number(stats, "recovery", "backlog");
    out->rescans = number(stats, NULL, "rescan_partitions");
    out->disowned = number(json_object_get(stats, "store"), "damaged", "partitions");
    out->damaged = number(json_object_get(stats, "store"), "damaged", "shards");
    out->suspected = number(json_object_get(stats, "store"), "suspect", "reports");
    out->came_damaged = number(json_object_get(stats, "counters"), "refused", "damaged");
    out->lost_markers = number(stats, "store", "lost");
    out->is_full = json_is_true(json_object_get(json_object_get(stats, "store"), "full"));
    out->fault = json_string_value(json_object_get(json_object_get(stats, "store"), "fault"));
    out->live = number(stats, NULL, "live");
    if (json_object_get(stats, "keeper_heard_ms_ago") != NULL)
        out->keeper_ms = (int64_t)number(stats, NULL, "keeper_heard_ms_ago");
    out->is_unconfirmed = json_is_true(json_object_get(stats, "unconfirmed"));
    read_memory_tier(out);
    read_progress(out);
    out->state = state_of(out);
}

void cli_node_read(struct cli_session *s, uint16_t node, struct cli_node *out)
{
    take_stats(node, cli_stats_read(s, node), out);
}

void cli_node_fini(struct cli_node *node)
{
    json_decref(node->stats);
    node->stats = NULL;
}

const char *cli_health_endpoint(const struct cli_health *h, const struct cli_session *s,
                                size_t node)
{
    const char *mapped =
        json_string_value(json_object_get(cli_keeper_node(h->keeper, node), "endpoint"));

    return mapped != NULL ? mapped : s->conf.nodes[node].endpoint;
}

bool cli_node_is_settled(const struct cli_node *node)
{
    return node->stats != NULL && !node->is_unconfirmed && node->live > 0 && node->learning == 0 &&
           node->sealing == 0 && node->unclean <= node->kept && node->repairs == 0 &&
           node->rescans == 0;
}

bool cli_node_is_whole(const struct cli_node *node)
{
    return cli_node_is_settled(node) && node->unclean == 0 && node->kept == 0 &&
           node->forgotten == 0 && node->pending == 0;
}

__attribute__((format(printf, 2, 0))) static void add_problem(struct cli_health *h,
                                                              const char *format, va_list args)
{
    char text[512];

    vsnprintf(text, sizeof(text), format, args);
    json_array_append_new(h->problems, json_string(text));
}

__attribute__((format(printf, 2, 3))) static void complain(struct cli_health *h, const char *format,
                                                           ...)
{
    va_list args;

    va_start(args, format);
    add_problem(h, format, args);
    va_end(args);
}

static unsigned long long long_of(uint64_t n) { return n; }

/* "node 3: 2 partitions WHAT", if there are any. */
static void complain_count(struct cli_health *h, size_t node, uint64_t count, const char *noun,
                           const char *what)
{
    char text[CLI_COUNT_TEXT];

    if (count > 0) complain(h, "node %zu: %s %s", node, cli_show_count(text, count, noun), what);
}

bool cli_keeper_is_taking_over(const json_t *keeper)
{
    return json_object_get(keeper, "takeover_awaits") != NULL;
}

/* By the keeper, and not for a moment only. */
static bool is_missed(const struct cli_health *h, size_t node)
{
    const json_t *seen = cli_keeper_node(h->keeper, node);
    const json_t *ago = json_object_get(seen, "heard_ms_ago"); /* null: never */

    if (json_is_null(ago)) ago = json_object_get(h->keeper, "uptime_ms");
    return json_integer_value(ago) >= MISSED_MS;
}

/* Else its disk may stall. */
static bool keeper_answers_some_node(const struct cli_health *h)
{
    for (size_t i = 0; i < h->count; i++)
        if (h->nodes[i].keeper_ms >= 0 && h->nodes[i].keeper_ms < MISSED_MS) return true;
    return false;
}

/* A map is the only large thing that the keeper sends. */
static bool is_deaf(const struct cli_health *h, size_t node)
{
    const json_t *seen = cli_keeper_node(h->keeper, node);

    return json_is_integer(json_object_get(seen, "heard_ms_ago")) && !is_missed(h, node) &&
           h->nodes[node].keeper_ms >= MISSED_MS && keeper_answers_some_node(h) &&
           number(seen, NULL, "map_version") < number(h->keeper, NULL, "version");
}

static void complain_of_silence(struct cli_health *h, const struct cli_session *s, size_t node)
{
    const char *mapped = cli_health_endpoint(h, s, node),
               *configured = s->conf.nodes[node].endpoint;

    complain(h, "node %zu (%s) does not answer", node, mapped);
    if (strcmp(mapped, configured) != 0)
        complain(h,
                 "this file has node %zu at %s: if it has moved there, restart the keeper's node "
                 "with the new file (without lmdb that is a second loss: see docs/operations.md "
                 "first)",
                 node, configured);
}

static void judge_store(struct cli_health *h, size_t i)
{
    const struct cli_node *node = &h->nodes[i];
    char used[CLI_SIZE_TEXT], limit[CLI_SIZE_TEXT];

    if (node->is_unconfirmed)
        complain(h,
                 "node %zu waits until the keeper or enough other nodes confirm that its store is "
                 "not an old copy: start them, or as a last resort restart it with "
                 "--accept-old-store",
                 i);
    if (node->fault != NULL)
        complain(h, "node %zu refuses writes: its store says '%s'; reads go on", i, node->fault);
    else if (node->is_full)
        complain(h, "node %zu is full: %s of %s used; it refuses writes", i,
                 cli_show_size(used, node->bytes), cli_show_size(limit, node->bytes_max));
    if (node->memory.is_full)
        complain(h,
                 "the memory tier of node %zu is full: %s of %s used; it refuses writes to the "
                 "namespaces in memory",
                 i, cli_show_size(used, node->memory.bytes),
                 cli_show_size(limit, node->memory.bytes_max));
}

static void judge_node(struct cli_health *h, const struct cli_session *s, size_t i)
{
    const struct cli_node *node = &h->nodes[i];
    const char *refusal =
        json_string_value(json_object_get(cli_keeper_node(h->keeper, i), "refused"));

    if (refusal != NULL) complain(h, "the keeper says: node %zu %s", i, refusal);
    if (refusal == NULL && node->stats != NULL && is_missed(h, i))
        complain(h,
                 "node %zu runs, but does not report to %s: was it started with another keeper, "
                 "is the way shut, or does its disk stall? After vacate_after_ms of that it may "
                 "be marked out",
                 i, s->conf.keeper);
    if (is_deaf(h, i))
        complain(h,
                 "node %zu reports, but gets neither map nor answers from the keeper: are large "
                 "packets lost (MTU)? After vacate_after_ms of that it may be marked out",
                 i);
    if (node->is_another)
        complain(h, "%s says that it is not node %zu: are the nodes of this file in order?",
                 s->conf.nodes[i].endpoint, i);
    else if (node->stats == NULL && cli_keeper_node_is(cli_keeper_node(h->keeper, i), "starting"))
        complain(h, "node %zu is still opening its store", i);
    else if (node->stats == NULL)
        complain_of_silence(h, s, i);
    else if (node->live < cli_health_live(h))
        complain(h, "node %zu works under map %llu, the newest is %llu", i, long_of(node->live),
                 long_of(cli_health_live(h)));
    complain_count(h, i, node->forgotten, "lost partition", "forgotten: it came back empty");
    complain_count(h, i, node->kept, "lost partition", "kept, but others forgot theirs");
    complain_count(h, i, node->pending, "partition",
                   "whose rebuild has not begun: it waits for silent nodes, or for the keeper");
    complain_count(h, i, node->learning, "partition", "to be rebuilt");
    complain_count(h, i, node->sealing, "partition", "to get a new epoch");
    if (node->learning == 0 && node->kept == 0)
        complain_count(h, i, node->unclean, "partition", "with a learner, or an older epoch open");
    /* A node that does not serve yet always counts one repair: the catch-up after its start. */
    if (node->live > 0 && !node->is_unconfirmed)
        complain_count(h, i, node->repairs, "repair", "to be done, of keys or whole partitions");
    complain_count(h, i, node->rescans, "partition", "to be looked through for repairs");
    judge_store(h, i);
}

static void judge_degraded(struct cli_health *h)
{
    const char *why = h->silent > 0 ? "every partition with a slot on a silent node counts until "
                                      "the map changes"
                                    : "a slot has no voter";

    if (h->degraded > 0)
        complain(h, "%s%llu of %u partitions degraded: %s",
                 (h->silent > 1 || !h->is_degraded_known) && h->degraded < h->info.partitions
                     ? "at least "
                     : "",
                 long_of(h->degraded), h->info.partitions, why);
}

/* Goes by who answers this client. Whom the keeper hears says nothing about what clients can do. */
static void judge_quorums(struct cli_health *h, const struct cli_session *s)
{
    bool is_serving[SHERD_NODES_MAX];

    for (size_t i = 0; i < h->count; i++)
        is_serving[i] = h->nodes[i].stats != NULL && !h->nodes[i].is_unconfirmed;
    h->outage = sherd_cluster_outage(s->client, is_serving, h->count);
    if (h->outage.unwritable > 0)
        complain(h,
                 "%u of %u partitions cannot be written, %u of them not read either: too few of "
                 "their nodes answer and have their shards (a write needs the min-shards of its "
                 "namespace: see 'sherd ns show')",
                 h->outage.unwritable, h->info.partitions, h->outage.unreadable);
}

static void judge_keeper(struct cli_health *h)
{
    const char *fault = json_string_value(json_object_get(h->keeper, "fault"));
    uint64_t awaited = number(h->keeper, NULL, "takeover_awaits");
    char text[CLI_COUNT_TEXT];

    if (fault != NULL)
        complain(h, "the keeper cannot write its map: %s; epochs do not move", fault);
    if (!cli_keeper_is_taking_over(h->keeper)) return;
    complain(h, "the keeper takes the map over from the nodes: nothing that is stopped meanwhile "
                "is rebuilt");
    if (number(h->keeper, NULL, "version") == 0)
        complain(h, "it has no map yet: start a node that has its store; --init only if all have "
                    "lost theirs");
    else if (awaited > 0)
        complain(h,
                 "it hears too few for %s: start those that are down, empty if their state is gone",
                 cli_show_count(text, awaited, "partition"));
}

static void judge_audits(struct cli_health *h)
{
    uint64_t wanted = number(h->keeper, "audits", "wanted");
    uint64_t held = cli_keeper_failed_audits(h->keeper);
    char text[CLI_COUNT_TEXT];

    if (wanted > 0)
        complain(h,
                 "the keeper checks the keys of %s before the nodes that are out or cannot write "
                 "lose their slots there; it must reach all others for that",
                 cli_show_count(text, wanted, "partition"));
    if (held > 0)
        complain(h,
                 "%s may hold values that would be lost without the nodes that are out or cannot "
                 "write, which keep their slots there: start or mend them, with their stores; if "
                 "those are gone, 'sherd recover --accept-loss' goes on without those values",
                 cli_show_count(text, held, "partition"));
}

/* True if some node is down or marked out, or is not in this file and was not asked. */
static bool may_lack_a_node(const struct cli_health *h)
{
    for (size_t i = 0; i < h->count; i++)
        if (cli_keeper_node_is(cli_keeper_node(h->keeper, i), "out")) return true;
    return h->silent > 0 || h->info.node_count > h->count;
}

/* Who accepts a loss should know of what. */
static void judge_losses(struct cli_health *h, const struct cli_session *s)
{
    struct sherd_ns all[SHERD_NS_MAX];
    enum sherd_outcome outcome = SHERD_OK;
    size_t count = 0;

    if (h->info.lost == 0) return;
    complain(h,
             "%u of %u partitions lost: too few nodes kept their shards. %s: a partition recovers "
             "by itself once enough of them return. Only if their stores are gone, 'sherd recover "
             "--accept-loss' gives up all keys in these partitions",
             h->info.lost, h->info.partitions,
             may_lack_a_node(h)
                 ? "First bring back every node that is down or was marked out, with its store"
                 : "No node is down, so restart those that came back empty with their old stores");
    if (sherd_ns_list(s->client, all, &count, &outcome) != 0 || count < 2) return;
    for (const struct sherd_ns *ns = all; ns < all + count; ns++)
        if (ns->lost > 0)
            complain(h, "namespace '%s' has lost %u of its %u partitions", ns->name, ns->lost,
                     ns->partitions);
}

/* Each marker is on all nodes of its partition, so the sum of the nodes' counts is too high, and
 * where there are more nodes than shards, the highest count is too low. */
static uint64_t estimate_lost_values(const struct cli_health *h)
{
    uint64_t most = 0, sum = 0, shards = (uint64_t)h->info.k + h->info.m;

    for (size_t i = 0; i < h->count; i++) {
        most = MAX(most, h->nodes[i].lost_markers);
        sum += h->nodes[i].lost_markers;
    }
    return MAX(most, sum / MAX(shards, 1));
}

static void judge_lost_values(struct cli_health *h, const struct cli_session *s)
{
    const struct cli_losses *losses = &h->losses;
    char text[CLI_COUNT_TEXT];

    cli_losses_count(s->client, estimate_lost_values(h), &h->losses);
    if (losses->values == 0) return;
    complain(h,
             "%s%s LOST: too few shards are left. 'sherd scan --lost' lists the keys of a "
             "namespace; set them again from a backup, or delete them all with 'sherd recover "
             "--accept-loss'",
             losses->is_exact ? "" : "about ", cli_show_count(text, losses->values, "value"));
    for (size_t i = 0; i < losses->namespace_count; i++)
        complain(h, "namespace '%s' has %s", losses->namespaces[i].name,
                 cli_show_count(text, losses->namespaces[i].values, "LOST value"));
}

static void judge_cluster(struct cli_health *h, const struct cli_session *s)
{
    const struct sherd_cluster_info *info = &h->info;
    bool is_keeper_silent = s->conf.keeper[0] != '\0' && h->keeper == NULL;
    uint64_t worn = number(h->keeper, NULL, "one_loss_from_lost");

    judge_keeper(h);
    judge_audits(h);
    if (!h->has_info) {
        complain(h, "no node knows a cluster map");
        if (is_keeper_silent && h->silent < h->count)
            complain(h,
                     "the keeper (%s) does not answer, and the first map comes from it: start "
                     "the node that carries it (keeper_dir)",
                     s->conf.keeper);
        return;
    }
    if (info->node_count > h->count)
        complain(h, "the cluster has %u nodes, this file %zu: the others were not asked",
                 info->node_count, h->count);
    if (is_keeper_silent)
        complain(h, "the keeper (%s) does not answer: epochs do not move", s->conf.keeper);
    judge_losses(h, s);
    judge_lost_values(h, s);
    judge_degraded(h);
    judge_quorums(h, s);
    if (info->learning > 0)
        complain(h, "%u of %u partitions with a learner", info->learning, info->partitions);
    if (info->unclean > 0)
        complain(h, "%u of %u partitions unclean", info->unclean, info->partitions);
    if (worn > 0)
        complain(h,
                 "%llu of %u partitions may be LOST if one more node loses its state: replace "
                 "none, and restart none that keeps it in memory, until they are whole",
                 long_of(worn), info->partitions);
    if (cli_health_live(h) < info->map_version)
        complain(h, "map %llu is not live yet", long_of(info->map_version));
}

static uint64_t wall_ms_of(const struct cli_node *node)
{
    return number(node->stats, NULL, "wall_ms");
}

static int compare_ms(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

/* The median of the nodes' clocks; where that lies between two, this machine's decides. */
static uint64_t usual_wall_ms(const struct cli_health *h)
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

static void judge_clocks(struct cli_health *h)
{
    uint64_t usual_ms = usual_wall_ms(h);

    for (size_t i = 0; i < h->count; i++) {
        uint64_t ms = wall_ms_of(&h->nodes[i]);
        int64_t lead = lead_s(ms, usual_ms);

        if (ms != 0 && lead != 0)
            complain(h,
                     "node %zu: its clock is %lld s %s the others': set it, or stop the node; it "
                     "refuses writes, and all nodes keep deleted and expired keys",
                     i, llabs(lead), lead > 0 ? "ahead of" : "behind");
    }
}

static void judge_undecided(struct cli_health *h)
{
    h->is_otherwise_good = json_array_size(h->problems) == 0;
    for (size_t i = 0; i < h->count; i++) {
        const struct cli_node *node = &h->nodes[i];
        h->undecided += node->undecided;
        if (node->is_overdue) complain_count(h, i, node->undecided, "write", "undecided");
    }
}

uint64_t cli_keeper_lost(const json_t *keeper) { return number(keeper, "partitions", "lost"); }

uint64_t cli_keeper_failed_audits(const json_t *keeper)
{
    return number(keeper, "audits", "failed");
}

/* The map still counts nodes that fell silent a moment ago. The keeper knows how much each has; if
 * several are silent, their partitions overlap. */
static void count_degraded(struct cli_health *h)
{
    /* Whether each node has a slot of each partition: the codes of other namespaces are not known.
     */
    bool is_on_all = h->info.node_count == h->info.k + h->info.m &&
                     h->info.partitions == SHERD_DEFAULT_PARTITIONS;

    h->degraded = h->info.degraded;
    for (size_t i = 0; i < h->count; i++) {
        uint64_t slots = number(cli_keeper_node(h->keeper, i), NULL, "voter_of");
        if (h->nodes[i].stats != NULL) continue;
        h->silent++;
        if (h->keeper == NULL && is_on_all) slots = h->info.partitions;
        if (slots > h->degraded) h->degraded = slots;
    }
    h->is_degraded_known =
        h->count >= h->info.node_count && (h->silent == 0 || h->keeper != NULL || is_on_all);
}

/* The nodes and the keeper, all at once: else each that is silent would cost its own wait. */
static int ask_all(struct cli_session *s, struct cli_health *h)
{
    struct sherd_node_report reports[SHERD_NODES_MAX + 1] = {0};
    bool has_keeper = s->conf.keeper[0] != '\0';
    int rc;

    for (size_t i = 0; i < h->count; i++)
        reports[i].node = (uint16_t)i;
    reports[h->count].node = SHERD_KEEPER;
    rc = sherd_node_stats_all(s->client, reports, has_keeper ? h->count + 1 : h->count);
    if (rc < 0) return rc;
    for (size_t i = 0; i < h->count; i++)
        take_stats((uint16_t)i, cli_stats_take(reports[i].json), &h->nodes[i]);
    if (has_keeper) h->keeper = cli_stats_take(reports[h->count].json);
    return 0;
}

int cli_health_read(const struct cli *cli, struct cli_session *s, struct cli_health *out)
{
    struct cli_health h = {.count = s->conf.node_count, .asked_wall_ms = cli_wall_ms()};
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    int rc;

    h.problems = json_array();
    h.nodes = calloc(h.count, sizeof(*h.nodes));
    rc = h.problems == NULL || h.nodes == NULL ? -ENOMEM : ask_all(s, &h);
    if (rc < 0) {
        h.count = 0;
        cli_health_fini(&h);
        return cli_fail_errno(cli, rc);
    }
    for (size_t i = 0; i < h.count; i++) {
        h.bytes += h.nodes[i].bytes + h.nodes[i].memory.bytes;
        h.damaged += h.nodes[i].damaged;
    }
    h.has_info = sherd_cluster_describe(s->client, &outcome, &h.info) == 0 && outcome == SHERD_OK;
    if (outcome == SHERD_DENIED || outcome == SHERD_INCOMPATIBLE) h.refusal = outcome;
    if (!h.has_info)
        h.info = (struct sherd_cluster_info){.k = (uint8_t)s->conf.k, .m = (uint8_t)s->conf.m};
    count_degraded(&h);
    judge_cluster(&h, s);
    for (size_t i = 0; i < h.count; i++)
        judge_node(&h, s, i);
    judge_clocks(&h);
    judge_undecided(&h);
    *out = h;
    return 0;
}

void cli_health_fini(struct cli_health *h)
{
    for (size_t i = 0; i < h->count; i++)
        cli_node_fini(&h->nodes[i]);
    free(h->nodes);
    json_decref(h->keeper);
    json_decref(h->problems);
    *h = (struct cli_health){0};
}

uint64_t cli_health_live(const struct cli_health *h)
{
    uint64_t live = 0;

    for (size_t i = 0; i < h->count; i++)
        if (h->nodes[i].live > live) live = h->nodes[i].live;
    return live;
}

bool cli_health_is_good(const struct cli_health *h) { return json_array_size(h->problems) == 0; }
