/* How long a watch remembers a deleted key. It must do so until no older change can arrive,
 * whatever the cluster's time does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/api/watch/watch_keys.h"

enum { SECOND_MS = 1000, REMEMBERED_MS = 300 * SECOND_MS, DAY_MS = 86400 * SECOND_MS };

static const struct sherd_watch_scope scope = {.part_count = 1};
static const struct sherd_bytes key = {"key", 3};
static struct sherd_watch_keys keys;
static uint64_t elapsed_ms, leap_ms;

static uint64_t cluster_ms(void) { return DAY_MS + elapsed_ms + leap_ms; }

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
uint64_t __wrap_sherd_clock_now_us(void);
uint64_t __wrap_sherd_engine_time_ms(const struct sherd_engine *engine);

uint64_t __wrap_sherd_clock_now_us(void) { return 1 + elapsed_ms * 1000; }
uint64_t __wrap_sherd_engine_time_ms([[maybe_unused]] const struct sherd_engine *engine)
{
    return cluster_ms();
}
/* NOLINTEND(bugprone-reserved-identifier) */

/* Returns whether the state makes an event. */
static bool take(uint64_t clock, uint8_t flags)
{
    const struct sherd_ballot version = {.epoch = 1, .clock = clock};
    const struct sherd_watch_state state = {.mark.version = version, .flags = flags};
    struct sherd_watched *watched = sherd_watch_keys_find(&keys, 0, 1, key);

    if (!watched) watched = sherd_watch_keys_add(&keys, 0, 1, key);
    assert_non_null(watched);
    return sherd_watch_keys_take(&keys, watched, &state) == 1;
}

static void let_pass(uint64_t ms)
{
    elapsed_ms += ms;
    assert_null(sherd_watch_keys_next_due(&keys, cluster_ms()));
}

static int set_and_delete([[maybe_unused]] void **state)
{
    elapsed_ms = leap_ms = 0;
    assert_int_equal(sherd_watch_keys_init(&keys, &scope), 0);
    assert_true(take(1, 0));
    assert_true(take(2, SHERD_META_TOMBSTONE));
    return 0;
}

static int finish([[maybe_unused]] void **state)
{
    sherd_watch_keys_fini(&keys);
    return 0;
}

static void it_is_forgotten_after_five_minutes([[maybe_unused]] void **state)
{
    let_pass(REMEMBERED_MS - SECOND_MS);
    assert_int_equal(keys.count, 1);
    let_pass(SECOND_MS);
    assert_int_equal(keys.count, 0);
}

static void a_leap_lets_no_older_change_through([[maybe_unused]] void **state)
{
    leap_ms = DAY_MS;
    let_pass(SECOND_MS);
    assert_false(take(1, 0));
    let_pass(REMEMBERED_MS - SECOND_MS);
    assert_int_equal(keys.count, 0);
}

/* The caller read the time before it leapt back. */
static void a_time_that_is_ahead_forgets_nothing([[maybe_unused]] void **state)
{
    assert_null(sherd_watch_keys_next_due(&keys, cluster_ms() + DAY_MS));
    assert_false(take(1, 0));
}

/* A listing can overtake the reports of the value that lay between the two deletions. */
static void a_second_deletion_is_told_if_it_was_found([[maybe_unused]] void **state)
{
    const struct sherd_watch_state found = {
        .mark.version = {.epoch = 2, .clock = 5},
        .flags = SHERD_META_TOMBSTONE,
        .found = true,
    };
    struct sherd_watched *watched = sherd_watch_keys_find(&keys, 0, 1, key);

    assert_false(take(3, SHERD_META_TOMBSTONE));
    assert_int_equal(sherd_watch_keys_take(&keys, watched, &found), 1);
    assert_int_equal(keys.event.kind, SHERD_WATCH_DELETE);
    assert_true(keys.event.found);
    assert_int_equal(sherd_watch_keys_take(&keys, watched, &found), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(it_is_forgotten_after_five_minutes, set_and_delete, finish),
        cmocka_unit_test_setup_teardown(a_leap_lets_no_older_change_through, set_and_delete,
                                        finish),
        cmocka_unit_test_setup_teardown(a_time_that_is_ahead_forgets_nothing, set_and_delete,
                                        finish),
        cmocka_unit_test_setup_teardown(a_second_deletion_is_told_if_it_was_found, set_and_delete,
                                        finish),
    };

    return cmocka_run_group_tests_name("watch_keys", tests, nullptr, nullptr);
}
