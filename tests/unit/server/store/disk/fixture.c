#include "tests/unit/server/store/disk/fixture.h"

#include <fcntl.h>
#include <ftw.h>
#include <sherd/ecc.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/support/folder.h"

struct fixture f;
static atomic_uint_least64_t skipped_us;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
uint64_t __real_sherd_clock_now_us(void);
uint64_t __wrap_sherd_clock_now_us(void);

uint64_t __wrap_sherd_clock_now_us(void) { return __real_sherd_clock_now_us() + skipped_us; }
/* NOLINTEND(bugprone-reserved-identifier) */

static int set_up_in(const char *folder)
{
    f = (struct fixture){.config.directory = f.directory, .random = 1};
    (void)snprintf(f.parent, sizeof(f.parent), "%s/sherd-disk-XXXXXX", folder);
    if (!mkdtemp(f.parent)) return -1;
    (void)snprintf(f.directory, sizeof(f.directory), "%s/store", f.parent);
    return 0;
}

int fixture_set_up(void **)
{
    return set_up_in(access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
}

int fixture_set_up_on_disk(void **) { return set_up_in("/var/tmp"); }

int fixture_tear_down(void **)
{
    if (f.store) kill_store();
    return folder_remove(f.parent);
}

int try_open(void)
{
    assert_null(f.store);

    int rc = sherd_store_disk_open(&f.config, &f.store);

    if (rc == 0) f.engine = sherd_disk_engine_of(f.store);
    return rc;
}

void open_store(void) { assert_int_equal(try_open(), 0); }

void close_store(void)
{
    f.store->ops->close(f.store);
    f.store = nullptr;
}

void abandon(struct sherd_store *s)
{
    struct sherd_disk_engine *e = sherd_disk_engine_of(s);

    sherd_disk_reader_release(&e->state.reader);
    sherd_disk_workers_await(&e->state.workers, nullptr);
    e->broken = e->state.log.fault = -ENOTRECOVERABLE;
    s->ops->close(s);
}

void kill_store(void)
{
    abandon(f.store);
    f.store = nullptr;
}

void sync_store(void) { assert_int_equal(f.store->ops->sync(f.store), 0); }

static void await_upkeep(void)
{
    do {
        sync_store();
        sherd_disk_workers_await(&f.engine->state.workers, nullptr);
    } while (f.store->has_work);
}

void checkpoint(void)
{
    await_upkeep();
    f.engine->wants_checkpoint = true;
    while (f.engine->wants_checkpoint || f.engine->state.frozen)
        await_upkeep();
}

void idle(unsigned tenths)
{
    for (unsigned i = 0; i < tenths; i++) {
        skipped_us += 100000;
        for (unsigned steps = 0; steps < 8; steps++)
            await_upkeep();
    }
}

void change(unsigned count, unsigned sync_every)
{
    for (unsigned i = 1; i <= count; i++) {
        assert_int_equal(content_change(f.store, &f.random), 0);
        if (i % sync_every == 0) sync_store();
    }
}

struct content read_content(void)
{
    struct content content;

    assert_int_equal(content_read(f.store, &content), 0);
    return content;
}

void assert_content(const struct content *expected)
{
    struct content now = read_content();

    assert_true(content_equals(&now, expected, false));
    assert_int_equal(now.count, expected->count);
    content_free(&now);
}

struct sherd_store_key numbered(uint32_t number)
{
    static char text[16];
    int size = snprintf(text, sizeof(text), "key-%u", number);

    return (struct sherd_store_key){
        (uint16_t)(number % NUMBERED_PARTITIONS),
        sherd_checksum(&number, sizeof(number)),
        {text, (size_t)size}
    };
}

static struct sherd_bytes shard_of(uint32_t number, size_t size)
{
    static uint8_t shard[MIB];

    memset(shard, (int)(number % 251), size);
    memcpy(shard, &number, MIN(size, sizeof(number)));
    return (struct sherd_bytes){shard, size};
}

int put_numbered(uint32_t number, size_t shard_size)
{
    const struct sherd_store_key key = numbered(number);
    const struct sherd_bytes shard = shard_of(number, shard_size);
    struct sherd_record record;
    int rc = f.store->ops->load(f.store, &key, false, &record);

    if (rc < 0) return rc;

    const struct sherd_change put = {.put = true, .dropped = record.count};

    record.count = 1;
    record.entries[0] = (struct sherd_entry){.ballot.clock = 1,
                                             .version.clock = 1,
                                             .meta.checksum = key.hash * key.hash,
                                             .committed = true,
                                             .has_shard = true,
                                             .crc = sherd_crc32c(shard.data, shard.size),
                                             .shard = shard};
    return f.store->ops->apply(f.store, &key, &record, &put, nullptr);
}

void fill(uint32_t from, uint32_t to, size_t shard_size)
{
    for (uint32_t i = from; i < to; i++) {
        assert_int_equal(put_numbered(i, shard_size), 0);
        if (i % 16 == 15) sync_store();
    }
    sync_store();
}

void forget_numbered(uint32_t number)
{
    const struct sherd_store_key key = numbered(number);

    forget_key(f.store, &key);
}

void assert_numbered(uint32_t number, size_t shard_size)
{
    const struct sherd_store_key key = numbered(number);
    struct sherd_record record;

    assert_int_equal(f.store->ops->load(f.store, &key, true, &record), 0);
    assert_int_equal(record.count, 1);
    assert_int_equal(record.entries[0].shard.size, shard_size);
    assert_memory_equal(record.entries[0].shard.data, shard_of(number, shard_size).data,
                        shard_size);
}

glob_t files_of(const char *pattern)
{
    char path[PATH_SIZE];
    glob_t found = {};

    (void)snprintf(path, sizeof(path), "%s/%s", f.directory, pattern);

    int rc = glob(path, GLOB_BRACE, nullptr, &found);

    assert_true(rc == 0 || rc == GLOB_NOMATCH);
    return found;
}

uint64_t size_of(const char *path)
{
    struct stat status;

    assert_int_equal(stat(path, &status), 0);
    return (uint64_t)status.st_size;
}

uint64_t disk_bytes(const char *pattern)
{
    glob_t found = files_of(pattern);
    uint64_t bytes = 0;
    struct stat status;

    for (size_t i = 0; i < found.gl_pathc; i++)
        if (stat(found.gl_pathv[i], &status) == 0) bytes += (uint64_t)status.st_blocks * 512;
    globfree(&found);
    return bytes;
}

void flip_bit(const char *path, uint64_t offset)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    uint8_t byte = 0;

    assert_int_equal(sherd_disk_read_at(fd, &byte, 1, offset), 0);
    byte ^= 4;
    assert_int_equal(sherd_disk_write_at(fd, (struct sherd_bytes){&byte, 1}, offset), 0);
    close(fd);
}

static const char *copy_target;
static size_t copy_prefix;

static int copy_one(const char *path, const struct stat *status, int kind, struct FTW *)
{
    char to[PATH_SIZE];

    (void)snprintf(to, sizeof(to), "%s%s", copy_target, path + copy_prefix);
    if (kind == FTW_D) return mkdir(to, 0700);
    if (strstr(path, "/headroom")) return 0;

    int in = open(path, O_RDONLY | O_CLOEXEC), out = open(to, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    bool is_whole = sendfile(out, in, nullptr, (size_t)status->st_size) == status->st_size;

    close(in);
    close(out);
    return is_whole ? 0 : -1;
}

void copy_folder(const char *from, const char *to)
{
    folder_remove(to);
    copy_target = to;
    copy_prefix = strlen(from);
    assert_int_equal(nftw(from, copy_one, 8, FTW_PHYS), 0);
}
