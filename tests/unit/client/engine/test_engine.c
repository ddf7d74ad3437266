/* The engine over real sockets, on nodes that misbehave, vanish, forget (support/fake_cluster.h).
 */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"

static void test_one_node_down(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("value")};
    struct sherd_op look = {.kind = SHERD_OP_LOOK, .key = TEXT("k")};

    atomic_store(&f->cluster->modes[2], FAKE_DOWN);
    run(f, &op);
    assert_int_equal(op.outcome, SHERD_OK);
    assert_int_equal(op.shards_held, 5);
    run(f, &look);
    assert_true(look.degraded);
    check_value(f, "k", TEXT("value"));
}

static void test_reads_with_two_nodes_down(void **state)
{
    struct fixture *f = *state;
    char key[32];

    for (int i = 0; i < 32; i++) {
        snprintf(key, sizeof(key), "k%d", i);
        assert_int_equal(set(f, key, TEXT("some value")), SHERD_OK);
    }
    atomic_store(&f->cluster->modes[1], FAKE_DOWN);
    atomic_store(&f->cluster->modes[4], FAKE_DOWN);
    for (int i = 0; i < 32; i++) {
        snprintf(key, sizeof(key), "k%d", i);
        check_value(f, key, TEXT("some value"));
    }
}

/* Reads 32 keys at once. Returns how many nodes were asked. */
static int nodes_asked(struct fixture *f)
{
    static struct sherd_op ops[32];
    static char keys[LEN(ops)][8];
    int before[FAKE_NODES_MAX], asked = 0;

    /* On a slow machine the links would seem full, and reads would go to the shortest queues. */
    sherd_engine_hedge(sherd_client_engine(f->client))->delay_us = SHERD_HEDGE_QUEUES_US - 1;
    for (unsigned i = 0; i < f->cluster->n; i++)
        before[i] = atomic_load(&f->cluster->requests[i]);
    for (size_t i = 0; i < LEN(ops); i++) {
        snprintf(keys[i], sizeof(keys[i]), "k%zu", i);
        ops[i] = (struct sherd_op){.kind = SHERD_OP_GET, .key = TEXT(keys[i])};
        assert_int_equal(sherd_submit(f->client, &ops[i]), 0);
    }
    for (size_t i = 0; i < LEN(ops); i++) {
        assert_int_equal(sherd_client_wait(f->client, &ops[i]), 0);
        assert_int_equal(ops[i].outcome, SHERD_OK);
        sherd_value_fini(&ops[i].result);
    }
    for (unsigned i = 0; i < f->cluster->n; i++)
        asked += atomic_load(&f->cluster->requests[i]) != before[i];
    return asked;
}

/* Small values: what k nodes have is enough, and the requests for them share messages. */
static void test_small_reads_ask_the_same_nodes(void **state)
{
    struct fixture *f = *state;
    char key[16];
    int asked = FAKE_NODES_MAX;

    for (int i = 0; i < 32; i++) {
        snprintf(key, sizeof(key), "k%d", i);
        assert_int_equal(set(f, key, TEXT("some value")), SHERD_OK);
    }
    nodes_asked(f);                            /* the client learns that values are small */
    for (int i = 0; i < 200 && asked > 4; i++) /* others are asked when some time has passed */
        asked = nodes_asked(f);
    assert_int_equal(asked, 4);
}

/* Returns when the client has noticed. */
static void switch_node(struct fixture *f, uint16_t node, enum fake_mode mode)
{
    atomic_store(&f->cluster->modes[node], mode);
    while (sherd_engine_is_reachable(sherd_client_engine(f->client), node) != (mode == FAKE_GOOD))
        assert_true(sherd_poll(f->client, 10) >= 0);
}

/* Two down leave a dense write. With three, nothing is sent. */
static void test_no_quorum(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("dense")};
    struct sherd_op where = {.kind = SHERD_OP_EXPLAIN, .key = TEXT("k")};

    greet_all(f);
    switch_node(f, 0, FAKE_DOWN);
    switch_node(f, 1, FAKE_DOWN);
    run(f, &op);
    assert_int_equal(op.outcome, SHERD_OK);
    assert_int_equal(op.shards_held, 4);
    check_value(f, "k", TEXT("dense"));
    run(f, &where);
    assert_true(where.k == 4 && where.value_k == 2);

    switch_node(f, 2, FAKE_DOWN);
    op.timeout_ms = 300;
    run(f, &op);
    assert_int_equal(op.outcome, SHERD_NO_QUORUM);
}

/* A get that finds all nodes so for longer than three of its rounds. Returns how often the first
 * node was asked. */
static int get_through(struct fixture *f, enum fake_mode mode)
{
    struct sherd_op op = {.kind = SHERD_OP_GET, .key = TEXT("none"), .timeout_ms = 10000};
    int before;

    run(f, &op);
    set_modes(f, mode);
    usleep(50000); /* until the nodes' thread has seen that */
    before = atomic_load(&f->cluster->requests[0]);
    assert_int_equal(sherd_submit(f->client, &op), 0);
    for (uint64_t end_us = sherd_clock_now_us() + 1700000; sherd_clock_now_us() < end_us;)
        assert_true(sherd_poll(f->client, 10) >= 0);
    set_modes(f, FAKE_GOOD);
    assert_int_equal(sherd_client_wait(f->client, &op), 0);
    assert_int_equal(op.outcome, SHERD_NOT_FOUND);
    return atomic_load(&f->cluster->requests[0]) - before;
}

static void test_what_is_lost_is_asked_again_but_not_what_is_late(void **state)
{
    assert_in_range(get_through(*state, FAKE_PAUSED), 0, 2); /* one may be the get's before it */
    get_through(*state, FAKE_SILENT);
}

/* A silent node costs the first write the straggler's time, later ones nothing. */
static void test_silent_node(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    const struct sherd_peer *silent;

    greet_all(f);
    silent = sherd_peers_of(sherd_engine_peers(e), 5);
    atomic_store(&f->cluster->modes[5], FAKE_SILENT);
    assert_int_equal(set(f, "k", TEXT("v1")), SHERD_OK);
    assert_true(silent->straggling);
    /* A write that still waited for it would now last until it is late. */
    sherd_engine_flow(e)->straggler_us = 2 * SHERD_LATE_US;
    assert_int_equal(set(f, "k", TEXT("v2")), SHERD_OK);
    assert_false(silent->late);
    check_value(f, "k", TEXT("v2"));
}

/* Reads learn to do without a node that is much slower than the others. */
static void test_slow_node(void **state)
{
    enum { KEYS = 16, ROUNDS = 8 };
    struct fixture *f = *state;
    const uint64_t end_us = sherd_clock_now_us() + 10000000;
    uint64_t hedges = UINT64_MAX;
    char key[32];

    for (int i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "k%d", i);
        assert_int_equal(set(f, key, TEXT("some value")), SHERD_OK);
    }
    atomic_store(&f->cluster->modes[0], FAKE_SLOW);
    while (hedges > KEYS && sherd_clock_now_us() < end_us) {
        uint64_t before = stats_of(f)->hedges;
        for (int i = 0; i < KEYS * ROUNDS; i++) {
            snprintf(key, sizeof(key), "k%d", i % KEYS);
            check_value(f, key, TEXT("some value"));
        }
        hedges = stats_of(f)->hedges - before;
    }
    assert_true(hedges <= KEYS);
}

/* Each answer waits for the next poll, which is not the node's fault. */
static void test_who_polls_seldom_forgives(void **state)
{
    enum { LIMIT_US = 5000000, PAUSE_US = 30000 };
    struct fixture *f = *state;
    uint64_t end_us = sherd_clock_now_us() + LIMIT_US;
    struct sherd_peer *peer;

    assert_int_equal(set(f, "k", TEXT("value")), SHERD_OK);
    peer = sherd_peers_of(sherd_engine_peers(sherd_client_engine(f->client)), 0);
    peer->straggling = true;
    while (peer->straggling && sherd_clock_now_us() < end_us) {
        struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("other")};
        assert_int_equal(sherd_submit(f->client, &op), 0);
        while (op.internal) {
            usleep(PAUSE_US);
            assert_true(sherd_poll(f->client, 0) >= 0);
        }
    }
    assert_false(peer->straggling);
}

/* A PING that never left makes its node late; an idle client, too, finds out that it is not. */
static void test_a_lost_ping_is_not_the_last(void **state)
{
    enum { LIMIT_US = 5000000 };
    struct fixture *f = *state;
    const struct sherd_peers *peers = sherd_engine_peers(sherd_client_engine(f->client));
    uint64_t end_us = sherd_clock_now_us() + LIMIT_US;
    struct sherd_peer *peer;

    assert_int_equal(set(f, "k", TEXT("value")), SHERD_OK);
    peer = sherd_peers_of(peers, 0);
    /* It is overdue already, and the only one, so that no PONG can remove it first. */
    peer->ping_count = 1;
    peer->pings[peer->ping_first] = (struct sherd_ping){
        .id = UINT64_MAX, .polled_us = peers->polled_us - 3 * (uint64_t)SHERD_LATE_US};
    peer->pinged_us = sherd_clock_now_us();
    while (!peer->late && sherd_clock_now_us() < end_us)
        assert_true(sherd_poll(f->client, 10) >= 0);
    assert_true(peer->late);
    end_us = sherd_clock_now_us() + LIMIT_US;
    while (peer->late && sherd_clock_now_us() < end_us)
        assert_true(sherd_poll(f->client, 10) >= 0);
    assert_false(peer->late);
}

static void test_garbage_is_counted(void **state)
{
    struct fixture *f = *state;

    for (unsigned i = 0; i < f->cluster->n; i++)
        atomic_store(&f->cluster->modes[i], FAKE_GARBAGE);
    for (int i = 0; i < 50; i++) {
        assert_int_equal(set(f, "k", TEXT("value")), SHERD_OK);
        check_value(f, "k", TEXT("value"));
    }
    assert_true(stats_of(f)->bad_messages > 100);
}

static void test_full_nodes(void **state)
{
    struct fixture *f = *state;

    set_modes(f, FAKE_FULL);
    assert_int_equal(set(f, "k", TEXT("value")), SHERD_FULL);
}

/* All but one are silent, and that one speaks for the others. */
static void test_nobody_answers_for_another(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {
        .kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("value"), .timeout_ms = 300};

    assert_int_equal(set(f, "k", TEXT("old")), SHERD_OK);
    atomic_store(&f->cluster->modes[0], FAKE_LIAR);
    for (unsigned i = 1; i < f->cluster->n; i++)
        atomic_store(&f->cluster->modes[i], FAKE_SILENT);
    run(f, &op);
    assert_int_not_equal(op.outcome, SHERD_OK);
}

static bool all_were_asked(const struct fake_cluster *c, const int *before)
{
    for (unsigned i = 0; i < c->n; i++)
        if (atomic_load(&c->requests[i]) == before[i]) return false;
    return true;
}

/* No time makes it right: an idle client does not wake up for it. */
static void test_endpoint_that_is_none(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK); /* so there is a map */
    strcpy(sherd_engine_current_map(e)->ref->map->nodes[5].endpoint, "tcp://nowhere");
    sherd_connector_connect(sherd_engine_connector(e));
    assert_int_equal(sherd_engine_connector(e)->retry_us, 0);
}

/* What was on its way when a connection broke may have arrived: it proves nothing. */
static void test_lost_connections(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {
        .kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("value"), .timeout_ms = 1600};
    struct sherd_op all = {.kind = SHERD_OP_EXPLAIN, .key = TEXT("k")};
    int before[FAKE_NODES_MAX];

    assert_int_equal(set(f, "k", TEXT("old")), SHERD_OK);
    run(f, &all); /* else its COMMIT may be taken for the PREPARE that is waited for */
    for (unsigned i = 0; i < f->cluster->n; i++) {
        before[i] = atomic_load(&f->cluster->requests[i]);
        atomic_store(&f->cluster->modes[i], FAKE_SILENT);
    }
    assert_int_equal(sherd_submit(f->client, &op), 0);
    while (!all_were_asked(f->cluster, before) && op.internal)
        assert_true(sherd_poll(f->client, 10) >= 0);
    for (unsigned i = 0; i < f->cluster->n; i++)
        atomic_store(&f->cluster->modes[i], FAKE_DOWN);
    usleep(300000); /* so that all are lost in one turn: else two are, and the rest is aborted */
    while (op.internal)
        assert_true(sherd_poll(f->client, 10) >= 0);
    assert_int_equal(op.outcome, SHERD_UNCERTAIN);
}

/* A node that forgets sessions: every time it says so a new one begins, and nothing is sent twice.
 */
static void test_forgotten_sessions(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(set(f, "k", TEXT("0")), SHERD_OK);
    atomic_store(&f->cluster->modes[3], FAKE_FORGETFUL);
    for (int i = 0; i < 20; i++) {
        struct sherd_op op = {.kind = SHERD_OP_INCREMENT, .key = TEXT("k"), .delta = 1};
        run(f, &op);
        assert_int_equal(op.outcome, SHERD_OK);
        assert_int_equal(op.number, i + 1);
        sherd_value_fini(&op.result);
    }
}

static void test_new_map(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("v")};

    assert_int_equal(set(f, "a", TEXT("1")), SHERD_OK);
    atomic_store(&f->cluster->version, 2);
    run(f, &op);
    assert_int_equal(op.outcome, SHERD_OK);
    assert_int_equal(op.result.version.epoch, 2);
}

/* Nodes come back without what they knew: the connection is new, so are session and incarnation. */
static void test_nodes_return(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("v")};

    greet_all(f);
    switch_node(f, 2, FAKE_DOWN);
    switch_node(f, 2, FAKE_GOOD);
    run(f, &op);
    assert_int_equal(op.outcome, SHERD_OK);
    assert_int_equal(op.shards_held, 5); /* the map has given that life no slot */
    assert_int_equal(stats_of(f)->reconnects, 1);
}

/* How many requests the nodes that stay have taken: the sum, and the smallest number. */
static void count_requests(const struct fixture *f, int *sum, int *least)
{
    *sum = 0;
    *least = INT_MAX;
    for (unsigned i = 0; i < f->cluster->n; i++) {
        int count = atomic_load(&f->cluster->requests[i]);
        if (i == 1 || i == 2) continue;
        *sum += count;
        if (count < *least) *least = count;
    }
}

/* Gives the number of requests that the nodes had then. */
static int stop_three_after_a_set(struct fixture *f, enum fake_mode mode)
{
    uint64_t end_us = sherd_clock_now_us() + 60000000;
    int sum, least;

    greet_all(f); /* a node that has not answered yet would get nothing of the set */
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    for (count_requests(f, &sum, &least); least < 2; count_requests(f, &sum, &least)) {
        assert_true(sherd_poll(f->client, 10) >= 0); /* until the COMMITs are there, too */
        assert_true(sherd_clock_now_us() < end_us);
    }
    greet_all(f);
    for (unsigned i = 1; i < 4; i++)
        atomic_store(&f->cluster->modes[i], mode);
    return sum;
}

static void check_that_a_set_is_not_sent(struct fixture *f, int requests_before)
{
    struct sherd_op op = {
        .kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("v"), .timeout_ms = 300};
    int sum, least;

    run(f, &op);
    count_requests(f, &sum, &least);
    assert_int_equal(sum, requests_before);
    assert_int_equal(op.outcome, SHERD_NO_QUORUM);
}

/* Nodes 1 to 3 come back without what they knew, and the map does not know it yet: they have no
 * votes in it, so there is no quorum to write to, and nothing is sent to the other three. */
static void test_no_votes_of_other_lives(void **state)
{
    struct fixture *f = *state;
    int before = stop_three_after_a_set(f, FAKE_DOWN);

    for (uint16_t node = 1; node < 4; node++) {
        switch_node(f, node, FAKE_DOWN);
        switch_node(f, node, FAKE_GOOD);
    }
    check_that_a_set_is_not_sent(f, before);
}

/* The turn that begins the set is the one that finds them late. */
static void test_no_votes_of_who_is_just_late(void **state)
{
    struct fixture *f = *state;
    struct sherd_peers *ps = sherd_engine_peers(sherd_client_engine(f->client));
    int before = stop_three_after_a_set(f, FAKE_PAUSED);

    for (uint16_t node = 1; node < 4; node++) {
        struct sherd_peer *p = sherd_peers_of(ps, node);
        p->pings[p->ping_first] =
            (struct sherd_ping){.polled_us = ps->polled_us - 3 * SHERD_LATE_US};
        p->ping_count = 1;
    }
    ps->tick_us = 0;
    check_that_a_set_is_not_sent(f, before);
}

/* The map knows three nodes' new lives, but has not begun an epoch in which they are learners. */
static void test_no_votes_before_the_epoch(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {
        .kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("v"), .timeout_ms = 300};

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    for (unsigned i = 1; i < 4; i++)
        atomic_store(&f->cluster->since[i], 2);
    atomic_store(&f->cluster->version, 2);
    run(f, &op);
    assert_int_equal(op.outcome, SHERD_NO_QUORUM);
}

static void test_explain_and_repair(void **state)
{
    struct fixture *f = *state;
    struct sherd_op explain = {.kind = SHERD_OP_EXPLAIN, .key = TEXT("k")};
    struct sherd_op repair = {.kind = SHERD_OP_REPAIR, .key = TEXT("k")};
    unsigned missing = 0;

    atomic_store(&f->cluster->modes[2], FAKE_DOWN);
    assert_int_equal(set(f, "k", TEXT("some value")), SHERD_OK);
    atomic_store(&f->cluster->modes[2], FAKE_GOOD);
    while (!sherd_engine_is_reachable(sherd_client_engine(f->client), 2))
        assert_true(sherd_poll(f->client, 10) >= 0);
    run(f, &explain);
    assert_int_equal(explain.outcome, SHERD_OK);
    assert_int_equal(explain.k, 4);
    assert_int_equal(explain.slot_count, 6);
    for (unsigned i = 0; i < 6; i++) {
        bool is_two = explain.slots[i].node == 2;
        missing += is_two;
        assert_int_equal(explain.slots[i].state, is_two ? SHERD_SLOT_MISSING : SHERD_SLOT_HELD);
    }
    assert_int_equal(missing, 1);
    assert_int_equal(sherd_engine_submit(sherd_client_engine(f->client), &repair), 0);
    assert_int_equal(sherd_client_wait(f->client, &repair), 0);
    assert_int_equal(repair.outcome, SHERD_OK);
    assert_int_equal(repair.shards_held, 6);
    run(f, &explain);
    assert_int_equal(explain.shards_held, 6);
}

static void test_ack_quorum_frees_the_key(void **state)
{
    struct fixture *f = *state;
    char *key = strdup("quorum"), *value = strdup("a value");
    struct sherd_op op = {
        .kind = SHERD_OP_SET, .key = TEXT(key), .value = TEXT(value), .ack_quorum = true};

    assert_int_equal(set(f, "first", TEXT("x")), SHERD_OK);
    atomic_store(&f->cluster->modes[1], FAKE_SILENT);
    run(f, &op);
    assert_int_equal(op.outcome, SHERD_OK);
    assert_int_equal(op.shards_held, 5);
    memset(key, 'x', strlen(key)); /* the caller's again, though COMMITs are still to be sent */
    memset(value, 'x', strlen(value));
    for (int i = 0; i < 10; i++)
        sherd_poll(f->client, 10);
    check_value(f, "quorum", TEXT("a value"));
    free(key);
    free(value);
}

static void test_no_cluster(void **state)
{
    struct sherd_options options = {.seeds = "ipc://@sherd-nobody-is-here", .timeout_ms = 100};
    struct sherd_op op = {.kind = SHERD_OP_GET, .key = TEXT("k")};
    struct sherd_client *client;
    struct sherd_cluster_info info;
    enum sherd_outcome outcome;

    (void)state;
    assert_int_equal(sherd_open(&options, &client, NULL, 0), 0);
    assert_int_equal(sherd_run(client, &op), 0);
    assert_int_equal(op.outcome, SHERD_NO_CLUSTER);
    assert_int_equal(sherd_cluster_describe(client, &outcome, &info), 0);
    assert_int_equal(outcome, SHERD_NO_CLUSTER);
    sherd_close(client);
}

/* The client's own time-out is longer. */
static void test_a_commit_keeps_its_time(void **state)
{
    enum { LIMIT_US = 2000000 };
    struct sherd_options options = {.seeds = "ipc://@sherd-nobody-is-here", .timeout_ms = 10000};
    uint64_t began_us = sherd_clock_now_us();
    struct sherd_client *client;
    enum sherd_outcome outcome;
    struct sherd_txn *txn;

    (void)state;
    assert_int_equal(sherd_open(&options, &client, NULL, 0), 0);
    assert_int_equal(sherd_txn_begin(client, 100, &txn), 0);
    assert_int_equal(sherd_txn_set(txn, TEXT("k"), TEXT("v"), 0), 0);
    assert_int_equal(sherd_txn_commit(txn, &outcome, NULL), 0);
    assert_int_not_equal(outcome, SHERD_OK);
    assert_true(sherd_clock_now_us() - began_us < LIMIT_US);
    sherd_txn_end(txn);
    sherd_close(client);
}

static void ignore_end(struct sherd_op *op) { (void)op; }

static void test_no_second_promise_while_nodes_are_behind(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {
        .kind = SHERD_OP_SHUT, .key = TEXT("k"), .large = 1 << 16, .done = ignore_end};

    use_code(f, 2, 4); /* four nodes can be read, but a Finish needs five */
    greet_all(f);
    atomic_store(&f->cluster->modes[4], FAKE_PAUSED);
    atomic_store(&f->cluster->modes[5], FAKE_PAUSED);
    op.timeout_ms = 30000;
    assert_int_equal(sherd_engine_submit(sherd_client_engine(f->client), &op), 0);
    while (op.internal && atomic_load(&f->cluster->promises) < 4)
        assert_true(sherd_poll(f->client, 10) >= 0);
    assert_int_equal(sherd_poll(f->client, 2 * SHERD_FINISH_PATIENCE_US / 1000), 0);
    assert_int_equal(atomic_load(&f->cluster->promises), 4);

    /* Nor for the proposal, which is sent only when we poll. */
    atomic_store(&f->cluster->modes[4], FAKE_GOOD);
    assert_int_equal(poll(&(struct pollfd){sherd_fd(f->client), POLLIN, 0}, 1, 30000), 1);
    atomic_store(&f->cluster->modes[4], FAKE_PAUSED);
    assert_true(sherd_poll(f->client, 2 * SHERD_FINISH_PATIENCE_US / 1000) >= 0);
    assert_true(atomic_load(&f->cluster->promises) <= 5);
    sherd_engine_forget(sherd_client_engine(f->client), &op);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(test_one_node_down),
        ON_CLUSTER(test_reads_with_two_nodes_down),
        ON_CLUSTER(test_small_reads_ask_the_same_nodes),
        ON_CLUSTER(test_no_quorum),
        ON_CLUSTER(test_silent_node),
        ON_CLUSTER(test_slow_node),
        ON_CLUSTER(test_what_is_lost_is_asked_again_but_not_what_is_late),
        ON_CLUSTER(test_who_polls_seldom_forgives),
        ON_CLUSTER(test_a_lost_ping_is_not_the_last),
        ON_CLUSTER(test_garbage_is_counted),
        ON_CLUSTER(test_full_nodes),
        ON_CLUSTER(test_nobody_answers_for_another),
        ON_CLUSTER(test_endpoint_that_is_none),
        ON_CLUSTER(test_lost_connections),
        ON_CLUSTER(test_forgotten_sessions),
        ON_CLUSTER(test_new_map),
        ON_CLUSTER(test_nodes_return),
        ON_CLUSTER(test_no_votes_of_other_lives),
        ON_CLUSTER(test_no_votes_of_who_is_just_late),
        ON_CLUSTER(test_no_votes_before_the_epoch),
        ON_CLUSTER(test_explain_and_repair),
        ON_CLUSTER(test_ack_quorum_frees_the_key),
        ON_CLUSTER(test_no_second_promise_while_nodes_are_behind),
        cmocka_unit_test(test_no_cluster),
        cmocka_unit_test(test_a_commit_keeps_its_time),
    };

    return cmocka_run_group_tests_name("engine", tests, NULL, NULL);
}
