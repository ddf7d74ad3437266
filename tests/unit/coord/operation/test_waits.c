/* How long an operation waits for a newer map, for an epoch to be live, or for writers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "coord/operation/operation.h"

enum { EPOCH = 3, MAP_BYTES = sizeof(struct sherd_map) + sizeof(struct sherd_partition) };
enum { OUTAGE_US = 1500000, BEAT_US = 16000 };

static _Alignas(struct sherd_map) unsigned char memory[MAP_BYTES];
static struct sherd_operation op;
static struct sherd_hlc hlc;
static struct sherd_env env;
static struct sherd_effects out;

/* An operation in a partition of k+2. Returns how long it waits after its first step. */
static uint64_t begin(uint8_t goal, uint8_t k, bool lost)
{
    uint32_t all = sherd_slots_below(k + 2);
    struct sherd_map *map = (struct sherd_map *)(void *)memory;

    *map = (struct sherd_map){.version = EPOCH};
    sherd_map_begin(map, k, 2, 1);
    map->partitions[0].epoch = EPOCH;
    map->partitions[0].voters = all;
    map->partitions[0].lost = lost;
    map->partitions[0].open_count = 1;
    map->partitions[0].open[0] = (struct sherd_epoch){.epoch = EPOCH, .voters = all};
    env = (struct sherd_env){
        .map = map, .clock = &hlc, .reachable = all, .hedge_us = 5000, .random = 123456789};
    op = (struct sherd_operation){
        .goal = goal, .key = {"k", 1},
             .deadline_us = 5000000
    };
    sherd_operation_step(&op, &env, &(struct sherd_event){.kind = SHERD_EVENT_START}, &out);
    return op.due_us - env.now_us;
}

/* All three answer its READ with STALE. Returns how long it then waits, and lets that time pass. */
static uint64_t meet_seal(void)
{
    const struct sherd_answer stale = {
        .kind = SHERD_STALE, .reason = SHERD_REASON_SEALING, .epoch = EPOCH, .id = op.round};
    uint64_t wait_us;

    for (uint8_t slot = 0; slot < 3; slot++) {
        const struct sherd_event refused = {
            .kind = SHERD_EVENT_ANSWER, .slot = slot, .answer = &stale};
        sherd_operation_step(&op, &env, &refused, &out);
    }
    wait_us = op.due_us - env.now_us;
    env.now_us = op.due_us;
    sherd_operation_step(&op, &env, &(struct sherd_event){.kind = SHERD_EVENT_TIMER}, &out);
    return wait_us;
}

static void who_meets_a_seal_waits_longer_each_time(void **state)
{
    static const uint64_t about_us[] = {1000, 2000, 4000, 8000, 16000};

    (void)state;
    begin(SHERD_GOAL_GET, 1, false);
    for (size_t i = 0; i < sizeof(about_us) / sizeof(about_us[0]); i++) {
        uint64_t wait_us = meet_seal();
        assert_in_range(wait_us, about_us[i] / 2, about_us[i] * 3 / 2);
    }
    while (env.now_us < OUTAGE_US)
        meet_seal();
    assert_int_equal(meet_seal(), 8 * BEAT_US);
}

/* When a get whose first answers came at `answered_us` asks for the sixth time after that. */
static uint64_t sixth_retry_us(uint64_t client, uint64_t answered_us)
{
    begin(SHERD_GOAL_GET, 1, false);
    env.client = client;
    env.now_us = answered_us;
    for (unsigned i = 0; i < 6; i++)
        meet_seal();
    return env.now_us;
}

static void who_waits_long_asks_together_with_the_rest_of_its_client(void **state)
{
    const uint64_t first_us = sixth_retry_us(7, 100);

    (void)state;
    for (uint64_t answered_us = 200; answered_us < 4000; answered_us += 100)
        assert_int_equal((sixth_retry_us(7, answered_us) - first_us) % BEAT_US, 0);
    assert_int_not_equal((sixth_retry_us(1007, 100) + BEAT_US - first_us) % BEAT_US, 0);
}

/* Its seal takes a few ms. */
static void the_map_that_ends_an_outage_is_not_waited_for_long(void **state)
{
    static _Alignas(struct sherd_map) unsigned char newer[MAP_BYTES];
    struct sherd_map *map = (struct sherd_map *)(void *)newer;

    (void)state;
    begin(SHERD_GOAL_GET, 1, false);
    while (env.now_us < OUTAGE_US)
        meet_seal();
    memcpy(newer, memory, sizeof(newer));
    map->version++;
    env.map = map;
    meet_seal(); /* of the round that was under way */
    assert_true(meet_seal() <= 1500);
}

/* A newer map may say that the loss was accepted, and takes its time to come. */
static void a_loss_is_not_believed_at_once(void **state)
{
    (void)state;
    assert_in_range(begin(SHERD_GOAL_GET, 1, true), 20000, 100000);
}

static void hold(uint8_t slot, uint64_t clock, bool committed)
{
    struct sherd_answer a = {.kind = SHERD_STATE, .id = op.round, .entry_count = 1};
    const struct sherd_event event = {.kind = SHERD_EVENT_ANSWER, .slot = slot, .answer = &a};
    const struct sherd_ballot b = {.clock = clock, .epoch = EPOCH};

    a.entries[0] = (struct sherd_entry){.ballot = b, .version = b, .committed = committed};
    a.entries[0].has_shard = true;
    sherd_operation_step(&op, &env, &event, &out);
}

/* Nodes that cannot be reached may only be late. */
static void shards_are_not_fetched_again_until_there_is_a_quorum(void **state)
{
    (void)state;
    begin(SHERD_GOAL_GET, 1, false);
    env.reachable = 1;
    meet_seal();
    assert_int_equal(out.list[0].slots, 3);
    assert_int_equal(out.list[0].with_shard, 0);
    hold(0, 5, true);
    hold(1, 5, true);
    assert_int_equal(out.list[0].message, SHERD_READ);
    assert_int_equal(out.list[0].with_shard, 1);

    begin(SHERD_GOAL_GET, 1, false);
    env.reachable = 3;
    meet_seal();
    assert_int_equal(out.list[0].with_shard, 1);
}

/* Returns how long the get then waits. */
static uint64_t overtake(void)
{
    for (uint8_t slot = 0; slot < 6; slot++)
        hold(slot, slot < 4 ? 5 : 6, slot >= 4);
    return op.due_us - env.now_us;
}

static void who_was_overtaken_asks_all_at_once_but_not_for_ever(void **state)
{
    (void)state;
    begin(SHERD_GOAL_GET, 4, false);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(overtake(), i < 3 ? 1 : 10000);
        env.now_us = op.due_us;
        sherd_operation_step(&op, &env, &(struct sherd_event){.kind = SHERD_EVENT_TIMER}, &out);
        assert_int_equal(out.list[0].message, SHERD_READ);
        assert_int_equal(out.list[0].with_shard, 63);
    }
    overtake();
    assert_int_equal(op.phase, SHERD_PHASE_PROMISING);
}

static void who_was_overtaken_fetches_no_shards_without_a_quorum_either(void **state)
{
    (void)state;
    begin(SHERD_GOAL_GET, 4, false);
    overtake();
    op.pause_ms = 1;
    env.reachable = 1;
    env.now_us = op.due_us;
    sherd_operation_step(&op, &env, &(struct sherd_event){.kind = SHERD_EVENT_TIMER}, &out);
    assert_int_equal(out.list[0].slots, 63);
    assert_int_equal(out.list[0].with_shard, 0);
}

static bool is_further_read(void)
{
    struct sherd_request r;

    assert_int_equal(out.list[0].message, SHERD_READ);
    sherd_operation_request(&op, &out.list[0], &r);
    return (r.flags & SHERD_FURTHER) != 0;
}

static void only_the_first_quorum_that_serves_a_read_is_paid(void **state)
{
    (void)state;
    begin(SHERD_GOAL_GET, 1, false);
    assert_false(is_further_read());
    meet_seal();
    assert_false(is_further_read());
    env.now_us = op.due_us; /* a hedge */
    sherd_operation_step(&op, &env, &(struct sherd_event){.kind = SHERD_EVENT_TIMER}, &out);
    assert_true(is_further_read());

    begin(SHERD_GOAL_GET, 4, false);
    overtake();
    env.now_us = op.due_us; /* a second round */
    sherd_operation_step(&op, &env, &(struct sherd_event){.kind = SHERD_EVENT_TIMER}, &out);
    assert_true(is_further_read());
}

static void a_sweep_that_was_overtaken_finishes(void **state)
{
    (void)state;
    begin(SHERD_GOAL_GET, 4, false);
    op.goal = SHERD_GOAL_FINISH;
    overtake();
    assert_int_equal(op.phase, SHERD_PHASE_PROMISING);
}

/* Four of six refuse its PREPARE. Returns how long it then waits, and lets that time pass. */
static uint64_t refuse(enum sherd_reason reason)
{
    const struct sherd_answer nack = {
        .kind = SHERD_NACK, .reason = (uint8_t)reason, .id = op.round};
    uint64_t wait_us;

    assert_int_equal(op.phase, SHERD_PHASE_WRITING);
    for (uint8_t slot = 0; slot < 4; slot++) {
        const struct sherd_event event = {
            .kind = SHERD_EVENT_ANSWER, .slot = slot, .answer = &nack};
        sherd_operation_step(&op, &env, &event, &out);
    }
    assert_int_equal(op.phase, SHERD_PHASE_WAITING);
    wait_us = op.due_us - env.now_us;
    env.now_us = op.due_us;
    sherd_operation_step(&op, &env, &(struct sherd_event){.kind = SHERD_EVENT_TIMER}, &out);
    return wait_us;
}

static void a_set_that_was_overtaken_tries_again_at_once_but_not_for_ever(void **state)
{
    (void)state;
    begin(SHERD_GOAL_SET, 4, false);
    for (unsigned i = 0; i < 6; i++)
        assert_int_equal(refuse(SHERD_REASON_BALLOT), 0);
    assert_in_range(refuse(SHERD_REASON_BALLOT), 1, 1000);
}

static void a_large_set_that_was_overtaken_waits(void **state)
{
    (void)state;
    begin(SHERD_GOAL_SET, 4, false);
    op.meta.size = 1 << 20;
    assert_in_range(refuse(SHERD_REASON_BALLOT), 1, 1000);
}

static void a_set_that_meets_a_transaction_waits(void **state)
{
    (void)state;
    begin(SHERD_GOAL_SET, 4, false);
    assert_in_range(refuse(SHERD_REASON_LOCKED), 1, 1000);
}

/* Conditional writes that meet may all fail, again and again. */
static void an_update_that_was_overtaken_waits(void **state)
{
    (void)state;
    begin(SHERD_GOAL_UPDATE, 4, false);
    for (uint8_t slot = 0; slot < 4; slot++)
        hold(slot, 5, true);
    sherd_operation_step(&op, &env, &(struct sherd_event){.kind = SHERD_EVENT_COMPUTED}, &out);
    assert_in_range(refuse(SHERD_REASON_BALLOT), 1, 1000);
}

static void a_write_without_a_quorum_looks_less_and_less_often(void **state)
{
    unsigned looks = 0;

    (void)state;
    begin(SHERD_GOAL_SET, 4, false);
    refuse(SHERD_REASON_BALLOT);
    env.reachable = 0;
    refuse(SHERD_REASON_BALLOT);
    for (; env.now_us < OUTAGE_US; looks++) {
        assert_int_equal(out.count, 0);
        env.now_us = op.due_us;
        sherd_operation_step(&op, &env, &(struct sherd_event){.kind = SHERD_EVENT_TIMER}, &out);
    }
    assert_true(looks < OUTAGE_US / BEAT_US / 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_meets_a_seal_waits_longer_each_time),
        cmocka_unit_test(who_waits_long_asks_together_with_the_rest_of_its_client),
        cmocka_unit_test(the_map_that_ends_an_outage_is_not_waited_for_long),
        cmocka_unit_test(a_loss_is_not_believed_at_once),
        cmocka_unit_test(shards_are_not_fetched_again_until_there_is_a_quorum),
        cmocka_unit_test(a_write_without_a_quorum_looks_less_and_less_often),
        cmocka_unit_test(who_was_overtaken_asks_all_at_once_but_not_for_ever),
        cmocka_unit_test(who_was_overtaken_fetches_no_shards_without_a_quorum_either),
        cmocka_unit_test(only_the_first_quorum_that_serves_a_read_is_paid),
        cmocka_unit_test(a_sweep_that_was_overtaken_finishes),
        cmocka_unit_test(a_set_that_was_overtaken_tries_again_at_once_but_not_for_ever),
        cmocka_unit_test(a_large_set_that_was_overtaken_waits),
        cmocka_unit_test(a_set_that_meets_a_transaction_waits),
        cmocka_unit_test(an_update_that_was_overtaken_waits),
    };

    return cmocka_run_group_tests_name("waits", tests, NULL, NULL);
}
