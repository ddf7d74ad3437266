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
#include "server/keeper/serve.h"
#include "tests/unit/server/keeper/keeper_world.h"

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
    struct world *w = *state;
    void *socket = zmq_socket(w->zmq_context, ZMQ_DEALER);
    uint64_t end_us = sherd_clock_now_us() + PATIENCE_US;
    int none = 0, one = 1, sent = 0;

    assert_int_equal(start(w, true), 0);
    zmq_setsockopt(socket, ZMQ_LINGER, &none, sizeof(none));
    zmq_setsockopt(socket, ZMQ_SNDHWM, &one, sizeof(one));
    assert_int_equal(zmq_connect(socket, w->conf.keeper), 0);
    while (sent < MESSAGES && zmq_send(socket, "x", 1, ZMQ_DONTWAIT) == 1)
        sent++;
    while (stuck_max_ms < 0 && sherd_clock_now_us() < end_us)
        sched_yield();
    zmq_close(socket);
    assert_in_range(sent, 1, MESSAGES - 1);
    assert_in_range(stuck_max_ms, 1, 10000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {WITH_WORLD(it_holds_its_senders_up_and_ends_what_is_stuck)};

    return cmocka_run_group_tests_name("keeper_inbox", tests, NULL, NULL);
}
