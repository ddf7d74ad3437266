/* Another node, of this cluster or of another, is at an address (docs/client-internals.md). */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"

enum { PATIENCE_US = 20000000, STRANGER = 3, CLAIMED = 77 };

static struct sherd_peer *peer_of(const struct fixture *f, uint16_t node)
{
    return sherd_peers_of(sherd_engine_peers(sherd_client_engine(f->client)), node);
}

/* It comes back as a life that the map does not know. */
static void restart_as(struct fixture *f, enum fake_mode mode)
{
    greet_all(f);
    sherd_engine_identity(sherd_client_engine(f->client))->check_us =
        UINT64_MAX; /* it looks when a test says so */
    f->cluster->modes[STRANGER] = FAKE_DOWN;
    POLL_UNTIL(sherd_client_engine(f->client), peer_of(f, STRANGER)->state == SHERD_PEER_DOWN);
    f->cluster->modes[STRANGER] = (int)mode;
    POLL_UNTIL(sherd_client_engine(f->client), peer_of(f, STRANGER)->state == SHERD_PEER_READY);
}

static void another_clusters_node_is_told_nothing_of_keys(void **state)
{
    const struct sherd_request forget = {.kind = SHERD_FORGET, .key = TEXT("k"), .shard_frame = -1};
    const struct sherd_request stats = {.kind = SHERD_STATS, .shard_frame = -1};
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);

    restart_as(f, FAKE_FOREIGN);
    assert_false(sherd_engine_is_reachable(e, STRANGER));
    assert_int_equal(sherd_engine_call(e, STRANGER, &forget, 1000, NULL, NULL), -ENOTCONN);
    assert_int_equal(sherd_engine_call(e, STRANGER, &stats, 1000, NULL, NULL), 0);
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    POLL_UNTIL(sherd_client_engine(f->client), peer_of(f, STRANGER)->cluster != 0);
    assert_false(sherd_engine_is_reachable(e, STRANGER)); /* nor when it has shown its map */
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    check_value(f, "k", TEXT("v"));
    assert_int_equal(f->cluster->requests[STRANGER], 0);
}

static void a_new_life_of_this_cluster_is_written_to(void **state)
{
    struct fixture *f = *state;

    restart_as(f, FAKE_GOOD);
    POLL_UNTIL(sherd_client_engine(f->client),
               sherd_engine_is_reachable(sherd_client_engine(f->client), STRANGER));
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    POLL_UNTIL(sherd_client_engine(f->client), f->cluster->requests[STRANGER] > 0);
}

/* Nothing is sent to it meanwhile that would make anybody ask. */
static void a_stranger_that_had_no_map_is_asked_again(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);

    restart_as(f, FAKE_GOOD);
    POLL_UNTIL(sherd_client_engine(f->client), sherd_engine_is_reachable(e, STRANGER));
    peer_of(f, STRANGER)->cluster = 0;
    sherd_engine_identity(e)->check_us = 0;
    POLL_UNTIL(sherd_client_engine(f->client), sherd_engine_is_reachable(e, STRANGER));
}

/* Whether the connection is made anew when the engine looks next. */
static bool is_left(struct fixture *f)
{
    struct sherd_engine *e = sherd_client_engine(f->client);
    uint64_t session = peer_of(f, STRANGER)->session;

    sherd_engine_identity(e)->check_us = 0;
    assert_true(sherd_poll(f->client, 0) >= 0);
    POLL_UNTIL(sherd_client_engine(f->client), peer_of(f, STRANGER)->state == SHERD_PEER_READY);
    return peer_of(f, STRANGER)->session != session;
}

static void another_clusters_node_is_left(void **state)
{
    struct fixture *f = *state;

    restart_as(f, FAKE_FOREIGN);
    POLL_UNTIL(sherd_client_engine(f->client), peer_of(f, STRANGER)->cluster != 0);
    assert_true(is_left(f));
}

static void a_new_life_is_left_only_if_it_is_another_nodes(void **state)
{
    struct fixture *f = *state;

    restart_as(f, FAKE_GOOD);
    POLL_UNTIL(sherd_client_engine(f->client), peer_of(f, STRANGER)->cluster != 0);
    assert_false(is_left(f));
    sherd_engine_current_map(sherd_client_engine(f->client))->ref->map->nodes[0].incarnation =
        peer_of(f, STRANGER)->incarnation;
    assert_true(is_left(f));
}

static bool look_for(struct fixture *f, uint64_t life)
{
    return sherd_engine_life_at(sherd_client_engine(f->client), f->cluster->endpoints[STRANGER],
                                life) == life;
}

static void a_claim_does_not_cost_the_connection_to_the_right_node(void **state)
{
    struct fixture *f = *state;

    greet_all(f);
    assert_true(look_for(f, peer_of(f, STRANGER)->incarnation));
    assert_false(look_for(f, CLAIMED));
    assert_false(is_left(f));
}

/* It has shown no other cluster's map, and the map knows it as no other node. */
static void an_unknown_life_is_left_if_another_is_sought(void **state)
{
    struct fixture *f = *state;

    restart_as(f, FAKE_GOOD);
    assert_false(look_for(f, CLAIMED));
    assert_true(is_left(f));
    assert_false(is_left(f));
}

/* Its process may be frozen, and keep the connection, while the name leads to the new one. */
static void a_life_that_was_replaced_is_left(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);

    greet_all(f);
    sherd_engine_identity(e)->check_us = UINT64_MAX;
    for (unsigned version = 2; version <= 3; version++) {
        for (unsigned i = 0; i < f->cluster->n; i++) /* else it would be known as another node */
            f->cluster->replaced[i]++;
        f->cluster->version = version;
        POLL_UNTIL(e, (sherd_engine_refresh(e), sherd_engine_map(e)->version == version));
    }
    assert_true(is_left(f));
}

static void a_silent_node_is_left_if_another_life_is_sought(void **state)
{
    struct fixture *f = *state;
    uint64_t session;

    greet_all(f);
    session = peer_of(f, STRANGER)->session;
    f->cluster->modes[STRANGER] = FAKE_SILENT;
    POLL_UNTIL(sherd_client_engine(f->client),
               !look_for(f, CLAIMED) && peer_of(f, STRANGER)->session != session);
}

static void a_life_that_is_sought_ends_the_pause_once(void **state)
{
    struct fixture *f = *state;
    struct sherd_link *d;

    greet_all(f);
    d = peer_of(f, STRANGER)->link;
    for (int i = 0; i < 2; i++) {
        d->paused_until_us = UINT64_MAX;
        assert_false(look_for(f, CLAIMED));
        assert_int_equal(d->paused_until_us, i == 0 ? 0 : UINT64_MAX);
    }
}

/* The first nodes, each as its letter says. */
static struct sherd_engine *open_with_seeds(struct fixture *f, const char *letters, int self_node)
{
    static const enum fake_mode modes[] = {['g'] = FAKE_GOOD,
                                           ['f'] = FAKE_FOREIGN,
                                           ['s'] = FAKE_SLOW,
                                           ['q'] = FAKE_SILENT,
                                           ['d'] = FAKE_DOWN};
    const char *seeds[FAKE_NODES_MAX];
    const struct sherd_engine_config config = {.seeds = seeds,
                                               .seed_count = strlen(letters),
                                               .self_node = self_node,
                                               .self_endpoint = "inproc://x"};
    struct sherd_engine *e = NULL;

    greet_all(f);
    for (uint16_t i = 0; i < config.seed_count; i++) {
        seeds[i] = f->cluster->endpoints[i];
        f->cluster->modes[i] = (int)modes[(unsigned char)letters[i]];
        if (letters[i] == 'd')
            POLL_UNTIL(sherd_client_engine(f->client), peer_of(f, i)->state == SHERD_PEER_DOWN);
    }
    assert_int_equal(sherd_engine_open(&config, &e), 0);
    return e;
}

enum chooser { CLIENT, PATIENT_CLIENT /* whose time never runs out */, SERVER };
enum finding { NO_MAP, OUR_MAP };

static struct election {
    const char *name;
    enum chooser who;
    enum finding finds;
    const char *seeds; /* good, foreign, slow, quiet, down */
} elections[] = {
    {"the quickest is outvoted",             PATIENT_CLIENT, OUR_MAP, "fss"},
    {"a tie decides nothing",                PATIENT_CLIENT, NO_MAP,  "fg" },
    {"a majority waits for nobody",          PATIENT_CLIENT, OUR_MAP, "ggq"},
    {"seeds that refuse are not waited for", PATIENT_CLIENT, OUR_MAP, "gd" },
    {"silent ones not for long",             CLIENT,         OUR_MAP, "gq" },
    {"a server does not go by a minority",   SERVER,         NO_MAP,  "fdd"},
    {"... nor by its only peer",             SERVER,         NO_MAP,  "f"  },
    {"... but by a majority",                SERVER,         OUR_MAP, "fgg"},
};

/* Until it has a map, or has been shown several in vain. Returns the map's cluster, or 0. */
static uint64_t elect(struct fixture *f, struct sherd_engine *e, enum finding expected)
{
    enum { MAPS_IN_VAIN = 5 };
    uint64_t end_us = sherd_clock_now_us() + PATIENCE_US;

    f->cluster->maps_shown = 0;
    while (!sherd_engine_map(e) && (expected == OUR_MAP || f->cluster->maps_shown < MAPS_IN_VAIN)) {
        assert_true(sherd_engine_poll(e, 10) >= 0);
        assert_true(sherd_clock_now_us() < end_us);
    }
    return sherd_engine_map(e) ? sherd_engine_map(e)->cluster : 0;
}

static void the_first_map_is_that_of_most_seeds(void **state)
{
    const struct election *row = *state;
    struct sherd_engine *e;
    struct fixture *f;
    uint64_t found;

    set_up(state);
    f = *state;
    e = open_with_seeds(f, row->seeds, row->who == SERVER ? 5 : -1);
    if (row->who == PATIENT_CLIENT)
        sherd_engine_seeds(e)->until_us = sherd_engine_identity(e)->check_us = UINT64_MAX;
    found = elect(f, e, row->finds);
    sherd_engine_close(e);
    tear_down(state);
    assert_int_equal(found, row->finds == OUR_MAP ? FAKE_CLUSTER_ID : 0);
}

static void a_seed_that_is_gone_has_no_vote(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = open_with_seeds(f, "fg", -1);

    sherd_engine_seeds(e)->until_us = sherd_engine_identity(e)->check_us = UINT64_MAX;
    assert_int_equal(elect(f, e, NO_MAP), 0);
    f->cluster->modes[0] = FAKE_DOWN;
    assert_int_equal(elect(f, e, OUR_MAP), FAKE_CLUSTER_ID);
    sherd_engine_close(e);
}

/* As when its name leads to another node by now. */
static void a_tie_is_voted_on_anew(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = open_with_seeds(f, "fg", -1);
    uint64_t session;

    sherd_engine_seeds(e)->until_us = sherd_engine_identity(e)->check_us = UINT64_MAX;
    POLL_UNTIL(e, sherd_engine_peers(e)->list[0]->cluster != 0 &&
                      sherd_engine_peers(e)->list[1]->cluster != 0);
    session = sherd_engine_peers(e)->list[0]->session;
    sherd_engine_identity(e)->check_us = 0;
    assert_true(sherd_engine_poll(e, 0) >= 0);
    assert_int_not_equal(sherd_engine_peers(e)->list[0]->session, session);
    assert_int_not_equal(sherd_engine_peers(e)->list[0]->vote,
                         0); /* or the quicker one might win */
    assert_int_equal(elect(f, e, NO_MAP), 0);
    f->cluster->modes[0] = FAKE_GOOD;
    assert_int_equal(elect(f, e, OUR_MAP), FAKE_CLUSTER_ID);
    sherd_engine_close(e);
}

/* Nor does it depend on the turn's asking of one seed after the other, which is kept from that. */
static void a_silent_seed_takes_half_of_the_time_at_most(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = open_with_seeds(f, "gq", -1);
    struct sherd_op op = {.kind = SHERD_OP_LOOK, .key = TEXT("k"), .timeout_ms = 3000};
    uint64_t end_us = sherd_clock_now_us() + op.timeout_ms * UINT64_C(1000);

    sherd_engine_seeds(e)->until_us = UINT64_MAX;
    assert_int_equal(sherd_engine_submit(e, &op), 0);
    while (!sherd_engine_map(e)) {
        sherd_engine_current_map(e)->asked_us = sherd_engine_peers(e)->now_us - SHERD_MAP_AGAIN_US;
        assert_true(sherd_engine_poll(e, 10) >= 0);
        assert_true(sherd_clock_now_us() < end_us);
    }
    assert_true(sherd_engine_peers(e)->list[1]->tried);
    sherd_engine_close(e);
}

/* The true seeds refuse at first, and are back when the stranger is. */
static void seeds_that_were_away_are_tried_again(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = open_with_seeds(f, "ddd", -1);

    sherd_engine_seeds(e)->until_us = UINT64_MAX;
    sherd_engine_peers(e)->list[1]->link->paused_until_us =
        sherd_engine_peers(e)->list[2]->link->paused_until_us = UINT64_MAX;
    for (uint16_t i = 1; i < 3; i++) {
        POLL_UNTIL(e, sherd_engine_peers(e)->list[i]->tried);
        f->cluster->modes[i] = FAKE_GOOD;
    }
    POLL_UNTIL(sherd_client_engine(f->client), peer_of(f, 1)->state == SHERD_PEER_READY &&
                                                   peer_of(f, 2)->state == SHERD_PEER_READY);
    f->cluster->modes[0] = FAKE_FOREIGN;
    assert_int_equal(elect(f, e, OUR_MAP), FAKE_CLUSTER_ID);
    sherd_engine_close(e);
}

/* A node stands in for it. */
static void a_doubted_keeper_is_left(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = open_with_seeds(f, "", -1);
    uint64_t session = 0;

    assert_int_equal(
        sherd_peers_connect(sherd_engine_peers(e), f->cluster->endpoints[0], SHERD_KEEPER), 0);
    for (int connections = 0; connections < 2; connections++) {
        POLL_UNTIL(e, sherd_engine_peers(e)->keeper->state == SHERD_PEER_READY &&
                          sherd_engine_peers(e)->keeper->session != session);
        assert_false(sherd_engine_identity(e)->doubts_keeper);
        session = sherd_engine_peers(e)->keeper->session;
        sherd_engine_identity(e)->check_us = 0;
        sherd_engine_doubt_keeper(e, true);
    }
    sherd_engine_close(e);
}

/* The others may need polls to be greeted. */
static void a_pause_does_not_end_the_vote(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = open_with_seeds(f, "qq", -1);

    sherd_seeds_note_cluster(sherd_engine_seeds(e), sherd_engine_peers(e)->list[0],
                             FAKE_CLUSTER_ID);
    sherd_engine_peers(e)->now_us += 10 * SHERD_GREET_US;
    assert_false(sherd_seeds_agree(sherd_engine_seeds(e), sherd_engine_peers(e)->list[0], true));
    sherd_engine_peers(e)->polled_us += SHERD_GREET_US;
    assert_true(sherd_seeds_agree(sherd_engine_seeds(e), sherd_engine_peers(e)->list[0], true));
    sherd_engine_close(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(another_clusters_node_is_told_nothing_of_keys),
        ON_CLUSTER(a_new_life_of_this_cluster_is_written_to),
        ON_CLUSTER(a_stranger_that_had_no_map_is_asked_again),
        ON_CLUSTER(another_clusters_node_is_left),
        ON_CLUSTER(a_new_life_is_left_only_if_it_is_another_nodes),
        ON_CLUSTER(a_claim_does_not_cost_the_connection_to_the_right_node),
        ON_CLUSTER(an_unknown_life_is_left_if_another_is_sought),
        ON_CLUSTER(a_life_that_was_replaced_is_left),
        ON_CLUSTER(a_silent_node_is_left_if_another_life_is_sought),
        ON_CLUSTER(a_life_that_is_sought_ends_the_pause_once),
        ON_CLUSTER(a_seed_that_is_gone_has_no_vote),
        ON_CLUSTER(a_doubted_keeper_is_left),
        ON_CLUSTER(seeds_that_were_away_are_tried_again),
        ON_CLUSTER(a_pause_does_not_end_the_vote),
        ON_CLUSTER(a_tie_is_voted_on_anew),
        ON_CLUSTER(a_silent_seed_takes_half_of_the_time_at_most),
    };
    struct CMUnitTest rows[LEN(elections)];

    for (size_t i = 0; i < LEN(elections); i++)
        rows[i] = (struct CMUnitTest){.name = elections[i].name,
                                      .test_func = the_first_map_is_that_of_most_seeds,
                                      .initial_state = &elections[i]};
    return cmocka_run_group_tests_name("strangers", tests, NULL, NULL) +
           cmocka_run_group_tests_name("seeds", rows, NULL, NULL);
}
