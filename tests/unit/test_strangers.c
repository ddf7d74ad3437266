/* At a node's address there is another one, of this cluster or of another (client/README.md). */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine_parts.h"
#include "tests/support/client_fixture.h"

enum { PATIENCE_US = 20000000, STRANGER = 3 };

#define POLL_UNTIL(client, condition)                           \
    do {                                                        \
        uint64_t until_us = sherd_clock_now_us() + PATIENCE_US; \
                                                                \
        while (!(condition)) {                                  \
            assert_true(sherd_poll(client, 10) >= 0);           \
            assert_true(sherd_clock_now_us() < until_us);       \
        }                                                       \
    } while (0)

static struct sherd_peer *peer_of(const struct fixture *f, uint16_t node)
{
    return sherd_peers_of(&f->client->engine->peers, node);
}

/* It comes back as a life that the map does not know. */
static void restart_as(struct fixture *f, enum fake_mode mode)
{
    greet_all(f);
    f->client->engine->misplaced_us = UINT64_MAX; /* it looks when a test says so */
    f->cluster->modes[STRANGER] = FAKE_DOWN;
    POLL_UNTIL(f->client, peer_of(f, STRANGER)->state == SHERD_PEER_DOWN);
    f->cluster->modes[STRANGER] = (int)mode;
    POLL_UNTIL(f->client, peer_of(f, STRANGER)->state == SHERD_PEER_READY);
}

static void another_clusters_node_is_told_nothing_of_keys(void **state)
{
    const struct sherd_request forget = {.kind = SHERD_FORGET, .key = TEXT("k"), .shard_frame = -1};
    const struct sherd_request stats = {.kind = SHERD_STATS, .shard_frame = -1};
    struct fixture *f = *state;
    struct sherd_engine *e = f->client->engine;

    restart_as(f, FAKE_FOREIGN);
    assert_false(sherd_engine_is_reachable(e, STRANGER));
    assert_int_equal(sherd_engine_call(e, STRANGER, &forget, 1000, NULL, NULL), -ENOTCONN);
    assert_int_equal(sherd_engine_call(e, STRANGER, &stats, 1000, NULL, NULL), 0);
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    check_value(f, "k", TEXT("v"));
    assert_int_equal(f->cluster->requests[STRANGER], 0);
}

static void a_new_life_of_this_cluster_is_written_to(void **state)
{
    struct fixture *f = *state;

    restart_as(f, FAKE_GOOD);
    POLL_UNTIL(f->client, sherd_engine_is_reachable(f->client->engine, STRANGER));
    f->cluster->modes[0] = FAKE_DOWN; /* now it is needed */
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
}

/* Whether the connection is made anew when the engine looks next. */
static bool is_left(struct fixture *f)
{
    struct sherd_engine *e = f->client->engine;
    uint64_t session = peer_of(f, STRANGER)->session;

    e->misplaced_us = 0;
    assert_true(sherd_poll(f->client, 0) >= 0);
    POLL_UNTIL(f->client, peer_of(f, STRANGER)->state == SHERD_PEER_READY);
    return peer_of(f, STRANGER)->session != session;
}

static void another_clusters_node_is_left(void **state)
{
    struct fixture *f = *state;

    restart_as(f, FAKE_FOREIGN);
    POLL_UNTIL(f->client, peer_of(f, STRANGER)->cluster != 0);
    assert_true(is_left(f));
}

static void a_new_life_is_left_only_if_it_is_another_nodes(void **state)
{
    struct fixture *f = *state;

    restart_as(f, FAKE_GOOD);
    assert_false(is_left(f));
    f->client->engine->map->map->nodes[0].incarnation = peer_of(f, STRANGER)->incarnation;
    assert_true(is_left(f));
}

static struct sherd_engine *open_with_seeds(const struct fixture *f, size_t count, int self_node)
{
    const char *seeds[FAKE_NODES_MAX];
    const struct sherd_engine_config config = {
        .seeds = seeds, .seed_count = count, .self_node = self_node, .self_endpoint = "inproc://x"};
    struct sherd_engine *e = NULL;

    for (size_t i = 0; i < count; i++)
        seeds[i] = f->cluster->endpoints[i];
    assert_int_equal(sherd_engine_open(&config, &e), 0);
    return e;
}

static const struct election {
    const char *name;
    size_t seeds;
    enum fake_mode modes[FAKE_NODES_MAX];
    bool is_server, is_patient; /* the latter: no time runs out, however slow the machine */
    bool finds_ours;            /* else none */
} elections[] = {
    {"the quickest is outvoted",             3, {FAKE_FOREIGN, FAKE_SLOW, FAKE_SLOW}, false, true,  true },
    {"a tie decides nothing",                2, {FAKE_FOREIGN, FAKE_GOOD},            false, true,  false},
    {"a majority waits for nobody",          3, {FAKE_GOOD, FAKE_GOOD, FAKE_SILENT},  false, true,  true },
    {"seeds that refuse are not waited for", 2, {FAKE_GOOD, FAKE_DOWN},               false, true,  true },
    {"silent ones not for long",             2, {FAKE_GOOD, FAKE_SILENT},             false, false, true },
    {"a server does not go by a minority",
     3,                                         {FAKE_FOREIGN, FAKE_DOWN, FAKE_DOWN},
     true,                                                                                   false,
     false                                                                                               },
    {"... but by a majority",                3, {FAKE_FOREIGN, FAKE_GOOD, FAKE_GOOD}, true,  false, true },
};

static void elect(struct fixture *f, const struct election *row)
{
    enum { MAPS_IN_VAIN = 5 };
    uint64_t end_us = sherd_clock_now_us() + PATIENCE_US;
    struct sherd_engine *e;

    greet_all(f);
    for (uint16_t i = 0; i < row->seeds; i++) {
        f->cluster->modes[i] = (int)row->modes[i];
        if (row->modes[i] == FAKE_DOWN)
            POLL_UNTIL(f->client, peer_of(f, i)->state == SHERD_PEER_DOWN);
    }
    f->cluster->maps_shown = 0;
    e = open_with_seeds(f, row->seeds, row->is_server ? 5 : -1);
    if (row->is_patient) e->seeds_until_us = UINT64_MAX;
    while (!sherd_engine_map(e) && (row->finds_ours || f->cluster->maps_shown < MAPS_IN_VAIN)) {
        assert_true(sherd_engine_poll(e, 10) >= 0);
        assert_true(sherd_clock_now_us() < end_us);
    }
    assert_int_equal(sherd_engine_map(e) ? sherd_engine_map(e)->cluster : 0,
                     row->finds_ours ? FAKE_CLUSTER_ID : 0);
    sherd_engine_close(e);
}

static void the_first_map_is_that_of_most_seeds(void **state)
{
    (void)state;
    for (size_t i = 0; i < LEN(elections); i++) {
        void *fixture = NULL;

        print_message("%s\n", elections[i].name);
        set_up(&fixture);
        elect(fixture, &elections[i]);
        tear_down(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(another_clusters_node_is_told_nothing_of_keys),
        ON_CLUSTER(a_new_life_of_this_cluster_is_written_to),
        ON_CLUSTER(another_clusters_node_is_left),
        ON_CLUSTER(a_new_life_is_left_only_if_it_is_another_nodes),
        cmocka_unit_test(the_first_map_is_that_of_most_seeds),
    };

    return cmocka_run_group_tests_name("strangers", tests, NULL, NULL);
}
