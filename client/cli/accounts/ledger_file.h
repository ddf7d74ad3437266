/* ledger_file.h - the bytes of a whole ledger, which may be larger than memory: gathered in a
 * temporary file or found in an export, and mapped. Functions that return an int return 0 or a
 * negative errno. */
#ifndef SHERD_CLI_ACCOUNTS_LEDGER_FILE_H
#define SHERD_CLI_ACCOUNTS_LEDGER_FILE_H

#include <sherd/base.h>
#include <stdio.h>

/* A zeroed one is empty. */
struct cli_ledger_file {
    FILE *spool;
    void *mapping;
    struct sherd_bytes bytes; /* valid after _map() or _open() */
};

int cli_ledger_file_append(struct cli_ledger_file *file, struct sherd_bytes more);
/* Ends the appending. */
int cli_ledger_file_map(struct cli_ledger_file *file);

/* Reads an export; "-" is standard input. */
int cli_ledger_file_open(struct cli_ledger_file *file, const char *path);
void cli_ledger_file_close(struct cli_ledger_file *file);

/* Writes an export; "-" is standard output. A file that exists is only ever extended: unless it is
 * the beginning of `bytes`, it stays as it is and the result is -EEXIST. */
int cli_ledger_file_save(struct sherd_bytes bytes, const char *path);

#endif
