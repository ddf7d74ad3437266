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

/* Stores what the file has, whatever its size; "-" is standard input. 0 with result->outcome and
 * result->size set, or an exit code. The session's deadline begins anew when the first 4 MiB have
 * been read. */
int cli_store_file(const struct cli *cli, struct cli_session *s, struct sherd_bytes key,
                   const char *path, struct sherd_op *result);

/* Writes a part of a large value to the file, or to standard output where `path` is NULL. 0 with
 * look->outcome set, or an exit code. */
int cli_fetch_file(const struct cli *cli, struct cli_session *s, struct cli_range range,
                   const char *path, struct sherd_op *look);

/* The same for a whole value and an open file, which reports call `name`. */
int cli_fetch_into(const struct cli *cli, struct cli_session *s, int fd, const char *name,
                   struct sherd_op *look);

/* The same, but hands each part of up to 4 MiB to `each`, which returns false to stop. */
int cli_fetch_each(const struct cli *cli, struct cli_session *s,
                   bool (*each)(void *context, struct sherd_bytes part), void *context,
                   struct sherd_op *look);

#endif
