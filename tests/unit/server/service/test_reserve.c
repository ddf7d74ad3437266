/* What a full store still takes: deletes that may empty it, not those of unknown keys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/server/service/upkeep.h"

/* Nothing but the reserve is left. */
static void fill(void)
{
    struct sherd_store_stats stats;

    s->node.stores.main->ops->stats(s->node.stores.main, &stats);
    s->node.stores.main->ops->limit(s->node.stores.main, stats.bytes_max, stats.bytes_max);
}

static struct sherd_request deletion(uint8_t flags)
{
    struct sherd_request r = request_of(SHERD_PREPARE, 0);

    r.flags = SHERD_FROM_RESERVE | flags;
    r.meta = (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
    r.shard = (struct sherd_bytes){NULL, 0};
    return r;
}

static struct sherd_request promise(uint8_t flags)
{
    struct sherd_request r = request_of(SHERD_PROMISE, 0);

    r.flags = flags;
    r.shard = (struct sherd_bytes){NULL, 0};
    return r;
}

/* Not even the reserve is left. */
static void overfill_with_a_shard_of(size_t bytes)
{
    static const uint8_t shard[1000];
    struct sherd_request r = request_of(SHERD_PREPARE, 1000);

    r.shard = (struct sherd_bytes){shard, bytes};
    serve(r);
    serve(request_of(SHERD_COMMIT, 1000));
    s->node.stores.main->ops->limit(s->node.stores.main, 1, 0);
}

static void a_value_can_be_deleted_however_full_the_store_is(void **state)
{
    struct sherd_request r = deletion(SHERD_WITH_EXPECT);

    (void)state;
    overfill_with_a_shard_of(1);
    serve(deletion(0));
    assert_int_equal(held().count, 2);
    r.key = (struct sherd_bytes){"none", 4};
    serve(r);
    assert_int_equal(s->node.counters.full, 1);
}

static void a_delete_that_is_refused_gets_no_room_for_that(void **state)
{
    struct sherd_request r = deletion(SHERD_WITH_EXPECT);

    (void)state;
    overfill_with_a_shard_of(1);
    r.expect = request_of(SHERD_PREPARE, 2000).version;
    serve(r);
    assert_int_equal(s->node.counters.nack_version, 1);
    assert_true(sherd_ballot_is_zero(held().refused));
}

static void a_promise_for_a_delete_must_be_worth_it(void **state)
{
    (void)state;
    overfill_with_a_shard_of(100);
    serve(promise(SHERD_FROM_RESERVE));
    assert_true(sherd_ballot_is_zero(held().promised));
}

static void for_a_large_shard_it_is(void **state)
{
    (void)state;
    overfill_with_a_shard_of(1000);
    serve(promise(0));
    assert_true(sherd_ballot_is_zero(held().promised));
    serve(promise(SHERD_FROM_RESERVE));
    assert_false(sherd_ballot_is_zero(held().promised));
}

static void a_delete_of_an_unknown_key_leaves_nothing_behind(void **state)
{
    struct sherd_request aborts = request_of(SHERD_ABORT, 0);
    struct sherd_request unread = deletion(SHERD_WITH_EXPECT | SHERD_UNREAD);
    struct sherd_store_stats stats;

    (void)state;
    fill();
    serve(deletion(0));
    serve(deletion(SHERD_WITH_EXPECT | SHERD_READ_ABSENT));
    unread.expect = request_of(SHERD_PREPARE, 1000).version;
    serve(unread);
    aborts.flags = SHERD_FROM_RESERVE;
    serve(aborts);
    assert_int_equal(s->node.counters.full, 3);
    s->node.stores.main->ops->stats(s->node.stores.main, &stats);
    assert_int_equal(stats.keys, 0);
}

static void nor_does_a_promise_for_that_or_for_a_value(void **state)
{
    struct sherd_store_stats stats;

    (void)state;
    fill();
    serve(promise(0));
    serve(promise(SHERD_FROM_RESERVE | SHERD_READ_ABSENT));
    assert_int_equal(s->node.counters.full, 2);
    s->node.stores.main->ops->stats(s->node.stores.main, &stats);
    assert_int_equal(stats.keys, 0);
}

/* An eviction needs more nodes than the write did. */
static void a_node_that_missed_the_value_takes_its_delete(void **state)
{
    struct sherd_request r = deletion(SHERD_WITH_EXPECT);

    (void)state;
    fill();
    r.expect = request_of(SHERD_PREPARE, 1000).version;
    serve(r);
    assert_int_equal(held().count, 1);
}

/* While a node is away an eviction asks for a promise, and then expects nothing. */
static void so_does_one_that_has_promised(void **state)
{
    (void)state;
    fill();
    serve(promise(SHERD_FROM_RESERVE));
    serve(deletion(0));
    assert_int_equal(held().count, 1);
}

/* It may have no shard: that of a large value has none. */
static void an_entry_that_is_here_can_be_deleted(void **state)
{
    struct sherd_request r = request_of(SHERD_INSERT, 1000);

    (void)state;
    fill();
    r.flags = SHERD_COMMITTED | SHERD_FROM_RESERVE;
    r.shard = (struct sherd_bytes){NULL, 0};
    serve(r);
    serve(deletion(0));
    assert_int_equal(held().count, 2);
}

int main(void)
{
#define ALONE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        ALONE(a_value_can_be_deleted_however_full_the_store_is),
        ALONE(a_delete_that_is_refused_gets_no_room_for_that),
        ALONE(a_promise_for_a_delete_must_be_worth_it),
        ALONE(for_a_large_shard_it_is),
        ALONE(a_delete_of_an_unknown_key_leaves_nothing_behind),
        ALONE(nor_does_a_promise_for_that_or_for_a_value),
        ALONE(a_node_that_missed_the_value_takes_its_delete),
        ALONE(so_does_one_that_has_promised),
        ALONE(an_entry_that_is_here_can_be_deleted),
    };

    return cmocka_run_group_tests_name("reserve", tests, NULL, NULL);
}
