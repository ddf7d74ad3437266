/* How the recovery daemon repeats a pass that did not succeed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "tests/unit/server/recovery/recovery_world.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

/* One value of partition 0 that slots 1 and 2 hold, with shards that do not give its checksum. */
static void list_a_value(struct world *w)
{
    struct sherd_listed *listed = &w->engine->listed[w->engine->listed_count++];
    struct sherd_entry e = {.meta.size = 4, .committed = true, .has_shard = true};

    e.ballot = e.version = (struct sherd_ballot){.clock = 1, .epoch = 1};
    e.shard = (struct sherd_bytes){"ab", 2};
    listed->key = (struct sherd_bytes){"key", 3};
    listed->answers = sherd_answers_in(listed->seen, SHERD_SEEN_MAX);
    sherd_answers_add(&listed->answers, 0, NULL, 0);
    for (uint8_t slot = 1; slot < SLOTS; slot++) {
        listed->shards[slot] = e.shard;
        listed->shard_version[slot] = e.version;
        sherd_answers_add(&listed->answers, slot, &e, 1);
    }
    w->engine->end = SHERD_LISTING_END;
}

static void fail_the_repair(struct world *w)
{
    assert_int_equal(fake_op_count(w->engine), 1);
    fake_finish(w->engine, SHERD_NO_QUORUM);
    turn(w, false);
}

static void expect_a_pass_after(struct world *w, unsigned ms)
{
    unsigned before = w->engine->listings_opened;

    pass_time(w, ms - 50);
    assert_int_equal(w->engine->listings_opened, before);
    pass_time(w, 50);
    assert_int_equal(w->engine->listings_opened, before + 1);
}

static void what_failed_is_repeated_more_and_more_slowly(void **state)
{
    static const unsigned after_ms[] = {200, 400, 800, 1600, 2000, 2000};
    struct world *w = *state;

    make_learner(w, 0);
    w->engine->end = SHERD_LISTING_FAILED;
    turn(w, true);
    for (unsigned i = 0; i < LEN(after_ms); i++)
        expect_a_pass_after(w, after_ms[i]);
    assert_false(sherd_bit(w->sealed.report.rebuilt, 0));
}

static void a_rebuild_is_not_repeated_without_a_read_quorum(void **state)
{
    struct world *w = *state;
    const struct sherd_partition *p = &w->sealed.map->partitions[0];

    make_learner(w, 0);
    w->engine->end = SHERD_LISTING_FAILED;
    w->engine->silent[p->node[1]] = true;
    turn(w, true);
    pass_time(w, 5000);
    assert_int_equal(w->engine->listings_opened, 1);
    w->engine->silent[p->node[1]] = false;
    pass_time(w, 100);
    assert_int_equal(w->engine->listings_opened, 2);
}

/* Lets time pass, in which all that a rebuild inserts is answered so. How many passes began. */
static unsigned passes_within(struct world *w, unsigned ms, const struct sherd_answer *answer)
{
    unsigned before = w->engine->listings_opened;

    for (; ms > 0; ms -= 50) {
        for (struct fake_call *c; (c = fake_call(w->engine, SHERD_INSERT)) != NULL;)
            fake_answer(c, answer);
        pass_time(w, 50);
    }
    return w->engine->listings_opened - before;
}

static void rebuilds_without_room_take_turns(void **state)
{
    enum { LEARNERS = 4 };
    const struct sherd_answer ack = {.kind = SHERD_ACK};
    const struct sherd_answer full = {.kind = SHERD_NACK, .reason = SHERD_REASON_FULL};
    const struct sherd_entry deleted = {
        .ballot = {.clock = 1, .epoch = 1},
          .meta.flags = SHERD_META_TOMBSTONE, .committed = true
    };
    struct world *w = open_world(LEARNERS);
    struct sherd_listed *listed = &w->engine->listed[w->engine->listed_count++];
    unsigned at_once = 0;

    (void)state;
    listed->key = (struct sherd_bytes){"key", 3};
    listed->answers = sherd_answers_in(listed->seen, SHERD_SEEN_MAX);
    sherd_answers_add(&listed->answers, 1, &deleted, 1);
    sherd_answers_add(&listed->answers, 0, NULL, 0);
    sherd_answers_add(&listed->answers, 2, NULL, 0);
    for (uint16_t i = 0; i < LEARNERS; i++)
        make_learner(w, i);
    w->engine->heard = 7;
    turn(w, true); /* the listings never end by themselves */
    passes_within(w, 20000, &full);
    assert_int_equal(passes_within(w, 20000, &full), 4);
    assert_true(w->signals.full_until_ms > w->turn.now_ms);
    w->engine->end = SHERD_LISTING_END;
    for (unsigned ms = 0; ms < 5500; ms += 50) {
        unsigned begun = passes_within(w, 50, &ack);
        if (begun > at_once) at_once = begun;
    }
    assert_true(at_once > 1);
    for (uint16_t i = 0; i < LEARNERS; i++)
        assert_true(sherd_bit(w->sealed.report.rebuilt, i));
    close_world(w);
}

/* Until the pass that runs has its longest rest. */
static void fail_repairs_often(struct world *w)
{
    static const unsigned after_ms[] = {200, 400, 800, 1600, 3200, 6400, 12800, 25600, 30000};

    for (unsigned i = 0; i < LEN(after_ms); i++) {
        fail_the_repair(w);
        expect_a_pass_after(w, after_ms[i]);
    }
    fail_the_repair(w);
}

/* ... a catch-up of partition 0. */
static void fail_repairs(struct world *w)
{
    list_a_value(w);
    turn(w, true);
    w->signals.rescan_asked[0] = 1;
    turn(w, false);
    expect_a_pass_after(w, 1000);
    fail_repairs_often(w);
}

static void a_catch_up_whose_repairs_fail_rests_longer(void **state)
{
    struct world *w = *state;

    fail_repairs(w);
    turn(w, true); /* a new map may have replaced the node that refused */
    assert_int_equal(fake_op_count(w->engine), 1);
}

static void so_does_a_scan(void **state)
{
    struct world *w = *state;
    struct sherd_partition *p = &w->sealed.map->partitions[0];

    p->open[1] = p->open[0];
    p->open_count = 2;
    list_a_value(w);
    turn(w, true);
    fail_repairs_often(w);
}

static void the_operator_can_end_that_rest(void **state)
{
    struct world *w = *state;

    fail_repairs(w);
    w->signals.recover_asked++;
    w->engine->listed_count = 0; /* passes end at once */
    pass_time(w, 1000);
    assert_int_equal(w->signals.recover_done, 1);
}

/* Two values that do not give their checksum, whose repairs end so; then the next pass begins. */
static void rebuild_in_vain(struct world *w, enum sherd_outcome first, enum sherd_outcome second)
{
    make_learner(w, 0);
    list_a_value(w);
    list_a_value(w);
    turn(w, true);
    assert_null(fake_call(w->engine, SHERD_INSERT));
    fake_finish(w->engine, first);
    fake_finish(w->engine, second);
    turn(w, false);
    expect_a_pass_after(w, 200);
}

/* A holder that did not answer may have the shard that would do. */
static void a_value_that_may_yet_be_verified_is_waited_for(void **state)
{
    struct world *w = *state;

    rebuild_in_vain(w, SHERD_DAMAGED, SHERD_TIMEOUT);
    assert_null(fake_call(w->engine, SHERD_INSERT));
}

static void a_value_that_cannot_be_verified_does_not_stop_a_rebuild(void **state)
{
    struct world *w = *state;

    rebuild_in_vain(w, SHERD_DAMAGED, SHERD_DAMAGED);
    assert_true(w->engine->options.with_all_shards); /* one of the first k may lack them */
    assert_int_equal(fake_call_count(w->engine, SHERD_INSERT), 2);
    for (unsigned i = 0; i < 2; i++)
        fake_answer_kind(fake_call(w->engine, SHERD_INSERT), SHERD_ACK);
    turn(w, false);
    assert_true(sherd_bit(w->sealed.report.rebuilt, 0));

    w->sealed.report.rebuilt[0] = 0; /* the next rebuild is as careful */
    turn(w, true);
    assert_null(fake_call(w->engine, SHERD_INSERT));
    assert_int_equal(fake_op_count(w->engine), 2);
}

/* The two voters hold a write of the epoch before, and its repair fails. */
static bool is_rebuilt_despite_undecided(struct world *w, uint8_t flags)
{
    struct sherd_partition *p = &w->sealed.map->partitions[0];
    struct sherd_seen *seen = &w->engine->listed[0].seen[0];

    make_learner(w, 0);
    w->sealed.report.live = w->engine->epoch = p->epoch = 2;
    p->open_count = 2;
    p->open[1] = p->open[0];
    p->open[1].epoch = p->epoch;
    p->open[1].voters = p->voters;
    list_a_value(w);
    seen->committed = 0;
    seen->meta.flags = flags;
    turn(w, true);
    fail_the_repair(w);
    return sherd_bit(w->sealed.report.rebuilt, 0);
}

static void a_write_that_cannot_be_finished_does_not_stop_a_rebuild(void **state)
{
    assert_true(is_rebuilt_despite_undecided(*state, 0));
}

static void that_of_a_transaction_does(void **state)
{
    assert_false(is_rebuilt_despite_undecided(*state, SHERD_META_PROVISIONAL));
}

static void what_a_scan_found_no_room_for_is_left_to_a_catch_up(void **state)
{
    struct world *w = *state;
    struct sherd_partition *p = &w->sealed.map->partitions[0];

    p->open[1] = p->open[0];
    p->open_count = 2;
    list_a_value(w);
    turn(w, true);
    fake_finish(w->engine, SHERD_FULL);
    turn(w, false);
    assert_true(sherd_bit(w->sealed.report.scanned, 0));
    assert_int_equal(sherd_recovery_backlog(w->recovery), 1);
    expect_a_pass_after(w, 2000);
}

/* All voters hold it but the first; at 4+2 they are five. */
static bool is_scanned_despite_nonsense(struct world *w, uint8_t k, uint8_t m)
{
    struct sherd_partition *p = &w->sealed.map->partitions[0];
    struct sherd_seen *value = w->engine->listed[0].seen;

    w->sealed.map->namespaces.list[0].k = p->k = k;
    w->sealed.map->namespaces.list[0].m = p->m = m;
    p->voters = p->open[0].voters = sherd_slots_below((uint8_t)(k + m));
    for (uint8_t slot = SLOTS; slot < k + m; slot++)
        p->node[slot] = p->open[0].node[slot] = slot;
    p->open[1] = p->open[0];
    p->open_count = 2;
    list_a_value(w);
    w->engine->heard = w->engine->listed[0].answers.heard = p->voters;
    value->holds = value->committed = value->shards = p->voters & ~1U;
    turn(w, true);
    fake_finish(w->engine, SHERD_DAMAGED);
    turn(w, false);
    return sherd_bit(w->sealed.report.scanned, 0);
}

static void nonsense_that_q_voters_hold_keeps_no_epoch_open(void **state)
{
    assert_true(is_scanned_despite_nonsense(*state, 4, 2));
}

static void nonsense_that_fewer_hold_does(void **state)
{
    assert_false(is_scanned_despite_nonsense(*state, 1, 2));
}

/* The pass that runs gets one key, which is in order; then a voter is not heard any more. */
static void cut_short(struct world *w)
{
    struct sherd_seen *seen = &w->engine->listed[0].seen[0];

    list_a_value(w);
    seen->holds = seen->committed = seen->shards = 7;
    w->engine->end = SHERD_LISTING_WAIT;
    turn(w, false);
    w->engine->end = SHERD_LISTING_FAILED;
    turn(w, false);
    w->engine->listed_count = 0;
    w->engine->end = SHERD_LISTING_WAIT;
}

static void begin_scan(struct world *w)
{
    struct sherd_partition *p = &w->sealed.map->partitions[0];

    p->open[1] = p->open[0];
    p->open_count = 2;
    turn(w, true);
}

static void expect_a_pass_behind(struct world *w, const char *key)
{
    expect_a_pass_after(w, 200);
    assert_int_equal(w->engine->options.after.size, strlen(key));
    assert_memory_equal(w->engine->options.after.data, key, strlen(key));
}

static void a_pass_that_was_cut_short_goes_on_there(void **state)
{
    begin_scan(*state);
    cut_short(*state);
    expect_a_pass_behind(*state, "key");
}

static void also_if_repairs_behind_that_have_failed(void **state)
{
    struct world *w = *state;
    struct sherd_seen *seen = &w->engine->listed[0].seen[0];

    list_a_value(w);
    seen->holds = seen->committed = seen->shards = 7;
    w->engine->end = SHERD_LISTING_WAIT;
    begin_scan(w);
    list_a_value(w);
    w->engine->listed[1].key = (struct sherd_bytes){"next", 4};
    turn(w, false);
    fail_the_repair(w);
    expect_a_pass_behind(w, "key");
}

static void not_in_another_epoch(void **state)
{
    struct world *w = *state;

    begin_scan(w);
    cut_short(w);
    w->sealed.report.live = w->engine->epoch = ++w->sealed.map->partitions[0].epoch;
    expect_a_pass_behind(w, "");
}

static void nor_with_another_memory(void **state)
{
    struct world *w = *state;

    make_learner(w, 0);
    turn(w, true);
    cut_short(w);
    w->sealed.map->partitions[0].incarnation[0]++;
    expect_a_pass_behind(w, "");
}

static void nor_behind_what_not_all_were_heard_of(void **state)
{
    struct world *w = *state;

    begin_scan(w);
    w->engine->heard = 3;
    cut_short(w);
    expect_a_pass_behind(w, "");
}

static void nor_behind_a_key_in_doubt(void **state)
{
    struct world *w = *state;

    list_a_value(w);
    begin_scan(w);
    fail_the_repair(w);
    expect_a_pass_behind(w, "");
}

static void nor_a_catch_up_that_was_asked_for_anew(void **state)
{
    struct world *w = *state;

    turn(w, true);
    w->signals.rescan_asked[0] = 1;
    turn(w, false);
    expect_a_pass_after(w, 1000);
    cut_short(w);
    w->signals.rescan_asked[0] = 1;
    expect_a_pass_behind(w, "");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_failed_is_repeated_more_and_more_slowly),
        TEST(a_rebuild_is_not_repeated_without_a_read_quorum),
        cmocka_unit_test(rebuilds_without_room_take_turns),
        TEST(a_catch_up_whose_repairs_fail_rests_longer),
        TEST(so_does_a_scan),
        TEST(a_pass_that_was_cut_short_goes_on_there),
        TEST(also_if_repairs_behind_that_have_failed),
        TEST(not_in_another_epoch),
        TEST(nor_with_another_memory),
        TEST(nor_behind_what_not_all_were_heard_of),
        TEST(nor_behind_a_key_in_doubt),
        TEST(nor_a_catch_up_that_was_asked_for_anew),
        TEST(what_a_scan_found_no_room_for_is_left_to_a_catch_up),
        TEST(nonsense_that_q_voters_hold_keeps_no_epoch_open),
        TEST(nonsense_that_fewer_hold_does),
        TEST(the_operator_can_end_that_rest),
        TEST(a_write_that_cannot_be_finished_does_not_stop_a_rebuild),
        TEST(that_of_a_transaction_does),
        TEST(a_value_that_may_yet_be_verified_is_waited_for),
        TEST(a_value_that_cannot_be_verified_does_not_stop_a_rebuild),
    };

    return cmocka_run_group_tests_name("recovery: again", tests, NULL, NULL);
}
