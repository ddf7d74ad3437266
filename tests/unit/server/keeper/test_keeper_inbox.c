/* The socket of a keeper that reads no messages, as when its disk hangs. */
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include <zmq.h>

#include "client/base/clock.h"
#include "server/keeper/keeper.h"
#include "server/keeper/serve.h"
#include "tests/support/folder.h"

enum { MESSAGES = 1000, PATIENCE_US = 10000000 };

static atomic_int stuck_max_ms = -1; /* of the socket, which only the keeper's thread may ask */

int __wrap_sherd_keeper_serve(struct sherd_keeper_server *s);

int __wrap_sherd_keeper_serve(struct sherd_keeper_server *s)
{
    int value = 0;

    zmq_getsockopt(s->socket, ZMQ_TCP_MAXRT, &value, &(size_t){sizeof(value)});
    stuck_max_ms = value;
    return 0;
}

/* To see TCP end a connection that is stuck would take as long. */
static void it_holds_its_senders_up_and_ends_what_is_stuck(void **state)
{
    struct sherd_conf_node node = {.weight = 1, .endpoint = "tcp://127.0.0.1:9000"};
    struct sherd_conf conf = {.k = 1,
                              .partitions = 4,
                              .node_count = 1,
                              .nodes = &node,
                              .keeper = "inproc://keeper",
                              .keeper_dir = "/tmp/sherd-keeper-XXXXXX"};
    void *context = zmq_ctx_new(), *socket = zmq_socket(context, ZMQ_DEALER);
    struct sherd_access access = {0};
    struct sherd_sightings sightings = {0};
    struct sherd_keeper *keeper = NULL;
    uint64_t end_us = sherd_clock_now_us() + PATIENCE_US;
    int none = 0, one = 1, sent = 0;

    (void)state;
    assert_non_null(mkdtemp(conf.keeper_dir));
    assert_int_equal(sherd_keeper_start(&conf, &access, true, context, &sightings, &keeper), 0);
    zmq_setsockopt(socket, ZMQ_LINGER, &none, sizeof(none));
    zmq_setsockopt(socket, ZMQ_SNDHWM, &one, sizeof(one));
    assert_int_equal(zmq_connect(socket, conf.keeper), 0);
    while (sent < MESSAGES && zmq_send(socket, "x", 1, ZMQ_DONTWAIT) == 1)
        sent++;
    while (stuck_max_ms < 0 && sherd_clock_now_us() < end_us)
        sched_yield();
    sherd_keeper_stop(keeper);
    zmq_close(socket);
    zmq_ctx_term(context);
    assert_int_equal(folder_remove(conf.keeper_dir), 0);
    assert_in_range(sent, 1, MESSAGES - 1);
    assert_in_range(stuck_max_ms, 1, 10000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_holds_its_senders_up_and_ends_what_is_stuck)};

    return cmocka_run_group_tests_name("keeper_inbox", tests, NULL, NULL);
}
