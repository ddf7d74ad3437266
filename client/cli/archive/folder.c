#include "client/cli/archive/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_NAME "backup.sherd"

static bool join(char out[PATH_MAX], const char *dir, const char *name)
{
    errno = ENAMETOOLONG;
    return snprintf(out, PATH_MAX, "%s/%s", dir, name) < PATH_MAX;
}

static int fail(const struct cli *cli, const char *what, const char *path)
{
    return cli_fail(cli, CLI_ENVIRONMENT, "cannot %s %s: %s", what, path, strerror(errno));
}

static int fail_taken(const struct cli *cli, const char *dir)
{
    return cli_fail(cli, CLI_USAGE, "%s has a backup already; name another folder", dir);
}

int cli_archive_file_create(const struct cli *cli, const char *dir, struct cli_archive_file *out)
{
    out->dir = dir;
    if (!join(out->path, dir, FILE_NAME) || !join(out->partial, dir, "incomplete-XXXXXX") ||
        (mkdir(dir, S_IRWXU) < 0 && errno != EEXIST))
        return fail(cli, "make", dir);
    if (access(out->path, F_OK) == 0) return fail_taken(cli, dir);
    out->fd = mkstemp(out->partial);
    return out->fd < 0 ? fail(cli, "write to", dir) : 0;
}

void cli_archive_file_discard(struct cli_archive_file *file)
{
    close(file->fd);
    (void)remove(file->partial);
}

/* Some file systems, such as NFS, cannot rename without replacing. Those have links. */
static int give_name(const struct cli_archive_file *file)
{
    int rc = renameat2(AT_FDCWD, file->partial, AT_FDCWD, file->path, RENAME_NOREPLACE);

    return rc < 0 && errno == EINVAL ? link(file->partial, file->path) : rc;
}

static int sync_folder(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd < 0 ? -1 : fsync(fd), error = errno;

    if (fd >= 0) close(fd);
    errno = error;
    return rc;
}

int cli_archive_file_publish(const struct cli *cli, struct cli_archive_file *file)
{
    char parent[PATH_MAX];
    int code = 0;

    if (fsync(file->fd) < 0 || give_name(file) < 0 || sync_folder(file->dir) < 0)
        code = errno == EEXIST ? fail_taken(cli, file->dir) : fail(cli, "write", file->path);
    /* The folder may be new. One that is not may lie in a parent that we cannot read. */
    if (code == 0 && join(parent, file->dir, "..")) (void)sync_folder(parent);
    cli_archive_file_discard(file);
    return code;
}

int cli_archive_file_open(const struct cli *cli, const char *path, int *fd)
{
    char inside[PATH_MAX];
    struct stat status;

    if (stat(path, &status) < 0) return fail(cli, "read", path);
    if (S_ISDIR(status.st_mode) && !join(inside, path, FILE_NAME)) return fail(cli, "read", path);
    *fd = open(S_ISDIR(status.st_mode) ? inside : path, O_RDONLY | O_CLOEXEC);
    if (*fd >= 0) return 0;
    if (errno != ENOENT) return fail(cli, "read", path);
    return cli_fail(cli, CLI_ENVIRONMENT, "%s has no complete backup", path);
}
