#include "tests/unit/server/store/disk/power.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "coord/base/assert.h"
#include "tests/support/folder.h"
#include "tests/support/random.h"
#include "tests/unit/server/store/disk/fixture.h"

enum { INODES_MAX = 4096, SECTOR_BYTES = 4096 };

struct name {
    ino_t inode;
    bool is_directory;
    char text[48];
};

/* What is durable of a file, or of a directory as an array of names. */
struct inode {
    ino_t number;
    struct sherd_disk_buffer bytes;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static bool (*checker)(const char *folder);
static struct inode inodes[INODES_MAX];
static size_t inode_count;
static ino_t root;
static unsigned syncs, failures;
static uint64_t random_state = 1;

static struct inode *inode_of(ino_t number)
{
    for (size_t i = 0; i < inode_count; i++)
        if (inodes[i].number == number) return &inodes[i];
    SHERD_ASSERT(inode_count < INODES_MAX);
    inodes[inode_count] = (struct inode){.number = number};
    return &inodes[inode_count++];
}

static void append(struct sherd_disk_buffer *b, const void *data, size_t size)
{
    SHERD_ASSERT(sherd_disk_buffer_reserve(b, size) == 0);
    memcpy(b->data + b->size, data, size);
    b->size += size;
}

static void read_file(const char *path, struct sherd_disk_buffer *out)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    uint8_t part[1 << 16];

    out->size = 0;
    /* NOLINTNEXTLINE(clang-analyzer-unix.BlockInCriticalSection): other syncs must wait for this */
    for (ssize_t n; fd >= 0 && (n = read(fd, part, sizeof(part))) > 0;)
        append(out, part, (size_t)n);
    if (fd >= 0) close(fd);
}

static void make_durable(const char *path, bool with_children)
{
    struct stat status;

    if (stat(path, &status) < 0) return;

    struct sherd_disk_buffer *bytes = &inode_of(status.st_ino)->bytes;
    DIR *folder = opendir(path);

    if (!folder) {
        read_file(path, bytes);
        return;
    }
    bytes->size = 0;
    for (const struct dirent *e; (e = readdir(folder)) != nullptr;) {
        struct name name = {e->d_ino, e->d_type == DT_DIR, ""};
        char child[2 * PATH_SIZE];

        if (e->d_name[0] == '.' || strcmp(e->d_name, "headroom") == 0) continue;
        memccpy(name.text, e->d_name, '\0', sizeof(name.text) - 1);
        append(bytes, &name, sizeof(name));
        (void)snprintf(child, sizeof(child), "%s/%s", path, name.text);
        if (with_children) make_durable(child, true);
    }
    closedir(folder);
}

/* Of the sectors of a segment that differ from the durable ones, some have reached the disk. */
static void write_some_more(int fd, const char *path, const struct sherd_disk_buffer *durable)
{
    struct sherd_disk_buffer now = {};

    read_file(path, &now);
    for (size_t at = 0; at < now.size; at += SECTOR_BYTES) {
        const struct sherd_bytes sector = {now.data + at, MIN(SECTOR_BYTES, now.size - at)};

        if (at + sector.size <= durable->size &&
            memcmp(durable->data + at, sector.data, sector.size) == 0)
            continue;
        if (random_next(&random_state) % 8 != 0)
            SHERD_ASSERT(sherd_disk_write_at(fd, sector, at) == 0);
    }
    sherd_disk_buffer_fini(&now);
}

static void write_image(ino_t directory, const char *live, const char *image, bool has_more)
{
    const struct sherd_disk_buffer *names = &inode_of(directory)->bytes;

    SHERD_ASSERT(mkdir(image, 0700) == 0);
    for (size_t i = 0; i < names->size / sizeof(struct name); i++) {
        const struct name *name = (const struct name *)names->data + i;
        char from[2 * PATH_SIZE], to[2 * PATH_SIZE];

        (void)snprintf(from, sizeof(from), "%s/%s", live, name->text);
        (void)snprintf(to, sizeof(to), "%s/%s", image, name->text);
        if (has_more && access(from, F_OK) < 0) continue; /* its removal has reached the disk */
        if (name->is_directory) {
            write_image(name->inode, from, to, has_more);
            continue;
        }

        const struct sherd_disk_buffer *durable = &inode_of(name->inode)->bytes;
        int fd = open(to, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

        SHERD_ASSERT(sherd_disk_write_at(fd, sherd_disk_buffer_view(durable), 0) == 0);
        if (has_more && strstr(name->text, "segment-")) write_some_more(fd, from, durable);
        close(fd);
    }
}

static void cut_power(void)
{
    char image[PATH_SIZE];

    (void)snprintf(image, sizeof(image), "%s/image", f.parent);
    for (unsigned has_more = 0; has_more < 2; has_more++) {
        write_image(root, f.directory, image, has_more);
        if (!checker(image) && failures++ == 0)
            (void)fprintf(stderr, "a cut before sync %u has failed (more: %u)\n", syncs, has_more);
        folder_remove(image);
    }
    syncs++;
}

/* The files are in memory, so no real sync is needed. */
static int on_sync(int fd)
{
    char link[32], path[PATH_SIZE] = "";

    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    if (readlink(link, path, sizeof(path) - 1) < 0 ||
        strncmp(path, f.directory, strlen(f.directory)) != 0)
        return 0;
    pthread_mutex_lock(&lock);
    if (checker) {
        cut_power();
        make_durable(link, false);
    }
    pthread_mutex_unlock(&lock);
    return 0;
}

SHERD_API int fsync(int fd) { return on_sync(fd); }

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): the C library's differs */
SHERD_API int fdatasync(int fd) { return on_sync(fd); }

void power_begin(bool (*check)(const char *folder))
{
    struct stat status;

    mkdir(f.directory, 0700);
    assert_int_equal(stat(f.directory, &status), 0);
    root = status.st_ino;
    syncs = failures = 0;
    make_durable(f.directory, true);
    checker = check;
}

unsigned power_end(void)
{
    pthread_mutex_lock(&lock);
    cut_power();
    checker = nullptr;
    while (inode_count > 0)
        sherd_disk_buffer_fini(&inodes[--inode_count].bytes);
    pthread_mutex_unlock(&lock);
    assert_int_equal(failures, 0);
    return syncs;
}
