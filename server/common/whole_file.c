#include "server/common/whole_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/base/write_all.h"
#include "server/common/directory.h"

enum { FILE_BYTES_MAX = 64 << 20 }; /* far above the largest map or roster */

static int read_all(int fd, uint8_t *out, size_t size)
{
    while (size > 0) {
        ssize_t got = read(fd, out, size);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return -errno;
        if (got == 0) return -EBADMSG; /* cut while we read */
        out += got;
        size -= (size_t)got;
    }
    return 0;
}

int sherd_whole_file_read(const char *directory, const char *name, size_t size_min, uint8_t **out,
                          size_t *size)
{
    char path[PATH_MAX];
    struct stat status;
    uint8_t *data = NULL;

    snprintf(path, sizeof(path), "%s/%s", directory, name);

    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return -errno;

    int rc = fstat(fd, &status) < 0 ? -EIO : 0;
    if (rc == 0 && (!S_ISREG(status.st_mode) || status.st_size < (off_t)size_min ||
                    status.st_size > FILE_BYTES_MAX))
        rc = -EBADMSG;
    if (rc == 0) {
        data = malloc((size_t)status.st_size);
        rc = data ? read_all(fd, data, (size_t)status.st_size) : -ENOMEM;
    }
    if (rc == 0 && fsync(fd) < 0) rc = -errno; /* it may have been copied here a moment ago */
    close(fd);
    if (rc != 0) {
        free(data);
        return rc;
    }
    *out = data;
    *size = (size_t)status.st_size;
    return 0;
}

static int write_file(const char *path, struct sherd_bytes contents)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) return -errno;

    int rc = sherd_write_all(fd, contents.data, contents.size);
    if (rc == 0 && fsync(fd) < 0) rc = -errno;
    if (close(fd) < 0 && rc == 0) rc = -errno;
    return rc;
}

int sherd_whole_file_write(const char *directory, const char *name, struct sherd_bytes contents)
{
    char temporary[PATH_MAX];

    snprintf(temporary, sizeof(temporary), "%s/%s.new", directory, name);
    return sherd_whole_file_write_via(temporary, directory, name, contents);
}

int sherd_whole_file_write_via(const char *temporary, const char *directory, const char *name,
                               struct sherd_bytes contents)
{
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s/%s", directory, name);

    int rc = write_file(temporary, contents);
    if (rc == 0 && rename(temporary, path) < 0) rc = -errno;
    return rc == 0 ? sherd_directory_sync(directory) : rc;
}
