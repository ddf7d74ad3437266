#include "server/store/lmdb/segments.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "coord/base/assert.h"

#define PREFIX "segment-"

enum {
    NAME_SIZE = sizeof(PREFIX) + 16,
    BLOCK_BYTES = 4096,
    STAT_BLOCK_BYTES = 512,
    ADVICE_BYTES = 128 << 10, /* of one call: Linux may ignore what is beyond */
    FIRST_CAPACITY = 32,
    FEW_READERS = 4, /* once the process uses a quarter of the descriptors that it may have */
};

/* Makes sure that an array has room for `needed` items. Returns the array, or NULL. */
static void *make_room(void *items, size_t *capacity, size_t needed, size_t item_size)
{
    size_t larger = MAX(2 * *capacity, MAX(needed, FIRST_CAPACITY));

    if (needed <= *capacity) return items;
    items = reallocarray(items, larger, item_size);
    if (items) *capacity = larger;
    return items;
}

/* Files */

static const char *name_of(uint64_t start, char out[NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, PREFIX "%016" PRIx64, start);
    return out;
}

/* Returns the address that a file's name gives, or 0 if the file is no segment. */
static uint64_t start_of(const char *name)
{
    char again[NAME_SIZE];
    uint64_t start = 0;

    if (strncmp(name, PREFIX, strlen(PREFIX)) != 0) return 0;
    start = strtoull(name + strlen(PREFIX), NULL, 16);
    return strcmp(name, name_of(start, again)) == 0 ? start : 0;
}

/* Closes the reader of one segment, or of all if `start` is 0. */
static void close_readers(struct sherd_segments *s, uint64_t start)
{
    for (unsigned i = 0; i < SHERD_SEGMENT_READERS; i++) {
        if (s->readers[i].start == 0 || (start != 0 && s->readers[i].start != start)) continue;
        close(s->readers[i].fd);
        s->readers[i].start = 0;
    }
}

/* Returns a descriptor, or a negative errno. */
static int open_file(struct sherd_segments *s, uint64_t start, int flags)
{
    char name[NAME_SIZE];
    int fd = -1;

    flags |= O_CLOEXEC | O_NONBLOCK; /* it might be a FIFO */
    fd = openat(s->folder->fd, name_of(start, name), flags, 0600);
    if (fd < 0 && (errno == EMFILE || errno == ENFILE)) {
        close_readers(s, 0);
        fd = openat(s->folder->fd, name, flags, 0600);
    }
    return fd < 0 ? -errno : fd;
}

static void set_disk_bytes(struct sherd_segments *s, struct sherd_segment *segment, uint64_t bytes)
{
    s->disk_bytes += bytes - segment->disk_bytes;
    segment->disk_bytes = bytes;
}

/* The rounding to blocks does not count, because no compaction would get rid of it. */
static uint64_t disk_bytes_of(const struct stat *file)
{
    return MIN((uint64_t)file->st_size, (uint64_t)file->st_blocks * STAT_BLOCK_BYTES);
}

/* Calls `visit` for each segment file in the folder `path`, which is relative to `at`. */
static int each_file(int at, const char *path,
                     int (*visit)(void *context, int folder, const char *name), void *context)
{
    int fd = openat(at, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), rc = 0;
    DIR *folder = fd < 0 ? NULL : fdopendir(fd);

    if (!folder) {
        rc = -errno;
        if (fd >= 0) close(fd);
        return rc;
    }
    while (rc == 0) {
        errno = 0;
        const struct dirent *entry = readdir(folder);
        if (!entry) {
            rc = -errno;
            break;
        }
        if (start_of(entry->d_name) != 0) rc = visit(context, fd, entry->d_name);
    }
    closedir(folder);
    return rc;
}

static int remove_file(void *context, int folder, const char *name)
{
    (void)context;
    return unlinkat(folder, name, 0) < 0 && errno != ENOENT ? -errno : 0;
}

int sherd_segments_remove_all(const char *directory)
{
    return each_file(AT_FDCWD, directory, remove_file, NULL);
}

/* The list */

void sherd_segments_init(struct sherd_segments *s, const struct sherd_lmdb_folder *folder)
{
    *s = (struct sherd_segments){.folder = folder, .writer = -1};
}

void sherd_segments_fini(struct sherd_segments *s)
{
    close_readers(s, 0);
    if (s->writer >= 0) close(s->writer);
    for (size_t i = 0; i < s->count; i++)
        free(s->list[i].shares);
    free(s->list);
    free(s->changes);
    sherd_segments_init(s, s->folder);
}

static int add(struct sherd_segments *s, struct sherd_segment segment)
{
    struct sherd_segment *list = make_room(s->list, &s->capacity, s->count + 1, sizeof(*list));

    if (!list) return -ENOMEM;
    s->list = list;
    s->list[s->count++] = segment;
    s->disk_bytes += segment.disk_bytes;
    return 0;
}

struct listing {
    struct sherd_segments *segments;
    uint64_t end;
};

/* A segment may have been copied here a moment ago, and the next commit relies on it. */
static int sync_file(struct sherd_segments *s, uint64_t start)
{
    int fd = open_file(s, start, O_RDONLY), rc = 0;

    if (fd < 0) return fd;
    if (fdatasync(fd) < 0) rc = -errno;
    close(fd);
    return rc;
}

static int list_file(void *context, int folder, const char *name)
{
    const struct listing *listing = context;
    struct sherd_segment segment = {.start = start_of(name)};
    struct stat file;

    if (segment.start >= listing->end) return remove_file(NULL, folder, name);
    if (fstatat(folder, name, &file, 0) < 0) return errno == ENOENT ? 0 : -errno;
    if (!S_ISREG(file.st_mode)) return 0;
    segment.size = MIN((uint64_t)file.st_size, listing->end - segment.start);
    segment.disk_bytes = disk_bytes_of(&file); /* a torn end is dead bytes like any other */
    int rc = sync_file(listing->segments, segment.start);

    return rc < 0 ? rc : add(listing->segments, segment);
}

static int compare_starts(const void *a, const void *b)
{
    uint64_t x = ((const struct sherd_segment *)a)->start;
    uint64_t y = ((const struct sherd_segment *)b)->start;

    return (x > y) - (x < y);
}

int sherd_segments_open(struct sherd_segments *s, uint64_t end)
{
    struct listing listing = {s, end};
    int rc = each_file(s->folder->fd, ".", list_file, &listing);

    if (rc == 0) rc = add(s, (struct sherd_segment){.start = end});
    if (rc < 0) return rc;
    qsort(s->list, s->count, sizeof(s->list[0]), compare_starts);
    for (size_t i = 0; i + 1 < s->count; i++)
        s->list[i].size = MIN(s->list[i].size, s->list[i + 1].start - s->list[i].start);
    return 0;
}

struct sherd_segment *sherd_segments_find(const struct sherd_segments *s, uint64_t address,
                                          uint64_t size)
{
    size_t low = 0, high = s->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (s->list[middle].start <= address)
            low = middle + 1;
        else
            high = middle;
    }
    if (low == 0 || address - s->list[low - 1].start + size > s->list[low - 1].size) return NULL;
    return &s->list[low - 1];
}

int sherd_segments_remove(struct sherd_segments *s, size_t index)
{
    struct sherd_segment *segment = &s->list[index];
    char name[NAME_SIZE];
    int rc = 0;

    SHERD_ASSERT(index + 1 < s->count && segment->live_bytes == 0);
    close_readers(s, segment->start);
    rc = remove_file(NULL, s->folder->fd, name_of(segment->start, name));
    if (rc < 0) return rc;
    s->disk_bytes -= segment->disk_bytes;
    free(segment->shares);
    memmove(segment, segment + 1, (--s->count - index) * sizeof(*segment));
    return 0;
}

/* Reading */

/* Returns a descriptor that is valid until the next call, or a negative errno. */
static int reader_of(struct sherd_segments *s, uint64_t start)
{
    unsigned slot = s->next_reader;
    int fd = -1;

    if (s->writer >= 0 && start == sherd_segments_last(s)->start) return s->writer;
    for (unsigned i = 0; i < SHERD_SEGMENT_READERS; i++)
        if (s->readers[i].start == start) return s->readers[i].fd;
    if (s->readers[slot].start != 0) close_readers(s, s->readers[slot].start);
    fd = open_file(s, start, O_RDONLY);
    if (fd < 0) return fd;
    posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
    s->readers[slot].start = start;
    s->readers[slot].fd = fd;
    s->next_reader =
        (slot + 1) % (fd < sysconf(_SC_OPEN_MAX) / 4 ? SHERD_SEGMENT_READERS : FEW_READERS);
    return fd;
}

static int read_error(int rc)
{
    if (rc == -EMFILE || rc == -ENFILE || rc == -ENOMEM) return -ENOMEM;
    return rc == -ENOENT ? rc : -EIO;
}

int sherd_segments_read(struct sherd_segments *s, uint64_t address, const struct iovec *parts,
                        int count)
{
    const struct sherd_segment *segment = NULL;
    struct stat file;
    size_t size = 0;
    ssize_t got = 0;
    int fd = -1;

    for (int i = 0; i < count; i++)
        size += parts[i].iov_len;
    segment = sherd_segments_find(s, address, size);
    fd = segment ? reader_of(s, segment->start) : -ENOENT;
    if (fd < 0) return read_error(fd);
    address -= segment->start;
    got = preadv(fd, parts, count, (off_t)address);
    if (got < 0) return read_error(-errno);
    if ((size_t)got == size) return 0;
    /* A read also ends early at a bad sector. */
    return fstat(fd, &file) == 0 && (uint64_t)file.st_size < address + size ? -ENOENT : -EIO;
}

void sherd_segments_prefetch(struct sherd_segments *s, uint64_t address, uint64_t size)
{
    const struct sherd_segment *segment = sherd_segments_find(s, address, size);
    int fd = segment ? reader_of(s, segment->start) : -1;

    for (uint64_t at = 0; fd >= 0 && at < size; at += ADVICE_BYTES)
        posix_fadvise(fd, (off_t)(address - segment->start + at),
                      (off_t)MIN(size - at, ADVICE_BYTES), POSIX_FADV_WILLNEED);
}

/* Writing */

int sherd_segments_write(struct sherd_segments *s, uint64_t address, struct sherd_bytes bytes)
{
    struct sherd_segment *segment = sherd_segments_last(s);
    uint64_t offset = address - segment->start;

    if (bytes.size == 0) return 0;
    if (s->writer < 0) {
        int fd = open_file(s, segment->start, O_RDWR | O_CREAT | O_TRUNC);
        if (fd < 0) return fd;
        posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
        s->writer = fd;
        s->is_named = false;
    }
    s->is_unsynced = true;
    for (size_t done = 0; done < bytes.size;) {
        ssize_t written = pwrite(s->writer, (const uint8_t *)bytes.data + done, bytes.size - done,
                                 (off_t)(offset + done));
        if (written <= 0) return written < 0 ? -errno : -ENOSPC;
        done += (size_t)written;
    }
    set_disk_bytes(s, segment, offset + bytes.size);
    return 0;
}

int sherd_segments_sync(struct sherd_segments *s)
{
    if (!s->is_unsynced) return 0;
    if (fdatasync(s->writer) < 0) return -errno;
    if (!s->is_named && fsync(s->folder->fd) < 0) return -errno;
    s->is_named = true;
    s->is_unsynced = false;
    return 0;
}

void sherd_segments_truncate(struct sherd_segments *s, uint64_t address)
{
    struct sherd_segment *segment = sherd_segments_last(s);

    if (s->writer >= 0 && ftruncate(s->writer, (off_t)(address - segment->start)) == 0)
        set_disk_bytes(s, segment, address - segment->start);
}

int sherd_segments_begin_next(struct sherd_segments *s)
{
    const struct sherd_segment *last = sherd_segments_last(s);
    int rc = 0;

    SHERD_ASSERT(last->size > 0 && !s->is_unsynced);
    rc = add(s, (struct sherd_segment){.start = last->start + last->size});
    if (rc < 0) return rc;
    close(s->writer);
    s->writer = -1;
    return 0;
}

void sherd_segments_punch(struct sherd_segments *s, uint64_t address, uint64_t size)
{
    struct sherd_segment *segment = sherd_segments_find(s, address, size);
    struct stat file;

    if (!segment || segment->live_bytes == 0) return; /* it is about to be removed */
    uint64_t offset = address - segment->start, begin = roundup(offset, (uint64_t)BLOCK_BYTES);
    uint64_t end = (offset + size) / BLOCK_BYTES * BLOCK_BYTES;
    int fd = begin < end ? open_file(s, segment->start, O_WRONLY) : -1;

    if (fd < 0) return;
    if (fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)begin,
                  (off_t)(end - begin)) == 0 &&
        fstat(fd, &file) == 0)
        set_disk_bytes(s, segment, disk_bytes_of(&file));
    close(fd);
}

/* Counting */

/* Returns the index at which a partition's share is, or would be. */
static uint32_t seek_share(const struct sherd_segment *segment, uint16_t partition)
{
    uint32_t low = 0, high = segment->share_count;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (segment->shares[middle].partition < partition)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct sherd_segment_share *find_share(const struct sherd_segment *segment,
                                              uint16_t partition)
{
    uint32_t at = seek_share(segment, partition);

    if (at == segment->share_count || segment->shares[at].partition != partition) return NULL;
    return &segment->shares[at];
}

static int make_share(struct sherd_segment *segment, uint16_t partition)
{
    uint32_t at = seek_share(segment, partition), count = segment->share_count;
    size_t capacity = segment->share_capacity;
    struct sherd_segment_share *shares = NULL;

    if (at < count && segment->shares[at].partition == partition) return 0;
    shares = make_room(segment->shares, &capacity, count + 1, sizeof(*shares));
    if (!shares) return -ENOMEM;
    memmove(shares + at + 1, shares + at, (count - at) * sizeof(*shares));
    shares[at] = (struct sherd_segment_share){.partition = partition};
    segment->shares = shares;
    segment->share_capacity = (uint32_t)capacity;
    segment->share_count++;
    return 0;
}

static void add_live(struct sherd_segments *s, struct sherd_segment *segment,
                     struct sherd_segment_share *share, int64_t bytes)
{
    share->bytes += (uint32_t)bytes;
    segment->live_bytes += (uint64_t)bytes;
    s->live_bytes += (uint64_t)bytes;
    if (bytes < 0) s->died_bytes += (uint64_t)-bytes;
}

int sherd_segments_count(struct sherd_segments *s, struct sherd_segment_change change)
{
    struct sherd_segment *segment =
        sherd_segments_find(s, change.address, (uint64_t)abs(change.bytes));
    int rc = segment ? make_share(segment, change.partition) : -ENOENT;

    if (rc == 0) add_live(s, segment, find_share(segment, change.partition), change.bytes);
    return rc;
}

int sherd_segments_reserve(struct sherd_segments *s, uint16_t partition)
{
    struct sherd_segment_change *changes = make_room(
        s->changes, &s->change_capacity, s->change_count + SHERD_ENTRIES_MAX + 1, sizeof(*changes));

    if (!changes) return -ENOMEM;
    s->changes = changes;
    return make_share(sherd_segments_last(s), partition);
}

void sherd_segments_note(struct sherd_segments *s, struct sherd_segment_change change)
{
    SHERD_ASSERT(s->change_count < s->change_capacity);
    s->changes[s->change_count++] = change;
}

void sherd_segments_note_drop(struct sherd_segments *s, uint16_t partition)
{
    size_t kept = 0;

    for (size_t i = 0; i < s->change_count; i++)
        if (s->changes[i].partition != partition) s->changes[kept++] = s->changes[i];
    s->change_count = kept;
    s->dropped[partition] = s->has_dropped = true;
}

static void count_drops(struct sherd_segments *s, struct sherd_segment *segment)
{
    for (uint32_t i = 0; i < segment->share_count; i++) {
        struct sherd_segment_share *share = &segment->shares[i];
        if (s->dropped[share->partition]) add_live(s, segment, share, -(int64_t)share->bytes);
    }
}

void sherd_segments_keep(struct sherd_segments *s)
{
    for (size_t i = 0; s->has_dropped && i < s->count; i++)
        count_drops(s, &s->list[i]);
    /* The shares exist already. Bytes that no segment has were not counted at the start either. */
    for (size_t i = 0; i < s->change_count; i++)
        sherd_segments_count(s, s->changes[i]);
    sherd_segments_undo(s);
}

void sherd_segments_undo(struct sherd_segments *s)
{
    if (s->has_dropped) memset(s->dropped, 0, sizeof(s->dropped));
    s->has_dropped = false;
    s->change_count = 0;
}
