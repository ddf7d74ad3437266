/* A keeper that reads no messages, as when its disk hangs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include <zmq.h>

#include "server/keeper.h"
#include "tests/support/folder.h"

enum { MESSAGES = 1000 };

int __wrap_sherd_keeper_serve(struct sherd_keeper *k);

int __wrap_sherd_keeper_serve(struct sherd_keeper *k)
{
    (void)k;
    return 0;
}

static void it_holds_its_senders_up(void **state)
{
    struct sherd_conf_node node = {.weight = 1, .endpoint = "tcp://127.0.0.1:9000"};
    struct sherd_conf conf = {.k = 1,
                              .partitions = 4,
                              .node_count = 1,
                              .nodes = &node,
                              .keeper = "inproc://keeper",
                              .keeper_dir = "/tmp/sherd-keeper-XXXXXX"};
    void *context = zmq_ctx_new(), *socket = zmq_socket(context, ZMQ_DEALER);
    struct sherd_sightings sightings = {0};
    struct sherd_keeper *keeper = NULL;
    int none = 0, one = 1, sent = 0;

    (void)state;
    assert_non_null(mkdtemp(conf.keeper_dir));
    assert_int_equal(sherd_keeper_start(&conf, true, context, &sightings, &keeper), 0);
    zmq_setsockopt(socket, ZMQ_LINGER, &none, sizeof(none));
    zmq_setsockopt(socket, ZMQ_SNDHWM, &one, sizeof(one));
    assert_int_equal(zmq_connect(socket, conf.keeper), 0);
    while (sent < MESSAGES && zmq_send(socket, "x", 1, ZMQ_DONTWAIT) == 1)
        sent++;
    sherd_keeper_stop(keeper);
    zmq_close(socket);
    zmq_ctx_term(context);
    assert_int_equal(folder_remove(conf.keeper_dir), 0);
    assert_in_range(sent, 1, MESSAGES - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(it_holds_its_senders_up)};

    return cmocka_run_group_tests_name("keeper_inbox", tests, NULL, NULL);
}
