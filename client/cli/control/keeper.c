/* keeper.c - `sherd keeper migrate`: moves the keeper's state from its folder to etcd. */
#include <sherd/keeper.h>
#include <string.h>

#include "client/cli/commands.h"
#include "client/cli/local/layout.h"
#include "client/cli/local/local.h"
#include "client/cli/local/members.h"
#include "client/cli/session.h"

enum {
    MIGRATE_MS = 20000,
    REREAD_MS = 3000, /* for the keeper's server to act on a SIGHUP */
    PAUSE_MS = 100,
};

static const char *text_of(const json_t *keeper, const char *name)
{
    const char *text = json_string_value(json_object_get(keeper, name));

    return text != NULL ? text : "";
}

static bool is_on_etcd(const json_t *keeper)
{
    return strcmp(text_of(keeper, "backend"), "etcd") == 0;
}

static int print_result(const struct cli *cli, const json_t *keeper, bool has_moved)
{
    int node = (int)json_integer_value(json_object_get(keeper, "node"));

    if (cli->options.json)
        return cli_print_json(json_pack("{s:s, s:b, s:s, s:i}", "outcome", "OK", "moved", has_moved,
                                        "place", text_of(keeper, "place"), "node", node));
    printf("the keeper's state %s %s; node %d is the keeper\n",
           has_moved ? "has moved to" : "is already in", text_of(keeper, "place"), node);
    return CLI_OK;
}

/* Adds etcd to the files of a local cluster, and has its servers read them again. */
static int configure_etcd(const struct cli *cli, const struct cli_session *s)
{
    int code = cli_layout_check_origin(cli, &s->place);

    if (code == 0) code = cli_members_add(cli, &s->place, cli->options.etcd_urls, NULL);
    for (unsigned node = 0; code == 0 && node < SHERD_NODES_MAX; node++)
        cli_local_signal(s->place.dir, node, SIGHUP);
    return code;
}

/* A refusal counts only after `patience_ms`. */
static int ask(const struct cli *cli, struct cli_session *s, uint64_t patience_ms)
{
    char reason[SHERD_KEEPER_REASON_SIZE];
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    uint64_t until_ms = cli_now_ms() + patience_ms;

    for (;;) {
        int rc = sherd_keeper_migrate(s->client, &outcome, reason);

        if (rc != 0) return cli_fail_errno(cli, rc);
        if (outcome != SHERD_CONFLICT || cli_now_ms() >= until_ms) break;
        cli_sleep_ms(PAUSE_MS);
    }
    if (outcome == SHERD_OK) return 0;
    if (outcome == SHERD_CONFLICT)
        return cli_fail(cli, CLI_ENVIRONMENT, "the keeper's state has not moved: %s", reason);
    if (outcome == SHERD_UNCERTAIN)
        return cli_report(cli, outcome, NULL,
                          "the keeper did not answer, and may have begun to move; run this again");
    return cli_fail_outcome(cli, (struct sherd_bytes){"keeper", strlen("keeper")}, outcome);
}

static int await_keeper_on_etcd(const struct cli *cli, struct cli_session *s)
{
    uint64_t until_ms = cli_now_ms() + s->timeout_ms;

    do {
        json_t *keeper = cli_keeper_read(s);
        bool is_done = is_on_etcd(keeper);
        int code = is_done ? print_result(cli, keeper, true) : 0;

        json_decref(keeper);
        if (is_done) return code;
        cli_sleep_ms(PAUSE_MS);
    } while (cli_now_ms() < until_ms);
    return cli_fail(cli, CLI_UNHEALTHY,
                    "the move has begun, but no keeper works on etcd yet; the servers keep trying, "
                    "and 'sherd status' says what they wait for");
}

static int move(const struct cli *cli, struct cli_session *s, bool configures)
{
    int code = configures ? configure_etcd(cli, s) : 0;

    if (code == 0) code = ask(cli, s, configures ? REREAD_MS : 0);
    return code != 0 ? code : await_keeper_on_etcd(cli, s);
}

static int migrate(const struct cli *cli, struct cli_session *s)
{
    bool configures = cli->options.etcd || cli->options.etcd_urls != NULL;
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    char *text = NULL;

    if (configures && s->place.dir[0] == '\0')
        return cli_fail(cli, CLI_USAGE,
                        "--etcd and --etcd-urls are for a local cluster (--dir or --name); for "
                        "another, set `etcd` in each server's file and send it SIGHUP");

    int rc = sherd_node_stats(s->client, SHERD_KEEPER, &outcome, &text);
    json_t *keeper = report_stats_take(text);
    if (rc != 0)
        rc = cli_fail_errno(cli, rc);
    else if (outcome != SHERD_OK)
        rc = cli_fail_outcome(cli, (struct sherd_bytes){"keeper", strlen("keeper")}, outcome);
    else
        rc = is_on_etcd(keeper) ? print_result(cli, keeper, false) : move(cli, s, configures);
    json_decref(keeper);
    return rc;
}

static int run_migrate(struct cli *cli)
{
    struct cli_session session;

    if (cli->options.etcd && cli->options.etcd_urls != NULL)
        return cli_fail(cli, CLI_USAGE, "give --etcd or --etcd-urls, not both");

    int code = cli_session_open(cli, MIGRATE_MS, &session);
    if (code != 0) return code;
    code = migrate(cli, &session);
    cli_session_close(&session);
    return code;
}

const struct cli_command cli_keeper_migrate = {
    .name = "keeper migrate",
    .arguments = "",
    .summary = "moves the keeper's state from its folder to etcd",
    .help = "With its state in etcd, a server on any machine can become the keeper. First set\n"
            "`etcd` in each server's file, leave `keeper_dir` there, and send each server SIGHUP.\n"
            "For a local cluster, --etcd or --etcd-urls does that. Reads and writes go on during\n"
            "the move, and the servers finish one that a crash interrupts. The command returns\n"
            "when a keeper works on etcd, and may be repeated. Exit code 6: nothing has moved,\n"
            "as when etcd is unreachable or holds a cluster of this name; 5: no keeper answers.\n\n"
            "  sherd keeper migrate --etcd\n"
            "  sherd keeper migrate --conf cluster.conf\n",
    .options = CLI_TAKES(ETCD) | CLI_TAKES(ETCD_URLS),
    .takes_no_ns = true,
    .run = run_migrate,
};
