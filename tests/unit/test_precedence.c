/* Passes that are stuck do not keep the recovery daemon's places from all others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "tests/unit/recovery_world.h"

enum { PARTITIONS = 6, STUCK_MS = 3000 };

static int set_up_one_place(void **state)
{
    struct world *w = open_world(PARTITIONS);

    sherd_recovery_free(w->recovery);
    *state = w;
    return sherd_recovery_new(0, 0, &w->recovery);
}

/* The even partitions are to be rebuilt, the odd ones caught up. */
static void want_all(struct world *w)
{
    for (uint16_t i = 0; i < PARTITIONS; i += 2)
        make_learner(w, i);
    sherd_recovery_catch_up(w->recovery, 1);
    turn(w, true);
}

/* Fails the pass that runs after so long. Returns the partition of the next one. */
static uint16_t next_after_failure(struct world *w, unsigned ms)
{
    pass_time(w, ms);
    w->engine->end = SHERD_LISTING_FAILED;
    turn(w, false);
    w->engine->end = SHERD_LISTING_WAIT;
    pass_time(w, 50);
    assert_int_equal(w->engine->listings_open, 1);
    return w->engine->options.partition;
}

static void after_a_second_failure_the_next_kind_has_a_turn(void **state)
{
    static const uint16_t order[] = {2, 4, 0, 1, 2, 3, 4, 5, 0};
    struct world *w = *state;

    want_all(w);
    for (size_t i = 0; i < sizeof(order) / sizeof(order[0]); i++)
        assert_int_equal(next_after_failure(w, STUCK_MS), order[i]);
}

static void for_as_long_as_that_pass_took(void **state)
{
    struct world *w = *state;

    want_all(w);
    for (unsigned i = 0; i < 3; i++)
        next_after_failure(w, STUCK_MS);
    assert_int_equal(next_after_failure(w, STUCK_MS), 1);
    assert_int_equal(next_after_failure(w, 100), 3);
    assert_int_equal(next_after_failure(w, 100), 5);
    assert_int_equal(next_after_failure(w, STUCK_MS), 2);
    assert_int_equal(next_after_failure(w, 0), 4);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up_one_place, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(after_a_second_failure_the_next_kind_has_a_turn),
        TEST(for_as_long_as_that_pass_took),
    };

    return cmocka_run_group_tests_name("precedence", tests, NULL, NULL);
}
