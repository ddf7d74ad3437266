/* test_hot.c - the copies in memory of a real store on disk: which are kept, and when they go. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "server/store/hot.h"
#include "tests/support/random.h"

enum { SMALL = 1000, LARGE = 100000, TOO_LARGE = 200000, CAPACITY = 1000000, OTHER = 1 };

static struct {
    char directory[64];
    struct sherd_store *disk;
    struct sherd_hot *hot;
    struct sherd_namespaces namespaces;
    uint8_t bytes[TOO_LARGE];
} w;

static void follow(void)
{
    sherd_hot_follow(w.hot, &w.namespaces);
    sherd_hot_limit(w.hot, CAPACITY, CAPACITY);
}

static int set_up(void **state)
{
    struct sherd_store_disk_config config = {.directory = w.directory, .sync_ms = 1000};

    (void)state;
    strcpy(w.directory, "/tmp/sherd-hot-XXXXXX");
    assert_non_null(mkdtemp(w.directory));
    assert_int_equal(sherd_store_disk_open(&config, &w.disk), 0);
    w.hot = sherd_hot_new(w.disk);
    w.namespaces.count = 2;
    for (uint16_t i = 0; i < 2; i++)
        w.namespaces.list[i] = (struct sherd_namespace){
            .id = i, .first = i, .partitions = 1, .k = 2, .hot_percent = 15};
    follow();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    sherd_hot_free(w.hot);
    w.disk->ops->close(w.disk);
    return sherd_store_disk_remove(w.directory);
}

static struct sherd_store_key key_of(uint16_t partition, const unsigned *number)
{
    return (struct sherd_store_key){
        partition, sherd_hash_key(1, number, sizeof(*number)), {number, sizeof(*number)}
    };
}

static struct sherd_record record_of(unsigned number, size_t size)
{
    struct sherd_record record = {.count = 1};

    memset(w.bytes, (int)number, size);
    record.entries[0] = (struct sherd_entry){
        .ballot = {.clock = number + 1},
        .committed = true,
        .has_shard = true,
        .crc = sherd_crc32c(w.bytes, size),
        .shard = {w.bytes, size}
    };
    return record;
}

/* As the service reads. Returns whether it was a hit. */
static bool read_key(uint16_t partition, unsigned number, size_t size)
{
    struct sherd_store_key key = key_of(partition, &number);
    struct sherd_record want = record_of(number, size), got;
    zmq_msg_t *frame = NULL, own;

    if (sherd_hot_read(w.hot, &key, true, &got, &frame)) {
        assert_int_equal(got.entries[0].ballot.clock, number + 1);
        assert_int_equal(got.entries[0].shard.size, size);
        assert_memory_equal(got.entries[0].shard.data, w.bytes, size);
        assert_int_equal(frame != NULL, size > SHERD_SHARD_SMALL_MAX);
        return true;
    }
    assert_int_equal(zmq_msg_init_size(&own, size), 0);
    want.entries[0].shard.data = memcpy(zmq_msg_data(&own), w.bytes, size);
    sherd_hot_offer(w.hot, &key, &want, size > SHERD_SHARD_SMALL_MAX ? &own : NULL);
    zmq_msg_close(&own);
    return false;
}

static void a_read_promotes_and_a_change_demotes(void **state)
{
    const struct sherd_hot_stats *stats = sherd_hot_stats(w.hot, 0);

    (void)state;
    for (unsigned n = 0; n < 2; n++) {
        struct sherd_store_key key = key_of(0, &n);

        assert_false(read_key(0, n, n ? LARGE : SMALL));
        assert_true(read_key(0, n, n ? LARGE : SMALL));
        sherd_hot_drop(w.hot, &key);
        assert_false(sherd_hot_has(w.hot, &key));
    }
    assert_true(stats->hits == 2 && stats->misses == 2);
    assert_true(stats->promotions == 2 && stats->demotions == 2);
    assert_true(stats->shards == 0 && stats->bytes == 0 && sherd_hot_bytes(w.hot) == 0);
}

static void only_a_decided_and_whole_record_is_promoted(void **state)
{
    unsigned number = 1;
    struct sherd_store_key key = key_of(0, &number);

    (void)state;
    for (int fault = 0; fault < 3; fault++) {
        struct sherd_record record = record_of(number, SMALL);

        record.entries[0].committed = fault != 0;
        record.entries[0].has_shard = fault != 1;
        record.count = fault == 2 ? 2 : 1;
        sherd_hot_offer(w.hot, &key, &record, NULL);
        assert_false(sherd_hot_has(w.hot, &key));
    }
}

static void a_check_drops_a_damaged_copy(void **state)
{
    unsigned number = 1;
    struct sherd_store_key key = key_of(0, &number);
    struct sherd_record record = record_of(number, SMALL);

    (void)state;
    w.bytes[7] ^= 1;
    sherd_hot_offer(w.hot, &key, &record, NULL);
    assert_false(sherd_hot_check(w.hot, &key));
    assert_false(read_key(0, number, SMALL));
    assert_true(sherd_hot_check(w.hot, &key));
}

static void copies_go_with_their_partition_and_namespace(void **state)
{
    (void)state;
    read_key(0, 1, SMALL);
    read_key(OTHER, 1, SMALL);
    const struct sherd_store_key stored = {
        .key = {"k", 1}
    };
    const struct sherd_change bounds = {.bounds = true};

    assert_int_equal(w.disk->ops->apply(w.disk, &stored,
                                        &(struct sherd_record){.promised.clock = 1}, &bounds, NULL),
                     0);
    w.disk->ops->drop_partition(w.disk, 0);
    assert_false(read_key(0, 1, SMALL));
    assert_true(read_key(OTHER, 1, SMALL));
    w.namespaces.list[OTHER].id = 9; /* dropped, and another has its place */
    follow();
    assert_false(read_key(OTHER, 1, SMALL));
    assert_true(read_key(0, 1, SMALL));
}

static void shares_hold_whatever_is_read(void **state)
{
    uint64_t random = 3;

    (void)state;
    for (unsigned i = 0; i < 5000; i++) {
        unsigned number = (unsigned)(random_next(&random) % (1 + i % 400));
        const struct sherd_hot_stats *stats = sherd_hot_stats(w.hot, i % 2);

        read_key(i % 2, number, number % 50 == 7 ? LARGE / 4 : (size_t)number * 9);
        assert_true(stats->bytes <= stats->bytes_max && stats->bytes_max == 150000);
        assert_int_equal(stats->promotions - stats->demotions, stats->shards);
    }
    assert_true(sherd_hot_stats(w.hot, 0)->demotions > 0);
    read_key(0, 999, TOO_LARGE);
    assert_false(read_key(0, 999, TOO_LARGE));
    sherd_hot_limit(w.hot, CAPACITY, CAPACITY / 10);
    assert_in_range(sherd_hot_bytes(w.hot), CAPACITY / 40, CAPACITY / 10);
    w.namespaces.list[0].hot_percent = w.namespaces.list[OTHER].hot_percent = 0;
    follow();
    assert_false(sherd_hot_is_used(w.hot));
    assert_null(sherd_hot_stats(w.hot, 0));
}

/* Reads each of 100 keys once. Returns the hits. */
static unsigned read_hundred(unsigned first)
{
    unsigned hits = 0;

    for (unsigned n = first; n < first + 100; n++)
        hits += read_key(0, n, SMALL);
    return hits;
}

static void a_scan_displaces_little_and_new_favourites_get_in(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 3; i++)
        read_hundred(0);
    for (unsigned i = 10; i < 30; i++)
        read_hundred(100 * i);
    assert_in_range(read_hundred(0), 95, 100); /* the frequencies are estimates */
    for (unsigned i = 0; i < 7; i++)
        read_hundred(100);
    assert_in_range(read_hundred(100), 95, 100);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(a_read_promotes_and_a_change_demotes),
        CASE(only_a_decided_and_whole_record_is_promoted),
        CASE(a_check_drops_a_damaged_copy),
        CASE(copies_go_with_their_partition_and_namespace),
        CASE(shares_hold_whatever_is_read),
        CASE(a_scan_displaces_little_and_new_favourites_get_in),
    };

    return cmocka_run_group_tests_name("hot", tests, NULL, NULL);
}
