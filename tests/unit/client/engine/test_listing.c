/* What the owner of a listing can tell it and learn from it, and where a scan goes on
 * (support/fake_cluster.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "client/engine/listing.h"
#include "coord/operation/watch_origin.h"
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
    const struct sherd_listing_options options = {.paced = true, .passes_behind = true};
    struct sherd_listing *l = NULL;

    write_keys(f, 100);
    assert_int_equal(sherd_listing_open(sherd_client_engine(f->client), &options, &l), 0);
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
        assert_true(sherd_engine_poll(sherd_client_engine(f->client), 10) >= 0);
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

/* Of the first key. */
static unsigned count_shards(struct fixture *f, bool with_all_shards)
{
    const struct sherd_listing_options options = {.with_shards = true,
                                                  .with_all_shards = with_all_shards};
    struct sherd_listing *l = NULL;
    struct sherd_listed listed;
    enum sherd_listing_state state;
    unsigned count = 0;

    assert_int_equal(sherd_listing_open(sherd_client_engine(f->client), &options, &l), 0);
    while ((state = sherd_listing_next(l, &listed)) == SHERD_LISTING_WAIT)
        assert_true(sherd_engine_poll(sherd_client_engine(f->client), 10) >= 0);
    assert_int_equal(state, SHERD_LISTING_KEY);
    for (unsigned slot = 0; slot < SHERD_SLOTS_MAX; slot++)
        count += listed.shards[slot].data != NULL;
    sherd_listing_close(l);
    return count;
}

static void k_voters_give_shards_or_all(void **state)
{
    write_keys(*state, 100);
    assert_int_equal(count_shards(*state, false), 4);
    assert_int_equal(count_shards(*state, true), 6);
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

    assert_int_equal(sherd_listing_open(sherd_client_engine(f->client), &options, &l), 0);
    while ((state = sherd_listing_next(l, &listed)) == SHERD_LISTING_WAIT ||
           state == SHERD_LISTING_KEY) { /* each page has a deadline */
        if (state == SHERD_LISTING_KEY) assert_int_equal(listed.answers.heard, slots);
        assert_true(sherd_engine_poll(sherd_client_engine(f->client), 10) >= 0);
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

/* Its disk may fail: then it stays so until it is vacated. */
static void a_node_that_is_behind_is_done_without(void **state)
{
    struct fixture *f = *state;
    struct sherd_listing *l = NULL;

    f->cluster->version = 2;
    l = open_listing(f);
    atomic_store(&f->cluster->modes[4], FAKE_BEHIND);
    assert_int_equal(take_page(f, l), 2);
    assert_int_equal(sherd_slots_count(sherd_listing_heard(l)), 5);
    sherd_listing_close(l);
    assert_int_equal(list_slots(f, 0x3f), SHERD_LISTING_STALE); /* for who needs them all */
}

/* The first `count` nodes are slow, for some seconds. */
static void make_slow(struct fixture *f, uint16_t count)
{
    struct sherd_peers *ps = sherd_engine_peers(sherd_client_engine(f->client));

    for (uint16_t node = 0; node < f->cluster->n; node++) {
        sherd_peers_of(ps, node)->slow = node < count;
        sherd_peers_of(ps, node)->peak_us = node < count ? SHERD_LATE_US : 0;
    }
}

/* What a listing says within `limit_ms`: the first nodes are `slow`, and the next `late` ones turn
 * out so after they were asked. */
static enum sherd_listing_state list_beside(struct fixture *f, uint16_t slow, uint16_t late,
                                            int limit_ms)
{
    const struct sherd_listing_options options = {
        .passes_late = true, .passes_slow = true, .timeout_ms = 60000};
    struct sherd_peers *ps = sherd_engine_peers(sherd_client_engine(f->client));
    struct sherd_listing *l = NULL;
    struct sherd_listed listed;
    enum sherd_listing_state state;

    greet_all(f);
    ps->tick_us = UINT64_MAX; /* nobody is judged */
    make_slow(f, slow);
    for (uint16_t node = slow; node < slow + late; node++)
        atomic_store(&f->cluster->modes[node], FAKE_SILENT);
    assert_int_equal(sherd_listing_open(sherd_client_engine(f->client), &options, &l), 0);
    assert_int_equal(sherd_listing_next(l, &listed), SHERD_LISTING_WAIT);
    for (uint16_t node = slow; node < slow + late; node++)
        sherd_peers_of(ps, node)->late = true;
    state = sherd_listing_next(l, &listed);
    for (int ms = 0; state == SHERD_LISTING_WAIT && ms < limit_ms; ms++) {
        assert_true(sherd_engine_poll(sherd_client_engine(f->client), 1) >= 0);
        state = sherd_listing_next(l, &listed);
    }
    sherd_listing_close(l);
    return state;
}

static void a_page_is_not_awaited_from_who_has_become_late(void **state)
{
    assert_int_equal(list_beside(*state, 0, 2, 10000), SHERD_LISTING_END);
}

static void unless_the_others_are_too_few(void **state)
{
    assert_int_equal(list_beside(*state, 0, 3, 10), SHERD_LISTING_WAIT);
}

static void nor_if_the_slow_can_be_asked_instead(void **state)
{
    assert_int_equal(list_beside(*state, 2, 1, 10), SHERD_LISTING_FAILED);
}

static unsigned asked_beside_slow(struct fixture *f, uint16_t count)
{
    const struct sherd_listing_options options = {.passes_late = true, .passes_slow = true};
    struct sherd_listing *l = NULL;
    unsigned asked;

    make_slow(f, count);
    assert_int_equal(sherd_listing_open(sherd_client_engine(f->client), &options, &l), 0);
    asked = sherd_listing_ask(l, 0);
    sherd_listing_close(l);
    return asked;
}

static void who_is_slow_is_asked_only_if_needed(void **state)
{
    greet_all(*state);
    assert_int_equal(asked_beside_slow(*state, 2), 4);
    assert_int_equal(asked_beside_slow(*state, 3), 6);
}

enum { FEW_KEYS = 20 };

/* Only three of the nodes that are not slow have shards. */
static void write_what_needs_the_slow(struct fixture *f)
{
    greet_all(f);
    atomic_store(&f->cluster->modes[5], FAKE_FULL);
    write_keys(f, FEW_KEYS);
    make_slow(f, 2);
}

static bool count_key(void *context, struct sherd_bytes key, uint64_t size)
{
    (void)key, (void)size;
    ++*(unsigned *)context;
    return true;
}

static void a_scan_asks_them_rather_than_look_keys_up(void **state)
{
    struct fixture *f = *state;
    enum sherd_outcome outcome;
    unsigned keys = 0;

    write_what_needs_the_slow(f);
    assert_int_equal(sherd_scan(f->client, TEXT(""), TEXT(""), count_key, &keys, &outcome), 0);
    assert_int_equal(outcome, SHERD_OK);
    assert_int_equal(keys, FEW_KEYS);
    assert_int_equal(f->cluster->noticed_reads, 0);
}

static void and_so_does_a_watch(void **state)
{
    static const uint8_t nothing[2][16 + SHERD_WATCH_ORIGIN_BYTES] = {
        {[8] = 1 },
        { 1, [8] = 1}
    }; /* from position 0 or 1 to 1 */
    struct fixture *f = *state;
    struct sherd_watch_event event = {.kind = SHERD_WATCH_SET};
    struct sherd_watch *w = NULL;
    enum sherd_outcome outcome;

    fake_cluster_set_changes(f->cluster, (struct sherd_bytes){nothing[0], sizeof(nothing[0])},
                             (struct sherd_bytes){nothing[1], sizeof(nothing[1])});
    write_what_needs_the_slow(f);
    assert_int_equal(sherd_watch_begin(f->client, TEXT(""), &w, &outcome), 0);
    for (int i = 0; i < 2000 && event.kind != SHERD_WATCH_READY; i++) {
        make_slow(f, 2);
        assert_true(sherd_watch_next(w, 10, &event) >= 0);
    }
    assert_int_equal(event.kind, SHERD_WATCH_READY);
    sherd_watch_end(w);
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
    map = (struct sherd_map *)(uintptr_t)sherd_engine_map(sherd_client_engine(f->client));
    for (uint16_t i = 0; i < map->partition_count; i++)
        for (unsigned slot = 0; slot < f->cluster->n; slot++)
            map->partitions[i].open[0].incarnation[slot]++;
    sherd_client_set_timeout_ms(f->client, 100);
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
    p = ((struct sherd_map *)(uintptr_t)sherd_engine_map(sherd_client_engine(f->client)))
            ->partitions;
    p->open[0] = p->open[1];
    p->open_count = 1;
    assert_int_equal(sherd_listing_next(l, &listed), SHERD_LISTING_STALE);
    sherd_listing_close(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(pages_are_asked_for_as_allowed),
        ON_CLUSTER(k_voters_give_shards_or_all),
        ON_CLUSTER(one_node_has_it_give_way_or_hurry),
        ON_CLUSTER(a_silent_node_has_it_give_way_no_more),
        ON_CLUSTER(slots_that_are_named_are_enough_and_all_needed),
        ON_CLUSTER(a_node_that_is_behind_is_done_without),
        ON_CLUSTER(a_page_is_not_awaited_from_who_has_become_late),
        ON_CLUSTER(unless_the_others_are_too_few),
        ON_CLUSTER(nor_if_the_slow_can_be_asked_instead),
        ON_CLUSTER(who_is_slow_is_asked_only_if_needed),
        ON_CLUSTER(a_scan_asks_them_rather_than_look_keys_up),
        ON_CLUSTER(and_so_does_a_watch),
        ON_CLUSTER(a_scan_that_found_nothing_goes_on_under_a_new_map),
        ON_CLUSTER(a_scan_passes_no_key_that_may_be_missing),
        ON_CLUSTER(pages_from_before_an_epoch_was_clean_are_stale),
    };

    return cmocka_run_group_tests_name("listing", tests, NULL, NULL);
}
