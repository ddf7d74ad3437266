/* When a client connects again, and when it waits for that (links.h, peers.h). */
#include <arpa/inet.h>
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"
#include "tests/unit/client/net/one_link.h"

enum {
    PATIENCE_MS = 10000,
    QUIET_MS = 300, /* longer than ZeroMQ's own retry would take */
};

static int calls_before_signal = -1; /* of the two functions below; negative: there is none */

static thread_local int last_linger_ms; /* of the connection that was removed last */

static bool is_interrupted(void)
{
    if (calls_before_signal < 0 || calls_before_signal-- > 0) return false;
    errno = EINTR;
    return true;
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
#pragma GCC visibility push(default)
int __real_zmq_connect(void *socket, const char *endpoint);
int __real_zmq_disconnect(void *socket, const char *endpoint);
int __wrap_zmq_connect(void *socket, const char *endpoint);
int __wrap_zmq_disconnect(void *socket, const char *endpoint);
#pragma GCC visibility pop

int __wrap_zmq_connect(void *socket, const char *endpoint)
{
    return is_interrupted() ? -1 : __real_zmq_connect(socket, endpoint);
}

int __wrap_zmq_disconnect(void *socket, const char *endpoint)
{
    zmq_getsockopt(socket, ZMQ_LINGER, &last_linger_ms, &(size_t){sizeof(int)});
    return is_interrupted() ? -1 : __real_zmq_disconnect(socket, endpoint);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static const char *new_endpoint(void)
{
    static char endpoint[64];
    static unsigned count;

    snprintf(endpoint, sizeof(endpoint), "ipc://@sherd-links-%d-%u", (int)getpid(), count++);
    return endpoint;
}

static int listen_at(const char *endpoint)
{
    const char *name = strchr(endpoint, '@') + 1;
    size_t size = offsetof(struct sockaddr_un, sun_path) + 1 + strlen(name);
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    memcpy(address.sun_path + 1, name, strlen(name));
    assert_int_equal(bind(fd, (struct sockaddr *)&address, (socklen_t)size), 0);
    assert_int_equal(listen(fd, 8), 0);
    return fd;
}

static struct sherd_client *open_with_seed(const char *endpoint)
{
    struct sherd_client *client = NULL;

    assert_int_equal(sherd_open(&(struct sherd_options){.seeds = endpoint}, &client, NULL, 0), 0);
    return client;
}

static int next_connection(int listener, struct sherd_client *polled)
{
    for (int ms = 0; ms < PATIENCE_MS && !is_readable(listener, 0); ms += 10)
        assert_true(sherd_poll(polled, 10) >= 0);
    assert_true(is_readable(listener, 0));
    return accept(listener, NULL, NULL);
}

/* What somebody else at a node's address may say, in ZMTP 3.1 (ZeroMQ RFC 37). */
#define READY    "\4\34\5READY\13Socket-Type\0\0\0\6ROUTER"
#define TERABYTE "\2\0\0\1\0\0\0\0\0" /* the head of a frame */

static struct stranger {
    const char *name;
    const char *mechanism; /* of its greeting; NULL: it hangs up */
    struct sherd_bytes then;
} strangers[] = {
    {"a seed that hangs up is tried again", NULL,    {NULL, 0}                                   },
    {"... that wants a password",           "PLAIN", {NULL, 0}                                   },
    {"... that announces a terabyte",       "NULL",  {READY TERABYTE, sizeof(READY TERABYTE) - 1}},
};

static void speak_as(const struct stranger *s, int fd)
{
    uint8_t greeting[64] = {0xff, [9] = 0x7f, 3, 1};

    if (!s->mechanism) {
        assert_int_equal(shutdown(fd, SHUT_RDWR), 0);
        return;
    }
    memcpy(greeting + 12, s->mechanism, strlen(s->mechanism));
    assert_int_equal(write(fd, greeting, sizeof(greeting)), sizeof(greeting));
    if (s->then.size > 0) assert_int_equal(write(fd, s->then.data, s->then.size), s->then.size);
}

static void is_tried_again(void **state)
{
    const char *endpoint = new_endpoint();
    int listener = listen_at(endpoint);
    struct sherd_client *client = open_with_seed(endpoint);
    int first = next_connection(listener, client);

    speak_as(*state, first);
    close(next_connection(listener, client));
    sherd_close(client);
    close(first);
    close(listener);
}

/* As the kernel does for a process that is frozen: its name may lead to another one by now. */
static void who_is_sought_and_only_accepts_is_tried_again(void **state)
{
    const char *endpoint = new_endpoint();
    struct sherd_client *client = open_with_seed(endpoint);
    struct sherd_engine *e = sherd_client_engine(client);
    int listener, frozen;

    (void)state;
    sherd_engine_life_at(e, endpoint, 1);
    POLL_UNTIL(
        e, sherd_peers_at(sherd_engine_peers(e), endpoint)->link->is_lost); /* none from before */
    listener = listen_at(endpoint);
    frozen = next_connection(listener, client);
    close(next_connection(listener, client));
    sherd_close(client);
    close(frozen);
    close(listener);
}

/* The calls: for the monitor, for the first connection, and two for the second. */
static void a_signal_at_any_call_does_no_harm(void **state)
{
    (void)state;
    for (int calls = 0; calls < 4; calls++) {
        const char *endpoint = new_endpoint();
        int listener = listen_at(endpoint);
        struct sherd_client *client;

        calls_before_signal = calls;
        client = open_with_seed(endpoint);
        close(next_connection(listener, client));
        close(next_connection(listener, client));
        assert_int_equal(calls_before_signal, -1);
        sherd_close(client);
        close(listener);
    }
}

/* Each attempt would leave news in a queue that nobody empties. */
static void a_client_that_nobody_polls_does_not_connect_again(void **state)
{
    const char *endpoint = new_endpoint();
    int listener = listen_at(endpoint);
    struct sherd_client *client = open_with_seed(endpoint);

    (void)state;
    close(next_connection(listener, client));
    assert_false(is_readable(listener, QUIET_MS));
    close(next_connection(listener, client));
    sherd_close(client);
    close(listener);
}

/* As a caller's own loop does. With a map, and nothing under way, there is no other timer. */
static void an_idle_client_wakes_to_connect_again(void **state)
{
    struct fixture *f = *state;
    const struct sherd_link *link;
    uint64_t end_us;

    greet_all(f);
    link = sherd_peers_of(sherd_engine_peers(sherd_client_engine(f->client)), 3)->link;
    atomic_store(&f->cluster->modes[3], FAKE_DOWN);
    end_us = sherd_clock_now_us() + PATIENCE_MS * UINT64_C(1000);
    while (link->pause_us < SHERD_LINK_PAUSE_MAX_US) {
        int ms = sherd_next_timeout_ms(f->client);
        bool woke = is_readable(sherd_fd(f->client), ms < 0 ? PATIENCE_MS : ms);

        assert_true(woke || ms >= 0);
        assert_true(sherd_poll(f->client, 0) >= 0);
        assert_true(sherd_clock_now_us() < end_us);
    }
    atomic_store(&f->cluster->modes[3], FAKE_GOOD);
    while (!sherd_engine_is_reachable(sherd_client_engine(f->client), 3)) {
        assert_true(sherd_poll(f->client, 10) >= 0);
        assert_true(sherd_clock_now_us() < end_us + PATIENCE_MS * UINT64_C(1000));
    }
}

/* One turn, the first for a second. Whether it begins a time in which nodes are waited for. */
static bool waits_after_a_pause(struct fixture *f)
{
    struct sherd_engine *e = sherd_client_engine(f->client);

    sherd_engine_connector(e)->greet_until_us = 0;
    sherd_engine_peers(e)->now_us -= 1000000;
    assert_true(sherd_poll(f->client, 0) >= 0);
    return sherd_engine_connector(e)->greet_until_us != 0;
}

/* Takes a node down, until the client's next turn would hear of it. */
static struct sherd_peer *lose_a_node(struct fixture *f)
{
    struct sherd_peer *p = sherd_peers_of(sherd_engine_peers(sherd_client_engine(f->client)), 3);

    atomic_store(&f->cluster->modes[3], FAKE_DOWN);
    assert_int_equal(
        zmq_poll(&(zmq_pollitem_t){p->link->all->monitor, 0, ZMQ_POLLIN, 0}, 1, PATIENCE_MS), 1);
    p->link->all->may_have_news = true; /* its descriptor has told us instead */
    return p;
}

/* Not by sherd_poll(): on a busy machine any call may follow a pause. */
static void a_node_that_is_lost_while_polling_is_not_waited_for(void **state)
{
    struct fixture *f = *state;
    struct sherd_peers *ps = sherd_engine_peers(sherd_client_engine(f->client));
    struct sherd_peer *p;

    greet_all(f);
    p = lose_a_node(f);
    ps->is_back = false;
    sherd_peers_receive(ps);
    assert_int_equal(p->state, SHERD_PEER_DOWN);
    assert_false(sherd_peers_are_greeting(ps));
}

/* It may have been restarted. But a node that stays down must not cost every call time. */
static void a_node_that_was_lost_in_a_pause_is_waited_for_once(void **state)
{
    struct fixture *f = *state;
    struct sherd_peer *p;

    greet_all(f);
    assert_false(waits_after_a_pause(f));
    p = lose_a_node(f);
    assert_true(waits_after_a_pause(f));
    assert_false(p->tried);
    for (int ms = 0; ms < PATIENCE_MS && !p->tried; ms += 10)
        assert_false(is_readable(sherd_fd(f->client), 10) && waits_after_a_pause(f));
    assert_true(p->tried); /* a refusal ends the wait */
}

static void a_question_is_not_sent_on_a_connection_that_ended_in_a_pause(void **state)
{
    struct fixture *f = *state;
    enum sherd_outcome outcome;
    char *json = NULL;
    uint16_t node;

    greet_all(f);
    node = (uint16_t)lose_a_node(f)->node;
    set_modes(f, FAKE_GOOD);
    assert_int_equal(sherd_node_stats(f->client, node, &outcome, &json), 0);
    assert_int_equal(outcome, SHERD_OK);
    free(json);
}

static void who_waits_for_a_greeting_keeps_half_its_time(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_op op = {.kind = SHERD_OP_GET, .key = TEXT("k"), .timeout_ms = 1500};
    uint64_t begun_us;

    greet_all(f);
    sherd_peers_of(sherd_engine_peers(e), 3)->tried = false;
    sherd_engine_connector(e)->greet_until_us = UINT64_MAX;
    begun_us = sherd_clock_now_us();
    run(f, &op);
    assert_int_equal(op.outcome, SHERD_NOT_FOUND);
    assert_true(sherd_clock_now_us() - begun_us >= op.timeout_ms * UINT64_C(1000) / 2);
}

static void *bind_router(void *context, const char *endpoint)
{
    void *router = zmq_socket(context, ZMQ_ROUTER);

    zmq_setsockopt(router, ZMQ_LINGER, &(int){0}, sizeof(int));
    assert_int_equal(zmq_bind(router, endpoint), 0);
    return router;
}

static void pauses_grow_until_a_connection_is_made(void **state)
{
    static const uint64_t pauses_ms[] = {50, 100, 200, 400, 500, 500};
    const char *endpoint = new_endpoint();
    void *context = zmq_ctx_new(), *router;
    struct one_link d = {0};
    uint64_t now_us = 1;

    (void)state;
    open_link(&d, context, endpoint);
    wait_for_news(&d, SHERD_LINK_LOST);
    for (size_t i = 0; i < LEN(pauses_ms); i++) {
        assert_true(reconnect(&d, now_us));
        assert_int_equal(sherd_link_due_us(d.link), UINT64_MAX); /* an attempt takes its time */
        wait_for_news(&d, SHERD_LINK_LOST);
        assert_in_range(sherd_link_due_us(d.link) - now_us, pauses_ms[i] * 1000,
                        pauses_ms[i] * 1000 + SHERD_LINK_PAUSE_US);
        now_us = sherd_link_due_us(d.link);
        assert_false(reconnect(&d, now_us - 1));
    }
    router = bind_router(context, endpoint);
    assert_true(reconnect(&d, now_us));
    wait_for_news(&d, SHERD_LINK_CONNECTED);
    assert_int_equal(sherd_link_due_us(d.link), UINT64_MAX);

    zmq_close(router);
    wait_for_news(&d, SHERD_LINK_LOST);
    now_us = sherd_link_due_us(d.link);
    assert_true(reconnect(&d, now_us));
    wait_for_news(&d, SHERD_LINK_LOST);
    assert_in_range(sherd_link_due_us(d.link) - now_us, SHERD_LINK_PAUSE_US,
                    2 * SHERD_LINK_PAUSE_US);

    sherd_links_close(&d.all);
    zmq_ctx_term(context);
}

/* Its listener takes the connection, and never says a word. */
static void closing_does_not_wait_for_a_handshake(void **state)
{
    const char *endpoint = new_endpoint();
    int listener = listen_at(endpoint);
    void *context = zmq_ctx_new();
    struct one_link d = {0};

    (void)state;
    open_link(&d, context, endpoint);
    assert_true(is_readable(listener, PATIENCE_MS));
    sherd_links_close(&d.all);
    assert_int_equal(last_linger_ms, 0);

    zmq_ctx_term(context);
    close(listener);
}

static void no_success_is_believed_until_the_next_attempt(void **state)
{
    const char *endpoint = new_endpoint();
    void *context = zmq_ctx_new(), *router = bind_router(context, endpoint);
    struct one_link d = {0};

    (void)state;
    open_link(&d, context, endpoint);
    sherd_link_give_up(d.link); /* as if it had been given up, and a later one had failed */
    wait_for_news(&d, SHERD_LINK_LOST);
    assert_true(reconnect(&d, 1));
    wait_for_news(&d, SHERD_LINK_CONNECTED);

    zmq_close(router);
    sherd_links_close(&d.all);
    assert_true(last_linger_ms > 0);
    zmq_ctx_term(context);
}

/* Every hundred frames ZeroMQ looks for news, also in the middle of a message. */
static void what_arrived_before_a_loss_is_received_whole(void **state)
{
    enum { FRAMES = 250 };
    const char *endpoint = new_endpoint();
    void *context = zmq_ctx_new(), *node = zmq_socket(context, ZMQ_DEALER), *from;
    struct sherd_incoming in = {0};
    struct one_link d = {0};

    (void)state;
    assert_int_equal(zmq_bind(node, endpoint), 0);
    open_link(&d, context, endpoint);
    wait_for_news(&d, SHERD_LINK_CONNECTED);
    for (int left = FRAMES; left > 0; left--)
        assert_int_equal(zmq_send(node, "x", 1, left > 1 ? ZMQ_SNDMORE : 0), 1);
    assert_int_equal(zmq_poll(&(zmq_pollitem_t){d.all.socket, 0, ZMQ_POLLIN, 0}, 1, PATIENCE_MS),
                     1);
    zmq_close(node);
    wait_for_news(&d, SHERD_LINK_LOST);
    assert_int_equal(sherd_links_receive(&d.all, &in, &from), 0);
    assert_ptr_equal(from, &d);
    assert_int_equal(in.count, FRAMES);

    sherd_incoming_fini(&in);
    sherd_links_close(&d.all);
    zmq_ctx_term(context);
}

static void what_was_sent_after_a_loss_is_not_sent_on_the_next_connection(void **state)
{
    const char *endpoint = new_endpoint();
    void *context = zmq_ctx_new(), *router = bind_router(context, endpoint);
    struct sherd_incoming in = {0};
    struct one_link d = {0};

    (void)state;
    open_link(&d, context, endpoint);
    wait_for_news(&d, SHERD_LINK_CONNECTED);
    zmq_close(router);
    wait_for_news(&d, SHERD_LINK_LOST);
    send_text(&d, "old");
    router = bind_router(context, endpoint);
    assert_true(reconnect(&d, 1));
    if (next_news(&d) == SHERD_LINK_LOST) { /* a late word of the old connection */
        assert_true(reconnect(&d, sherd_link_due_us(d.link)));
        wait_for_news(&d, SHERD_LINK_CONNECTED);
    }
    send_text(&d, "new");
    assert_int_equal(zmq_poll(&(zmq_pollitem_t){router, 0, ZMQ_POLLIN, 0}, 1, PATIENCE_MS), 1);
    assert_int_equal(sherd_incoming_receive(&in, router), 0);
    assert_memory_equal(in.views[1].data, "new", 3);

    sherd_incoming_fini(&in);
    zmq_close(router);
    sherd_links_close(&d.all);
    zmq_ctx_term(context);
}

/* A listener whose queue is full drops what asks for a connection, as a cut network does. */
static void an_attempt_that_nobody_answers_is_given_up(void **state)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int listener = socket(AF_INET, SOCK_STREAM, 0), queued = socket(AF_INET, SOCK_STREAM, 0);
    void *context = zmq_ctx_new();
    socklen_t size = sizeof(address);
    struct one_link d = {0};
    uint64_t begun_us = sherd_clock_now_us();
    char endpoint[32];

    (void)state;
    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    assert_int_equal(listen(listener, 0), 0);
    assert_int_equal(connect(queued, (struct sockaddr *)&address, size), 0);
    assert_true(is_readable(listener, PATIENCE_MS));
    snprintf(endpoint, sizeof(endpoint), "tcp://127.0.0.1:%u", ntohs(address.sin_port));

    open_link(&d, context, endpoint);
    wait_for_news(&d, SHERD_LINK_LOST);
    assert_true(sherd_clock_now_us() - begun_us > 2000000); /* it was not refused */

    sherd_links_close(&d.all);
    zmq_ctx_term(context);
    close(queued);
    close(listener);
}

/* One of them is given up; the other one must not notice. */
static void two_links_may_lead_to_one_address(void **state)
{
    void *context = zmq_ctx_new(), *router = bind_router(context, "tcp://127.0.0.1:*");
    struct sherd_incoming in = {0};
    struct sherd_link *first = NULL;
    struct one_link d = {0};
    char endpoint[64];

    (void)state;
    zmq_getsockopt(router, ZMQ_LAST_ENDPOINT, endpoint, &(size_t){sizeof(endpoint)});
    open_link(&d, context, endpoint);
    wait_for_news(&d, SHERD_LINK_CONNECTED);
    first = d.link;
    assert_int_equal(sherd_link_open(&d.all, endpoint, &d, &d.link), 0);
    wait_for_news(&d, SHERD_LINK_CONNECTED);
    sherd_link_give_up(d.link);
    sherd_links_tidy(&d.all);

    d.link = first;
    assert_int_equal(sherd_link_take_news(first), SHERD_LINK_NO_NEWS);
    send_text(&d, "still there");
    assert_int_equal(zmq_poll(&(zmq_pollitem_t){router, 0, ZMQ_POLLIN, 0}, 1, PATIENCE_MS), 1);
    assert_int_equal(sherd_incoming_receive(&in, router), 0);

    sherd_incoming_fini(&in);
    zmq_close(router);
    sherd_links_close(&d.all);
    zmq_ctx_term(context);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_is_sought_and_only_accepts_is_tried_again),
        cmocka_unit_test(a_signal_at_any_call_does_no_harm),
        cmocka_unit_test(a_client_that_nobody_polls_does_not_connect_again),
        ON_CLUSTER(an_idle_client_wakes_to_connect_again),
        ON_CLUSTER(a_node_that_is_lost_while_polling_is_not_waited_for),
        ON_CLUSTER(a_node_that_was_lost_in_a_pause_is_waited_for_once),
        ON_CLUSTER(a_question_is_not_sent_on_a_connection_that_ended_in_a_pause),
        ON_CLUSTER(who_waits_for_a_greeting_keeps_half_its_time),
        cmocka_unit_test(pauses_grow_until_a_connection_is_made),
        cmocka_unit_test(closing_does_not_wait_for_a_handshake),
        cmocka_unit_test(no_success_is_believed_until_the_next_attempt),
        cmocka_unit_test(what_arrived_before_a_loss_is_received_whole),
        cmocka_unit_test(what_was_sent_after_a_loss_is_not_sent_on_the_next_connection),
        cmocka_unit_test(two_links_may_lead_to_one_address),
        cmocka_unit_test(an_attempt_that_nobody_answers_is_given_up),
    };
    struct CMUnitTest rows[LEN(strangers)];

    for (size_t i = 0; i < LEN(strangers); i++)
        rows[i] = (struct CMUnitTest){
            .name = strangers[i].name, .test_func = is_tried_again, .initial_state = &strangers[i]};
    return cmocka_run_group_tests_name("strangers", rows, NULL, NULL) +
           cmocka_run_group_tests_name("links", tests, NULL, NULL);
}
