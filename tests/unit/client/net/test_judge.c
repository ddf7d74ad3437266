/* Who is late, and who is slow (peers_judge.c); what a pause of the caller counts for. Times are
 * made up, or measured by the test itself: a busy machine makes nodes slow in earnest. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"

enum { NODES = 6, PAUSE_US = 5000000, LIMIT_MS = 20000 };

static void who_still_answers_is_late_only_after_twice_as_long(void **state)
{
    struct sherd_peer p = {.state = SHERD_PEER_READY, .ping_count = 1};
    struct sherd_peer *list[] = {&p};
    struct sherd_peers ps = {.list = list, .count = 1, .polled_us = SHERD_LATE_US + 1};

    (void)state;
    sherd_peers_judge(&ps);
    assert_true(p.late);
    p.heard_us = ps.polled_us;
    sherd_peers_judge(&ps);
    assert_false(p.late);
    p.heard_us = ps.polled_us += SHERD_LATE_US;
    sherd_peers_judge(&ps);
    assert_true(p.late);
}

/* All of `nodes` answered within `quick_us`; now those in `silent` owe a PONG for `waited_us`.
 * Returns who is slow. Sets of nodes have a bit for each. */
static unsigned slow_ones(int nodes, uint64_t quick_us, unsigned silent, uint64_t waited_us)
{
    struct sherd_peer peers[NODES], *list[NODES];
    struct sherd_peers ps = {.list = list, .count = (size_t)nodes, .polled_us = waited_us};
    unsigned slow = 0;

    for (int i = 0; i < nodes; i++) {
        peers[i] = (struct sherd_peer){.node = i, .state = SHERD_PEER_READY, .peak_us = quick_us};
        peers[i].ping_count = (silent >> i) & 1;
        list[i] = &peers[i];
    }
    sherd_peers_judge(&ps);
    for (int i = 0; i < nodes; i++)
        slow |= (unsigned)peers[i].slow << i;
    return slow;
}

static void slow_is_who_takes_longer_than_most_wherever_it_is_listed(void **state)
{
    (void)state;
    for (int nodes = 1; nodes <= NODES; nodes++) {
        for (unsigned silent = 0; silent < (1u << nodes); silent++) {
            bool are_few = __builtin_popcount(silent) <= nodes / 2;
            assert_int_equal(slow_ones(nodes, 1000, silent, 100000), are_few ? silent : 0);
        }
    }
}

static void slow_is_more_than_20_ms_and_four_times_as_long(void **state)
{
    (void)state;
    assert_int_equal(slow_ones(NODES, 1000, 1, 20000), 0);
    assert_int_equal(slow_ones(NODES, 1000, 1, 20001), 1);
    assert_int_equal(slow_ones(NODES, 10000, 1, 40000), 0);
    assert_int_equal(slow_ones(NODES, 10000, 1, 40001), 1);
}

static void busy_is_who_is_far_above_most_until_it_has_calmed_down(void **state)
{
    static const struct {
        uint8_t own, others;
        bool is_busy;
    } steps[] = {
        {74,  0,   false},
        {75,  0,   true },
        {60,  0,   true },
        {59,  0,   false},
        {70,  0,   false},
        {100, 71,  false},
        {100, 70,  true },
        {100, 85,  true },
        {100, 86,  false},
        {100, 100, false}
    };
    struct sherd_peer peers[NODES], *list[NODES];
    struct sherd_peers ps = {.list = list, .count = NODES};

    (void)state;
    for (int i = 0; i < NODES; i++) {
        peers[i] = (struct sherd_peer){.node = i, .state = SHERD_PEER_READY};
        list[i] = &peers[i];
    }
    for (size_t s = 0; s < sizeof(steps) / sizeof(*steps); s++) {
        for (int i = 0; i < NODES; i++)
            peers[i].busy_percent = i == 2 ? steps[s].own : steps[s].others;
        sherd_peers_judge(&ps);
        for (int i = 0; i < NODES; i++)
            assert_int_equal(peers[i].is_busy, i == 2 && steps[s].is_busy);
    }
}

/* Else it would be asked first again until the next tick. */
static void who_was_overdue_for_long_is_judged_at_once(void **state)
{
    (void)state;
    for (uint64_t took_us = 20000; took_us <= 20001; took_us++) {
        struct sherd_peer p = {.state = SHERD_PEER_READY, .overdue = true};
        struct sherd_peers ps = {.polled_us = took_us, .tick_us = 1};

        sherd_peer_note_pong(&ps, &p, &(struct sherd_ping){0});
        assert_int_equal(ps.tick_us, took_us == 20000);
    }
}

static void wait_for_answers(struct fixture *f, const struct sherd_peer *p)
{
    for (int i = 0; i < LIMIT_MS && p->unanswered > 0; i++)
        assert_true(sherd_poll(f->client, 1) >= 0);
    assert_int_equal(p->unanswered, 0);
}

/* The first node, with a PING on its way and nothing else. It answers as `mode` says. */
static struct sherd_peer *ping_first_node(struct fixture *f, enum fake_mode mode)
{
    struct sherd_peers *ps = sherd_engine_peers(sherd_client_engine(f->client));
    struct sherd_peer *p;

    greet_all(f);
    p = sherd_peers_of(ps, 0);
    wait_for_answers(f, p);
    atomic_store(&f->cluster->modes[0], mode);
    p->peak_us = 0;
    sherd_peer_ping(ps, p);
    sherd_peers_flush(ps, true);
    return p;
}

/* One poll, as if nobody had polled for PAUSE_US. Returns how long it really took. */
static uint64_t poll_after_pause(struct fixture *f)
{
    uint64_t begun_us = sherd_clock_now_us();

    sherd_engine_peers(sherd_client_engine(f->client))->now_us -= PAUSE_US;
    sherd_engine_peers(sherd_client_engine(f->client))->tick_us = 0;
    assert_true(sherd_poll(f->client, 0) >= 0);
    return sherd_clock_now_us() - begun_us;
}

static void what_came_during_a_pause_took_no_time(void **state)
{
    struct sherd_peer *p = ping_first_node(*state, FAKE_GOOD);
    zmq_pollitem_t pong = {.socket = p->link->route.socket, .events = ZMQ_POLLIN};
    uint64_t took_us;

    assert_int_equal(zmq_poll(&pong, 1, LIMIT_MS), 1);
    took_us = poll_after_pause(*state);
    assert_int_equal(p->ping_count, 0);
    assert_in_range(p->peak_us, 0, took_us);
}

/* Not nothing: else who polls seldom would never find a node late. */
static void who_was_silent_during_a_pause_is_blamed_for_a_little_of_it(void **state)
{
    enum { LITTLE_US = 20000 }; /* AWAY_US of engine.c */
    struct sherd_peer *p = ping_first_node(*state, FAKE_SILENT);
    uint64_t took_us = poll_after_pause(*state);

    assert_in_range(p->peak_us, LITTLE_US, LITTLE_US + took_us);
}

static void a_pause_does_not_shorten_the_round_trip(void **state)
{
    enum { REAL_PAUSE_US = 60000 }; /* this round trip is read off the clock */
    struct fixture *f = *state;
    struct sherd_peer *p = ping_first_node(f, FAKE_GOOD);

    p->least_us = 0;
    usleep(REAL_PAUSE_US);
    wait_for_answers(f, p);
    assert_true(p->least_us >= REAL_PAUSE_US);
}

/* Else the next write would see no time to ask for the namespace's present rules. */
static void nor_is_a_long_one_taken_for_it(void **state)
{
    struct sherd_peer p = {.state = SHERD_PEER_GREETING};
    struct sherd_peers ps = {.now_us = PAUSE_US};

    (void)state;
    sherd_peer_note_pong(&ps, &p, &(struct sherd_ping){0});
    assert_int_equal(p.least_us, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_still_answers_is_late_only_after_twice_as_long),
        cmocka_unit_test(slow_is_who_takes_longer_than_most_wherever_it_is_listed),
        cmocka_unit_test(slow_is_more_than_20_ms_and_four_times_as_long),
        cmocka_unit_test(busy_is_who_is_far_above_most_until_it_has_calmed_down),
        cmocka_unit_test(who_was_overdue_for_long_is_judged_at_once),
        ON_CLUSTER(what_came_during_a_pause_took_no_time),
        ON_CLUSTER(who_was_silent_during_a_pause_is_blamed_for_a_little_of_it),
        ON_CLUSTER(a_pause_does_not_shorten_the_round_trip),
        cmocka_unit_test(nor_is_a_long_one_taken_for_it),
    };

    return cmocka_run_group_tests_name("judge", tests, NULL, NULL);
}
