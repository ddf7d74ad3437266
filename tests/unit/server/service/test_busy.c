/* What the pages of a node that has clients are like, and for how long. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/server/service/upkeep.h"

static void a_page_has_the_records_asked_for_and_tells_of_clients(void **state)
{
    unsigned keys;

    (void)state;
    s->node.states[0].slot = 0;
    for (unsigned i = 0; i < 5; i++)
        change_small(i, 500);
    assert_int_equal(list(3, &keys).flags, SHERD_ANSWER_BUSY);
    assert_int_equal(keys, 3);
    s->node.clock.now_ms += 1000;
    assert_int_equal(list(0, &keys).flags, SHERD_ANSWER_END);
    assert_int_equal(keys, 5);
}

static void a_page_is_short_among_clients_unless_more_is_asked_for(void **state)
{
    unsigned keys;

    (void)state;
    s->node.states[0].slot = 0;
    for (unsigned i = 0; i < 1500; i++)
        change_small(i, 1);
    assert_int_equal(list(0, &keys).flags, SHERD_ANSWER_BUSY);
    assert_int_equal(keys, 1000);
    assert_int_equal(list(SHERD_LIST_RECORDS_MOST, &keys).flags,
                     SHERD_ANSWER_BUSY | SHERD_ANSWER_END);
    s->node.clock.now_ms += 1000;
    assert_int_equal(list(0, &keys).flags, SHERD_ANSWER_END);
}

/* For how long pages tell of clients after so many such requests. */
static unsigned busy_ms_after(unsigned count, struct sherd_request r)
{
    unsigned keys, ms = 0;

    r.slot = 0;
    while (count-- > 0)
        serve(r);
    for (; list(1, &keys).flags & SHERD_ANSWER_BUSY; s->node.clock.now_ms++)
        ms++;
    return ms;
}

static void a_few_reads_make_a_node_busy_for_a_moment(void **state)
{
    struct sherd_request read = request_of(SHERD_READ, 0);

    (void)state;
    s->node.states[0].slot = 0;
    assert_int_equal(busy_ms_after(1, read), 10);
    s->node.clock.now_ms += 5000;
    assert_int_equal(busy_ms_after(30, read), 300);
    assert_int_equal(busy_ms_after(500, read), 1000);
}

static void large_shards_make_it_busy_for_longer(void **state)
{
    static const uint8_t shard[12 << 10];
    struct sherd_request write = request_of(SHERD_PREPARE, 0), read = request_of(SHERD_READ, 0);

    (void)state;
    s->node.states[0].slot = 0;
    write.shard = (struct sherd_bytes){shard, sizeof(shard)};
    assert_int_equal(busy_ms_after(1, write), 13);
    assert_int_equal(busy_ms_after(1, read), 10);
    read.flags = SHERD_WITH_SHARD;
    assert_int_equal(busy_ms_after(1, read), 13);
}

int main(void)
{
#define ALONE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        ALONE(a_page_has_the_records_asked_for_and_tells_of_clients),
        ALONE(a_page_is_short_among_clients_unless_more_is_asked_for),
        ALONE(a_few_reads_make_a_node_busy_for_a_moment),
        ALONE(large_shards_make_it_busy_for_longer),
    };
#undef ALONE

    return cmocka_run_group_tests_name("busy", tests, NULL, NULL);
}
