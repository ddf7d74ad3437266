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

#define POLL_UNTIL(client, condition)                         \
    do {                                                      \
        uint64_t end_us = sherd_clock_now_us() + PATIENCE_US; \
                                                              \
        while (!(condition)) {                                \
            assert_true(sherd_poll(client, 10) >= 0);         \
            assert_true(sherd_clock_now_us() < end_us);       \
        }                                                     \
    } while (0)

static struct sherd_peer *peer_of(const struct fixture *f, uint16_t node)
{
    return sherd_peers_of(&f->client->engine->peers, node);
}

/* It comes back as a life that the map does not know. */
static void restart_as(struct fixture *f, enum fake_mode mode)
{
    greet_all(f);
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
    POLL_UNTIL(f->client, peer_of(f, STRANGER)->is_ours);
    f->cluster->modes[0] = FAKE_DOWN; /* now it is needed */
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(another_clusters_node_is_told_nothing_of_keys),
        ON_CLUSTER(a_new_life_of_this_cluster_is_written_to),
    };

    return cmocka_run_group_tests_name("strangers", tests, NULL, NULL);
}
