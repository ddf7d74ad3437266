/* What a node does not do while its wall clock is far from the others' (local_clock.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/server/service/upkeep.h"

enum { LIMIT_MS = SHERD_CLOCK_AHEAD_MAX_MS };

static void hear_others(int64_t behind_ms)
{
    atomic_store(&signals.clock_offset_ms,
                 (int64_t)(s->node.clock.wall_ms - s->node.clock.now_ms) - behind_ms);
    atomic_store(&signals.has_clock_offset, true);
    sherd_local_clock_compare(&s->node.clock);
}

static bool keeps_shard_in_a_walk(void)
{
    s->node.clock.now_ms += MINUTE_MS;
    sherd_scan_step(&s->scan);
    return held().entries[0].has_shard;
}

static void what_has_expired_stays_until_the_others_agree(void **state)
{
    struct sherd_request r = request_of(SHERD_PREPARE, 10 * MINUTE_MS);

    (void)state;
    r.meta.expires_ms = WALL_MS - 5 * MINUTE_MS;
    serve_then(r);
    r.kind = SHERD_COMMIT;
    serve_then(r);
    atomic_store(&signals.has_clock_offset, false);
    sherd_local_clock_compare(&s->node.clock);
    assert_true(keeps_shard_in_a_walk());
    hear_others(5 * MINUTE_MS);
    assert_true(keeps_shard_in_a_walk());
    s->node.clock.wall_ms = WALL_MS;
    hear_others(0);
    assert_false(keeps_shard_in_a_walk());
}

static uint32_t frozen_epoch(void)
{
    return atomic_load(&signals.frozen.epochs[request_of(SHERD_READ, 0).partition]);
}

/* A promise is made now, and then this node's clock and the others' are set back. */
static uint32_t promise_and_set_back(uint64_t by_ms)
{
    struct sherd_request r = request_of(SHERD_PROMISE, 0);

    serve(r);
    s->node.clock.wall_ms -= by_ms;
    hear_others(0);
    return r.ballot.epoch;
}

static void a_refusal_finds_a_ballot_of_the_future(void **state)
{
    uint32_t epoch = promise_and_set_back(2 * LIMIT_MS);

    (void)state;
    hear_others(-2 * LIMIT_MS); /* only this node's clock is wrong */
    serve(request_of(SHERD_PREPARE, 2 * LIMIT_MS));
    assert_int_equal(frozen_epoch(), 0);
    s->node.clock.wall_ms = s->node.clock.own_ms;
    hear_others(0);
    serve(request_of(SHERD_PREPARE, 2 * LIMIT_MS));
    assert_int_equal(frozen_epoch(), epoch);
}

static void the_background_scan_finds_it_too(void **state)
{
    uint32_t epoch = promise_and_set_back(LIMIT_MS);

    (void)state;
    sherd_scan_step(&s->scan);
    assert_int_equal(frozen_epoch(), 0); /* writers can still pass it */
    s->node.clock.wall_ms--;
    s->node.clock.now_ms += MINUTE_MS;
    hear_others(0);
    sherd_scan_step(&s->scan);
    assert_int_equal(frozen_epoch(), epoch);
}

static void one_that_is_far_off_serves_as_the_others_do(void **state)
{
    (void)state;
    for (int side = -1; side <= 1; side += 2) {
        int64_t off_ms = (int64_t)side * 60 * MINUTE_MS;

        s->node.clock.wall_ms = (uint64_t)((int64_t)WALL_MS + off_ms);
        hear_others(off_ms);
        serve(request_of(SHERD_PREPARE, (uint64_t)(1 - side)));
    }
    assert_int_equal(held().count, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_has_expired_stays_until_the_others_agree),
        TEST(a_refusal_finds_a_ballot_of_the_future),
        TEST(the_background_scan_finds_it_too),
        TEST(one_that_is_far_off_serves_as_the_others_do),
    };

    return cmocka_run_group_tests_name("skew", tests, NULL, NULL);
}
