/* Large shards in a file whose free pages lie apart. The clock by which LMDB's search for pages is
 * judged is a stand-in. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "server/store/lmdb/lmdb.h"
#include "tests/support/random.h"
#include "tests/unit/server/store/lmdb/lmdb_fixture.h"
#include "tests/unit/server/store/store_content.h"
#include "tests/unit/server/store/store_model.h"

enum {
    SEGMENT = SHERD_LMDB_SEGMENT_BYTES,
    HOLES = 12000, /* of one page each */
    LARGE = 100 * SEGMENT,
    HUGE_BYTES = 1000 * SEGMENT,
    BEARABLE_US = 100 * 50, /* for the pages of a large one */
    BEARABLE_US_MAX = 12500,
    EXCESS_US_MAX = 50000,
    SYNC_EVERY = 100,
    SYNC_MS = 60000,
};

static uint8_t noise[HUGE_BYTES];
static uint64_t search_us;

uint64_t __wrap_sherd_clock_thread_us(void);
uint64_t __wrap_sherd_clock_thread_us(void)
{
    static uint64_t now_us;

    return now_us += search_us;
}

static struct sherd_lmdb_turn *turn_of(struct lmdb_fixture *f)
{
    return sherd_lmdb_turn_of(f->store);
}

static void sync_store(struct lmdb_fixture *f)
{
    turn_of(f)->space->asked_us = 0; /* as if some time had passed */
    assert_int_equal(f->store->ops->sync(f->store), 0);
}

static struct sherd_store_key key_of(uint16_t partition, uint64_t hash)
{
    return (struct sherd_store_key){
        partition, hash, {"k", 1}
    };
}

/* Returns in how many values the shard lies. */
static uint64_t put(struct lmdb_fixture *f, uint16_t partition, uint64_t hash, size_t size)
{
    struct sherd_store_key key = key_of(partition, hash);
    uint64_t before = lmdb_shard_values(f);

    assert_int_equal(put_new(f->store, &key, (struct sherd_bytes){noise, size}, NULL), 0);
    return lmdb_shard_values(f) - before;
}

static void forget(struct lmdb_fixture *f, uint16_t partition, uint64_t hash)
{
    struct sherd_store_key key = key_of(partition, hash);

    forget_key(f->store, &key);
}

static bool is_read(struct lmdb_fixture *f, uint16_t partition, uint64_t hash, size_t size)
{
    struct sherd_store_key key = key_of(partition, hash);
    struct sherd_record record;

    assert_int_equal(f->store->ops->load(f->store, &key, true, &record), 0);
    assert_int_equal(record.count, 1);
    if (f->store->damaged) return false;
    assert_int_equal(record.entries[0].shard.size, size);
    assert_memory_equal(record.entries[0].shard.data, noise, size);
    return true;
}

/* Of partition 0 every other page becomes free. */
static void open_with_holes(struct lmdb_fixture *f)
{
    search_us = 0;
    lmdb_open(f, SYNC_MS);
    for (unsigned i = 0; i < 2 * HOLES; i++) {
        put(f, 0, i, SEGMENT);
        if (i % SYNC_EVERY == 0) sync_store(f);
    }
    for (unsigned i = 0; i < HOLES; i++) {
        forget(f, 0, 2 * (uint64_t)i);
        if (i % SYNC_EVERY == 0) sync_store(f);
    }
    lmdb_merge_all(f);
    sync_store(f);
}

/* Puts a large shard after a search of so many microseconds, and forgets it. */
static bool is_put_whole(struct lmdb_fixture *f, uint64_t us)
{
    uint64_t values;

    search_us = us;
    values = put(f, 0, UINT64_MAX, LARGE);
    forget(f, 0, UINT64_MAX);
    return values == 1;
}

/* The next large shards are put as segments. */
static void search_long(struct lmdb_fixture *f)
{
    assert_true(is_put_whole(f, 2 * (uint64_t)EXCESS_US_MAX));
}

static void open_again(struct lmdb_fixture *f)
{
    struct stat before, after;

    sync_store(f);
    lmdb_close(f);
    assert_int_equal(stat(f->data, &before), 0);
    lmdb_open(f, SYNC_MS);
    assert_int_equal(stat(f->data, &after), 0);
    assert_int_equal(after.st_ino, before.st_ino); /* not even mended */
}

static void segments_follow_long_searches_for_a_while(void **state)
{
    struct lmdb_fixture *f = *state;

    open_with_holes(f);
    for (unsigned i = 0; i < 3; i++) {
        assert_true(is_put_whole(f, BEARABLE_US + EXCESS_US_MAX));
        for (unsigned j = 0; j < EXCESS_US_MAX / BEARABLE_US; j++)
            assert_true(is_put_whole(f, 0));
    }
    assert_true(is_put_whole(f, BEARABLE_US + EXCESS_US_MAX));
    assert_true(is_put_whole(f, BEARABLE_US + 1));
    for (unsigned segments = 0; segments <= EXCESS_US_MAX; segments += LARGE / SEGMENT)
        assert_false(is_put_whole(f, 0));
    assert_true(is_put_whole(f, BEARABLE_US + 1));
    assert_true(is_put_whole(f, 0));
}

static void the_largest_shards_may_not_search_in_proportion(void **state)
{
    struct lmdb_fixture *f = *state;

    open_with_holes(f);
    search_us = BEARABLE_US_MAX + EXCESS_US_MAX + 1;
    assert_int_equal(put(f, 1, 0, HUGE_BYTES), 1);
    assert_int_equal(put(f, 1, 1, HUGE_BYTES), HUGE_BYTES / SEGMENT);
}

static void after_enospc_a_file_that_cannot_grow_gets_segments(void **state)
{
    struct lmdb_fixture *f = *state;
    struct sherd_lmdb_space *room = NULL;

    open_with_holes(f);
    put(f, 1, 0, 1); /* the room is not asked for again before the next sync */
    room = turn_of(f)->space;
    room->system_free_bytes = 0;
    room->system_bytes = 1; /* the least reserve */
    assert_true(is_put_whole(f, 0));
    room->useless_bytes = room->file_free_bytes; /* as ENOSPC leaves it */
    assert_true(f->store->ops->has_room(f->store, 1, LARGE, false));
    assert_false(is_put_whole(f, 0));
    room->system_free_bytes = UINT32_MAX;
    assert_true(is_put_whole(f, 0));
}

static void a_dropped_shard_is_one_chore(void **state)
{
    struct lmdb_fixture *f = *state;

    open_with_holes(f);
    search_long(f);
    put(f, 1, 0, HUGE_BYTES);
    f->store->ops->drop_partition(f->store, 1);
    turn_of(f)->metadata->now.dirt_id =
        turn_of(f)->metadata->now.next_id - 1; /* as if the cleaning had come so far */
    sync_store(f);
    assert_int_equal(lmdb_shard_values(f), HOLES);
}

static void segments_use_the_holes_up_and_then_end(void **state)
{
    struct lmdb_fixture *f = *state;
    struct stat before, after;
    unsigned count = 0;

    open_with_holes(f);
    search_long(f);
    sync_store(f);
    assert_int_equal(stat(f->data, &before), 0);
    for (; put(f, 1, count, LARGE) > 1; count++)
        sync_store(f);
    assert_in_range(count * (LARGE / SEGMENT), HOLES / 4, HOLES);
    assert_int_equal(stat(f->data, &after), 0);
    assert_int_equal(after.st_size, before.st_size);
    assert_int_equal(put(f, 2, 0, LARGE), 1); /* however long the last one took */
}

static void segments_are_read_kept_and_deleted(void **state)
{
    static const struct {
        size_t size, values;
    } rows[] = {
        {SEGMENT,                 1  },
        {SEGMENT + 1,             2  },
        {2 * (size_t)SEGMENT,     2  },
        {2 * (size_t)SEGMENT + 1, 3  },
        {LARGE - 1,               100}
    };
    const size_t count = sizeof(rows) / sizeof(rows[0]);
    struct lmdb_fixture *f = *state;

    open_with_holes(f);
    search_long(f);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(put(f, 1, i, rows[i].size), rows[i].values);
        assert_int_equal(put(f, 2, i, rows[i].size), rows[i].values);
        assert_true(is_read(f, 1, i, rows[i].size));
    }
    open_again(f);
    assert_int_equal(f->store->lacking[0], 0);
    f->store->ops->drop_partition(f->store, 2);
    for (unsigned i = 0; i < 1000 && turn_of(f)->metadata->now.dirt_id != 0; i++)
        sync_store(f);
    for (size_t i = 0; i < count; i++) {
        assert_true(is_read(f, 1, i, rows[i].size));
        forget(f, 1, i);
    }
    assert_int_equal(lmdb_shard_values(f), HOLES);
}

/* Puts a large shard as segments. Returns the key of one, a view of `bytes`. */
static MDB_val put_split(struct lmdb_fixture *f, uint16_t partition, uint16_t segment,
                         uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES])
{
    struct sherd_lmdb_turn *m = turn_of(f);
    MDB_val key = {0, bytes};

    key.mv_size = sherd_stored_segment_key(
        m->metadata->now.next_id, sherd_lmdb_name(&m->metadata->now, partition, 0), segment, bytes);
    split_next_shard(f->store);
    assert_int_equal(put(f, partition, 0, LARGE), LARGE / SEGMENT);
    return key;
}

/* ... and takes that one away, as a damaged page could. */
static void put_without(struct lmdb_fixture *f, uint16_t partition, uint16_t segment)
{
    uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES];
    MDB_val key = put_split(f, partition, segment, bytes);

    assert_int_equal(mdb_del(turn_of(f)->env->txn, turn_of(f)->env->shards, &key, NULL), 0);
}

static void a_flipped_bit_in_any_segment_is_noticed(void **state)
{
    static const uint16_t segments[] = {0, 50, 99};
    struct lmdb_fixture *f = *state;
    uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES];

    lmdb_open(f, 0);
    for (size_t i = 0; i < sizeof(segments) / sizeof(segments[0]); i++) {
        put_split(f, 1, 0, bytes);
        sync_store(f);
        assert_true(is_read(f, 1, 0, LARGE));
        flip_in_file(f, noise + (size_t)segments[i] * SEGMENT, SEGMENT);
        assert_false(is_read(f, 1, 0, LARGE));
        forget(f, 1, 0);
    }
}

/* As with a bad sector: its page is a SIGBUS. */
static void a_read_survives_an_unreadable_segment(void **state)
{
    struct lmdb_fixture *f = *state;
    uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES];
    MDB_val key, value;

    lmdb_open(f, 0);
    key = put_split(f, 1, 50, bytes);
    sync_store(f);
    assert_true(is_read(f, 1, 0, LARGE));
    assert_int_equal(mdb_get(turn_of(f)->env->txn, turn_of(f)->env->shards, &key, &value), 0);
    spoil_next_page((uint8_t *)value.mv_data -
                    SEGMENT); /* its own, or with large pages a later one */
    assert_false(is_read(f, 1, 0, LARGE));
}

static void a_segment_with_a_wrong_index_is_missed(void **state)
{
    struct lmdb_fixture *f = *state;
    struct sherd_lmdb_turn *m = NULL;
    uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes}, value = {SEGMENT, noise};

    lmdb_open(f, 0);
    m = turn_of(f);
    sherd_stored_segment_key(m->metadata->now.next_id, sherd_lmdb_name(&m->metadata->now, 1, 0),
                             100, bytes);
    put_without(f, 1, 99);
    assert_int_equal(mdb_put(m->env->txn, m->env->shards, &key, &value, 0), 0);
    open_again(f);
    assert_int_equal(f->store->lacking[0], 1 << 1);
}

static void a_missing_segment_is_found_and_the_others_go(void **state)
{
    struct lmdb_fixture *f = *state;

    lmdb_open(f, 0);
    put_without(f, 1, 0);
    put_without(f, 2, 50);
    put_without(f, 3, 99);
    open_again(f);
    assert_int_equal(f->store->lacking[0], 1 << 1 | 1 << 2 | 1 << 3);
    for (uint16_t partition = 1; partition <= 3; partition++) {
        assert_false(is_read(f, partition, 0, LARGE));
        forget(f, partition, 0);
    }
    assert_int_equal(lmdb_shard_values(f), 0);
}

/* Memory is taken, and segments are counted, by that size before any value is looked at. */
static void a_record_names_no_shard_larger_than_a_message(void **state)
{
    struct sherd_stored_record r =
                                   {
                                       .key = {"k", 1},
                                         .record.count = 1, .shard_ids = {1  }
    },
                               read;
    uint8_t bytes[SHERD_STORED_RECORD_BYTES_MAX];

    (void)state;
    r.record.entries[0] = (struct sherd_entry){.ballot.clock = 1, .has_shard = true};
    for (size_t over = 0; over < 2; over++) {
        r.record.entries[0].shard.size = SHERD_MESSAGE_BYTES_MAX + over;
        size_t size = (size_t)(sherd_stored_put(bytes, &r) - bytes);
        struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){bytes, size});
        assert_int_equal(sherd_stored_next(&in, &read), over ? -EBADMSG : 1);
    }
}

/* On disk: /dev/shm may be too small. */
#define TEST(name) cmocka_unit_test_setup_teardown(name, lmdb_setup_on_disk, lmdb_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(segments_follow_long_searches_for_a_while),
        TEST(the_largest_shards_may_not_search_in_proportion),
        TEST(after_enospc_a_file_that_cannot_grow_gets_segments),
        TEST(a_dropped_shard_is_one_chore),
        TEST(segments_use_the_holes_up_and_then_end),
        TEST(segments_are_read_kept_and_deleted),
        TEST(a_flipped_bit_in_any_segment_is_noticed),
        TEST(a_read_survives_an_unreadable_segment),
        TEST(a_segment_with_a_wrong_index_is_missed),
        TEST(a_missing_segment_is_found_and_the_others_go),
        cmocka_unit_test(a_record_names_no_shard_larger_than_a_message),
    };
    uint64_t random = 1;

    for (size_t i = 0; i < sizeof(noise); i++)
        noise[i] = (uint8_t)random_next(&random);
    return cmocka_run_group_tests_name("store_lmdb_segments", tests, NULL, NULL);
}
