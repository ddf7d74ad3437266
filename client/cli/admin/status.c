/* status.c - healthy or not, and why. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/admin/keeper_view.h"
#include "client/cli/admin/space.h"
#include "client/cli/admin/terminal.h"
#include "client/cli/admin/verdict.h"
#include "client/cli/admin/warnings.h"
#include "client/cli/bar.h"
#include "client/cli/commands.h"
#include "coord/base/limits.h"

enum { PAUSE_MS = 200, LINE_EVERY_MS = 2000 };
enum { SWEEP_SLACK_MS = 700 }; /* the sweep asks twice a second */
enum { REPAIR_MS = 5000 };     /* by then a node has finished a repair, or calls it overdue */

static json_t *json_of_nodes(const struct cli_health *h)
{
    json_t *list = json_array();

    for (size_t i = 0; h->has_ids && i < h->count; i++) {
        if (h->nodes[i].is_removed) continue;
        json_array_append_new(
            list, json_pack("{s:i, s:o, s:o, s:s, s:I, s:I, s:O?}", "id", (int)i, "endpoint",
                            cli_json_text(h->nodes[i].info.endpoint), "zone",
                            cli_json_text(h->nodes[i].info.zone), "state", h->nodes[i].state,
                            "lost_forgotten", (json_int_t)h->nodes[i].forgotten, "lost_kept",
                            (json_int_t)h->nodes[i].kept, "stats", h->nodes[i].stats));
    }
    return list;
}

/* Where the cluster is described: the folder of a local one. */
static const char *place_of(const struct cli_session *s)
{
    return s->place.dir[0] != '\0' ? s->place.dir : s->place.conf;
}

static json_t *json_of_info(const struct cli_health *h, const struct cli_session *s)
{
    const struct sherd_cluster_info *info = &h->info;
    json_t *degraded = h->is_degraded_known ? json_integer((json_int_t)h->degraded) : json_null();
    char cluster[20];
    json_t *out;

    snprintf(cluster, sizeof(cluster), "%016llx", (unsigned long long)info->cluster);
    out = json_pack("{s:s, s:s?, s:o, s:i, s:i}", "id", cluster, "name",
                    s->place.has_conf ? s->conf.cluster : NULL, "place", cli_json_text(place_of(s)),
                    "k", (int)info->k, "m", (int)info->m);
    json_object_update_new(out,
                           json_pack("{s:I, s:I, s:i, s:o, s:i, s:i, s:i, s:i}", "map_version",
                                     (json_int_t)info->map_version, "live_version",
                                     (json_int_t)cli_health_live(h), "partitions",
                                     (int)info->partitions, "degraded", degraded, "degraded_in_map",
                                     (int)info->degraded, "learning", (int)info->learning,
                                     "unclean", (int)info->unclean, "lost", (int)info->lost));
    json_object_update_new(out, json_pack("{s:i, s:i}", "unwritable", (int)h->outage.unwritable,
                                          "unreadable", (int)h->outage.unreadable));
    json_object_update_new(out, json_pack("{s:b, s:b}", "secure", cli_session_credential(s) != NULL,
                                          "exposed", (int)cli_warnings_is_exposed(h, s)));
    return out;
}

static json_t *json_of_verdict(const struct cli_health *h)
{
    struct cli_verdict verdict = cli_verdict_of(h);

    return json_pack("{s:s, s:s, s:s, s:s, s:s}", "level", verdict.level, "summary",
                     verdict.summary, "data", verdict.data.word, "reads", verdict.reads.word,
                     "writes", verdict.writes.word);
}

static json_t *json_of_at_quota(const struct cli_health *h, const struct cli_session *s)
{
    struct cli_space spaces[SHERD_NS_MAX];
    size_t count = cli_space_sum(h, s, spaces);
    json_t *names = json_array();

    for (size_t i = 0; i < count; i++)
        if (cli_space_is_at_quota(&spaces[i]))
            json_array_append_new(names, json_string(spaces[i].ns.name));
    return names;
}

static void print_json(const struct cli_health *h, const struct cli_session *s)
{
    bool is_good = cli_health_is_good(h);
    const char *error = is_good ? NULL : "the cluster is not healthy; 'problems' says why";

    cli_print_json(json_pack(
        "{s:s, s:i, s:s*, s:b, s:O, s:o, s:I, s:b, s:I, s:I, s:O?, s:o, s:o, s:o, s:o}", "outcome",
        is_good ? "OK" : "UNHEALTHY", "exit_code", is_good ? CLI_OK : CLI_UNHEALTHY, "error", error,
        "healthy", (int)is_good, "problems", h->problems.texts, "cluster", json_of_info(h, s),
        "bytes_held", (json_int_t)h->bytes, "lost_values_exact", (int)h->losses.is_exact,
        "lost_values", (json_int_t)h->losses.values, "damaged_shards", (json_int_t)h->damaged,
        "keeper", h->keeper, "nodes", json_of_nodes(h), "verdict", json_of_verdict(h), "next_steps",
        cli_problems_next_steps(&h->problems), "at_quota", json_of_at_quota(h, s)));
}

static void print_node(const struct cli_node *node, size_t id, int width)
{
    const char *endpoint = node->info.endpoint;
    char size[CLI_SIZE_TEXT], limit[CLI_SIZE_TEXT], heard[16] = "-";

    if (node->stats == NULL) {
        printf("%4zu %-*s %s\n", id, width, endpoint, node->state);
        return;
    }
    if (node->keeper_ms >= 0)
        snprintf(heard, sizeof(heard), "%.1f s", (double)node->keeper_ms / 1000);
    printf("%4zu %-*s %-11s %8llu %8s of %-8s %3llu %6s", id, width, endpoint, node->state,
           (unsigned long long)(node->keys - node->memory.keys), cli_show_size(size, node->bytes),
           cli_show_size(limit, node->bytes_max), (unsigned long long)node->live, heard);
    if (strcmp(node->state, "up") != 0 && node->total > 0)
        printf("  %llu of %llu", (unsigned long long)node->done, (unsigned long long)node->total);
    putchar('\n');
    if (node->memory.is_used)
        printf("%4s %-*s %-11s %8llu %8s of %s\n", "", width, "", "in memory",
               (unsigned long long)node->memory.keys, cli_show_size(size, node->memory.bytes),
               cli_show_size(limit, node->memory.bytes_max));
}

static void print_nodes(const struct cli_health *h)
{
    int width = 0;

    for (size_t i = 0; i < h->count; i++)
        width = MAX(width, (int)strlen(h->nodes[i].info.endpoint));
    printf("\nnode %-*s state           keys     used of capacity map  heard\n", width, "endpoint");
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

static void print_verdict(const struct cli_health *h)
{
    struct cli_verdict verdict = cli_verdict_of(h);
    json_t *steps = cli_problems_next_steps(&h->problems);
    const json_t *item;
    size_t i;

    if (cli_health_is_good(h))
        puts("healthy");
    else
        printf("NOT healthy: %s\n", verdict.summary);
    print_item("  Data:    ", verdict.data.text);
    print_item("  Reads:   ", verdict.reads.text);
    print_item("  Writes:  ", verdict.writes.text);
    json_array_foreach(steps, i, item)
        print_item(i == 0 ? "  Next:    " : "  Then:    ", json_string_value(item));
    json_decref(steps);
    if (!cli_health_is_good(h)) puts("\nProblems, the gravest first:");
    json_array_foreach(h->problems.texts, i, item) print_item("  - ", json_string_value(item));
}

static void print_text(const struct cli_health *h, const struct cli_session *s)
{
    const struct sherd_cluster_info *info = &h->info;
    char size[CLI_SIZE_TEXT], degraded[CLI_COUNT_TEXT] = "?";

    print_verdict(h);
    cli_warnings_print(h, s);
    printf("\ncluster %s%s(%s)\n", s->conf.cluster, s->place.has_conf ? " " : "", place_of(s));
    if (!h->has_ids) return; /* seeds without a map tell nothing more */
    printf("code %u+%u, keeper %s; %s held by all nodes\n", info->k, info->m,
           h->keeper != NULL ? "answers" : "does not answer", cli_show_size(size, h->bytes));
    cli_keeper_view_print(h);
    puts(cli_session_credential(s) != NULL ? "secure: connections are encrypted, and need a key"
                                           : "not secure: connections need no key");
    if (h->is_degraded_known)
        snprintf(degraded, sizeof(degraded), "%llu", (unsigned long long)h->degraded);
    if (h->has_info)
        printf(
            "partitions %u: %s degraded, %u learning, %u unclean, %u lost; map %llu, live %llu\n",
            info->partitions, degraded, info->learning, info->unclean, info->lost,
            (unsigned long long)info->map_version, (unsigned long long)cli_health_live(h));
    print_nodes(h);
    for (size_t i = 0; i < h->count; i++)
        cli_warnings_print_damage(&h->nodes[i], i);
}

static void show_progress(struct cli_bar *bar, const struct cli_health *h)
{
    uint64_t done = 0, total = 0, bytes = 0;

    for (size_t i = 0; i < h->count; i++) {
        if (strcmp(h->nodes[i].state, "up") == 0) continue;
        done += h->nodes[i].done;
        total += h->nodes[i].total;
        bytes += h->nodes[i].done_bytes;
    }
    if (total > 0)
        bar->label = "recovering";
    else if (h->is_otherwise_good)
        bar->label = "waiting for the writes that are under way to be completed";
    else
        bar->label = "waiting for the cluster to become healthy";
    cli_bar_set(bar, done, total, bytes);
}

/* Asks until the cluster is healthy or time is over. Undecided writes and new repairs are watched
 * until they are either finished or overdue; not until there are none, as under load. */
static int read_patiently(const struct cli *cli, struct cli_session *s, struct cli_health *h)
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
        if (!is_patient && (cli_health_is_good(h) || passed_ms >= wait_ms)) break;
        show_progress(&bar, h);
        cli_health_fini(h);
        cli_sleep_ms(PAUSE_MS);
    }
    cli_bar_clear(&bar);
    return code;
}

static int run_status(struct cli *cli)
{
    struct cli_session session;
    struct cli_health health;
    int code = cli_session_open(cli, CLI_HEALTH_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = read_patiently(cli, &session, &health);
    if (code == 0 && health.refusal != SHERD_OK) {
        code = cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, health.refusal);
        cli_health_fini(&health);
    } else if (code == 0) {
        if (cli->options.json)
            print_json(&health, &session);
        else
            print_text(&health, &session);
        code = cli_health_is_good(&health) ? CLI_OK : CLI_UNHEALTHY;
        cli_health_fini(&health);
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
            ".keeper.node, .keeper.backend, .keeper.can_fail_over).\n"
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
