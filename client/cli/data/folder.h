/* folder.h - writes files below one folder, under names that come from anywhere.
 *
 * Nothing outside the folder is written: each component of a path is opened without following
 * symbolic links, and a file is replaced by a rename, so that its other hard links keep their
 * contents. A file appears whole or not at all. */
#ifndef SHERD_CLIENT_CLI_DATA_FOLDER_H
#define SHERD_CLIENT_CLI_DATA_FOLDER_H

#include <sherd/sherd.h>

enum { CLI_FOLDER_PATH_SIZE = SHERD_KEY_MAX + 1 };

/* A file that is being written. */
struct cli_folder_file {
    int fd, parent;
    const char *name; /* the last component of the path that it was begun with */
    char temporary[32];
};

/* Makes a relative path of a name by dropping "." and surplus slashes. Returns NULL, or why the
 * name cannot be that of a file in the folder. */
const char *cli_folder_path(struct sherd_bytes name, char out[CLI_FOLDER_PATH_SIZE]);

/* Makes the folder if it is missing. Returns its descriptor, or a negative errno. */
int cli_folder_open(const char *path);

/* Makes the folders of a path from cli_folder_path(), which must stay until cli_folder_end(), and
 * opens out->fd. Returns 0, or a negative errno: -ELOOP if a symbolic link is in the way, -ENOTDIR
 * if a file is, and -EEXIST if the path names something that is no regular file. */
int cli_folder_begin(int folder, const char *path, struct cli_folder_file *out);

/* Gives the file its name if `is_whole`, and removes it otherwise. 0, or a negative errno. */
int cli_folder_end(struct cli_folder_file *file, bool is_whole);

#endif
