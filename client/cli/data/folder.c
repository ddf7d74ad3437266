#include "client/cli/data/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

const char *cli_folder_path(struct sherd_bytes name, char out[CLI_FOLDER_PATH_SIZE])
{
    const char *text = name.data;
    size_t used = 0;
    bool names_file = false;

    if (name.size >= CLI_FOLDER_PATH_SIZE) return "it is too long";
    for (size_t at = 0, end = 0; at <= name.size; at = ++end) {
        while (end < name.size && text[end] != '/')
            if (text[end++] == '\0') return "it has a NUL byte";

        size_t size = end - at;

        if (size > NAME_MAX) return "a part of it has more than 255 bytes";
        if (size == 2 && memcmp(text + at, "..", 2) == 0) return "a part of it is '..'";
        names_file = size > 1 || (size == 1 && text[at] != '.');
        if (!names_file) continue;
        if (used > 0) out[used++] = '/';
        memcpy(out + used, text + at, size);
        used += size;
    }
    out[used] = '\0';
    return names_file ? NULL : "it does not end in the name of a file";
}

int cli_folder_open(const char *path)
{
    if (mkdir(path, ACCESSPERMS) != 0 && errno != EEXIST) return -errno;

    int fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);

    return fd < 0 ? -errno : fd;
}

/* Returns the descriptor of a folder in `parent`, made if it is missing, or a negative errno. */
static int enter(int parent, const char *name)
{
    struct stat status;

    if (fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) == 0) {
        if (S_ISLNK(status.st_mode)) return -ELOOP;
    } else if (mkdirat(parent, name, ACCESSPERMS) != 0 && errno != EEXIST) {
        return -errno;
    }

    int fd = openat(parent, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

    return fd < 0 ? -errno : fd;
}

/* Moves *path to its last component. Returns the descriptor of its folder, or a negative errno. */
static int open_parent(int folder, const char **path)
{
    int parent = fcntl(folder, F_DUPFD_CLOEXEC, 0);

    if (parent < 0) return -errno;
    for (const char *slash; parent >= 0 && (slash = strchr(*path, '/')) != NULL;) {
        char name[NAME_MAX + 1];

        (void)snprintf(name, sizeof(name), "%.*s", (int)(slash - *path), *path);

        int next = enter(parent, name);

        close(parent);
        parent = next;
        *path = slash + 1;
    }
    return parent;
}

/* The replacement of a file is open to no more users than that file was. */
static int create(struct cli_folder_file *file)
{
    struct stat old = {.st_mode = S_IFREG | DEFFILEMODE};

    if (fstatat(file->parent, file->name, &old, AT_SYMLINK_NOFOLLOW) != 0 && errno != ENOENT)
        return -errno;
    if (!S_ISREG(old.st_mode)) return S_ISLNK(old.st_mode) ? -ELOOP : -EEXIST;
    (void)snprintf(file->temporary, sizeof(file->temporary), ".sherd-%08x%08x", arc4random(),
                   arc4random());
    file->fd = openat(file->parent, file->temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                      old.st_mode & ACCESSPERMS);
    return file->fd < 0 ? -errno : 0;
}

int cli_folder_begin(int folder, const char *path, struct cli_folder_file *out)
{
    out->name = path;
    out->parent = open_parent(folder, &out->name);
    if (out->parent < 0) return out->parent;

    int rc = create(out);

    if (rc != 0) close(out->parent);
    return rc;
}

int cli_folder_end(struct cli_folder_file *file, bool is_whole)
{
    int rc = close(file->fd) == 0 ? 0 : -errno;

    if (rc == 0 && is_whole &&
        renameat(file->parent, file->temporary, file->parent, file->name) != 0)
        rc = -errno;
    if (rc != 0 || !is_whole) unlinkat(file->parent, file->temporary, 0);
    close(file->parent);
    return rc;
}
