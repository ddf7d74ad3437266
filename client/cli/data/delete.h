/* delete.h - deletes many keys, a batch at a time, and reports how many there were.
 *
 * Each key is deleted by itself, so a failure may leave some of them. Only keys that have a value
 * are written to, which is why this works on a full store. Both functions return an exit code. */
#ifndef SHERD_CLIENT_CLI_DATA_DELETE_H
#define SHERD_CLIENT_CLI_DATA_DELETE_H

#include "client/cli/cli.h"

/* Deletes the keys in cli->words. It reports each failure and goes on. */
int cli_delete_keys(const struct cli *cli);

/* Deletes the keys that begin with --prefix. It stops after the first batch with a failure. */
int cli_delete_prefix(const struct cli *cli);

#endif
