/* config.c - `sherd config`: changes run-time settings, and shows what the nodes say of them. */
#include <errno.h>
#include <sherd/config.h>
#include <sherd/nodes.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/conf_settings.h"
#include "client/cli/admin/health.h"
#include "client/cli/commands.h"
#include "client/report/settings.h"

enum { WHY_SIZE = 512, ASK_TIMEOUT_MS = 2000 };

static const struct sherd_bytes nothing = {"", 0};

static uint16_t node_of(const struct cli *cli)
{
    return cli->options.given & CLI_TAKES(NODE) ? (uint16_t)cli->options.node
                                                : SHERD_CONFIG_CLUSTER;
}

/* ---- Asking the nodes ---- */

static int fail_node(const struct cli *cli)
{
    return cli_fail(cli, CLI_USAGE, "there is no node %u; 'sherd status' lists the nodes",
                    (unsigned)node_of(cli));
}

/* It has a session of its own, whose short timeout is all that a node that is down costs. */
static int ask_nodes(const struct cli *cli, const char *only, json_t **out)
{
    struct cli_session session;
    struct report_health health = {0};
    struct sherd_cluster_info info;
    enum sherd_outcome outcome = SHERD_OK;
    int code = cli_session_open(cli, ASK_TIMEOUT_MS, &session);

    if (code != 0) return code;

    int rc = sherd_cluster_describe(session.client, &outcome, &info);
    if (rc != 0)
        code = cli_fail_errno(cli, rc);
    else if (outcome != SHERD_OK)
        code = cli->command->only_reads ? cli_fail_outcome(cli, nothing, outcome) : 0;
    else if (node_of(cli) != SHERD_CONFIG_CLUSTER &&
             (node_of(cli) >= info.node_count ||
              sherd_member_is_removed(session.client, node_of(cli))))
        code = fail_node(cli);
    else
        code = cli_health_ask(cli, &session, &health);
    if (code == 0) *out = report_settings_json(&health, node_of(cli), only);
    report_health_fini(&health);
    cli_session_close(&session);
    return code;
}

/* ---- Printing ---- */

static json_int_t number_at(const json_t *numbers, size_t index)
{
    return json_integer_value(json_array_get(numbers, index));
}

/* Prints ascending numbers as "0-2,5", and ends the line. */
static void print_nodes(const json_t *nodes)
{
    for (size_t first = 0, last; first < json_array_size(nodes); first = last + 1) {
        for (last = first; number_at(nodes, last + 1) == number_at(nodes, last) + 1;)
            last++;
        printf("%s%lld", first > 0 ? "," : "", number_at(nodes, first));
        if (last > first) printf("-%lld", number_at(nodes, last));
    }
    putchar('\n');
}

static const char *text_at(const json_t *row, const char *key)
{
    return json_string_value(json_object_get(row, key));
}

static int print_listing(const struct cli *cli, json_t *listing)
{
    const json_t *rows = json_object_get(listing, "settings"), *row;
    const json_t *unreachable = json_object_get(listing, "unreachable");
    size_t i;

    if (cli->options.json) return cli_print_json(json_incref(listing));
    if (json_array_size(rows) > 0)
        printf("%-20s %-10s %-8s %s\n", "setting", "value", "source", "nodes");
    json_array_foreach(rows, i, row)
    {
        char text[CLI_SHOWN_SIZE], source[CLI_SHOWN_SIZE];
        const char *value = text_at(row, "text"), *from = text_at(row, "source");

        printf("%-20s %-10s %-8s ", text_at(row, "name"),
               cli_show(text, (struct sherd_bytes){value, strlen(value)}, SHERD_SETTING_TEXT_SIZE),
               cli_show(source, (struct sherd_bytes){from, strlen(from)}, SHERD_SETTING_TEXT_SIZE));
        print_nodes(json_object_get(row, "nodes"));
    }
    if (json_array_size(unreachable) > 0) {
        printf("nodes that do not answer: ");
        print_nodes(unreachable);
    }
    return CLI_OK;
}

/* A change has succeeded even if no node answers now. */
static int show(const struct cli *cli, const char *only)
{
    json_t *listing = NULL;
    int code = ask_nodes(cli, only, &listing);

    if (code != 0) return code;
    if (listing == NULL) return cli_fail_errno(cli, -ENOMEM);
    if (json_array_size(json_object_get(listing, "settings")) == 0 && cli->command->only_reads)
        code = cli_fail_outcome(cli, nothing, SHERD_NO_QUORUM);
    else
        code = print_listing(cli, listing);
    json_decref(listing);
    return code;
}

/* ---- The commands ---- */

static int check(const struct cli *cli, uint16_t node, const char *value)
{
    char why[WHY_SIZE];

    if (sherd_config_check(node, cli->words[0], value, why, sizeof(why))) return 0;
    return cli_fail(cli, CLI_USAGE, "%s; 'sherd help config set' lists the settings", why);
}

static int fail_change(const struct cli *cli, enum sherd_outcome outcome)
{
    const char *why = report_settings_refusal(outcome);

    if (outcome == SHERD_NOT_FOUND) return fail_node(cli);
    return why ? cli_report(cli, outcome, NULL, why) : cli_fail_outcome(cli, nothing, outcome);
}

static int run_change(struct cli *cli)
{
    const char *value = cli->count > 1 ? cli->words[1] : NULL;
    struct cli_session session;
    enum sherd_outcome outcome = SHERD_OK;
    int code = check(cli, node_of(cli), value);

    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;

    int rc = sherd_config_set(session.client, node_of(cli), cli->words[0], value, &outcome);
    if (rc != 0)
        code = cli_fail_errno(cli, rc);
    else if (outcome != SHERD_OK)
        code = fail_change(cli, outcome);
    cli_session_close(&session);
    return code != 0 ? code : show(cli, cli->words[0]);
}

static int run_get(struct cli *cli)
{
    int code = check(cli, SHERD_CONFIG_CLUSTER, NULL);

    return code != 0 ? code : show(cli, cli->words[0]);
}

static int run_list(struct cli *cli) { return show(cli, NULL); }

const struct cli_command cli_config_list = {
    .name = "config list",
    .arguments = "",
    .summary = "the run-time settings of all nodes, and where each value comes from",
    .help = "Nodes that agree share a line. The source is, from the strongest to the weakest:\n"
            "'node' and 'cluster' (see 'sherd config set'), 'option' (of the server, or its\n"
            "environment), 'file' or 'default'.\n\n"
            "  sherd config list\n"
            "  sherd config list --node 3 --json\n",
    .options = CLI_TAKES(NODE),
    .takes_no_ns = true,
    .only_reads = true,
    .run = run_list,
};

const struct cli_command cli_config_get = {
    .name = "config get",
    .arguments = "NAME",
    .summary = "one run-time setting, and where its value comes from",
    .help = "  sherd config get max_memory\n"
            "  sherd config get max_memory --node 3 --json | jq .settings[0].value\n",
    .options = CLI_TAKES(NODE),
    .takes_no_ns = true,
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_get,
};

const struct cli_command cli_config_set = {
    .name = "config set",
    .arguments = "NAME VALUE",
    .summary = "change a setting of the running cluster, or of one node",
    .help = "The value wins over the servers' files and options, and stays across restarts.\n"
            "For the cluster or one node: max_memory, max_disk, recovery_rate, scrub_rate and\n"
            "log_level. For the cluster only: default_ttl, replication_factor,\n"
            "enable_transactions and transaction_timeout.\n\n"
            "  sherd config set max_memory 4GiB\n"
            "  sherd config set log_level debug --node 3\n"
            "  sherd config set default_ttl 12h\n",
    .options = CLI_TAKES(NODE),
    .takes_no_ns = true,
    .words_min = 2,
    .words_max = 2,
    .run = run_change,
};

const struct cli_command cli_config_unset = {
    .name = "config unset",
    .arguments = "NAME",
    .summary = "remove what 'sherd config set' has set",
    .help = "Without --node, values that were set for single nodes stay.\n\n"
            "  sherd config unset max_memory\n"
            "  sherd config unset log_level --node 3\n",
    .options = CLI_TAKES(NODE),
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_change,
};
