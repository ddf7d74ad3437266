/* node.c - `sherd node`: lists, adds, changes, drains and removes the nodes of a running cluster.
 */
#include <sherd/nodes.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/admin/health.h"
#include "client/cli/bar.h"
#include "client/cli/commands.h"
#include "client/cli/control/change.h"
#include "client/report/member.h"
#include "coord/base/limits.h"

enum {
    PAUSE_MS = 200,
    LINE_EVERY_MS = 5000,
    STALLED_MS = 60000,
};

static const struct sherd_bytes no_subject = {"", 0};

static int await_map(const struct cli *cli, struct cli_session *s)
{
    struct sherd_cluster_info info;
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    int rc = sherd_cluster_describe(s->client, &outcome, &info);

    if (rc != 0) return cli_fail_errno(cli, rc);
    return outcome == SHERD_OK ? 0 : cli_fail_outcome(cli, no_subject, outcome);
}

/* ---- list ---- */

static const char *text_of(const json_t *row, const char *name)
{
    const char *text = json_string_value(json_object_get(row, name));

    return text != NULL && text[0] != '\0' ? text : "-";
}

static int width_of(const json_t *rows, const char *name)
{
    size_t width = strlen(name);

    for (size_t i = 0; i < json_array_size(rows); i++)
        width = MAX(width, strlen(text_of(json_array_get(rows, i), name)));
    return (int)width;
}

static void print_rows(const json_t *rows)
{
    int endpoint = width_of(rows, "endpoint"), zone = width_of(rows, "zone");

    printf("node %-*s %-*s weight state    slots server\n", endpoint, "endpoint", zone, "zone");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);

        printf("%4u %-*s %-*s %6u %-8s %5u %s\n", (unsigned)report_stats_number(row, NULL, "node"),
               endpoint, text_of(row, "endpoint"), zone, text_of(row, "zone"),
               (unsigned)report_stats_number(row, NULL, "weight"), text_of(row, "state"),
               (unsigned)report_stats_number(row, NULL, "slots"),
               json_is_true(json_object_get(row, "up")) ? "up" : "down");
    }
}

static int list(const struct cli *cli, struct cli_session *s)
{
    struct sherd_member_info info;
    struct report_health health;
    int code = await_map(cli, s);

    if (code == 0) code = cli_health_ask(cli, s, &health);
    if (code != 0) return code;

    json_t *rows = json_array();
    for (uint16_t i = 0; sherd_member_describe(s->client, i, &info); i++) {
        if (info.state == SHERD_MEMBER_REMOVED) continue;

        json_t *row = report_member_json(i, &info);
        json_object_set_new(row, "up", json_boolean(i < health.count && health.nodes[i].stats));
        json_array_append_new(rows, row);
    }
    report_health_fini(&health);
    if (cli->options.json) return cli_print_json(json_pack("{s:o}", "nodes", rows));
    print_rows(rows);
    json_decref(rows);
    return CLI_OK;
}

/* ---- changes ---- */

static bool is_at(const struct sherd_member_info *info, const char *word)
{
    const char *address = strstr(info->endpoint, "://");

    return strcmp(word, info->endpoint) == 0 || (address && strcmp(word, address + 3) == 0);
}

/* A member comes before a removed node with the same endpoint. 0, or an exit code. */
static int find_node(const struct cli *cli, struct cli_session *s, uint16_t *out)
{
    const char *word = cli->words[0];
    struct sherd_member_info info;
    int64_t found = -1;
    int code = 0;

    if (strchr(word, ':') == NULL)
        code = cli_number(cli, "NODE, unless it is an endpoint,", word, 0, SHERD_NODES_MAX - 1,
                          &found);
    if (code == 0) code = await_map(cli, s);
    if (code != 0) return code;
    for (uint16_t i = 0; sherd_member_describe(s->client, i, &info); i++)
        if (is_at(&info, word) && (found < 0 || info.state != SHERD_MEMBER_REMOVED)) found = i;
    if (found < 0)
        return cli_fail(cli, CLI_NOT_FOUND, "no node is at '%.140s'; see 'sherd node list'", word);
    *out = (uint16_t)found;
    return 0;
}

static int print_node(const struct cli *cli, const struct cli_session *s, uint16_t node)
{
    struct sherd_member_info info = {0};

    sherd_member_describe(s->client, node, &info);
    if (cli->options.json) return cli_print_json(report_member_json(node, &info));
    printf("node %u is %s: %s", node, report_member_state(&info), info.endpoint);
    if (info.state != SHERD_MEMBER_REMOVED)
        printf(", %s%s, weight %u, %u slots", info.zone[0] ? "zone " : "no zone", info.zone,
               info.weight, info.slots);
    putchar('\n');
    if (info.state == SHERD_MEMBER_ACTIVE && !info.has_started)
        printf("Start its server with: sherd-server --join SEEDS --endpoint %s\n", info.endpoint);
    return CLI_OK;
}

static struct sherd_member_spec spec_of(const struct cli_options *o, const char *endpoint)
{
    return (struct sherd_member_spec){.endpoint = endpoint,
                                      .zone = o->zone,
                                      .weight = (unsigned)o->weight,
                                      .ends_drain = o->active};
}

static int add(const struct cli *cli, struct cli_session *s)
{
    struct sherd_member_spec spec = spec_of(&cli->options, cli->words[0]);
    struct sherd_member_result result;
    int code = cli_change_check(cli, sherd_member_add(s->client, &spec, &result), &result);

    return code != 0 ? code : print_node(cli, s, result.node);
}

static int set(const struct cli *cli, struct cli_session *s)
{
    struct sherd_member_spec spec = spec_of(&cli->options, cli->options.endpoint);
    struct sherd_member_result result;
    uint16_t node = 0;
    int code = find_node(cli, s, &node);

    if (code == 0)
        code = cli_change_check(cli, sherd_member_set(s->client, node, &spec, &result), &result);
    return code != 0 ? code : print_node(cli, s, node);
}

/* The keeper's answer tells the client of a newer map, if there is one. */
static void look_again(struct cli_session *s, uint16_t node, struct sherd_member_info *info)
{
    cli_sleep_ms(PAUSE_MS);
    json_decref(cli_keeper_read(s));
    cli_session_has_map(s);
    sherd_member_describe(s->client, node, info);
}

/* Waits until a draining node has no slots. 0, or an exit code. */
static int await_empty(const struct cli *cli, struct cli_session *s, uint16_t node)
{
    uint64_t began_ms = cli_now_ms(), moved_ms = began_ms, wait_ms = cli->options.wait_s * 1000;
    struct sherd_member_info info = {0};
    char line[CLI_LINE_SIZE];
    struct cli_bar bar;

    cli_bar_init(&bar, cli, "moving slots away", LINE_EVERY_MS);
    sherd_member_describe(s->client, node, &info);
    for (uint32_t total = 0; info.state == SHERD_MEMBER_DRAINING && info.slots > 0;) {
        uint32_t before = info.slots;

        if (wait_ms != 0 && cli_now_ms() - began_ms >= wait_ms) break;
        total = MAX(total, info.slots);
        cli_bar_set(&bar, total - info.slots, total, 0);
        look_again(s, node, &info);
        if (info.slots != before) moved_ms = cli_now_ms();
        if (cli_now_ms() - moved_ms < STALLED_MS) continue;
        moved_ms = cli_now_ms();
        cli_bar_clear(&bar);
        cli_complain(cli,
                     "no slot has left for a minute; see 'sherd rebalance status' and 'sherd "
                     "status'. The drain goes on if this command is interrupted",
                     line);
    }
    cli_bar_clear(&bar);
    if (info.state == SHERD_MEMBER_ACTIVE)
        return cli_report(cli, SHERD_CONFLICT, NULL, "somebody has made the node active again");
    if (info.slots == 0) return 0;
    return cli_fail(cli, CLI_UNHEALTHY,
                    "node %u still has %u slots, and goes on draining; run this again to wait",
                    node, info.slots);
}

static int drain(const struct cli *cli, struct cli_session *s)
{
    struct sherd_member_result result;
    uint16_t node = 0;
    int code = find_node(cli, s, &node);

    if (code == 0)
        code = cli_change_check(cli, sherd_member_drain(s->client, node, &result), &result);
    if (code == 0 && !cli->options.no_wait) code = await_empty(cli, s, node);
    return code != 0 ? code : print_node(cli, s, node);
}

static int drain_and_remove(const struct cli *cli, struct cli_session *s)
{
    struct sherd_member_result result;
    uint16_t node = 0;
    int code = find_node(cli, s, &node);

    while (code == 0) {
        code = cli_change_check(cli, sherd_member_remove(s->client, node, &result), &result);
        if (code != 0) break;
        if (cli->options.no_wait || sherd_member_is_removed(s->client, node))
            return print_node(cli, s, node);
        code = await_empty(cli, s, node);
    }
    return code;
}

static int run_list(struct cli *cli) { return cli_in_session(cli, REPORT_HEALTH_TIMEOUT_MS, list); }

static int run_add(struct cli *cli) { return cli_in_session(cli, CLI_CHANGE_MS, add); }

static int run_set(struct cli *cli)
{
    if ((cli->options.given & cli->command->options) == 0)
        return cli_fail(cli, CLI_USAGE,
                        "say what is to change: --endpoint, --zone, --weight or --active");
    return cli_in_session(cli, CLI_CHANGE_MS, set);
}

static int run_leave(struct cli *cli)
{
    if (cli->options.no_wait && cli->options.wait_s != 0)
        return cli_fail(cli, CLI_USAGE, "give --wait or --no-wait, not both");
    return cli_in_session(cli, CLI_CHANGE_MS,
                          cli->command == &cli_node_drain ? drain : drain_and_remove);
}

const struct cli_command cli_node_list = {
    .name = "node list",
    .arguments = "",
    .summary = "the nodes, with their zones, weights and slots",
    .help = "A node is new until its server has started, then active, and draining or drained\n"
            "after 'sherd node drain'. A slot is one node's part of one partition.\n\n"
            "  sherd node list\n"
            "  sherd node list --json | jq -r '.nodes[] | select(.up | not) | .endpoint'\n",
    .takes_no_ns = true,
    .only_reads = true,
    .run = run_list,
};

const struct cli_command cli_node_add = {
    .name = "node add",
    .arguments = "ENDPOINT",
    .summary = "adds a node, which gets its share of the data once its server runs",
    .help = "No other server needs a restart or another file. A server that is started with\n"
            "--join adds itself, so this command is optional for it. It may be repeated.\n\n"
            "  sherd node add 10.0.0.7:7500 --zone rack-3 --weight 2\n",
    .options = CLI_TAKES(ZONE) | CLI_TAKES(WEIGHT),
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_add,
};

const struct cli_command cli_node_set = {
    .name = "node set",
    .arguments = "NODE",
    .summary = "changes a node's endpoint, zone or weight, or ends its drain",
    .help = "NODE is an id or an endpoint. Data follows a new zone or weight by itself. For a\n"
            "new endpoint, stop the server first, and afterwards start it there with its store.\n\n"
            "  sherd node set 3 --weight 2 --zone rack-1\n"
            "  sherd node set 3 --endpoint 10.0.1.4:7500\n"
            "  sherd node set 3 --active\n",
    .options = CLI_TAKES(ENDPOINT) | CLI_TAKES(ZONE) | CLI_TAKES(WEIGHT) | CLI_TAKES(ACTIVE),
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_set,
};

const struct cli_command cli_node_drain = {
    .name = "node drain",
    .arguments = "NODE",
    .summary = "moves all data of a node to the others, and keeps it empty",
    .help = "NODE is an id or an endpoint. The command waits until the node is empty; the drain\n"
            "goes on if it is interrupted. 'sherd node set NODE --active' undoes it. Exit code 3:\n"
            "the code of a namespace needs this node; 5: the time of --wait is over.\n\n"
            "  sherd node drain 3\n"
            "  sherd node drain 3 --no-wait\n",
    .options = CLI_TAKES(WAIT) | CLI_TAKES(NO_WAIT),
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_leave,
};

const struct cli_command cli_node_remove = {
    .name = "node remove",
    .arguments = "NODE",
    .summary = "drains a node, and takes it out of the cluster",
    .help = "NODE is an id or an endpoint. The data of a node that is down is rebuilt from the\n"
            "others. A server that still runs exits once its node is removed. If the command\n"
            "ends early, the node goes on draining: run it again. Exit code 3: the code of a\n"
            "namespace needs this node, or no other server could be the keeper; 5: the time of\n"
            "--wait is over.\n\n"
            "  sherd node remove 3\n"
            "  sherd node remove 10.0.0.4:7500 --wait 1h\n",
    .options = CLI_TAKES(WAIT) | CLI_TAKES(NO_WAIT),
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_leave,
};
