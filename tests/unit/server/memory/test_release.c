/* test_release.c - when free pages are given back to the kernel, and when they are not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "server/upkeep/release.h"

#define MIB(n) ((uint64_t)(n) << 20)

enum { TICK_MS = 100 };

static struct sherd_release release;
static struct sherd_release_sample now;

/* Returns how many releases were due. Each leaves 10 MiB beside the store, and takes `took_ms`. */
static unsigned pass(unsigned ms, uint64_t traffic_per_tick, uint64_t took_ms)
{
    unsigned count = 0;

    for (; ms > 0; ms -= TICK_MS) {
        now.now_ms += TICK_MS;
        now.traffic += traffic_per_tick;
        if (!sherd_release_is_due(&release, now)) continue;
        now.resident = now.held + MIB(10);
        sherd_release_note_done(&release, now, took_ms);
        count++;
    }
    return count;
}

static int hold_100_mib(void **state)
{
    (void)state;
    release = (struct sherd_release){0};
    now = (struct sherd_release_sample){.held = MIB(100), .resident = MIB(110)};
    pass(3000, 0, 0);
    return 0;
}

static void a_store_that_has_shrunk_is_released_once_even_under_load(void **state)
{
    (void)state;
    now.held = MIB(50);
    assert_int_equal(pass(2100, MIB(50), 0), 1);
    assert_int_equal(pass(10000, MIB(50), 0), 0);
}

static void steady_overwrites_keep_their_memory_until_they_end(void **state)
{
    (void)state;
    now.resident = MIB(160);
    for (unsigned i = 0; i < 50; i++) {
        now.held = MIB(i % 2 ? 100 : 130);
        assert_int_equal(pass(TICK_MS, MIB(50), 0), 0);
    }
    assert_in_range(pass(2100, 0, 0), 1, 2);
    assert_int_equal(pass(10000, 0, 0), 0);
}

static void what_messages_have_left_is_released_when_it_is_quiet(void **state)
{
    (void)state;
    pass(1000, MIB(50), 0);
    now.resident = MIB(160);
    assert_int_equal(pass(5000, MIB(50), 0), 0);
    assert_int_equal(pass(2100, 0, 0), 1);
}

static void a_slow_release_puts_off_the_next(void **state)
{
    (void)state;
    now.held = MIB(50);
    assert_int_equal(pass(2100, 0, 500), 1);
    now.held = MIB(10);
    assert_int_equal(pass(7000, 0, 0), 0);
    assert_int_equal(pass(5000, 0, 0), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_store_that_has_shrunk_is_released_once_even_under_load,
                               hold_100_mib),
        cmocka_unit_test_setup(steady_overwrites_keep_their_memory_until_they_end, hold_100_mib),
        cmocka_unit_test_setup(what_messages_have_left_is_released_when_it_is_quiet, hold_100_mib),
        cmocka_unit_test_setup(a_slow_release_puts_off_the_next, hold_100_mib),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
