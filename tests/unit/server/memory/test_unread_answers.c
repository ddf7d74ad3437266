/* test_unread_answers.c - the count of unread answers, over TCP on loopback, with and without
 * CURVE.
 *
 * A client that does not receive stops reading from its connection after one message, as a stopped
 * process would. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/base/clock.h"
#include "client/net/transport.h"
#include "server/common/unread.h"

#define MIB ((size_t)1 << 20)

enum {

    LIMIT = 8 * MIB,
    SOCKET_BYTES = 64 << 10,
    PATIENCE_MS = 20000,
    KEY_TEXT_SIZE = 41,
    CLIENTS = 4,
};

static struct client {
    void *socket;
    struct sherd_router_message hello; /* as the router has received it */
    int connection;
} clients[CLIENTS];

static void *router_context, *client_context, *router;
static struct sherd_unread *unread;

static void set_number(void *socket, int option, int value)
{
    assert_int_equal(zmq_setsockopt(socket, option, &value, sizeof(value)), 0);
}

static void *open_socket(void *context, int type)
{
    void *socket = zmq_socket(context, type);

    set_number(socket, ZMQ_LINGER, 0);
    set_number(socket, ZMQ_SNDBUF, SOCKET_BYTES);
    set_number(socket, ZMQ_RCVBUF, SOCKET_BYTES);
    set_number(socket, ZMQ_RCVHWM, 1);
    return socket;
}

static void await_message(void *socket)
{
    zmq_pollitem_t item = {.socket = socket, .events = ZMQ_POLLIN};

    assert_int_equal(zmq_poll(&item, 1, PATIENCE_MS), 1);
}

static void open_all(bool has_keys)
{
    char public_key[KEY_TEXT_SIZE], secret_key[KEY_TEXT_SIZE], endpoint[64];
    size_t size = sizeof(endpoint);

    router_context = zmq_ctx_new();
    client_context = zmq_ctx_new();
    unread = sherd_unread_new(LIMIT);
    router = open_socket(router_context, ZMQ_ROUTER);
    assert_int_equal(zmq_curve_keypair(public_key, secret_key), 0);
    set_number(router, ZMQ_CURVE_SERVER, has_keys);
    if (has_keys) zmq_setsockopt(router, ZMQ_CURVE_SECRETKEY, secret_key, KEY_TEXT_SIZE);
    assert_int_equal(zmq_bind(router, "tcp://127.0.0.1:*"), 0);
    assert_int_equal(zmq_getsockopt(router, ZMQ_LAST_ENDPOINT, endpoint, &size), 0);
    for (struct client *c = clients; c < clients + CLIENTS; c++) {
        c->socket = open_socket(client_context, ZMQ_DEALER);
        if (has_keys) {
            zmq_setsockopt(c->socket, ZMQ_CURVE_SERVERKEY, public_key, KEY_TEXT_SIZE);
            zmq_setsockopt(c->socket, ZMQ_CURVE_PUBLICKEY, public_key, KEY_TEXT_SIZE);
            zmq_setsockopt(c->socket, ZMQ_CURVE_SECRETKEY, secret_key, KEY_TEXT_SIZE);
        }
        assert_int_equal(zmq_connect(c->socket, endpoint), 0);
        assert_int_equal(zmq_send(c->socket, "x", 1, 0), 1);
        await_message(router);
        assert_int_equal(sherd_router_receive(router, &c->hello), 0);
        c->connection = sherd_router_connection(&c->hello);
        assert_true(c->connection >= 0);
    }
}

static int open_plain(void **state)
{
    (void)state;
    open_all(false);
    return 0;
}

static int open_with_keys(void **state)
{
    (void)state;
    open_all(true);
    return 0;
}

/* The counts go first, as they may in a server: receipts are still in the queues. */
static int close_all(void **state)
{
    (void)state;
    sherd_unread_free(unread);
    zmq_close(router);
    /* libzmq 4.3.4 can abort if a peer leaves while a socket is closed in mid-message. */
    zmq_ctx_term(router_context);
    for (struct client *c = clients; c < clients + CLIENTS; c++) {
        sherd_router_message_fini(&c->hello);
        zmq_close(c->socket);
    }
    return zmq_ctx_term(client_context);
}

/* Returns false if the reply had to be dropped. */
static bool answer(struct client *c, size_t bytes)
{
    static const uint8_t zeros[4 * MIB];
    const struct sherd_envelope e = {.type = SHERD_ANSWERS};
    const struct sherd_answer a = {
        .kind = SHERD_MAP, .id = 1, .body = {zeros, bytes}
    };
    struct sherd_router_reply reply = {0};
    bool is_taken;

    assert_int_equal(sherd_router_begin(&reply, &e), 0);
    assert_int_equal(sherd_router_add_answer(&reply, &a, NULL), 0);
    is_taken = sherd_unread_add(unread, c->connection, &reply);
    if (is_taken) assert_int_equal(sherd_router_send(router, &c->hello.identity, &reply), 0);
    sherd_router_reply_fini(&reply);
    return is_taken;
}

/* The client's libzmq takes these two messages, and then no more. */
static void stop(struct client *c)
{
    assert_true(answer(c, 1));
    assert_true(answer(c, 1));
    await_message(c->socket);
}

static void read_answers(struct client *c, unsigned count)
{
    struct sherd_incoming in = {0};

    while (count-- > 0) {
        await_message(c->socket);
        assert_int_equal(sherd_incoming_receive(&in, c->socket), 0);
        assert_int_equal(in.count, 1); /* a receipt is not passed on */
    }
    sherd_incoming_fini(&in);
}

static struct sherd_router_allowance allowance(const struct client *c)
{
    return sherd_unread_allowance(unread, c->connection);
}

/* Does what a server does in each tick, until so few bytes are left. Returns how many it closed. */
static unsigned await_bytes(uint64_t at_most)
{
    uint64_t until_us = sherd_clock_now_us() + PATIENCE_MS * UINT64_C(1000);
    zmq_pollitem_t item = {.socket = router, .events = ZMQ_POLLIN};
    unsigned closed = 0;

    while (sherd_unread_bytes(unread) > at_most) {
        assert_true(sherd_clock_now_us() < until_us);
        closed += sherd_unread_close_stalled(unread);
        zmq_poll(&item, 1, 20);
    }
    return closed;
}

static void an_answer_counts_until_it_is_read(void **state)
{
    (void)state;
    stop(&clients[0]);
    assert_true(answer(&clients[0], 4 * MIB));
    /* One thread writes to all connections, so it has come to that answer, too. */
    assert_true(answer(&clients[1], 1));
    read_answers(&clients[1], 1);
    assert_true(sherd_unread_bytes(unread) >= 4 * MIB);
    assert_int_equal(allowance(&clients[0]).bytes, 0);
    assert_true(allowance(&clients[1]).bytes > 3 * MIB);
    read_answers(&clients[0], 3);
    assert_int_equal(await_bytes(0), 0);
    assert_int_equal(allowance(&clients[0]).bytes, LIMIT / 2);
}

static void stopped_clients_make_way_for_one_that_reads(void **state)
{
    struct client *live = &clients[CLIENTS - 1];

    (void)state;
    for (struct client *c = clients; c < live; c++) {
        stop(c);
        assert_true(answer(c, 4 * MIB));
    }
    assert_true(allowance(live).is_strict);
    assert_true(allowance(live).bytes > SHERD_SHARD_INLINE_MAX);
    assert_true(await_bytes(LIMIT) > 0);
    assert_false(allowance(live).is_strict);
    assert_true(answer(live, MIB));
    read_answers(live, 1);
}

static void who_asks_on_and_on_loses_replies(void **state)
{
    unsigned taken = 0;

    (void)state;
    stop(&clients[0]);
    while (taken < 100 && answer(&clients[0], MIB))
        taken++;
    assert_int_equal(taken, 20);
    assert_true(answer(&clients[1], 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_answer_counts_until_it_is_read, open_plain, close_all),
        cmocka_unit_test_setup_teardown(an_answer_counts_until_it_is_read, open_with_keys,
                                        close_all),
        cmocka_unit_test_setup_teardown(stopped_clients_make_way_for_one_that_reads, open_plain,
                                        close_all),
        cmocka_unit_test_setup_teardown(stopped_clients_make_way_for_one_that_reads, open_with_keys,
                                        close_all),
        cmocka_unit_test_setup_teardown(who_asks_on_and_on_loses_replies, open_plain, close_all),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
