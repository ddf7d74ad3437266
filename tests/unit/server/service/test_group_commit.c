/* How many of the messages that wait for a service share one sync. Only syncs and messages move the
 * clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <sys/param.h>

#include <cmocka.h>

#include "server/common/router.h"
#include "server/service/service.h"
#include "server/service/turn_limit.h"
#include "tests/unit/server/service/last_store.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { MESSAGES = 2000, MESSAGE_US = 10, FRAME_BYTES_MAX = 1 << 15 };

static struct row {
    const char *name;
    uint64_t sync_us;
    uint64_t write_us;    /* more for each message, from the first quarter of them on */
    size_t frame_bytes;   /* beside each request */
    uint64_t least, most; /* messages in the largest turn of the second half */
} rows[] = {
    {"a quick sync: as ever",               1000,    0,     0,               128, 128},
    {"as many as take as long as the sync", 3000,    0,     0,               300, 300},
    {"... up to a limit",                   100000,  0,     0,               384, 384},
    {"... and up to 2 MiB",                 100000,  0,     1 << 13,         250, 256},
    {"a very slow one may grow with them",  300000,  0,     0,               128, 128},
    {"what the disk writes in 0.3 s",       0,       4000,  FRAME_BYTES_MAX, 72,  76 },
    {"... or in twice the time of 1 MiB",   0,       40000, FRAME_BYTES_MAX, 62,  66 },
    {"no fewer where that saves no time",   2000000, 0,     FRAME_BYTES_MAX, 128, 128},
};

static const struct row *row;
static struct sherd_service *service;
static uint64_t syncing_us, received, synced, largest;
static atomic_bool stop;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
uint64_t __wrap_sherd_clock_now_us(void);
int __real_sherd_router_receive(void *socket, struct sherd_router_message *m);
int __wrap_sherd_router_receive(void *socket, struct sherd_router_message *m);

uint64_t __wrap_sherd_clock_now_us(void) { return 1 + syncing_us + received * MESSAGE_US; }

int __wrap_sherd_router_receive(void *socket, struct sherd_router_message *m)
{
    int rc = __real_sherd_router_receive(socket, m);

    received += rc == 0;
    return rc;
}
/* NOLINTEND(bugprone-reserved-identifier) */

static int count_sync(struct sherd_store *store)
{
    uint64_t messages = received - synced;

    (void)store;
    if (synced >= MESSAGES / 2) largest = MAX(largest, messages);
    syncing_us += row->sync_us + (synced >= MESSAGES / 4 ? messages * row->write_us : 0);
    synced = received;
    stop = synced >= MESSAGES || messages == 0; /* all were there from the start */
    return 0;
}

static void send_ping(void *dealer, uint64_t number)
{
    static const uint8_t frame[FRAME_BYTES_MAX];
    const struct sherd_envelope e = {
        .type = SHERD_REQUESTS, .count = 1, .session = 1, .number = number};
    const struct sherd_request ping = {.id = number, .kind = SHERD_PING, .shard_frame = -1};
    uint8_t bytes[256];
    struct sherd_writer_buffer out = {bytes, 0, sizeof(bytes)};

    assert_int_equal(sherd_wire_put_envelope(&out, &e), 0);
    assert_int_equal(sherd_wire_put_request(&out, &(struct sherd_wire_history){0}, &ping), 0);
    assert_true(zmq_send(dealer, bytes, out.size, row->frame_bytes ? ZMQ_SNDMORE : 0) > 0);
    if (row->frame_bytes) assert_true(zmq_send(dealer, frame, row->frame_bytes, 0) > 0);
}

static void share_syncs(void **state)
{
    struct sherd_conf_node node = {.endpoint = "inproc://tcp-stand-in", .weight = 1};
    const struct sherd_conf conf = {
        .k = 1, .node_count = 1, .nodes = &node, .partitions = 1, .max_memory_bytes = 1 << 30};
    struct sherd_access access = {0};
    struct sherd_progress progress = {0};
    struct sherd_signals signals = {0};
    struct sherd_store_ops ops;
    void *context = zmq_ctx_new(), *dealer = zmq_socket(context, ZMQ_DEALER);

    row = *state;
    syncing_us = received = synced = largest = 0;
    stop = false;
    assert_int_equal(sherd_service_open(&conf, &access, context, 1, &progress, &signals, &service),
                     0);
    ops = *last_store->ops;
    ops.sync = count_sync;
    last_store->ops = &ops;
    zmq_setsockopt(dealer, ZMQ_SNDHWM, &(int){0}, sizeof(int));
    zmq_setsockopt(dealer, ZMQ_LINGER, &(int){0}, sizeof(int));
    assert_int_equal(zmq_connect(dealer, node.endpoint), 0);
    for (uint64_t number = 1; number <= MESSAGES; number++)
        send_ping(dealer, number);

    assert_int_equal(sherd_service_run(service, &stop), 0);
    assert_in_range(largest, row->least, row->most);

    sherd_service_close(service);
    service = NULL;
    zmq_close(dealer);
    zmq_ctx_term(context);
}

static void the_limit_follows_the_disk(void **state)
{
    static const struct {
        uint64_t mib, sync_ms, limit_mib;
    } turns[] = {
        {1,  1,    2 }, /* at most twofold */
        {16, 1,    32},
        {2,  1,    32}, /* few clients */
        {0,  9000, 32}, /* says nothing of the rate */
        {32, 2400, 1 }, /* is it the bytes? */
        {1,  75,   4 }, /* it is */
        {4,  9000, 1 }, /* it hangs */
        {1,  9000, 1 },
        {2,  1,    4 }, /* and is back */
        {4,  300,  4 }, /* every sync takes that long */
        {4,  300,  4 },
        {4,  300,  1 },
        {1,  300,  4 },
        {4,  300,  7 },
    };
    struct sherd_turn_limit limit = {0};

    (void)state;
    for (size_t i = 0; i < LEN(turns); i++) {
        sherd_turn_limit_note(&limit, turns[i].mib << 20, turns[i].sync_ms * 1000);
        assert_int_equal(sherd_turn_limit_bytes(&limit) >> 20, turns[i].limit_mib);
    }
}

int main(void)
{
    struct CMUnitTest tests[LEN(rows) + 1] = {[LEN(rows)] =
                                                  cmocka_unit_test(the_limit_follows_the_disk)};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = share_syncs, .initial_state = &rows[i]};
    return cmocka_run_group_tests_name("group_commit", tests, NULL, NULL);
}
