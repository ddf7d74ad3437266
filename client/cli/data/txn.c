/* txn.c - many keys at once, or none: a script on standard input, or one command after the other.
 */
#include <errno.h>
#include <sherd/config.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/cli/commands.h"
#include "client/cli/data/txn_file.h"
#include "client/cli/session.h"

#define BLANKS " \t"

enum { GO_ON = -1 }; /* else the exit code that it ends with */

struct script {
    const struct cli *cli;
    struct sherd_client *client;
    struct sherd_txn *txn;
    FILE *file;    /* between commands; NULL: a script */
    struct cli_txn_idleness idleness; /* of that file */
    unsigned line; /* of the script */
    bool is_begun; /* something came since the last commit or rollback */
    uint32_t within_ms;
    uint32_t ns; /* of the last `use`: it lasts beyond a commit */
};

/* Where a mistake is, for a report. */
static const char *place_of(const struct script *s, char out[CLI_COUNT_TEXT])
{
    out[0] = '\0';
    if (!s->file) snprintf(out, CLI_COUNT_TEXT, "line %u: ", s->line);
    return out;
}

static int fail_key(const struct script *s, struct sherd_bytes key, int rc)
{
    char shown[CLI_SHOWN_SIZE], place[CLI_COUNT_TEXT];

    place_of(s, place);
    if (rc == -E2BIG)
        return cli_fail(s->cli, CLI_USAGE,
                        "%smore than %d keys or %d MiB, keys and values, in one transaction", place,
                        SHERD_TXN_KEYS_MAX, SHERD_TXN_BYTES_MAX >> 20);
    if (rc == -EMSGSIZE)
        return cli_fail(s->cli, CLI_USAGE, "%sthe value is larger than %d MiB", place,
                        (int)(SHERD_VALUE_MAX >> 20));
    if (rc == -EINVAL)
        return cli_fail(s->cli, CLI_USAGE, "%s'%s' is no key: 1 to %d bytes", place,
                        cli_show(shown, key, 60), SHERD_KEY_MAX);
    return cli_fail_errno(s->cli, rc);
}

static int print_value(const struct script *s, struct sherd_bytes key, enum sherd_outcome outcome,
                       const struct sherd_value *value)
{
    if (s->cli->options.json) {
        json_t *out =
            json_pack("{s:s, s:i}", "outcome", sherd_outcome_name(outcome), "exit_code", CLI_OK);
        cli_json_bytes(out, "key", key);
        if (outcome == SHERD_OK)
            cli_json_bytes(out, "value", (struct sherd_bytes){value->data, value->size});
        if (cli_print_json(out) != CLI_OK) return CLI_ENVIRONMENT;
    } else {
        if (outcome == SHERD_OK && value->size > 0) fwrite(value->data, 1, value->size, stdout);
        putchar('\n');
    }
    /* Whoever writes the script may decide by it how to go on; if he cannot, nothing is committed.
     */
    return cli_flush(s->cli) ? GO_ON : CLI_ENVIRONMENT;
}

static int note(const struct script *s, const struct cli_txn_step *step)
{
    int code = cli_txn_file_add(s->cli, s->file, step);

    return code == 0 ? GO_ON : code;
}

/* Before the value is printed. Whoever reads it may act on its first line, go away, or give the
 * next command before he has read the rest. */
static int note_and_unlock(const struct script *s, struct sherd_bytes key,
                           const struct sherd_value *value)
{
    const struct cli_txn_step step = {.verb = CLI_TXN_GET, .key = key, .version = value->version};
    int code = note(s, &step);

    if (code == GO_ON) cli_txn_file_unlock(s->file);
    return code;
}

static int fail_large(const struct script *s, struct sherd_bytes key)
{
    char shown[CLI_SHOWN_SIZE], place[CLI_COUNT_TEXT];

    return cli_fail(s->cli, CLI_USAGE, "%s%s: a transaction reads no value of more than %d MiB",
                    place_of(s, place), cli_show(shown, key, 60), (int)(SHERD_VALUE_MAX >> 20));
}

static int run_get(struct script *s, struct sherd_bytes key, struct sherd_bytes rest)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    struct sherd_value value = {0};
    int rc = sherd_txn_get(s->txn, key, &outcome, &value), code;

    (void)rest;
    if (rc < 0) return fail_key(s, key, rc);
    if (outcome == SHERD_TOO_BIG) return fail_large(s, key);
    if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND)
        return cli_fail_outcome(s->cli, key, outcome);
    code = s->file ? note_and_unlock(s, key, &value) : GO_ON;
    if (code == GO_ON) code = print_value(s, key, outcome, &value);
    sherd_value_fini(&value);
    return code;
}

static int run_set(struct script *s, struct sherd_bytes key, struct sherd_bytes value)
{
    const struct cli_txn_step step = {
        .verb = CLI_TXN_SET, .key = key, .value = value, .ttl_ms = cli_ttl_ms(s->cli)};
    int rc = sherd_txn_set(s->txn, key, value, step.ttl_ms);

    if (rc < 0) return fail_key(s, key, rc);
    return s->file ? note(s, &step) : GO_ON;
}

static int run_del(struct script *s, struct sherd_bytes key, struct sherd_bytes rest)
{
    int rc = sherd_txn_delete(s->txn, key);

    (void)rest;
    if (rc < 0) return fail_key(s, key, rc);
    return s->file ? note(s, &(struct cli_txn_step){.verb = CLI_TXN_DEL, .key = key}) : GO_ON;
}

/* 0, or an exit code. */
static int use(struct script *s, struct sherd_bytes name)
{
    enum sherd_outcome outcome = SHERD_NO_CLUSTER;
    char text[SHERD_NS_NAME_SIZE];
    uint32_t ns = 0;
    int rc;

    snprintf(text, sizeof(text), "%.*s", (int)name.size, (const char *)name.data);
    rc = sherd_ns_find(s->client, name.size < sizeof(text) ? text : "", &ns, &outcome);
    if (rc < 0) return cli_fail_errno(s->cli, rc);
    if (outcome != SHERD_OK) return cli_fail_outcome(s->cli, name, outcome);
    s->ns = ns;
    sherd_txn_use(s->txn, ns);
    return 0;
}

static int run_use(struct script *s, struct sherd_bytes name, struct sherd_bytes rest)
{
    int code = use(s, name);

    (void)rest;
    if (code != 0) return code;
    return s->file ? note(s, &(struct cli_txn_step){.verb = CLI_TXN_USE, .key = name}) : GO_ON;
}

static int end_well(const struct script *s, bool committed)
{
    if (s->cli->options.json)
        cli_print_json(json_pack("{s:b}", "committed", committed));
    else
        printf("ok: %s\n", committed ? "committed" : "nothing changed");
    cli_flush(s->cli); /* whoever waits for it writes on then; main tells of a failure */
    return CLI_OK;
}

static int fail_conflict(const struct script *s, struct sherd_bytes key)
{
    char shown[CLI_SHOWN_SIZE], text[CLI_LINE_SIZE];

    snprintf(text, sizeof(text), "%s: nothing changed: others have changed this key; begin again",
             cli_show(shown, key, SHERD_KEY_MAX));
    return cli_report(s->cli, SHERD_CONFLICT, NULL, text);
}

static int run_commit(struct script *s, struct sherd_bytes key, struct sherd_bytes rest)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    struct sherd_bytes failed_key = {NULL, 0};
    int rc = sherd_txn_commit(s->txn, &outcome, &failed_key);

    (void)key, (void)rest;
    if (rc < 0) outcome = SHERD_UNCERTAIN; /* it may have been decided before that */
    if (outcome == SHERD_OK) return end_well(s, true);
    if (outcome == SHERD_CONFLICT && failed_key.size == 0)
        return cli_report(s->cli, outcome, NULL,
                          "nothing changed: it was ended before it was decided; begin again");
    if (outcome == SHERD_CONFLICT) return fail_conflict(s, failed_key);
    return cli_fail_outcome(s->cli, failed_key, outcome);
}

static int run_rollback(struct script *s, struct sherd_bytes key, struct sherd_bytes rest)
{
    (void)key, (void)rest;
    return end_well(s, false);
}

static const struct verb {
    const char *name, *usage;
    int words; /* beside the name */
    int (*run)(struct script *s, struct sherd_bytes key, struct sherd_bytes rest);
} verbs[] = {
    {"get",      "get KEY",       1, run_get     },
    {"set",      "set KEY VALUE", 2, run_set     },
    {"del",      "del KEY",       1, run_del     },
    {"use",      "use NAMESPACE", 1, run_use     },
    {"commit",   "commit",        0, run_commit  },
    {"rollback", "rollback",      0, run_rollback},
};

static const struct verb *verb_named(const char *name)
{
    for (size_t i = 0; i < LEN(verbs); i++)
        if (strcasecmp(name, verbs[i].name) == 0) return &verbs[i];
    return NULL;
}

/* Takes the next word off the line, with the blanks before it and one blank after it. */
static struct sherd_bytes next_word(char **line)
{
    char *start = *line + strspn(*line, BLANKS);
    struct sherd_bytes word = {start, strcspn(start, BLANKS)};

    *line = start + word.size;
    if (**line != '\0') *(*line)++ = '\0';
    return word;
}

static int run_verb(struct script *s, const char *name, struct sherd_bytes key,
                    struct sherd_bytes rest)
{
    int words = rest.data != NULL ? 2 : key.size != 0;
    const struct verb *verb = verb_named(name);
    char place[CLI_COUNT_TEXT];

    if (verb == NULL)
        return cli_fail(s->cli, CLI_USAGE,
                        "%s'%.60s' is none of get, set, del, use, commit, rollback",
                        place_of(s, place), name);
    if (words != verb->words)
        return cli_fail(s->cli, CLI_USAGE, "%susage: %s", place_of(s, place), verb->usage);
    return verb->run(s, key, rest);
}

/* The line has lost its LF or CRLF. A value is the rest of it as it stands, blanks and all. */
static int run_line(struct script *s, char *line, size_t size)
{
    static const char byte_order_mark[] = "\xef\xbb\xbf";
    struct sherd_bytes name, key, rest = {NULL, 0};
    bool has_rest;

    if (strlen(line) != size)
        return cli_fail(s->cli, CLI_USAGE,
                        "line %u has a zero byte, which no script may have; is it UTF-16?",
                        s->line);
    if (strncmp(line, byte_order_mark, strlen(byte_order_mark)) == 0)
        line += strlen(byte_order_mark);
    name = next_word(&line);
    if (name.size == 0 || *(const char *)name.data == '#') return GO_ON;
    s->is_begun = true;
    key = next_word(&line);
    if (strcasecmp(name.data, "set") == 0)
        has_rest = line > (const char *)key.data + key.size; /* an empty value is one, too */
    else
        has_rest = line[strspn(line, BLANKS)] != '\0';
    if (has_rest) rest = (struct sherd_bytes){line, strlen(line)};
    return run_verb(s, name.data, key, rest);
}

/* After a commit or rollback that went well: the lines that follow are of another transaction. */
static int begin_next(struct script *s)
{
    int rc;

    sherd_txn_end(s->txn);
    s->txn = NULL;
    s->is_begun = false;
    rc = sherd_txn_begin(s->client, s->within_ms, &s->txn);
    if (rc < 0) return cli_fail_errno(s->cli, rc);
    sherd_txn_use(s->txn, s->ns);
    return GO_ON;
}

static int run_script(struct script *s)
{
    char *line = NULL;
    size_t capacity = 0;
    ssize_t size = 0;
    bool has_ended = false; /* one of them */
    bool has_lone_cr = false;
    int code = GO_ON;

    while (code == GO_ON && (size = getline(&line, &capacity, stdin)) > 0) {
        s->line++;
        if (line[size - 1] == '\n') line[--size] = '\0';
        if (size > 0 && line[size - 1] == '\r') line[--size] = '\0';
        has_lone_cr = strchr(line, '\r') != NULL;
        code = run_line(s, line, (size_t)size);
        if (code != CLI_OK) continue;
        has_ended = true;
        code = begin_next(s);
    }
    free(line);
    if (code != GO_ON) return code;
    if (!feof(stdin))
        return cli_fail(s->cli, CLI_ENVIRONMENT, "cannot read standard input after line %u: %s",
                        s->line, strerror(errno));
    if (has_ended && !s->is_begun) return CLI_OK;
    return cli_fail(s->cli, CLI_USAGE, "nothing changed%s: the script ends without 'commit'%s",
                    has_ended ? " since the last 'commit' or 'rollback'" : "",
                    has_lone_cr ? "; lines must end in LF or CRLF, not in CR alone" : "");
}

/* Lets the client tell all nodes what became of it: see sherd_txn_end(). */
static void finish(struct cli_session *session)
{
    while (cli_now_ms() < session->deadline_ms && sherd_poll(session->client, -1) > 0) {
    }
}

/* Runs `work` with a transaction that has just begun. */
static int with_txn(struct script *s, int (*work)(struct script *s))
{
    struct cli_session session;
    int code = cli_session_open(s->cli, SHERD_TXN_WITHIN_MS, &session), rc = 0;

    if (code != 0) return code;
    s->client = session.client;
    s->within_ms = (uint32_t)s->cli->options.timeout_ms; /* 0: the cluster's transaction_timeout */
    rc = sherd_txn_begin(session.client, s->within_ms, &s->txn);
    code = rc < 0 ? cli_fail_errno(s->cli, rc) : work(s);
    sherd_txn_end(s->txn);
    finish(&session);
    cli_session_close(&session);
    return code;
}

/* ---- One command after the other ---- */

/* What was read must still be so, or the transaction is over: read again, it is what the commit
 * looks at. */
static int check_read(struct script *s, const struct cli_txn_step *step)
{
    enum sherd_outcome outcome = SHERD_NO_QUORUM;
    struct sherd_value value = {0};
    int rc = sherd_txn_get(s->txn, step->key, &outcome, &value);
    bool is_same = value.version.clock == step->version.clock &&
                   value.version.client == step->version.client &&
                   value.version.epoch == step->version.epoch;

    sherd_value_fini(&value);
    if (rc < 0) return fail_key(s, step->key, rc);
    if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND)
        return cli_fail_outcome(s->cli, step->key, outcome);
    return is_same ? 0 : fail_conflict(s, step->key);
}

static int repeat(void *context, const struct cli_txn_step *step)
{
    struct script *s = context;
    int rc = 0;

    if (step->verb == CLI_TXN_GET) return check_read(s, step);
    if (step->verb == CLI_TXN_USE) return use(s, step->key);
    if (step->verb == CLI_TXN_SET) rc = sherd_txn_set(s->txn, step->key, step->value, step->ttl_ms);
    if (step->verb == CLI_TXN_DEL) rc = sherd_txn_delete(s->txn, step->key);
    return rc < 0 ? fail_key(s, step->key, rc) : 0;
}

/* 0, or an exit code if the transaction was left alone for too long. */
static int check_idleness(const struct script *s)
{
    enum sherd_outcome outcome = SHERD_OK;
    uint64_t limit_ms = s->idleness.limit_ms;
    int rc = limit_ms != 0 ? 0
                           : sherd_config_get(s->client, SHERD_CONFIG_CLUSTER,
                                              "transaction_timeout", &limit_ms, &outcome);

    if (rc < 0) return cli_fail_errno(s->cli, rc);
    if (outcome != SHERD_OK) return cli_fail_outcome(s->cli, (struct sherd_bytes){0}, outcome);
    if (s->idleness.spent_ms < limit_ms) return 0;
    return cli_report(s->cli, SHERD_CONFLICT, NULL,
                      "nothing changed: the transaction was idle for longer than the --timeout of "
                      "'begin', or else transaction_timeout; begin again");
}

static int run_step(struct script *s)
{
    const struct cli *cli = s->cli;
    struct sherd_bytes key = {"", 0}, value = {NULL, 0};
    int code = check_idleness(s);

    if (code == 0) code = cli_txn_file_each(cli, s->file, repeat, s);
    if (cli->count > 2) key = (struct sherd_bytes){cli->words[2], strlen(cli->words[2])};
    if (cli->count > 3) value = (struct sherd_bytes){cli->words[3], strlen(cli->words[3])};
    if (code == 0) code = run_verb(s, cli->words[1], key, value);
    return code == GO_ON ? CLI_OK : code;
}

static int begin(const struct cli *cli)
{
    char path[CLI_PATH_SIZE];
    int code = cli_txn_file_make(cli, path);

    if (code != 0) return code;
    if (cli->options.json)
        code = cli_print_json(json_pack("{s:s}", "txn", path));
    else
        puts(path);
    if (cli_flush(cli) && code == CLI_OK) return CLI_OK;
    remove(path); /* nobody knows of it */
    return CLI_ENVIRONMENT;
}

/* The file goes first, so that a commit that is interrupted cannot be given a second time. */
static int end_steps(struct script *s, bool is_commit)
{
    const char *path = s->cli->words[0];

    if (remove(path) != 0)
        return cli_fail(s->cli, CLI_ENVIRONMENT, "cannot remove %.200s: %s", path, strerror(errno));
    if (!is_commit) return end_well(s, false);
    if (cli_txn_file_has_unfinished_step(s->file))
        return cli_report(s->cli, SHERD_CONFLICT, NULL,
                          "nothing changed: a step of this transaction was started and did not "
                          "finish; begin again");
    return with_txn(s, run_step);
}

static bool has_verb(const struct cli *cli, const char *name)
{
    return cli->count > 1 && strcasecmp(cli->words[1], name) == 0;
}

static int run_txn(struct cli *cli)
{
    struct script s = {.cli = cli};
    int code;

    if (cli->count == 0) return with_txn(&s, run_script);
    if ((cli->options.given & CLI_TAKES(TTL)) != 0 && !has_verb(cli, "set"))
        return cli_fail(cli, CLI_USAGE, "only 'set' takes --ttl");
    if (strcasecmp(cli->words[0], "begin") == 0)
        return cli->count == 1
                   ? begin(cli)
                   : cli_fail(cli, CLI_USAGE, "'%.60s' is one word too many", cli->words[1]);
    if (cli->count == 1)
        return cli_fail(cli, CLI_USAGE,
                        "get, set, del, use, commit or rollback is missing after '%.60s'",
                        cli->words[0]);
    code = cli_txn_file_open(cli, cli->words[0], &s.file, &s.idleness);
    if (code != 0) return code;
    if (has_verb(cli, "commit") || has_verb(cli, "rollback"))
        code = end_steps(&s, has_verb(cli, "commit"));
    else
        code = with_txn(&s, run_step);
    fclose(s.file);
    return code;
}

void cli_txn_end_after_failure(int argc, char **argv)
{
    for (int i = 1; i < argc; i++)
        if (cli_txn_file_is_one(argv[i])) remove(argv[i]);
}

const struct cli_command cli_txn = {
    .name = "txn",
    .arguments = "[begin | TXN (get KEY | set KEY VALUE | del KEY | use NS | commit | rollback)]",
    .summary = "writes to many keys at once, or to none",
    .help =
        "Writes take effect together at 'commit', or not at all if a key that was read has "
        "changed\n"
        "(exit code 3). Up to 256 keys and 64 MiB. 'begin' prints what to call the transaction "
        "by;\n"
        "it is over with 'commit', whatever comes of it, and with any command of it that fails.\n"
        "If a command of it was killed, or still runs, 'commit' changes nothing (exit code 3).\n"
        "Each command needs the -n of 'begin'.\n"
        "'use' names the namespace of the keys that follow.\n"
        "A script has --timeout, or else transaction_timeout (30s); after 'begin' each command "
        "has,\nand the transaction ends if it is idle for that long (the --timeout of 'begin').\n"
        "A VALUE is taken as it is, also '-'; put '--' before what may look like an option.\n"
        "'get' prints the value and a newline; only the newline if there is none. Without words:\n"
        "one command a line on standard input; KEY has no blank, VALUE is the rest of the line,\n"
        "with any quotes and options in it. After 'commit' another one may follow.\n"
        "Commands may be in any letter case, and a line that begins with '#' is a comment.\n\n"
        "  T=$(sherd txn begin)\n"
        "  n=$(sherd txn $T get stock) && sherd txn $T set stock $((n - 1)) && sherd txn $T "
        "commit\n"
        "  printf 'set from 90\\nset to 110\\ncommit\\n' | sherd txn\n",
    .options = CLI_TAKES(TTL),
    .words_max = 4,
    .run = run_txn,
};
