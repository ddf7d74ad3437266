/* What a client makes of answers that are well-formed, and that no honest node gives, or that were
 * damaged on their way (support/fake_cluster.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/api/watch_parts.h"
#include "coord/base/bytes.h"
#include "coord/wire/wire.h"
#include "tests/support/client_fixture.h"

enum {
    DEADLINE_US = 20 * 1000 * 1000,
    PAGE_ROOM = 300 << 10,
    HEAD_BYTES = 16 + SHERD_WATCH_ORIGIN_BYTES
};

/* Its shards would be taken for those of the other code. */
static void a_write_does_not_go_on_under_another_code(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(1 << 20);
    const struct sherd_bytes value = {bytes, 1 << 20};
    enum sherd_outcome outcome;

    greet_all(f);
    f->cluster->k = 2;
    f->cluster->m = 4;
    f->cluster->version = 2;
    outcome = set(f, "key", value);
    if (outcome == SHERD_OK) /* it had the new map from the beginning */
        check_value(f, "key", value);
    else
        assert_int_equal(outcome, SHERD_NO_NAMESPACE);
    free(bytes);
}

static void damaged_shards_are_passed_over_and_reported(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(5000);
    const struct sherd_bytes value = {bytes, 5000};
    const atomic_int *checks = f->cluster->checks;
    uint64_t end_us = sherd_clock_now_us() + DEADLINE_US;

    assert_int_equal(set(f, "k", value), SHERD_OK);
    f->cluster->modes[0] = f->cluster->modes[3] = FAKE_BROKEN;
    while (checks[0] + checks[3] == 0 && sherd_clock_now_us() < end_us)
        check_value(f, "k", value);
    assert_true(stats_of(f)->corrupt_shards > 0);
    assert_true(checks[0] + checks[3] > 0);
    assert_int_equal(checks[1] + checks[2] + checks[4] + checks[5], 0);
    free(bytes);
}

static void only_the_node_of_a_wrong_shard_is_told(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_EXPLAIN, .key = TEXT("k")};
    const atomic_int *suspicions = f->cluster->suspicions;
    uint64_t end_us = sherd_clock_now_us() + DEADLINE_US;
    unsigned wrong;

    assert_int_equal(set(f, "k", TEXT("some value")), SHERD_OK);
    run(f, &op);
    wrong = op.slots[1].node;
    f->cluster->modes[wrong] = FAKE_WRONG;
    while (suspicions[wrong] == 0 && sherd_clock_now_us() < end_us)
        check_value(f, "k", TEXT("some value"));
    for (unsigned node = 0; node < f->cluster->n; node++)
        assert_int_equal(suspicions[node] > 0, node == wrong);
}

/* Its nodes have it whole: a Finish is of no use, and a marker of its loss would destroy it. */
static void a_value_that_always_comes_damaged_is_not_lost(void **state)
{
    struct fixture *f = *state;
    uint64_t end_us = sherd_clock_now_us() + DEADLINE_US;

    greet_all(f);
    assert_int_equal(set(f, "k", TEXT("some value")), SHERD_OK);
    set_modes(f, FAKE_BROKEN);
    while (stats_of(f)->corrupt_shards <= 4U * f->cluster->n) { /* some rounds of reads */
        struct sherd_op op = {.kind = SHERD_OP_GET, .key = TEXT("k"), .timeout_ms = 300};
        assert_true(sherd_clock_now_us() < end_us);
        run(f, &op);
        assert_true(op.outcome == SHERD_TIMEOUT || op.outcome == SHERD_NO_QUORUM);
    }
    set_modes(f, FAKE_GOOD);
    check_value(f, "k", TEXT("some value"));
    assert_int_equal(f->cluster->promises, 0);
}

/* The caller may be deleting what it is handed. */
static void a_scan_keeps_to_its_prefix(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(set(f, "precious", TEXT("value")), SHERD_OK);
    f->cluster->modes[3] = FAKE_UNFILTERED;
    scan_for_nothing(f, "old", SHERD_OK);
}

static void a_map_that_cannot_be_is_not_asked_for(void **state)
{
    struct fixture *f = *state;
    unsigned before;

    assert_int_equal(set(f, "key", TEXT("value")), SHERD_OK);
    before = f->cluster->maps_shown;
    f->cluster->modes[3] = FAKE_BOASTING;
    for (unsigned i = 0; i < 50; i++)
        assert_int_equal(set(f, "key", TEXT("value")), SHERD_OK);
    assert_in_range(f->cluster->maps_shown, before, before + f->cluster->n); /* of greetings */
}

static struct sherd_watch *begin_watch(struct fixture *f)
{
    struct sherd_watch *w = NULL;
    enum sherd_outcome outcome = SHERD_LOST;

    assert_int_equal(sherd_watch_begin(f->client, TEXT(""), &w, &outcome), 0);
    assert_int_equal(outcome, SHERD_OK);
    return w;
}

/* It has room for the partitions that it began with. */
static void a_watch_ends_with_the_shape_of_its_namespace(void **state)
{
    struct fixture *f = *state;
    struct sherd_watch *w = begin_watch(f);
    struct sherd_watch_event event;

    w->part_count--;
    assert_int_equal(sherd_watch_next(w, 0, &event), 1);
    assert_int_equal(event.kind, SHERD_WATCH_END);
    sherd_watch_end(w);
}

/* A page that goes from position `from`, 0 or 1, to 1, of about this size. */
static struct sherd_bytes page_of_changes(uint64_t from, size_t size)
{
    static uint8_t rooms[2][PAGE_ROOM];
    uint8_t *room = rooms[from];
    const struct sherd_entry entry = {
        .ballot = {1, 1, 1},
          .version = {1, 1, 1}
    };
    struct sherd_writer_buffer page = {room, HEAD_BYTES, size};
    char key[16];

    sherd_bytes_put_u64(sherd_bytes_put_u64(room, from), 1);
    do
        snprintf(key, sizeof(key), "k%zu", page.size);
    while (sherd_wire_put_item(&page, TEXT(key), &entry, 1) == 0);
    return (struct sherd_bytes){room, page.size};
}

/* How many keys a watch has learnt when each node has shown some pages, of these sizes. */
static size_t watch_pages(struct fixture *f, size_t first_size, size_t size)
{
    enum { TIMES = 5 };
    uint64_t began_us = sherd_clock_now_us();
    struct sherd_watch *w = NULL;
    struct sherd_watch_event event;
    size_t keys;

    fake_cluster_set_changes(f->cluster, page_of_changes(0, first_size), page_of_changes(1, size));
    w = begin_watch(f);
    while (f->cluster->changes_shown < TIMES * f->cluster->n) {
        assert_true(sherd_watch_next(w, 1, &event) >= 0);
        assert_true(sherd_clock_now_us() - began_us < DEADLINE_US);
    }
    keys = w->keys;
    sherd_watch_end(w);
    return keys;
}

static void pages_of_changes_are_taken(void **state)
{
    assert_true(watch_pages(*state, HEAD_BYTES, 1000) > 0);
}

/* A stream that begins anew is asked even when the watch has no more room. */
static void but_no_first_page_that_has_any(void **state)
{
    assert_int_equal(watch_pages(*state, 1000, HEAD_BYTES), 0);
}

static void nor_one_larger_than_was_asked_for(void **state)
{
    assert_int_equal(watch_pages(*state, HEAD_BYTES, PAGE_ROOM), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(a_write_does_not_go_on_under_another_code),
        ON_CLUSTER(damaged_shards_are_passed_over_and_reported),
        ON_CLUSTER(only_the_node_of_a_wrong_shard_is_told),
        ON_CLUSTER(a_value_that_always_comes_damaged_is_not_lost),
        ON_CLUSTER(a_scan_keeps_to_its_prefix),
        ON_CLUSTER(a_map_that_cannot_be_is_not_asked_for),
        ON_CLUSTER(a_watch_ends_with_the_shape_of_its_namespace),
        ON_CLUSTER(pages_of_changes_are_taken),
        ON_CLUSTER(but_no_first_page_that_has_any),
        ON_CLUSTER(nor_one_larger_than_was_asked_for),
    };

    return cmocka_run_group_tests_name("hostile", tests, NULL, NULL);
}
