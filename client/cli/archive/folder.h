/* folder.h - the file of a backup in its folder.
 *
 * It is written under a temporary name, and gets its own only when it is complete and on disk. An
 * earlier backup is never replaced. All that return an int return 0 or an exit code. */
#ifndef SHERD_CLI_ARCHIVE_FOLDER_H
#define SHERD_CLI_ARCHIVE_FOLDER_H

#include <limits.h>

#include "client/cli/cli.h"

struct cli_archive_file {
    const char *dir;
    int fd;
    char path[PATH_MAX], partial[PATH_MAX];
};

/* Makes the folder if it is missing. */
int cli_archive_file_create(const struct cli *cli, const char *dir, struct cli_archive_file *out);

/* One of these two closes it. */
int cli_archive_file_publish(const struct cli *cli, struct cli_archive_file *file);
void cli_archive_file_discard(struct cli_archive_file *file);

/* Opens the backup in a folder, or a file that a backup to standard output was sent to. */
int cli_archive_file_open(const struct cli *cli, const char *path, int *fd);

#endif
