/* Passes that are stuck do not keep the recovery daemon's places from all others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "server/recovery/precedence.h"
#include "tests/unit/server/recovery/recovery_world.h"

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

/* Each rebuild fails once, and the first one again. */
static void get_stuck(struct world *w)
{
    want_all(w);
    assert_int_equal(next_after_failure(w, STUCK_MS), 2);
    assert_int_equal(next_after_failure(w, STUCK_MS), 4);
    assert_int_equal(next_after_failure(w, STUCK_MS), 0);
    assert_int_equal(next_after_failure(w, STUCK_MS), 1);
}

static void a_kind_that_fails_again_yields_for_twice_as_long(void **state)
{
    struct world *w = *state;

    get_stuck(w);
    assert_int_equal(next_after_failure(w, STUCK_MS), 3);
    assert_int_equal(next_after_failure(w, STUCK_MS + 500), 2);
}

static void not_for_long_after_a_quick_failure(void **state)
{
    struct world *w = *state;

    get_stuck(w);
    assert_int_equal(next_after_failure(w, 3 * STUCK_MS), 2);
    assert_int_equal(next_after_failure(w, 100), 3);
    assert_int_equal(next_after_failure(w, 500), 4);
}

static void nor_for_more_than_ten_seconds(void **state)
{
    struct world *w = *state;

    get_stuck(w);
    assert_int_equal(next_after_failure(w, 3 * STUCK_MS), 2);
    assert_int_equal(next_after_failure(w, 20000), 3);
    assert_int_equal(next_after_failure(w, 10500), 4);
}

static void a_pass_whose_epoch_is_over_was_not_stuck(void **state)
{
    struct world *w = *state;

    get_stuck(w);
    assert_int_equal(next_after_failure(w, 3 * STUCK_MS), 2);
    pass_time(w, STUCK_MS);
    w->sealed.map->partitions[2].epoch++;
    turn(w, true);
    pass_time(w, 50);
    assert_int_equal(w->engine->options.partition, 4);
}

static void rebuilds_stay_first_when_scans_yield(void **state)
{
    const enum sherd_pass_kind wanted[] = {SHERD_PASS_REBUILD, SHERD_PASS_CATCH_UP,
                                           SHERD_PASS_SCAN};
    enum sherd_pass_kind order[SHERD_PASS_KINDS];
    struct sherd_precedence p = {0};

    (void)state;
    sherd_precedence_yield(&p, SHERD_PASS_SCAN, STUCK_MS, 1000);
    sherd_precedence_yield(&p, SHERD_PASS_SCAN, 0, 1000); /* does not end that */
    sherd_precedence_order(&p, 2000, order);
    assert_memory_equal(order, wanted, sizeof(wanted));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up_one_place, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_kind_that_fails_again_yields_for_twice_as_long),
        TEST(not_for_long_after_a_quick_failure),
        TEST(nor_for_more_than_ten_seconds),
        TEST(a_pass_whose_epoch_is_over_was_not_stuck),
        cmocka_unit_test(rebuilds_stay_first_when_scans_yield),
    };

    return cmocka_run_group_tests_name("precedence", tests, NULL, NULL);
}
