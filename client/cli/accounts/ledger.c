/* ledger.c - the commands ledger show, ledger export and ledger verify. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/cli/accounts/call.h"
#include "client/cli/accounts/ledger_file.h"
#include "client/cli/accounts/ledger_text.h"
#include "client/cli/commands.h"
#include "client/cli/control/change.h"
#include "client/report/ledger/json.h"
#include "coord/ledger/chain.h"
#include "coord/ledger/sodium.h"

enum { SHOWN_BLOCKS = 10, SHOWN_BLOCKS_MAX = 10000, BATCH_BLOCKS = 1024 };

/* ---- Reading from the cluster ---- */

struct source {
    struct cli *cli;
    struct cli_session session;
    uint64_t blocks; /* when the session began; UINT64_MAX if the accountant cannot load them */
    uint64_t next;   /* the height after the last block that was read */
    enum sherd_ledger_fault fault;     /* why that block could not be read too */
    struct sherd_account_result state; /* LOST if the accountant found damage */
};

static int source_open(struct source *source, struct cli *cli)
{
    json_t *state = NULL;

    *source = (struct source){.cli = cli, .blocks = UINT64_MAX};

    int code = cli_session_open(cli, CLI_CHANGE_MS, &source->session);
    if (code != 0) return code;

    int rc = sherd_accounting_describe(source->session.client, &source->state);
    if (rc == 0 && source->state.outcome == SHERD_LOST) return 0; /* its blocks can still be read */
    code = cli_account_take_json(cli, rc, &source->state, &state);
    source->blocks = (uint64_t)cli_account_number(state, "height");
    json_decref(state);
    if (code == 0 && source->blocks == 0)
        code = cli_report(cli, SHERD_NOT_FOUND, NULL,
                          "this cluster has no ledger; 'sherd accounting on' starts one");
    if (code != 0) cli_session_close(&source->session);
    return code;
}

static int fail_spool(const struct cli *cli, int rc)
{
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot keep the blocks in a temporary file: %s",
                    strerror(-rc));
}

static int fail_block(const struct cli *cli, uint64_t height, enum sherd_ledger_fault fault,
                      json_t *more)
{
    char text[CLI_LINE_SIZE];

    snprintf(text, sizeof(text), "block %llu %s", (unsigned long long)height,
             sherd_ledger_fault_text(fault));
    more = more ? more : json_object();
    json_object_set_new(more, "ok", json_false());
    json_object_set_new(more, "block", json_integer((json_int_t)height));
    json_object_set_new(more, "fault", json_string(sherd_ledger_fault_name(fault)));
    return cli_report(cli, SHERD_LOST, more, text);
}

/* The accountant leaves out the blocks that it lacks, so only their heights show a gap. */
static void advance(struct source *source, struct sherd_bytes page)
{
    struct sherd_block block;

    do {
        if (!sherd_block_next(&page, &block))
            source->fault = page.size == 0 ? SHERD_LEDGER_MISSING : SHERD_LEDGER_MALFORMED;
        else if (block.header.height != source->next)
            source->fault = SHERD_LEDGER_MISSING;
        else
            source->next++;
    } while (page.size != 0 && source->fault == SHERD_LEDGER_SOUND);
}

/* Reads the blocks from `first` to before `end`, or to the first page with a fault. */
static int fetch(struct source *source, uint64_t first, uint64_t end, struct cli_ledger_file *file)
{
    int rc = 0;

    source->next = first;
    while (source->next < end && source->fault == SHERD_LEDGER_SOUND && rc == 0) {
        uint32_t limit = (uint32_t)MIN(end - source->next, BATCH_BLOCKS);
        struct sherd_account_result result = {0};
        struct sherd_ledger_blocks blocks = {0};

        rc = sherd_ledger_read(source->session.client, source->next, limit, &blocks, &result);
        if (rc != 0 || (result.outcome != SHERD_OK && result.outcome != SHERD_LOST))
            return cli_account_check(source->cli, rc, &result);
        advance(source, (struct sherd_bytes){blocks.data, blocks.size});
        rc = cli_ledger_file_append(file, (struct sherd_bytes){blocks.data, blocks.size});
        free(blocks.data);
    }
    if (rc == 0) rc = cli_ledger_file_map(file);
    return rc == 0 ? 0 : fail_spool(source->cli, rc);
}

/* Blocks that verify may still be only a part of the ledger. */
static int check_complete(const struct source *source)
{
    if (source->state.outcome != SHERD_OK) return cli_account_check(source->cli, 0, &source->state);
    if (source->fault == SHERD_LEDGER_SOUND) return 0;
    return fail_block(source->cli, source->next, source->fault, NULL);
}

static int fetch_all(struct source *source, struct cli *cli, struct cli_ledger_file *file)
{
    int code = source_open(source, cli);

    if (code != 0) return code;
    code = fetch(source, 0, source->blocks, file);
    cli_session_close(&source->session);
    return code;
}

/* ---- ledger show ---- */

static int print_text(struct source *source, json_t *blocks)
{
    struct sherd_account_result result = {0};
    json_t *answer = NULL;
    int code = cli_account_take_json(source->cli,
                                     sherd_tenant_describe(source->session.client, NULL, &result),
                                     &result, &answer);

    for (size_t i = 0; code == 0 && i < json_array_size(blocks); i++)
        cli_ledger_print_block(json_array_get(blocks, i), json_object_get(answer, "tenants"));
    json_decref(answer);
    return code;
}

static int print_blocks(struct source *source, struct sherd_bytes bytes)
{
    json_t *blocks = json_array();
    struct sherd_block block;
    int code = 0;

    while (code == 0 && sherd_block_next(&bytes, &block))
        if (json_array_append_new(blocks, sherd_ledger_block_json(block.bytes)) != 0)
            code = cli_fail_errno(source->cli, -ENOMEM);
    if (code == 0 && source->cli->options.json)
        return cli_print_json(
            json_pack("{s:I, s:o}", "height", (json_int_t)source->blocks, "blocks", blocks));
    if (code == 0) code = print_text(source, blocks);
    json_decref(blocks);
    return code;
}

/* A negative height means the newest blocks. */
static int show(struct source *source, int64_t height, uint64_t limit)
{
    uint64_t newest = source->blocks > limit ? source->blocks - limit : 0;
    uint64_t first = height < 0 ? newest : (uint64_t)height;
    struct cli_ledger_file file = {0};
    char text[CLI_LINE_SIZE];

    if (first >= source->blocks) {
        snprintf(text, sizeof(text), "there is no block %llu; the newest is block %llu",
                 (unsigned long long)first, (unsigned long long)source->blocks - 1);
        return cli_report(source->cli, SHERD_NOT_FOUND, NULL, text);
    }

    int code = fetch(source, first, first < newest ? first + limit : source->blocks, &file);
    if (code == 0) code = check_complete(source);
    if (code == 0) code = print_blocks(source, file.bytes);
    cli_ledger_file_close(&file);
    return code;
}

static int run_show(struct cli *cli)
{
    uint64_t limit = cli->count == 0 ? SHOWN_BLOCKS : 1;
    int64_t height = -1;
    struct source source;
    int code =
        cli->count == 0 ? 0 : cli_number(cli, "HEIGHT", cli->words[0], 0, INT64_MAX, &height);

    if (cli->options.given & CLI_TAKES(LIMIT)) limit = cli->options.limit;
    if (code == 0 && limit > SHOWN_BLOCKS_MAX)
        code =
            cli_fail(cli, CLI_USAGE, "--limit is at most %d; 'sherd ledger export' gets all blocks",
                     SHOWN_BLOCKS_MAX);
    if (code == 0) code = source_open(&source, cli);
    if (code != 0) return code;
    code = show(&source, height, limit);
    cli_session_close(&source.session);
    return code;
}

/* ---- ledger verify, ledger export ---- */

/* 0 with the books in *out, or an exit code. */
static int verify(const struct cli *cli, struct sherd_bytes bytes, struct sherd_chain_pins pins,
                  json_t **out)
{
    struct sherd_books *books = calloc(1, sizeof(*books));

    if (!books) return cli_fail_errno(cli, -ENOMEM);

    struct sherd_chain_verdict verdict =
        sherd_chain_verify(books, bytes, pins, sherd_ledger_sodium());
    if (verdict.fault == SHERD_LEDGER_SOUND) *out = sherd_ledger_books_json(books);
    free(books);
    if (verdict.fault != SHERD_LEDGER_SOUND)
        return fail_block(cli, verdict.height, verdict.fault,
                          json_pack("{s:I}", "offset", (json_int_t)verdict.offset));
    return json_object_set_new(*out, "ok", json_true()) == 0 ? 0 : cli_fail_errno(cli, -ENOMEM);
}

static void print_summary(FILE *out, const char *verb, const json_t *books)
{
    char count[CLI_COUNT_TEXT];

    fprintf(out, "%s: %s, and debits equal credits\n", verb,
            cli_show_count(count, (uint64_t)cli_account_number(books, "blocks"), "block"));
    cli_ledger_print_pins(out, books);
}

/* Sets *pin to `bytes` if the option is given. */
static int read_pin(const struct cli *cli, const char *option, const char *text,
                    uint8_t bytes[SHERD_LEDGER_HASH_BYTES], const uint8_t **pin)
{
    size_t size = 0;

    if (!text) return 0;
    if (sodium_hex2bin(bytes, SHERD_LEDGER_HASH_BYTES, text, strlen(text), " \t\r\n:", &size,
                       NULL) != 0 ||
        size != SHERD_LEDGER_HASH_BYTES)
        return cli_fail(cli, CLI_USAGE,
                        "%s takes the 64 hexadecimal digits that 'sherd ledger verify' prints",
                        option);
    *pin = bytes;
    return 0;
}

static int open_export(const struct cli *cli, const char *path, struct cli_ledger_file *file)
{
    if (strcmp(path, "-") == 0 && isatty(STDIN_FILENO))
        return cli_fail(cli, CLI_USAGE,
                        "an export is binary; use a file or a pipe, not a terminal");

    int rc = cli_ledger_file_open(file, path);
    return rc == 0 ? 0 : cli_fail(cli, CLI_ENVIRONMENT, "cannot read %s: %s", path, strerror(-rc));
}

static int run_verify(struct cli *cli)
{
    uint8_t authority[SHERD_LEDGER_KEY_BYTES], head[SHERD_LEDGER_HASH_BYTES];
    struct sherd_chain_pins pins = {0};
    struct source source = {0};
    struct cli_ledger_file file = {0};
    json_t *books = NULL;
    int code = read_pin(cli, "--authority", cli->options.authority, authority, &pins.authority);

    if (code == 0) code = read_pin(cli, "--head", cli->options.head, head, &pins.head);
    if (code == 0)
        code = cli->count == 0 ? fetch_all(&source, cli, &file)
                               : open_export(cli, cli->words[0], &file);
    if (code == 0) code = verify(cli, file.bytes, pins, &books);
    if (code == 0) code = check_complete(&source);
    cli_ledger_file_close(&file);
    if (code == 0 && cli->options.json) return cli_print_json(books);
    if (code == 0) {
        print_summary(stdout, "verified", books);
        cli_ledger_print_accounts(books);
    }
    json_decref(books);
    return code;
}

static int save_export(const struct cli *cli, const char *path, struct sherd_bytes bytes)
{
    int rc = cli_ledger_file_save(bytes, path);

    if (rc == -EEXIST)
        return cli_fail(cli, CLI_ENVIRONMENT,
                        "%s exists and is not an earlier export of this ledger, so it was left as "
                        "it is; choose another name",
                        path);
    return rc == 0 ? 0 : cli_fail(cli, CLI_ENVIRONMENT, "cannot write %s: %s", path, strerror(-rc));
}

/* A ledger that does not verify is written too, because it is evidence. */
static int run_export(struct cli *cli)
{
    bool is_stream = strcmp(cli->words[0], "-") == 0;
    struct source source = {0};
    struct cli_ledger_file file = {0};
    json_t *books = NULL;

    if (is_stream && isatty(STDOUT_FILENO))
        return cli_fail(cli, CLI_USAGE,
                        "an export is binary; use a file or a pipe, not a terminal");
    if (is_stream && cli->options.json)
        return cli_fail(cli, CLI_USAGE, "--json needs standard output; export to a file");

    int code = fetch_all(&source, cli, &file);
    if (code == 0) code = save_export(cli, cli->words[0], file.bytes);
    if (code == 0) code = verify(cli, file.bytes, (struct sherd_chain_pins){0}, &books);
    if (code == 0) code = check_complete(&source);
    cli_ledger_file_close(&file);
    if (code == 0 && cli->options.json) return cli_print_json(books);
    if (code == 0) print_summary(is_stream ? stderr : stdout, "exported", books);
    json_decref(books);
    return code;
}

const struct cli_command cli_ledger_show = {
    .name = "ledger show",
    .arguments = "[HEIGHT]",
    .summary = "the newest blocks of the ledger, or the block at a height",
    .help = "Shows each block with its entries, the oldest first. The first block has height 0.\n\n"
            "  sherd ledger show\n"
            "  sherd ledger show 0 --limit 5 --json\n",
    .options = CLI_TAKES(LIMIT),
    .takes_no_ns = true,
    .only_reads = true,
    .words_max = 1,
    .run = run_show,
};

const struct cli_command cli_ledger_export = {
    .name = "ledger export",
    .arguments = "FILE|-",
    .summary = "writes the whole ledger to a file that can be verified offline",
    .help = "An earlier export in FILE is extended. Any other file is left as it is. Exit code 7:\n"
            "the ledger is damaged.\n\n"
            "  sherd ledger export ledger.bin\n"
            "  sherd ledger export - | gzip >ledger.gz\n",
    .takes_no_ns = true,
    .only_reads = true,
    .words_min = 1,
    .words_max = 1,
    .run = run_export,
};

const struct cli_command cli_ledger_verify = {
    .name = "ledger verify",
    .arguments = "[FILE|-]",
    .summary = "checks the signatures and the books of the ledger, or of an export",
    .help =
        "With FILE it needs no cluster. Exit code 7: a block is changed, missing or out of\n"
        "order, and the message names it. Keep the authority and the head that it prints: only\n"
        "they reveal that a ledger was replaced as a whole, or has lost its newest blocks.\n\n"
        "  sherd ledger verify\n"
        "  sherd ledger verify ledger.bin --authority \"$authority\" --head \"$head\"\n",
    .options = CLI_TAKES(AUTHORITY) | CLI_TAKES(HEAD),
    .takes_no_ns = true,
    .only_reads = true,
    .words_max = 1,
    .run = run_verify,
};
