/* When a catch-up may end on the summaries of the voters, and when it must list their keys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "server/common/digest.h"
#include "tests/unit/server/recovery/recovery_world.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { SUM = 77, TRIES = 3 };

static const struct sherd_digest usual = {.last = UINT64_MAX, .sum = SUM};

static struct world *begin_catch_up(void)
{
    struct world *w = open_world(1);

    w->engine->has_summaries = true;
    sherd_recovery_catch_up(w->recovery, 0);
    turn(w, true);
    return w;
}

static void answer_one(struct world *w, const struct sherd_digest *digest, uint32_t epoch)
{
    uint8_t body[SHERD_DIGEST_BYTES];
    struct sherd_answer a = {
        .kind = SHERD_PAGE, .epoch = epoch, .body = {body, 0}
    };

    if (digest) a.body.size = sherd_digest_encode(digest, body);
    fake_answer(fake_call(w->engine, SHERD_LIST), &a);
    turn(w, false);
}

/* All voters but the last give the usual answer. */
static void answer_round(struct world *w, const struct sherd_digest *last, uint32_t epoch)
{
    assert_int_equal(fake_call_count(w->engine, SHERD_LIST), SLOTS);
    for (unsigned i = 1; i < SLOTS; i++)
        answer_one(w, &usual, 1);
    assert_int_equal(sherd_recovery_backlog(w->recovery), 1);
    assert_int_equal(w->engine->pages_asked, 0);
    answer_one(w, last, epoch);
}

static void expect_end(struct world *w, bool lists)
{
    assert_int_equal(fake_call_count(w->engine, SHERD_LIST), 0);
    assert_int_equal(w->engine->pages_asked, lists);
    assert_int_equal(sherd_recovery_backlog(w->recovery), lists);
    close_world(w);
}

static void voters_that_agree_are_not_listed(void **state)
{
    struct world *w = begin_catch_up();

    (void)state;
    answer_round(w, &usual, 1);
    expect_end(w, false);
}

static void a_lasting_doubt_is_listed(void **state)
{
    static const struct sherd_digest odd[] = {
        {.last = UINT64_MAX, .sum = SUM + 1},
        {.last = UINT64_MAX, .sum = SUM, .count = 1},
        {.last = 0, .sum = SUM}, /* it gets no further */
    };

    (void)state;
    for (size_t i = 0; i < LEN(odd); i++) {
        struct world *w = begin_catch_up();

        for (unsigned round = 0; round < TRIES; round++)
            answer_round(w, &odd[i], 1);
        expect_end(w, true);
    }
}

static void a_write_under_way_and_a_long_sum_are_waited_for(void **state)
{
    struct world *w = begin_catch_up();

    (void)state;
    for (uint64_t last = 1; last <= TRIES + 2; last++)
        answer_round(w, &(struct sherd_digest){.last = last}, 1);
    answer_round(w, &(struct sherd_digest){.last = UINT64_MAX, .count = 1}, 1);
    answer_round(w, &usual, 1);
    expect_end(w, false);
}

static void no_summary_or_one_of_another_epoch_is_listed_at_once(void **state)
{
    struct world *w = begin_catch_up();

    (void)state;
    answer_round(w, NULL, 1);
    expect_end(w, true);
    w = begin_catch_up();
    answer_round(w, &usual, 2);
    expect_end(w, true);
}

static void an_operator_has_the_keys_listed(void **state)
{
    struct world *w = open_world(1);

    (void)state;
    w->engine->has_summaries = true;
    turn(w, true);
    w->signals.recover_asked++;
    turn(w, false);
    expect_end(w, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(voters_that_agree_are_not_listed),
        cmocka_unit_test(a_lasting_doubt_is_listed),
        cmocka_unit_test(a_write_under_way_and_a_long_sum_are_waited_for),
        cmocka_unit_test(no_summary_or_one_of_another_epoch_is_listed_at_once),
        cmocka_unit_test(an_operator_has_the_keys_listed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
