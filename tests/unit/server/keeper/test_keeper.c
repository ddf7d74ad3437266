/* The keeper's thread, its file and its messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <errno.h>
#include <jansson.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

#include "client/base/clock.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/newcomer.h"
#include "tests/unit/server/keeper/keeper_world.h"

static void test_no_map_and_not_told_to_make_one(void **state)
{
    struct world *w = *state;

    assert_int_equal(start(w, false), -ENOENT);
    assert_null(w->keeper);
}

static void test_first_map(void **state)
{
    struct world *w = *state;
    struct sherd_map *map;
    char path[128];

    assert_int_equal(start(w, true), 0);
    run_until_live(w, NODES - 1, 0);
    assert_int_equal(w->nodes[0].version, 0); /* one is missing */
    path_of(w, "map", path);
    assert_int_equal(access(path, F_OK), -1);

    run_until_live(w, NODES, 1);
    assert_int_equal(access(path, F_OK), 0);
    map = decode(w->nodes[0].map, w->nodes[0].map_size);
    assert_int_equal(map->version, 1);
    assert_int_equal(map->predecessor, 0);
    assert_int_equal(map->node_count, NODES);
    assert_string_equal(map->nodes[2].endpoint, "tcp://127.0.0.1:9002");
    assert_int_not_equal(map->cluster, 0);
    free(map);
}

static void test_small_requests(void **state)
{
    struct world *w = *state;
    struct node *n = &w->nodes[NODES]; /* a client; it never beats */

    assert_int_equal(start(w, true), 0);
    call(n, SHERD_GET_MAP);
    assert_int_equal(n->answer_kind, SHERD_MAP);
    assert_int_equal(n->text_size, 0);
    run_until_live(w, NODES, 1);
    call(n, SHERD_PING);
    assert_int_equal(n->answer_kind, SHERD_PONG);
    assert_int_equal(n->answer_version, 1);
    call(n, SHERD_GET_MAP);
    assert_int_equal(n->text_size, w->nodes[0].map_size);
    assert_memory_equal(n->text, w->nodes[0].map, n->text_size);
    call(n, SHERD_ACCEPT_LOSS); /* for another cluster */
    assert_int_equal(n->answer_kind, SHERD_NACK);
    n->cluster = w->nodes[0].cluster;
    call(n, SHERD_ACCEPT_LOSS); /* for an earlier map: it may have been long on its way */
    assert_true(n->answer_kind == SHERD_STALE && n->answer_version == 1);
    call(n, SHERD_NAMESPACE);
    assert_int_equal(n->answer_kind, SHERD_STALE);
    call(n, SHERD_RECOVER);
    assert_int_equal(n->answer_kind, SHERD_NACK);
    assert_int_equal(n->version, 0); /* nothing was pushed to it */
    n->version = 1;
    call(n, SHERD_ACCEPT_LOSS);
    assert_int_equal(n->answer_kind, SHERD_ACK);
}

static void test_stats(void **state)
{
    struct world *w = *state;
    struct node *n = &w->nodes[NODES];
    json_t *stats;

    start_cluster(w);
    call(n, SHERD_STATS);
    assert_int_equal(n->answer_kind, SHERD_STATS_ARE);
    stats = json_loads(n->text, 0, NULL);
    assert_non_null(stats);
    assert_int_equal(json_integer_value(json_object_get(stats, "version")), 1);
    assert_int_equal(json_integer_value(json_object_get(stats, "live")), 1);
    assert_true(json_is_false(json_object_get(stats, "sealing")));
    assert_int_equal(json_array_size(json_object_get(stats, "nodes")), NODES);
    json_t *first = json_array_get(json_object_get(stats, "nodes"), 0);
    assert_string_equal(json_string_value(json_object_get(first, "state")), "up");
    assert_int_equal(json_integer_value(json_object_get(first, "voter_of")), 4);
    json_t *partitions = json_object_get(stats, "partitions");
    assert_int_equal(json_integer_value(json_object_get(partitions, "clean")), 4);
    json_decref(stats);
}

static void test_wiped_node(void **state)
{
    struct world *w = *state;
    struct sherd_bytes first;
    static uint8_t copy[MAP_BYTES_MAX];
    struct sherd_map *map;

    start_cluster(w);
    first = (struct sherd_bytes){copy, w->nodes[0].map_size};
    memcpy(copy, w->nodes[0].map, first.size);
    wipe(w, &w->nodes[1]);
    run_until_live(w, NODES, 2);
    map = decode(w->nodes[1].map, w->nodes[1].map_size);
    assert_int_equal(map->predecessor, sherd_map_hash(first));
    assert_int_equal(map->nodes[1].incarnation, w->nodes[1].incarnation);
    for (uint16_t i = 0; i < 4; i++)
        assert_int_equal(sherd_slots_count(map->partitions[i].learners), 1);
    free(map);
}

static void test_started_anew(void **state)
{
    struct world *w = *state;
    static uint8_t before[MAP_BYTES_MAX];
    size_t size;

    start_cluster(w);
    size = w->nodes[0].map_size;
    memcpy(before, w->nodes[0].map, size);
    restart(w, false);
    call(&w->nodes[NODES], SHERD_STATS);
    assert_non_null(strstr(w->nodes[NODES].text, "\"live\":1")); /* that too was kept */

    w->nodes[2].version = w->nodes[2].live = w->nodes[2].cluster = 0; /* did not keep it */
    run_until_live(w, NODES, 1);
    assert_int_equal(w->nodes[2].map_size, size);
    assert_memory_equal(w->nodes[2].map, before,
                        size); /* byte for byte, also now that it is live */
}

static void test_init_again_keeps_the_map(void **state)
{
    struct world *w = *state;
    uint64_t cluster;

    start_cluster(w);
    cluster = w->nodes[0].cluster;
    restart(w, true);
    run_until_live(w, NODES, 1);
    assert_int_equal(w->nodes[0].cluster, cluster);
    assert_int_equal(w->nodes[0].version, 1);
}

static void test_another_clusters_node_is_ignored(void **state)
{
    struct world *w = *state;
    struct node *n = &w->nodes[1];

    start_cluster(w);
    n->cluster++;
    n->incarnation++;
    connect_node(w, n);
    run_until_live(w, NODES, 0);
    assert_int_equal(n->answer_kind, SHERD_NACK);
    assert_int_equal(n->answer_reason, SHERD_REASON_STRANGER);
    assert_int_equal(w->nodes[0].version, 1); /* it was not taken for a wiped one */
}

static enum sherd_reason reason_for_a_beat(struct node *n)
{
    n->answer_reason = SHERD_REASON_NONE;
    beat(n);
    take_messages(n, DEADLINE_MS);
    return n->answer_reason;
}

static void beat_until(struct node *n, enum sherd_reason reason)
{
    uint64_t end_us = sherd_clock_now_us() + DEADLINE_MS * 1000ULL;

    while (reason_for_a_beat(n) != reason)
        assert_true(sherd_clock_now_us() < end_us);
}

static void test_a_new_life_must_be_seen_at_its_endpoint(void **state)
{
    struct world *w = *state;
    struct node *n = &w->nodes[1];

    start_cluster(w);
    wipe(w, n);
    n->is_unseen = true;
    beat_until(n, SHERD_REASON_SEALING); /* nobody is blamed at first */
    beat_until(n, SHERD_REASON_STRANGER);
    call(&w->nodes[NODES], SHERD_STATS);
    assert_non_null(strstr(w->nodes[NODES].text, "does not find at tcp://127.0.0.1:9001"));
    run_until_live(w, NODES, 0);
    assert_int_equal(w->nodes[0].version, 1);

    n->is_unseen = false;
    run_until_live(w, NODES, 2);
    wipe(w, n);
    beat_until(n, SHERD_REASON_SEALING); /* nor the next one */
}

/* Its address may be another machine's by the time that it could be taken up. */
static void test_one_that_waits_is_looked_for_again(void **state)
{
    struct world *w = *state;
    struct node *n = &w->nodes[1];

    n->incarnation = sherd_newcomer_incarnation(n->incarnation, true);
    start_cluster(w);
    restart(w, false); /* it has heard nobody else */
    wipe(w, n);
    w->sightings.seen[1] = n->incarnation; /* long ago */
    assert_int_equal(reason_for_a_beat(n), SHERD_REASON_SEALING);
    assert_int_equal(w->sightings.seen[1], 0);

    w->sightings.seen[1] = n->incarnation;
    w->sightings.sought[1] = 0;
    assert_int_equal(reason_for_a_beat(n), SHERD_REASON_BAD);
    assert_int_equal(w->sightings.sought[1], n->incarnation);
}

/* By the keeper's clock, which stands still during a turn. */
static json_int_t uptime_ms(struct node *n)
{
    json_t *stats;
    json_int_t ms;

    call(n, SHERD_STATS);
    stats = json_loads(n->text, 0, NULL);
    ms = json_integer_value(json_object_get(stats, "uptime_ms"));
    json_decref(stats);
    return ms;
}

/* They were heard a moment ago, but have ended together with it. */
static void test_a_store_is_not_given_up_for_nodes_that_have_stopped(void **state)
{
    struct world *w = *state;
    struct node *n = &w->nodes[1];
    uint64_t end_us = sherd_clock_now_us() + DEADLINE_MS * 1000ULL;
    json_int_t heard_ms;

    n->incarnation = sherd_newcomer_incarnation(n->incarnation, true);
    start_cluster(w);
    uptime_ms(&w->nodes[0]); /* its last report is in */
    heard_ms = uptime_ms(&w->nodes[2]);
    while (uptime_ms(n) == heard_ms)
        assert_true(sherd_clock_now_us() < end_us);
    wipe(w, n);
    beat_until(n, SHERD_REASON_SEALING);
    w->sightings.seen[1] = n->incarnation;
    beat_until(n, SHERD_REASON_BAD);
}

/* Also if the new server is quicker to reach a keeper that has just started. */
static void test_a_node_that_runs_is_not_moved(void **state)
{
    struct world *w = *state;
    struct node *n = &w->nodes[NODES];

    start_cluster(w);
    stop(w);
    w->conf_nodes[1] = w->conf_nodes[NODES];
    n->id = w->conf_nodes[1].id = 1;
    restart(w, false);
    beat_until(n, SHERD_REASON_SEALING);
    w->sightings.seen[1] = n->incarnation;
    beat_until(n, SHERD_REASON_SEALING);
    run_until_live(w, NODES, 0);
    beat_until(n, SHERD_REASON_BAD);
    call(n, SHERD_STATS);
    assert_non_null(strstr(n->text, "still runs where it was before"));
}

static void test_more_nodes_are_configured(void **state)
{
    struct world *w = *state;
    struct sherd_map *map;

    start_cluster(w);
    w->conf.node_count = NODES + 1;
    strcpy(w->conf_nodes[0].zone, "east");
    restart(w, false);
    run_until_live(w, NODES, 2); /* live at once: no epoch changed */
    map = decode(w->nodes[0].map, w->nodes[0].map_size);
    assert_int_equal(map->node_count, NODES + 1);
    assert_string_equal(map->nodes[0].zone, "east");
    assert_int_equal(map->partitions[0].epoch, 1);
    free(map);
    run_until_live(w, NODES + 1, 3); /* the new one is registered */
}

static void test_other_configuration_is_refused(void **state)
{
    struct world *w = *state;

    start_cluster(w);
    stop(w);
    w->conf.k = 1;
    assert_int_equal(start(w, true), -EINVAL);
    w->conf.k = 2;
    w->conf.partitions = 5;
    assert_int_equal(start(w, true), -EINVAL);
    w->conf.partitions = 4;
    assert_int_equal(start(w, true), 0);
}

static void assert_zone(struct world *w, uint64_t version, const char *zone)
{
    run_until_live(w, NODES, version);
    run_until_live(w, NODES, 0);

    struct sherd_map *map = decode(w->nodes[0].map, w->nodes[0].map_size);
    assert_int_equal(map->version, version);
    assert_int_equal(map->node_count, NODES);
    assert_string_equal(map->nodes[0].zone, zone);
    free(map);
}

static void restart_with_zone(struct world *w, const char *zone)
{
    stop(w);
    snprintf(w->conf_nodes[0].zone, sizeof(w->conf_nodes[0].zone), "%s", zone);
    restart(w, false);
}

static void test_an_outdated_file_reverts_nothing(void **state)
{
    struct world *w = *state;

    start_cluster(w);
    restart_with_zone(w, "east");
    assert_zone(w, 2, "east");
    restart_with_zone(w, "");
    assert_zone(w, 2, "east");
    sherd_keeper_reconfigure(w->keeper, &w->conf); /* SIGHUP */
    assert_zone(w, 3, "");

    stop(w);
    w->conf.node_count--;
    restart_with_zone(w, "west");
    sherd_keeper_reconfigure(w->keeper, &w->conf);
    assert_zone(w, 3, "");
}

/* The lease is gone, but the keeper's clock says that it is still good. */
static void test_a_deposed_keeper_publishes_nothing(void **state)
{
    struct world *w = *state;
    uint64_t end_us = sherd_clock_now_us() + DEADLINE_MS * 1000ULL;

    start_cluster(w);
    sherd_lease_release(sherd_office_lock(&w->office));
    sherd_office_unlock(&w->office);
    wipe(w, &w->nodes[1]);
    while (!w->office.is_lost) {
        assert_true(sherd_clock_now_us() < end_us);
        run_until_live(w, NODES, 0);
    }
    run_until_live(w, NODES, 0);
    assert_int_equal(w->nodes[0].version, 1);
    restart(w, false);
    run_until_live(w, NODES, 2);
}

static void test_a_taken_port_is_avoided(void **state)
{
    struct world *w = *state;
    void *other = zmq_socket(w->zmq_context, ZMQ_ROUTER);
    size_t size = sizeof(w->conf.keeper);

    assert_int_equal(zmq_bind(other, "tcp://127.0.0.1:*"), 0);
    assert_int_equal(zmq_getsockopt(other, ZMQ_LAST_ENDPOINT, w->conf.keeper, &size), 0);
    assert_int_equal(start(w, true), 0);

    struct sherd_lease_view view;
    assert_int_equal(sherd_lease_look(sherd_office_lock(&w->office), &view), 0);
    sherd_office_unlock(&w->office);
    assert_string_not_equal(view.endpoint, w->conf.keeper);
    connect_to(w, &w->nodes[0], view.endpoint);
    call(&w->nodes[0], SHERD_PING);
    zmq_close(other);
}

static void test_endpoint_in_use(void **state)
{
    struct world *w = *state;
    void *other = zmq_socket(w->zmq_context, ZMQ_ROUTER);

    strcpy(w->conf.keeper, "inproc://taken");
    zmq_bind(other, w->conf.keeper);
    assert_int_equal(start(w, true), -EADDRINUSE);
    zmq_close(other);
}

/* Named, and never a new cluster. What counts as damage: test_lease_folder.c. */
static void test_damaged_file(void **state)
{
    struct world *w = *state;
    char path[128];

    start_cluster(w);
    stop(w);
    path_of(w, "map", path);
    assert_int_equal(truncate(path, 100), 0);
    assert_int_equal(start(w, true), -EBADMSG);
    assert_int_equal(truncate(path, 0), 0);
    assert_int_equal(start(w, true), -EBADMSG);
}

/* The file is right, what it holds is no map, or one that cannot be live yet. */
static void test_file_without_a_map(void **state)
{
    struct world *w = *state;
    struct node *n = &w->nodes[0];

    start_cluster(w);
    stop(w);
    for (int i = 0; i < 2; i++) {
        struct sherd_lease_value value = {
            .bytes.data = n->map, .bytes.size = i == 0 ? 1 : n->map_size, .live = 2};
        char path[128];

        path_of(w, "map", path);
        assert_int_equal(unlink(path), 0);
        assert_int_equal(sherd_office_begin(&w->office, w->lease, 0), 0);
        assert_int_equal(sherd_office_swap(&w->office, SHERD_RECORD_MAP, value), 0);
        sherd_office_end(&w->office);
        assert_int_equal(start(w, true), -EBADMSG);
    }
}

/* A folder in the place of the map makes every swap fail. */
static void block_map(const struct world *w, bool is_blocked)
{
    char path[128];

    path_of(w, "map", path);
    assert_int_equal(remove(path), 0);
    if (is_blocked) assert_int_equal(mkdir(path, 0700), 0);
}

/* What cannot be made durable is not published, or said to be live; once it can be, things go on.
 */
static void test_disk_refuses(void **state)
{
    struct world *w = *state;

    start_cluster(w);
    block_map(w, true);
    wipe(w, &w->nodes[1]);
    run_until_live(w, NODES, 0);
    assert_int_equal(w->nodes[0].version, 1);
    block_map(w, false);
    for (unsigned i = 0; w->nodes[0].version == 1; take_messages(&w->nodes[0], POLL_MS))
        beat(&w->nodes[i++ % NODES]);
    block_map(w, true); /* nobody has said yet that it sealed the new map */
    run_until_live(w, NODES, 0);
    assert_int_equal(w->nodes[0].live, 1);
    block_map(w, false);
    run_until_live(w, NODES, 2);
}

static void test_broken_messages(void **state)
{
    struct world *w = *state;
    struct node *n = &w->nodes[NODES];
    struct sherd_request empty = {.id = BEAT_ID, .kind = SHERD_HEARTBEAT, .shard_frame = -1};
    uint8_t noise[300];

    assert_int_equal(start(w, true), 0);
    for (size_t i = 0; i < sizeof(noise); i++)
        noise[i] = (uint8_t)(i * 7);
    for (size_t size = 0; size < sizeof(noise); size++)
        zmq_send(n->socket, noise, size, 0);
    zmq_send(n->socket, noise, 10, ZMQ_SNDMORE);
    zmq_send(n->socket, noise, 10, 0);
    send_request(n, &empty);
    call(n, SHERD_PING);
    assert_int_equal(n->answer_kind, SHERD_PONG);
}

/* A node that never reads cannot stop the others from being served. */
static void test_a_peer_that_does_not_read(void **state)
{
    struct world *w = *state;

    start_cluster(w);
    for (int i = 0; i < 30000; i++)
        ask(&w->nodes[NODES], SHERD_GET_MAP);
    call(&w->nodes[0], SHERD_PING);
    assert_int_equal(w->nodes[0].answer_kind, SHERD_PONG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_WORLD(test_no_map_and_not_told_to_make_one),
        WITH_WORLD(test_first_map),
        WITH_WORLD(test_small_requests),
        WITH_WORLD(test_stats),
        WITH_WORLD(test_wiped_node),
        WITH_WORLD(test_started_anew),
        WITH_WORLD(test_init_again_keeps_the_map),
        WITH_WORLD(test_another_clusters_node_is_ignored),
        WITH_WORLD(test_a_new_life_must_be_seen_at_its_endpoint),
        WITH_WORLD(test_one_that_waits_is_looked_for_again),
        WITH_WORLD(test_a_store_is_not_given_up_for_nodes_that_have_stopped),
        WITH_WORLD(test_a_node_that_runs_is_not_moved),
        WITH_WORLD(test_more_nodes_are_configured),
        WITH_WORLD(test_other_configuration_is_refused),
        WITH_WORLD(test_an_outdated_file_reverts_nothing),
        WITH_WORLD(test_a_deposed_keeper_publishes_nothing),
        WITH_WORLD(test_a_taken_port_is_avoided),
        WITH_WORLD(test_endpoint_in_use),
        WITH_WORLD(test_damaged_file),
        WITH_WORLD(test_file_without_a_map),
        WITH_WORLD(test_disk_refuses),
        WITH_WORLD(test_broken_messages),
        WITH_WORLD(test_a_peer_that_does_not_read),
    };

    return cmocka_run_group_tests_name("keeper", tests, NULL, NULL);
}
