/* test_store_lmdb_faults.c - a durable store on a disk that fails, or is full. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/base/clock.h"
#include "tests/support/io_fault.h"
#include "tests/unit/server/store/lmdb/lmdb_fixture.h"
#include "tests/unit/server/store/store_content.h"
#include "tests/unit/server/store/store_model.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { SHARD_MAX = 20000, DISK_MB = 48, MAP_BYTES = 500000 /* 16 namespaces, wide codes */ };

/* Only tests move the clock: else, on a busy machine, the store asks for its room more often. */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
uint64_t __wrap_sherd_clock_now_us(void);

static uint64_t clock_us = 1;

uint64_t __wrap_sherd_clock_now_us(void) { return clock_us; }
/* NOLINTEND(bugprone-reserved-identifier) */

static const uint64_t retry_us = 1100000;
static char fault_file[64];
static bool is_mounted; /* a small file system, on the directory of the store */

static void fail_with(const char *how) { write_whole(fault_file, how, strlen(how)); }

static void fail_no_more(void) { assert_int_equal(unlink(fault_file), 0); }

static int setup(void **state)
{
    int fd = -1;

    strcpy(fault_file, "/tmp/sherd-io-fault-XXXXXX");
    fd = mkstemp(fault_file);
    if (fd < 0) return -1;
    close(fd);
    fail_no_more();
    setenv(IO_FAULT_VARIABLE, fault_file, 1);
    return lmdb_setup(state);
}

static int teardown(void **state)
{
    struct lmdb_fixture *f = *state;

    if (is_mounted) {
        if (f->store) lmdb_close(f);
        is_mounted = false;
        if (umount(f->directory) < 0) return -1;
    }
    unlink(fault_file);
    unsetenv(IO_FAULT_VARIABLE);
    return lmdb_teardown(state);
}

static const struct sherd_store_key some_key = {
    3, 33, {"some", 4}
};
static const uint8_t zeros[SHARD_MAX];

static void assert_holds(struct sherd_store *s, const struct content *then)
{
    struct content now = {0};

    assert_int_equal(content_read(s, &now), 0);
    assert_true(content_equals(&now, then, false));
    content_free(&now);
}

/* Everything that changes is refused; everything that reads works. */
static void assert_refuses(struct sherd_store *s, int rc, const struct content *then)
{
    struct sherd_record record;

    assert_int_equal(s->ops->fault(s), rc);
    assert_holds(s, then);
    assert_int_equal(put_new(s, &some_key, (struct sherd_bytes){zeros, 10}, NULL), rc);
    assert_int_equal(s->ops->save(s, SHERD_NOTE_MAP, (struct sherd_bytes){"x", 1}), rc);
    assert_false(s->ops->has_room(s, 10, 0, true));
    assert_int_equal(s->ops->load(s, &some_key, true, &record), 0);
    assert_int_equal(record.count, 0);
    assert_holds(s, then);
    assert_int_equal(s->ops->sync(s), 0); /* what was read may be told */
}

/* The disk comes back: from the next second on changes work again. */
static void assert_recovers(struct sherd_store *s, int rc)
{
    assert_int_equal(s->ops->sync(s), 0);
    assert_int_equal(s->ops->fault(s), rc); /* it is not tried all the time */
    clock_us += retry_us;
    assert_int_equal(s->ops->sync(s), 0);
    assert_int_equal(s->ops->fault(s), 0);
}

static void fault_undoes_and_is_over_again(void **state)
{
    struct lmdb_fixture *f = *state;
    static const struct {
        const char *how;
        int rc;
    } rows[] = {
        {"EIO",                -EIO   },
        {"ENOSPC",             -ENOSPC},
        {"EIO fdatasync",      -EIO   },
        {"EIO late",           -EIO   },
        {"ENOSPC pwrite",      -ENOSPC},
        {"EIO pwrite late",    -EIO   },
        {"EIO fdatasync late", -EIO   },
    };
    struct content synced = {0};

    for (size_t i = 0; i < LEN(rows); i++) {
        lmdb_open(f, 0);
        lmdb_change(f, 200, 7);
        assert_int_equal(f->store->ops->sync(f->store), 0);
        content_free(&synced);
        assert_int_equal(content_read(f->store, &synced), 0);
        lmdb_change(f, 20, 1000);
        fail_with(rows[i].how);
        assert_int_equal(f->store->ops->sync(f->store), rows[i].rc);
        assert_refuses(f->store, rows[i].rc, &synced);
        clock_us += retry_us;
        assert_int_equal(f->store->ops->sync(f->store), 0); /* tried in vain */
        assert_refuses(f->store, rows[i].rc, &synced);
        f->store->ops->drop_partition(f->store, 0); /* fails when it is synced */
        assert_int_equal(f->store->ops->sync(f->store), rows[i].rc);
        assert_refuses(f->store, rows[i].rc, &synced);
        fail_no_more();
        assert_recovers(f->store, rows[i].rc);
        assert_holds(f->store, &synced);
        lmdb_change(f, 50, 7);
        assert_int_equal(f->store->ops->sync(f->store), 0);
        content_free(&synced);
        assert_int_equal(content_read(f->store, &synced), 0);
        lmdb_close(f);
        lmdb_open(f, 0);
        assert_holds(f->store, &synced);
        lmdb_close(f);
    }
    content_free(&synced);
}

/* What was lost in the course of a fault is lost even if the process ends in it. */
static void closed_in_a_fault_keeps_what_was_synced(void **state)
{
    struct lmdb_fixture *f = *state;
    struct content synced = {0};

    lmdb_open(f, 0);
    lmdb_change(f, 200, 7);
    assert_int_equal(f->store->ops->sync(f->store), 0);
    assert_int_equal(content_read(f->store, &synced), 0);
    lmdb_change(f, 20, 1000);
    fail_with("EIO");
    assert_int_equal(f->store->ops->sync(f->store), -EIO);
    lmdb_close(f);
    fail_no_more();
    lmdb_open(f, 0);
    assert_holds(f->store, &synced);
    content_free(&synced);
}

/* Between flushes: what could not be flushed was promised, and the kernel may have dropped it: the
 * store is not to be trusted, now and when it is opened again. */
static void failed_flush_ends_the_store(void **state)
{
    struct lmdb_fixture *f = *state;
    struct content synced = {0};
    struct sherd_record record;

    lmdb_open(f, 500);
    lmdb_change(f, 200, 7);
    assert_int_equal(f->store->ops->sync(f->store), 0);
    assert_int_equal(content_read(f->store, &synced), 0);
    lmdb_change(f, 20, 1000);
    fail_with("EIO fdatasync");
    assert_int_equal(f->store->ops->fault(f->store), 0);
    clock_us += retry_us;
    assert_int_equal(f->store->ops->sync(f->store), -ENOTRECOVERABLE);
    fail_no_more();
    clock_us += retry_us;
    assert_int_equal(f->store->ops->sync(f->store), -ENOTRECOVERABLE);
    assert_int_equal(f->store->ops->load(f->store, &some_key, true, &record), -EIO);
    lmdb_close(f);
    assert_int_equal(lmdb_try_open(f, 500), -EOWNERDEAD);
    content_free(&synced);
}

/* Nothing was written that the mark would stand for. */
static void mark_that_failed_does_not_condemn_the_store(void **state)
{
    struct lmdb_fixture *f = *state;

    lmdb_open(f, 500);
    fail_with("EIO fsync");
    assert_int_equal(put_new(f->store, &some_key, (struct sherd_bytes){zeros, 10}, NULL), 0);
    assert_int_equal(f->store->ops->sync(f->store), -EIO);
    lmdb_close(f);
    fail_no_more();
    lmdb_open(f, 500);
}

static void flush_comes_in_its_time(void **state)
{
    struct lmdb_fixture *f = *state;

    lmdb_open(f, 500);
    lmdb_change(f, 20, 1);
    fail_with("EIO fdatasync");
    clock_us += retry_us;
    assert_int_equal(f->store->ops->sync(f->store),
                     -ENOTRECOVERABLE); /* also when nothing changed */
    fail_no_more();
}

/* The clock stands still. How many bytes of shards are taken until the disk is found to fail? */
static void flush_comes_before_much_has_piled_up(void **state)
{
    struct lmdb_fixture *f = *state;
    uint64_t count = 0;
    int rc = 0;

    lmdb_open(f, 60000);
    for (; rc == 0 && count < (40 << 20) / SHARD_MAX; count++) {
        struct sherd_store_key key = some_key;

        key.hash = count;
        if (count == (20 << 20) / SHARD_MAX) fail_with("EIO fdatasync");
        assert_int_equal(put_new(f->store, &key, (struct sherd_bytes){zeros, SHARD_MAX}, NULL), 0);
        rc = f->store->ops->sync(f->store);
    }
    assert_in_range(count * SHARD_MAX, 32 << 20, 33 << 20); /* by the second flush */
    fail_no_more();
}

static void flush_comes_while_writes_fail_too(void **state)
{
    struct lmdb_fixture *f = *state;

    lmdb_open(f, 500);
    lmdb_change(f, 20, 1);
    fail_with("EIO");
    assert_int_equal(put_new(f->store, &some_key, (struct sherd_bytes){zeros, 10}, NULL), 0);
    assert_int_equal(f->store->ops->sync(f->store), -EIO);
    clock_us += retry_us;
    assert_int_equal(f->store->ops->sync(f->store), -ENOTRECOVERABLE);
    fail_no_more();
}

/* Who had it before may have been killed between a rename and the sync of the directory. */
static void its_name_is_made_durable_before_it_is_used(void **state)
{
    struct lmdb_fixture *f = *state;

    lmdb_open(f, 0);
    lmdb_close(f);
    fail_with("EIO fsync");
    assert_int_equal(lmdb_try_open(f, 0), -EIO);
    fail_with("EIO fsync files"); /* and its identity, which may be a copy that is not yet */
    assert_int_equal(lmdb_try_open(f, 0), -EIO);
    fail_no_more();
    lmdb_open(f, 0);
}

static void cannot_be_made_on_a_bad_disk(void **state)
{
    struct lmdb_fixture *f = *state;

    fail_with("EIO");
    assert_int_equal(lmdb_try_open(f, 0), -EIO);
    fail_with("ENOSPC fsync"); /* of the directory: it is there, but who knows for how long */
    assert_int_equal(lmdb_try_open(f, 0), -ENOSPC);
    fail_no_more();
    lmdb_open(f, 0);
    assert_int_equal(stats_of(f->store).keys, 0);
}

/* Full */

static struct sherd_store_key numbered(uint32_t number, unsigned char text[16])
{
    memset(text, 0, 16);
    memcpy(text, &number, sizeof(number));
    return (struct sherd_store_key){
        (uint16_t)(number % 4), number * UINT64_C(0x9e3779b97f4a7c15), {text, 16}
    };
}

/* Puts keys from *number on until there is no room, or something fails. */
static int fill(struct sherd_store *s, uint32_t *number, bool ask)
{
    unsigned char text[16];

    for (;; ++*number) {
        struct sherd_store_key key = numbered(*number, text);
        int rc = 0;
        if (ask && !s->ops->has_room(s, key.key.size, SHARD_MAX, false)) return 0;
        rc = put_new(s, &key, (struct sherd_bytes){zeros, SHARD_MAX}, NULL);
        if (rc == 0 && *number % 16 == 15) rc = s->ops->sync(s);
        if (rc < 0) return rc;
    }
}

static uint32_t empty(struct sherd_store *s, uint32_t count)
{
    unsigned char text[16];

    for (uint32_t i = 0; i < count; i++) {
        struct sherd_store_key key = numbered(i, text);
        struct sherd_record record;
        assert_int_equal(s->ops->load(s, &key, false, &record), 0);
        if (record.count == 0) continue;
        assert_true(s->ops->has_room(s, 16, 0, true));
        forget_key(s, &key);
        if (i % 16 == 15) assert_int_equal(s->ops->sync(s), 0);
    }
    assert_int_equal(s->ops->sync(s), 0);
    return (uint32_t)stats_of(s).keys;
}

static void open_on_disk(struct lmdb_fixture *f, int megabytes)
{
    char options[32];

    /* A namespace of its own: whatever becomes of this process, the mount is gone with it. */
    if (geteuid() != 0 || unshare(CLONE_NEWNS) < 0 ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
        skip();
    snprintf(options, sizeof(options), "size=%dm", megabytes);
    if (mount("sherd", f->directory, "tmpfs", 0, options) < 0) skip();
    is_mounted = true;
    lmdb_open(f, 0);
}

static void a_disk_may_have_more_bytes_than_there_are_addresses(void **state)
{
    open_on_disk(*state, 1 << 30);
    lmdb_close(*state);
}

/* A full store refuses, can be emptied, and takes as much again. */
static void full_disk_can_be_emptied(void **state)
{
    struct lmdb_fixture *f = *state;
    uint32_t first = 0, second = 0, number = 0;

    open_on_disk(f, DISK_MB);
    assert_int_equal(fill(f->store, &first, true), 0);
    assert_true(first > DISK_MB * 25 / 2); /* 20 000 bytes each, and half of the disk at least */
    assert_int_equal(f->store->ops->sync(f->store), 0);
    /* Within one percent: an estimate, which depends on when the file system was asked last. */
    assert_in_range(stats_of(f->store).bytes_max, 0, ((uint64_t)DISK_MB << 20) / 100 * 101);
    number = first;
    assert_int_equal(fill(f->store, &number, false), -ENOSPC); /* into the reserve, and beyond */
    f->store->ops->sync(f->store);
    assert_int_equal(f->store->ops->fault(f->store), -ENOSPC);
    clock_us += retry_us;
    assert_int_equal(f->store->ops->sync(f->store), 0);
    assert_int_equal(f->store->ops->fault(f->store), 0); /* a small write fits */
    assert_int_equal(f->store->ops->sync(f->store), 0);
    assert_true(f->store->ops->has_room(f->store, 16, 0, true));
    assert_false(f->store->ops->has_room(f->store, 16, SHARD_MAX, true));
    clock_us += retry_us; /* the file system is asked anew */
    assert_int_equal(empty(f->store, number + 16), 0);
    lmdb_close(f);
    lmdb_open(f, 0);
    clock_us += retry_us;
    assert_int_equal(fill(f->store, &second, true), 0);
    assert_true(second >= first / 10 * 9);
    lmdb_close(f);
}

/* Somebody else takes all of the disk but `left` bytes, until the descriptor is closed. */
static int take_disk(const struct lmdb_fixture *f, off_t left)
{
    int other = open(f->directory, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    struct statvfs system;

    assert_int_equal(statvfs(f->directory, &system), 0);
    assert_int_equal(posix_fallocate(other, 0, (off_t)(system.f_bavail * system.f_frsize) - left),
                     0);
    return other;
}

static void save_map(struct sherd_store *s)
{
    static const uint8_t map[MAP_BYTES];

    assert_int_equal(s->ops->save(s, SHERD_NOTE_MAP, (struct sherd_bytes){map, sizeof(map)}), 0);
    assert_int_equal(s->ops->sync(s), 0);
}

/* The keeper's file may be on the same disk. */
static void repairs_leave_some_of_the_disk(void **state)
{
    struct lmdb_fixture *f = *state;
    struct sherd_store *s;
    unsigned char text[16];
    struct statvfs system;
    uint32_t number = 0;
    int other = -1;

    open_on_disk(f, DISK_MB);
    s = f->store;
    save_map(s);
    assert_int_equal(fill(s, &number, true), 0);
    assert_true(s->ops->has_room(s, 16, SHARD_MAX, true));
    for (; s->ops->has_room(s, 16, SHARD_MAX, true); number++) {
        struct sherd_store_key key = numbered(number, text);
        assert_int_equal(put_new(s, &key, (struct sherd_bytes){zeros, SHARD_MAX}, NULL), 0);
        assert_int_equal(s->ops->sync(s), 0);
    }
    assert_int_equal(statvfs(f->directory, &system), 0);
    assert_true(system.f_bavail * system.f_frsize >= 4 << 20);
    other = take_disk(f, 0); /* and the headroom is whole */
    clock_us += retry_us;
    save_map(s);
    assert_true(s->ops->has_room(s, 16, 0, true));
    close(other);
    lmdb_close(f);
}

/* The file system knows nothing of a turn before its commit. */
static void room_is_not_given_twice(void **state)
{
    struct lmdb_fixture *f = *state;
    struct sherd_store *s;
    unsigned char text[16];
    struct statvfs system;
    uint32_t number = 0;

    open_on_disk(f, DISK_MB);
    s = f->store;
    for (unsigned turn = 0; turn < 3; turn++) {
        for (; s->ops->has_room(s, 16, SHARD_MAX, false); number++) {
            struct sherd_store_key key = numbered(number, text);
            assert_int_equal(put_new(s, &key, (struct sherd_bytes){zeros, SHARD_MAX}, NULL), 0);
        }
        assert_int_equal(s->ops->sync(s), 0);
    }
    assert_int_equal(statvfs(f->directory, &system), 0);
    assert_true(number > 0 && system.f_bavail * system.f_frsize >= 8 << 20);
    lmdb_close(f);
}

/* Shards come faster than the store asks for its room; then deletes that free nothing. */
static void maps_fit_on_a_disk_that_somebody_else_has_filled(void **state)
{
    struct lmdb_fixture *f = *state;
    struct sherd_store *s;
    unsigned char text[16];
    uint32_t number = 0;
    int other = -1;

    open_on_disk(f, DISK_MB);
    s = f->store;
    save_map(s);
    other = take_disk(f, 0);
    assert_int_equal(fill(s, &number, true), -ENOSPC);
    assert_recovers(s, -ENOSPC);
    assert_int_equal(s->ops->sync(s), 0);
    assert_false(s->ops->has_room(s, sizeof(text), SHARD_MAX, true));
    assert_true(s->ops->has_room(s, sizeof(text), 0, true));
    for (; s->ops->has_room(s, sizeof(text), 0, true); number++) {
        struct sherd_store_key key = numbered(number, text);
        assert_int_equal(put_new(s, &key, (struct sherd_bytes){zeros, 0}, NULL), 0);
        assert_int_equal(s->ops->sync(s), 0);
        clock_us += retry_us;
    }
    for (unsigned i = 0; i < 10; i++)
        save_map(s);
    close(other);
    lmdb_close(f);
}

/* Every segment keeps live shards, and there is no room to move one. */
static void space_returns_on_a_disk_without_a_free_block(void **state)
{
    struct lmdb_fixture *f = *state;
    struct content kept = {0};
    unsigned char text[16];
    uint32_t count = 0;
    int other = -1;

    open_on_disk(f, DISK_MB);
    assert_int_equal(fill(f->store, &count, true), 0);
    assert_int_equal(f->store->ops->sync(f->store), 0);
    other = take_disk(f, 0);
    clock_us += retry_us;
    for (uint32_t i = 0; i < count; i++) {
        struct sherd_store_key key = numbered(i, text);
        if (i % 3 != 0) forget_key(f->store, &key);
    }
    assert_int_equal(f->store->ops->sync(f->store), 0);
    assert_int_equal(content_read(f->store, &kept), 0);
    for (unsigned i = 0; i < 100; i++, clock_us += retry_us / 10)
        assert_int_equal(f->store->ops->sync(f->store), 0);
    assert_in_range(lmdb_disk_bytes(f, "segment-*"), 1, kept.stats.shard_bytes / 10 * 11);
    assert_holds(f->store, &kept);
    content_free(&kept);
    close(other);
    lmdb_close(f);
}

static void headroom_is_not_made_of_the_last_blocks(void **state)
{
    const off_t left = 9 << 20; /* the headroom would fit */
    struct lmdb_fixture *f = *state;
    struct statvfs system;
    int other = -1;

    open_on_disk(f, DISK_MB);
    other = take_disk(f, left);
    save_map(f->store);
    assert_int_equal(statvfs(f->directory, &system), 0);
    assert_true((off_t)(system.f_bavail * system.f_frsize) > left / 2);
    close(other);
    lmdb_close(f);
}

/* A file that may not become larger is a full disk that needs no root. */
static void largest_file_is_a_fault(void **state)
{
    struct lmdb_fixture *f = *state;
    struct rlimit before, limit;
    struct content synced = {0};
    uint32_t number = 0;
    int rc = 0;

    signal(SIGXFSZ, SIG_IGN);
    lmdb_open(f, 0);
    lmdb_change(f, 200, 7);
    assert_int_equal(f->store->ops->sync(f->store), 0);
    assert_int_equal(content_read(f->store, &synced), 0);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    limit = before;
    limit.rlim_cur = 1900 << 10 /* less than a segment */;
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    rc = fill(f->store, &number, false);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_true(rc == -EFBIG || rc == -EIO); /* EIO: a part of a write fitted */
    assert_int_equal(f->store->ops->fault(f->store), rc);
    assert_true(stats_of(f->store).keys >= synced.stats.keys + 16);
    assert_int_equal(f->store->ops->sync(f->store), 0);
    assert_recovers(f->store, rc);
    content_free(&synced);
    assert_int_equal(content_read(f->store, &synced), 0);
    lmdb_close(f);
    lmdb_open(f, 0);
    assert_holds(f->store, &synced);
    content_free(&synced);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(fault_undoes_and_is_over_again),
        TEST(closed_in_a_fault_keeps_what_was_synced),
        TEST(failed_flush_ends_the_store),
        TEST(mark_that_failed_does_not_condemn_the_store),
        TEST(flush_comes_in_its_time),
        TEST(flush_comes_before_much_has_piled_up),
        TEST(flush_comes_while_writes_fail_too),
        TEST(its_name_is_made_durable_before_it_is_used),
        TEST(cannot_be_made_on_a_bad_disk),
        TEST(a_disk_may_have_more_bytes_than_there_are_addresses),
        TEST(full_disk_can_be_emptied),
        TEST(repairs_leave_some_of_the_disk),
        TEST(space_returns_on_a_disk_without_a_free_block),
        TEST(room_is_not_given_twice),
        TEST(maps_fit_on_a_disk_that_somebody_else_has_filled),
        TEST(headroom_is_not_made_of_the_last_blocks),
        TEST(largest_file_is_a_fault),
    };

    return cmocka_run_group_tests_name("store_lmdb_faults", tests, NULL, NULL);
}
