/* When passes may ask for pages, and how large those are. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/message.h"
#include "server/throttle.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { NOW_US = 5000000, CAP = 1000 * (64 << 10) }; /* the smallest page each millisecond */

static struct sherd_throttle capped(uint64_t bytes_per_second)
{
    return (struct sherd_throttle){
        .rate = {.bytes_per_second = bytes_per_second, .tokens = 1}
    };
}

/* How long from now the next round is to begin: it may half a millisecond before. */
static unsigned us_until_next(const struct sherd_throttle *t)
{
    unsigned us = 0;

    while (!sherd_throttle_allows(t, SHERD_PASS_REBUILD, NOW_US + us))
        us++;
    if (us != 0) us += 499;
    assert_int_equal(sherd_throttle_rest_ms(t, &(struct sherd_round){0}, NOW_US),
                     (us + 500) / 1000);
    return us;
}

/* ... if one began now, in which the nodes 0 and 1 took so long. */
static unsigned period_after(struct sherd_throttle *t, unsigned percent, unsigned first_us,
                             unsigned second_us)
{
    struct sherd_round round = {.begun_us = NOW_US, .percent = percent};

    sherd_throttle_begin(t, &round);
    sherd_throttle_page_came(t, &round, 0, first_us);
    sherd_throttle_page_came(t, &round, 1, second_us);
    sherd_throttle_end(t, &round, true);
    return us_until_next(t);
}

/* ... when it has been so for a while; to the nearest 100 us. */
static unsigned settled_period(struct sherd_throttle *t, unsigned percent, unsigned first_us,
                               unsigned second_us)
{
    for (int i = 0; i < 20; i++)
        period_after(t, percent, first_us, second_us);
    return (period_after(t, percent, first_us, second_us) + 50) / 100 * 100;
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
        {0,          SHERD_PASS_REBUILD,  512 << 10, SHERD_LIST_RECORDS_MOST},
        {1 << 20,    SHERD_PASS_REBUILD,  64 << 10,  64                     },
        {200000000,  SHERD_PASS_REBUILD,  200000,    195                    },
        {UINT32_MAX, SHERD_PASS_REBUILD,  512 << 10, 512                    },
        {0,          SHERD_PASS_SCAN,     64 << 10,  SHERD_LIST_RECORDS_MOST}, /* without shards: always small */
        {CAP,        SHERD_PASS_SCAN,     8 << 10,   64                     },
        {CAP,        SHERD_PASS_CATCH_UP, 64 << 10,  512                    },
    };

    (void)state;
    for (size_t i = 0; i < LEN(pages); i++) {
        struct sherd_throttle t = capped(pages[i].rate);
        enum sherd_pass_kind kind = pages[i].kind;

        assert_int_equal(sherd_throttle_page_bytes(&t, kind), pages[i].bytes);
        assert_int_equal(sherd_throttle_page_records(&t, kind), pages[i].records);
    }
}

/* All of these answers come within a millisecond. */
static void the_period_follows_the_longest_wait(void **state)
{
    struct sherd_throttle t = capped(CAP);

    (void)state;
    assert_int_equal(settled_period(&t, 100, 200, 200), 1000); /* however small the shards */
    assert_int_equal(settled_period(&t, 100, 250, 250), 1000);
    assert_int_equal(settled_period(&t, 100, 500, 300), 3500);
    assert_int_equal(settled_period(&t, 100, 200, 500), 3500);
    assert_int_equal(settled_period(&t, 600, 500, 500), 6 * 3500);
    assert_int_equal(settled_period(&t, 40, 500, 500), 1400);
    assert_int_equal(settled_period(&t, 25, 250, 250), 0); /* too short to sleep */
}

static void one_round_moves_the_period_half_the_way(void **state)
{
    struct sherd_throttle t = capped(CAP);

    (void)state;
    assert_int_equal(period_after(&t, 100, 200, 200), 8500);
    settled_period(&t, 100, 200, 200);
    assert_int_equal(period_after(&t, 100, 900000, 200), 8500);
}

static void a_sixteenth_of_the_cap_is_always_asked_for(void **state)
{
    struct sherd_throttle t = capped(CAP), slow = capped(CAP / 2);

    (void)state;
    settled_period(&t, 100, 200, 200);
    sherd_throttle_begin(&t, &(struct sherd_round){.begun_us = NOW_US, .percent = 100});
    assert_int_equal(us_until_next(&t), 16000); /* no answer comes */
    assert_int_equal(settled_period(&t, 100, 9000, 9000), 16000);
    assert_int_equal(settled_period(&slow, 100, 200, 200), 2000);
    assert_int_equal(settled_period(&slow, 100, 9000, 9000), 32000);
}

static void a_late_answer_does_not_cut_the_next_round_short(void **state)
{
    struct sherd_throttle t = capped(CAP);
    const struct sherd_round late = {.begun_us = NOW_US - 16000, .percent = 100};

    (void)state;
    sherd_throttle_begin(&t, &late);
    sherd_throttle_begin(&t, &(struct sherd_round){.begun_us = NOW_US, .percent = 100});
    sherd_throttle_end(&t, &late, true);
    assert_int_equal(us_until_next(&t), 16000);
}

static void the_pages_of_a_round_are_spread_but_not_far(void **state)
{
    static const struct {
        uint64_t rate;
        unsigned quickest_us, took_us, percent;
        unsigned ms[4]; /* from the round's beginning to each page */
    } rounds[] = {
        {CAP,       200,  200,  100, {0, 0, 0, 1}}, /* no waits */
        {CAP,       200,  900,  100, {0, 2, 4, 6}},
        {CAP,       200,  900,  50,  {0, 1, 2, 3}},
        {CAP,       8000, 8000, 100, {0, 0, 0, 0}}, /* the period is spent on the way */
        {CAP / 100, 200,  200,  100, {0, 3, 6, 9}}, /* a period of 100 ms */
        {0,         200,  900,  100, {0, 0, 0, 0}},
    };

    (void)state;
    for (size_t i = 0; i < LEN(rounds); i++) {
        struct sherd_throttle t = capped(rounds[i].rate);
        struct sherd_round r = {.begun_us = NOW_US, .percent = rounds[i].percent, .pages = 4};

        period_after(&t, 100, rounds[i].quickest_us, 200);
        settled_period(&t, 100, rounds[i].took_us, 200);
        for (; r.pages_asked < r.pages; r.pages_asked++)
            assert_int_equal(sherd_throttle_rest_ms(&t, &r, NOW_US), rounds[i].ms[r.pages_asked]);
    }
}

static void distance_is_no_sign_of_others(void **state)
{
    struct sherd_throttle t = capped(CAP);

    (void)state;
    assert_int_equal(settled_period(&t, 100, 200, 8000), 8000);
    assert_int_equal(settled_period(&t, 100, 200, 9000), 9000);
    assert_int_equal(settled_period(&t, 100, 200, 9500), 15500);
    assert_int_equal(settled_period(&t, 100, 3000, 8000), 16000);
    sherd_throttle_forget(&t);
    assert_int_equal(settled_period(&t, 100, 3000, 8000), 8000);
}

static void without_clients_nobody_rests(void **state)
{
    struct sherd_throttle t = capped(CAP);
    const struct sherd_round round = {
        .begun_us = NOW_US, .percent = 100, .pages = 4, .pages_asked = 3};

    (void)state;
    sherd_throttle_end(&t, &round, false);
    sherd_throttle_begin(&t, &round);
    assert_int_equal(sherd_throttle_rest_ms(&t, &round, NOW_US), 0);
    assert_int_equal(us_until_next(&t), 0);
    assert_int_equal(sherd_throttle_page_records(&t, SHERD_PASS_REBUILD), SHERD_LIST_RECORDS_MOST);
    assert_int_equal(settled_period(&t, 100, 200, 200), 1000);
}

static void without_a_cap_nobody_rests(void **state)
{
    struct sherd_throttle t = {0};

    (void)state;
    period_after(&t, 100, 200, 200);
    assert_int_equal(period_after(&t, 100, 9000, 9000), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_lower_the_rate_the_smaller_the_pages),
        cmocka_unit_test(the_period_follows_the_longest_wait),
        cmocka_unit_test(one_round_moves_the_period_half_the_way),
        cmocka_unit_test(a_sixteenth_of_the_cap_is_always_asked_for),
        cmocka_unit_test(a_late_answer_does_not_cut_the_next_round_short),
        cmocka_unit_test(the_pages_of_a_round_are_spread_but_not_far),
        cmocka_unit_test(distance_is_no_sign_of_others),
        cmocka_unit_test(without_clients_nobody_rests),
        cmocka_unit_test(without_a_cap_nobody_rests),
    };

    return cmocka_run_group_tests_name("throttle", tests, NULL, NULL);
}
