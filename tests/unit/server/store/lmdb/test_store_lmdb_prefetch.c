/* test_store_lmdb_prefetch.c - what a durable store asks of the disk before it needs it. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

#include "server/store/lmdb/format/pages.h"
#include "server/store/lmdb/lmdb.h"
#include "tests/support/random.h"
#include "tests/unit/server/store/lmdb/lmdb_fixture.h"
#include "tests/unit/server/store/store_content.h"
#include "tests/unit/server/store/store_model.h"

enum {
    LMDB_PAGE_BYTES = 4096, /* whatever the kernel has */
    PARTITION = 3,
    GROUP = 3,
    PAGE_HEAD_BYTES = 16, /* of LMDB */
    PAGE_PAD_AT = 8,      /* two bytes of that say nothing */
    KEY_BYTES = 12,
    SHARD_BYTES_MAX = 300000,
    WINDOW_BYTES = 128 << 10, /* of one advice, that Linux is sure to read */
    KEYS_TO_NOTICE = 200,     /* after so many a store knows whether it is cold */
    SAMPLE_KEYS = 66,         /* of whole groups, between two looks at the disk */
    AHEAD_BYTES_MAX = (1 << 20) + SHARD_BYTES_MAX,
};

enum { IN_RECORD, IN_LEAF, ONE_PAGE, LARGE };

static const struct row {
    const char *name;
    size_t shard_size;
    unsigned keys;
} rows[] = {
    [IN_RECORD] = {"shards in their records", 100,             1500},
    [IN_LEAF] = {"shards that share pages", 1000,            1500},
    [ONE_PAGE] = {"shards of one page",      3000,            300 },
    [LARGE] = {"large shards",            SHARD_BYTES_MAX, 12  },
};

/* The disk: how much the thread seems to read from it, and what was asked for in advance. */
static struct {
    bool is_real; /* the kernel is asked, and nothing is noted here */
    long blocks, blocks_a_sample;
    uint64_t waited_us, us_a_look; /* at the clock */
    unsigned leaves;
    uint8_t asked[16 << 20];
    size_t size;
} disk;

/* NULL: no test looks at so much. */
static uint8_t *more_asked(size_t size)
{
    if (size > sizeof(disk.asked) - disk.size) return NULL;
    disk.size += size;
    return disk.asked + disk.size - size;
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
int __wrap_getrusage(int who, struct rusage *usage);
int __wrap_posix_fadvise(int fd, off_t at, off_t size, int advice);
uint64_t __wrap_sherd_clock_now_us(void);
uint64_t __real_sherd_clock_now_us(void);
int __real_getrusage(int who, struct rusage *usage);
int __real_posix_fadvise(int fd, off_t at, off_t size, int advice);

uint64_t __wrap_sherd_clock_now_us(void)
{
    disk.waited_us += disk.us_a_look;
    return __real_sherd_clock_now_us() + disk.waited_us;
}

int __wrap_getrusage(int who, struct rusage *usage)
{
    if (disk.is_real) return __real_getrusage(who, usage);
    assert_int_equal(who, RUSAGE_THREAD);
    disk.blocks += disk.blocks_a_sample;
    *usage = (struct rusage){.ru_inblock = disk.blocks};
    return 0;
}

int __wrap_posix_fadvise(int fd, off_t at, off_t size, int advice)
{
    if (disk.is_real) return __real_posix_fadvise(fd, at, size, advice);
    if (advice == POSIX_FADV_RANDOM) return 0;
    uint8_t *to = more_asked((size_t)size);

    assert_true(size <= WINDOW_BYTES);
    assert_int_equal(advice, POSIX_FADV_WILLNEED);
    disk.leaves++;
    if (to) assert_true(pread(fd, to, (size_t)size, at) >= 0);
    return 0;
}

/* NOLINTEND(bugprone-reserved-identifier) */

static bool was_asked(struct sherd_bytes bytes)
{
    return memmem(disk.asked, disk.size, bytes.data, bytes.size) != NULL;
}

/* In the order of their numbers. The key borrows `text`. */
static struct sherd_store_key key_of(unsigned number, char text[KEY_BYTES])
{
    snprintf(text, KEY_BYTES, "key-%07u", number % 10000000);
    return (struct sherd_store_key){
        PARTITION, 1 + (uint64_t)number * 1000, {text, KEY_BYTES - 1}
    };
}

/* No other has these bytes. Valid until the next call. */
static struct sherd_bytes shard_of(const struct row *row, unsigned number)
{
    static uint64_t words[SHARD_BYTES_MAX / sizeof(uint64_t)];
    uint64_t random = 1 + number;

    for (size_t i = 0; i * sizeof(words[0]) < row->shard_size; i++)
        words[i] = random_next(&random);
    return (struct sherd_bytes){words, row->shard_size};
}

/* Shards come in another order than their keys have: 7 divides no row's number of them. */
static void fill(struct lmdb_fixture *f, const struct row *row)
{
    char text[KEY_BYTES];

    disk.blocks_a_sample = 0;
    lmdb_open(f, 0);
    for (unsigned i = 0; i < row->keys; i++) {
        unsigned number = i * 7 % row->keys;
        struct sherd_store_key key = key_of(number, text);
        assert_int_equal(put_new(f->store, &key, shard_of(row, number), NULL), 0);
    }
    lmdb_merge_all(f);
}

static void expect_group(struct sherd_store *s, unsigned first, const bool with_shards[GROUP])
{
    struct sherd_store_key keys[GROUP];
    char texts[GROUP][KEY_BYTES];

    for (unsigned i = 0; i < GROUP; i++)
        keys[i] = key_of(first + i, texts[i]);
    disk.size = 0;
    s->ops->expect(s, keys, with_shards, GROUP);
}

static const bool all_shards[GROUP] = {true, true, true};

static void let_it_notice(struct sherd_store *s, long blocks_a_sample)
{
    disk.blocks_a_sample = blocks_a_sample;
    for (unsigned i = 0; i < KEYS_TO_NOTICE; i += GROUP)
        expect_group(s, 0, (const bool[GROUP]){false});
    disk.size = disk.leaves = 0;
}

static void for_each_row(struct lmdb_fixture *f,
                         void (*check)(struct sherd_store *s, const struct row *row))
{
    for (const struct row *row = rows; row < rows + sizeof(rows) / sizeof(rows[0]); row++) {
        print_message("%s\n", row->name);
        fill(f, row);
        let_it_notice(f->store, KEYS_TO_NOTICE);
        check(f->store, row);
        lmdb_close(f);
        assert_int_equal(sherd_store_lmdb_remove(f->directory), 0);
    }
}

static void check_groups(struct sherd_store *s, const struct row *row)
{
    const size_t page_size = (size_t)sysconf(_SC_PAGESIZE);
    char text[KEY_BYTES];

    for (unsigned i = 0; i < row->keys; i++) {
        if (i % GROUP == 0) expect_group(s, i, all_shards);
        assert_true(was_asked(key_of(i, text).key));
        assert_true(was_asked(shard_of(row, i)));
        assert_true(disk.size <= GROUP * (row->shard_size + 3 * page_size));
    }
}

static void expected_keys_are_asked_for_with_their_shards(void **state)
{
    for_each_row(*state, check_groups);
}

static void check_walk(struct sherd_store *s, const struct row *row)
{
    const size_t page_size = (size_t)sysconf(_SC_PAGESIZE);
    struct sherd_store_key cursor = {.partition = PARTITION}, key;
    struct sherd_record record;
    unsigned count = MIN(row->keys, 100), unasked = 0;
    const size_t ahead = AHEAD_BYTES_MAX;

    for (unsigned i = 0; i < count; i++, cursor = key) {
        unasked += !was_asked(shard_of(row, i));
        assert_int_equal(s->ops->next(s, PARTITION, &cursor, true, &key, &record), 1);
        assert_memory_equal(record.entries[0].shard.data, shard_of(row, i).data, row->shard_size);
        /* Not much further than it has come, and not again and again. */
        assert_true(disk.size < (i + 1) * 2 * (row->shard_size + page_size) + ahead);
    }
    if (row->shard_size > SHERD_STORED_INLINE_MAX) assert_true(unasked <= count / 4);
}

static void a_walk_asks_for_the_shards_ahead(void **state) { for_each_row(*state, check_walk); }

static void shards_that_nobody_wants_are_not_asked_for(void **state)
{
    const struct row *row = &rows[ONE_PAGE];
    struct lmdb_fixture *f = *state;
    struct sherd_store_key cursor = {.partition = PARTITION}, key;
    struct sherd_record record;

    fill(f, row);
    let_it_notice(f->store, KEYS_TO_NOTICE);
    assert_int_equal(f->store->ops->next(f->store, PARTITION, &cursor, false, &key, &record), 1);
    assert_int_equal(f->store->ops->load(f->store, &key, false, &record), 0);
    assert_int_equal(disk.size, 0);
    expect_group(f->store, 0, (const bool[GROUP]){false, true, false});
    for (unsigned i = 0; i < GROUP; i++)
        assert_int_equal(was_asked(shard_of(row, i)), i == 1);
}

static void nothing_is_asked_while_the_disk_is_hardly_needed(void **state)
{
    static const long blocks[] = {0, SAMPLE_KEYS, SAMPLE_KEYS - 1};
    struct lmdb_fixture *f = *state;
    struct sherd_store_key cursor = {.partition = PARTITION}, key;
    struct sherd_record record;

    fill(f, &rows[IN_LEAF]);
    for (size_t i = 0; i < sizeof(blocks) / sizeof(blocks[0]); i++) {
        bool is_cold = blocks[i] >= SAMPLE_KEYS;
        let_it_notice(f->store, blocks[i]);
        expect_group(f->store, 0, all_shards);
        assert_int_equal(disk.size != 0, is_cold);
        disk.size = 0;
        cursor.hash += 100000;
        assert_int_equal(f->store->ops->next(f->store, PARTITION, &cursor, true, &key, &record), 1);
        assert_int_equal(disk.size != 0, is_cold);
    }
}

static void no_leaf_is_asked_for_one_key_or_for_what_was_just_written(void **state)
{
    struct lmdb_fixture *f = *state;
    char text[KEY_BYTES];
    struct sherd_store_key key = key_of(1, text);

    fill(f, &rows[IN_RECORD]);
    let_it_notice(f->store, KEYS_TO_NOTICE);
    f->store->ops->expect(f->store, &key, all_shards, 1);
    assert_int_equal(disk.leaves, 0);
    forget_key(f->store, &key);
    expect_group(f->store, 0, all_shards);
    assert_int_equal(disk.leaves, GROUP - 1);
}

static void a_cold_store_gives_the_same_results(void **state)
{
    struct lmdb_fixture *f = *state;

    lmdb_open(f, 0);
    let_it_notice(f->store, KEYS_TO_NOTICE);
    check_against_model(f->store);
    assert_true(disk.leaves > 1000);
}

/* Opens the file beside the store. The root of that database is a branch. */
static int open_at_root(struct lmdb_fixture *f, const char *database, struct sherd_lmdb_tree *tree)
{
    struct sherd_lmdb_turn *m = sherd_lmdb_turn_of(f->store);
    MDB_val name = sherd_lmdb_val(database, strlen(database)), value;
    int fd = open(f->data, O_RDWR | O_CLOEXEC);

    assert_true(fd >= 0);
    assert_int_equal(mdb_get(m->env->txn, m->env->main, &name, &value), 0);
    assert_int_equal(sherd_lmdb_pages_tree(sherd_lmdb_bytes(value), tree), 0);
    assert_true(tree->depth > 1);
    return fd;
}

static void flip(int fd, uint64_t page, unsigned bit)
{
    off_t at = (off_t)page * LMDB_PAGE_BYTES + bit / 8;
    uint8_t byte = 0;

    assert_int_equal(pread(fd, &byte, 1, at), 1);
    byte ^= (uint8_t)(1u << bit % 8);
    assert_int_equal(pwrite(fd, &byte, 1, at), 1);
}

/* Every bit in turn. The sanitizers see where it reads. */
static void a_damaged_branch_leads_nowhere_outside_of_it(void **state)
{
    struct lmdb_fixture *f = *state;
    const uint32_t page_size = LMDB_PAGE_BYTES;
    const struct sherd_bytes key = {"", 1};
    struct sherd_lmdb_tree tree;
    int fd = -1;

    fill(f, &rows[ONE_PAGE]);
    fd = open_at_root(f, SHERD_LMDB_DB_RECORDS, &tree);
    for (unsigned bit = 0; bit < page_size * 8; bit++) {
        bool is_in_head = bit < 8 * PAGE_HEAD_BYTES && bit / 16 != PAGE_PAD_AT / 2;
        uint64_t leaf = 0;
        flip(fd, tree.root, bit);
        int rc = sherd_lmdb_pages_find_leaf(fd, page_size, &tree, key, &leaf);
        assert_true(rc == -EUCLEAN || (rc == 0 && !is_in_head));
        flip(fd, tree.root, bit);
    }
    close(fd);
}

/* LMDB refuses all else in that transaction: it must not pass for a fault that goes by. */
static void damage_that_is_met_in_advance_is_damage(void **state)
{
    struct lmdb_fixture *f = *state;
    struct sherd_lmdb_tree tree;
    uint16_t first_node = 0;
    int fd = -1;

    fill(f, &rows[ONE_PAGE]);
    fd = open_at_root(f, SHERD_LMDB_DB_RECORDS, &tree);
    assert_int_equal(
        pread(fd, &first_node, 2, (off_t)tree.root * LMDB_PAGE_BYTES + PAGE_HEAD_BYTES), 2);
    flip(fd, tree.root, first_node * 8u + 30); /* its child lies far beyond the file */
    close(fd);
    let_it_notice(f->store, KEYS_TO_NOTICE);
    expect_group(f->store, 0, all_shards);
    assert_int_equal(f->store->ops->sync(f->store), -ENOTRECOVERABLE);
}

/* Since the last call, by this thread. */
static long blocks_read(void)
{
    static long before;
    struct rusage usage;

    assert_int_equal(getrusage(RUSAGE_THREAD, &usage), 0);
    long blocks = usage.ru_inblock - before;
    before = usage.ru_inblock;
    return blocks;
}

/* What the store has mapped would stay in memory: so it is opened anew. */
static void drop_from_page_cache(struct lmdb_fixture *f)
{
    lmdb_close(f);
    struct lmdb_files *files = lmdb_files_read(f);

    lmdb_open(f, 0);
    for (size_t i = 0; i < files->count; i++) {
        int fd = open(files->list[i].path, O_RDONLY | O_CLOEXEC);
        assert_int_equal(posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED), 0);
        close(fd);
    }
    lmdb_files_free(files);
}

/* The kernel counts a block for the call that asks the disk for it, not for one that waits. */
static void a_real_disk_is_asked_before_the_keys_are_loaded(void **state)
{
    const struct row *row = &rows[ONE_PAGE];
    struct lmdb_fixture *f = *state;
    struct sherd_record record;
    char text[KEY_BYTES];
    long in_advance = 0, on_load = 0;

    disk.is_real = true;
    fill(f, row);
    drop_from_page_cache(f);
    for (unsigned i = 0; i < row->keys; i++) {
        struct sherd_store_key key = key_of(i, text);
        if (i == KEYS_TO_NOTICE) in_advance = on_load = 0;
        if (i % GROUP == 0) expect_group(f->store, i, all_shards);
        in_advance += blocks_read();
        assert_int_equal(f->store->ops->load(f->store, &key, true, &record), 0);
        assert_memory_equal(record.entries[0].shard.data, shard_of(row, i).data, row->shard_size);
        on_load += blocks_read();
    }
    if (in_advance + on_load < row->keys - KEYS_TO_NOTICE) { /* not even a block a key */
        print_message("%s is on no disk whose reads are counted\n", f->directory);
        skip();
    }
    assert_in_range(on_load, 0, in_advance / 10);
}

static uint64_t records_in_file(struct lmdb_fixture *f)
{
    struct sherd_lmdb_turn *m = sherd_lmdb_turn_of(f->store);
    MDB_stat stat;

    assert_int_equal(sherd_lmdb_turn_begin(m), 0);
    assert_int_equal(mdb_stat(m->env->txn, m->env->records, &stat), 0);
    return stat.ms_entries;
}

/* How many records of a dropped partition a sync deletes. */
static uint64_t cleaned_in_a_sync(struct lmdb_fixture *f)
{
    uint64_t before = records_in_file(f);

    assert_int_equal(f->store->ops->sync(f->store), 0);
    return before - records_in_file(f);
}

static void cleaning_waits_for_the_disk_only_briefly(void **state)
{
    struct lmdb_fixture *f = *state;

    fill(f, &rows[IN_LEAF]);
    f->store->ops->drop_partition(f->store, PARTITION);
    disk.us_a_look = 5000;
    disk.blocks_a_sample = 8;
    assert_in_range(cleaned_in_a_sync(f), 1, 4);
    disk.blocks_a_sample = 0; /* it is only the machine that is busy */
    disk.waited_us += 100000;
    assert_true(cleaned_in_a_sync(f) > 100);
    disk.us_a_look = 0;
}

static void so_does_a_merge_in_a_pause(void **state)
{
    enum { KEYS = 30 }; /* too few to be merged as they come */
    struct lmdb_fixture *f = *state;
    const struct sherd_lmdb_index *index = NULL;
    char text[KEY_BYTES];

    lmdb_open(f, 0);
    index = &sherd_lmdb_turn_of(f->store)->journal->index[PARTITION];
    for (unsigned i = 0; i < KEYS; i++) {
        struct sherd_store_key key = key_of(i, text);
        assert_int_equal(put_new(f->store, &key, shard_of(&rows[IN_RECORD], i), NULL), 0);
    }
    assert_int_equal(f->store->ops->sync(f->store), 0);
    disk.us_a_look = 5000;
    disk.blocks_a_sample = 8;
    lmdb_sync_after_pause(f);
    disk.us_a_look = 0;
    assert_in_range(KEYS - index->count, 1, 5);
}

static int end_real_disk(void **state)
{
    disk.is_real = false;
    return lmdb_teardown(state);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, lmdb_setup, lmdb_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(expected_keys_are_asked_for_with_their_shards),
        TEST(a_walk_asks_for_the_shards_ahead),
        TEST(shards_that_nobody_wants_are_not_asked_for),
        TEST(nothing_is_asked_while_the_disk_is_hardly_needed),
        TEST(no_leaf_is_asked_for_one_key_or_for_what_was_just_written),
        TEST(cleaning_waits_for_the_disk_only_briefly),
        TEST(so_does_a_merge_in_a_pause),
        TEST(a_cold_store_gives_the_same_results),
        TEST(a_damaged_branch_leads_nowhere_outside_of_it),
        TEST(damage_that_is_met_in_advance_is_damage),
        cmocka_unit_test_setup_teardown(a_real_disk_is_asked_before_the_keys_are_loaded,
                                        lmdb_setup_on_disk, end_real_disk),
    };

    return cmocka_run_group_tests_name("store_lmdb_prefetch", tests, NULL, NULL);
}
