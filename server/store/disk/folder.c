#include "server/store/disk/folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sherd/ecc.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "coord/base/bytes.h"
#include "coord/wire/location.h"
#include "server/common/directory.h"
#include "server/store/store.h"

#define DATA     "data"
#define NEW      "new"
#define IDENTITY "identity"
#define UNCLEAN  "unclean"
#define HEADROOM "headroom"
#define SEGMENT  SHERD_SEGMENT_PREFIX

enum {
    FORMAT = 8,
    MARK_BYTES = 64,
    NAME_BYTES_MAX = 48,
    SPARED_BYTES = 3 << 20, /* the last of a disk, which a keeper may need */
};

/* It is LMDB's, so earlier releases take the file for a later version of LMDB and leave the store
 * alone. */
static constexpr uint32_t MAGIC = 0xbeefc0de;

int sherd_disk_write_at(int fd, struct sherd_bytes bytes, uint64_t offset)
{
    for (size_t done = 0; done < bytes.size;) {
        ssize_t n = pwrite(fd, (const uint8_t *)bytes.data + done, bytes.size - done,
                           (off_t)(offset + done));

        if (n < 0) return errno == EDQUOT ? -ENOSPC : -errno;
        done += (size_t)n;
    }
    return 0;
}

int sherd_disk_read_at(int fd, void *out, size_t size, uint64_t offset)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = pread(fd, (uint8_t *)out + done, size - done, (off_t)(offset + done));

        if (n <= 0) return n == 0 ? -ENOENT : -errno;
        done += (size_t)n;
    }
    return 0;
}

static int open_file(const struct sherd_disk_folder *f, const char *name, int flags)
{
    int fd = openat(f->fd, name, flags | O_CLOEXEC | O_NONBLOCK, 0600); /* it might be a FIFO */

    return fd < 0 ? -errno : fd;
}

static int remove_file(int folder, const char *name)
{
    return unlinkat(folder, name, 0) < 0 && errno != ENOENT ? -errno : 0;
}

static int sync_names(const struct sherd_disk_folder *f) { return fsync(f->fd) < 0 ? -errno : 0; }

/* A small file, which is durable when this returns 0. */
static int write_file(const struct sherd_disk_folder *f, const char *name, struct sherd_bytes bytes)
{
    int fd = open_file(f, name, O_WRONLY | O_CREAT | O_TRUNC);

    if (fd < 0) return fd;

    int rc = sherd_disk_write_at(fd, bytes, 0);

    if (rc == 0 && fsync(fd) < 0) rc = -errno;
    close(fd);
    return rc < 0 ? rc : sync_names(f);
}

static int each_name(const struct sherd_disk_folder *f, const char *directory,
                     int (*each)(void *context, int folder, const char *name), void *context)
{
    int fd = open_file(f, directory, O_RDONLY | O_DIRECTORY), rc = 0;

    if (fd < 0) return fd;

    DIR *folder = fdopendir(fd);

    if (!folder) {
        close(fd);
        return -ENOMEM;
    }
    while (rc == 0) {
        errno = 0;

        const struct dirent *entry = readdir(folder);

        if (!entry) {
            rc = -errno;
            break;
        }
        if (entry->d_name[0] != '.') rc = each(context, fd, entry->d_name);
    }
    closedir(folder);
    return rc;
}

int sherd_disk_folder_open(struct sherd_disk_folder *f, const char *directory)
{
    *f = (struct sherd_disk_folder){.lock = -1, .fd = -1};
    if (strlen(directory) + NAME_BYTES_MAX >= SHERD_DISK_PATH_BYTES_MAX) return -ENAMETOOLONG;

    int rc = sherd_directory_make(directory);

    if (rc < 0) return rc;
    f->path = strdup(directory);
    if (!f->path) return -ENOMEM;
    f->real_path = realpath(directory, nullptr);
    if (!f->real_path) return -errno;
    f->lock = sherd_directory_lock(directory);
    if (f->lock < 0) return f->lock;
    f->fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return f->fd < 0 ? -errno : 0;
}

void sherd_disk_folder_close(struct sherd_disk_folder *f)
{
    if (f->fd >= 0) close(f->fd);
    if (f->lock >= 0) close(f->lock);
    free(f->path);
    free(f->real_path);
}

const char *sherd_disk_folder_path(const struct sherd_disk_folder *f, const char *name,
                                   char out[SHERD_DISK_PATH_BYTES_MAX])
{
    (void)snprintf(out, SHERD_DISK_PATH_BYTES_MAX, "%s/%s", f->path, name);
    return out;
}

/* ---- what kind of store it is ---- */

int sherd_disk_folder_open_data(const struct sherd_disk_folder *f)
{
    int fd = open_file(f, DATA, O_RDONLY);
    struct stat status;

    if (fd < 0) return fd;

    int rc = fstat(fd, &status) < 0 ? -errno : 0;

    if (rc == 0 && S_ISREG(status.st_mode)) return fd;
    close(fd);
    return rc < 0 ? rc : -EUCLEAN;
}

static void make_mark(uint32_t format, uint64_t identity, uint8_t out[MARK_BYTES])
{
    memset(out, 0, MARK_BYTES);
    sherd_bytes_put_u64(sherd_bytes_put_u32(sherd_bytes_put_u32(out, MAGIC), format), identity);
    sherd_bytes_put_u32(out + MARK_BYTES - 4, sherd_crc32c(out, MARK_BYTES - 4));
}

/* Reads the beginning of a file, and closes it. The file is synced because it may have been copied
 * here a moment ago, and without it all that is written later is worthless. */
static int read_and_sync(int fd, void *out, size_t size)
{
    if (fd < 0) return fd;

    int rc = sherd_disk_read_at(fd, out, size, 0);

    if (rc == 0 && fsync(fd) < 0) rc = -errno;
    close(fd);
    return rc;
}

int sherd_disk_folder_inspect(struct sherd_disk_folder *f, enum sherd_disk_content *out)
{
    uint8_t mark[MARK_BYTES] = {}, intact[MARK_BYTES];
    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){mark + 4, MARK_BYTES - 4});
    int fd = sherd_disk_folder_open_data(f);

    *out = SHERD_DISK_EMPTY;
    if (fd == -ENOENT) return 0;

    int rc = read_and_sync(fd, mark, sizeof(mark));

    if (rc < 0) return rc == -ENOENT ? -EUCLEAN : rc;

    uint32_t format = sherd_bytes_take_u32(&in);
    uint64_t identity = sherd_bytes_take_u64(&in);

    make_mark(format, identity, intact);
    *out = memcmp(mark, intact, MARK_BYTES) == 0 ? SHERD_DISK_CURRENT : SHERD_DISK_UNKNOWN;
    if (*out == SHERD_DISK_CURRENT && format != FORMAT) return -EPROTONOSUPPORT;
    if (faccessat(f->fd, UNCLEAN, F_OK, 0) == 0) return -EOWNERDEAD;
    rc = read_and_sync(open_file(f, IDENTITY, O_RDONLY), &f->identity, sizeof(f->identity));
    if (rc < 0) return rc == -ENOENT ? -EIDRM : rc;
    return *out == SHERD_DISK_CURRENT && identity != f->identity ? -EUCLEAN : 0;
}

int sherd_disk_folder_make_identity(struct sherd_disk_folder *f)
{
    int rc = remove_file(f->fd, UNCLEAN); /* of a store whose removal was cut short */

    if (rc < 0) return rc;
    if (getentropy(&f->identity, sizeof(f->identity)) < 0) return -errno;
    return write_file(f, IDENTITY, (struct sherd_bytes){&f->identity, sizeof(f->identity)});
}

int sherd_disk_folder_mark_current(const struct sherd_disk_folder *f)
{
    uint8_t mark[MARK_BYTES];

    make_mark(FORMAT, f->identity, mark);

    int rc = write_file(f, NEW, (struct sherd_bytes){mark, sizeof(mark)});

    if (rc < 0) return rc;
    return renameat(f->fd, NEW, f->fd, DATA) < 0 ? -errno : sync_names(f);
}

int sherd_disk_folder_mark_unclean(const struct sherd_disk_folder *f)
{
    int rc = write_file(f, UNCLEAN, (struct sherd_bytes){"", 0});

    if (rc < 0) remove_file(f->fd, UNCLEAN); /* it may be there, and nobody would take it away */
    return rc;
}

void sherd_disk_folder_mark_clean(const struct sherd_disk_folder *f)
{
    if (unlinkat(f->fd, UNCLEAN, 0) == 0) sync_names(f);
}

/* ---- segments ---- */

static const char *name_of(uint64_t start, char out[NAME_BYTES_MAX])
{
    (void)snprintf(out, NAME_BYTES_MAX, SEGMENT "%016" PRIx64, start);
    return out;
}

int sherd_disk_folder_open_segment(const struct sherd_disk_folder *f, uint64_t start, int flags)
{
    char name[NAME_BYTES_MAX];

    return open_file(f, name_of(start, name), flags);
}

int sherd_disk_folder_locate(const struct sherd_disk_folder *f, uint64_t start, uint64_t offset,
                             zmq_msg_t *out)
{
    char name[NAME_BYTES_MAX];
    size_t size = strlen(f->real_path) + 1 + strlen(name_of(start, name)) + 1;

    if (zmq_msg_init_size(out, sizeof(offset) + size) < 0) return -ENOMEM;
    (void)snprintf((char *)sherd_bytes_put_u64(zmq_msg_data(out), offset), size, "%s/%s",
                   f->real_path, name);
    return 0;
}

int sherd_disk_folder_remove_segment(const struct sherd_disk_folder *f, uint64_t start)
{
    char name[NAME_BYTES_MAX];

    return remove_file(f->fd, name_of(start, name));
}

struct listing {
    int (*each)(void *context, uint64_t start, uint64_t size);
    void *context;
};

static int list_if_segment(void *context, int folder, const char *name)
{
    const struct listing *l = context;
    char own[NAME_BYTES_MAX];
    struct stat status;

    if (strncmp(name, SEGMENT, strlen(SEGMENT)) != 0) return 0;

    uint64_t start = strtoull(name + strlen(SEGMENT), nullptr, 16);

    if (strcmp(name, name_of(start, own)) != 0) return 0;
    if (fstatat(folder, name, &status, 0) < 0) return -errno;
    return S_ISREG(status.st_mode) ? l->each(l->context, start, (uint64_t)status.st_size) : 0;
}

int sherd_disk_folder_list_segments(const struct sherd_disk_folder *f,
                                    int (*each)(void *context, uint64_t start, uint64_t size),
                                    void *context)
{
    return each_name(f, ".", list_if_segment, &(struct listing){each, context});
}

static int remove_listed(void *context, uint64_t start, uint64_t)
{
    return sherd_disk_folder_remove_segment(*(const struct sherd_disk_folder **)context, start);
}

int sherd_disk_folder_remove_segments(const struct sherd_disk_folder *f)
{
    return sherd_disk_folder_list_segments(f, remove_listed, &f);
}

/* ---- the headroom ---- */

static uint64_t size_of(int fd)
{
    struct stat status;

    return fstat(fd, &status) == 0 ? (uint64_t)status.st_size : 0;
}

uint64_t sherd_disk_folder_keep_headroom(const struct sherd_disk_folder *f, uint64_t bytes)
{
    int fd = open_file(f, HEADROOM, O_WRONLY | O_CREAT);
    struct statvfs system;

    if (fd < 0) return 0;

    uint64_t held = size_of(fd);

    if (held > bytes && ftruncate(fd, (off_t)bytes) == 0) held = bytes;
    if (held < bytes && fstatvfs(fd, &system) == 0 &&
        (uint64_t)system.f_bavail * system.f_frsize >= bytes - held + SPARED_BYTES &&
        fallocate(fd, 0, 0, (off_t)bytes) == 0)
        held = bytes;
    close(fd);
    return held;
}

bool sherd_disk_folder_use_headroom(const struct sherd_disk_folder *f, uint64_t bytes)
{
    int fd = open_file(f, HEADROOM, O_WRONLY);

    if (fd < 0) return false;

    uint64_t held = size_of(fd);
    /* ext4 gives blocks to others only once their release is in its journal. */
    bool has_given =
        held > 0 && ftruncate(fd, (off_t)(held - MIN(bytes, held))) == 0 && fsync(fd) == 0;

    close(fd);
    return has_given;
}

/* ---- directories ---- */

static int sync_named(void *, int folder, const char *name)
{
    int fd = openat(folder, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    if (fd < 0) return -errno;

    int rc = fsync(fd) < 0 ? -errno : 0;

    close(fd);
    return rc;
}

int sherd_disk_folder_sync_tree(const struct sherd_disk_folder *f, const char *name)
{
    int rc = each_name(f, name, sync_named, nullptr);

    return rc < 0 ? rc : sync_named(nullptr, f->fd, name);
}

static int remove_named(void *, int folder, const char *name) { return remove_file(folder, name); }

int sherd_disk_folder_remove_tree(const struct sherd_disk_folder *f, const char *name)
{
    int rc = each_name(f, name, remove_named, nullptr);

    if (rc < 0) return rc == -ENOENT ? 0 : rc;
    return unlinkat(f->fd, name, AT_REMOVEDIR) < 0 ? -errno : 0;
}

int sherd_store_disk_remove(const char *directory)
{
    static const char *const trees[] = {"index", "index.new", "index.old"};
    static const char *const files[] = {NEW, HEADROOM, UNCLEAN, IDENTITY, "lock"};
    struct sherd_disk_folder f;

    if (access(directory, F_OK) < 0 && errno == ENOENT) return 0;

    int rc = sherd_disk_folder_open(&f, directory);

    /* The store must not outlast the file `unclean` that condemns it. */
    if (rc == 0) rc = remove_file(f.fd, DATA);
    if (rc == 0) rc = sync_names(&f);
    if (rc == 0) rc = sherd_disk_folder_remove_segments(&f);
    for (size_t i = 0; rc == 0 && i < sizeof(trees) / sizeof(*trees); i++)
        rc = sherd_disk_folder_remove_tree(&f, trees[i]);
    for (size_t i = 0; rc == 0 && i < sizeof(files) / sizeof(*files); i++)
        rc = remove_file(f.fd, files[i]);
    sherd_disk_folder_close(&f);
    /* What else is in there is not ours. */
    if (rc == 0 && rmdir(directory) < 0 && errno != ENOTEMPTY && errno != EEXIST) rc = -errno;
    return rc;
}
