/* import.c - stores many files; verify reads them all back. */
#include <errno.h>
#include <sha256.h>
#include <string.h>

#include "client/cli/commands.h"
#include "client/cli/data/large.h"
#include "client/cli/data/pump.h"

/* A file may be called "-". */
static const char *path_of(const struct cli_file *file)
{
    return strcmp(file->name, "-") == 0 ? "./-" : file->name;
}

/* ---- import ---- */

static int prepare_set(struct cli_pump *pump, struct cli_pump_slot *slot)
{
    slot->op.kind = SHERD_OP_SET;
    slot->op.ttl_ms = cli_ttl_ms(pump->cli);
    return cli_read_file(pump->cli, path_of(slot->file), &slot->op.value, &slot->memory);
}

static int judge_set(struct cli_pump *pump, struct cli_pump_slot *slot)
{
    if (slot->op.outcome != SHERD_OK)
        return cli_fail_outcome(pump->cli, slot->op.key, slot->op.outcome);
    pump->bytes += slot->op.value.size;
    return 0;
}

static int stream_set(struct cli_pump *pump, struct cli_pump_slot *slot)
{
    struct sherd_op result;
    int code =
        cli_store_file(pump->cli, &pump->session, slot->op.key, path_of(slot->file), &result);

    if (code == 0 && result.outcome != SHERD_OK)
        code = cli_fail_outcome(pump->cli, slot->op.key, result.outcome);
    if (code == 0) pump->bytes += result.size;
    sherd_value_fini(&result.result);
    return code;
}

/* ---- verify ---- */

static int sum_of_file(const struct cli *cli, const struct cli_file *file, char sum[CLI_SUM_SIZE])
{
    static uint8_t part[64 << 10];
    SHA2_CTX hash;

    if (file->sum[0] != '\0') {
        memcpy(sum, file->sum, CLI_SUM_SIZE);
        return 0;
    }

    FILE *in = fopen(path_of(file), "re");

    SHA256Init(&hash);
    while (in != NULL && !feof(in) && !ferror(in))
        SHA256Update(&hash, part, fread(part, 1, sizeof(part), in));

    int error = in == NULL || ferror(in) ? errno : 0;

    if (in != NULL) fclose(in);
    SHA256End(&hash, sum);
    if (error == 0) return 0;
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot read %s: %s", file->name, strerror(error));
}

static bool add_to_sum(void *hash, struct sherd_bytes part)
{
    if (part.size > 0) SHA256Update(hash, part.data, part.size);
    return true;
}

/* 0 with op->outcome and op->size set, or an exit code. */
static int sum_of_value(struct cli_pump *pump, struct sherd_op *op, char sum[CLI_SUM_SIZE])
{
    SHA2_CTX hash;
    int code = 0;

    SHA256Init(&hash);
    if (op->large != 0) {
        code = cli_fetch_each(pump->cli, &pump->session, add_to_sum, &hash, op);
    } else {
        add_to_sum(&hash, (struct sherd_bytes){op->result.data, op->result.size});
        op->size = op->result.size;
    }
    SHA256End(&hash, sum);
    return code;
}

/* Compares what came from the cluster, byte for byte as far as SHA-256 can tell. */
static int judge_get(struct cli_pump *pump, struct cli_pump_slot *slot)
{
    const struct sherd_bytes key = slot->op.key;
    char expected[CLI_SUM_SIZE], actual[CLI_SUM_SIZE];
    int code = sum_of_value(pump, &slot->op, actual);

    if (code != 0) return code;
    if (slot->op.outcome != SHERD_OK) return cli_fail_outcome(pump->cli, key, slot->op.outcome);
    code = sum_of_file(pump->cli, slot->file, expected);
    if (code != 0) return code;
    if (strcmp(expected, actual) != 0)
        return cli_fail(pump->cli, CLI_NOT_FOUND, "%s: differs: SHA-256 %s, expected %s",
                        slot->file->name, actual, expected);
    pump->bytes += slot->op.size;
    return 0;
}

/* ---- Both ---- */

static int run_pump(struct cli_pump *pump, const char *what)
{
    struct cli_files files;
    int code = cli_files_collect(pump->cli, &files);

    if (code != 0) return code;
    pump->files = &files;
    for (uint64_t i = 0; i < files.failed; i++)
        cli_pump_count(pump, CLI_ENVIRONMENT);
    code = cli_pump_open(pump);
    if (code == 0) {
        code = cli_pump_run(pump);
        cli_pump_close(pump);
    }
    if (code == 0) code = cli_pump_report(pump, what);
    cli_files_fini(&files);
    return code;
}

static int run_import(struct cli *cli)
{
    struct cli_pump pump = {.cli = cli,
                            .label = "import",
                            .prepare = prepare_set,
                            .judge = judge_set,
                            .stream = stream_set};
    return run_pump(&pump, "stored");
}

static int run_verify(struct cli *cli)
{
    struct cli_pump pump = {.cli = cli, .label = "verify", .judge = judge_get};
    return run_pump(&pump, "equal");
}

const struct cli_command cli_import = {
    .name = "import",
    .arguments = "[FILE|DIR]...",
    .summary = "stores files, each under its name",
    .help =
        "The key is the name as given, after the text of --prefix. Folders are walked: symbolic\n"
        "links, FIFOs and devices in them are skipped, and counted. A file may have up to 1 TiB.\n"
        "Failures are reported, the rest goes on; the exit code is that of the first one. --json:\n"
        "one object a line, for each failure, and at the end for the whole.\n\n"
        "  sherd import src --prefix backup/\n"
        "  find . -name '*.jpg' | sherd import --list -\n",
    .options = CLI_TAKES(LIST) | CLI_TAKES(PREFIX) | CLI_TAKES(TTL),
    .words_max = 1 << 30,
    .run = run_import,
};

const struct cli_command cli_verify = {
    .name = "verify",
    .arguments = "[FILE|DIR]...",
    .summary = "reads files back and compares their SHA-256",
    .only_reads = true,
    .help =
        "Compares with the files of the same names, or with the sums that sha256sum printed for\n"
        "them. Exit code 1: something is missing or differs. Links, FIFOs and devices in folders\n"
        "are skipped, and counted. --json: one object a line, for each failure, and at the end "
        "for\n"
        "the whole.\n\n"
        "  sherd verify src --prefix backup/\n"
        "  sha256sum *.jpg >sums; sherd verify --sums sums\n",
    .options = CLI_TAKES(LIST) | CLI_TAKES(SUMS) | CLI_TAKES(PREFIX),
    .words_max = 1 << 30,
    .run = run_verify,
};
