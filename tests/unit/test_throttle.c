/* When passes may ask for pages, and how large those are. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "server/throttle.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { NOW_MS = 5000, CAP = 64 << 20 };

static struct sherd_throttle capped(uint64_t bytes_per_second)
{
    return (struct sherd_throttle){
        .rate = {.bytes_per_second = bytes_per_second, .tokens = 1}
    };
}

/* How long after `asked_ms` a pass that gives way may ask again. */
static unsigned ms_until_next(const struct sherd_throttle *t, uint64_t asked_ms)
{
    unsigned ms = 0;

    while (!sherd_throttle_allows(t, SHERD_PASS_REBUILD, asked_ms + ms))
        ms++;
    return ms;
}

/* ... if the answers took so long. */
static unsigned period_after(struct sherd_throttle *t, unsigned percent, unsigned took_ms)
{
    const struct sherd_round round = {NOW_MS, percent};

    sherd_throttle_asked(t, round);
    sherd_throttle_answered(t, round, true, NOW_MS + took_ms);
    return ms_until_next(t, NOW_MS);
}

/* What comes in one piece holds others up. */
static void the_lower_the_rate_the_smaller_the_pages(void **state)
{
    static const struct {
        uint64_t rate;
        enum sherd_pass_kind kind;
        uint32_t bytes;
        uint16_t records; /* where it gives way */
    } pages[] = {
        {0,          SHERD_PASS_REBUILD,  512 << 10, 0  },
        {1 << 20,    SHERD_PASS_REBUILD,  64 << 10,  64 },
        {200000000,  SHERD_PASS_REBUILD,  200000,    195},
        {UINT32_MAX, SHERD_PASS_REBUILD,  512 << 10, 512},
        {0,          SHERD_PASS_SCAN,     64 << 10,  0  }, /* without shards: always small */
        {CAP,        SHERD_PASS_SCAN,     8 << 10,   65 },
        {CAP,        SHERD_PASS_CATCH_UP, 64 << 10,  520},
    };

    (void)state;
    for (size_t i = 0; i < LEN(pages); i++) {
        struct sherd_throttle t = capped(pages[i].rate);
        enum sherd_pass_kind kind = pages[i].kind;

        assert_int_equal(sherd_throttle_page_bytes(&t, kind), pages[i].bytes);
        assert_int_equal(sherd_throttle_page_records(&t, kind), pages[i].records);
    }
}

static void answers_that_waited_are_followed_by_a_rest(void **state)
{
    struct sherd_throttle t = capped(CAP);

    (void)state;
    assert_int_equal(period_after(&t, 100, 0), 1); /* small shards count as a whole page */
    assert_int_equal(period_after(&t, 100, 1), 1);
    assert_int_equal(period_after(&t, 100, 2), 12);
    assert_int_equal(period_after(&t, 100, 1), 1);
    assert_int_equal(period_after(&t, 600, 1), 6);
    assert_int_equal(period_after(&t, 600, 2), 72);
    assert_int_equal(period_after(&t, 25, 2), 3);
}

static void a_sixteenth_of_the_cap_is_always_asked_for(void **state)
{
    struct sherd_throttle t = capped(CAP), slow = capped(CAP / 4);

    (void)state;
    period_after(&t, 100, 0);
    assert_int_equal(period_after(&t, 100, 9), 16);
    sherd_throttle_asked(&t, (struct sherd_round){NOW_MS, 100}); /* and no answer comes */
    assert_int_equal(ms_until_next(&t, NOW_MS), 16);
    assert_int_equal(period_after(&slow, 100, 0), 4);
    assert_int_equal(period_after(&slow, 100, 9), 63);
}

static void distance_is_no_sign_of_others(void **state)
{
    struct sherd_throttle t = capped(CAP);

    (void)state;
    assert_int_equal(period_after(&t, 100, 3), 3);
    assert_int_equal(period_after(&t, 100, 4), 4);
    assert_int_equal(period_after(&t, 100, 5), 15);
    period_after(&t, 100, 0);
    assert_int_equal(period_after(&t, 100, 3), 16);
    sherd_throttle_forget(&t);
    assert_int_equal(period_after(&t, 100, 3), 3);
}

static void without_clients_nobody_rests(void **state)
{
    struct sherd_throttle t = capped(CAP);
    const struct sherd_round round = {NOW_MS, 100};

    (void)state;
    sherd_throttle_answered(&t, round, false, NOW_MS);
    sherd_throttle_asked(&t, round);
    assert_int_equal(ms_until_next(&t, NOW_MS), 0);
    assert_int_equal(sherd_throttle_page_records(&t, SHERD_PASS_REBUILD), 0);
    assert_int_equal(period_after(&t, 100, 2), 12);
}

static void without_a_cap_nobody_rests(void **state)
{
    struct sherd_throttle t = {0};

    (void)state;
    period_after(&t, 100, 0);
    assert_int_equal(period_after(&t, 100, 9), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_lower_the_rate_the_smaller_the_pages),
        cmocka_unit_test(answers_that_waited_are_followed_by_a_rest),
        cmocka_unit_test(a_sixteenth_of_the_cap_is_always_asked_for),
        cmocka_unit_test(distance_is_no_sign_of_others),
        cmocka_unit_test(without_clients_nobody_rests),
        cmocka_unit_test(without_a_cap_nobody_rests),
    };

    return cmocka_run_group_tests_name("throttle", tests, NULL, NULL);
}
