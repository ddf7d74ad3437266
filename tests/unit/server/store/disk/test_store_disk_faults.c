/* A store on a disk that fails, or is full. */
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <unistd.h>

#include "tests/support/io_fault.h"
#include "tests/unit/server/store/disk/fixture.h"

enum { DISK_MIB = 40, SIZE = 20000 };

static char fault_path[PATH_SIZE], junk_path[PATH_SIZE];
static bool is_mounted;

static void begin_fault(const char *text)
{
    FILE *file = fopen(fault_path, "we");

    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void end_fault(void) { assert_int_equal(unlink(fault_path), 0); }

static int set_up(void **state)
{
    int rc = fixture_set_up(state);

    (void)snprintf(fault_path, sizeof(fault_path), "%s/fault", f.parent);
    (void)snprintf(junk_path, sizeof(junk_path), "%s/junk", f.parent);
    return rc < 0 ? rc : setenv(IO_FAULT_VARIABLE, fault_path, true);
}

static int tear_down(void **state)
{
    if (f.store) kill_store();
    if (is_mounted) umount(f.parent);
    is_mounted = false;
    return fixture_tear_down(state);
}

static void a_failed_commit_is_undone_and_the_fault_passes(void **)
{
    static const char *const faults[] = {"EIO", "ENOSPC pwrite", "EIO fdatasync", "EIO late"};

    open_store();
    for (unsigned round = 0; round < 16; round++) {
        change(200, 10);
        idle(1);

        struct content synced = read_content();
        int error = round % 4 == 1 ? -ENOSPC : -EIO;

        begin_fault(faults[round % 4]);
        change(30, UINT32_MAX);
        f.store->ops->drop_partition(f.store, 1);
        f.engine->wants_checkpoint = round >= 8; /* which freezes what is to be undone */
        assert_int_equal(f.store->ops->sync(f.store), error);
        assert_int_equal(f.store->ops->fault(f.store), error);
        assert_int_equal(put_numbered(1, 100), error);
        assert_false(f.store->ops->has_room(f.store, 1, 0, true));
        idle(25);
        assert_content(&synced);
        end_fault();
        idle(12);
        assert_int_equal(f.store->ops->fault(f.store), 0);
        if (round % 3 == 0) {
            (round % 2 ? close_store : kill_store)();
            open_store();
        }
        assert_content(&synced);
        content_free(&synced);
    }
}

/* RocksDB's writes fail, and the log's do not. */
static void a_failed_checkpoint_is_repeated(void **)
{
    open_store();
    fill(0, 100, 100);
    checkpoint();
    fill(100, 200, 100);
    idle(1);
    begin_fault("EIO fsync");
    f.engine->wants_checkpoint = true;
    idle(25);
    assert_non_null(f.engine->state.frozen);
    fill(200, 300, 100);
    assert_numbered(0, 100);
    assert_numbered(150, 100);
    end_fault();
    idle(25);
    assert_null(f.engine->state.frozen);
    kill_store();
    open_store();
    assert_int_equal(stats_of(f.store).keys, 300);
}

static void a_failed_delayed_sync_ends_the_store(void **)
{
    f.config.sync_ms = 500;
    open_store();
    fill(0, 10, 100);
    idle(10);
    begin_fault("EIO fdatasync");
    fill(10, 11, 100);
    f.engine->state.log.file.dirty_us = 1;
    assert_int_equal(put_numbered(11, 100), 0);
    assert_int_equal(f.store->ops->sync(f.store), -ENOTRECOVERABLE);
    close_store();
    end_fault();
    assert_int_equal(try_open(), -EOWNERDEAD);
}

static void a_shard_that_the_disk_does_not_give_is_unreadable(void **)
{
    const struct sherd_store_key key = numbered(1);
    struct sherd_record record;

    open_store();
    fill(1, 2, SIZE);
    begin_fault("EIO pread");
    assert_int_equal(f.store->ops->load(f.store, &key, true, &record), 0);
    assert_int_equal(f.store->unreadable, 1);
    assert_false(record.entries[0].has_shard);
    end_fault();
    assert_numbered(1, SIZE);
}

/* ---- a small disk ---- */

static void open_on_small_disk(void)
{
    char options[32];

    (void)snprintf(options, sizeof(options), "size=%dm", DISK_MIB);
    if (mount("sherd", f.parent, "tmpfs", 0, options) < 0) skip();
    is_mounted = true;
    open_store();
}

static uint32_t fill_up(uint32_t from)
{
    uint32_t number = from;

    for (; f.store->ops->has_room(f.store, 16, SIZE, false); number++) {
        assert_int_equal(put_numbered(number, SIZE), 0);
        if (number % 16 == 15) sync_store();
    }
    sync_store();
    return number - from;
}

static void forget_every(uint32_t step, uint32_t count)
{
    for (uint32_t i = 0; i < count; i += step) {
        assert_true(f.store->ops->has_room(f.store, 16, 0, true));
        forget_numbered(i);
        if (i % 16 == 0) sync_store();
    }
    sync_store();
}

static void fill_with_junk(void)
{
    static const uint8_t block[4096];
    int fd = open(junk_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

    while (write(fd, block, sizeof(block)) > 0) {
    }
    assert_int_equal(errno, ENOSPC);
    close(fd);
}

static void a_full_disk_can_be_emptied_and_filled_again(void **)
{
    open_on_small_disk();

    uint32_t count = fill_up(0);

    assert_in_range((uint64_t)count * SIZE, DISK_MIB * MIB / 2, (DISK_MIB - 16) * MIB);
    assert_true(f.store->ops->has_room(f.store, 16, SIZE, true));
    forget_every(1, count);
    idle(30);
    assert_in_range(fill_up(count), count * 19 / 20, count * 21 / 20);
}

static void a_disk_that_others_have_filled_takes_maps_and_gives_space_back(void **)
{
    static uint8_t map[100000];

    open_on_small_disk();

    uint32_t count = fill_up(0);

    idle(2);
    kill_store();
    fill_with_junk();
    open_store();
    assert_false(f.store->ops->has_room(f.store, 16, SIZE, true));
    arc4random_buf(map, sizeof(map));
    assert_int_equal(
        f.store->ops->save(f.store, SHERD_NOTE_MAP, (struct sherd_bytes){map, sizeof(map)}), 0);
    forget_every(2, count);
    idle(80);
    assert_int_equal(f.store->ops->fault(f.store), 0);
    assert_in_range(disk_bytes("segment-*"), 0, (uint64_t)count * SIZE * 3 / 5);
    for (uint32_t i = 1; i < count; i += 2)
        assert_numbered(i, SIZE);
}

#define FAULTY(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        FAULTY(a_failed_commit_is_undone_and_the_fault_passes),
        FAULTY(a_failed_checkpoint_is_repeated),
        FAULTY(a_failed_delayed_sync_ends_the_store),
        FAULTY(a_shard_that_the_disk_does_not_give_is_unreadable),
        FAULTY(a_full_disk_can_be_emptied_and_filled_again),
        FAULTY(a_disk_that_others_have_filled_takes_maps_and_gives_space_back),
    };

    /* Whatever becomes of this process, its mounts end with it. Without root, mounting fails too.
     */
    if (unshare(CLONE_NEWNS) == 0 && mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) < 0)
        return 1;
    return cmocka_run_group_tests_name("store_disk_faults", tests, nullptr, nullptr);
}
