/* refresh.c - has a key fetched from its namespace's origin again. */
#include <sherd/origin.h>

#include "client/cli/commands.h"
#include "client/cli/session.h"

static int report(const struct cli *cli, struct sherd_bytes key, enum sherd_outcome outcome)
{
    if (outcome == SHERD_UNSUPPORTED)
        return cli_report(
            cli, outcome, NULL,
            "the namespace has no origin; -n names one, and 'sherd ns list' shows them");
    if (outcome != SHERD_OK) return cli_fail_outcome(cli, key, outcome);
    if (cli->options.json) {
        json_t *out = json_object();

        cli_json_bytes(out, "key", key);
        return cli_print_json(out);
    }
    puts("ok");
    return CLI_OK;
}

static int run_refresh(struct cli *cli)
{
    enum sherd_outcome outcome = SHERD_OK;
    struct cli_session session;
    struct sherd_bytes key;
    int code = cli_key(cli, cli->words[0], &key);

    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;

    int rc = sherd_refresh(session.client, 0, key, &outcome);

    code = rc < 0 ? cli_fail_errno(cli, rc) : report(cli, key, outcome);
    cli_session_close(&session);
    return code;
}

const struct cli_command cli_refresh = {
    .name = "refresh",
    .arguments = "KEY",
    .summary = "fetches a key from the namespace's origin again",
    .help = "What is cached is replaced. Exit code 1: the origin has no such key, and the cached\n"
            "value is dropped.\n\n"
            "  sherd -n pages refresh index.html\n",
    .words_min = 1,
    .words_max = 1,
    .run = run_refresh,
};
