#include "server/common/map_query.h"

#include <bsd/stdlib.h>
#include <errno.h>
#include <unistd.h>
#include <zmq.h>

#include "client/base/clock.h"
#include "client/base/host.h"
#include "client/net/curve.h"
#include "coord/wire/wire.h"
#include "server/common/address.h"

enum { RECONNECT_MS = 20 };

struct query {
    const struct sherd_keys *keys;
    sherd_map_query_fn *on_map;
    void *context;
    void *zmq_context;
    bool has_keeper;                           /* it is the first of `items` */
    zmq_pollitem_t items[SHERD_NODES_MAX + 1]; /* a socket, or until then the look-up of a name */
    int count;
};

/* The request waits in the socket until somebody listens. A DEALER gives one copy to each of the
 * addresses `found`; without those, the endpoint is one itself. */
static void ask(const struct query *q, zmq_pollitem_t *item, const char *endpoint,
                const struct sherd_addresses *found)
{
    const int off = 0, reconnect_ms = RECONNECT_MS;
    const struct sherd_request r = {.id = 1, .kind = SHERD_GET_MAP, .shard_frame = -1};
    struct sherd_envelope e = {.type = SHERD_REQUESTS, .count = 1, .number = 1};
    uint8_t bytes[SHERD_ENVELOPE_BYTES + SHERD_WIRE_REQUEST_FIELDS_MAX];
    struct sherd_writer_buffer out = {bytes, 0, sizeof(bytes)};
    void *socket = item->socket = zmq_socket(q->zmq_context, ZMQ_DEALER);

    if (!socket) return;
    arc4random_buf(&e.session, sizeof(e.session));
    zmq_setsockopt(socket, ZMQ_LINGER, &off, sizeof(off));
    zmq_setsockopt(socket, ZMQ_RECONNECT_IVL, &reconnect_ms, sizeof(reconnect_ms));
    if (sherd_curve_set_client(socket, q->keys) < 0 || sherd_wire_put_envelope(&out, &e) < 0 ||
        sherd_wire_put_request(&out, &(struct sherd_wire_history){0}, &r) < 0)
        return;

    unsigned copies =
        found ? sherd_address_connect_all(socket, found) : sherd_address_connect(socket, endpoint);
    for (; copies > 0; copies--)
        zmq_send(socket, out.data, out.size, ZMQ_DONTWAIT);
}

static void begin(struct query *q, const char *endpoint)
{
    zmq_pollitem_t *item = &q->items[q->count++];

    *item = (zmq_pollitem_t){.fd = -1, .events = ZMQ_POLLIN};
    if (sherd_lookup_is_name(endpoint))
        item->fd = sherd_lookup_begin(endpoint);
    else
        ask(q, item, endpoint, NULL);
}

static void end(zmq_pollitem_t *item)
{
    if (item->socket) zmq_close(item->socket);
    if (item->fd >= 0) close(item->fd);
    item->socket = NULL;
    item->fd = -1;
}

static void take_lookup(const struct query *q, zmq_pollitem_t *item)
{
    struct sherd_addresses found;
    int rc = sherd_lookup_take(item->fd, &found);

    if (rc == -EAGAIN) return;
    end(item);
    if (rc == 0) ask(q, item, NULL, &found);
}

/* Only the first answer counts, as a node may be reached at several addresses. */
static bool take_answer(const struct query *q, zmq_pollitem_t *item)
{
    zmq_msg_t message;
    bool is_done = false;

    zmq_msg_init(&message);
    if (zmq_msg_recv(&message, item->socket, ZMQ_DONTWAIT) >= 0) {
        const struct sherd_bytes frame = {zmq_msg_data(&message), zmq_msg_size(&message)};
        struct sherd_wire_reader in;
        struct sherd_envelope e;
        struct sherd_answer a;

        if (sherd_wire_open(&in, &frame, 1, &e) == 0 && e.type == SHERD_ANSWERS &&
            sherd_wire_next_answer(&in, &a) == 0 && a.kind == SHERD_MAP &&
            a.reason == SHERD_REASON_NONE)
            is_done = q->on_map(q->context, q->has_keeper && item == q->items, a.body);
        end(item);
    }
    zmq_msg_close(&message);
    return is_done;
}

static void await_answers(struct query *q, uint32_t timeout_ms)
{
    uint64_t end_us = sherd_clock_now_us() + timeout_ms * UINT64_C(1000);

    for (uint64_t now_us; q->count > 0 && (now_us = sherd_clock_now_us()) < end_us;) {
        if (zmq_poll(q->items, q->count, (long)((end_us - now_us) / 1000 + 1)) < 0) return;
        for (zmq_pollitem_t *item = q->items; item < q->items + q->count; item++) {
            if (item->revents == 0) continue;
            if (!item->socket)
                take_lookup(q, item);
            else if (take_answer(q, item))
                return;
        }
    }
}

void sherd_map_query(const struct sherd_conf *conf, const struct sherd_credential *credential,
                     const char *keeper, uint32_t timeout_ms, sherd_map_query_fn *on_map,
                     void *context)
{
    struct query q = {
        .keys = credential ? &credential->keys : NULL, .on_map = on_map, .context = context};

    if (sherd_host_new_context(1, &q.zmq_context) < 0) return;
    q.has_keeper = keeper[0] != '\0';
    if (q.has_keeper) begin(&q, keeper);
    for (size_t i = 0; i < conf->node_count; i++)
        if ((int)i != conf->self) begin(&q, conf->nodes[i].endpoint);
    await_answers(&q, timeout_ms);
    for (int i = 0; i < q.count; i++)
        end(&q.items[i]);
    zmq_ctx_term(q.zmq_context);
}
