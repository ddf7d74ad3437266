/* writes.c - set, mset, cas, incr, append, prepend, touch, expire, del. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/commands.h"
#include "client/cli/data/delete.h"
#include "client/cli/data/large.h"

static int print_written(const struct cli *cli, const struct sherd_op *op)
{
    char version[SHERD_VERSION_TEXT_SIZE];

    sherd_version_format(op->result.version, version);
    if (cli->options.json) {
        json_t *out = json_pack("{s:s, s:s, s:i, s:i}", "outcome", sherd_outcome_name(op->outcome),
                                "version", version, "shards_held", (int)op->shards_held,
                                "shards_total", (int)op->shards_total);
        cli_json_bytes(out, "key", op->key);
        if (op->kind == SHERD_OP_INCREMENT)
            json_object_set_new(out, "number", json_integer(op->number));
        if (op->kind == SHERD_OP_APPEND || op->kind == SHERD_OP_PREPEND)
            json_object_set_new(out, "size", json_integer((json_int_t)op->size));
        return cli_print_json(out);
    }
    if (op->kind == SHERD_OP_INCREMENT)
        printf("%lld\n", (long long)op->number);
    else if (op->shards_total == 0) /* a Raft namespace */
        printf("ok: version %s\n", version);
    else
        printf("ok: version %s, %u of %u shards held\n", version, op->shards_held,
               op->shards_total);
    return CLI_OK;
}

/* A cas that came too late: with the version that the next one needs, if it can be had. */
static int fail_cas(const struct cli *cli, struct cli_session *s, const struct sherd_op *op)
{
    struct sherd_op look = {.kind = SHERD_OP_LOOK, .key = op->key};
    char version[SHERD_VERSION_TEXT_SIZE], shown[CLI_SHOWN_SIZE], text[CLI_LINE_SIZE];
    int code = cli_session_run(cli, s, &look);

    if (code != 0) return code;
    if (look.outcome != SHERD_OK) return cli_session_fail(cli, s, op);
    sherd_version_format(look.result.version, version);
    sherd_value_fini(&look.result);
    snprintf(text, sizeof(text), "%s: %s; its version is %s now",
             cli_show(shown, op->key, SHERD_KEY_MAX), sherd_outcome_text(op->outcome), version);
    return cli_report(cli, op->outcome, json_pack("{s:s}", "version", version), text);
}

/* Runs the operation on the key in words[0] and reports what became of it. */
static int write_key(const struct cli *cli, struct sherd_op *op)
{
    struct cli_session session;
    int code = cli_key(cli, cli->words[0], &op->key);

    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    op->ttl_ms = cli_ttl_ms(cli);
    op->attributes = cli_attributes(cli);
    code = cli_session_run(cli, &session, op);
    if (code == 0 && op->kind == SHERD_OP_REMOVE && op->outcome == SHERD_LOST) {
        *op = (struct sherd_op){.kind = SHERD_OP_DELETE, .key = op->key}; /* it does not look */
        code = cli_session_run(cli, &session, op);
    }
    if (code == 0) {
        if (op->outcome == SHERD_OK)
            code = print_written(cli, op);
        else if (op->kind == SHERD_OP_CAS && op->outcome == SHERD_CONFLICT)
            code = fail_cas(cli, &session, op);
        else
            code = cli_session_fail(cli, &session, op);
        sherd_value_fini(&op->result);
    }
    cli_session_close(&session);
    return code;
}

/* The same with the value in words[index]. */
static int write_value(struct cli *cli, struct sherd_op *op, int index)
{
    void *memory = NULL;
    int code = cli_key(cli, cli->words[0], &op->key); /* before standard input is read */

    if (code == 0) code = cli_value(cli, index, &op->value, &memory);
    if (code == 0) code = write_key(cli, op);
    free(memory);
    return code;
}

/* From a file, or standard input, a value of any size. */
static int set_file(struct cli *cli, const char *path)
{
    struct cli_session session;
    struct sherd_bytes key;
    struct sherd_op op;
    int code = cli_key(cli, cli->words[0], &key);

    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    code = cli_store_file(cli, &session, key, path, &op);
    if (code == 0)
        code =
            op.outcome == SHERD_OK ? print_written(cli, &op) : cli_session_fail(cli, &session, &op);
    sherd_value_fini(&op.result);
    cli_session_close(&session);
    return code;
}

static int run_set(struct cli *cli)
{
    if (cli->options.file != NULL && cli->count == 1) return set_file(cli, cli->options.file);
    if (cli->options.file == NULL && cli->count == 2 && strcmp(cli->words[1], "-") == 0)
        return set_file(cli, "-");
    return write_value(cli, &(struct sherd_op){.kind = SHERD_OP_SET}, 1);
}

static int end_one(const struct cli *cli, struct sherd_op *op)
{
    int code = op->outcome != SHERD_OK ? cli_fail_key(cli, op->key, op->outcome) : 0;

    if (code == 0 && cli->options.json) code = print_written(cli, op);
    sherd_value_fini(&op->result);
    return code;
}

/* Exit code: that of the first that failed. */
static int set_all(const struct cli *cli, struct cli_session *s, struct sherd_op *ops, int count)
{
    int done = 0, first = 0, rc;
    char text[CLI_COUNT_TEXT];

    for (int i = 0; i < count; i++)
        ops[i].timeout_ms = s->timeout_ms;
    rc = sherd_run_all(s->client, ops, (size_t)count);
    if (rc < 0) return cli_fail_errno(cli, rc);
    for (int i = 0; i < count; i++) {
        int code = end_one(cli, &ops[i]);
        done += code == 0;
        if (first == 0) first = code;
    }
    if (!cli->options.json && done == count)
        printf("ok: %s set\n", cli_show_count(text, (uint64_t)done, "key"));
    else if (!cli->options.json)
        printf("%d of %s set\n", done, cli_show_count(text, (uint64_t)count, "key"));
    return first;
}

static int run_mset(struct cli *cli)
{
    int count = cli->count / 2, code = 0;
    struct sherd_op *ops = calloc((size_t)count, sizeof(*ops));
    struct cli_session session;

    if (ops == NULL) return cli_fail_errno(cli, -ENOMEM);
    if (cli->count % 2 != 0) code = cli_fail(cli, CLI_USAGE, "the last key has no VALUE");
    for (int i = 0; code == 0 && i < count; i++) {
        ops[i].kind = SHERD_OP_SET;
        ops[i].ttl_ms = cli_ttl_ms(cli);
        ops[i].attributes = cli_attributes(cli);
        ops[i].value = (struct sherd_bytes){cli->words[2 * i + 1], strlen(cli->words[2 * i + 1])};
        code = cli_key(cli, cli->words[2 * i], &ops[i].key);
    }
    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code == 0) {
        code = set_all(cli, &session, ops, count);
        cli_session_close(&session);
    }
    free(ops);
    return code;
}

static int run_append(struct cli *cli)
{
    return write_value(cli, &(struct sherd_op){.kind = SHERD_OP_APPEND}, 1);
}

static int run_prepend(struct cli *cli)
{
    return write_value(cli, &(struct sherd_op){.kind = SHERD_OP_PREPEND}, 1);
}

static int run_touch(struct cli *cli)
{
    if (cli_ttl_ms(cli) == 0)
        return cli_fail(cli, CLI_USAGE, "--ttl is missing: give a time such as 1h, or 0 for never");
    return write_key(cli, &(struct sherd_op){.kind = SHERD_OP_TOUCH});
}

static int run_cas(struct cli *cli)
{
    struct sherd_op op = {.kind = SHERD_OP_CAS, .use_expect = true};
    const char *version = cli->words[1];

    if (strcmp(version, "none") != 0 && sherd_version_parse(version, &op.expect) != 0)
        return cli_fail(cli, CLI_USAGE,
                        "VERSION must be as 'sherd explain KEY' shows it, or 'none', not '%.60s'",
                        version);
    return write_value(cli, &op, 2);
}

static int run_incr(struct cli *cli)
{
    struct sherd_op op = {.kind = SHERD_OP_INCREMENT, .delta = 1};
    int code = 0;

    if (cli->count > 1)
        code = cli_number(cli, "DELTA", cli->words[1], INT64_MIN, INT64_MAX, &op.delta);
    return code != 0 ? code : write_key(cli, &op);
}

/* Of what was there: a delete of nothing says so, where the library's plain delete would not. */
static int run_del(struct cli *cli)
{
    if (cli->options.prefix != NULL) return cli_delete_prefix(cli);
    if (cli->count == 0)
        return cli_fail(cli, CLI_USAGE, "KEY is missing; usage: sherd del %s", cli_del.arguments);
    if (cli->count > 1) return cli_delete_keys(cli);
    return write_key(cli, &(struct sherd_op){.kind = SHERD_OP_REMOVE});
}

const struct cli_command cli_set = {
    .name = "set",
    .arguments = "KEY VALUE | KEY --file FILE | KEY -",
    .summary = "stores a value under a key",
    .help =
        "Keys have 1 to 1024 bytes, values up to 1 TiB (from the command line itself 4 MiB). The\n"
        "value is there as a whole or not at all; it may take any time, or the --timeout\n"
        "from when 4 MiB have been read. A write that may or may not have\n"
        "happened is never repeated: the exit code is 4, and reading the key shows which it was.\n"
        "Without --ttl it expires as its namespace says: never, unless --default-ttl was given.\n\n"
        "  sherd set greeting 'Good morning'\n"
        "  sherd set photo --file photo.jpg --ttl 1h --attr content-type=image/jpeg\n"
        "  tar c src | sherd set src.tar -\n",
    .options = CLI_TAKES(FILE) | CLI_TAKES(TTL) | CLI_TAKES(ATTR),
    .words_min = 1,
    .words_max = 2,
    .run = run_set,
};

const struct cli_command cli_mset = {
    .name = "mset",
    .arguments = "KEY VALUE...",
    .summary = "stores values under many keys, each for itself",
    .help = "All on their way at once. Some may fail and others not: the exit code is that of the\n"
            "first that did. With 'sherd txn' it is all or nothing.\n\n"
            "  sherd mset first 1 second 2 third 3\n",
    .options = CLI_TAKES(TTL) | CLI_TAKES(ATTR),
    .words_min = 2,
    .words_max = INT_MAX,
    .run = run_mset,
};

const struct cli_command cli_cas = {
    .name = "cas",
    .arguments = "KEY VERSION VALUE | KEY VERSION --file FILE | KEY VERSION -",
    .summary = "stores a value if the key's version is still VERSION",
    .help = "VERSION 'none': if there is no value. Exit code 3: it has another version, which is\n"
            "named. Without --ttl it expires as its namespace says (mostly never).\n"
            "The value has 4 MiB at most.\n\n"
            "  sherd cas lock none \"$(hostname)\"\n"
            "  sherd cas counter 1-18f2ab34c1d0000-9d2c01aa77e3b5f0 8\n",
    .options = CLI_TAKES(FILE) | CLI_TAKES(TTL) | CLI_TAKES(ATTR),
    .words_min = 2,
    .words_max = 3,
    .run = run_cas,
};

const struct cli_command cli_incr = {
    .name = "incr",
    .arguments = "KEY [DELTA]",
    .summary = "adds DELTA (1) to the number under a key, and prints it",
    .help = "No value counts as 0. The value is a decimal number of 64 bits with a sign.\n"
            "It expires as before unless --ttl is given.\n\n"
            "  sherd incr visits\n"
            "  sherd incr stock -3\n",
    .options = CLI_TAKES(TTL),
    .words_min = 1,
    .words_max = 2,
    .run = run_incr,
};

const struct cli_command cli_append = {
    .name = "append",
    .arguments = "KEY VALUE | KEY --file FILE | KEY -",
    .summary = "adds bytes at the end of the value",
    .help = "No value counts as an empty one. It expires as before unless --ttl is given.\n"
            "With what is added it has 4 MiB at most.\n\n"
            "  sherd append log 'one more line'\n"
            "  date | sherd append log -\n",
    .options = CLI_TAKES(FILE) | CLI_TAKES(TTL),
    .words_min = 1,
    .words_max = 2,
    .run = run_append,
};

const struct cli_command cli_prepend = {
    .name = "prepend",
    .arguments = "KEY VALUE | KEY --file FILE | KEY -",
    .summary = "adds bytes at the beginning of the value",
    .help = "No value counts as an empty one. It expires as before unless --ttl is given.\n"
            "With what is added it has 4 MiB at most.\n\n"
            "  sherd prepend log 'the newest line'\n",
    .options = CLI_TAKES(FILE) | CLI_TAKES(TTL),
    .words_min = 1,
    .words_max = 2,
    .run = run_prepend,
};

const struct cli_command cli_touch = {
    .name = "touch",
    .arguments = "KEY --ttl TIME",
    .summary = "gives a value a new expiry",
    .help = "The value and its attributes stay, under a new version. Exit code 1: no value.\n\n"
            "  sherd touch session --ttl 30min\n"
            "  sherd touch session --ttl 0\n",
    .options = CLI_TAKES(TTL),
    .words_min = 1,
    .words_max = 1,
    .run = run_touch,
};

const struct cli_command cli_expire = {
    .name = "expire",
    .arguments = "KEY --ttl TIME",
    .summary = "another name for 'touch'",
    .help = "  sherd expire session --ttl 30min\n",
    .options = CLI_TAKES(TTL),
    .words_min = 1,
    .words_max = 1,
    .run = run_touch,
};

const struct cli_command cli_del = {
    .name = "del",
    .arguments = "KEY... | --prefix TEXT",
    .summary = "deletes values",
    .help = "This works on a full store, and for values that are LOST. Each key is deleted by\n"
            "itself, so a failure may leave some. The exit code is that of the first failure,\n"
            "or 1 if a KEY had no value.\n\n"
            "--prefix asks first at a terminal, and must not be empty. It is no error if no key\n"
            "matches. A key that is written meanwhile may be deleted, or stay.\n\n"
            "  sherd del greeting\n"
            "  sherd del first second third\n"
            "  sherd -n logs del --prefix 2025/ --yes\n",
    .options = CLI_TAKES(PREFIX) | CLI_TAKES(YES),
    .words_max = INT_MAX,
    .run = run_del,
};
