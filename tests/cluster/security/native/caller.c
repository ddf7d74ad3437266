#include "tests/cluster/security/native/caller.h"

#include <bsd/stdlib.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "client/net/curve.h"

enum { WAIT_MS = 20000, REQUEST_ID = 1, PING_ID = 2 };

static void *open_socket(void *zmq_context, int type)
{
    const int linger_ms = 0, wait_ms = WAIT_MS;
    void *socket = zmq_socket(zmq_context, type);

    assert_non_null(socket);
    assert_int_equal(zmq_setsockopt(socket, ZMQ_LINGER, &linger_ms, sizeof(linger_ms)), 0);
    assert_int_equal(zmq_setsockopt(socket, ZMQ_RCVTIMEO, &wait_ms, sizeof(wait_ms)), 0);
    return socket;
}

void caller_open(struct caller *c, void *zmq_context, const char *endpoint,
                 const struct sherd_keys *keys)
{
    const int events = ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED;
    char name[64];

    *c = (struct caller){
        .socket = open_socket(zmq_context, ZMQ_DEALER),
        .monitor = open_socket(zmq_context, ZMQ_PAIR),
        .envelope = {.type = SHERD_REQUESTS, .count = 2}
    };
    arc4random_buf(&c->envelope.session, sizeof(c->envelope.session));
    zmq_msg_init(&c->frame);
    snprintf(name, sizeof(name), "inproc://monitor-%llu", (unsigned long long)c->envelope.session);
    assert_int_equal(zmq_socket_monitor(c->socket, name, events), 0);
    assert_int_equal(zmq_connect(c->monitor, name), 0);
    assert_int_equal(sherd_curve_set_client(c->socket, keys), 0);
    assert_int_equal(zmq_connect(c->socket, endpoint), 0);
}

void caller_close(struct caller *c)
{
    zmq_msg_close(&c->frame);
    zmq_socket_monitor(c->socket, NULL, 0);
    zmq_close(c->socket);
    zmq_close(c->monitor);
}

static uint16_t next_event(struct caller *c)
{
    uint16_t event = 0;

    assert_true(zmq_recv(c->monitor, &event, sizeof(event), 0) >= (int)sizeof(event));
    assert_true(zmq_recv(c->monitor, nullptr, 0, 0) >= 0); /* the address */
    return event;
}

bool caller_is_admitted(struct caller *c) { return next_event(c) == ZMQ_EVENT_HANDSHAKE_SUCCEEDED; }

void caller_send(struct caller *c, struct sherd_request r)
{
    const struct sherd_request ping = {.id = PING_ID, .kind = SHERD_PING};
    uint8_t bytes[4096];
    struct sherd_writer_buffer out = {bytes, 0, sizeof(bytes)};
    struct sherd_wire_history history = {0};

    r.id = REQUEST_ID;
    c->envelope.number++;
    assert_int_equal(sherd_wire_put_envelope(&out, &c->envelope), 0);
    assert_int_equal(sherd_wire_put_request(&out, &history, &r), 0);
    assert_int_equal(sherd_wire_put_request(&out, &history, &ping), 0);
    (void)zmq_send(c->socket, bytes, out.size, ZMQ_DONTWAIT); /* a refused socket takes nothing */
}

/* Returns the first answer of the next message. */
static struct sherd_answer receive(struct caller *c)
{
    struct sherd_wire_reader in;
    struct sherd_answer a = {0};
    struct sherd_bytes frame;

    /* A grant of credit has no answers, and a large reply ends with an empty frame. */
    do {
        do
            assert_true(zmq_msg_recv(&c->frame, c->socket, 0) >= 0);
        while (zmq_msg_size(&c->frame) == 0);
        frame = (struct sherd_bytes){zmq_msg_data(&c->frame), zmq_msg_size(&c->frame)};
        assert_int_equal(sherd_wire_open(&in, &frame, 1, &c->answered), 0);
    } while (c->answered.count == 0);
    c->envelope.incarnation = c->answered.incarnation;
    assert_int_equal(sherd_wire_next_answer(&in, &a), 0);
    return a;
}

bool caller_await_close(struct caller *c)
{
    zmq_pollitem_t item = {.socket = c->socket, .events = ZMQ_POLLIN};
    bool was_served = false;

    assert_int_equal(next_event(c), ZMQ_EVENT_DISCONNECTED);
    while (zmq_poll(&item, 1, 0) > 0)
        was_served |= !is_denial(receive(c));
    return was_served;
}

struct sherd_answer caller_ask(struct caller *c, struct sherd_request r)
{
    caller_send(c, r);

    struct sherd_answer a = receive(c);

    /* The accountant answers in a message of its own, before or after that for the PING. */
    if (r.kind == SHERD_ACCOUNT && c->answered.count == 1) {
        struct sherd_answer second = receive(c);

        a.body = (struct sherd_bytes){NULL, 0}; /* its frame is gone */
        if (second.id == REQUEST_ID) a = second;
    }
    if (a.id != REQUEST_ID) a.kind = 0;
    return a;
}
