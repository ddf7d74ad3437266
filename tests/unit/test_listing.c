/* What the owner of a listing can tell it, and learn from it (support/fake_cluster.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "client/listing.h"
#include "tests/support/client_fixture.h"

/* Of partition 0, which has several keys. */
static struct sherd_listing *open_listing(struct fixture *f)
{
    const struct sherd_listing_options options = {.paced = true};
    struct sherd_listing *l = NULL;
    char key[16];

    for (int i = 0; i < 100; i++) {
        snprintf(key, sizeof(key), "k%d", i);
        assert_int_equal(set(f, key, TEXT("value")), SHERD_OK);
    }
    assert_int_equal(sherd_listing_open(f->client->engine, &options, &l), 0);
    return l;
}

/* Asks for one page of two records from each node, and for no more. How many keys it hands out. */
static unsigned take_page(struct fixture *f, struct sherd_listing *l)
{
    struct sherd_listed listed;
    enum sherd_listing_state state;
    unsigned keys = 0;

    assert_int_equal(sherd_listing_next(l, &listed), SHERD_LISTING_HELD);
    assert_int_equal(sherd_listing_ask(l, 2), 6);
    while ((state = sherd_listing_next(l, &listed)) != SHERD_LISTING_HELD) {
        assert_true(state == SHERD_LISTING_KEY || state == SHERD_LISTING_WAIT);
        keys += state == SHERD_LISTING_KEY;
        assert_true(sherd_engine_poll(f->client->engine, 10) >= 0);
    }
    return keys;
}

static void pages_are_asked_for_as_allowed(void **state)
{
    struct sherd_listing *l = open_listing(*state);

    assert_int_equal(take_page(*state, l), 2);
    assert_int_equal(take_page(*state, l), 2);
    sherd_listing_close(l);
}

static void one_node_has_it_give_way_or_hurry(void **state)
{
    struct fixture *f = *state;
    struct sherd_listing *l = open_listing(f);

    take_page(f, l);
    assert_false(sherd_listing_should_give_way(l));
    atomic_store(&f->cluster->modes[4], FAKE_BUSY);
    take_page(f, l);
    assert_true(sherd_listing_should_give_way(l));
    atomic_store(&f->cluster->modes[1], FAKE_HURRIED);
    take_page(f, l);
    assert_false(sherd_listing_should_give_way(l));
    sherd_listing_close(l);
}

static void a_silent_node_has_it_give_way_no_more(void **state)
{
    struct fixture *f = *state;
    struct sherd_listing *l = open_listing(f);

    atomic_store(&f->cluster->modes[4], FAKE_BUSY);
    take_page(f, l);
    atomic_store(&f->cluster->modes[4], FAKE_SILENT);
    take_page(f, l);
    assert_false(sherd_listing_should_give_way(l));
    sherd_listing_close(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(pages_are_asked_for_as_allowed),
        ON_CLUSTER(one_node_has_it_give_way_or_hurry),
        ON_CLUSTER(a_silent_node_has_it_give_way_no_more),
    };

    return cmocka_run_group_tests_name("listing", tests, NULL, NULL);
}
