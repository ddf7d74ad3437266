#include "server/store/lmdb/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "server/common/directory.h"
#include "server/store/lmdb/segments.h"
#include "server/store/store.h"

#define IDENTITY "identity"
#define UNCLEAN  "unclean"

static int path_of(const char *directory, const char *name, char out[SHERD_LMDB_PATH_BYTES_MAX])
{
    return snprintf(out, SHERD_LMDB_PATH_BYTES_MAX, "%s/%s", directory, name) <
                   SHERD_LMDB_PATH_BYTES_MAX
               ? 0
               : -ENAMETOOLONG;
}

static int remove_file(const char *directory, const char *name)
{
    char path[SHERD_LMDB_PATH_BYTES_MAX];
    int rc = path_of(directory, name, path);

    if (rc == 0 && unlink(path) < 0 && errno != ENOENT) rc = -errno;
    return rc;
}

/* 1: it is there, 0: it is not, or negative errno. */
static int is_there(const char *directory, const char *name)
{
    char path[SHERD_LMDB_PATH_BYTES_MAX];
    struct stat status;
    int rc = path_of(directory, name, path);

    if (rc < 0) return rc;
    if (lstat(path, &status) == 0) return 1;
    return errno == ENOENT ? 0 : -errno;
}

/* A small file; durable when it returns 0. */
static int write_file(const char *directory, const char *name, struct sherd_bytes bytes)
{
    char path[SHERD_LMDB_PATH_BYTES_MAX];
    int rc = path_of(directory, name, path), fd = -1;
    ssize_t written;

    if (rc < 0) return rc;
    fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) return -errno;
    written = write(fd, bytes.data, bytes.size);
    if (written < 0 || fsync(fd) < 0)
        rc = -errno;
    else if ((size_t)written != bytes.size)
        rc = -ENOSPC;
    close(fd);
    return rc < 0 ? rc : sherd_directory_sync(directory);
}

int sherd_lmdb_folder_open(struct sherd_lmdb_folder *folder, const char *directory)
{
    size_t size = strlen(directory) + 1;
    int rc = sherd_directory_make(directory);

    *folder = (struct sherd_lmdb_folder){.lock = -1, .fd = -1};
    if (rc < 0) return rc;
    folder->path = malloc(size);
    if (!folder->path) return -ENOMEM;
    memcpy(folder->path, directory, size);
    folder->lock = sherd_directory_lock(directory);
    if (folder->lock < 0) return folder->lock;
    folder->fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return folder->fd < 0 ? -errno : 0;
}

void sherd_lmdb_folder_close(struct sherd_lmdb_folder *folder)
{
    if (folder->fd >= 0) close(folder->fd);
    if (folder->lock >= 0) close(folder->lock);
    free(folder->path);
}

int sherd_lmdb_folder_path(const struct sherd_lmdb_folder *folder, const char *name,
                           char out[SHERD_LMDB_PATH_BYTES_MAX])
{
    return path_of(folder->path, name, out);
}

/* The data file */

int sherd_lmdb_folder_has_data(const struct sherd_lmdb_folder *folder)
{
    return is_there(folder->path, SHERD_LMDB_DATA);
}

int sherd_lmdb_folder_open_data(const struct sherd_lmdb_folder *folder)
{
    char path[SHERD_LMDB_PATH_BYTES_MAX];
    struct stat status;
    int rc = path_of(folder->path, SHERD_LMDB_DATA, path), fd;

    if (rc < 0) return rc;
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* it might be a FIFO */
    if (fd < 0) return -errno;
    rc = fstat(fd, &status) < 0 ? -errno : 0;
    if (rc == 0 && S_ISREG(status.st_mode)) return fd;
    close(fd);
    return rc < 0 ? rc : -EUCLEAN;
}

int sherd_lmdb_folder_remove_new(const struct sherd_lmdb_folder *folder)
{
    return remove_file(folder->path, SHERD_LMDB_NEW);
}

int sherd_lmdb_folder_install_new(const struct sherd_lmdb_folder *folder)
{
    char from[SHERD_LMDB_PATH_BYTES_MAX], to[SHERD_LMDB_PATH_BYTES_MAX];
    int rc = path_of(folder->path, SHERD_LMDB_NEW, from);

    if (rc == 0) rc = path_of(folder->path, SHERD_LMDB_DATA, to);
    if (rc < 0) return rc;
    if (rename(from, to) < 0) return -errno;
    return sherd_directory_sync(folder->path);
}

/* The identity */

int sherd_lmdb_folder_make_identity(struct sherd_lmdb_folder *folder)
{
    if (getentropy(&folder->identity, sizeof(folder->identity)) < 0) return -errno;
    return write_file(folder->path, IDENTITY,
                      (struct sherd_bytes){&folder->identity, sizeof(folder->identity)});
}

/* The file is synced because it may have been copied here a moment ago, and without it all that is
 * written later is worthless. */
int sherd_lmdb_folder_read_identity(struct sherd_lmdb_folder *folder)
{
    char path[SHERD_LMDB_PATH_BYTES_MAX];
    int rc = path_of(folder->path, IDENTITY, path), fd = -1;
    ssize_t got;

    if (rc < 0) return rc;
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) return errno == ENOENT ? -EIDRM : -errno;
    got = read(fd, &folder->identity, sizeof(folder->identity));
    if (got >= 0 && got != sizeof(folder->identity))
        rc = -EIDRM;
    else if (got < 0 || fsync(fd) < 0)
        rc = -errno;
    close(fd);
    return rc;
}

/* The file `unclean` */

int sherd_lmdb_folder_mark_unclean(const struct sherd_lmdb_folder *folder)
{
    int rc = write_file(folder->path, UNCLEAN, (struct sherd_bytes){"", 0});

    if (rc < 0)
        remove_file(folder->path, UNCLEAN); /* it may be there, and nobody would take it away */
    return rc;
}

void sherd_lmdb_folder_mark_clean(const struct sherd_lmdb_folder *folder)
{
    if (unlinkat(folder->fd, UNCLEAN, 0) == 0) fsync(folder->fd);
}

int sherd_lmdb_folder_check_clean(const struct sherd_lmdb_folder *folder)
{
    int unclean = is_there(folder->path, UNCLEAN);

    return unclean == 1 ? -EOWNERDEAD : unclean;
}

int sherd_store_lmdb_remove(const char *directory)
{
    static const char *const names[] = {SHERD_LMDB_DATA, SHERD_LMDB_NEW, UNCLEAN, IDENTITY, "lock"};
    int rc = 0, lock = sherd_directory_lock(directory);

    if (lock == -ENOENT) return 0;
    if (lock < 0) return lock;
    for (size_t i = 0; rc == 0 && i < sizeof(names) / sizeof(names[0]); i++) {
        rc = remove_file(directory, names[i]);
        if (rc == 0 && i == 0) rc = sherd_segments_remove_all(directory);
        /* In this order on the disk, too: the data must not outlast the mark that condemns it. */
        if (rc == 0) rc = sherd_directory_sync(directory);
    }
    close(lock);
    /* What else is in there is not ours. */
    if (rc == 0 && rmdir(directory) < 0 && errno != ENOTEMPTY && errno != EEXIST) rc = -errno;
    return rc;
}
