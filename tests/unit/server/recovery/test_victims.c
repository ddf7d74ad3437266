/* What a full cache has chosen is fetched and deleted, and its service is told how that goes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/server/recovery/sweep_world.h"

static void nothing_is_evicted_where_nothing_can_be_written(void **state)
{
    struct world *w = *state;

    w->sealed.map->namespaces.list[0].kind = SHERD_CACHE;
    begin_outage(w);
    add_to_page(w, 1, 0);
    add_to_page(w, 0, 0);
    answer_lists(w, SHERD_LIST_EVICT);
    assert_int_equal(fake_op_count(w->engine), 1);
    assert_int_equal(w->engine->ops[0]->kind, SHERD_OP_EVICT);
}

static void the_service_is_told_while_something_is_being_evicted(void **state)
{
    struct world *w = *state;

    w->sealed.map->namespaces.list[0].kind = SHERD_CACHE;
    add_to_page(w, 0, 0);
    add_to_page(w, 0, 1);
    answer_lists(w, SHERD_LIST_EVICT);
    for (unsigned i = 0; i < 2; i++) {
        assert_true(w->signals.is_evicting);
        fake_finish(w->engine, i == 0 ? SHERD_OK : SHERD_NO_QUORUM);
        turn(w);
    }
    assert_false(w->signals.is_evicting);
}

static void the_service_is_told_of_an_outage_that_lasts(void **state)
{
    struct world *w = *state;

    w->sealed.map->namespaces.list[0].kind = SHERD_CACHE;
    for (unsigned i = 0; i < 2; i++) {
        begin_outage(w);
        pass_time(w, 9000);
        assert_false(w->signals.is_unwritable[1]);
        pass_time(w, 1500);
        assert_true(w->signals.is_unwritable[1]);
        assert_false(w->signals.is_unwritable[0]);
        w->engine->silent[1] = false;
        pass_time(w, 500);
        assert_false(w->signals.is_unwritable[1]);
    }
}

/* Lets `ms` pass, and returns whether victims are asked for then; there are none. */
static bool asks_after(struct world *w, unsigned ms)
{
    bool asks;

    w->turn.now_ms += ms;
    turn(w);
    asks = list_call(w, SHERD_LIST_EVICT) != NULL;
    answer_lists(w, SHERD_LIST_UNDECIDED);
    return asks;
}

static void victims_are_asked_for_often_while_there_are_some(void **state)
{
    enum { BRISK_MS = 10, IDLE_MS = 50, BRISK_FOR_MS = 1000 };
    struct world *w = *state;

    w->sealed.map->namespaces.list[0].kind = SHERD_CACHE;
    add_to_page(w, 0, 0);
    answer_lists(w, SHERD_LIST_EVICT);
    w->page_size = 0;
    assert_true(asks_after(w, IDLE_MS));
    for (unsigned ms = BRISK_MS; ms < BRISK_FOR_MS; ms += BRISK_MS) {
        assert_int_equal(turn(w), BRISK_MS);
        assert_true(asks_after(w, BRISK_MS));
    }
    assert_true(asks_after(w, BRISK_MS));
    assert_int_equal(turn(w), IDLE_MS);
    assert_false(asks_after(w, IDLE_MS - 1));
}

int main(void)
{
#define ALONE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        ALONE(nothing_is_evicted_where_nothing_can_be_written),
        ALONE(the_service_is_told_while_something_is_being_evicted),
        ALONE(the_service_is_told_of_an_outage_that_lasts),
        ALONE(victims_are_asked_for_often_while_there_are_some),
    };
#undef ALONE

    return cmocka_run_group_tests_name("victims", tests, NULL, NULL);
}
