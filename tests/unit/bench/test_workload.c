/* test_workload.c - which operation a benchmark's client does next, and to which record. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "bench/load/choose.h"
#include "bench/values.h"

enum { RECORDS = 1000, CHOICES = 100000, SEED = 1 };

static struct bench_workload workload_of(const char *name, uint64_t records)
{
    struct bench_workload load;

    assert_true(bench_workload_find(name, &load));
    load.records = records;
    return load;
}

static void shares_are_kept(void **state)
{
    static const struct {
        const char *name;
        double share[BENCH_KINDS];
    } rows[] = {
        {"a", {0.5, 0.5}         },
        {"d", {0.95, 0, 0.05}    },
        {"e", {0, 0, 0.05, 0.95} },
        {"f", {0.5, 0, 0, 0, 0.5}},
    };

    (void)state;
    for (size_t row = 0; row < sizeof(rows) / sizeof(rows[0]); row++) {
        struct bench_workload load = workload_of(rows[row].name, RECORDS);
        struct bench_chooser c = bench_chooser_of(&load, SEED, 0, 1);
        unsigned counts[BENCH_KINDS] = {0};
        for (unsigned i = 0; i < CHOICES; i++)
            counts[bench_choose_kind(&c)]++;
        for (unsigned kind = 0; kind < BENCH_KINDS; kind++)
            assert_in_range(counts[kind] + CHOICES,
                            (unsigned)(CHOICES * (1 + rows[row].share[kind] - 0.01)),
                            (unsigned)(CHOICES * (1 + rows[row].share[kind] + 0.01)));
    }
    assert_false(bench_workload_find("g", &(struct bench_workload){0}));
}

/* All clients together write each record once. */
static void in_order_means_all(void **state)
{
    struct bench_workload load = workload_of("write", RECORDS);
    unsigned seen[RECORDS] = {0};

    (void)state;
    for (unsigned client = 0; client < 3; client++) {
        struct bench_chooser c = bench_chooser_of(&load, SEED, client, 3);
        unsigned part = RECORDS * (client + 1) / 3 - RECORDS * client / 3;
        for (unsigned i = 0; i < part; i++)
            seen[bench_choose_record(&c, 0)]++;
    }
    for (unsigned i = 0; i < RECORDS; i++)
        assert_int_equal(seen[i], 1);
}

/* Only what is there; the newest most often. */
static void latest_are_the_newest_that_exist(void **state)
{
    enum { SURE = 10 };
    struct bench_workload load = workload_of("d", RECORDS);
    struct bench_chooser c = bench_chooser_of(&load, SEED, 1, 4);
    unsigned newest = 0, second = 0;

    (void)state;
    for (unsigned i = 0; i < SURE + 5; i++)
        assert_int_equal(bench_choose_insert(&c), RECORDS + 4 * i + 1);
    for (unsigned i = 0; i < CHOICES; i++) {
        uint64_t record = bench_choose_record(&c, SURE);
        assert_true(record < RECORDS || (record - RECORDS) % 4 == 1);
        assert_true(record <= RECORDS + 4 * (SURE - 1) + 1);
        newest += record == RECORDS + 4 * (SURE - 1) + 1;
        second += record == RECORDS + 4 * (SURE - 2) + 1;
    }
    assert_true(newest > second && second > CHOICES / RECORDS);
}

/* The record that is chosen most often, and in *per_mille how often. */
static uint64_t hottest_of(const struct bench_workload *load, unsigned *per_mille)
{
    struct bench_chooser c = bench_chooser_of(load, SEED, 0, 1);
    unsigned *seen = test_calloc(load->records, sizeof(*seen));
    uint64_t most = 0;

    for (unsigned i = 0; i < CHOICES; i++) {
        uint64_t record = bench_choose_record(&c, 0);
        if (++seen[record] > seen[most]) most = record;
    }
    *per_mille = seen[most] / (CHOICES / 1000);
    test_free(seen);
    return most;
}

static void zipfian_is_unequal(void **state)
{
    struct bench_workload load = workload_of("read", RECORDS);
    unsigned per_mille;

    (void)state;
    hottest_of(&load, &per_mille);
    assert_in_range(per_mille, 1, 2);
    load.wanted = BENCH_ZIPFIAN;
    assert_int_equal(hottest_of(&load, &per_mille), 0);
    assert_in_range(per_mille, 125, 133);
}

/* There it gets 1 / 26.469 of all operations, and its part of the cold ranks. */
static void the_hottest_record_is_as_hot_as_in_ycsb(void **state)
{
    static const char *const names[] = {"a", "b", "c", "e", "f"};

    (void)state;
    for (size_t row = 0; row < sizeof(names) / sizeof(names[0]); row++) {
        for (uint64_t records = 1000; records <= 1000000; records *= 1000) {
            struct bench_workload load = workload_of(names[row], records);
            unsigned per_mille;

            assert_int_not_equal(hottest_of(&load, &per_mille), 0);
            assert_in_range(per_mille, 36, 40);
        }
    }
}

static void values_tell_when_they_are_broken(void **state)
{
    unsigned char value[100];

    (void)state;
    for (size_t size = 1; size <= sizeof(value); size++) {
        struct bench_key key = bench_key_of(7, size, 16);
        bench_value_fill(size, value, size);
        bench_value_mark(&key, value, size);
        assert_true(bench_value_is_of(&key, value, size) && bench_value_is_whole(value, size));
        for (size_t at = 8; at + 8 < size && size >= 32; at++) {
            value[at] ^= 1;
            assert_false(bench_value_is_whole(value, size));
            value[at] ^= 1;
        }
    }
}

enum { DEPTH = 16 };

/* Goes through all batches as a rival's client does; nothing is read before it was written. How
 * many requests write. */
static unsigned count_writes_in_batches(const char *name, unsigned *reads)
{
    struct bench_workload load = workload_of(name, RECORDS);
    struct bench_chooser c = bench_chooser_of(&load, SEED, 0, 1);
    uint64_t room[3][DEPTH], there = RECORDS, left = CHOICES;
    struct bench_batch b = {.writes.list = room[0], .reads.list = room[1], .changes.list = room[2]};
    unsigned writes = 0;

    for (*reads = 0; left > 0 || b.changes.count > 0;) {
        left -= bench_choose_batch(&c, DEPTH, left, &b);
        assert_in_range(b.writes.count + b.reads.count, left > 0 ? DEPTH : 1, DEPTH);
        for (size_t i = 0; i < b.reads.count; i++)
            assert_true(b.reads.list[i] < there);
        for (size_t i = 0; i < b.writes.count; i++)
            there += b.writes.list[i] == there;
        writes += (unsigned)b.writes.count;
        *reads += (unsigned)b.reads.count;
    }
    return writes;
}

static void batches_have_the_operations_of_the_workload(void **state)
{
    unsigned reads, writes = count_writes_in_batches("d", &reads);

    (void)state;
    assert_in_range(writes, CHOICES * 4 / 100, CHOICES * 6 / 100);
    assert_int_equal(writes + reads, CHOICES);
    writes = count_writes_in_batches("f", &reads);
    assert_in_range(writes, CHOICES * 49 / 100, CHOICES * 51 / 100);
    assert_int_equal(reads, CHOICES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shares_are_kept),
        cmocka_unit_test(in_order_means_all),
        cmocka_unit_test(latest_are_the_newest_that_exist),
        cmocka_unit_test(zipfian_is_unequal),
        cmocka_unit_test(the_hottest_record_is_as_hot_as_in_ycsb),
        cmocka_unit_test(batches_have_the_operations_of_the_workload),
        cmocka_unit_test(values_tell_when_they_are_broken),
    };

    return cmocka_run_group_tests_name("workload", tests, NULL, NULL);
}
