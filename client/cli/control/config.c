/* config.c - `sherd config`: changes run-time settings, and shows what the nodes say of them. */
#include <errno.h>
#include <sherd/config.h>
#include <sherd/nodes.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/conf_settings.h"
#include "client/cli/admin/health.h"
#include "client/cli/commands.h"

enum { WHY_SIZE = 512, ASK_TIMEOUT_MS = 2000 };

/* What the nodes report. Nodes that agree on a setting's value and source share a row. */
struct listing {
    json_t *rows;        /* objects with name, value, text, source and nodes */
    json_t *unreachable; /* numbers of nodes */
};

static const struct sherd_bytes nothing = {"", 0};

static uint16_t node_of(const struct cli *cli)
{
    return cli->options.given & CLI_TAKES(NODE) ? (uint16_t)cli->options.node
                                                : SHERD_CONFIG_CLUSTER;
}

/* ---- Asking the nodes ---- */

static const char *text_at(const json_t *row, const char *key)
{
    const char *text = json_string_value(json_object_get(row, key));

    return text != NULL ? text : "";
}

static void add_to_rows(json_t *rows, const char *name, const json_t *setting, uint16_t node)
{
    const char *text = text_at(setting, "text"), *source = text_at(setting, "source");
    json_t *row;
    size_t i;

    json_array_foreach(rows, i, row)
    {
        if (strcmp(text_at(row, "name"), name) != 0 || strcmp(text_at(row, "text"), text) != 0 ||
            strcmp(text_at(row, "source"), source) != 0)
            continue;
        json_array_append_new(json_object_get(row, "nodes"), json_integer(node));
        return;
    }
    json_array_append_new(rows, json_pack("{s:s,s:I,s:s,s:s,s:[i]}", "name", name, "value",
                                          (json_int_t)report_stats_number(setting, NULL, "value"),
                                          "text", text, "source", source, "nodes", (int)node));
}

/* `only` is the name of one setting, or NULL. A server of another cluster counts as unreachable. */
static void fill(struct listing *out, const struct report_health *health, uint16_t wanted,
                 const char *only)
{
    const char *name;

    for (size_t i = 0; (name = sherd_config_name(i)) != NULL; i++) {
        if (only != NULL && !sherd_setting_is_named(name, only)) continue;
        json_array_clear(out->unreachable);
        for (uint16_t node = 0; node < health->count; node++) {
            if (health->nodes[node].is_removed) continue;
            const json_t *setting =
                json_object_get(json_object_get(health->nodes[node].stats, "settings"), name);

            if (wanted != SHERD_CONFIG_CLUSTER && node != wanted) continue;
            if (setting != NULL)
                add_to_rows(out->rows, name, setting, node);
            else
                json_array_append_new(out->unreachable, json_integer(node));
        }
    }
}

static int fail_node(const struct cli *cli)
{
    return cli_fail(cli, CLI_USAGE, "there is no node %u; 'sherd status' lists the nodes",
                    (unsigned)node_of(cli));
}

/* It has a session of its own, whose short timeout is all that a node that is down costs. */
static int ask_nodes(const struct cli *cli, const char *only, struct listing *out)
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
    if (code == 0) fill(out, &health, node_of(cli), only);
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

static int print_listing(const struct cli *cli, const struct listing *listing)
{
    const json_t *row;
    size_t i;

    if (cli->options.json)
        return cli_print_json(
            json_pack("{s:O,s:O}", "settings", listing->rows, "unreachable", listing->unreachable));
    if (json_array_size(listing->rows) > 0)
        printf("%-20s %-10s %-8s %s\n", "setting", "value", "source", "nodes");
    json_array_foreach(listing->rows, i, row)
    {
        char text[CLI_SHOWN_SIZE], source[CLI_SHOWN_SIZE];
        const char *value = text_at(row, "text"), *from = text_at(row, "source");

        printf("%-20s %-10s %-8s ", text_at(row, "name"),
               cli_show(text, (struct sherd_bytes){value, strlen(value)}, SHERD_SETTING_TEXT_SIZE),
               cli_show(source, (struct sherd_bytes){from, strlen(from)}, SHERD_SETTING_TEXT_SIZE));
        print_nodes(json_object_get(row, "nodes"));
    }
    if (json_array_size(listing->unreachable) > 0) {
        printf("nodes that do not answer: ");
        print_nodes(listing->unreachable);
    }
    return CLI_OK;
}

/* A change has succeeded even if no node answers now. */
static int show(const struct cli *cli, const char *only)
{
    struct listing listing = {json_array(), json_array()};
    int code = listing.rows != NULL && listing.unreachable != NULL ? ask_nodes(cli, only, &listing)
                                                                   : cli_fail_errno(cli, -ENOMEM);

    if (code == 0 && json_array_size(listing.rows) == 0 && cli->command->only_reads)
        code = cli_fail_outcome(cli, nothing, SHERD_NO_QUORUM);
    else if (code == 0)
        code = print_listing(cli, &listing);
    json_decref(listing.rows);
    json_decref(listing.unreachable);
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
    switch (outcome) {
    case SHERD_NOT_FOUND: return fail_node(cli);
    case SHERD_BAD_ARGUMENT:
        return cli_report(cli, outcome, NULL, "the cluster has too few nodes for so many copies");
    case SHERD_UNCERTAIN:
        return cli_report(cli, outcome, NULL,
                          "it may still take effect; 'sherd config list' shows it");
    case SHERD_NO_QUORUM:
    case SHERD_TIMEOUT:
        return cli_report(cli, outcome, NULL,
                          "nothing changed: the keeper does not answer, or is not ready; see "
                          "'sherd status'");
    default: return cli_fail_outcome(cli, nothing, outcome);
    }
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
