/* What has expired goes from a cache before anything is evicted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/server/service/upkeep.h"

enum { GRACE_MS = SHERD_EXPIRED_CACHE_GRACE_MS };

/* Values of 1000 bytes until so much room is used; every other one, from key 1 on, expires now.
 * Returns what the store has then. */
static struct sherd_store_stats fill_half_expired(uint64_t percent)
{
    struct sherd_store_stats stats;

    lead_a_cache();
    for (unsigned i = 0; used_percent() < percent; i++)
        change_until(0, i, 1000, 1000, i % 2 ? WALL_MS : 0);
    s->node.stores.main->ops->stats(s->node.stores.main, &stats);
    return stats;
}

/* What the store has after one turn, so long after the expiry. */
static struct sherd_store_stats relieved_after(uint64_t ms)
{
    struct sherd_store_stats stats;

    s->node.clock.wall_ms = WALL_MS + ms;
    s->node.clock.now_ms += SHERD_TICK_MS;
    sherd_eviction_relieve(&s->eviction);
    s->node.stores.main->ops->stats(s->node.stores.main, &stats);
    return stats;
}

static void what_has_expired_goes_before_anything_is_chosen(void **state)
{
    struct sherd_store_stats before = fill_half_expired(97), after = relieved_after(GRACE_MS);

    (void)state;
    assert_int_equal(s->node.queues.victims.count, 0);
    assert_int_equal(after.keys, before.keys);
    assert_int_equal(after.tombstones, before.keys / 2);
    assert_int_equal(after.shards, before.keys - before.keys / 2);
}

static void it_stays_for_a_second_in_a_store_and_where_there_is_room(void **state)
{
    struct sherd_store_stats before = fill_half_expired(60);

    (void)state;
    assert_int_equal(relieved_after(GRACE_MS).shards, before.shards);
    s->node.stores.main->ops->limit(s->node.stores.main, before.bytes * 3 / 2, 0);
    assert_int_equal(relieved_after(GRACE_MS - 1).shards, before.shards);
    s->node.partitions.namespaces.list[0].kind = SHERD_STORE;
    assert_int_equal(relieved_after(GRACE_MS).shards, before.shards);
    s->node.partitions.namespaces.list[0].kind = SHERD_CACHE;
    assert_true(relieved_after(GRACE_MS).shards < before.shards);
}

/* Else every turn of a full cache would look at keys, also where none ever expires. */
static void a_search_that_found_nothing_waits_for_a_tick(void **state)
{
    (void)state;
    fill_half_expired(80);
    assert_int_equal(relieved_after(0).tombstones, 0);
    s->node.clock.now_ms--; /* the next turn comes just before the tick is over */
    assert_int_equal(relieved_after(GRACE_MS).tombstones, 0);
    assert_true(relieved_after(GRACE_MS).tombstones > 0);
}

static void an_expired_victim_is_left_to_its_eviction(void **state)
{
    struct sherd_store_stats before = fill_half_expired(97);

    (void)state;
    relieved_after(0);
    size_t expired_victims = s->node.queues.victims.count / 2; /* the oldest */
    assert_true(expired_victims > 0);
    assert_int_equal(relieved_after(GRACE_MS).tombstones, before.keys / 2 - expired_victims);
}

static void a_key_that_is_written_after_it_has_expired_is_queued_once(void **state)
{
    const struct sherd_evict *queue = &s->caches.list[0].led;
    uint64_t keys = fill_half_expired(80).keys;

    (void)state;
    relieved_after(GRACE_MS);
    change_aged(0, 1, 1000, 0);
    assert_int_equal(sherd_evict_count(queue), keys);
    assert_int_equal(relieved_after(GRACE_MS).tombstones, keys / 2 - 1);
}

static void a_freed_key_is_queued_once_though_parity_was_shed(void **state)
{
    uint64_t keys = fill_half_expired(80).keys;

    (void)state;
    relieved_after(GRACE_MS);
    while (used_percent() < 80)
        change_small((unsigned)keys++, 1000);
    s->node.partitions.namespaces.list[0].shed_parity = 1;
    s->node.queues.sheds.count_max = 1 << 16;
    relieved_after(GRACE_MS);
    assert_true(s->node.queues.sheds.count > 1);
    change_aged(0, 1, 1000, 0);
    assert_int_equal(sherd_evict_count(&s->caches.list[0].led), keys);
}

static void what_was_freed_is_not_evicted(void **state)
{
    uint64_t keys = fill_half_expired(80).keys;

    (void)state;
    relieved_after(GRACE_MS);
    while (used_percent() < 97)
        change_small((unsigned)keys++, 1000);
    relieved_after(GRACE_MS);
    assert_int_equal(sherd_queue_at(&s->node.queues.victims, 1)->hash,
                     sherd_hash_key(CLUSTER, "000002", 6));
}

static void an_expired_value_whose_parity_was_shed_counts_as_a_tombstone(void **state)
{
    struct sherd_request r = request_of(SHERD_INSERT, 0);

    (void)state;
    r.flags = SHERD_COMMITTED;
    r.meta.expires_ms = WALL_MS;
    r.shard = (struct sherd_bytes){NULL, 0};
    s->node.partitions.namespaces.list[0].kind = SHERD_CACHE;
    serve(r);
    s->node.stores.main->ops->limit(s->node.stores.main, 1, 0);
    assert_int_equal(relieved_after(0).tombstones, 0);
    assert_int_equal(relieved_after(GRACE_MS).tombstones, 1);
    assert_int_equal(relieved_after(2 * GRACE_MS).tombstones, 1);
}

int main(void)
{
#define ALONE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        ALONE(what_has_expired_goes_before_anything_is_chosen),
        ALONE(it_stays_for_a_second_in_a_store_and_where_there_is_room),
        ALONE(a_search_that_found_nothing_waits_for_a_tick),
        ALONE(an_expired_victim_is_left_to_its_eviction),
        ALONE(a_key_that_is_written_after_it_has_expired_is_queued_once),
        ALONE(a_freed_key_is_queued_once_though_parity_was_shed),
        ALONE(what_was_freed_is_not_evicted),
        ALONE(an_expired_value_whose_parity_was_shed_counts_as_a_tombstone),
    };
#undef ALONE

    return cmocka_run_group_tests_name("expired", tests, NULL, NULL);
}
