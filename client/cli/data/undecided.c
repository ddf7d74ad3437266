/* undecided.c - txn ls, txn resolve: transactions that others began, and did not end. */
#include <string.h>
#include <unistd.h>

#include "client/cli/commands.h"
#include "client/cli/session.h"

struct list {
    json_t *rows; /* NULL: text */
    uint64_t count;
    bool is_terminal; /* stdout: keys are shown escaped */
};

static void print_text(const struct list *list, const struct sherd_txn_key *key, const char *txn)
{
    printf("%s\t%llu.%03llu\t%s\t", txn, (unsigned long long)key->age_ms / 1000,
           (unsigned long long)key->age_ms % 1000, key->ns);
    cli_print_key_line(key->key, list->is_terminal);
}

static void each(void *context, const struct sherd_txn_key *key)
{
    struct list *list = context;
    char txn[SHERD_VERSION_TEXT_SIZE];
    json_t *row;

    list->count++;
    sherd_version_format(key->txn, txn);
    if (list->rows == NULL) {
        print_text(list, key, txn);
        return;
    }
    row =
        json_pack("{s:s, s:I, s:s}", "txn", txn, "age_ms", (json_int_t)key->age_ms, "ns", key->ns);
    cli_json_bytes(row, "key", key->key);
    json_array_append_new(list->rows, row);
}

static int run_ls(struct cli *cli)
{
    struct list list = {.is_terminal = isatty(STDOUT_FILENO) == 1};
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    struct cli_session session;
    int code = cli_session_open(cli, CLI_TIMEOUT_MS, &session), rc;

    if (code != 0) return code;
    if (cli->options.json) list.rows = json_array();
    rc = sherd_txn_list(session.client, each, &list, &outcome);
    cli_session_close(&session);
    if (rc < 0 || outcome != SHERD_OK) {
        json_decref(list.rows);
        return rc < 0 ? cli_fail_errno(cli, rc)
                      : cli_fail_outcome(cli, (struct sherd_bytes){"", 0}, outcome);
    }
    if (cli->options.json) return cli_print_json(json_pack("{s:o}", "waiting", list.rows));
    if (list.count == 0) puts("ok: no key waits for a transaction");
    return CLI_OK;
}

static int show_end(const struct cli *cli, bool committed, unsigned keys)
{
    char count[CLI_COUNT_TEXT];

    if (cli->options.json)
        return cli_print_json(
            json_pack("{s:b, s:i}", "committed", (int)committed, "keys", (int)keys));
    printf("ok: %s; %s waited for it\n", committed ? "committed" : "rolled back",
           cli_show_count(count, keys, "key"));
    return CLI_OK;
}

static int run_resolve(struct cli *cli)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    const char *name = cli->words[0];
    struct cli_session session;
    struct sherd_version txn;
    bool committed = false;
    unsigned keys = 0;
    int code, rc;

    if (sherd_version_parse(name, &txn) != 0)
        return cli_fail(cli, CLI_USAGE, "TXN must be as 'sherd txn ls' shows it, not '%.60s'",
                        name);
    code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    rc = sherd_txn_resolve(session.client, txn, &committed, &keys, &outcome);
    cli_session_close(&session);
    if (rc < 0) return cli_fail_errno(cli, rc);
    if (outcome == SHERD_NOT_FOUND)
        return cli_report(cli, outcome, NULL,
                          "no key waits for this transaction: it is over, or never was");
    if (outcome == SHERD_NO_QUORUM || outcome == SHERD_TIMEOUT)
        return cli_report(cli, outcome, NULL,
                          "too few nodes answer; it may have been ended, for some of its keys or "
                          "all: say it again when 'sherd status' is healthy");
    if (outcome != SHERD_OK)
        return cli_fail_outcome(cli, (struct sherd_bytes){name, strlen(name)}, outcome);
    return show_end(cli, committed, keys);
}

const struct cli_command cli_txn_ls = {
    .name = "txn ls",
    .arguments = "",
    .summary = "keys that wait for the end of a transaction",
    .help = "A line each: the transaction, its age in seconds, the namespace, the key. Mostly\n"
            "there are none: a transaction takes milliseconds, and one whose client has died is\n"
            "ended after 2 seconds by whoever meets it, or after 20 by the servers.\n\n"
            "  sherd txn ls\n",
    .only_reads = true,
    .run = run_ls,
};

const struct cli_command cli_txn_resolve = {
    .name = "txn resolve",
    .arguments = "TXN",
    .summary = "ends a transaction whose client does not",
    .help = "If it was not decided, nothing of it will ever take effect. Its client, if there is\n"
            "one, is told so, and may try the same again. Exit code 1: no key waits for it.\n\n"
            "  sherd txn resolve 0-18f2ab34c1d0000-9d2c01aa77e3b5f0\n",
    .words_min = 1,
    .words_max = 1,
    .run = run_resolve,
};
