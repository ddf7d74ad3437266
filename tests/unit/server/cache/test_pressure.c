/* What a cache lets go when it is full, and what comes back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include <sherd/ecc.h>

#include "coord/operation/large/chunk.h"
#include "tests/unit/server/service/upkeep.h"

/* A value of a cache whose parity may go; this node holds `slot`, and may have little room. Returns
 * whether its shard stays when it is to go. */
static bool keeps_shard(uint8_t slot, bool pressed)
{
    struct sherd_request r = request_of(SHERD_SHED, 0);

    s->node.partitions.namespaces.list[0].kind = SHERD_CACHE;
    s->node.partitions.namespaces.list[0].shed_parity = 1;
    s->node.states[0].slot = slot;
    s->node.parity.is_pressed = pressed;
    for (unsigned kind = SHERD_PREPARE; kind <= SHERD_COMMIT;
         kind += SHERD_COMMIT - SHERD_PREPARE) {
        struct sherd_request first = request_of((enum sherd_message_kind)kind, 0);
        first.slot = slot;
        serve(first);
    }
    r.slot = slot;
    serve(r);
    return held().entries[0].has_shard;
}

static void only_parity_goes_and_only_without_room(void **state)
{
    (void)state;
    assert_true(keeps_shard(1, true));
    tear_down(state);
    set_up(state);
    assert_true(keeps_shard(2, false));
    tear_down(state);
    set_up(state);
    assert_false(keeps_shard(2, true));
}

static void parity_is_missed_with_room_again(void **state)
{
    struct sherd_store_key key = {
        0, sherd_hash_key(CLUSTER, "k", 1), {"k", 1}
    };
    struct sherd_record record;

    (void)state;
    assert_false(keeps_shard(2, true));
    assert_int_equal(sherd_records_load(&s->node.records, &key, false, &record), 0);
    assert_true(record.entries[0].shed);
    sherd_scan_step(&s->scan);
    assert_int_equal(s->node.queues.repair.count, 0);
    s->node.parity.is_pressed = false;
    for (size_t votes = 0; votes < 2; votes++) { /* a learner's room is for what is yet to come */
        s->node.states[0].voter = votes;
        s->node.clock.now_ms += MINUTE_MS;
        sherd_scan_step(&s->scan);
        assert_int_equal(s->node.queues.repair.count, votes);
    }
    assert_int_equal(sherd_records_load(&s->node.records, &key, false, &record), 0);
    assert_false(record.entries[0].shed);
}

/* Deletes as many keys as were chosen, the oldest first: the queue has only their hashes. Returns
 * how many. */
static unsigned delete_oldest(unsigned *next)
{
    struct sherd_queue_item item;
    unsigned count = 0;

    while (sherd_queue_pop_due(&s->node.queues.victims, UINT64_MAX, &item)) {
        change_small((*next)++, 0);
        count++;
    }
    return count;
}

static void room_is_made_for_more_than_is_kept_free(void **state)
{
    static const uint8_t shard[256 << 10];
    struct sherd_request r = request_of(SHERD_PREPARE, 0);

    (void)state;
    lead_a_cache();
    s->node.stores.main->ops->limit(s->node.stores.main, 4 * sizeof(shard), 0);
    for (unsigned i = 0; used_percent() < 80; i++)
        change_small(i, 1000);
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(s->node.queues.victims.count, 0);
    r.slot = 0;
    r.shard = (struct sherd_bytes){shard, sizeof(shard)};
    serve(r);
    assert_int_equal(s->node.counters.full, 1);
    sherd_eviction_relieve(&s->eviction);
    assert_true(s->node.queues.victims.count > 100);
}

static void the_entry_of_a_large_value_goes_like_a_value(void **state)
{
    struct sherd_request r = request_of(SHERD_PREPARE, 2000);

    (void)state;
    lead_a_cache();
    r.slot = 0;
    r.meta = (struct sherd_meta){.flags = SHERD_META_LARGE, .checksum = (WALL_MS + 1000) << 16};
    r.shard = (struct sherd_bytes){NULL, 0};
    serve(r);
    r.kind = SHERD_COMMIT;
    serve(r);
    for (unsigned i = 0; used_percent() < 95; i++)
        change_small(i, 10000);
    sherd_eviction_relieve(&s->eviction);
    assert_true(s->node.queues.victims.count > 0);
    assert_int_equal(sherd_queue_at(&s->node.queues.victims, 0)->hash,
                     sherd_hash_key(CLUSTER, "k", 1));
}

/* Many small values in one cache, and fewer large ones, which take more room, in another.
 * Returns how many of those. */
static unsigned fill_two_caches(void)
{
    struct sherd_namespaces *all = &s->node.partitions.namespaces;
    unsigned large = 0;

    lead_a_cache();
    all->list[0].partitions /= 2;
    all->list[1] = all->list[0];
    all->list[1].id = 1;
    all->list[1].first = all->list[0].partitions;
    all->count = 2;
    for (unsigned i = 0; used_percent() < 25; i++)
        change_small(i, 1);
    while (used_percent() < 95)
        change_aged(1, large++, 10000, 0);
    return large;
}

static void assert_victims_are_of(const struct sherd_namespace *ns)
{
    struct sherd_queue_item item;

    assert_true(s->node.queues.victims.count > 0);
    while (sherd_queue_pop_due(&s->node.queues.victims, UINT64_MAX, &item))
        assert_in_range(item.partition, ns->first, ns->first + ns->partitions - 1U);
}

static void the_cache_with_most_bytes_makes_room_and_no_more(void **state)
{
    unsigned large = fill_two_caches();

    (void)state;
    for (unsigned i = 0; i < 1000; i++) /* what is written most is not what takes the room */
        change_aged(1, large, 1, 0);
    for (unsigned turn = 0; turn < 20; turn++) /* before any of them has gone */
        sherd_eviction_relieve(&s->eviction);
    assert_in_range(s->node.queues.victims.count, large / 20, large / 3);
    assert_victims_are_of(&s->node.partitions.namespaces.list[1]);
}

static void unless_it_cannot_be_written_to(void **state)
{
    const struct sherd_namespace *all = s->node.partitions.namespaces.list;

    (void)state;
    fill_two_caches();
    for (unsigned i = 0; i < all[1].first + all[1].partitions; i++)
        signals.is_unwritable[i] = true;
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(s->node.queues.victims.count, 0); /* they would only lose their heat */
    for (unsigned i = 0; i < all[1].first; i++)
        signals.is_unwritable[i] = false;
    sherd_eviction_relieve(&s->eviction);
    assert_victims_are_of(&all[0]);
}

/* The oldest values are chosen: `small` ones of one byte, then large ones. Returns the next key. */
static unsigned choose_victims(unsigned small)
{
    unsigned keys = 0;

    lead_a_cache();
    while (keys < small)
        change_small(keys++, 1);
    while (used_percent() < 95)
        change_small(keys++, 10000);
    sherd_eviction_relieve(&s->eviction);
    assert_true(s->node.queues.victims.count > small);
    return keys;
}

/* Fills the room that there is again; returns how many more values are chosen then. */
static size_t chosen_after_refill(unsigned key)
{
    size_t before = s->node.queues.victims.count;

    while (used_percent() < 95)
        change_small(key++, 10000);
    sherd_eviction_relieve(&s->eviction);
    return s->node.queues.victims.count - before;
}

static void victims_are_still_going_when_other_values_have_gone(void **state)
{
    unsigned keys = choose_victims(0);

    (void)state;
    for (unsigned i = 1; i <= s->node.queues.victims.count; i++) /* as another node has chosen */
        change_small(keys - i, 0);
    assert_int_equal(chosen_after_refill(keys), 0);
}

static void large_victims_are_still_going_when_small_ones_have_gone(void **state)
{
    enum { SMALL = 30 }; /* so few that large ones are chosen too */
    unsigned keys = choose_victims(SMALL);

    (void)state;
    for (unsigned i = 0; i < SMALL; i++)
        change_small(i, 0);
    assert_int_equal(chosen_after_refill(keys), 0);
}

static void victims_that_are_written_again_are_going_no_more(void **state)
{
    unsigned keys = choose_victims(0);

    (void)state;
    for (unsigned i = 0; i < s->node.queues.victims.count; i++)
        change_aged(0, i, 10000, 0);
    assert_true(chosen_after_refill(keys) > 0);
}

static void victims_are_waited_for_as_long_as_they_are_being_evicted(void **state)
{
    enum { STAYS_MS = 500, HANG_MS = 4 * STAYS_MS };
    size_t chosen;

    (void)state;
    choose_victims(0);
    chosen = s->node.queues.victims.count;
    signals.is_evicting = true;
    s->node.clock.now_ms += HANG_MS;
    sherd_eviction_relieve(&s->eviction);
    signals.is_evicting = false;
    s->node.clock.now_ms += STAYS_MS;
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(s->node.queues.victims.count, chosen);
    s->node.clock.now_ms += SHERD_TICK_MS;
    sherd_eviction_relieve(&s->eviction);
    assert_true(s->node.queues.victims.count > chosen);
}

static void a_holder_chooses_only_its_share(void **state)
{
    enum { SHARD = 1000, PARTS = 16 };
    const struct sherd_namespace *ns = s->node.partitions.namespaces.list;
    struct sherd_store_stats stats;
    uint64_t share;

    (void)state;
    lead_a_cache();
    for (unsigned i = 0; s->node.queues.victims.count == 0 && used_percent() < 99; i++) {
        change_small(i, SHARD);
        sherd_eviction_relieve(&s->eviction);
    }
    s->node.stores.main->ops->stats(s->node.stores.main, &stats);
    share = stats.bytes_soft_max / PARTS / ((uint64_t)ns->k + ns->m);
    /* Less, as keys count too; more, by what was lacking and by rounding up. */
    assert_in_range(s->node.queues.victims.count * SHARD, share * 3 / 4, share + 2 * SHARD);
}

static void a_value_that_is_written_again_is_not_the_first_to_go(void **state)
{
    struct sherd_cache *cache = &s->caches.list[0];
    unsigned keys = 0;

    (void)state;
    lead_a_cache();
    sherd_cache_clear(cache, 0, SHERD_EVICT_LRU);
    while (used_percent() < 95)
        change_small(keys++, 10000);
    change_aged(0, 0, 10000, 0);
    change_small(1, 10000); /* the same version once more is no use of it */
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(sherd_queue_at(&s->node.queues.victims, 0)->hash,
                     sherd_hash_key(CLUSTER, "000001", 6));
}

/* The tombstones of small values take as much room as the values did. */
static void small_values_do_not_all_go_at_once(void **state)
{
    unsigned keys = 0, gone = 0, next = 0;

    (void)state;
    lead_a_cache();
    while (used_percent() < 95)
        change_small(keys++, 1);
    for (unsigned turn = 0; turn < 100; turn++) {
        sherd_eviction_relieve(&s->eviction);
        gone += delete_oldest(&next);
    }
    assert_true(gone > keys / 50 && gone < keys / 4);
}

/* They stay until the epoch is clean. */
static void with_many_tombstones_passes_are_told_to_hurry(void **state)
{
    unsigned keys, next = 0;

    (void)state;
    lead_a_cache();
    while (used_percent() < 20)
        change_small(next++, 0);
    assert_int_equal(list(1, &keys).flags, SHERD_ANSWER_BUSY);
    while (used_percent() < 30)
        change_small(next++, 0);
    assert_int_equal(list(1, &keys).flags, SHERD_ANSWER_BUSY | SHERD_ANSWER_HURRY);
}

/* Tombstones wait for a node that is away. A cache must go on taking values meanwhile. */
static void eviction_goes_on_while_tombstones_stay(void **state)
{
    struct sherd_store_stats stats;
    unsigned keys = 0, next = 0;

    (void)state;
    lead_a_cache();
    do {
        while (used_percent() < 94)
            change_small(keys++, 500);
        sherd_eviction_relieve(&s->eviction);
        assert_true(delete_oldest(&next) > 0);
        s->node.stores.main->ops->stats(s->node.stores.main, &stats);
    } while (stats.shard_bytes > stats.bytes_soft_max / 5);
    assert_int_equal(s->node.counters.full, 0);
}

/* Repairs have used up the reserve; half of the keys are marks, which count as free. */
static struct sherd_store_stats fill_with_marks_and_small_values(void)
{
    struct sherd_store_stats stats;

    lead_a_cache();
    for (unsigned i = 0; used_percent() < 95; i++)
        change_small(i, i % 2 ? 40 : 0);
    s->node.stores.main->ops->stats(s->node.stores.main, &stats);
    s->node.stores.main->ops->limit(s->node.stores.main, stats.bytes, 0);
    return stats;
}

static void some_small_values_go_for_the_repairs_that_marks_wait_for(void **state)
{
    struct sherd_store_stats stats = fill_with_marks_and_small_values();

    (void)state;
    s->node.states[s->node.partitions.count - 1].clean = false;
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(s->node.queues.victims.count, 0); /* no repair has lacked room */
    sherd_signals_note_full(&signals, s->node.clock.now_ms);
    for (unsigned turn = 0; turn < 100; turn++)
        sherd_eviction_relieve(&s->eviction);
    assert_in_range(s->node.queues.victims.count, 1, stats.shards / 4);
}

static void but_none_in_a_clean_epoch(void **state)
{
    (void)state;
    fill_with_marks_and_small_values();
    sherd_signals_note_full(&signals, s->node.clock.now_ms);
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(s->node.queues.victims.count, 0);
}

/* The bounds of a new key are all that stays. */
static void abort_write(unsigned i, int key_size)
{
    struct sherd_request r = request_of(SHERD_ABORT, 0);
    char key[SHERD_KEY_BYTES_MAX + 1];

    r.key = (struct sherd_bytes){key, (size_t)snprintf(key, sizeof(key), "f%0*u", key_size - 1, i)};
    r.slot = 0;
    serve(r);
}

/* Passes are told to hurry when marks have a quarter of the room. */
static void check_marks_beside_failed_writes(int key_size)
{
    struct sherd_store_stats empty, stats;
    unsigned keys, next = 0;

    lead_a_cache();
    s->node.stores.main->ops->stats(s->node.stores.main, &empty);
    while (used_percent() < 16)
        abort_write(next++, key_size);
    s->node.stores.main->ops->stats(s->node.stores.main, &stats);
    assert_in_range(stats.bytes - empty.bytes - stats.bounds_bytes, 0, stats.bounds_bytes / 32);
    while (used_percent() < 22)
        change_small(next++, 0);
    assert_int_equal(list(1, &keys).flags, SHERD_ANSWER_BUSY);
    while (used_percent() < 30)
        change_small(next++, 0);
    assert_int_equal(list(1, &keys).flags, SHERD_ANSWER_BUSY | SHERD_ANSWER_HURRY);
}

static void long_keys_of_failed_writes_make_no_tombstone_larger(void **state)
{
    (void)state;
    check_marks_beside_failed_writes(SHERD_KEY_BYTES_MAX);
}

static void short_keys_of_failed_writes_make_no_tombstone_smaller(void **state)
{
    (void)state;
    check_marks_beside_failed_writes(6);
}

static void only_what_is_undecided_waits_for_the_sweep(void **state)
{
    (void)state;
    serve(request_of(SHERD_PREPARE, 1000));
    serve(request_of(SHERD_COMMIT, 1000));
    serve(request_of(SHERD_PREPARE, 0));
    assert_int_equal(s->node.queues.undecided.count, 2);
    sherd_work_queues_drop_decided(&s->node.queues);
    assert_int_equal(s->node.queues.undecided.count, 1);
    s->node.states[0].slot = 0;
    for (unsigned i = 0; i < 5; i++) /* behind the one that stays */
        change_small(i, 1);
    sherd_work_queues_drop_decided(&s->node.queues);
    assert_int_equal(s->node.queues.undecided.count, 1);
}

static enum sherd_space space_for(uint16_t partition, size_t shard_size, uint8_t flags)
{
    struct sherd_request r = request_of(SHERD_PREPARE, 0);

    r.partition = partition;
    r.shard.size = shard_size;
    r.flags = flags;
    sherd_capacity_refresh(&s->eviction.capacity);
    return sherd_capacity_admit(&s->eviction.capacity, &r, &(struct sherd_record){0});
}

static void nothing_is_evicted_for_a_value_that_cannot_fit(void **state)
{
    (void)state;
    lead_a_cache();
    for (unsigned i = 0; used_percent() < 80; i++)
        change_small(i, 1000);
    assert_int_equal(space_for(0, 1 << 20, 0), SHERD_SPACE_NONE);
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(s->node.queues.victims.count, 0);
    assert_int_equal(space_for(0, 1 << 19, 0), SHERD_SPACE_COMING);
}

static void small_values_make_way_for_a_large_one_that_waits(void **state)
{
    (void)state;
    lead_a_cache();
    for (unsigned i = 0; used_percent() < 90; i++)
        change_small(i, 1000);
    assert_int_equal(space_for(0, 1000, 0), SHERD_SPACE_FREE);
    assert_int_equal(space_for(0, 100000, 0), SHERD_SPACE_COMING);
    assert_int_equal(space_for(0, 1000, 0), SHERD_SPACE_COMING);
    s->node.clock.now_ms += MINUTE_MS;
    assert_int_equal(space_for(0, 1000, 0), SHERD_SPACE_FREE);
}

static void a_full_cache_leaves_space_for_a_store(void **state)
{
    struct sherd_namespace *all = s->node.partitions.namespaces.list;

    (void)state;
    for (unsigned i = fill_two_caches(); space_for(all[1].first, 1000, 0) == SHERD_SPACE_FREE; i++)
        change_aged(1, i, 1000, 0);
    all[0].kind = SHERD_STORE;
    assert_int_equal(space_for(0, 4000, 0), SHERD_SPACE_FREE);
    assert_int_equal(space_for(0, 200000, 0), SHERD_SPACE_COMING);
    all[1].kind = SHERD_STORE;
    assert_int_equal(space_for(0, 200000, 0), SHERD_SPACE_NONE);
}

/* At k = 2, this node's share of the quota is half of it. */
static void at_its_quota_a_cache_evicts_and_a_store_refuses(void **state)
{
    struct sherd_namespace *ns = s->node.partitions.namespaces.list;

    (void)state;
    lead_a_cache();
    ns->quota_bytes = 200000;
    ns->kind = SHERD_STORE;
    for (unsigned i = 0; i < 101; i++)
        change_small(i, 1000);
    assert_int_equal(s->node.counters.full, 1);
    assert_int_equal(space_for(0, 1000, 0), SHERD_SPACE_NONE);
    assert_int_equal(space_for(0, 1000, SHERD_FROM_RESERVE), SHERD_SPACE_FREE); /* a Finish */
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(s->node.queues.victims.count, 0);
    ns->kind = SHERD_CACHE;
    sherd_scan_step(&s->scan); /* it queues the values */
    assert_int_equal(space_for(0, 1000, 0), SHERD_SPACE_COMING);
    sherd_eviction_relieve(&s->eviction);
    assert_in_range(s->node.queues.victims.count, 7, 12);
}

static void write_chunk(uint32_t upload, uint64_t age_ms)
{
    static const uint8_t shard[100000];
    const struct sherd_chunk chunk = {
        .stamp = 1 + upload, .client = 1, .index = 0, .owner = {"k", 1}
    };
    struct sherd_request r = request_of(SHERD_PREPARE, age_ms);
    uint8_t key[SHERD_KEY_BYTES_MAX];

    r.slot = 0;
    r.key = (struct sherd_bytes){key, sherd_chunk_key(&chunk, key)};
    r.shard = (struct sherd_bytes){shard, sizeof(shard)};
    serve(r);
    r.kind = SHERD_COMMIT;
    serve(r);
}

static void a_chunk_goes_only_if_it_is_old_and_a_writer_waits(void **state)
{
    (void)state;
    lead_a_cache();
    for (uint32_t i = 0; s->node.counters.full == 0; i++)
        write_chunk(i, 0);
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(s->node.queues.victims.count, 0);
    s->node.clock.now_ms += MINUTE_MS;
    s->node.clock.wall_ms += MINUTE_MS;
    s->node.stores.main->ops->limit(s->node.stores.main, 1 << 19, 0);
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(s->node.queues.victims.count, 0);
    s->node.clock.now_ms += MINUTE_MS;
    assert_int_equal(space_for(0, 1000, 0), SHERD_SPACE_COMING);
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(s->node.queues.victims.count, 1);
}

int main(void)
{
#define ALONE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        ALONE(only_parity_goes_and_only_without_room),
        ALONE(parity_is_missed_with_room_again),
        ALONE(the_entry_of_a_large_value_goes_like_a_value),
        ALONE(small_values_do_not_all_go_at_once),
        ALONE(the_cache_with_most_bytes_makes_room_and_no_more),
        ALONE(unless_it_cannot_be_written_to),
        ALONE(victims_are_still_going_when_other_values_have_gone),
        ALONE(large_victims_are_still_going_when_small_ones_have_gone),
        ALONE(victims_that_are_written_again_are_going_no_more),
        ALONE(victims_are_waited_for_as_long_as_they_are_being_evicted),
        ALONE(a_holder_chooses_only_its_share),
        ALONE(a_value_that_is_written_again_is_not_the_first_to_go),
        ALONE(room_is_made_for_more_than_is_kept_free),
        ALONE(with_many_tombstones_passes_are_told_to_hurry),
        ALONE(eviction_goes_on_while_tombstones_stay),
        ALONE(some_small_values_go_for_the_repairs_that_marks_wait_for),
        ALONE(but_none_in_a_clean_epoch),
        ALONE(long_keys_of_failed_writes_make_no_tombstone_larger),
        ALONE(short_keys_of_failed_writes_make_no_tombstone_smaller),
        ALONE(nothing_is_evicted_for_a_value_that_cannot_fit),
        ALONE(small_values_make_way_for_a_large_one_that_waits),
        ALONE(a_full_cache_leaves_space_for_a_store),
        ALONE(at_its_quota_a_cache_evicts_and_a_store_refuses),
        ALONE(a_chunk_goes_only_if_it_is_old_and_a_writer_waits),
        ALONE(only_what_is_undecided_waits_for_the_sweep),
    };
#undef ALONE

    return cmocka_run_group_tests_name("pressure", tests, NULL, NULL);
}
