/* The sums of holdings.h, against a model that looks at every entry in every millisecond. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "server/meter/holdings.h"

#define START_MS UINT64_C(1700000000000)

enum { KEYS = 50, STEPS = 20000, CLOCK_SHIFT = 16 };

static uint64_t below(uint64_t bound)
{
    static uint64_t state = 1;

    state = (state * UINT64_C(6364136223846793005)) + UINT64_C(1442695040888963407);
    return (state >> 33) % bound;
}

static struct sherd_record_holdings written(uint64_t time_ms, uint64_t ttl_ms, uint32_t size)
{
    const struct sherd_ballot ballot = {.clock = time_ms << CLOCK_SHIFT};
    const struct sherd_meta meta = {.expires_ms = ttl_ms != 0 ? time_ms + ttl_ms : 0};

    return (struct sherd_record_holdings){1, {sherd_entry_holding_of(ballot, &meta, size, 2)}};
}

static void the_sums_agree_with_the_entries(void **state)
{
    static struct sherd_record_holdings keys[KEYS];
    struct sherd_holdings h = {.at_ms = START_MS};

    (void)state;
    for (uint64_t now_ms = START_MS; now_ms < START_MS + STEPS;) {
        struct sherd_record_holdings *key = &keys[below(KEYS)];
        struct sherd_record_holdings next =
            written(now_ms, below(UINT64_C(1) << below(16)), (uint32_t)below(1000));
        uint64_t until_ms = now_ms + below(20);
        uint64_t held = 0;
        uint64_t future = 0;
        uint64_t lasting = 0;

        assert_true(sherd_holdings_replace(&h, key, &next));
        *key = next;
        for (size_t i = 0; i < KEYS; i++) {
            const struct sherd_entry_holding *e = keys[i].list;

            for (uint64_t ms = now_ms; ms < until_ms && ms < e->expires_ms; ms++)
                held += e->bytes;
            if (e->expires_ms > until_ms) future += e->bytes * (e->expires_ms - until_ms);
            if (e->expires_ms == 0) lasting += e->bytes;
        }
        assert_int_equal((uint64_t)sherd_holdings_advance(&h, until_ms), held);
        assert_int_equal((uint64_t)h.future, future);
        assert_int_equal(h.lasting_bytes, lasting);
        now_ms = until_ms;
    }
    sherd_holdings_fini(&h);
}

static void an_expiry_is_rounded_down_by_less_than_a_thousandth(void **state)
{
    (void)state;
    for (uint64_t ttl_ms = 1; ttl_ms < UINT64_C(1) << 60; ttl_ms = (ttl_ms * 3) + 1) {
        uint64_t counted_ms = written(START_MS, ttl_ms, 1).list[0].expires_ms - START_MS;

        assert_in_range(counted_ms, ttl_ms - (ttl_ms / 1000), ttl_ms);
    }
}

static void a_month_of_writes_needs_few_sums(void **state)
{
    static const struct sherd_record_holdings none;
    const uint64_t month_ms = UINT64_C(30) * 24 * 3600 * 1000;
    struct sherd_holdings h = {0};

    (void)state;
    for (uint64_t now_ms = START_MS; now_ms < START_MS + (2 * month_ms); now_ms += 60000) {
        const struct sherd_record_holdings value = written(now_ms, month_ms, 1);

        sherd_holdings_advance(&h, now_ms);
        assert_true(sherd_holdings_replace(&h, &none, &value));
        assert_in_range(h.count, 1, 2049);
    }
    sherd_holdings_fini(&h);
}

static void what_was_never_added_takes_nothing_below_zero(void **state)
{
    static const struct sherd_record_holdings none;
    const struct sherd_record_holdings small = written(START_MS, 500, 1);
    const struct sherd_record_holdings large = written(START_MS, 500, 9);
    const struct sherd_record_holdings lasting = written(START_MS, 0, 9);
    struct sherd_holdings h = {.at_ms = START_MS};

    (void)state;
    assert_true(sherd_holdings_replace(&h, &large, &small));
    assert_true(sherd_holdings_replace(&h, &large, &none));
    assert_true(sherd_holdings_replace(&h, &lasting, &none));
    assert_true(h.future == 0 && h.ttl_bytes == 0 && h.lasting_bytes == 0);
    sherd_holdings_fini(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_sums_agree_with_the_entries),
        cmocka_unit_test(an_expiry_is_rounded_down_by_less_than_a_thousandth),
        cmocka_unit_test(a_month_of_writes_needs_few_sums),
        cmocka_unit_test(what_was_never_added_takes_nothing_below_zero),
    };

    return cmocka_run_group_tests_name("holdings", tests, NULL, NULL);
}
