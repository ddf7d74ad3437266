/* test_zap.c - who passes the handshake of a server's socket, over TCP on loopback. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/net/curve.h"
#include "server/access/zap.h"
#include "server/common/router.h"

enum { PATIENCE_MS = 20000, KEY_TEXT_SIZE = 41 };

static const struct sherd_conf conf;
static struct sherd_credential node;
static struct sherd_users *users;
static void *context, *router;
static struct sherd_zap *zap;

static void make_pair(uint8_t *public_key, uint8_t *secret_key)
{
    char public_text[KEY_TEXT_SIZE], secret_text[KEY_TEXT_SIZE];

    assert_int_equal(zmq_curve_keypair(public_text, secret_text), 0);
    zmq_z85_decode(public_key, public_text);
    zmq_z85_decode(secret_key, secret_text);
}

static struct sherd_keys make_keys(void)
{
    struct sherd_keys keys = node.keys;

    make_pair(keys.public_key, keys.secret_key);
    return keys;
}

static void store(struct sherd_user *user)
{
    assert_int_equal(sherd_users_store(users, user, 1, NULL, NULL), SHERD_REASON_NONE);
}

static struct sherd_user add_user(const char *name, const struct sherd_keys *keys)
{
    struct sherd_user user = {.role = SHERD_ROLE_READER};

    memcpy(user.name, name, strlen(name) + 1);
    memcpy(user.public_key, keys->public_key, sizeof(user.public_key));
    store(&user);
    return user;
}

static void open_server(bool has_handler)
{
    context = zmq_ctx_new();
    zap = NULL;
    if (has_handler) assert_int_equal(sherd_zap_start(context, users, &zap), 0);
    assert_int_equal(sherd_router_bind(context, "tcp://127.0.0.1:*", &node, 0, 0, &router), 0);
}

static void close_server(void)
{
    zmq_close(router);
    zmq_ctx_term(context);
    sherd_zap_join(zap);
}

/* Sends a message on a new connection, and waits until it arrives or the handshake fails. */
static bool gets_in(const struct sherd_keys *keys)
{
    const int failures = ZMQ_EVENT_HANDSHAKE_FAILED_AUTH | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |
                         ZMQ_EVENT_DISCONNECTED;
    void *own_context = zmq_ctx_new(), *dealer = zmq_socket(own_context, ZMQ_DEALER);
    void *events = zmq_socket(own_context, ZMQ_PAIR);
    zmq_pollitem_t items[] = {
        {.socket = router, .events = ZMQ_POLLIN},
        {.socket = events, .events = ZMQ_POLLIN},
    };
    struct sherd_router_message message = {0};
    uint8_t sender[SHERD_CURVE_KEY_SIZE];
    char endpoint[SHERD_ENDPOINT_BYTES_MAX];
    bool has_arrived;

    zmq_getsockopt(router, ZMQ_LAST_ENDPOINT, endpoint, &(size_t){sizeof(endpoint)});
    zmq_setsockopt(dealer, ZMQ_LINGER, &(int){0}, sizeof(int));
    assert_int_equal(zmq_socket_monitor(dealer, "inproc://events", failures), 0);
    assert_int_equal(zmq_connect(events, "inproc://events"), 0);
    assert_int_equal(sherd_curve_set_client(dealer, keys), 0);
    assert_int_equal(zmq_connect(dealer, endpoint), 0);
    zmq_send(dealer, "x", 1, ZMQ_DONTWAIT);
    assert_true(zmq_poll(items, 2, PATIENCE_MS) > 0);
    has_arrived = sherd_router_receive(router, &message) == 0;
    if (has_arrived && keys) {
        assert_true(sherd_router_sender_key(&message, sender));
        assert_memory_equal(sender, keys->public_key, sizeof(sender));
    }
    sherd_router_message_fini(&message);
    zmq_socket_monitor(dealer, NULL, 0);
    zmq_close(dealer);
    zmq_close(events);
    zmq_ctx_term(own_context);
    return has_arrived;
}

static void test_handshakes_follow_the_users_at_once(void **state)
{
    struct sherd_keys keys = make_keys();
    struct sherd_user user;

    (void)state;
    open_server(true);
    assert_false(gets_in(NULL));
    assert_false(gets_in(&keys));
    user = add_user("alice", &keys);
    assert_true(gets_in(&keys));
    user = (struct sherd_user){.name = "alice", .changed_ms = user.changed_ms};
    store(&user);
    assert_false(gets_in(&keys));
    close_server();
}

static void test_nobody_gets_in_without_a_handler(void **state)
{
    struct sherd_keys keys = make_keys();

    (void)state;
    add_user("bob", &keys);
    open_server(false);
    assert_false(gets_in(&keys));
    close_server();
    open_server(true);
    assert_true(gets_in(&keys));
    close_server();
}

static void test_czmq_leaves_signals_alone(void **state)
{
    struct sigaction action;

    (void)state;
    open_server(true);
    close_server();
    sigaction(SIGTERM, NULL, &action);
    assert_true(action.sa_handler == SIG_DFL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_handshakes_follow_the_users_at_once),
        cmocka_unit_test(test_nobody_gets_in_without_a_handler),
        cmocka_unit_test(test_czmq_leaves_signals_alone),
    };
    int failed;

    make_pair(node.keys.cluster_key, node.cluster_secret);
    if (sherd_users_open(&conf, NULL, &users) < 0) return EXIT_FAILURE;
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    sherd_users_close(users);
    return failed;
}
