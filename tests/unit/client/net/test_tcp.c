/* What the kernel is told of both ends of a connection (client/net/tcp.h): to see it act takes
 * minutes.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include <cmocka.h>

#include "server/common/router.h"
#include "tests/unit/client/net/one_link.h"

static int option_of(int fd, int level, int name)
{
    socklen_t size = sizeof(int);
    int value = 0;

    assert_int_equal(getsockopt(fd, level, name, &value, &size), 0);
    return value;
}

/* After how many seconds without a sign of life the connection of a message ends: tcp(7). */
static int patience_s(const zmq_msg_t *message)
{
    int fd = zmq_msg_get(message, ZMQ_SRCFD);
    int limit_s = option_of(fd, IPPROTO_TCP, TCP_USER_TIMEOUT) / 1000;
    int idle_s = option_of(fd, IPPROTO_TCP, TCP_KEEPIDLE);
    int interval_s = option_of(fd, IPPROTO_TCP, TCP_KEEPINTVL);

    assert_true(option_of(fd, SOL_SOCKET, SO_KEEPALIVE));
    if (limit_s == 0) return idle_s + interval_s * option_of(fd, IPPROTO_TCP, TCP_KEEPCNT);
    assert_in_range(limit_s, 1, idle_s);
    return idle_s + interval_s;
}

static void receive(void *socket, zmq_msg_t *frame)
{
    assert_int_equal(zmq_poll(&(zmq_pollitem_t){socket, 0, ZMQ_POLLIN, 0}, 1, 10000), 1);
    zmq_msg_init(frame);
    assert_true(zmq_msg_recv(frame, socket, 0) >= 0);
}

static void a_silent_connection_ends_at_the_client_first(void **state)
{
    void *context = zmq_ctx_new(), *router = NULL;
    zmq_msg_t identity, at_node, at_client;
    struct one_link d = {0};
    char endpoint[64];

    (void)state;
    assert_int_equal(sherd_router_bind(context, "tcp://127.0.0.1:*", NULL, 0, 0, &router), 0);
    zmq_getsockopt(router, ZMQ_LAST_ENDPOINT, endpoint, &(size_t){sizeof(endpoint)});
    open_link(&d, context, endpoint);
    send_text(&d, "?");
    receive(router, &identity);
    receive(router, &at_node);
    assert_true(zmq_msg_send(&identity, router, ZMQ_SNDMORE) > 0);
    assert_int_equal(zmq_send(router, "!", 1, 0), 1);
    receive(d.all.socket, &identity);
    zmq_msg_close(&identity);
    receive(d.all.socket, &at_client);

    assert_in_range(patience_s(&at_node), 1, 120);
    assert_in_range(patience_s(&at_client), 1, patience_s(&at_node) - 1);

    zmq_msg_close(&at_node);
    zmq_msg_close(&at_client);
    sherd_links_close(&d.all);
    zmq_close(router);
    zmq_ctx_term(context);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_silent_connection_ends_at_the_client_first),
    };

    return cmocka_run_group_tests_name("tcp", tests, NULL, NULL);
}
