/* scan.c - the keys there are. */
#include <errno.h>
#include <sherd/list.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/bar.h"
#include "client/cli/commands.h"
#include "client/cli/session.h"
#include "client/report/losses.h"

struct scan {
    const struct cli *cli;
    struct cli_bar bar;
    uint64_t count, bytes;
    uint64_t left_out; /* keys whose values are lost */
    json_t *objects;   /* with --lost and --json: those of S3 */
    uint64_t in_objects; /* lost values that belong to those */
    int code;          /* not 0: -0 has left out a key */
    bool is_terminal;  /* stdout: keys are shown escaped, and need no bar */
};

static void print_json(const struct scan *scan, const struct sherd_scanned *found)
{
    json_t *row = json_pack("{s:I, s:o*}", "size", (json_int_t)found->size, "is_prefix",
                            found->is_prefix ? json_true() : NULL);

    cli_json_bytes(row, "key", found->key);
    if (scan->count > 0) putchar(',');
    json_dumpf(row, stdout, JSON_COMPACT);
    json_decref(row);
}

/* A key with a NUL of its own would be read as two other keys. */
static void print_with_nul(struct scan *scan, struct sherd_bytes key)
{
    char shown[CLI_SHOWN_SIZE];

    if (memchr(key.data, '\0', key.size) != NULL) {
        cli_bar_clear(&scan->bar);
        scan->code = cli_fail(scan->cli, CLI_ENVIRONMENT,
                              "%s: left out, because it has a NUL byte; --json prints it",
                              cli_show(shown, key, SHERD_KEY_MAX));
        return;
    }
    fwrite(key.data, 1, key.size, stdout);
    putchar('\0');
}

static void print_key(struct scan *scan, struct sherd_bytes key)
{
    if (scan->cli->options.null)
        print_with_nul(scan, key);
    else
        cli_print_key_line(key, scan->is_terminal);
}

static bool each(void *context, const struct sherd_scanned *found)
{
    struct scan *scan = context;

    if (found->is_lost != scan->cli->options.lost) {
        scan->left_out += found->is_lost;
        return true;
    }
    if (scan->cli->options.json)
        print_json(scan, found);
    else
        print_key(scan, found->key);
    if (ferror(stdout)) return cli_flush(scan->cli);
    scan->count++;
    scan->bytes += found->size;
    if (!scan->is_terminal) cli_bar_set(&scan->bar, scan->count, scan->cli->options.limit, 0);
    return scan->count != scan->cli->options.limit; /* limit 0: none */
}

static const char *explain(const struct scan *scan, struct sherd_bytes prefix,
                           enum sherd_outcome outcome, char text[CLI_LINE_SIZE])
{
    char count[CLI_COUNT_TEXT];

    if (outcome == SHERD_UNSUPPORTED && scan->cli->options.delimiter)
        return "--delimiter needs an ordered namespace; 'sherd ns set NAME --ordered on' makes one";
    if (scan->left_out == 0 && outcome == SHERD_LOST)
        return "the keys of some partitions cannot be listed, because more shards are lost than "
               "the code can rebuild; 'sherd status' says what to do";
    if (scan->left_out == 0 || (outcome != SHERD_OK && outcome != SHERD_LOST))
        return cli_outcome_text(scan->cli, prefix, outcome, text);
    snprintf(text, CLI_LINE_SIZE,
             "left out %s%s; 'sherd scan --lost' lists their keys, and 'sherd "
             "status' says what to do",
             cli_show_count(count, scan->left_out, "LOST value"),
             outcome == SHERD_LOST ? ", and all keys of the lost partitions" : "");
    return text;
}

/* Says how it ended: with --json inside of the object that the keys are in. Returns the exit code.
 */
static int finish(const struct scan *scan, struct sherd_bytes prefix, enum sherd_outcome ended)
{
    enum sherd_outcome outcome = ended == SHERD_OK && scan->left_out > 0 ? SHERD_LOST : ended;
    int code = sherd_outcome_exit_code(outcome);
    char text[CLI_LINE_SIZE], line[CLI_LINE_SIZE];
    json_t *tail;

    if (outcome != SHERD_OK) cli_complain(scan->cli, explain(scan, prefix, ended, text), line);
    if (!scan->cli->options.json) return code != 0 ? code : scan->code;
    tail = json_pack("{s:I, s:I, s:I, s:s, s:i}", "count", (json_int_t)scan->count, "bytes",
                     (json_int_t)scan->bytes, "left_out", (json_int_t)scan->left_out, "outcome",
                     sherd_outcome_name(outcome), "exit_code", code);
    if (scan->objects) json_object_set_new(tail, "objects", scan->objects);
    if (outcome != SHERD_OK) json_object_set_new(tail, "error", json_string(line));
    fputs("],", stdout);
    json_dumpf(tail, stdout, JSON_COMPACT | JSON_EMBED); /* without its braces */
    puts("}");
    json_decref(tail);
    return code;
}

struct records {
    uint64_t all, lost;
};

static bool count_record(void *context, const struct sherd_scanned *found)
{
    struct records *records = context;

    records->all++;
    records->lost += found->is_lost;
    return true;
}

static bool each_object(void *context, const struct sherd_lost_object *object)
{
    struct scan *scan = context;
    char url[REPORT_OBJECT_TEXT];

    scan->in_objects += object->lost_values;
    if (scan->objects) {
        json_t *row = json_pack("{s:s}", "bucket", object->bucket);

        cli_json_bytes(row, "key", object->key.size > 0 ? object->key : (struct sherd_bytes){"", 0});
        json_array_append_new(scan->objects, row);
    } else {
        print_key(scan, report_object_url(object, url));
    }
    return !ferror(stdout) || cli_flush(scan->cli);
}

/* `status` also counts the lost records that belong to no object. Returns 0 or a negative errno. */
static int list_lost_objects(struct scan *scan, struct sherd_client *client,
                             enum sherd_outcome *outcome)
{
    const struct sherd_scan_options reserved = {.ns = SHERD_NS_RESERVED};
    const char *ns = scan->cli->options.ns ? scan->cli->options.ns : "default";
    char count[CLI_COUNT_TEXT], text[CLI_LINE_SIZE], line[CLI_LINE_SIZE];
    enum sherd_outcome ended = SHERD_OK;
    struct records records = {0};
    int rc = sherd_scan_keys(client, &reserved, count_record, &records, &ended);

    if (rc == 0 && ended == SHERD_DENIED)
        cli_complain(scan->cli, "S3 objects are not listed: that needs an administrator", line);
    if (rc < 0 || ended == SHERD_DENIED || ended == SHERD_UNSUPPORTED) return rc;
    if (scan->cli->options.json) scan->objects = json_array();
    if (records.all > 0 && (ended == SHERD_OK || ended == SHERD_LOST))
        rc = sherd_object_scan_lost(client, ns, each_object, scan, &ended);
    if (ended != SHERD_OK) *outcome = ended;
    if (rc < 0 || ended != SHERD_OK || records.lost <= scan->in_objects) return rc;
    snprintf(text, sizeof(text),
             "not listed: %s of S3 that no listed object names, such as parts of unfinished uploads",
             cli_show_count(count, records.lost - scan->in_objects, "LOST value"));
    cli_complain(scan->cli, text, line);
    return 0;
}

/* 0, or an exit code. */
static int take_delimiter(const struct cli *cli, struct sherd_bytes *out)
{
    if (!cli->options.delimiter) return 0;
    *out = (struct sherd_bytes){cli->options.delimiter, strlen(cli->options.delimiter)};
    if (out->size == 0 || out->size > SHERD_LIST_DELIMITER_MAX)
        return cli_fail(cli, CLI_USAGE, "--delimiter must have 1 to %d bytes",
                        SHERD_LIST_DELIMITER_MAX);
    return cli->options.lost ? cli_fail(cli, CLI_USAGE, "give --lost or --delimiter, not both") : 0;
}

static int run_scan(struct cli *cli)
{
    struct scan scan = {.cli = cli, .is_terminal = isatty(STDOUT_FILENO) == 1};
    struct sherd_scan_options range = {
        .prefix = {"", 0},
          .after = {"", 0}
    };
    enum sherd_outcome outcome = SHERD_OK;
    struct cli_session session;
    int code = 0, rc;

    if (cli->options.null && cli->options.json)
        return cli_fail(cli, CLI_USAGE, "give -0 or --json, not both");
    if (cli->count > 0 && cli->words[0][0] != '\0')
        code = cli_key(cli, cli->words[0], &range.prefix);
    if (code == 0 && cli->options.after && cli->options.after[0] != '\0')
        code = cli_key(cli, cli->options.after, &range.after);
    if (code == 0) code = take_delimiter(cli, &range.delimiter);
    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    cli_bar_init(&scan.bar, cli, "scan", 0);
    if (cli->options.json) fputs("{\"keys\":[", stdout);
    rc = sherd_scan_keys(session.client, &range, each, &scan, &outcome);
    cli_bar_clear(&scan.bar);
    if (rc == 0 && (outcome == SHERD_OK || outcome == SHERD_LOST) && cli->options.lost &&
        range.prefix.size == 0 && range.after.size == 0 && cli->options.limit == 0)
        rc = list_lost_objects(&scan, session.client, &outcome);
    cli_session_close(&session);
    if (rc != 0) outcome = rc == -ENOMEM ? SHERD_NO_MEMORY : SHERD_BAD_ARGUMENT;
    return finish(&scan, range.prefix, outcome);
}

const struct cli_command cli_scan = {
    .name = "scan",
    .arguments = "[PREFIX]",
    .summary = "prints the keys that begin with PREFIX",
    .help =
        "One key a line, sorted by bytes if the namespace is ordered, as stores are by default.\n"
        "Otherwise the order only says how to go on. Each key is read as of now; the\n"
        "whole is no snapshot, but has every key that was there all the time. A key with a\n"
        "newline is printed escaped, so that line is not the key: use -0 or --json.\n"
        "Keys whose values are LOST are left out: it then says how many (--json: .left_out),\n"
        "and the exit code is 7. --lost lists those keys instead of the others. Nobody knows\n"
        "the keys of a lost partition: then the exit code is 7 with --lost too.\n"
        "Without PREFIX, --after and --limit, --lost also lists the namespace's S3 objects that\n"
        "cannot be read, as s3://BUCKET/KEY (--json: .objects). That needs an administrator.\n\n"
        "  sherd scan --lost\n"
        "  sherd scan photos/ --delimiter /\n"
        "  sherd scan -0 user/ | xargs -0 sherd mget --\n"
        "  sherd scan user/ --limit 1000\n"
        "  sherd scan user/ --limit 1000 --after \"$last_of_these\"\n",
    .options = CLI_TAKES(LIMIT) | CLI_TAKES(AFTER) | CLI_TAKES(LOST) | CLI_TAKES(NUL) |
               CLI_TAKES(DELIMITER),
    .only_reads = true,
    .words_max = 1,
    .run = run_scan,
};
