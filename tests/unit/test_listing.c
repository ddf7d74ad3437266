/* What the owner of a listing can tell it and learn from it, and where a scan goes on
 * (support/fake_cluster.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "client/engine_parts.h"
#include "client/listing.h"
#include "tests/support/client_fixture.h"

static void write_keys(struct fixture *f, int count)
{
    char key[16];

    for (int i = 0; i < count; i++) {
        snprintf(key, sizeof(key), "k%d", i);
        assert_int_equal(set(f, key, TEXT("value")), SHERD_OK);
    }
}

/* Of partition 0, which has several keys. */
static struct sherd_listing *open_listing(struct fixture *f)
{
    const struct sherd_listing_options options = {.paced = true};
    struct sherd_listing *l = NULL;

    write_keys(f, 100);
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

static enum sherd_listing_state list_slots(struct fixture *f, uint32_t slots)
{
    const struct sherd_listing_options options = {.slots = slots, .timeout_ms = 10000};
    struct sherd_listing *l = NULL;
    struct sherd_listed listed;
    enum sherd_listing_state state;

    assert_int_equal(sherd_listing_open(f->client->engine, &options, &l), 0);
    while ((state = sherd_listing_next(l, &listed)) == SHERD_LISTING_WAIT ||
           state == SHERD_LISTING_KEY) { /* each page has a deadline */
        if (state == SHERD_LISTING_KEY) assert_int_equal(listed.answers.heard, slots);
        assert_true(sherd_engine_poll(f->client->engine, 10) >= 0);
    }
    sherd_listing_close(l);
    return state;
}

static void slots_that_are_named_are_enough_and_all_needed(void **state)
{
    struct fixture *f = *state;

    write_keys(f, 100);
    assert_int_equal(list_slots(f, 0x0b), SHERD_LISTING_END);
    atomic_store(&f->cluster->modes[4], FAKE_DOWN);
    assert_int_equal(list_slots(f, 0x3f), SHERD_LISTING_FAILED);
}

/* What a listing says within `limit_ms` when `count` nodes turn out late after they were asked. */
static enum sherd_listing_state list_beside_late(struct fixture *f, uint16_t count, int limit_ms)
{
    const struct sherd_listing_options options = {.passes_by = true, .timeout_ms = 60000};
    struct sherd_peers *ps = &f->client->engine->peers;
    struct sherd_listing *l = NULL;
    struct sherd_listed listed;
    enum sherd_listing_state state;

    greet_all(f);
    ps->tick_us = UINT64_MAX; /* nobody is judged */
    for (uint16_t node = 0; node < count; node++)
        atomic_store(&f->cluster->modes[node], FAKE_SILENT);
    assert_int_equal(sherd_listing_open(f->client->engine, &options, &l), 0);
    assert_int_equal(sherd_listing_next(l, &listed), SHERD_LISTING_WAIT);
    for (uint16_t node = 0; node < count; node++)
        sherd_peers_of(ps, node)->late = true;
    state = sherd_listing_next(l, &listed);
    for (int ms = 0; state == SHERD_LISTING_WAIT && ms < limit_ms; ms++) {
        assert_true(sherd_engine_poll(f->client->engine, 1) >= 0);
        state = sherd_listing_next(l, &listed);
    }
    sherd_listing_close(l);
    return state;
}

static void a_page_is_not_awaited_from_who_has_become_late(void **state)
{
    assert_int_equal(list_beside_late(*state, 2, 10000), SHERD_LISTING_END);
}

static void unless_the_others_are_too_few(void **state)
{
    assert_int_equal(list_beside_late(*state, 3, 10), SHERD_LISTING_WAIT);
}

/* How many nodes are asked for a first page when the first `count` are slow. */
static unsigned asked_beside_slow(struct fixture *f, uint16_t count, uint8_t what)
{
    const struct sherd_listing_options options = {.what = what, .passes_by = true};
    struct sherd_listing *l = NULL;
    unsigned asked;

    for (uint16_t node = 0; node < f->cluster->n; node++)
        sherd_peers_of(&f->client->engine->peers, node)->slow = node < count;
    assert_int_equal(sherd_listing_open(f->client->engine, &options, &l), 0);
    asked = sherd_listing_ask(l, 0);
    sherd_listing_close(l);
    return asked;
}

static void who_is_slow_is_asked_only_if_needed(void **state)
{
    greet_all(*state);
    assert_int_equal(asked_beside_slow(*state, 2, SHERD_LIST_KEYS), 4);
    assert_int_equal(asked_beside_slow(*state, 3, SHERD_LIST_KEYS), 6);
    assert_int_equal(asked_beside_slow(*state, 2, SHERD_LIST_LOCKED), 6);
}

/* Else a long way without a key would also count as time in which nothing moved. */
static void a_scan_that_found_nothing_goes_on_under_a_new_map(void **state)
{
    enum { KEYS = 300, PAGES_BEFORE = 30 }; /* fewer than a partition has keys */
    struct fixture *f = *state;
    unsigned undisturbed, before = PAGES_BEFORE * f->cluster->n;

    write_keys(f, KEYS);
    f->cluster->keys_of_page = 1;
    scan_for_nothing(f, "none", SHERD_OK);
    undisturbed = f->cluster->lists;
    f->cluster->new_map_at_list = undisturbed + before;
    scan_for_nothing(f, "none", SHERD_OK);
    assert_in_range(f->cluster->lists - undisturbed, undisturbed + 1, undisturbed + before - 1);
}

/* All who answer are new since an epoch that is still open: what it had, they may not know. */
static void a_scan_passes_no_key_that_may_be_missing(void **state)
{
    struct fixture *f = *state;
    struct sherd_map *map = NULL;

    f->cluster->version = 2;
    write_keys(f, 20);
    map = (struct sherd_map *)(uintptr_t)sherd_engine_map(f->client->engine);
    for (uint16_t i = 0; i < map->partition_count; i++)
        for (unsigned slot = 0; slot < f->cluster->n; slot++)
            map->partitions[i].open[0].incarnation[slot]++;
    f->client->timeout_ms = 100;
    scan_for_nothing(f, "", SHERD_NO_QUORUM);
}

/* What they show as undecided would be passed over, though a scan has committed it since. */
static void pages_from_before_an_epoch_was_clean_are_stale(void **state)
{
    struct fixture *f = *state;
    struct sherd_partition *p = NULL;
    struct sherd_listing *l = NULL;
    struct sherd_listed listed;

    f->cluster->version = 2;
    l = open_listing(f);
    take_page(f, l);
    p = ((struct sherd_map *)(uintptr_t)sherd_engine_map(f->client->engine))->partitions;
    p->open[0] = p->open[1];
    p->open_count = 1;
    assert_int_equal(sherd_listing_next(l, &listed), SHERD_LISTING_STALE);
    sherd_listing_close(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(pages_are_asked_for_as_allowed),
        ON_CLUSTER(one_node_has_it_give_way_or_hurry),
        ON_CLUSTER(a_silent_node_has_it_give_way_no_more),
        ON_CLUSTER(slots_that_are_named_are_enough_and_all_needed),
        ON_CLUSTER(a_page_is_not_awaited_from_who_has_become_late),
        ON_CLUSTER(unless_the_others_are_too_few),
        ON_CLUSTER(who_is_slow_is_asked_only_if_needed),
        ON_CLUSTER(a_scan_that_found_nothing_goes_on_under_a_new_map),
        ON_CLUSTER(a_scan_passes_no_key_that_may_be_missing),
        ON_CLUSTER(pages_from_before_an_epoch_was_clean_are_stale),
    };

    return cmocka_run_group_tests_name("listing", tests, NULL, NULL);
}
