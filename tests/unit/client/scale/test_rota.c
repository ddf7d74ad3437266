/* Which nodes a client PINGs (peers.h). The peers have no connections, and the time is made up. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "client/net/peers.h"

enum {
    NODES = 64,
    TICK_US = 50000,
    TICKS_A_SECOND = 1000000 / TICK_US,
    BUSY_PINGS_A_SECOND = 4,
    ODD_ONE = 37,
};

struct world {
    struct sherd_peers ps;
    struct sherd_peer peers[NODES], *list[NODES];
    struct sherd_unsent queued[NODES][2];
    bool is_used[NODES], is_silent[NODES];
    unsigned pings[NODES];
};

static int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));

    assert_non_null(w);
    w->ps.list = w->list;
    w->ps.count = NODES;
    w->ps.now_us = w->ps.polled_us = SHERD_LATE_US;
    for (int i = 0; i < NODES; i++) {
        w->peers[i] = (struct sherd_peer){.node = i, .state = SHERD_PEER_READY};
        w->peers[i].queued = w->queued[i];
        w->list[i] = &w->peers[i];
    }
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;

    for (int i = 0; i < NODES; i++)
        sherd_batch_fini(&w->peers[i].batch);
    free(w);
    return 0;
}

/* Counts the PING that the tick has queued, answers it, and queues a request for a node in use. */
static void play_node(struct world *w, size_t i)
{
    const struct sherd_request request = {.kind = SHERD_GET_MAP, .id = 1, .shard_frame = -1};
    struct sherd_peer *p = &w->peers[i];

    w->pings[i] += p->pinged_us == w->ps.now_us;
    sherd_batch_clear(&p->batch);
    p->queued_count = 0;
    if (!w->is_silent[i]) p->ping_count = 0;
    if (w->is_used[i]) assert_int_equal(sherd_peer_add(&w->ps, p, &request, NULL), 0);
}

/* Returns the number of PINGs to all nodes. */
static unsigned run(struct world *w, int seconds, bool busy)
{
    unsigned sum = 0;

    memset(w->pings, 0, sizeof(w->pings));
    for (int tick = 0; tick < seconds * TICKS_A_SECOND; tick++) {
        w->ps.polled_us = w->ps.now_us += TICK_US;
        sherd_peers_tick(&w->ps, busy);
        for (size_t i = 0; i < w->ps.count; i++)
            play_node(w, i);
    }
    for (size_t i = 0; i < w->ps.count; i++)
        sum += w->pings[i];
    return sum;
}

static void a_small_cluster_is_asked_in_full(void **state)
{
    struct world *w = *state;

    w->ps.count = SHERD_ROTA_PEERS;
    assert_int_equal(run(w, 3, true), 3 * BUSY_PINGS_A_SECOND * SHERD_ROTA_PEERS);
    assert_int_equal(run(w, 3, false), 3 * SHERD_ROTA_PEERS);
}

static void unused_nodes_take_turns(void **state)
{
    struct world *w = *state;

    for (int busy = 0; busy <= 1; busy++) {
        run(w, NODES / SHERD_ROTA_PEERS, busy);
        for (int i = 0; i < NODES; i++)
            assert_in_range(w->pings[i], busy ? 4 : 1, busy ? 5 : 1);
    }
}

static void a_node_in_use_does_not_wait_for_its_turn(void **state)
{
    struct world *w = *state;

    w->is_used[ODD_ONE] = true;
    run(w, 3, true);
    assert_int_equal(w->pings[ODD_ONE], 3 * BUSY_PINGS_A_SECOND);
}

/* Nothing else would show that it is well again. */
static void a_node_that_is_avoided_does_not_wait_for_its_turn(void **state)
{
    struct world *w = *state;

    w->peers[ODD_ONE].peak_us = SHERD_LATE_US / 2;
    run(w, 3, true);
    assert_true(w->peers[ODD_ONE].slow);
    assert_int_equal(w->pings[ODD_ONE], 3 * BUSY_PINGS_A_SECOND);
}

static void an_overloaded_cluster_is_asked_once_a_second(void **state)
{
    struct world *w = *state;

    w->ps.count = SHERD_ROTA_PEERS;
    for (int i = 0; i < SHERD_ROTA_PEERS; i++)
        w->peers[i].peak_us = SHERD_LATE_US / 2;
    assert_int_equal(run(w, 3, true), 3 * SHERD_ROTA_PEERS);
}

static void a_cut_cable_makes_all_nodes_late_within_two_seconds(void **state)
{
    struct world *w = *state;

    run(w, 1, true);
    memset(w->is_silent, true, sizeof(w->is_silent));
    run(w, 2, true);
    for (int i = 0; i < NODES; i++)
        assert_true(w->peers[i].late);
}

static void a_node_that_stays_silent_does_not_end_the_turns(void **state)
{
    struct world *w = *state;

    w->is_silent[ODD_ONE] = true;
    run(w, 4, true);
    assert_true(w->peers[ODD_ONE].late);
    assert_in_range(run(w, 1, true), 1, BUSY_PINGS_A_SECOND * SHERD_ROTA_PEERS + 1);
}

static void after_a_refusal_all_nodes_are_asked(void **state)
{
    struct world *w = *state;

    w->ps.refused_us = w->ps.now_us;
    assert_int_equal(run(w, 1, false), NODES);
}

#define IN_WORLD(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_WORLD(a_small_cluster_is_asked_in_full),
        IN_WORLD(unused_nodes_take_turns),
        IN_WORLD(a_node_in_use_does_not_wait_for_its_turn),
        IN_WORLD(a_node_that_is_avoided_does_not_wait_for_its_turn),
        IN_WORLD(an_overloaded_cluster_is_asked_once_a_second),
        IN_WORLD(a_cut_cable_makes_all_nodes_late_within_two_seconds),
        IN_WORLD(a_node_that_stays_silent_does_not_end_the_turns),
        IN_WORLD(after_a_refusal_all_nodes_are_asked),
    };

    return cmocka_run_group_tests_name("rota", tests, NULL, NULL);
}
