/* What a node does not do while its wall clock is far from the others' (server/skew.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/upkeep.h"

enum { LIMIT_MS = SHERD_CLOCK_AHEAD_MAX_MS };

static void hear_others(int64_t behind_ms)
{
    atomic_store(&s->progress->clock_offset_ms, (int64_t)(s->wall_ms - s->now_ms) - behind_ms);
    atomic_store(&s->progress->has_clock_offset, true);
    sherd_service_compare_clocks(s);
}

static bool keeps_shard_in_a_walk(void)
{
    s->now_ms += MINUTE_MS;
    sherd_service_walk(s);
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
    atomic_store(&s->progress->has_clock_offset, false);
    sherd_service_compare_clocks(s);
    assert_true(keeps_shard_in_a_walk());
    hear_others(LIMIT_MS + 1);
    assert_true(keeps_shard_in_a_walk());
    hear_others(LIMIT_MS);
    assert_false(keeps_shard_in_a_walk());
}

static bool leaves_its_ballot(enum sherd_message_kind kind, uint64_t age_ms, bool is_local)
{
    struct sherd_request r = request_of(kind, age_ms);
    struct sherd_router_reply reply = {0};

    sherd_service_locate(s, &r, 1, &reply);
    sherd_service_request(s, &r, is_local, NULL, &reply);
    sherd_router_reply_fini(&reply);
    return sherd_ballot_equal(sherd_ballot_max(held().promised, held().refused), r.ballot);
}

static void it_refuses_its_own_ballots_as_the_others_do(void **state)
{
    (void)state;
    hear_others(LIMIT_MS + 1000);
    assert_true(leaves_its_ballot(SHERD_PROMISE, 1000, true));
    assert_false(leaves_its_ballot(SHERD_PROMISE, 999, true));
    assert_false(leaves_its_ballot(SHERD_ABORT, 999, true));
    assert_true(leaves_its_ballot(SHERD_ABORT, 999, false));
}

static void mark_as_lost(uint64_t age_ms)
{
    struct sherd_request r = request_of(SHERD_PREPARE, age_ms);

    r.meta = (struct sherd_meta){.flags = SHERD_META_LOST};
    r.shard.size = 0;
    serve(r);
}

static void one_that_is_behind_counts_no_loss(void **state)
{
    (void)state;
    hear_others(-LIMIT_MS);
    mark_as_lost(2);
    assert_int_equal(s->counters.lost_values, 1);
    hear_others(-LIMIT_MS - 1);
    mark_as_lost(1);
    assert_int_equal(held().count, 2);
    assert_int_equal(s->counters.lost_values, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_has_expired_stays_until_the_others_agree),
        TEST(it_refuses_its_own_ballots_as_the_others_do),
        TEST(one_that_is_behind_counts_no_loss),
    };

    return cmocka_run_group_tests_name("skew", tests, NULL, NULL);
}
