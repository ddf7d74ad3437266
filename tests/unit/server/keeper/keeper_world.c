#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/base/clock.h"
#include "client/net/frame.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/newcomer.h"
#include "coord/wire/wire.h"
#include "tests/support/folder.h"
#include "tests/unit/server/keeper/keeper_world.h"

void path_of(const struct world *w, const char *name, char out[128])
{
    snprintf(out, 128, "%s/keeper/%s", w->directory, name);
}

void connect_to(struct world *w, struct node *n, const char *endpoint)
{
    int linger = 0;

    if (n->socket) zmq_close(n->socket);
    n->socket = zmq_socket(w->zmq_context, ZMQ_DEALER);
    zmq_setsockopt(n->socket, ZMQ_LINGER, &linger, sizeof(linger));
    assert_int_equal(zmq_connect(n->socket, endpoint), 0);
}

void connect_node(struct world *w, struct node *n) { connect_to(w, n, w->conf.keeper); }

int setup(void **state)
{
    struct world *w = calloc(1, sizeof(*w));

    if (!w) return -1;
    strcpy(w->directory, "/tmp/sherd-keeper-XXXXXX");
    if (!mkdtemp(w->directory)) return -1;
    w->conf = (struct sherd_conf){.k = 2, .m = 1, .partitions = 4, .node_count = NODES};
    w->conf.nodes = w->conf_nodes;
    w->conf.vacate_after_ms = 30000;
    strcpy(w->conf.keeper, "inproc://keeper");
    snprintf(w->conf.keeper_dir, sizeof(w->conf.keeper_dir), "%s/keeper", w->directory);
    for (unsigned i = 0; i <= NODES; i++) {
        w->conf_nodes[i] = (struct sherd_conf_node){.id = (uint16_t)i, .weight = 1};
        snprintf(w->conf_nodes[i].endpoint, SHERD_ENDPOINT_BYTES_MAX, "tcp://127.0.0.1:%u",
                 9000u + i);
    }
    if (sherd_users_open(&w->conf, NULL, &w->access.users) < 0) return -1;
    if (sherd_lease_open(SHERD_LEASE_FOLDER, &w->conf, true, &w->lease) < 0) return -1;
    w->zmq_context = zmq_ctx_new();
    for (unsigned i = 0; i <= NODES; i++) {
        w->nodes[i].id = (uint16_t)i;
        w->nodes[i].incarnation = 100u + i;
        w->nodes[i].endpoint = sherd_newcomer_hash(w->conf_nodes[i].endpoint);
        connect_node(w, &w->nodes[i]);
    }
    *state = w;
    return 0;
}

int teardown(void **state)
{
    struct world *w = *state;

    stop(w);
    sherd_lease_close(w->lease);
    sherd_users_close(w->access.users);
    for (unsigned i = 0; i <= NODES; i++)
        zmq_close(w->nodes[i].socket);
    zmq_ctx_term(w->zmq_context);
    folder_remove(w->directory);
    free(w);
    return 0;
}

/* Messages */

void send_request(struct node *n, const struct sherd_request *r)
{
    uint8_t data[4096];
    struct sherd_writer_buffer out = {data, 0, sizeof(data)};
    struct sherd_envelope e = {.type = SHERD_REQUESTS, .count = 1, .session = 1, .number = 1};

    assert_int_equal(sherd_wire_put_envelope(&out, &e), 0);
    assert_int_equal(sherd_wire_put_request(&out, &(struct sherd_wire_history){0}, r), 0);
    zmq_send(n->socket, data, out.size, ZMQ_DONTWAIT);
}

void ask(struct node *n, enum sherd_message_kind kind)
{
    send_request(n, &(struct sherd_request){.id = CALL_ID,
                                            .kind = (uint8_t)kind,
                                            .epoch = (uint32_t)n->version,
                                            .since = n->cluster,
                                            .shard_frame = -1});
}

void beat(struct node *n)
{
    struct sherd_report report = {.node = n->id, .incarnation = n->incarnation, .live = n->live};
    uint8_t body[SHERD_REPORT_BYTES_MAX];
    struct sherd_request r = {.id = BEAT_ID, .kind = SHERD_HEARTBEAT, .shard_frame = -1};

    report.endpoint = n->endpoint;
    report.cluster = n->cluster;
    report.map_version = n->version;
    r.body = (struct sherd_bytes){body, sherd_report_encode(&report, body, sizeof(body))};
    send_request(n, &r);
}

struct sherd_map *decode(const void *data, size_t size)
{
    struct sherd_bytes in = {data, size};
    struct sherd_map *map = malloc(sherd_map_size(sherd_map_peek_partitions(in)));

    assert_non_null(map);
    assert_int_equal(sherd_map_decode(in, map), 0);
    return map;
}

static void take_map(struct node *n, struct sherd_bytes body)
{
    struct sherd_map *map = decode(body.data, body.size);

    if (map->version > n->version) {
        n->version = map->version;
        n->cluster = map->cluster;
        memcpy(n->map, body.data, body.size);
        n->map_size = body.size;
    }
    free(map);
}

static void take_answer(struct node *n, const struct sherd_answer *a)
{
    if (a->id == CALL_ID) n->answers++;
    n->answer_kind = a->kind;
    n->answer_reason = a->reason;
    n->answer_version = a->map_version;
    n->text_size = a->body.size;
    assert_true(a->body.size < sizeof(n->text));
    if (a->body.size) memcpy(n->text, a->body.data, a->body.size);
    n->text[a->body.size] = '\0';
}

static void take_message(struct node *n, struct sherd_bytes frame)
{
    struct sherd_wire_reader in;
    struct sherd_envelope e;
    struct sherd_request r;
    struct sherd_answer a;

    assert_int_equal(sherd_wire_open(&in, &frame, 1, &e), 0);
    if (e.type == SHERD_ANSWERS) {
        while (sherd_wire_next_answer(&in, &a) == 0)
            take_answer(n, &a);
        return;
    }
    assert_int_equal(e.incarnation, n->incarnation);
    while (sherd_wire_next_request(&in, &r) == 0) {
        assert_int_equal(r.id, 0);
        if (r.kind == SHERD_SEAL) take_map(n, r.body);
        if (r.kind == SHERD_LIVE && r.since <= n->version) n->live = r.since;
    }
}

void take_messages(struct node *n, long wait_ms)
{
    zmq_pollitem_t item = {.socket = n->socket, .events = ZMQ_POLLIN};
    zmq_msg_t frame;

    while (zmq_poll(&item, 1, wait_ms) > 0) {
        zmq_msg_init(&frame);
        assert_true(sherd_frame_receive(&frame, n->socket) >= 0);
        take_message(n, (struct sherd_bytes){zmq_msg_data(&frame), zmq_msg_size(&frame)});
        zmq_msg_close(&frame);
        wait_ms = 0;
    }
}

void run_until_live(struct world *w, uint16_t count, uint64_t version)
{
    uint64_t end_us = sherd_clock_now_us() + (version ? DEADLINE_MS : 300) * 1000ULL;

    while (sherd_clock_now_us() < end_us) {
        uint16_t there = 0;
        for (uint16_t i = 0; i < count; i++) {
            if (!w->nodes[i].is_unseen) w->sightings.seen[i] = w->sightings.sought[i];
            beat(&w->nodes[i]);
            take_messages(&w->nodes[i], POLL_MS);
            if (version && w->nodes[i].live >= version) there++;
        }
        if (there == count) return;
    }
    if (version) fail_msg("version %llu did not become live", (unsigned long long)version);
}

void call(struct node *n, enum sherd_message_kind kind)
{
    uint64_t before = n->answers, end_us = sherd_clock_now_us() + DEADLINE_MS * 1000ULL;

    ask(n, kind);
    while (n->answers == before && sherd_clock_now_us() < end_us)
        take_messages(n, POLL_MS);
    assert_int_equal(n->answers, before + 1);
}

int start(struct world *w, bool init)
{
    const struct sherd_keeper_config config = {.conf = &w->conf,
                                               .node_endpoint = "tcp://localhost:1",
                                               .origin =
                                                   init ? SHERD_KEEPER_INIT : SHERD_KEEPER_STORED,
                                               .office = &w->office,
                                               .access = &w->access,
                                               .zmq_context = w->zmq_context,
                                               .sightings = &w->sightings,
                                               .stats = &w->stats};
    char problem[SHERD_KEEPER_PROBLEM_SIZE] = "";

    assert_int_equal(sherd_office_begin(&w->office, w->lease, 0), 0);

    int rc = sherd_keeper_start(&config, &w->keeper, problem);
    if (rc < 0) sherd_office_end(&w->office);
    assert_int_equal(rc < 0, problem[0] != '\0');
    return rc;
}

void start_cluster(struct world *w)
{
    assert_int_equal(start(w, true), 0);
    run_until_live(w, NODES, 1);
}

void stop(struct world *w)
{
    sherd_keeper_stop(w->keeper);
    if (w->keeper) sherd_office_end(&w->office);
    w->keeper = NULL;
    w->conf.keeper[strlen(w->conf.keeper)] = '+'; /* the old socket goes in its own time */
}

void restart(struct world *w, bool init)
{
    stop(w);
    assert_int_equal(start(w, init), 0);
    for (unsigned i = 0; i <= NODES; i++)
        connect_node(w, &w->nodes[i]);
}

void wipe(struct world *w, struct node *n)
{
    n->incarnation += 1000;
    n->cluster = n->version = n->live = 0;
    connect_node(w, n);
}
