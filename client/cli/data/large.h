/* large.h - values of any size, between the cluster and files. */
#ifndef SHERD_CLIENT_CLI_DATA_LARGE_H
#define SHERD_CLIENT_CLI_DATA_LARGE_H

#include "client/cli/session.h"

/* Bytes of a value. */
struct cli_range {
    uint64_t first, size;
};

/* --range FIRST-LAST or FIRST-; all of it where that is not given. 0, or an exit code. */
int cli_range(const struct cli *cli, struct cli_range *out);

/* Stores what the file has, whatever its size; "-" is standard input. 0 with result->outcome set,
 * or an exit code. The session's deadline begins anew when the first 4 MiB have been read. */
int cli_store_file(const struct cli *cli, struct cli_session *s, struct sherd_bytes key,
                   const char *path, struct sherd_op *result);

/* Writes a part of a large value to the file, or to standard output where `path` is NULL. 0 with
 * look->outcome set, or an exit code. */
int cli_fetch_file(const struct cli *cli, struct cli_session *s, struct cli_range range,
                   const char *path, struct sherd_op *look);

#endif
