/* When passes may ask for pages, and how large those are. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/wire/message.h"
#include "server/recovery/throttle.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { NOW_US = 5000000, CAP = 1000 * (64 << 10) }; /* the smallest page each millisecond */

static struct sherd_throttle capped(uint64_t bytes_per_second)
{
    return (struct sherd_throttle){
        .rate = {.bytes_per_second = bytes_per_second, .tokens = 1}
    };
}

/* How long from now a pass that gives way is to ask again: it may half a millisecond before. */
static unsigned us_until_next(const struct sherd_throttle *t)
{
    unsigned us = 0;

    while (!sherd_throttle_allows(t, SHERD_PASS_REBUILD, NOW_US + us))
        us++;
    if (us != 0) us += 499;
    assert_int_equal(sherd_throttle_rest_ms(t, NOW_US), (us + 500) / 1000);
    return us;
}

/* ... if it asked now, and the answers took so long. */
static unsigned period_after(struct sherd_throttle *t, unsigned percent, unsigned took_us)
{
    const struct sherd_round round = {NOW_US, percent};

    sherd_throttle_asked(t, round);
    sherd_throttle_answered(t, round, true, NOW_US + took_us);
    return us_until_next(t);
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
static void answers_that_waited_are_followed_by_a_rest(void **state)
{
    struct sherd_throttle t = capped(CAP);

    (void)state;
    assert_int_equal(period_after(&t, 100, 200), 1000); /* small shards count as a whole page */
    assert_int_equal(period_after(&t, 100, 250), 1000);
    assert_int_equal(period_after(&t, 100, 750), 5750);
    assert_int_equal(period_after(&t, 100, 250), 1000);
    assert_int_equal(period_after(&t, 600, 250), 6000);
    assert_int_equal(period_after(&t, 600, 750), 6 * 5750);
    assert_int_equal(period_after(&t, 50, 750), 5750 / 2);
    assert_int_equal(period_after(&t, 25, 250), 0); /* too short to sleep */
    period_after(&t, 100, 0);                       /* nobody could be reached */
    assert_int_equal(period_after(&t, 100, 750), 5750);
}

static void a_sixteenth_of_the_cap_is_always_asked_for(void **state)
{
    struct sherd_throttle t = capped(CAP), slow = capped(CAP / 2);

    (void)state;
    period_after(&t, 100, 200);
    assert_int_equal(period_after(&t, 100, 9000), 16000);
    sherd_throttle_asked(&t, (struct sherd_round){NOW_US, 100}); /* and no answer comes */
    assert_int_equal(us_until_next(&t), 16000);
    assert_int_equal(period_after(&slow, 100, 200), 2000);
    assert_int_equal(period_after(&slow, 100, 9000), 32000);
}

static void distance_is_no_sign_of_others(void **state)
{
    struct sherd_throttle t = capped(CAP);

    (void)state;
    assert_int_equal(period_after(&t, 100, 8000), 8000);
    assert_int_equal(period_after(&t, 100, 9000), 9000);
    assert_int_equal(period_after(&t, 100, 9500), 14500);
    period_after(&t, 100, 200);
    assert_int_equal(period_after(&t, 100, 3000), 16000);
    sherd_throttle_forget(&t);
    assert_int_equal(period_after(&t, 100, 3000), 3000);
}

static void without_clients_nobody_rests(void **state)
{
    struct sherd_throttle t = capped(CAP);
    const struct sherd_round round = {NOW_US, 100};

    (void)state;
    sherd_throttle_answered(&t, round, false, NOW_US + 200);
    sherd_throttle_asked(&t, round);
    assert_int_equal(us_until_next(&t), 0);
    assert_int_equal(sherd_throttle_page_records(&t, SHERD_PASS_REBUILD), SHERD_LIST_RECORDS_MOST);
    assert_int_equal(period_after(&t, 100, 750), 5750);
}

static void without_a_cap_nobody_rests(void **state)
{
    struct sherd_throttle t = {0};

    (void)state;
    period_after(&t, 100, 200);
    assert_int_equal(period_after(&t, 100, 9000), 0);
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
