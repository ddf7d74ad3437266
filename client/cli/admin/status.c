/* status.c - healthy or not, and why. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/admin/terminal.h"
#include "client/cli/admin/warnings.h"
#include "client/cli/bar.h"
#include "client/cli/commands.h"
#include "client/report/keeper_view.h"
#include "client/report/space.h"
#include "client/report/status.h"
#include "client/report/verdict.h"
#include "coord/base/limits.h"

enum { PAUSE_MS = 200, LINE_EVERY_MS = 2000 };
enum { SWEEP_SLACK_MS = 700 }; /* the sweep asks twice a second */
enum { REPAIR_MS = 5000 };     /* by then a node has finished a repair, or calls it overdue */
enum { AGE_TEXT = 32 };

/* Where the cluster is described: the folder of a local one. */
static const char *place_of(const struct cli_session *s)
{
    return s->place.dir[0] != '\0' ? s->place.dir : s->place.conf;
}

/* Adds what only this client knows to the figures of the cluster. */
static json_t *json_of_cluster(const struct report_health *h, const struct cli_session *s,
                               json_t *figures)
{
    char cluster[20];
    json_t *out;

    snprintf(cluster, sizeof(cluster), "%016llx", (unsigned long long)h->info.cluster);
    out =
        json_pack("{s:s, s:s?, s:o}", "id", cluster, "name",
                  s->place.has_conf ? s->conf.cluster : NULL, "place", cli_json_text(place_of(s)));
    json_object_update(out, figures);
    json_object_update_new(out, json_pack("{s:b, s:b}", "secure", cli_session_credential(s) != NULL,
                                          "exposed", (int)cli_warnings_is_exposed(h, s)));
    return out;
}

static void print_json(const struct report_health *h, const struct cli_session *s)
{
    struct report_space spaces[SHERD_NS_MAX];
    json_t *out = report_status_json(h, spaces, report_space_sum(h, spaces), NULL), *node;
    size_t i;

    json_object_set_new(out, "cluster", json_of_cluster(h, s, json_object_get(out, "cluster")));
    if (h->keeper != NULL) json_object_set(out, "keeper", h->keeper);
    json_array_foreach(json_object_get(out, "nodes"), i, node)
    {
        json_t *stats = h->nodes[report_stats_number(node, NULL, "id")].stats;

        json_object_set(node, "stats", stats != NULL ? stats : json_null());
    }
    cli_health_print_json(
        out, report_health_is_good(h) ? NULL : "the cluster is not healthy; 'problems' says why");
}

/* How long ago the scrub last finished a round over the node's store. */
static const char *show_scrubbed(char out[static AGE_TEXT], const struct report_node *node)
{
    uint64_t covered_ms = report_stats_number(node->stats, "scrub", "covered_ms");
    uint64_t now_ms = cli_wall_ms(), hours = (now_ms - MIN(covered_ms, now_ms)) / 3600000;

    if (covered_ms == 0) return "not yet";
    snprintf(out, AGE_TEXT, "%llu %c ago", (unsigned long long)(hours < 48 ? hours : hours / 24),
             hours < 48 ? 'h' : 'd');
    return out;
}

static void print_node(const struct report_node *node, size_t id, int width)
{
    const char *endpoint = node->info.endpoint;
    char size[CLI_SIZE_TEXT], limit[CLI_SIZE_TEXT], heard[16] = "-", age[AGE_TEXT];

    if (node->stats == NULL) {
        printf("%4zu %-*s %s\n", id, width, endpoint, node->state);
        return;
    }
    if (node->keeper_ms >= 0)
        snprintf(heard, sizeof(heard), "%.1f s", (double)node->keeper_ms / 1000);
    printf("%4zu %-*s %-11s %8llu %8s of %-8s %3llu %6s %9s", id, width, endpoint, node->state,
           (unsigned long long)(node->keys - node->memory.keys), cli_show_size(size, node->bytes),
           cli_show_size(limit, node->bytes_max), (unsigned long long)node->live, heard,
           show_scrubbed(age, node));
    if (strcmp(node->state, "up") != 0 && node->total > 0)
        printf("  %llu of %llu", (unsigned long long)node->done, (unsigned long long)node->total);
    putchar('\n');
    if (node->memory.is_used)
        printf("%4s %-*s %-11s %8llu %8s of %s\n", "", width, "", "in memory",
               (unsigned long long)node->memory.keys, cli_show_size(size, node->memory.bytes),
               cli_show_size(limit, node->memory.bytes_max));
}

static void print_nodes(const struct report_health *h)
{
    int width = 0;

    for (size_t i = 0; i < h->count; i++)
        width = MAX(width, (int)strlen(h->nodes[i].info.endpoint));
    printf("\nnode %-*s state           keys     used of capacity map  heard  scrubbed\n", width,
           "endpoint");
    for (size_t i = 0; i < h->count; i++)
        if (!h->nodes[i].is_removed) print_node(&h->nodes[i], i, width);
}

/* Prints the text behind a label. At a terminal, it is wrapped at spaces and indented. */
static void print_item(const char *label, const char *text)
{
    size_t indent = strlen(label), columns = cli_terminal_size().columns;
    size_t width = columns > 2 * indent ? columns - indent - 1 : SIZE_MAX;

    fputs(label, stdout);
    while (strlen(text) > width) {
        const char *space = memrchr(text, ' ', width + 1);

        if (space == NULL) break;
        printf("%.*s\n%*s", (int)(space - text), text, (int)indent, "");
        text = space + 1;
    }
    puts(text);
}

static void print_verdict(const struct report_health *h)
{
    struct report_verdict verdict = report_verdict_of(h);
    json_t *steps = report_problems_next_steps(&h->problems);
    const json_t *item;
    size_t i;

    if (report_health_is_good(h))
        puts("healthy");
    else
        printf("NOT healthy: %s\n", verdict.summary);
    print_item("  Data:    ", verdict.data.text);
    print_item("  Reads:   ", verdict.reads.text);
    print_item("  Writes:  ", verdict.writes.text);
    json_array_foreach(steps, i, item)
        print_item(i == 0 ? "  Next:    " : "  Then:    ", json_string_value(item));
    json_decref(steps);
    if (!report_health_is_good(h)) puts("\nProblems, the gravest first:");
    json_array_foreach(h->problems.texts, i, item) print_item("  - ", json_string_value(item));
}

static void print_text(const struct report_health *h, const struct cli_session *s)
{
    const struct sherd_cluster_info *info = &h->info;
    char size[CLI_SIZE_TEXT], degraded[CLI_COUNT_TEXT] = "?";

    print_verdict(h);
    cli_warnings_print(h, s);
    printf("\ncluster %s%s(%s)\n", s->conf.cluster, s->place.has_conf ? " " : "", place_of(s));
    if (!h->has_ids) return; /* seeds without a map tell nothing more */
    printf("code %u+%u, keeper %s; %s held by all nodes\n", info->k, info->m,
           h->keeper != NULL ? "answers" : "does not answer", cli_show_size(size, h->bytes));
    report_keeper_view_print(stdout, h);
    report_keeper_view_print_etcd(stdout, h);
    puts(cli_session_credential(s) != NULL ? "secure: connections are encrypted, and need a key"
                                           : "not secure: connections need no key");
    if (h->is_degraded_known)
        snprintf(degraded, sizeof(degraded), "%llu", (unsigned long long)h->degraded);
    if (h->has_info)
        printf(
            "partitions %u: %s degraded, %u learning, %u unclean, %u lost; map %llu, live %llu\n",
            info->partitions, degraded, info->learning, info->unclean, info->lost,
            (unsigned long long)info->map_version, (unsigned long long)report_health_live(h));
    print_nodes(h);
    for (size_t i = 0; i < h->count; i++)
        cli_warnings_print_damage(&h->nodes[i], i);
}

static void show_progress(struct cli_bar *bar, const struct report_health *h)
{
    struct report_recovery recovery = report_status_recovery(h);

    if (recovery.total > 0)
        bar->label = "recovering";
    else if (h->is_otherwise_good)
        bar->label = "waiting for the writes that are under way to be completed";
    else
        bar->label = "waiting for the cluster to become healthy";
    cli_bar_set(bar, recovery.done, recovery.total, recovery.done_bytes);
}

/* Asks until the cluster is healthy or time is over. Undecided writes and new repairs are watched
 * until they are either finished or overdue; not until there are none, as under load. */
static int read_patiently(const struct cli *cli, struct cli_session *s, struct report_health *h)
{
    uint64_t began_ms = cli_now_ms(), wait_ms = cli->options.wait_s * 1000;
    uint64_t troubled_ms = 0; /* when there was another problem last */
    struct cli_bar bar;
    int code;

    cli_bar_init(&bar, cli, "", wait_ms > 0 ? LINE_EVERY_MS : 0);
    for (;;) {
        uint64_t passed_ms = cli_now_ms() - began_ms;
        code = cli_health_read(cli, s, h);
        if (code != 0 || h->refusal != SHERD_OK) break;
        if (!h->is_otherwise_good) troubled_ms = passed_ms;
        uint64_t sweep_ms = SHERD_SWEEP_AFTER_MS +
                            (uint64_t)(h->info.k + h->info.m) * SHERD_SWEEP_PER_SLOT_MS +
                            SWEEP_SLACK_MS;
        bool is_patient =
            h->is_otherwise_good && ((h->undecided > 0 && passed_ms < troubled_ms + sweep_ms) ||
                                     (h->new_repairs > 0 && passed_ms < troubled_ms + REPAIR_MS));
        if (!is_patient && (report_health_is_good(h) || passed_ms >= wait_ms)) break;
        show_progress(&bar, h);
        report_health_fini(h);
        cli_sleep_ms(PAUSE_MS);
    }
    cli_bar_clear(&bar);
    return code;
}

static int run_status(struct cli *cli)
{
    struct cli_session session;
    struct report_health health;
    int code = cli_session_open(cli, REPORT_HEALTH_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = read_patiently(cli, &session, &health);
    if (code == 0 && health.refusal != SHERD_OK) {
        code = cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, health.refusal);
        report_health_fini(&health);
    } else if (code == 0) {
        if (cli->options.json)
            print_json(&health, &session);
        else
            print_text(&health, &session);
        code = report_health_is_good(&health) ? CLI_OK : CLI_UNHEALTHY;
        report_health_fini(&health);
    }
    cli_session_close(&session);
    return code;
}

const struct cli_command cli_status = {
    .name = "status",
    .arguments = "",
    .summary = "whether data is safe and the cluster works, why not, and what to do",
    .only_reads = true,
    .help = "The first lines say whether the data is safe, whether reads and writes work, and\n"
            "what to do next (--json: .verdict, .next_steps). The problems follow, the gravest\n"
            "first (.problems). The exit code is 0 if there is no problem, and otherwise 5.\n"
            "\n"
            "A cluster is healthy if all nodes answer and report to the keeper, every shard is\n"
            "in place, and no value is LOST. While writes are under way, the command may take\n"
            "some seconds to see whether one is stuck. A figure that cannot be known is shown\n"
            "as ? (--json: null). If LOST values cannot be counted within a second, their number\n"
            "is an estimate (\"about\"; .lost_values_exact is false).\n"
            "\n"
            "It names the keeper's node, and warns if no other server could take over (--json:\n"
            ".keeper.node, .keeper.backend, .keeper.can_fail_over). It lists the members of etcd\n"
            "(.etcd), and is not healthy while one is down or Raft namespaces fail. Neither is it\n"
            "while writes are lost on their way to an origin, or refused by it (.origin_writes).\n"
            "\n"
            "Warnings and reports of repaired damage do not change the exit code.\n"
            "docs/operations.md explains them, the figures and the states of a node.\n"
            "\n"
            "  sherd status\n"
            "  sherd status --wait 60\n"
            "  sherd status --json | jq '.nodes[].stats.counters.refused'\n",
    .options = CLI_TAKES(WAIT),
    .run = run_status,
};
