/* The segments of a durable store: the space that they take and give back, and kills while a store
 * is compacted, shrunk or upgraded. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <sherd/ecc.h>

#include "server/store/lmdb/lmdb.h"
#include "tests/support/random.h"
#include "tests/unit/server/store/lmdb/lmdb_damage.h"
#include "tests/unit/server/store/store_model.h"

enum { SHARD_BYTES = 16000, TURN_KEYS = 16, TICK_US = 100000, KILLED = 42, MIB = 1 << 20 };

static uint64_t clock_us = 1;
static unsigned steps_left;    /* until the process ends; 0: it does not */
static size_t room = SIZE_MAX; /* that is left for segments */
static bool is_unsynced;       /* a segment was written since the last sync of one */
static unsigned segment_syncs;

static void step(void)
{
    if (steps_left != 0 && --steps_left == 0) _exit(KILLED);
}

static bool is_segment(int fd)
{
    char link[32], path[256] = "";

    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof(path) - 1) > 0 && strstr(path, "/segment-");
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
#define WRAP(type, name, ...)        \
    type __real_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__)

WRAP(uint64_t, sherd_clock_now_us, void) { return clock_us; }

WRAP(ssize_t, pwrite, int fd, const void *data, size_t size, off_t at)
{
    if (steps_left == 1) __real_pwrite(fd, data, size / 2, at); /* a torn write */
    step();
    if (!is_segment(fd)) return __real_pwrite(fd, data, size, at);
    if (size > room) {
        errno = ENOSPC;
        return -1;
    }
    room -= size;
    is_unsynced = true;
    return __real_pwrite(fd, data, size, at);
}

WRAP(int, fdatasync, int fd)
{
    step();
    is_unsynced = false;
    segment_syncs++;
    return __real_fdatasync(fd);
}

WRAP(int, fsync, int fd)
{
    step();
    return __real_fsync(fd);
}

WRAP(int, unlinkat, int at, const char *name, int flags)
{
    step();
    return __real_unlinkat(at, name, flags);
}

WRAP(int, rename, const char *from, const char *to)
{
    step();
    if (is_unsynced) abort();
    return __real_rename(from, to);
}

/* A loss of power would take the shards that this commit names. */
WRAP(int, mdb_txn_commit, MDB_txn *txn)
{
    step();
    if (is_unsynced) abort();
    return __real_mdb_txn_commit(txn);
}
/* NOLINTEND(bugprone-reserved-identifier) */

/* The key borrows `number`. Its partition is one that store_content.h reads. */
static struct sherd_store_key key_of(const uint32_t *number)
{
    return (struct sherd_store_key){
        (uint16_t)(*number % 2), *number * UINT64_C(0x9e3779b97f4a7c15), {number, sizeof(*number)}
    };
}

static void end_turn(struct lmdb_fixture *f) { assert_int_equal(f->store->ops->sync(f->store), 0); }

static void put(struct lmdb_fixture *f, uint32_t number, size_t size)
{
    static uint64_t words[SHARD_BYTES / sizeof(uint64_t)];
    const struct sherd_store_key key = key_of(&number);
    const struct sherd_bytes shard = {words, size};
    struct sherd_change change = {.put = true};
    struct sherd_record record;

    words[0] = random_next(&f->random);
    assert_int_equal(f->store->ops->load(f->store, &key, false, &record), 0);
    change.dropped = record.count;
    record.count = 1;
    record.entries[0] = (struct sherd_entry){
        .committed = true, .has_shard = true, .crc = sherd_crc32c(words, size), .shard = shard};
    assert_int_equal(f->store->ops->apply(f->store, &key, &record, &change, NULL), 0);
}

static void fill(struct lmdb_fixture *f, uint32_t count, size_t size)
{
    for (uint32_t i = 0; i < count; i++) {
        put(f, i, size);
        if (i % TURN_KEYS == 0) end_turn(f);
    }
    end_turn(f);
}

static void keep_every(struct lmdb_fixture *f, uint32_t count, uint32_t every)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct sherd_store_key key = key_of(&i);
        if (i % every != 0) forget_key(f->store, &key);
    }
}

static void idle(struct lmdb_fixture *f, unsigned seconds)
{
    for (unsigned i = 0; i < seconds * (1000000 / TICK_US); i++, clock_us += TICK_US)
        end_turn(f);
}

static void assert_holds(struct lmdb_fixture *f, const struct content *then)
{
    struct content now = {0};

    assert_int_equal(content_read(f->store, &now), 0);
    assert_true(content_equals(&now, then, false));
    content_free(&now);
}

static void assert_dense(struct lmdb_fixture *f, unsigned percent)
{
    assert_in_range(lmdb_disk_bytes(f, "segment-*"), 0,
                    stats_of(f->store).shard_bytes * percent / 100);
}

static void small_turns_share_the_sync_of_a_segment(void **state)
{
    struct lmdb_fixture *f = *state;

    lmdb_open(f, 0);
    segment_syncs = 0;
    for (uint32_t i = 0; i < 600; i++) {
        put(f, i, 1000);
        end_turn(f);
    }
    assert_int_equal(segment_syncs, 2);
}

static void deletes_and_drops_give_space_back(void **state)
{
    const uint32_t count = 600;
    struct lmdb_fixture *f = *state;
    struct content kept = {0};

    lmdb_open(f, 0);
    fill(f, count, SHARD_BYTES);
    assert_dense(f, 101);
    keep_every(f, count, 3);
    assert_int_equal(content_read(f->store, &kept), 0);
    idle(f, 3);
    assert_dense(f, 115);
    assert_holds(f, &kept);
    content_free(&kept);
    f->store->ops->drop_partition(f->store, 0);
    idle(f, 3);
    assert_dense(f, 115);
    f->store->ops->drop_partition(f->store, 1);
    idle(f, 3);
    assert_int_equal(lmdb_disk_bytes(f, "segment-*"), 0);
}

static void a_partition_may_be_dropped_and_written_in_one_turn(void **state)
{
    struct lmdb_fixture *f = *state;
    struct content kept = {0};

    lmdb_open(f, 0);
    fill(f, 200, SHARD_BYTES);
    put(f, 0, SHARD_BYTES);
    f->store->ops->drop_partition(f->store, 0);
    f->store->ops->drop_partition(f->store, 1);
    put(f, 2, SHARD_BYTES);
    assert_int_equal(content_read(f->store, &kept), 0);
    idle(f, 3);
    assert_int_equal(sherd_lmdb_turn_of(f->store)->shards->segments.live_bytes,
                     SHERD_STORED_HEADER_BYTES + SHARD_BYTES);
    assert_holds(f, &kept);
    content_free(&kept);
}

static void overwrites_without_a_pause_leave_few_dead_bytes(void **state)
{
    const uint32_t count = 2000;
    struct lmdb_fixture *f = *state;

    lmdb_open(f, 0);
    fill(f, count, SHARD_BYTES);
    for (uint32_t i = 1; i <= 2 * count; i++) {
        put(f, (uint32_t)(random_next(&f->random) % count), SHARD_BYTES);
        if (i % (i < count ? TURN_KEYS : 4 * TURN_KEYS) != 0) continue;
        end_turn(f);
        assert_dense(f, 135);
    }
}

static void the_limit_holds_and_deletes_make_room(void **state)
{
    struct lmdb_fixture *f = *state;
    uint32_t count = 0;

    f->max_bytes = UINT64_C(16) * MIB;
    lmdb_open(f, 0);
    for (unsigned round = 0; round < 2; round++) {
        const uint32_t first = count;
        for (; f->store->ops->has_room(f->store, 4, SHARD_BYTES, false); count++) {
            put(f, count, SHARD_BYTES);
            end_turn(f);
            assert_true(lmdb_disk_bytes(f, "*") <= f->max_bytes);
        }
        assert_true((count - first) * SHARD_BYTES > 6 * MIB);
        assert_int_equal(stats_of(f->store).bytes_max, f->max_bytes);
        assert_true(stats_of(f->store).bytes > stats_of(f->store).bytes_soft_max / 8 * 7);
        assert_true(f->store->ops->has_room(f->store, 4, 100, true));
        keep_every(f, count, 5);
        idle(f, 3);
    }
}

/* Kills */

/* Runs `work` on the closed store's files, and kills it at each of its steps in turn. Each time the
 * store must hold what it held, and finish the work. Returns the number of steps. */
static unsigned kill_at_each_step(struct lmdb_fixture *f, const struct whole *w,
                                  void (*work)(struct lmdb_fixture *f))
{
    for (unsigned steps = 1;; steps++) {
        int status = 0;
        lmdb_files_restore(f, w->files);
        pid_t child = fork();
        assert_true(child >= 0);
        if (child == 0) {
            steps_left = steps;
            work(f);
            _exit(0);
        }
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_true(status == 0 || status == W_EXITCODE(KILLED, 0));
        work(f);
        assert_false(f->store->was_mended);
        assert_holds(f, &w->content);
        assert_dense(f, 115);
        assert_in_range(lmdb_disk_bytes(f, "{data,new}"), 0, 4 * MIB); /* with the headroom */
        lmdb_close(f);
        if (status == 0) return steps;
    }
}

static void open_and_idle(struct lmdb_fixture *f)
{
    lmdb_open(f, 0);
    idle(f, 3);
}

static void a_kill_during_compaction_loses_nothing(void **state)
{
    const uint32_t count = 300;
    struct lmdb_fixture *f = *state;

    lmdb_open(f, 0);
    fill(f, count, SHARD_BYTES);
    keep_every(f, count, 3);
    struct whole w = close_whole(f);

    assert_true(kill_at_each_step(f, &w, open_and_idle) > 10);
    free_whole(&w);
}

/* Leaves few records in a large data file. */
static void bloat(struct lmdb_fixture *f)
{
    const uint32_t count = 12000;

    lmdb_open(f, 0);
    fill(f, count, SHERD_STORED_INLINE_MAX);
    keep_every(f, count, 200);
    put(f, 0, 1000); /* in the tail */
    end_turn(f);
    assert_true(lmdb_disk_bytes(f, "data") > UINT64_C(6) * MIB);
}

static void the_data_file_shrinks_under_a_running_store(void **state)
{
    struct lmdb_fixture *f = *state;
    struct content kept = {0};

    bloat(f);
    assert_int_equal(content_read(f->store, &kept), 0);
    idle(f, 3);
    assert_in_range(lmdb_disk_bytes(f, "*"), 0, 4 * MIB);
    assert_holds(f, &kept);
    lmdb_change(f, 100, 10);
    content_free(&kept);
    assert_int_equal(content_read(f->store, &kept), 0);
    lmdb_close(f);
    lmdb_open(f, 0);
    assert_holds(f, &kept);
    content_free(&kept);
}

static void a_kill_during_shrinking_loses_nothing(void **state)
{
    struct lmdb_fixture *f = *state;

    bloat(f);
    struct whole w = close_whole(f);

    assert_true(kill_at_each_step(f, &w, open_and_idle) > 5);
    free_whole(&w);
}

/* Format 4 */

/* Puts the shards into the database under their addresses as ids, every other one in pieces. */
static int put_old_shard(void *context, struct sherd_stored_name name, struct sherd_bytes records)
{
    static uint8_t data[SHARD_BYTES];
    struct sherd_lmdb_turn *t = context;
    struct sherd_bytes_reader in = sherd_bytes_read(records);
    struct sherd_stored_record stored;
    uint8_t bytes[SHERD_STORED_PIECE_KEY_BYTES];

    assert_int_equal(sherd_stored_next(&in, &stored), 1);
    const struct sherd_lmdb_shard shard = sherd_lmdb_shard_of(name, &stored, 0);
    const size_t most = name.partition == 0 ? shard.size : SHERD_LMDB_PAGE_VALUE_BYTES;

    assert_int_equal(sherd_lmdb_shard_copy(t->shards, &shard, data), 0);
    for (size_t at = 0; at < shard.size; at += most) {
        MDB_val key = {sherd_stored_piece_key(shard.address, name, (uint16_t)(at / most), bytes),
                       bytes};
        MDB_val value = {MIN(most, shard.size - at), data + at};
        assert_int_equal(mdb_put(t->env->txn, t->env->shards, &key, &value, 0), 0);
    }
    return 0;
}

/* cluster.upgrade has a store that the last release wrote itself. */
static struct whole make_old_store(struct lmdb_fixture *f)
{
    struct whole w = {0};

    lmdb_open(f, 0);
    fill(f, 300, SHARD_BYTES);
    assert_int_equal(content_read(f->store, &w.content), 0);
    struct sherd_lmdb_turn *t = sherd_lmdb_turn_of(f->store);

    assert_int_equal(mdb_drop(t->env->txn, t->env->shards, 0), 0);
    assert_int_equal(sherd_lmdb_journal_each(t->journal, put_old_shard, t), 0);
    t->metadata->now.has_older_format = true;
    assert_int_equal(sherd_lmdb_metadata_put_format(t->metadata), 0);
    assert_int_equal(sherd_lmdb_turn_commit(t), 0);
    lmdb_close(f);
    assert_int_equal(sherd_segments_remove_all(f->directory), 0);
    w.files = lmdb_files_read(f);
    w.data = read_whole(f->data, &w.size);
    return w;
}

static void a_kill_during_the_upgrade_loses_nothing(void **state)
{
    struct lmdb_fixture *f = *state;
    struct whole w = make_old_store(f);

    assert_true(kill_at_each_step(f, &w, open_and_idle) > 20);
    free_whole(&w);
}

static void an_upgrade_without_room_changes_nothing(void **state)
{
    struct lmdb_fixture *f = *state;
    struct whole w = make_old_store(f);
    size_t size = 0;

    room = (size_t)3 * MIB;
    assert_int_equal(lmdb_try_open(f, 0), -ENOSPC);
    room = SIZE_MAX;
    is_unsynced = false;
    unsigned char *data = read_whole(f->data, &size);

    assert_true(size == w.size && memcmp(data, w.data, size) == 0);
    assert_int_equal(lmdb_disk_bytes(f, "{new,segment-*}"), 0);
    lmdb_open(f, 0);
    assert_holds(f, &w.content);
    free(data);
    free_whole(&w);
}

static void a_damaged_old_store_is_mended_and_upgraded(void **state)
{
    struct lmdb_fixture *f = *state;
    struct whole w = make_old_store(f);
    const uint8_t key[] = {4, 0, 201, 0, 0, 0, 0, 1}; /* the start of a record of partition 1 */

    flip_in_file(f, key, sizeof(key));
    lmdb_open(f, 0);
    assert_int_equal(lmdb_disk_bytes(f, "segment-*") / SHARD_BYTES, 150);
    assert_int_equal(go_on(f, &w.content), 1);
    free_whole(&w);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, lmdb_setup, lmdb_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(small_turns_share_the_sync_of_a_segment),
        TEST(deletes_and_drops_give_space_back),
        TEST(a_partition_may_be_dropped_and_written_in_one_turn),
        TEST(overwrites_without_a_pause_leave_few_dead_bytes),
        TEST(the_limit_holds_and_deletes_make_room),
        TEST(a_kill_during_compaction_loses_nothing),
        TEST(the_data_file_shrinks_under_a_running_store),
        TEST(a_kill_during_shrinking_loses_nothing),
        TEST(a_kill_during_the_upgrade_loses_nothing),
        TEST(an_upgrade_without_room_changes_nothing),
        TEST(a_damaged_old_store_is_mended_and_upgraded),
    };

    return cmocka_run_group_tests_name("store_lmdb_segments", tests, NULL, NULL);
}
