/* reads.c - get, take, mget, exists, ttl, attrs, explain. */
#include <errno.h>
#include <limits.h>
#include <sherd/attributes.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "client/base/location_json.h"
#include "client/cli/commands.h"
#include "client/cli/data/large.h"
#include "client/cli/data/where.h"

/* What each command does with a finished operation that has found a value. */
typedef int show_result(const struct cli *cli, const struct cli_session *s,
                        const struct sherd_op *op);

static int read_key(const struct cli *cli, enum sherd_op_kind kind, show_result *show)
{
    struct sherd_op op = {.kind = kind};
    struct cli_session session;
    int code = cli_key(cli, cli->words[0], &op.key);

    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    code = cli_session_run(cli, &session, &op);
    if (code == 0) {
        bool is_found = op.outcome == SHERD_OK || op.large != 0; /* without its bytes */

        if (is_found)
            code = show(cli, &session, &op);
        else if (op.outcome == SHERD_TOO_BIG)
            code = cli_report(cli, op.outcome, NULL,
                              "nothing changed: the value has more than 4 MiB; use 'sherd get', "
                              "and then 'sherd del'");
        else
            code = cli_session_fail(cli, &session, &op);
        sherd_value_fini(&op.result);
    }
    cli_session_close(&session);
    return code;
}

/* Milliseconds until it expires; -1: never. */
static int64_t left_ms_of(const struct cli_session *s, const struct sherd_op *op)
{
    uint64_t now_ms = sherd_now_ms(s->client);

    if (op->result.expires_ms == 0) return -1;
    return op->result.expires_ms > now_ms ? (int64_t)(op->result.expires_ms - now_ms) : 0;
}

static json_t *json_of_attributes(struct sherd_bytes attributes)
{
    json_t *out = json_array();
    struct sherd_bytes name, value;

    while (sherd_attributes_next(&attributes, &name, &value)) {
        json_t *attribute = json_object();

        cli_json_bytes(attribute, "name", name);
        cli_json_bytes(attribute, "value", value);
        json_array_append_new(out, attribute);
    }
    return out;
}

static json_t *json_of(const struct cli_session *s, const struct sherd_op *op, uint64_t size)
{
    char version[SHERD_VERSION_TEXT_SIZE];
    int64_t left_ms = left_ms_of(s, op);
    json_t *out;

    sherd_version_format(op->result.version, version);
    out = json_pack("{s:s, s:s, s:I}", "outcome", sherd_outcome_name(SHERD_OK), "version", version,
                    "size", (json_int_t)size);
    cli_json_bytes(out, "key", op->key);
    json_object_set_new(out, "ttl_ms", left_ms < 0 ? json_null() : json_integer(left_ms));
    if (op->kind == SHERD_OP_GET || op->kind == SHERD_OP_TAKE)
        json_object_set_new(out, "attributes", json_of_attributes(op->result.attributes));
    return out;
}

/* ---- get ---- */

static int write_file(const struct cli *cli, const char *path, struct sherd_bytes value)
{
    FILE *file = fopen(path, "we");
    bool is_written;

    if (file == NULL)
        return cli_fail(cli, CLI_ENVIRONMENT, "cannot write %s: %s", path, strerror(errno));
    is_written = value.size == 0 || fwrite(value.data, 1, value.size, file) == value.size;
    if (fclose(file) != 0 || !is_written)
        return cli_fail(cli, CLI_ENVIRONMENT, "cannot write %s: %s", path, strerror(errno));
    return CLI_OK;
}

/* The bytes that --range asks for. */
static struct sherd_bytes part_of(const struct sherd_value *value, struct cli_range range)
{
    size_t first = range.first < value->size ? (size_t)range.first : value->size;
    size_t size = value->size - first;

    if (size == 0) return (struct sherd_bytes){NULL, 0};
    if (size > range.size) size = (size_t)range.size;
    return (struct sherd_bytes){(const char *)value->data + first, size};
}

static int show_get(const struct cli *cli, const struct cli_session *s, const struct sherd_op *op,
                    struct cli_range range)
{
    struct sherd_bytes value = part_of(&op->result, range);

    if (cli->options.out != NULL) {
        int code = write_file(cli, cli->options.out, value);
        if (code != 0) return code;
    }
    if (cli->options.json) {
        json_t *out = json_of(s, op, op->result.size);
        if (cli->options.out == NULL) cli_json_bytes(out, "value", value);
        return cli_print_json(out);
    }
    if (cli->options.out != NULL) return CLI_OK;
    bool is_terminal = isatty(STDOUT_FILENO) == 1; /* first: cli_flush wants the errno of fwrite */
    if (value.size > 0) fwrite(value.data, 1, value.size, stdout);
    if (is_terminal) putchar('\n');
    cli_flush(cli);
    return CLI_OK;
}

/* One that is in chunks: what goes through memory is a few of them. */
static int get_large(const struct cli *cli, struct cli_session *s, struct sherd_op *op,
                     struct cli_range range)
{
    char size[CLI_SIZE_TEXT];
    int code;

    if (cli->options.json && cli->options.out == NULL)
        return cli_fail(cli, CLI_USAGE, "the value has %s, too much for a line: give --out FILE",
                        cli_show_size(size, op->size));
    code = cli_fetch_file(cli, s, range, cli->options.out, op);
    if (code != 0) return code;
    if (op->outcome == SHERD_CONFLICT)
        return cli_report(cli, op->outcome, NULL,
                          "the value was replaced while it was read: again");
    if (op->outcome != SHERD_OK) return cli_session_fail(cli, s, op);
    return cli->options.json ? cli_print_json(json_of(s, op, op->size)) : CLI_OK;
}

static void show_source(const struct sherd_op *op)
{
    static const char *const texts[SHERD_READ_SOURCES] = {
        [SHERD_READ_LOCAL_HIT] = "local hit: the near cache had the value",
        [SHERD_READ_REMOTE_HIT] = "remote hit: the cluster had the value",
        [SHERD_READ_MISS] = "miss: the cluster gave no value",
        [SHERD_READ_SKIP] = "skip: the value is too large for a near cache",
    };

    fprintf(stderr, "%s\n",
            op->fetched ? "miss: the origin was asked" : texts[op->source % SHERD_READ_SOURCES]);
}

static int run_get(struct cli *cli)
{
    struct sherd_op op = {.kind = SHERD_OP_GET};
    struct cli_session session;
    struct cli_range range;
    int code = cli_key(cli, cli->words[0], &op.key);

    if (cli->options.out != NULL && strcmp(cli->options.out, "-") == 0) cli->options.out = NULL;
    if (code == 0) code = cli_range(cli, &range);
    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    code = cli_session_run(cli, &session, &op);
    if (code == 0 && cli->options.verbose) show_source(&op);
    if (code == 0 && op.large != 0)
        code = get_large(cli, &session, &op, range);
    else if (code == 0)
        code = op.outcome == SHERD_OK ? show_get(cli, &session, &op, range)
                                      : cli_session_fail(cli, &session, &op);
    sherd_value_fini(&op.result);
    cli_session_close(&session);
    return code;
}

/* ---- take ---- */

static int show_take(const struct cli *cli, const struct cli_session *s, const struct sherd_op *op)
{
    return show_get(cli, s, op, (struct cli_range){0, UINT64_MAX});
}

static int run_take(struct cli *cli) { return read_key(cli, SHERD_OP_TAKE, show_take); }

/* ---- mget ---- */

enum { KEYS_AT_ONCE = 64 }; /* their values are in memory together */

/* A line for each, and only its end where there is no value: so they stand as the keys do. */
static int show_one(const struct cli *cli, const struct cli_session *s, const struct sherd_op *op)
{
    int code = CLI_OK;

    if (op->outcome != SHERD_OK) code = cli_fail_key(cli, op->key, op->outcome);
    if (cli->options.json && op->outcome == SHERD_OK) {
        json_t *out = json_of(s, op, op->result.size);
        cli_json_bytes(out, "value", (struct sherd_bytes){op->result.data, op->result.size});
        return cli_print_json(out);
    }
    if (cli->options.json) return code;
    if (op->result.size > 0) fwrite(op->result.data, 1, op->result.size, stdout);
    putchar('\n');
    return code;
}

/* Prints bytes that come in parts as one text of base64. */
struct encoder {
    uint8_t bytes[3 << 10]; /* a multiple of three, so that only the end is padded */
    size_t size;
};

static void flush_encoder(struct encoder *e)
{
    char text[sodium_base64_ENCODED_LEN(sizeof(e->bytes), sodium_base64_VARIANT_ORIGINAL)];

    fputs(sodium_bin2base64(text, sizeof(text), e->bytes, e->size, sodium_base64_VARIANT_ORIGINAL),
          stdout);
    e->size = 0;
}

static bool encode(void *context, struct sherd_bytes part)
{
    struct encoder *e = context;

    for (size_t at = 0, size = 0; at < part.size; at += size) {
        size = sizeof(e->bytes) - e->size;
        if (size > part.size - at) size = part.size - at;
        memcpy(e->bytes + e->size, (const char *)part.data + at, size);
        e->size += size;
        if (e->size == sizeof(e->bytes)) flush_encoder(e);
    }
    return !ferror(stdout);
}

/* The value comes first and is always in base64, because the line is printed before it is known
 * whether all of the value is UTF-8, and whether all of it can be read. */
static int show_large_json(const struct cli *cli, struct cli_session *s, struct sherd_op *op)
{
    struct cli plain = *cli; /* whose reports put no second object into the line */
    struct encoder encoder = {.size = 0};
    char text[CLI_LINE_SIZE], line[CLI_LINE_SIZE];
    json_t *tail = json_of(s, op, op->size);
    uint64_t large = op->large;

    plain.options.json = false;
    fputs("{\"value_base64\":\"", stdout);

    int code = cli_fetch_each(&plain, s, encode, &encoder, op);

    flush_encoder(&encoder);
    if (code != 0)
        op->outcome = SHERD_NO_MEMORY;
    else if (op->outcome == SHERD_OK && op->large != large)
        op->outcome = SHERD_CONFLICT; /* `tail` describes the value before */
    if (op->outcome != SHERD_OK) {
        cli_complain(cli, cli_outcome_text(cli, op->key, op->outcome, text), line);
        json_object_set_new(tail, "outcome", json_string(sherd_outcome_name(op->outcome)));
        json_object_set_new(tail, "error", json_string(line));
    }
    code = sherd_outcome_exit_code(op->outcome);
    json_object_set_new(tail, "exit_code", json_integer(code));
    fputs("\",", stdout);
    json_dumpf(tail, stdout, JSON_COMPACT | JSON_EMBED); /* without its braces */
    puts("}");
    json_decref(tail);
    return code;
}

static int show_large(const struct cli *cli, struct cli_session *s, struct sherd_op *op)
{
    if (cli->options.json) return show_large_json(cli, s, op);
    if (!cli_flush(cli)) return CLI_ENVIRONMENT;

    int code = cli_fetch_into(cli, s, STDOUT_FILENO, "standard output", op);

    putchar('\n');
    return code != 0 || op->outcome == SHERD_OK ? code : cli_fail_key(cli, op->key, op->outcome);
}

/* That of the first that failed; but "no value" only if every empty line means just that. */
static int worse(int so_far, int code)
{
    return so_far == CLI_OK || (so_far == CLI_NOT_FOUND && code != CLI_OK) ? code : so_far;
}

static int get_some(const struct cli *cli, struct cli_session *s, char **words, int count)
{
    struct sherd_op ops[KEYS_AT_ONCE];
    int result = 0, rc;

    for (int i = 0; i < count; i++)
        ops[i] = (struct sherd_op){
            .kind = SHERD_OP_GET, .key = {words[i], strlen(words[i])},
                 .timeout_ms = s->timeout_ms
        };
    rc = sherd_run_all(s->client, ops, (size_t)count);
    for (int i = 0; i < count; i++) {
        if (rc == 0)
            result = worse(result, ops[i].large != 0 ? show_large(cli, s, &ops[i])
                                                     : show_one(cli, s, &ops[i]));
        sherd_value_fini(&ops[i].result);
    }
    return rc == 0 ? result : cli_fail_errno(cli, rc);
}

static int run_mget(struct cli *cli)
{
    struct cli_session session;
    struct sherd_bytes key;
    int code = 0, result = 0;

    for (int i = 0; code == 0 && i < cli->count; i++)
        code = cli_key(cli, cli->words[i], &key);
    if (code == 0) code = cli_session_open(cli, CLI_TIMEOUT_MS, &session);
    if (code != 0) return code;
    for (int at = 0; at < cli->count; at += KEYS_AT_ONCE) {
        int count = cli->count - at < KEYS_AT_ONCE ? cli->count - at : KEYS_AT_ONCE;
        result = worse(result, get_some(cli, &session, cli->words + at, count));
    }
    cli_session_close(&session);
    return result;
}

/* ---- exists, ttl, attrs ---- */

static int show_exists(const struct cli *cli, const struct cli_session *s,
                       const struct sherd_op *op)
{
    char size[CLI_COUNT_TEXT];

    if (cli->options.json) return cli_print_json(json_of(s, op, op->size));
    printf("yes, %s\n", cli_show_count(size, op->size, "byte"));
    return CLI_OK;
}

static int show_ttl(const struct cli *cli, const struct cli_session *s, const struct sherd_op *op)
{
    int64_t left_ms = left_ms_of(s, op);

    if (cli->options.json) return cli_print_json(json_of(s, op, op->size));
    if (left_ms < 0)
        puts("never");
    else
        printf("%lld.%03lld\n", (long long)left_ms / 1000, (long long)left_ms % 1000);
    return CLI_OK;
}

static int show_attrs(const struct cli *cli, const struct cli_session *s, const struct sherd_op *op)
{
    struct sherd_bytes rest = op->result.attributes, name, value;
    char shown[CLI_SHOWN_SIZE];

    if (cli->options.json) return cli_print_json(json_of(s, op, op->size));
    while (sherd_attributes_next(&rest, &name, &value)) {
        printf("%s=", cli_show(shown, name, name.size));
        puts(cli_show(shown, value, SHERD_KEY_MAX));
    }
    return CLI_OK;
}

/* ---- explain ---- */

static const char *const slot_texts[] = {
    [SHERD_SLOT_VACANT] = "no node holds this slot now",
    [SHERD_SLOT_SILENT] = "its node does not answer",
    [SHERD_SLOT_MISSING] = "its node lacks this version",
    [SHERD_SLOT_BROKEN] = "checksum wrong, or expired by its node's clock",
    [SHERD_SLOT_PREPARED] = "checksum right, not known there to be committed",
    [SHERD_SLOT_HELD] = "checksum right",
    [SHERD_SLOT_SHED] = "parity that went, as the cache has little room",
};

static void print_slots(const struct sherd_location *l)
{
    for (const struct sherd_slot_info *slot = l->slots; slot < l->slots + l->slot_count; slot++) {
        char node[16] = "-";

        if (slot->state != SHERD_SLOT_VACANT) snprintf(node, sizeof(node), "%u", slot->node);
        printf("  slot %-2u  %-6s node %-3s  %-9s %s%s\n", slot->slot,
               sherd_location_kind(l, slot->slot), node, sherd_slot_state_name(slot->state),
               slot->state < LEN(slot_texts) ? slot_texts[slot->state] : "",
               slot->learner ? "; is being rebuilt" : "");
    }
}

static json_t *json_of_explain(const struct cli_session *s, const struct sherd_op *op,
                               const struct sherd_location *location)
{
    json_t *out = json_of(s, op, op->size);

    json_object_set_new(out, "compress", json_string(op->compressed ? "lz4" : "none"));
    json_object_set_new(out, "large", json_boolean(op->large != 0));
    json_object_update_new(out, sherd_location_json(location, false));
    return out;
}

static int show_explain(const struct cli *cli, const struct cli_session *s,
                        const struct sherd_op *op)
{
    char version[SHERD_VERSION_TEXT_SIZE], key[CLI_SHOWN_SIZE], text[CLI_COUNT_TEXT];
    struct sherd_location location;

    if (sherd_where_of(op, &location) != SHERD_OK) return cli_session_fail(cli, s, op);
    if (cli->options.json) return cli_print_json(json_of_explain(s, op, &location));
    sherd_version_format(op->result.version, version);
    printf("key        %s\nversion    %s\nsize       %s\npartition  %u\n",
           cli_show(key, op->key, SHERD_KEY_MAX), version, cli_show_count(text, op->size, "byte"),
           op->partition);
    if (op->compressed) puts("compressed lz4");
    if (left_ms_of(s, op) >= 0)
        printf("expires    in %lld s\n", (long long)left_ms_of(s, op) / 1000);
    print_slots(&location);
    cli_print_survival(&location);
    return CLI_OK;
}

static int run_exists(struct cli *cli) { return read_key(cli, SHERD_OP_LOOK, show_exists); }

static int run_ttl(struct cli *cli) { return read_key(cli, SHERD_OP_LOOK, show_ttl); }

static int run_attrs(struct cli *cli) { return read_key(cli, SHERD_OP_GET, show_attrs); }

static int run_explain(struct cli *cli) { return read_key(cli, SHERD_OP_EXPLAIN, show_explain); }

const struct cli_command cli_get = {
    .name = "get",
    .arguments = "KEY",
    .summary = "prints the value under a key",
    .help = "The bytes as they are; a newline follows at a terminal only. Exit code 1: no value.\n"
            "Above 4 MiB, a get that fails halfway leaves what came so far.\n\n"
            "  sherd get greeting\n"
            "  sherd get photo --out photo.jpg\n"
            "  sherd get film --range 1000000-1999999 | player -\n",
    .options = CLI_TAKES(OUT) | CLI_TAKES(RANGE) | CLI_TAKES(VERBOSE),
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_get,
};

const struct cli_command cli_take = {
    .name = "take",
    .arguments = "KEY",
    .summary = "prints a value and deletes it, in one step",
    .help = "Of several that take one value, only one gets it. Exit code 1: no value.\n"
            "A value above 4 MiB is refused, and stays.\n\n"
            "  sherd take ticket\n",
    .words_min = 1,
    .words_max = 1,
    .run = run_take,
};

const struct cli_command cli_mget = {
    .name = "mget",
    .arguments = "KEY...",
    .summary = "prints the values under many keys",
    .help =
        "A line each, in the order of the keys; an empty one where there is no value, and then\n"
        "exit code 1. A key that cannot be read has an empty one too, and another exit code.\n"
        "Each is read as of now; only 'sherd txn' reads them as of one moment.\n"
        "Values are printed as they are: where they may have newlines, only --json tells them "
        "apart.\n"
        "Above 4 MiB, --json has value_base64, and a read that fails leaves what came so far.\n\n"
        "  sherd mget first second third\n"
        "  sherd mget first second --json | jq .value\n",
    .only_reads = true,
    .words_min = 1,
    .words_max = INT_MAX,
    .run = run_mget,
};

const struct cli_command cli_exists = {
    .name = "exists",
    .arguments = "KEY",
    .summary = "whether there is a value, and how large",
    .help = "Exit code 0: yes; 1: no.\n\n"
            "  sherd exists greeting && echo there\n",
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_exists,
};

const struct cli_command cli_ttl = {
    .name = "ttl",
    .arguments = "KEY",
    .summary = "how many seconds the value still has, or 'never'",
    .help = "  sherd set session abc --ttl 60\n"
            "  sherd ttl session\n",
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_ttl,
};

const struct cli_command cli_attrs = {
    .name = "attrs",
    .arguments = "KEY",
    .summary = "the attributes of a value, one NAME=VALUE a line",
    .help = "A line shows the first 1024 bytes of an attribute; --json has all of them.\n\n"
            "  sherd set page '<p>Hello' --attr content-type=text/html\n"
            "  sherd attrs page\n",
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_attrs,
};

const struct cli_command cli_explain = {
    .name = "explain",
    .arguments = "KEY",
    .summary = "version, every shard, and how many more failures it survives",
    .help = "'survives': so many more nodes may be lost, and it can still be read: enough shards\n"
            "stay, and enough voters for a read quorum. Of a value above 4 MiB (--json: .large)\n"
            "that is not known, and the shards are those of the entry that names it.\n\n"
            "  sherd explain photo\n"
            "  sherd explain photo --json | jq .survives\n",
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_explain,
};
