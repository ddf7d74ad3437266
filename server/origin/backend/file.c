/* file.c - a folder as an origin. A key is a relative path.
 *
 * Every call walks down from the root, one name at a time, and follows no symbolic link. A value
 * replaces a file by a rename, and is on the disk before the call ends. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/base/write_all.h"
#include "server/origin/backend/driver.h"
#include "server/origin/backend/permissions.h"

#define TEMPORARY ".sherd-tmp-"

enum { PIECE_BYTES = 256 << 10 };

struct folder {
    const char *path;
    uint8_t piece[PIECE_BYTES];
};

/* Where a key's file is, or would be. */
struct place {
    int parent;       /* -1: a folder on the way is missing */
    const char *name; /* in the parent */
    mode_t mode;      /* 0: nothing has this name */
};

static const char *check_name(struct sherd_bytes name)
{
    const char *fault = sherd_driver_check_path(name);

    for (const char *part = name.data; !fault && *part != '\0';) {
        size_t size = strcspn(part, "/");

        if (size > NAME_MAX) return "the origin needs a key whose parts have up to 255 bytes";
        if (strncasecmp(part, TEMPORARY, strlen(TEMPORARY)) == 0)
            return "names that begin with " TEMPORARY " are reserved at the origin";
        part += size + (part[size] == '/');
    }
    return fault;
}

static void *open_folder(const struct sherd_driver_target *target)
{
    struct folder *folder = malloc(sizeof(*folder));

    if (folder) folder->path = target->folder;
    return folder;
}

static bool fail(struct sherd_driver_call *call, const char *what, int error)
{
    bool is_refused = error == EACCES || error == EPERM || error == EFBIG || error == EINVAL ||
                      error == EILSEQ || error == ENAMETOOLONG;

    return sherd_driver_end(call, is_refused ? SHERD_BACKEND_REFUSED : SHERD_BACKEND_FAILED,
                            "cannot %s at the origin: %s", what, strerror(error));
}

static bool refuse(struct sherd_driver_call *call, const char *why)
{
    return sherd_driver_end(call, SHERD_BACKEND_REFUSED, "at the origin, %s", why);
}

static int sync_folder(int folder)
{
    int fd = openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd >= 0 && fsync(fd) == 0 ? 0 : -errno;

    if (fd >= 0) close(fd);
    return rc;
}

static int make_folder(int parent, const char *name)
{
    if (mkdirat(parent, name, 0700) != 0) return errno == EEXIST ? sync_folder(parent) : -errno;

    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0) return -errno;

    int rc = sherd_origin_permissions_inherit(fd, parent);

    close(fd);
    return rc < 0 ? rc : sync_folder(parent);
}

/* Returns the folder `name` in `parent`, or a negative errno: -ELOOP for a symbolic link. */
static int enter(int parent, const char *name, bool creates)
{
    const int flags = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    int fd = openat(parent, name, flags);
    struct stat status;

    if (fd < 0 && errno == ENOENT && creates) {
        int rc = make_folder(parent, name);

        if (rc < 0) return rc;
        fd = openat(parent, name, flags);
    }
    if (fd >= 0) return fd;
    if (errno != ENOTDIR) return -errno;
    return fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) == 0 && S_ISLNK(status.st_mode)
               ? -ELOOP
               : -ENOTDIR;
}

/* Enters each folder that begins before `end`. It takes `fd` over, and returns as enter() does. */
static int walk(int fd, const char *path, const char *end, bool creates)
{
    while (fd >= 0 && path < end) {
        size_t size = strcspn(path, "/");
        char name[NAME_MAX + 1];
        int parent = fd;

        (void)snprintf(name, sizeof(name), "%.*s", (int)size, path);
        fd = enter(parent, name, creates);
        close(parent);
        path += size + (path[size] == '/');
    }
    return fd;
}

static bool look(struct sherd_driver_call *call, struct place *place)
{
    struct stat status;

    if (fstatat(place->parent, place->name, &status, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT || fail(call, "look for the file", errno);
    place->mode = status.st_mode;
    return S_ISREG(place->mode) || S_ISDIR(place->mode) ||
           refuse(call, "the key names a symbolic link or a special file");
}

/* The caller closes place->parent, also after a failure. */
static bool find(const struct folder *folder, struct sherd_driver_call *call, bool creates,
                 struct place *place)
{
    const char *key = (const char *)call->name.data + call->name.size - call->key.size;
    const char *slash = strrchr(key, '/');
    int fd = open("/", O_PATH | O_DIRECTORY | O_CLOEXEC);

    *place = (struct place){.parent = -1, .name = slash ? slash + 1 : key};
    fd = walk(fd < 0 ? -errno : fd, folder->path + 1, strchr(folder->path, '\0'), false);
    if (fd < 0) return fail(call, "open the folder", -fd);
    fd = walk(fd, key, place->name, creates);
    if (fd == -ELOOP) return refuse(call, "the key leads through a symbolic link");
    if (!creates && (fd == -ENOENT || fd == -ENOTDIR)) return true;
    if (fd == -ENOTDIR) return refuse(call, "a file is where the key needs a folder");
    if (fd < 0) return fail(call, "open a folder", -fd);
    place->parent = fd;
    return look(call, place);
}

static void read_file(struct folder *folder, struct sherd_driver_call *call,
                      const struct place *place)
{
    int fd = openat(place->parent, place->name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0) {
        if (errno == ENOENT)
            call->result.status = SHERD_BACKEND_ABSENT;
        else
            fail(call, "open the file", errno);
        return;
    }

    struct stat status;

    if (fstat(fd, &status) == 0) call->sink.labels->size = (uint64_t)status.st_size;
    while (sherd_driver_has_time(call)) {
        ssize_t size = read(fd, folder->piece, sizeof(folder->piece));

        if (size < 0 && errno == EINTR) continue;
        if (size < 0) fail(call, "read the file", errno);
        if (size <= 0 || !sherd_driver_deliver(call, folder->piece, (size_t)size)) break;
    }
    close(fd);
}

static void get(void *state, struct sherd_driver_call *call)
{
    struct place place;

    if (find(state, call, false, &place)) {
        if (S_ISREG(place.mode))
            read_file(state, call, &place);
        else
            call->result.status = SHERD_BACKEND_ABSENT;
    }
    if (place.parent >= 0) close(place.parent);
}

static bool fill(struct folder *folder, struct sherd_driver_call *call, int fd)
{
    for (uint64_t left = call->source.size; left > 0;) {
        size_t size = left < PIECE_BYTES ? (size_t)left : PIECE_BYTES;

        if (!sherd_driver_has_time(call) || !sherd_driver_take(call, folder->piece, size))
            return false;

        int rc = sherd_write_all(fd, folder->piece, size);

        if (rc < 0) return fail(call, "write the file", -rc);
        left -= size;
    }
    return fsync(fd) == 0 || fail(call, "write the file", errno);
}

static bool commit(struct sherd_driver_call *call, const struct place *place)
{
    int rc = sync_folder(place->parent);

    call->result.is_uncertain = true;
    return rc == 0 || fail(call, "flush the folder", -rc);
}

static bool set_permissions(struct sherd_driver_call *call, const struct place *place, int fd)
{
    int rc = sherd_origin_permissions_keep(fd, place->parent, place->name);

    if (rc == -EPERM)
        return refuse(call, "the server cannot keep the file's owner or group, who could then "
                            "not read it");
    return rc == 0 || fail(call, "set the file's permissions", -rc);
}

static bool write_file(struct folder *folder, struct sherd_driver_call *call,
                       const struct place *place)
{
    char temporary[sizeof(TEMPORARY) + 16];
    uint64_t number = 0;

    if (S_ISDIR(place->mode)) return refuse(call, "the key names a folder");
    if (getrandom(&number, sizeof(number), 0) < 0) return fail(call, "name a file", errno);
    (void)snprintf(temporary, sizeof(temporary), TEMPORARY "%016" PRIx64, number);

    /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): find() has opened the parent. */
    int fd = openat(place->parent, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (fd < 0) return fail(call, "create a file", errno);

    bool is_done = set_permissions(call, place, fd) && fill(folder, call, fd) &&
                   sherd_driver_has_time(call) &&
                   (renameat(place->parent, temporary, place->parent, place->name) == 0 ||
                    fail(call, "replace the file", errno));

    close(fd);
    if (!is_done) unlinkat(place->parent, temporary, 0);
    return is_done && commit(call, place);
}

static void put(void *state, struct sherd_driver_call *call)
{
    struct place place;

    if (find(state, call, true, &place)) write_file(state, call, &place);
    if (place.parent >= 0) close(place.parent);
}

static void remove_file(void *state, struct sherd_driver_call *call)
{
    struct place place;

    if (find(state, call, false, &place) && S_ISREG(place.mode) && sherd_driver_has_time(call)) {
        if (unlinkat(place.parent, place.name, 0) == 0 || errno == ENOENT)
            commit(call, &place);
        else
            fail(call, "remove the file", errno);
    }
    if (place.parent >= 0) close(place.parent);
}

const struct sherd_driver sherd_driver_file = {
    .value_bytes_max = INT64_MAX,
    .check_name = check_name,
    .open = open_folder,
    .close = free,
    .get = get,
    .put = put,
    .remove = remove_file,
};
