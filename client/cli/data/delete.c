#include "client/cli/data/delete.h"

#include <errno.h>
#include <sherd/async.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/bar.h"
#include "client/cli/confirm.h"

enum { BATCH_KEYS = 512, PREFIX_SHOWN_MAX = 200 };

struct deletion {
    const struct cli *cli;
    struct cli_session session;
    struct cli_bar bar;
    uint64_t deleted, missing, failed;
    enum sherd_outcome failure; /* the first, or OK */
    int rc;                     /* a negative errno ends the deletion */
    size_t count;               /* of the batch */
    struct sherd_op ops[BATCH_KEYS];
    char keys[BATCH_KEYS][SHERD_KEY_MAX];
};

/* 0, or an exit code. */
static int open_deletion(const struct cli *cli, struct deletion **out)
{
    struct deletion *d = calloc(1, sizeof(*d));

    if (d == NULL) return cli_fail_errno(cli, -ENOMEM);

    int code = cli_session_open(cli, CLI_TIMEOUT_MS, &d->session);

    if (code != 0) {
        free(d);
        return code;
    }
    d->cli = cli;
    *out = d;
    return 0;
}

static void close_deletion(struct deletion *d)
{
    cli_session_close(&d->session);
    free(d);
}

static void count_outcome(struct deletion *d, const struct sherd_op *op)
{
    if (op->outcome == SHERD_OK) {
        d->deleted++;
        return;
    }
    if (op->outcome == SHERD_NOT_FOUND) {
        d->missing++;
    } else {
        d->failed++;
        if (d->failure == SHERD_OK) d->failure = op->outcome;
    }
    if (d->cli->options.prefix != NULL) return;
    cli_bar_clear(&d->bar);
    (void)cli_fail_key(d->cli, op->key, op->outcome);
}

static void run_ops(struct deletion *d)
{
    size_t count = d->count;

    d->count = 0;
    d->rc = sherd_run_all(d->session.client, d->ops, count);
    for (size_t i = 0; i < count; i++) {
        struct sherd_op op = d->ops[i];

        sherd_value_fini(&d->ops[i].result);
        if (op.kind == SHERD_OP_REMOVE && op.outcome == SHERD_LOST)
            d->ops[d->count++] = (struct sherd_op){
                .kind = SHERD_OP_DELETE, .key = op.key, .timeout_ms = op.timeout_ms};
        else
            count_outcome(d, &op);
    }
}

/* REMOVE cannot read a lost value, so those take a second round of DELETE, which does not read. */
static void run_batch(struct deletion *d)
{
    while (d->count > 0 && d->rc == 0)
        run_ops(d);
    cli_bar_set(&d->bar, d->deleted + d->missing + d->failed, (uint64_t)d->cli->count, 0);
}

static void add_key(struct deletion *d, struct sherd_bytes key)
{
    memcpy(d->keys[d->count], key.data, key.size);
    d->ops[d->count] = (struct sherd_op){
        .kind = SHERD_OP_REMOVE,
        .key = {d->keys[d->count], key.size},
        .timeout_ms = d->session.timeout_ms,
    };
    if (++d->count == BATCH_KEYS) run_batch(d);
}

/* Prints the counts, and returns the exit code of `outcome`. */
static int report(struct deletion *d, enum sherd_outcome outcome, const char *error)
{
    int code = sherd_outcome_exit_code(outcome);
    char text[CLI_COUNT_TEXT];

    if (d->cli->options.json) {
        int printed = cli_print_json(
            json_pack("{s:s, s:i, s:s*, s:I, s:I, s:I}", "outcome", sherd_outcome_name(outcome),
                      "exit_code", code, "error", error, "deleted", (json_int_t)d->deleted,
                      "not_found", (json_int_t)d->missing, "failed", (json_int_t)d->failed));

        return code != 0 ? code : printed;
    }
    printf("%s%s deleted", code == 0 ? "ok: " : "", cli_show_count(text, d->deleted, "key"));
    if (d->missing > 0) printf(", %llu not found", (unsigned long long)d->missing);
    if (d->failed > 0) printf(", %llu failed", (unsigned long long)d->failed);
    putchar('\n');
    return code;
}

static int delete_words(struct deletion *d)
{
    const struct cli *cli = d->cli;

    cli_bar_init(&d->bar, cli, "del", 0);
    for (int i = 0; i < cli->count && d->rc == 0; i++)
        add_key(d, (struct sherd_bytes){cli->words[i], strlen(cli->words[i])});
    run_batch(d);
    cli_bar_clear(&d->bar);
    if (d->rc < 0) return cli_fail_errno(cli, d->rc);
    if (d->failed > 0) return report(d, d->failure, "some keys may not have been deleted");
    if (d->missing > 0) return report(d, SHERD_NOT_FOUND, "some keys had no value");
    return report(d, SHERD_OK, NULL);
}

int cli_delete_keys(const struct cli *cli)
{
    struct deletion *d = NULL;
    struct sherd_bytes key;
    int code = 0;

    for (int i = 0; code == 0 && i < cli->count; i++)
        code = cli_key(cli, cli->words[i], &key);
    if (code == 0) code = open_deletion(cli, &d);
    if (d == NULL) return code;
    code = delete_words(d);
    close_deletion(d);
    return code;
}

static bool take_scanned(void *context, const struct sherd_scanned *found)
{
    struct deletion *d = context;

    add_key(d, found->key);
    return d->rc == 0 && d->failed == 0;
}

/* The outcome's own text would say that nothing changed, which is true of one key at most. */
static int report_incomplete(struct deletion *d, struct sherd_bytes prefix,
                             enum sherd_outcome outcome)
{
    char text[CLI_LINE_SIZE], line[CLI_LINE_SIZE], shown[CLI_SHOWN_SIZE];

    if (d->deleted == 0 && d->failed <= 1)
        cli_outcome_text(d->cli, prefix, outcome, text);
    else
        (void)snprintf(text, sizeof(text),
                       "%s: stopped by %s, so keys may be left; the command can be repeated",
                       cli_show(shown, prefix, PREFIX_SHOWN_MAX), sherd_outcome_name(outcome));
    return report(d, outcome, cli_complain(d->cli, text, line));
}

static int delete_scanned(struct deletion *d, struct sherd_bytes prefix)
{
    const struct sherd_scan_options range = {
        .prefix = prefix, .after = {"", 0}
    };
    enum sherd_outcome outcome = SHERD_OK;

    cli_bar_init(&d->bar, d->cli, "del", 0);

    int rc = sherd_scan_keys(d->session.client, &range, take_scanned, d, &outcome);

    if (rc == 0) run_batch(d);
    cli_bar_clear(&d->bar);
    if (rc < 0 || d->rc < 0) return cli_fail_errno(d->cli, rc < 0 ? rc : d->rc);
    if (d->failed > 0) outcome = d->failure;
    return outcome == SHERD_OK ? report(d, outcome, NULL) : report_incomplete(d, prefix, outcome);
}

static int confirm(const struct deletion *d, struct sherd_bytes prefix)
{
    const char *ns = d->cli->options.ns;
    char text[CLI_LINE_SIZE], shown[CLI_SHOWN_SIZE];

    if (!cli_confirm_is_needed(d->cli)) return 0;
    (void)snprintf(text, sizeof(text),
                   "All keys that begin with '%s' in the namespace '%.60s' will be deleted.",
                   cli_show(shown, prefix, PREFIX_SHOWN_MAX), ns != NULL ? ns : "default");
    return cli_confirm(d->cli, &d->session, text);
}

/* A scan lists only what is cached, so the origin would lose an arbitrary part of the keys. */
static int refuse_origin(struct deletion *d)
{
    struct sherd_ns_rules rules;

    if (!cli_session_has_map(&d->session) || !sherd_ns_rules(d->session.client, 0, &rules) ||
        rules.write == SHERD_NS_WRITE_NONE)
        return 0;
    return cli_report(d->cli, SHERD_UNSUPPORTED, NULL,
                      "this namespace writes to an origin, whose keys cannot be listed; name the "
                      "keys instead of a --prefix");
}

int cli_delete_prefix(const struct cli *cli)
{
    struct deletion *d = NULL;
    struct sherd_bytes prefix;

    if (cli->count > 0) return cli_fail(cli, CLI_USAGE, "give either keys or --prefix, not both");
    if (cli->options.prefix[0] == '\0')
        return cli_fail(cli, CLI_USAGE,
                        "--prefix must not be empty, because that would delete every key");

    int code = cli_key(cli, cli->options.prefix, &prefix);

    if (code == 0) code = open_deletion(cli, &d);
    if (d == NULL) return code;
    code = refuse_origin(d);
    if (code == 0) code = confirm(d, prefix);
    if (code == 0) code = delete_scanned(d, prefix);
    close_deletion(d);
    return code;
}
