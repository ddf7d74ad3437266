#include "server/common/map_query.h"

#include <bsd/stdlib.h>
#include <zmq.h>

#include "client/base/clock.h"
#include "client/base/host.h"
#include "client/net/curve.h"
#include "client/net/tcp.h"
#include "coord/wire/wire.h"

enum { RECONNECT_MS = 20 };

struct query {
    const struct sherd_keys *keys;
    sherd_map_query_fn *on_map;
    void *context;
    void *zmq_context;
    void *keeper; /* one of the sockets in `items`, or NULL */
    zmq_pollitem_t items[SHERD_NODES_MAX + 1];
    int count;
};

/* The request waits in the socket until somebody listens at the endpoint. */
static void *ask(struct query *q, const char *endpoint)
{
    const int off = 0, reconnect_ms = RECONNECT_MS;
    const struct sherd_request r = {.id = 1, .kind = SHERD_GET_MAP, .shard_frame = -1};
    struct sherd_envelope e = {.type = SHERD_REQUESTS, .count = 1, .number = 1};
    uint8_t bytes[SHERD_ENVELOPE_BYTES + sizeof(r)];
    struct sherd_writer_buffer out = {bytes, 0, sizeof(bytes)};
    void *socket = zmq_socket(q->zmq_context, ZMQ_DEALER);

    if (!socket) return NULL;
    q->items[q->count++] = (zmq_pollitem_t){.socket = socket, .events = ZMQ_POLLIN};
    arc4random_buf(&e.session, sizeof(e.session));
    sherd_tcp_set_options(socket, endpoint);
    zmq_setsockopt(socket, ZMQ_LINGER, &off, sizeof(off));
    zmq_setsockopt(socket, ZMQ_RECONNECT_IVL, &reconnect_ms, sizeof(reconnect_ms));
    if (sherd_curve_set_client(socket, q->keys) == 0 && zmq_connect(socket, endpoint) == 0 &&
        sherd_wire_put_envelope(&out, &e) == 0 && sherd_wire_put_request(&out, &r) == 0)
        zmq_send(socket, out.data, out.size, ZMQ_DONTWAIT);
    return socket;
}

static bool take_answer(const struct query *q, void *socket)
{
    zmq_msg_t message;
    bool is_done = false;

    zmq_msg_init(&message);
    if (zmq_msg_recv(&message, socket, ZMQ_DONTWAIT) >= 0) {
        const struct sherd_bytes frame = {zmq_msg_data(&message), zmq_msg_size(&message)};
        struct sherd_wire_reader in;
        struct sherd_envelope e;
        struct sherd_answer a;

        if (sherd_wire_open(&in, &frame, 1, &e) == 0 && e.type == SHERD_ANSWERS &&
            sherd_wire_next_answer(&in, &a) == 0 && a.kind == SHERD_MAP &&
            a.reason == SHERD_REASON_NONE)
            is_done = q->on_map(q->context, socket == q->keeper, a.body);
    }
    zmq_msg_close(&message);
    return is_done;
}

static void await_answers(struct query *q, uint32_t timeout_ms)
{
    uint64_t end_us = sherd_clock_now_us() + timeout_ms * UINT64_C(1000);

    for (uint64_t now_us; q->count > 0 && (now_us = sherd_clock_now_us()) < end_us;) {
        if (zmq_poll(q->items, q->count, (long)((end_us - now_us) / 1000 + 1)) < 0) return;
        for (int i = 0; i < q->count; i++)
            if ((q->items[i].revents & ZMQ_POLLIN) && take_answer(q, q->items[i].socket)) return;
    }
}

void sherd_map_query(const struct sherd_conf *conf, const struct sherd_credential *credential,
                     const char *keeper, uint32_t timeout_ms, sherd_map_query_fn *on_map,
                     void *context)
{
    struct query q = {
        .keys = credential ? &credential->keys : NULL, .on_map = on_map, .context = context};

    if (sherd_host_new_context(&q.zmq_context) < 0) return;
    if (keeper[0]) q.keeper = ask(&q, keeper);
    for (size_t i = 0; i < conf->node_count; i++)
        if ((int)i != conf->self) ask(&q, conf->nodes[i].endpoint);
    await_answers(&q, timeout_ms);
    for (int i = 0; i < q.count; i++)
        zmq_close(q.items[i].socket);
    zmq_ctx_term(q.zmq_context);
}
