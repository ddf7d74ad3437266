/* When a client stops reading a node's socket, and when it looks again (peers.h). */
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/param.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "client/net/call_ids.h"
#include "tests/support/client_fixture.h"

/* As a caller's own loop does, but without the client's timers, which would hide a lost waking. */
static void wait_on_descriptor(struct fixture *f, const struct sherd_op *op)
{
    struct pollfd fd = {.fd = sherd_fd(f->client), .events = POLLIN};

    while (op->internal) {
        if (sherd_next_timeout_ms(f->client) != 0) assert_int_equal(poll(&fd, 1, 3000), 1);
        assert_true(sherd_poll(f->client, 0) >= 0);
    }
    assert_int_equal(op->outcome, SHERD_OK);
}

/* Each in messages of its own: a node's second reply may come before its first is taken, or after.
 */
static void every_reply_wakes_a_loop_of_the_callers(void **state)
{
    struct fixture *f = *state;
    struct sherd_op ops[] = {
        {.kind = SHERD_OP_SET, .key = TEXT("a"), .value = TEXT("1")},
        {.kind = SHERD_OP_SET, .key = TEXT("b"), .value = TEXT("2")},
    };

    greet_all(f);
    for (int round = 0; round < 50; round++) {
        for (size_t i = 0; i < LEN(ops); i++) {
            assert_int_equal(sherd_submit(f->client, &ops[i]), 0);
            assert_true(sherd_poll(f->client, 0) >= 0);
        }
        for (size_t i = 0; i < LEN(ops); i++)
            wait_on_descriptor(f, &ops[i]);
    }
}

/* What is not taken stays in memory, without a limit. */
static void an_idle_client_takes_what_comes_unasked(void **state)
{
    struct fixture *f = *state;
    const uint64_t least = f->cluster->k * FAKE_BABBLE;

    get_once_from(f, FAKE_BABBLING);
    sherd_engine_peers(sherd_client_engine(f->client))->tick_us = 0;
    assert_true(sherd_poll(f->client, 0) >= 0);
    sherd_engine_peers(sherd_client_engine(f->client))->tick_us =
        UINT64_MAX; /* one tick is enough, however much there is */
    for (int i = 0; i < 300 && stats_of(f)->bad_messages < least; i++)
        assert_true(sherd_poll(f->client, 10) >= 0);
    assert_in_range(stats_of(f)->bad_messages, least, UINT64_MAX);
}

/* A socket that was not read to the end leaves the descriptor silent, whatever arrives. */
static void an_idle_client_wakes_for_what_comes_unasked(void **state)
{
    struct fixture *f = *state;
    struct pollfd fd = {.fd = sherd_fd(f->client), .events = POLLIN};
    const uint64_t least = f->cluster->k * FAKE_BABBLE;

    get_once_from(f, FAKE_BABBLING);
    for (int turns = 0; turns < 2000; turns++) {
        int ms = sherd_next_timeout_ms(f->client);

        if (ms < 0 && stats_of(f)->bad_messages >= least) return;
        if (poll(&fd, 1, ms < 0 ? 3000 : ms) == 0 && ms < 0) fail_msg("it sleeps on messages");
        assert_true(sherd_poll(f->client, 0) >= 0);
    }
    fail_msg("it never sleeps");
}

/* The repetition must not be taken for the next answer, and that for the one after it. */
static void a_node_that_answered_twice_does_not_stay_behind(void **state)
{
    struct fixture *f = *state;

    greet_all(f);
    sherd_engine_peers(sherd_client_engine(f->client))->tick_us =
        UINT64_MAX; /* only some ticks would find it */
    get_once_from(f, FAKE_REPEATING);
    for (int i = 0; i < 20; i++) { /* a busy machine causes hedges too */
        uint64_t hedges = stats_of(f)->hedges;
        check_value(f, "k", TEXT("value"));
        if (stats_of(f)->hedges == hedges) return;
    }
    fail_msg("every read was hedged");
}

/* As requests for the map are. The first answer must not be taken for the last. */
static void two_requests_of_one_id_are_both_heard(void **state)
{
    struct fixture *f = *state;
    struct sherd_peers *ps = sherd_engine_peers(sherd_client_engine(f->client));
    const struct sherd_request r = {.kind = SHERD_GET_MAP, .id = SHERD_ID_MAP, .shard_frame = -1};
    struct sherd_peer *p;

    greet_all(f);
    ps->tick_us = UINT64_MAX; /* a tick reads to the end */
    p = sherd_peers_of(ps, 0);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(sherd_peer_add(ps, p, &r, NULL), 0);
        sherd_peers_flush(ps, true);
    }
    for (int i = 0; i < 300 && p->unanswered > 0; i++)
        assert_true(sherd_poll(f->client, 10) >= 0);
    assert_int_equal(p->unanswered, 0);
}

/* As if the last PONG, and the last wait for one, were so much longer ago. */
static void let_pass(struct sherd_engine *e, uint64_t time_us)
{
    sherd_engine_peers(e)->ponged_us -= MIN(sherd_engine_peers(e)->ponged_us, time_us);
    sherd_engine_freshness(e)->wake_until_us -=
        MIN(sherd_engine_freshness(e)->wake_until_us, time_us);
}

/* Whether the operation, submitted after a pause, is held back. No PONG comes. */
static bool waits_after_a_pause(struct fixture *f, struct sherd_op *op)
{
    set_modes(f, FAKE_SILENT);
    sherd_engine_peers(sherd_client_engine(f->client))->ponged_us =
        sherd_engine_freshness(sherd_client_engine(f->client))->wake_until_us = 0;
    assert_int_equal(sherd_submit(f->client, op), 0);
    assert_true(sherd_poll(f->client, 0) >= 0);
    return sherd_engine_has_waiting(sherd_client_engine(f->client));
}

/* Who polls rarely reads every PONG when it is old already. */
static void a_write_waits_for_a_pong_only_once(void **state)
{
    static struct sherd_op op;
    struct fixture *f = *state;

    op = (struct sherd_op){.kind = SHERD_OP_SET, .key = TEXT("a")};
    greet_all(f);
    assert_true(waits_after_a_pause(f, &op));
    let_pass(sherd_client_engine(f->client), 2 * SHERD_IDLE_US);
    assert_true(sherd_poll(f->client, 0) >= 0);
    assert_false(sherd_engine_has_waiting(sherd_client_engine(f->client)));
}

static void not_if_it_has_no_time_for_that(void **state)
{
    static struct sherd_op op;
    struct fixture *f = *state;
    struct sherd_peers *ps = sherd_engine_peers(sherd_client_engine(f->client));

    op = (struct sherd_op){.kind = SHERD_OP_SET, .key = TEXT("a"), .timeout_ms = 1000};
    greet_all(f);
    for (size_t i = 0; i < ps->count; i++)
        ps->list[i]->least_us = 600000;
    assert_false(waits_after_a_pause(f, &op));
}

/* Else a namespace that was made meanwhile would never be found by who only scans, or watches. */
static void a_call_without_an_operation_learns_of_a_newer_map(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_cluster_info info = {0};
    enum sherd_outcome outcome;

    greet_all(f);
    atomic_store(&f->cluster->version, 2);
    for (int i = 0; i < 50 && info.map_version != 2; i++) { /* a busy machine may take too long */
        sherd_engine_peers(e)->ponged_us = sherd_engine_freshness(e)->caught_up_us = 0;
        assert_int_equal(sherd_cluster_describe(f->client, &outcome, &info), 0);
    }
    assert_int_equal(info.map_version, 2);
}

/* It may have little time, and its write asks anyway. */
static void a_commit_does_not(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_txn *txn;
    enum sherd_outcome outcome;

    greet_all(f);
    assert_int_equal(sherd_txn_begin(f->client, 0, &txn), 0);
    sherd_engine_peers(e)->ponged_us = sherd_engine_freshness(e)->caught_up_us = 0;
    assert_int_equal(sherd_txn_commit(txn, &outcome, NULL), 0);
    assert_int_equal(outcome, SHERD_OK);
    assert_int_equal(sherd_engine_freshness(e)->caught_up_us, 0);
    sherd_txn_end(txn);
}

static void a_write_waits_for_the_map_that_such_a_call_was_told_of(void **state)
{
    static struct sherd_op op;
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);

    op = (struct sherd_op){.kind = SHERD_OP_SET, .key = TEXT("a"), .timeout_ms = 60000};
    greet_all(f);
    set_modes(f, FAKE_SILENT);
    sherd_engine_peers(e)->ponged_us = sherd_engine_freshness(e)->caught_up_us =
        sherd_clock_now_us();
    sherd_engine_freshness(e)->version_told = 2;
    assert_int_equal(sherd_submit(f->client, &op), 0);
    assert_true(sherd_poll(f->client, 0) >= 0);
    assert_true(sherd_engine_has_waiting(e));
}

/* It may have been heard: then data is gone. */
static void an_unanswered_acceptance_of_a_loss_is_uncertain(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    void *deaf = zmq_socket(f->cluster->context, ZMQ_ROUTER);
    size_t size = sizeof(sherd_engine_connector(e)->keeper);
    enum sherd_outcome outcome = SHERD_OK;

    greet_all(f);
    sherd_client_set_timeout_ms(f->client, 100);
    assert_int_equal(sherd_accept_loss(f->client, &outcome), 0);
    assert_int_equal(outcome, SHERD_NO_QUORUM); /* it knows no keeper */
    assert_int_equal(zmq_bind(deaf, "tcp://127.0.0.1:*"), 0);
    assert_int_equal(
        zmq_getsockopt(deaf, ZMQ_LAST_ENDPOINT, sherd_engine_connector(e)->keeper, &size), 0);
    assert_int_equal(
        sherd_peers_connect(sherd_engine_peers(e), sherd_engine_connector(e)->keeper, SHERD_KEEPER),
        0);
    POLL_UNTIL(e, sherd_engine_peers(e)->keeper->state == SHERD_PEER_READY);
    for (int i = 0; i < 50 && outcome == SHERD_NO_QUORUM; i++) /* in time, on a busy machine */
        assert_int_equal(sherd_accept_loss(f->client, &outcome), 0);
    zmq_close(deaf);
    assert_int_equal(outcome, SHERD_UNCERTAIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(every_reply_wakes_a_loop_of_the_callers),
        ON_CLUSTER(an_idle_client_takes_what_comes_unasked),
        ON_CLUSTER(an_idle_client_wakes_for_what_comes_unasked),
        ON_CLUSTER(a_node_that_answered_twice_does_not_stay_behind),
        ON_CLUSTER(two_requests_of_one_id_are_both_heard),
        ON_CLUSTER(a_write_waits_for_a_pong_only_once),
        ON_CLUSTER(not_if_it_has_no_time_for_that),
        ON_CLUSTER(a_call_without_an_operation_learns_of_a_newer_map),
        ON_CLUSTER(a_commit_does_not),
        ON_CLUSTER(a_write_waits_for_the_map_that_such_a_call_was_told_of),
        ON_CLUSTER(an_unanswered_acceptance_of_a_loss_is_uncertain),
    };

    return cmocka_run_group_tests_name("peers", tests, NULL, NULL);
}
