#include "tests/support/io_fault.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <sherd/base.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { SLOW_S = 6 }; /* longer than `sherd cluster down` waits for a server that it may kill */

/* What comes behind this in the order of libraries. */
#define NEXT(name)                                              \
    __extension__({                                             \
        static __typeof__(&(name)) next;                        \
        if (!next) *(void **)(&next) = dlsym(RTLD_NEXT, #name); \
        next;                                                   \
    })

enum { FAULT_SIZE = 256 };

/* False: there is none. */
static bool read_fault(char text[FAULT_SIZE])
{
    const char *path = getenv(IO_FAULT_VARIABLE);
    int before = errno, fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    ssize_t size = fd < 0 ? 0 : read(fd, text, FAULT_SIZE - 1);

    errno = before;
    if (fd < 0) return false;
    close(fd);
    text[size > 0 ? size : 0] = '\0';
    return true;
}

/* Until the file is gone, and without using the processor. */
static void hang(const char *path)
{
    struct inotify_event event;
    int fd = inotify_init1(IN_CLOEXEC);

    if (fd < 0) abort();
    inotify_add_watch(fd, path, IN_ATTRIB); /* its count of links */
    while (access(path, F_OK) == 0)
        if (read(fd, &event, sizeof(event)) < 0 && errno != EINTR) abort();
    close(fd);
}

/* Whether this call is to fail: 0, or why. *late: it is carried out first. */
static int failure(const char *call, bool *late)
{
    char text[FAULT_SIZE];
    const char *calls = NULL;

    if (!read_fault(text)) return 0;
    *late = strstr(text, "late") != NULL;
    calls = strchr(text, ' ');
    if (calls && strcmp(calls, " late") != 0 && !strstr(calls, call)) return 0;
    if (strncmp(text, "hang", 4) == 0) {
        hang(getenv(IO_FAULT_VARIABLE));
        return 0;
    }
    if (strncmp(text, "crawl", 5) == 0) {
        nanosleep(&(struct timespec){.tv_nsec = 200000000}, NULL);
        return 0;
    }
    if (strncmp(text, "slow", 4) == 0) {
        nanosleep(&(struct timespec){.tv_sec = SLOW_S}, NULL);
        return 0;
    }
    return strncmp(text, "ENOSPC", 6) == 0 ? ENOSPC : EIO;
}

static bool is_file(int fd)
{
    struct stat status;

    return fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
}

/* Carries out a call, unless it is to fail. */
#define CALL(name, ...)                                     \
    do {                                                    \
        bool late = false;                                  \
        int error = failure(#name, &late);                  \
        if (!error) return NEXT(name)(__VA_ARGS__);         \
        if (late && NEXT(name)(__VA_ARGS__) < 0) return -1; \
        errno = error;                                      \
        return -1;                                          \
    } while (0)

static bool is_named(const char *call)
{
    char text[FAULT_SIZE];

    return read_fault(text) && strstr(text, call);
}

SHERD_API ssize_t pread(int fd, void *out, size_t size, off_t at)
{
    if (!is_named("pread")) return NEXT(pread)(fd, out, size, at);
    CALL(pread, fd, out, size, at);
}

/* The page cache has nothing of a disk whose reads are to fail. */
SHERD_API ssize_t preadv2(int fd, const struct iovec *parts, int count, off_t at, int flags)
{
    if (!is_named("pread")) return NEXT(preadv2)(fd, parts, count, at, flags);

    bool late = false;
    int error = flags & RWF_NOWAIT ? EAGAIN : failure("pread", &late);

    if (!error) return NEXT(preadv2)(fd, parts, count, at, flags);
    errno = error;
    return -1;
}

SHERD_API ssize_t pwrite(int fd, const void *data, size_t size, off_t at)
{
    CALL(pwrite, fd, data, size, at);
}

SHERD_API ssize_t pwrite64(int fd, const void *data, size_t size, off64_t at)
{
    CALL(pwrite64, fd, data, size, at);
}

SHERD_API ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t at)
{
    CALL(pwritev, fd, parts, count, at);
}

SHERD_API ssize_t writev(int fd, const struct iovec *parts, int count)
{
    if (!is_file(fd)) return NEXT(writev)(fd, parts, count);
    CALL(writev, fd, parts, count);
}

SHERD_API int fdatasync(int fd) { CALL(fdatasync, fd); }

SHERD_API int fsync(int fd)
{
    char text[FAULT_SIZE];

    if (!is_file(fd) && read_fault(text) && strstr(text, "files")) return NEXT(fsync)(fd);
    CALL(fsync, fd);
}

SHERD_API int ftruncate(int fd, off_t size) { CALL(ftruncate, fd, size); }
