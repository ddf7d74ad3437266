/* txn_file.h - a transaction between two commands: what it has read and is to write, in a file of
 * its own. Nothing of it is in the cluster before its commit, so nobody waits for one that is left.
 *
 * A command is counted in the file before it does anything that can block, and until its step has
 * been added. So a commit can tell that a step was killed, or is still running. */
#ifndef SHERD_CLIENT_CLI_DATA_TXN_FILE_H
#define SHERD_CLIENT_CLI_DATA_TXN_FILE_H

#include "client/cli/place.h"

enum cli_txn_verb { CLI_TXN_GET, CLI_TXN_SET, CLI_TXN_DEL, CLI_TXN_USE };

struct cli_txn_step {
    enum cli_txn_verb verb;
    struct sherd_bytes key, value; /* key of USE: the namespace; value: SET */
    struct sherd_version version;  /* GET: that was read; zero: there was no value */
    uint64_t ttl_ms;               /* SET */
};

/* An empty one, of the cluster and the namespace that the command means; `path` is its name from
 * then on. 0, or an exit code. */
int cli_txn_file_make(const struct cli *cli, char path[CLI_PATH_SIZE]);

/* How long it had been left alone when this command opened it, and how long it may be. */
struct cli_txn_idleness {
    uint64_t spent_ms;
    uint32_t limit_ms; /* the --timeout of its `begin`; 0: transaction_timeout */
};

/* Opens one, counts this command as unfinished, and keeps other commands out until it is
 * closed. 0, or an exit code if it is none, or of another cluster or namespace. */
int cli_txn_file_open(const struct cli *cli, const char *path, FILE **out,
                      struct cli_txn_idleness *idleness);

/* True unless this command is the only unfinished one. */
bool cli_txn_file_has_unfinished_step(FILE *file);

/* Of whatever cluster; reports nothing. */
bool cli_txn_file_is_one(const char *path);

/* Lets other commands in before it is closed. Nothing else is to be done with it then. */
void cli_txn_file_unlock(FILE *file);

/* Adds this command's step at the end, and counts the command as finished. 0, or an exit code. */
int cli_txn_file_add(const struct cli *cli, FILE *file, const struct cli_txn_step *step);

/* Calls `each` for every step, until one does not return 0: that is returned. 0, or an exit code.
 */
int cli_txn_file_each(const struct cli *cli, FILE *file,
                      int (*each)(void *context, const struct cli_txn_step *step), void *context);

#endif
