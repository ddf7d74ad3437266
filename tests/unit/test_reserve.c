/* What a full store still takes: deletes that may empty it, not those of unknown keys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/upkeep.h"

/* Nothing but the reserve is left. */
static void fill(void)
{
    struct sherd_store_stats stats;

    s->store->ops->stats(s->store, &stats);
    s->store->ops->limit(s->store, stats.bytes_max, stats.bytes_max);
}

static struct sherd_request deletion(uint8_t flags)
{
    struct sherd_request r = request_of(SHERD_PREPARE, 0);

    r.flags = SHERD_FROM_RESERVE | flags;
    r.meta = (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
    r.shard = (struct sherd_bytes){NULL, 0};
    return r;
}

static void a_value_can_be_deleted_however_full_the_store_is(void **state)
{
    struct sherd_request r = deletion(SHERD_WITH_EXPECT);

    (void)state;
    serve(request_of(SHERD_PREPARE, 1000));
    serve(request_of(SHERD_COMMIT, 1000));
    s->store->ops->limit(s->store, 1, 0);
    serve(deletion(0));
    assert_int_equal(held().count, 2);
    r.key = (struct sherd_bytes){"none", 4};
    serve(r);
    assert_int_equal(s->counters.full, 1);
}

static void a_delete_of_an_unknown_key_leaves_nothing_behind(void **state)
{
    struct sherd_request aborts = request_of(SHERD_ABORT, 0);
    struct sherd_store_stats stats;

    (void)state;
    fill();
    serve(deletion(0));
    serve(deletion(SHERD_WITH_EXPECT | SHERD_READ_ABSENT));
    serve(deletion(SHERD_WITH_EXPECT | SHERD_UNREAD));
    aborts.flags = SHERD_FROM_RESERVE;
    serve(aborts);
    assert_int_equal(s->counters.full, 3);
    s->store->ops->stats(s->store, &stats);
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
    serve(request_of(SHERD_PROMISE, 0));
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
        ALONE(a_delete_of_an_unknown_key_leaves_nothing_behind),
        ALONE(a_node_that_missed_the_value_takes_its_delete),
        ALONE(so_does_one_that_has_promised),
        ALONE(an_entry_that_is_here_can_be_deleted),
    };

    return cmocka_run_group_tests_name("reserve", tests, NULL, NULL);
}
