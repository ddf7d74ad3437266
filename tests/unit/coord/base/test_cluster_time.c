/* The estimate of the cluster's time (coord/base/cluster_time.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/base/cluster_time.h"

enum { START_MS = 5000, HOUR_MS = 3600000, VOTES_MAX = 6 };

static const int64_t true_ms = INT64_C(1700000000000); /* when the monotonic clock shows 0 */

/* The node answers at once; its PONG is read `wait_ms` later. */
static bool hear(struct sherd_node_clock *c, int64_t at_ms, int64_t wait_ms, int64_t ahead_ms)
{
    uint8_t body[SHERD_PONG_BODY_BYTES];

    return sherd_node_clock_read(c, sherd_pong_body((uint64_t)(true_ms + at_ms + ahead_ms), body),
                                 (uint64_t)at_ms * 1000, (uint64_t)(at_ms + wait_ms) * 1000);
}

static int64_t error_ms(int64_t offset_us) { return offset_us / 1000 - true_ms; }

static void test_the_median_decides(void **state)
{
    static const struct {
        int64_t ahead_ms[VOTES_MAX];
        size_t count, absent;
        int64_t expected_ms;
        bool is_confirmed;
    } cases[] = {
        {{HOUR_MS},                       1, 0, HOUR_MS,  false},
        {{HOUR_MS, 0},                    2, 0, 0,        false},
        {{30, 10},                        2, 0, 10,       true },
        {{HOUR_MS, 7, 0},                 3, 0, 7,        true },
        {{-HOUR_MS, 7, 0},                3, 0, 0,        true },
        {{3, -HOUR_MS, 2, HOUR_MS, 4, 1}, 6, 0, 2,        true },
        {{HOUR_MS},                       1, 5, 0,        true }, /* cut off with the wrong node */
        {{-HOUR_MS, 5},                   2, 1, 0,        true },
        {{-HOUR_MS, -HOUR_MS},            2, 4, -HOUR_MS, true }, /* both were corrected */
        {{HOUR_MS, HOUR_MS},              2, 4, 0,        true }, /* a wrong host is cut off */
        {{HOUR_MS, HOUR_MS, 0},           3, 3, 0,        true },
        {{HOUR_MS, HOUR_MS, HOUR_MS},     3, 2, HOUR_MS,  true },
        {{900, 900, 900},                 3, 3, 900,      true },
    };

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct sherd_cluster_time t = {.offset_us = true_ms * 1000, .is_known = true};
        struct sherd_node_clock clocks[VOTES_MAX] = {0};

        for (size_t j = 0; j < cases[i].count; j++)
            hear(&clocks[j], START_MS, 0, cases[i].ahead_ms[j]);
        sherd_cluster_time_update(&t, clocks, cases[i].count, cases[i].absent);
        assert_int_equal(error_ms(t.offset_us), cases[i].expected_ms);
        assert_int_equal(t.is_confirmed, cases[i].is_confirmed);
    }
}

static void test_a_late_pong_spoils_nothing_but_a_step_shows(void **state)
{
    struct sherd_node_clock c = {0};

    (void)state;
    assert_false(hear(&c, START_MS, 1, 0));
    assert_false(hear(&c, START_MS + 10, HOUR_MS, 0));
    assert_int_equal(error_ms(c.offset_us), -1);
    assert_true(c.is_precise);
    assert_true(hear(&c, START_MS + HOUR_MS + 20, 1, -HOUR_MS));
    assert_int_equal(error_ms(c.offset_us), -HOUR_MS - 1);
}

/* The client was not polled for an hour after it had greeted the nodes. */
static void test_one_prompt_answer_beats_stale_greetings(void **state)
{
    struct sherd_node_clock clocks[3] = {0};
    struct sherd_cluster_time t = {0};

    (void)state;
    for (size_t i = 0; i < 3; i++)
        hear(&clocks[i], START_MS, HOUR_MS, 0);
    hear(&clocks[2], START_MS + HOUR_MS, 0, 0);
    sherd_cluster_time_update(&t, clocks, 3, 0);
    assert_int_equal(sherd_cluster_time_ms(&t, 9000), true_ms + 9);
    assert_false(t.is_confirmed);
}

static void test_nonsense_tells_no_time(void **state)
{
    uint8_t body[SHERD_PONG_BODY_BYTES];
    struct sherd_node_clock c = {0};
    struct sherd_cluster_time t = {0};

    (void)state;
    sherd_node_clock_read(&c, sherd_pong_body(UINT64_MAX, body), 1, 2);
    sherd_node_clock_read(&c, (struct sherd_bytes){body, 3}, 1, 2);
    sherd_node_clock_read(&c, (struct sherd_bytes){NULL, 0}, 1, 2);
    assert_int_equal(c.read_us, 0);
    sherd_cluster_time_update(&t, &c, 0, 0);
    assert_int_equal(sherd_cluster_time_ms(&t, 5000), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_median_decides),
        cmocka_unit_test(test_a_late_pong_spoils_nothing_but_a_step_shows),
        cmocka_unit_test(test_one_prompt_answer_beats_stale_greetings),
        cmocka_unit_test(test_nonsense_tells_no_time),
    };

    return cmocka_run_group_tests_name("cluster_time", tests, NULL, NULL);
}
