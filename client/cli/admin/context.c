/* context.c - `sherd context`: the present and the recent load of the nodes and their hosts. */
#include <errno.h>
#include <sherd/context.h>
#include <sys/param.h>
#include <time.h>

#include "client/cli/admin/health.h"
#include "client/cli/commands.h"

enum { ROWS_MAX = 12, CELL_SIZE = 2 * CLI_SIZE_TEXT + 8 };

/* Neighbouring samples of a node, which make one row. */
struct span {
    const json_t *samples;
    size_t first, count;
};

static uint64_t number(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}

static uint64_t mean(struct span s, const char *name)
{
    uint64_t sum = 0;

    for (size_t i = s.first; i < s.first + s.count; i++)
        sum += number(json_array_get(s.samples, i), name);
    return s.count != 0 ? (sum + s.count / 2) / s.count : 0;
}

static void print_pair(struct span s, const char *first, const char *second, int width)
{
    char a[CLI_SIZE_TEXT], b[CLI_SIZE_TEXT], cell[CELL_SIZE];

    snprintf(cell, sizeof(cell), "%s / %s", cli_show_size(a, mean(s, first)),
             cli_show_size(b, mean(s, second)));
    printf("  %-*s", width, cell);
}

static void print_head(const char *first)
{
    printf("%-9s BUSY FULL   REQ/S  CPU  CPUS  %-21s  %-21s   IO  %s\n", first, "MEMORY", "DISK",
           "NETWORK IN / OUT A SECOND");
}

static void print_row(const char *label, struct span s)
{
    printf("%-9s %3u%% %3u%% %7llu %3u%% %5.4g", label, (unsigned)mean(s, "busy_percent"),
           (unsigned)mean(s, "full_percent"), (unsigned long long)mean(s, "requests_per_second"),
           (unsigned)mean(s, "cpu_percent"), (double)mean(s, "cpu_millicores") / 1000);
    print_pair(s, "memory_used_bytes", "memory_total_bytes", 21);
    print_pair(s, "disk_used_bytes", "disk_total_bytes", 21);
    printf(" %3u%%", (unsigned)mean(s, "disk_percent"));
    print_pair(s, "network_in_bytes_per_second", "network_out_bytes_per_second", 0);
    putchar('\n');
}

static void print_present(const json_t *node)
{
    const json_t *context = json_object_get(node, "context");
    json_t *now = json_object_get(context, "now");
    json_t *samples = json_is_object(now) ? json_pack("[O]", now) : NULL;
    char id[CELL_SIZE];

    snprintf(id, sizeof(id), "%u", (unsigned)number(node, "id"));
    if (samples)
        print_row(id, (struct span){samples, 0, 1});
    else
        printf("%-9s %s\n", id, json_is_object(context) ? "has just started" : "does not answer");
    json_decref(samples);
}

static void print_history(const json_t *node)
{
    const json_t *samples = json_object_get(json_object_get(node, "context"), "history");
    size_t count = json_array_size(samples), rows = MIN(count, ROWS_MAX);
    char label[CELL_SIZE];

    if (count == 0) return;
    snprintf(label, sizeof(label), "NODE %u", (unsigned)number(node, "id"));
    putchar('\n');
    print_head(label);
    for (size_t row = 0; row < rows; row++) {
        size_t first = row * count / rows, end = (row + 1) * count / rows;
        time_t ended = (time_t)(number(json_array_get(samples, end - 1), "time_ms") / 1000);
        struct tm local;

        if (!localtime_r(&ended, &local) || strftime(label, sizeof(label), "%T", &local) == 0)
            snprintf(label, sizeof(label), "?");
        print_row(label, (struct span){samples, first, end - first});
    }
}

static void print_tables(const json_t *nodes)
{
    print_head("NODE");
    for (size_t i = 0; i < json_array_size(nodes); i++)
        print_present(json_array_get(nodes, i));
    for (size_t i = 0; i < json_array_size(nodes); i++)
        print_history(json_array_get(nodes, i));
}

static bool does_any_answer(const json_t *nodes)
{
    for (size_t i = 0; i < json_array_size(nodes); i++)
        if (json_is_true(json_object_get(json_array_get(nodes, i), "up"))) return true;
    return false;
}

static int show(const struct cli *cli, struct sherd_client *client)
{
    int node =
        cli->options.given & CLI_TAKES(NODE) ? (int)cli->options.node : SHERD_CONTEXT_ALL_NODES;
    enum sherd_outcome outcome = SHERD_NO_CLUSTER;
    char *text = NULL;
    json_t *all;
    int code = sherd_context_read(client, node, cli->options.last_ms, &outcome, &text);

    if (code < 0) return cli_fail_errno(cli, code);
    if (outcome == SHERD_NOT_FOUND)
        return cli_fail(cli, CLI_NOT_FOUND, "there is no node %d; see sherd node list", node);
    if (outcome != SHERD_OK) return cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, outcome);
    all = report_stats_take(text);
    if (!all) return cli_fail_errno(cli, -EBADMSG);
    if (!does_any_answer(json_object_get(all, "nodes")))
        code = cli_fail(cli, CLI_UNHEALTHY, "no node that was asked answers; see sherd status");
    else if (cli->options.json)
        code = cli_print_json(json_incref(all));
    else
        print_tables(json_object_get(all, "nodes"));
    json_decref(all);
    return code;
}

static int run_context(struct cli *cli)
{
    struct cli_session session;
    int code = cli_session_open(cli, REPORT_HEALTH_TIMEOUT_MS, &session);

    if (code != 0) return code;
    code = show(cli, session.client);
    cli_session_close(&session);
    return code;
}

const struct cli_command cli_context = {
    .name = "context",
    .arguments = "",
    .summary = "the load of each node and its host: processors, memory, disk and network",
    .help = "BUSY, FULL and REQ/S are the node's own. The other columns are of its host, within\n"
            "the limits of its control group. IO is the share of time in which the disk works.\n"
            "--last adds up to 12 rows of means for each node. --json has every sample.\n\n"
            "  sherd context\n"
            "  sherd context --last 1h --node 3\n"
            "  sherd context --last 2m --json\n",
    .options = CLI_TAKES(LAST) | CLI_TAKES(NODE),
    .takes_no_ns = true,
    .only_reads = true,
    .run = run_context,
};
