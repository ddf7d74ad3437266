/* What a watch makes of pages of changes, and of maps, that no honest node gives. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "client/api/watch/watch_resync.h"
#include "client/engine/inspect.h"
#include "client/engine/maps.h"
#include "coord/base/bytes.h"
#include "coord/operation/watch_origin.h"
#include "coord/wire/wire.h"
#include "tests/support/client_fixture.h"

enum {
    DEADLINE_US = 20 * 1000 * 1000,
    PAGE_ROOM = 300 << 10,
    HEAD_BYTES = 16 + SHERD_WATCH_ORIGIN_BYTES
};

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

    sherd_engine_current_map(sherd_client_engine(f->client))
        ->ref->map->namespaces.list[0]
        .partitions--;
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
          .version = {1, 1, 1},
          .committed = true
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
    const struct sherd_map *map = NULL;
    struct sherd_watch_scope scope;
    struct sherd_watch_coverage coverage;
    struct sherd_watch_keys keys;
    struct sherd_watch_streams streams;
    size_t count;

    fake_cluster_set_changes(f->cluster, page_of_changes(0, first_size), page_of_changes(1, size));
    assert_int_equal(sherd_client_wait_for_map(f->client, DEADLINE_US / 1000, &map), 0);
    assert_non_null(map);
    sherd_watch_scope_init(&scope, sherd_client_engine(f->client), TEXT(""));
    assert_int_equal(sherd_watch_coverage_init(&coverage, &scope), 0);
    assert_int_equal(sherd_watch_keys_init(&keys, &scope), 0);
    sherd_watch_streams_init(&streams, &scope, &coverage, &keys);
    while (f->cluster->changes_shown < TIMES * f->cluster->n) {
        sherd_watch_streams_ask(&streams);
        assert_true(sherd_poll(f->client, 1) >= 0);
        assert_true(sherd_clock_now_us() - began_us < DEADLINE_US);
    }
    count = keys.count;
    sherd_watch_streams_fini(&streams);
    sherd_watch_keys_fini(&keys);
    sherd_watch_coverage_fini(&coverage);
    return count;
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

/* All nodes report a write of a key that they no longer have. Returns whether that is an event. */
static int judge_late_write(struct fixture *f, bool has_stat)
{
    enum { ONE_ITEM_BYTES = 120 };
    uint64_t began_us = sherd_clock_now_us();
    const struct sherd_bytes page = page_of_changes(1, HEAD_BYTES + ONE_ITEM_BYTES);
    const struct sherd_map *map = NULL;
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes key;
    struct sherd_watch_scope scope;
    struct sherd_watch_coverage coverage;
    struct sherd_watch_keys keys;
    struct sherd_watch_streams streams;
    struct sherd_watch_resync resync;
    size_t at = HEAD_BYTES;
    uint8_t count = 0;

    assert_int_equal(sherd_wire_next_item(page, &at, &key, entries, &count), 0);
    fake_cluster_set_changes(f->cluster, page_of_changes(0, HEAD_BYTES), page);
    greet_all(f);
    assert_int_equal(sherd_client_wait_for_map(f->client, DEADLINE_US / 1000, &map), 0);
    sherd_watch_scope_init(&scope, sherd_client_engine(f->client), TEXT(""));
    assert_int_equal(sherd_watch_coverage_init(&coverage, &scope), 0);
    assert_int_equal(sherd_watch_keys_init(&keys, &scope), 0);
    sherd_watch_streams_init(&streams, &scope, &coverage, &keys);
    sherd_watch_resync_init(&resync, f->client, &coverage, &keys, &streams);

    uint64_t hash = sherd_maps_hash_key(map, key);
    struct sherd_watched *k =
        sherd_watch_keys_add(&keys, sherd_map_partition_of(map, key, hash), hash, key);
    uint32_t voters = sherd_watch_scope_partition(&scope, k->part)->voters;

    while (has_stat && sherd_watch_resync_stat(&resync, k) != 0)
        assert_true(sherd_clock_now_us() - began_us < DEADLINE_US);
    while (!k->feed || k->feed->list[0].stood != voters) {
        sherd_watch_streams_ask(&streams);
        assert_true(sherd_poll(f->client, 1) >= 0);
        assert_true(sherd_clock_now_us() - began_us < DEADLINE_US);
    }

    int rc = sherd_watch_keys_judge(&keys, k, voters);

    sherd_watch_streams_fini(&streams);
    sherd_watch_keys_fini(&keys);
    sherd_watch_coverage_fini(&coverage);
    return rc;
}

static void a_reported_write_is_an_event(void **state)
{
    assert_int_equal(judge_late_write(*state, false), 1);
}

static void but_not_if_it_may_precede_a_collected_deletion(void **state)
{
    assert_int_equal(judge_late_write(*state, true), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(a_watch_ends_with_the_shape_of_its_namespace),
        ON_CLUSTER(pages_of_changes_are_taken),
        ON_CLUSTER(but_no_first_page_that_has_any),
        ON_CLUSTER(nor_one_larger_than_was_asked_for),
        ON_CLUSTER(a_reported_write_is_an_event),
        ON_CLUSTER(but_not_if_it_may_precede_a_collected_deletion),
    };

    return cmocka_run_group_tests_name("watch_pages", tests, NULL, NULL);
}
