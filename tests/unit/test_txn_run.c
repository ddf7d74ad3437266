/* What sherd_txn_run() tells of work that meets conflicts, and then runs out of time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/support/client_fixture.h"

enum {
    SHORT_MS = 1200, /* its last quarter has room for two pauses */
    LONG_MS = 600000,
};

struct work {
    uint64_t conflicts_us; /* for so long from its first call, and once more */
    enum sherd_outcome last;
    uint64_t began_us;
    bool is_next_last;
    bool has_ended; /* on a busy machine the time may be over before */
};

static enum sherd_outcome work(void *context, struct sherd_txn *t)
{
    struct work *w = context;

    (void)t;
    w->has_ended = w->is_next_last;
    if (w->has_ended) return w->last;
    if (w->began_us == 0) w->began_us = sherd_clock_now_us();
    w->is_next_last = sherd_clock_now_us() - w->began_us >= w->conflicts_us;
    return SHERD_CONFLICT;
}

static enum sherd_outcome run_work(struct fixture *f, uint32_t within_ms, struct work *w)
{
    enum sherd_outcome outcome = SHERD_OK;

    assert_int_equal(sherd_txn_run(f->client, within_ms, work, w, &outcome), 0);
    return outcome;
}

static void test_an_outage_is_no_conflict(void **state)
{
    struct work w = {.last = SHERD_NO_QUORUM};

    assert_int_equal(run_work(*state, LONG_MS, &w), SHERD_NO_QUORUM);
}

static void test_a_hurried_try_does_not_hide_the_rivals(void **state)
{
    struct work w = {.conflicts_us = SHORT_MS * 1000 / 4 * 3, .last = SHERD_TIMEOUT};

    assert_int_equal(run_work(*state, SHORT_MS, &w), SHERD_CONFLICT);
}

static void test_what_is_uncertain_is_always_told(void **state)
{
    struct work w = {.conflicts_us = SHORT_MS * 1000 / 4 * 3, .last = SHERD_UNCERTAIN};
    enum sherd_outcome outcome = run_work(*state, SHORT_MS, &w);

    assert_int_equal(outcome, w.has_ended ? SHERD_UNCERTAIN : SHERD_CONFLICT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(test_an_outage_is_no_conflict),
        ON_CLUSTER(test_a_hurried_try_does_not_hide_the_rivals),
        ON_CLUSTER(test_what_is_uncertain_is_always_told),
    };

    return cmocka_run_group_tests_name("txn_run", tests, NULL, NULL);
}
