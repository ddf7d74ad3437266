/* The engine finds the keeper through the nodes. The nodes of a second fake cluster stand in for
 * keepers: they answer, fall silent and go down. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"

enum { NODES = 6 };

static struct sherd_engine *engine_of(const struct fixture *f)
{
    return sherd_client_engine(f->client);
}

static void name_keeper(struct fixture *f, const char *endpoint)
{
    for (size_t i = 0; i < NODES; i++)
        f->cluster->keepers[i] = endpoint;
}

static void guess(struct fixture *f, const char *endpoint)
{
    struct sherd_connector *connector = sherd_engine_connector(engine_of(f));

    memcpy(connector->keeper, endpoint, strlen(endpoint) + 1);
}

static enum sherd_outcome ask_keeper(struct fixture *f, uint32_t timeout_ms)
{
    enum sherd_outcome outcome = SHERD_OK;
    char *json = NULL;

    sherd_client_set_timeout_ms(f->client, timeout_ms);
    assert_int_equal(sherd_node_stats(f->client, SHERD_KEEPER, &outcome, &json), 0);
    free(json);
    return outcome;
}

static void expect_keeper(struct fixture *f, const char *endpoint)
{
    assert_int_equal(ask_keeper(f, 20000), SHERD_OK);
    assert_string_equal(sherd_engine_peers(engine_of(f))->keeper->endpoint, endpoint);
}

static struct fake_cluster *keepers;

static void take_down(struct fixture *f, unsigned keeper)
{
    keepers->modes[keeper] = FAKE_DOWN;
    POLL_UNTIL(engine_of(f), sherd_engine_peers(engine_of(f))->keeper->state == SHERD_PEER_DOWN);
}

static void one_node_that_knows_is_enough(void **state)
{
    struct fixture *f = *state;

    greet_all(f);
    f->cluster->modes[0] = FAKE_SILENT;
    f->cluster->keepers[NODES - 1] = keepers->endpoints[0];
    expect_keeper(f, keepers->endpoints[0]);
}

static void a_request_follows_a_silent_keeper_to_its_successor(void **state)
{
    struct fixture *f = *state;

    guess(f, keepers->endpoints[1]);
    expect_keeper(f, keepers->endpoints[1]);
    keepers->modes[1] = FAKE_SILENT;
    name_keeper(f, keepers->endpoints[0]);
    expect_keeper(f, keepers->endpoints[0]);
}

static void a_dead_keeper_is_left(void **state)
{
    struct fixture *f = *state;

    name_keeper(f, keepers->endpoints[2]);
    expect_keeper(f, keepers->endpoints[2]);
    take_down(f, 2);
    assert_int_equal(ask_keeper(f, 200), SHERD_NO_QUORUM);
    name_keeper(f, keepers->endpoints[0]);
    expect_keeper(f, keepers->endpoints[0]);
}

/* As when the keeper's own file says 127.0.0.1, and the other machines' files its real address. */
static void the_guess_is_tried_again_if_the_named_keeper_is_out_of_reach(void **state)
{
    struct fixture *f = *state;

    name_keeper(f, keepers->endpoints[3]);
    expect_keeper(f, keepers->endpoints[3]);
    take_down(f, 3);
    guess(f, keepers->endpoints[0]);
    expect_keeper(f, keepers->endpoints[0]);
}

static void a_node_of_another_cluster_is_not_asked(void **state)
{
    struct fixture *f = *state;
    struct sherd_peers *peers = sherd_engine_peers(engine_of(f));

    greet_all(f);
    f->cluster->modes[0] = FAKE_DOWN;
    POLL_UNTIL(engine_of(f), sherd_peers_of(peers, 0)->state == SHERD_PEER_DOWN);
    f->cluster->keepers[0] = keepers->endpoints[0];
    f->cluster->modes[0] = FAKE_FOREIGN;
    POLL_UNTIL(engine_of(f), sherd_peers_of(peers, 0)->state == SHERD_PEER_READY);
    while (f->cluster->keeper_questions < 2 * NODES)
        assert_int_equal(ask_keeper(f, 300), SHERD_NO_QUORUM);
    assert_null(peers->keeper);
}

static void a_wrong_endpoint_does_no_harm(void **state)
{
    static char too_long[2 * SHERD_ENDPOINT_BYTES_MAX];
    struct fixture *f = *state;

    memset(too_long, 'x', sizeof(too_long) - 1);
    f->cluster->keepers[0] = too_long;
    f->cluster->keepers[1] = "no endpoint";
    f->cluster->keepers[2] = f->cluster->endpoints[3];
    greet_all(f);
    while (f->cluster->keeper_questions <= NODES)
        assert_int_equal(ask_keeper(f, 300), SHERD_NO_QUORUM);
    assert_null(sherd_engine_peers(engine_of(f))->keeper);
    assert_non_null(sherd_peers_of(sherd_engine_peers(engine_of(f)), 3));
}

static void nobody_is_asked_unless_the_keeper_is_needed(void **state)
{
    struct fixture *f = *state;

    greet_all(f);
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    assert_int_equal(f->cluster->keeper_questions, 0);
}

static int start_keepers(void **state)
{
    (void)state;
    keepers = fake_cluster_new(2, 2);
    return keepers ? 0 : -1;
}

static int stop_keepers(void **state)
{
    (void)state;
    fake_cluster_free(keepers);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(one_node_that_knows_is_enough),
        ON_CLUSTER(a_request_follows_a_silent_keeper_to_its_successor),
        ON_CLUSTER(a_dead_keeper_is_left),
        ON_CLUSTER(the_guess_is_tried_again_if_the_named_keeper_is_out_of_reach),
        ON_CLUSTER(a_node_of_another_cluster_is_not_asked),
        ON_CLUSTER(a_wrong_endpoint_does_no_harm),
        ON_CLUSTER(nobody_is_asked_unless_the_keeper_is_needed),
    };

    return cmocka_run_group_tests_name("keeper_search", tests, start_keepers, stop_keepers);
}
