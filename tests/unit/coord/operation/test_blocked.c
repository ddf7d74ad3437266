/* Operations of one client that wait for a transaction: when they look, and when they end it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/map/decision.h"
#include "tests/unit/coord/operation/operation_script.h"

enum { MS = 1000, SECOND = 1000 * MS };

static struct sherd_met met;

static int forget(void **state)
{
    (void)state;
    met = (struct sherd_met){0};
    return 0;
}

static void happen(const char *word)
{
    script.at = script.trace;
    script_happen(word);
}

static void read_provisional(void)
{
    happen("R01=5p");
    happen("R2=5p");
}

static uint64_t wait_us(void)
{
    assert_int_equal(script.op.phase, SHERD_PHASE_WAITING);
    return script.op.due_us - script.env.now_us;
}

/* A new get meets the transaction, and reads again. Returns how long it waited in between. */
static uint64_t get_at(uint64_t now_us)
{
    uint64_t waited_us;

    script_begin(SHERD_GOAL_GET, 7);
    script.env.met = &met;
    script.env.now_us = now_us;
    script.op.deadline_us = now_us + DEADLINE_US;
    happen("!");
    read_provisional();
    waited_us = wait_us();
    happen("t");
    read_provisional();
    return waited_us;
}

static bool only_asks(void)
{
    return script.op.phase == SHERD_PHASE_RESOLVING && script.op.asking == SHERD_ASK_ONLY;
}

static bool ends_it(void)
{
    return script.op.phase == SHERD_PHASE_RESOLVING &&
           script.op.asking == SHERD_ASK_END_OR_GIVE_WAY;
}

static void a_young_transaction_is_not_ended(void **state)
{
    (void)state;
    get_at(0);
    assert_true(only_asks());
}

static bool asks_server(void)
{
    return script.out.list[0].kind == SHERD_EFFECT_SEND &&
           script.out.list[0].message == SHERD_SETTLE;
}

static void a_client_that_was_denied_has_a_server_end_it(void **state)
{
    (void)state;
    sherd_met_note_denial(&met, 0);
    get_at(0);
    assert_false(asks_server());
    get_at(2 * SECOND);
    assert_true(asks_server() && only_asks());
    get_at(60 * SECOND); /* by now its rights may have changed */
    assert_true(!asks_server() && ends_it());
}

static void finish_at(uint64_t now_us, bool is_asked)
{
    script_begin(SHERD_GOAL_FINISH, 7);
    script.env.met = &met;
    script.env.now_us = now_us;
    script.op.deadline_us = now_us + DEADLINE_US;
    script.op.is_asked = is_asked;
    happen("!");
    read_provisional();
}

static void a_server_that_is_asked_waits_as_long_as_a_client(void **state)
{
    (void)state;
    finish_at(0, true);
    finish_at(2 * SECOND - 1, true);
    assert_true(only_asks());
    finish_at(2 * SECOND, false);
    assert_true(only_asks());
    finish_at(2 * SECOND, true);
    assert_true(ends_it());
}

/* Else operations with little time would never get to end it. */
static void a_new_operation_asks_soon_however_long_others_waited(void **state)
{
    (void)state;
    get_at(0);
    assert_in_range(get_at(60 * SECOND), 1, MS);
    assert_true(ends_it());
}

static void looks_become_rarer_up_to_a_limit(void **state)
{
    static const struct {
        uint64_t at_ms, pause_ms;
    } looks[] = {
        {0,     0  },
        {1600,  200},
        {60000, 500}
    };

    (void)state;
    for (size_t i = 0; i < sizeof(looks) / sizeof(looks[0]); i++) {
        get_at(looks[i].at_ms * MS);
        happen("Jo");
        assert_in_range(wait_us(), looks[i].pause_ms * MS, (looks[i].pause_ms + 3) * MS);
    }
}

static void who_is_outbid_stays_away_longer_each_time(void **state)
{
    static const uint64_t away_s[] = {1, 4, 16, 16};
    const uint64_t longest = 64 * SECOND - 1; /* as a draw: the last microsecond of each limit */

    (void)state;
    get_at(0);
    get_at(2 * SECOND);
    for (size_t i = 0; i < sizeof(away_s) / sizeof(away_s[0]); i++) {
        uint64_t back_us = script.env.now_us + away_s[i] * SECOND;
        sherd_met_stay_away(&met, script.op.blocker, script.env.now_us, longest);
        sherd_met_stay_away(&met, script.op.blocker, script.env.now_us, longest); /* no more */
        get_at(back_us - 2 * MS);
        assert_true(only_asks());
        get_at(back_us);
        assert_true(ends_it());
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_young_transaction_is_not_ended, forget),
        cmocka_unit_test_setup(a_client_that_was_denied_has_a_server_end_it, forget),
        cmocka_unit_test_setup(a_server_that_is_asked_waits_as_long_as_a_client, forget),
        cmocka_unit_test_setup(a_new_operation_asks_soon_however_long_others_waited, forget),
        cmocka_unit_test_setup(looks_become_rarer_up_to_a_limit, forget),
        cmocka_unit_test_setup(who_is_outbid_stays_away_longer_each_time, forget),
    };

    return cmocka_run_group_tests_name("blocked", tests, NULL, NULL);
}
