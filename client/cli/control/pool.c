/* pool.c - `sherd pool`: sets of nodes, and the policies that place slots on them. */
#include <sherd/pools.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/commands.h"
#include "client/cli/control/change.h"

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text ? text : "";
}

static long long number_of(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

/* As --nodes takes them. Returns the width. */
static int print_ids(const json_t *nodes)
{
    size_t count = json_array_size(nodes);
    int width = count == 0 ? printf("-") : 0;

    for (size_t i = 0; i < count; i++) {
        long long first = number_of(json_array_get(nodes, i), "node"), last = first;

        for (; i + 1 < count && number_of(json_array_get(nodes, i + 1), "node") == last + 1; i++)
            last++;
        width += printf("%s%lld", width != 0 ? "," : "", first);
        if (last != first) width += printf("-%lld", last);
    }
    return width;
}

static void print_row(const json_t *pool)
{
    enum { NODES_WIDTH = 15 };
    const json_t *names = json_object_get(pool, "namespaces");

    printf("%-20s  %-11s  ", text_of(pool, "name"), text_of(pool, "policy"));

    int width = print_ids(json_object_get(pool, "nodes"));

    printf("%*s  ", width < NODES_WIDTH ? NODES_WIDTH - width : 0, "");
    for (size_t i = 0; i < json_array_size(names); i++)
        printf("%s%s", i != 0 ? ", " : "", json_string_value(json_array_get(names, i)));
    puts(json_array_size(names) == 0 ? "-" : "");
}

static void print_nodes(const json_t *pool)
{
    const json_t *nodes = json_object_get(pool, "nodes");
    long long outside = number_of(pool, "slots_outside");

    puts("\nnode  weight  share  slots");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);

        printf("%4lld  %6lld  %4lld%%  %5lld\n", number_of(node, "node"), number_of(node, "weight"),
               number_of(node, "share_percent"), number_of(node, "slots"));
    }
    if (outside != 0)
        printf("\nslots still on other nodes: %lld; see 'sherd rebalance status'\n", outside);
}

/* The pool that the command line names, or else all. */
static int show(const struct cli *cli, struct cli_session *s)
{
    const char *name = cli->count > 0 ? cli->words[0] : NULL;
    enum sherd_outcome outcome = SHERD_OK;
    char *text = NULL, line[CLI_LINE_SIZE];
    int rc = sherd_pool_describe(s->client, name, &outcome, &text);

    if (rc != 0) return cli_fail_errno(cli, rc);
    if (outcome == SHERD_NOT_FOUND && name) {
        snprintf(line, sizeof(line), "there is no pool '%.60s'; 'sherd pool list' shows them",
                 name);
        return cli_report(cli, outcome, NULL, line);
    }
    if (outcome != SHERD_OK) return cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, outcome);

    json_t *json = json_loads(text, 0, NULL);
    const json_t *pools = json_object_get(json, "pools");

    free(text);
    if (cli->options.json || !json) return cli_print_json(json);
    puts("pool                  policy       nodes            namespaces");
    for (size_t i = 0; i < json_array_size(pools); i++)
        print_row(json_array_get(pools, i));
    if (name) {
        print_row(json);
        print_nodes(json);
    }
    json_decref(json);
    return CLI_OK;
}

static int create_or_set(const struct cli *cli, struct cli_session *s)
{
    struct sherd_pool_spec spec = {cli->options.node_ids, cli->options.policy};
    struct sherd_member_result result;
    int rc = cli->command == &cli_pool_create
                 ? sherd_pool_create(s->client, cli->words[0], &spec, &result)
                 : sherd_pool_set(s->client, cli->words[0], &spec, &result);
    int code = cli_change_check(cli, rc, &result);

    return code != 0 ? code : show(cli, s);
}

static int remove_pool(const struct cli *cli, struct cli_session *s)
{
    struct sherd_member_result result;
    int code = cli_change_check(cli, sherd_pool_remove(s->client, cli->words[0], &result), &result);

    if (code != 0) return code;
    if (cli->options.json)
        return cli_print_json(json_pack("{s:o}", "removed", cli_json_text(cli->words[0])));
    printf("the pool %s is removed\n", cli->words[0]);
    return CLI_OK;
}

static int run_show(struct cli *cli) { return cli_in_session(cli, CLI_TIMEOUT_MS, show); }

static int run_create(struct cli *cli)
{
    if (!cli->options.node_ids)
        return cli_fail(cli, CLI_USAGE, "a pool needs --nodes, such as --nodes 0,2,5-8");
    return cli_in_session(cli, CLI_CHANGE_MS, create_or_set);
}

static int run_set(struct cli *cli)
{
    if ((cli->options.given & cli->command->options) == 0)
        return cli_fail(cli, CLI_USAGE, "nothing to change; see 'sherd pool set --help'");
    return cli_in_session(cli, CLI_CHANGE_MS, create_or_set);
}

static int run_remove(struct cli *cli) { return cli_in_session(cli, CLI_CHANGE_MS, remove_pool); }

const struct cli_command cli_pool_list = {
    .name = "pool list",
    .arguments = "",
    .summary = "the pools, with their policies, nodes and namespaces",
    .help = "  sherd pool list\n",
    .takes_no_ns = true,
    .only_reads = true,
    .run = run_show,
};

const struct cli_command cli_pool_show = {
    .name = "pool show",
    .arguments = "NAME",
    .summary = "one pool, and the slots that each of its nodes holds",
    .help = "A share below 100% means that the node was relieved because of its load.\n\n"
            "  sherd pool show default\n",
    .takes_no_ns = true,
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_show,
};

const struct cli_command cli_pool_create = {
    .name = "pool create",
    .arguments = "NAME",
    .summary = "makes a pool: a set of nodes, and a policy that places slots on them",
    .help = "A node may be in several pools. The policies least-used and two-choices go by the\n"
            "nodes' load, and move slots off a node that stays overloaded or nearly full.\n\n"
            "  sherd pool create fast --nodes 0,2,5-8 --policy two-choices\n"
            "  sherd ns create sessions --code 2+1 --pool fast\n",
    .options = CLI_TAKES(NODES) | CLI_TAKES(POLICY),
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_create,
};

const struct cli_command cli_pool_set = {
    .name = "pool set",
    .arguments = "NAME",
    .summary = "changes the nodes or the policy of a pool",
    .help = "--nodes replaces the whole set. The data follows in the background. The pool\n"
            "'default' always has all nodes. Exit code 3: a namespace would lack nodes.\n\n"
            "  sherd pool set fast --nodes 0-8\n"
            "  sherd pool set default --policy least-used\n",
    .options = CLI_TAKES(NODES) | CLI_TAKES(POLICY),
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_set,
};

const struct cli_command cli_pool_remove = {
    .name = "pool remove",
    .arguments = "NAME",
    .summary = "removes a pool that no namespace is in",
    .help = "Its nodes stay in the cluster. Exit code 3: a namespace is in the pool.\n\n"
            "  sherd pool remove fast\n",
    .takes_no_ns = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_remove,
};
