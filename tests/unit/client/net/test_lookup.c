/* Nodes that go by names, with a name server that is slow, ignorant, or changes its mind. */
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <netdb.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "client/net/lookup.h"
#include "tests/support/client_fixture.h"
#include "tests/unit/client/net/one_link.h"

enum { PATIENCE_MS = 10000 };

static const char name[] = "node.test";
static _Atomic(const char *) address_of_name; /* NULL: it has none */
static int asked, may_answer;                 /* semaphores, as descriptors */
static atomic_uint answers;

static bool take(int semaphore)
{
    return is_readable(semaphore, PATIENCE_MS) && eventfd_read(semaphore, &(eventfd_t){0}) == 0;
}

/* The name server. Not wrapped, so that ZeroMQ would ask it too. */
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's are reserved */
__attribute__((visibility("default"))) int getaddrinfo(const char *host, const char *port,
                                                       const struct addrinfo *wanted,
                                                       struct addrinfo **out)
{
    __typeof__(getaddrinfo) *real = __extension__(__typeof__(real)) dlsym(RTLD_NEXT, "getaddrinfo");

    if (strcmp(host, name) == 0) {
        eventfd_write(asked, 1);
        host = take(may_answer) ? address_of_name : NULL;
        answers++;
    }
    return host ? real(host, port, wanted, out) : EAI_NONAME;
}

struct world {
    void *context, *router;
    char numeric[SHERD_ENDPOINT_BYTES_MAX], named[SHERD_ENDPOINT_BYTES_MAX]; /* of the router */
};

static int make_world(void **state)
{
    static struct world w;

    w.context = zmq_ctx_new();
    w.router = zmq_socket(w.context, ZMQ_ROUTER);
    zmq_setsockopt(w.router, ZMQ_LINGER, &(int){0}, sizeof(int));
    assert_int_equal(zmq_bind(w.router, "tcp://127.0.0.1:*"), 0);
    zmq_getsockopt(w.router, ZMQ_LAST_ENDPOINT, w.numeric, &(size_t){sizeof(w.numeric)});
    snprintf(w.named, sizeof(w.named), "tcp://%s%s", name, strrchr(w.numeric, ':'));
    *state = &w;
    return 0;
}

/* Not the context: a test that failed has left sockets in it. */
static int end_world(void **state)
{
    struct world *w = *state;

    zmq_close(w->router);
    return 0;
}

static void answer_with(const char *address)
{
    address_of_name = address;
    assert_int_equal(eventfd_write(may_answer, 1), 0);
}

static void ask_again(struct one_link *d)
{
    assert_true(reconnect(d, sherd_link_due_us(d->link)));
    assert_true(take(asked));
}

static void open_named(const struct world *w, struct one_link *d)
{
    open_link(d, w->context, w->named);
    assert_int_equal(d->link->lookup, -1);
    ask_again(d);
}

static void only_names_are_looked_up(void **state)
{
    (void)state;
    assert_true(sherd_lookup_is_name("tcp://node-1.example:7500"));
    assert_true(sherd_lookup_is_name("tcp://10.0.0.1.example:7500"));
    assert_false(sherd_lookup_is_name("tcp://10.0.0.1:7500"));
    assert_false(sherd_lookup_is_name("tcp://[::1]:7500"));
    assert_false(sherd_lookup_is_name("tcp://no-port"));
    assert_false(sherd_lookup_is_name("tcp://node:seven"));
    assert_false(sherd_lookup_is_name("ipc://node:1"));
}

static void a_silent_name_server_holds_up_no_other_node(void **state)
{
    struct world *w = *state;
    struct one_link named = {0}, other = {0};
    unsigned before = answers;

    open_named(w, &named);
    open_link(&other, w->context, w->numeric);
    assert_int_equal(next_news(&other), SHERD_LINK_CONNECTED);
    assert_int_equal(answers, before);
    sherd_links_close(&other.all);

    answer_with("127.0.0.1");
    assert_int_equal(next_news(&named), SHERD_LINK_CONNECTED);
    sherd_links_close(&named.all);
}

static void each_attempt_asks_anew(void **state)
{
    struct world *w = *state;
    struct one_link d = {0};

    open_named(w, &d);
    answer_with(NULL);
    assert_int_equal(next_news(&d), SHERD_LINK_LOST);

    ask_again(&d);
    answer_with("127.0.0.2"); /* where nobody listens */
    assert_int_equal(next_news(&d), SHERD_LINK_LOST);

    ask_again(&d);
    answer_with("127.0.0.1");
    assert_int_equal(next_news(&d), SHERD_LINK_CONNECTED);
    sherd_links_close(&d.all);
}

/* A loss is told twice. Were the second believed, a thread would be started after each pause. */
static void old_news_does_not_end_a_lookup(void **state)
{
    struct world *w = *state;
    struct one_link d = {0};

    open_named(w, &d);
    answer_with("127.0.0.1");
    assert_int_equal(next_news(&d), SHERD_LINK_CONNECTED);
    zmq_close(w->router);
    w->router = NULL;
    assert_int_equal(next_news(&d), SHERD_LINK_LOST);

    ask_again(&d);
    sherd_links_gather_news(&d.all);
    assert_int_equal(sherd_link_take_news(d.link), SHERD_LINK_NO_NEWS);
    assert_int_equal(sherd_link_due_us(d.link), UINT64_MAX);
    answer_with(NULL);
    assert_int_equal(next_news(&d), SHERD_LINK_LOST);
    sherd_links_close(&d.all);
}

/* Else the first write of a client that was opened long before would go without the node. */
static void a_name_that_was_found_in_a_pause_is_waited_for(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);

    greet_all(f);
    assert_int_equal(sherd_peers_connect(sherd_engine_peers(e), "tcp://node.test:1", 3), 0);
    assert_true(sherd_poll(f->client, 0) >= 0);
    assert_true(take(asked));
    answer_with("127.0.0.1");
    assert_true(is_readable(sherd_peers_of(sherd_engine_peers(e), 3)->link->lookup, PATIENCE_MS));
    sherd_engine_connector(e)->greet_until_us = 0;
    sherd_engine_peers(e)->now_us -= 1000000;
    assert_true(sherd_poll(f->client, 0) >= 0);
    assert_int_not_equal(sherd_engine_connector(e)->greet_until_us, 0);
}

static void closing_does_not_wait_for_the_name_server(void **state)
{
    const struct sherd_options options = {.seeds = "tcp://node.test:1"};
    struct sherd_client *client = NULL;
    unsigned before = answers;

    (void)state;
    assert_int_equal(sherd_open(&options, &client, NULL, 0), 0);
    assert_true(sherd_poll(client, 0) >= 0);
    assert_true(take(asked));
    sherd_close(client);
    assert_int_equal(answers, before); /* and the program ends while it is still being asked */
}

#define IN_WORLD(test) cmocka_unit_test_setup_teardown(test, make_world, end_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_names_are_looked_up),
        IN_WORLD(a_silent_name_server_holds_up_no_other_node),
        IN_WORLD(each_attempt_asks_anew),
        IN_WORLD(old_news_does_not_end_a_lookup),
        ON_CLUSTER(a_name_that_was_found_in_a_pause_is_waited_for),
        cmocka_unit_test(closing_does_not_wait_for_the_name_server),
    };

    asked = eventfd(0, EFD_SEMAPHORE);
    may_answer = eventfd(0, EFD_SEMAPHORE);
    return cmocka_run_group_tests_name("lookup", tests, NULL, NULL);
}
