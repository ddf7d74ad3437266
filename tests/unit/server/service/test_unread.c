/* What a cache does with the values of which this node holds parity, and sees no reads. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/server/service/upkeep.h"

enum { PARITY_SLOT = 2, LARGE = 10000 };

/* This node holds parity in a quarter of the partitions, and leads the others. */
static void hold_some_parity(void)
{
    lead_a_cache();
    for (uint16_t i = 0; i < s->node.partitions.count; i += 4)
        s->node.states[i].slot = PARITY_SLOT;
}

/* Of the values that it leads, this node has only so many in four left. */
static void fill_beside_parity(unsigned led_of_four)
{
    hold_some_parity();
    for (unsigned i = 0; used_percent() < 95; i++)
        if (slot_of(0, i) == PARITY_SLOT || i % 4 < led_of_four) change_small(i, 1000);
}

static void assert_first_victim_is_of(uint8_t slot)
{
    sherd_eviction_relieve(&s->eviction);
    assert_true(s->node.queues.victims.count > 0);
    assert_int_equal(s->node.states[sherd_queue_at(&s->node.queues.victims, 0)->partition].slot,
                     slot);
}

static void values_whose_reads_are_not_seen_go_only_when_they_abound(void **state)
{
    static const struct {
        unsigned led_of_four;
        uint8_t slot;
    } rows[] = {
        {0, PARITY_SLOT},
        {1, PARITY_SLOT},
        {3, 0          }
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        fill_beside_parity(rows[i].led_of_four);
        assert_first_victim_is_of(rows[i].slot);
        tear_down(state);
        set_up(state);
    }
}

static void when_all_of_those_are_chosen_others_go(void **state)
{
    (void)state;
    fill_beside_parity(1);
    sherd_evict_fini(&s->caches.list[0].unread);
    assert_first_victim_is_of(0);
}

static void a_node_that_holds_only_parity_makes_room(void **state)
{
    (void)state;
    lead_a_cache();
    for (uint16_t i = 0; i < s->node.partitions.count; i++)
        s->node.states[i].slot = PARITY_SLOT;
    for (unsigned i = 0; used_percent() < 95; i++)
        change_small(i, 1000);
    assert_first_victim_is_of(PARITY_SLOT);
}

/* Among few values, chance alone makes some partitions far fuller than others. Those with parity
 * here are LARGE, the others of this size. */
static void fill_beside_a_little_parity(size_t size)
{
    enum { FEW = 14 }; /* beside LARGE ones, more than twice their share, and within chance */
    unsigned i = 0;

    lead_a_cache();
    s->node.states[0].slot = PARITY_SLOT;
    for (unsigned written = 0; written < FEW; i++) {
        if (slot_of(0, i) != PARITY_SLOT) continue;
        change_small(i, LARGE);
        written++;
    }
    for (; used_percent() < 95; i++)
        if (slot_of(0, i) != PARITY_SLOT) change_small(i, size);
}

static void a_few_of_those_stay(void **state)
{
    (void)state;
    fill_beside_a_little_parity(LARGE);
    assert_first_victim_is_of(0);
}

static void also_beside_smaller_values(void **state)
{
    (void)state;
    fill_beside_a_little_parity(LARGE / 10);
    assert_first_victim_is_of(0);
}

static void unless_nothing_else_can_go(void **state)
{
    (void)state;
    fill_beside_a_little_parity(LARGE);
    sherd_evict_fini(&s->caches.list[0].led);
    assert_first_victim_is_of(PARITY_SLOT);
}

static void the_last_value_that_another_node_leads_goes_too(void **state)
{
    (void)state;
    fill_beside_a_little_parity(LARGE);
    sherd_evict_fini(&s->caches.list[0].led);
    assert_true(sherd_evict_add(&s->caches.list[0].others, 1));
    sherd_eviction_relieve(&s->eviction);
    assert_int_equal(sherd_evict_count(&s->caches.list[0].others), 0);
}

/* Else they would keep the room for ever, and each other value would go as soon as it has come. */
static void a_few_go_that_are_nearly_all_there_are(void **state)
{
    enum { OTHERS = 4 };
    unsigned others = 0;

    (void)state;
    hold_some_parity();
    for (unsigned i = 0; s->node.counters.full == 0; i++)
        if (slot_of(0, i) == PARITY_SLOT || others++ < OTHERS) change_small(i, 4 * LARGE);
    assert_first_victim_is_of(PARITY_SLOT);
}

/* Each is queued as often as it comes, and no room is ever wanted. */
static void keys_that_come_back_do_not_fill_the_queue(void **state)
{
    enum { KEYS = 100, ROUNDS = 50 };
    struct sherd_cache *cache = &s->caches.list[0];

    (void)state;
    hold_some_parity();
    for (unsigned round = 0; round < ROUNDS; round++) {
        for (unsigned i = 0; i < KEYS; i++) {
            change_aged(0, i, 0, 2 * (ROUNDS - round));
            change_aged(0, i, 1, 2 * (ROUNDS - round) - 1);
        }
        sherd_eviction_relieve(&s->eviction);
    }
    assert_in_range(sherd_evict_count(&cache->led), KEYS, ROUNDS * KEYS / 4);
    assert_in_range(sherd_evict_count(&cache->unread), 1, ROUNDS * KEYS / 6);
}

int main(void)
{
#define ALONE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        ALONE(values_whose_reads_are_not_seen_go_only_when_they_abound),
        ALONE(when_all_of_those_are_chosen_others_go),
        ALONE(a_node_that_holds_only_parity_makes_room),
        ALONE(a_few_of_those_stay),
        ALONE(also_beside_smaller_values),
        ALONE(unless_nothing_else_can_go),
        ALONE(the_last_value_that_another_node_leads_goes_too),
        ALONE(a_few_go_that_are_nearly_all_there_are),
        ALONE(keys_that_come_back_do_not_fill_the_queue),
    };
#undef ALONE

    return cmocka_run_group_tests_name("unread", tests, NULL, NULL);
}
