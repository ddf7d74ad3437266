/* export.c - writes values to files that are named as their keys: the inverse of import. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/base/write_all.h"
#include "client/cli/commands.h"
#include "client/cli/data/folder.h"
#include "client/cli/data/large.h"
#include "client/cli/data/pump.h"

struct export_run {
    struct cli_pump pump;
    struct cli_files files; /* the keys, without the prefix */
    struct sherd_bytes prefix;
    int folder;
    int code; /* not 0: the listing has failed, which has been reported */
};

static int refuse(const struct cli *cli, struct sherd_bytes key, const char *why)
{
    char shown[CLI_SHOWN_SIZE];

    return cli_fail(cli, CLI_ENVIRONMENT, "%s: not written: %s",
                    cli_show(shown, key, SHERD_KEY_MAX), why);
}

/* For a name that add_key() has accepted. */
static const char *path_of(const struct cli_file *file, char out[CLI_FOLDER_PATH_SIZE])
{
    (void)cli_folder_path((struct sherd_bytes){file->name, strlen(file->name)}, out);
    return out;
}

/* ---- The list of keys ---- */

static bool add_key(void *context, const struct sherd_scanned *found)
{
    struct export_run *run = context;
    char name[CLI_FOLDER_PATH_SIZE];
    struct sherd_bytes rest = {(const char *)found->key.data + run->prefix.size,
                               found->key.size - run->prefix.size};
    const char *fault = cli_folder_path(rest, name);

    if (fault != NULL) {
        cli_bar_clear(&run->pump.bar);
        cli_pump_count(&run->pump, refuse(run->pump.cli, found->key, fault));
        return true;
    }
    memcpy(name, rest.data, rest.size);
    name[rest.size] = '\0';
    run->code = cli_files_add(run->pump.cli, &run->files, name, "");
    cli_bar_set(&run->pump.bar, run->files.count, 0, 0);
    return run->code == 0;
}

/* Orders so that a path is followed at once by its other spellings, and then by what is below it.
 * The shortest spelling comes last. */
static int by_path(const void *left, const void *right)
{
    const struct cli_file *a = left, *b = right;
    char path_a[CLI_FOLDER_PATH_SIZE], path_b[CLI_FOLDER_PATH_SIZE];
    const char *x = path_of(a, path_a), *y = path_of(b, path_b);

    for (; *x == *y && *x != '\0'; x++)
        y++;
    if (*x == *y) {
        int shorter = (int)strlen(b->name) - (int)strlen(a->name);

        return shorter != 0 ? shorter : strcmp(a->name, b->name);
    }
    if (*x == '\0' || *y == '\0') return *x == '\0' ? -1 : 1;
    if (*x == '/' || *y == '/') return *x == '/' ? -1 : 1;
    return (unsigned char)*x - (unsigned char)*y;
}

static int list_keys(struct export_run *run)
{
    const struct cli *cli = run->pump.cli;
    const struct sherd_scan_options range = {.prefix = run->prefix};
    enum sherd_outcome outcome = SHERD_OK;

    cli_bar_init(&run->pump.bar, cli, "listing", 0);

    int rc = sherd_scan_keys(run->pump.session.client, &range, add_key, run, &outcome);

    cli_bar_clear(&run->pump.bar);
    if (rc != 0) return cli_fail_errno(cli, rc);
    if (run->code != 0) return run->code;
    if (outcome == SHERD_LOST)
        cli_pump_count(&run->pump, cli_report(cli, outcome, NULL,
                                              "the keys of lost partitions are left out; 'sherd "
                                              "status' says what to do"));
    else if (outcome != SHERD_OK)
        return cli_fail_outcome(cli, run->prefix, outcome);
    if (run->files.count > 0)
        qsort(run->files.items, run->files.count, sizeof(*run->files.items), by_path);
    return 0;
}

/* ---- One key ---- */

/* Decides by the list which of two keys gets a path, so that it does not depend on timing. */
static int check_collision(struct cli_pump *pump, struct cli_pump_slot *slot)
{
    char path[CLI_FOLDER_PATH_SIZE], next[CLI_FOLDER_PATH_SIZE];
    size_t size = strlen(path_of(slot->file, path));

    if (slot->file + 1 == pump->files->items + pump->files->count) return 0;
    if (strncmp(path_of(slot->file + 1, next), path, size) != 0) return 0;
    if (next[size] == '\0') return refuse(pump->cli, slot->op.key, "another key has the same path");
    if (next[size] == '/') return refuse(pump->cli, slot->op.key, "it is the folder of other keys");
    return 0;
}

static int fail_write(const struct cli *cli, struct sherd_bytes key, int rc)
{
    switch (rc) {
    case -ELOOP: return refuse(cli, key, "a symbolic link is in the way");
    case -ENOTDIR: return refuse(cli, key, "a file is in the way of its folder");
    case -EEXIST: return refuse(cli, key, "a folder or a special file is in the way");
    default: return refuse(cli, key, strerror(-rc));
    }
}

/* 0 with op->outcome set, or an exit code. */
static int write_value(struct cli_pump *pump, struct sherd_op *op, const char *path, int fd)
{
    if (op->large != 0) return cli_fetch_into(pump->cli, &pump->session, fd, path, op);
    op->size = op->result.size;

    int rc = sherd_write_all(fd, op->result.data, op->result.size);

    return rc < 0 ? fail_write(pump->cli, op->key, rc) : 0;
}

static int write_file(struct cli_pump *pump, struct cli_pump_slot *slot)
{
    const struct export_run *run = pump->context;
    const struct sherd_bytes key = slot->op.key;
    struct sherd_op *op = &slot->op;
    char path[CLI_FOLDER_PATH_SIZE];

    if (op->outcome == SHERD_OK || op->large != 0) {
        struct cli_folder_file file;
        int rc = cli_folder_begin(run->folder, path_of(slot->file, path), &file);

        if (rc != 0) return fail_write(pump->cli, key, rc);

        int code = write_value(pump, op, path, file.fd);

        rc = cli_folder_end(&file, code == 0 && op->outcome == SHERD_OK);
        if (code != 0) return code;
        if (rc != 0) return fail_write(pump->cli, key, rc);
    }
    if (op->outcome == SHERD_OK)
        pump->bytes += op->size;
    else if (op->outcome == SHERD_NOT_FOUND)
        pump->gone++;
    else
        return cli_fail_key(pump->cli, key, op->outcome);
    return 0;
}

/* ---- The command ---- */

static int export_all(struct export_run *run, const char *dir)
{
    struct cli_pump *pump = &run->pump;

    run->folder = cli_folder_open(dir);
    if (run->folder < 0)
        return cli_fail(pump->cli, CLI_ENVIRONMENT, "cannot write in %s: %s", dir,
                        strerror(-run->folder));

    int code = list_keys(run);

    if (code == 0) code = cli_pump_run(pump);
    close(run->folder);
    return code;
}

static int run_export(struct cli *cli)
{
    const char *prefix = cli->options.prefix;
    struct export_run run = {
        .pump = {.cli = cli, .label = "export", .prepare = check_collision, .judge = write_file},
    };
    int code = prefix != NULL && prefix[0] != '\0' ? cli_key(cli, prefix, &run.prefix) : 0;

    run.pump.files = &run.files;
    run.pump.context = &run;
    if (code == 0) code = cli_pump_open(&run.pump);
    if (code != 0) return code;
    code = export_all(&run, cli->words[0]);
    cli_pump_close(&run.pump);
    if (code == 0) code = cli_pump_report(&run.pump, "written");
    cli_files_fini(&run.files);
    return code;
}

const struct cli_command cli_export = {
    .name = "export",
    .arguments = "DIR",
    .summary = "writes each value to a file that is named as its key",
    .only_reads = true,
    .help =
        "The inverse of import. Files that exist are replaced. As with tar, the key /a/b becomes\n"
        "DIR/a/b. Nothing is written outside DIR: a key with '..', one that is no file name, and\n"
        "one whose path leads through a symbolic link are reported and left out, with exit code "
        "6.\n"
        "Attributes and expiry are not kept, and the whole is no snapshot: see 'sherd backup'.\n\n"
        "  sherd export restored --prefix backup/\n",
    .options = CLI_TAKES(PREFIX),
    .words_min = 1,
    .words_max = 1,
    .run = run_export,
};
