/* Credit for large messages: who is granted (grants.h), and what a sender holds (outbox.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <string.h>

#include "client/net/outbox.h"
#include "server/service/grants.h"

static void ask(struct sherd_grants *g, uint64_t session, uint64_t bytes)
{
    struct sherd_grant wanted = {.session = session, .bytes = bytes};

    memcpy(wanted.identity, &session, sizeof(session));
    sherd_grants_ask(g, &wanted);
}

static uint64_t next(struct sherd_grants *g, uint64_t now_ms)
{
    const struct sherd_grant *grant = sherd_grants_next(g, now_ms);

    return grant ? grant->session : 0;
}

static void grants_go_in_order_while_there_is_room(void **state)
{
    struct sherd_grants g = {.bytes_max = 100};

    (void)state;
    ask(&g, 1, 60);
    ask(&g, 2, UINT64_MAX);
    ask(&g, 1, 60);
    ask(&g, 3, 10);
    ask(&g, 4, 10);
    assert_int_equal(next(&g, 0), 1);
    assert_int_equal(next(&g, 0), 2);
    sherd_grants_end(&g, 3); /* it had nothing to give back */
    assert_int_equal(next(&g, 0), 0);
    sherd_grants_end(&g, 2);
    assert_int_equal(next(&g, 0), 4);
    assert_int_equal(g.bytes, 70);
}

static void a_grant_that_is_not_used_ends(void **state)
{
    struct sherd_grants g = {.bytes_max = 100};

    (void)state;
    for (uint64_t session = 1; session < 2 * SHERD_GRANTS_MAX; session++)
        ask(&g, session, 100);
    assert_int_equal(g.count, SHERD_GRANTS_MAX);
    assert_int_equal(next(&g, 0), 1);
    assert_int_equal(next(&g, SHERD_GRANT_MS - 1), 0);
    assert_int_equal(next(&g, SHERD_GRANT_MS), 2);
}

enum { LARGE = 100000 };

struct link {
    void *context, *node;
    struct sherd_route client;
    struct sherd_outbox outbox;
    struct sherd_envelope envelope;
    struct sherd_incoming in;
    uint64_t arrived; /* messages */
};

static int open_link(void **state)
{
    static struct link l;

    l = (struct link){.context = zmq_ctx_new(), .envelope.type = SHERD_REQUESTS};
    l.client = (struct sherd_route){zmq_socket(l.context, ZMQ_ROUTER), "0123456789abcdef"};
    l.node = zmq_socket(l.context, ZMQ_DEALER);
    zmq_setsockopt(l.client.socket, ZMQ_CONNECT_ROUTING_ID, l.client.id, SHERD_ROUTE_ID_BYTES);
    *state = &l;
    return zmq_bind(l.node, "inproc://node") || zmq_connect(l.client.socket, "inproc://node");
}

static int close_link(void **state)
{
    struct link *l = *state;

    sherd_outbox_reset(&l->outbox);
    sherd_incoming_fini(&l->in);
    zmq_close(l->client.socket);
    zmq_close(l->node);
    return zmq_ctx_term(l->context);
}

static void put(struct link *l, uint8_t kind)
{
    static const uint8_t shard[LARGE];
    struct sherd_request r = {.kind = kind, .key.data = "k", .key.size = 1};
    struct sherd_batch batch = {0};

    if (kind == SHERD_PREPARE) r.shard = (struct sherd_bytes){shard, LARGE};
    assert_int_equal(sherd_batch_add(&batch, &r, NULL), 0);
    assert_int_equal(sherd_outbox_put(&l->outbox, &l->client, &l->envelope, &batch), 0);
    sherd_batch_fini(&batch);
}

/* Of kind 0: nothing arrives. */
static struct sherd_request arrival(struct link *l, uint64_t now_us)
{
    struct sherd_request r = {0};
    struct sherd_wire_reader in;
    struct sherd_envelope e;

    assert_int_equal(sherd_outbox_advance(&l->outbox, &l->client, &l->envelope, now_us), 0);
    if (sherd_incoming_receive(&l->in, l->node) == -EAGAIN) return r;
    assert_int_equal(sherd_wire_open(&in, l->in.views, l->in.count, &e), 0);
    assert_int_equal(e.number, ++l->arrived);
    assert_int_equal(sherd_wire_next_request(&in, &r), 0);
    return r;
}

static void nothing_passes_what_waits_for_credit(void **state)
{
    struct link *l = *state;
    uint64_t bytes;

    sherd_outbox_raise_credit(&l->outbox, LARGE * 3 / 2);
    put(l, SHERD_PREPARE);
    put(l, SHERD_PREPARE);
    put(l, SHERD_ABORT);
    assert_int_equal(arrival(l, 0).kind, SHERD_PREPARE);
    bytes = l->in.bytes;
    assert_int_equal(arrival(l, 0).since, 2 * bytes);
    sherd_outbox_raise_credit(&l->outbox, 2 * bytes - 1);
    assert_int_equal(arrival(l, 1000).kind, 0);
    assert_int_equal(arrival(l, 1000000).kind, SHERD_RESERVE);
    sherd_outbox_withdraw(&l->outbox, &l->client, &l->envelope);
    assert_int_equal(arrival(l, 1000000).since, 0);
    assert_int_equal(arrival(l, 1000000).since, 2 * bytes);
    sherd_outbox_withdraw(&l->outbox, &l->client, &l->envelope); /* not its place a second time */
    assert_int_equal(arrival(l, 1000000).kind, 0);
    sherd_outbox_raise_credit(&l->outbox, 2 * bytes);
    sherd_outbox_raise_credit(&l->outbox, bytes); /* an answer to something earlier */
    assert_int_equal(arrival(l, 1000000).kind, SHERD_PREPARE);
    assert_int_equal(arrival(l, 1000000).kind, SHERD_ABORT);
}

static void a_node_that_names_no_credit_gets_everything(void **state)
{
    put(*state, SHERD_PREPARE);
    assert_int_equal(arrival(*state, 0).kind, SHERD_PREPARE);
}

int main(void)
{
#define ON_LINK(test) cmocka_unit_test_setup_teardown(test, open_link, close_link)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(grants_go_in_order_while_there_is_room),
        cmocka_unit_test(a_grant_that_is_not_used_ends),
        ON_LINK(nothing_passes_what_waits_for_credit),
        ON_LINK(a_node_that_names_no_credit_gets_everything),
    };

    return cmocka_run_group_tests_name("credit", tests, NULL, NULL);
}
