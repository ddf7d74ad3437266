#include "client/cli/accounts/ledger_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PIECE_BYTES = 16 << 10 };

static int write_all(int fd, const uint8_t *data, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t written = write(fd, data + done, size - done);

        if (written < 0) return -errno;
        done += (size_t)written;
    }
    return 0;
}

static bool is_regular(int fd)
{
    struct stat status;

    return fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
}

static int map(struct cli_ledger_file *file, int fd)
{
    struct stat status;

    if (fstat(fd, &status) != 0) return -errno;
    if (status.st_size == 0) return 0;

    void *mapping = mmap(NULL, (size_t)status.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (mapping == MAP_FAILED) return -errno;
    file->mapping = mapping;
    file->bytes = (struct sherd_bytes){mapping, (size_t)status.st_size};
    return 0;
}

int cli_ledger_file_append(struct cli_ledger_file *file, struct sherd_bytes more)
{
    if (!file->spool) file->spool = tmpfile();
    return file->spool ? write_all(fileno(file->spool), more.data, more.size) : -errno;
}

int cli_ledger_file_map(struct cli_ledger_file *file)
{
    return file->spool ? map(file, fileno(file->spool)) : 0;
}

static int read_stream(struct cli_ledger_file *file, int fd)
{
    uint8_t piece[PIECE_BYTES];
    ssize_t size;

    while ((size = read(fd, piece, sizeof(piece))) > 0) {
        int rc = cli_ledger_file_append(file, (struct sherd_bytes){piece, (size_t)size});

        if (rc != 0) return rc;
    }
    return size < 0 ? -errno : cli_ledger_file_map(file);
}

int cli_ledger_file_open(struct cli_ledger_file *file, const char *path)
{
    if (strcmp(path, "-") == 0) return read_stream(file, STDIN_FILENO);

    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return -errno;

    int rc = is_regular(fd) ? map(file, fd) : read_stream(file, fd);
    close(fd);
    return rc;
}

void cli_ledger_file_close(struct cli_ledger_file *file)
{
    if (file->mapping) munmap(file->mapping, file->bytes.size);
    if (file->spool) (void)fclose(file->spool);
    *file = (struct cli_ledger_file){0};
}

/* After a failure the file is cut back to the export that it was. */
static int extend(int fd, struct sherd_bytes bytes)
{
    struct cli_ledger_file old = {0};
    int rc = map(&old, fd);
    size_t kept = old.bytes.size;

    if (kept > bytes.size || (kept != 0 && memcmp(old.bytes.data, bytes.data, kept) != 0))
        rc = -EEXIST;
    cli_ledger_file_close(&old);
    if (rc != 0 || kept == bytes.size) return rc;
    if (lseek(fd, (off_t)kept, SEEK_SET) < 0) return -errno;
    rc = write_all(fd, (const uint8_t *)bytes.data + kept, bytes.size - kept);
    if (rc == 0 && fsync(fd) != 0) rc = -errno;
    if (rc != 0 && ftruncate(fd, (off_t)kept) != 0) return -errno;
    return rc;
}

int cli_ledger_file_save(struct sherd_bytes bytes, const char *path)
{
    if (strcmp(path, "-") == 0) return write_all(STDOUT_FILENO, bytes.data, bytes.size);

    struct stat status;
    bool is_stream = stat(path, &status) == 0 && !S_ISREG(status.st_mode);
    int fd = open(path, (is_stream ? O_WRONLY : O_RDWR | O_CREAT) | O_CLOEXEC, 0600);
    if (fd < 0) return -errno;

    int rc = is_stream ? write_all(fd, bytes.data, bytes.size) : extend(fd, bytes);
    close(fd);
    return rc;
}
