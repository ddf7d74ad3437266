/* Which voters a write at 4+2 names, and the code that follows. Sets of slots are in hex. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/operation/phases.h"

static const struct sherd_partition partition = {
    .k = 4, .m = 2, .voters = 0x3f, .node = {0, 1, 2, 3, 4, 5}
};
static struct sherd_operation op;
static struct sherd_env env;
static struct sherd_turn turn = {.op = &op, .env = &env};

static void begin(void)
{
    op = (struct sherd_operation){
        .key = {"k", 1},
          .partition = &partition
    };
    op.writer.voters = op.writer.members = partition.voters;
    env.reachable = 0x3f;
    env.late = env.straggling = 0;
}

static uint32_t members(void) { return sherd_op_choose_members(&turn, 0, 4); }

static void who_is_out_of_reach_is_left_out_unless_it_is_needed(void **)
{
    begin();
    assert_int_equal(members(), 0x3f);
    env.reachable = 0x0f;
    env.late = 0x10;
    assert_int_equal(members(), 0x0f);
    assert_int_equal(sherd_op_choose_members(&turn, 0x20, 4), 0x2f);
    assert_int_equal(sherd_op_choose_members(&turn, 0, 5), 0x1f);
    assert_int_equal(sherd_op_choose_members(&turn, 0, 6), 0x3f);
}

static void stragglers_are_spared_after_those_that_refuse(void **)
{
    begin();
    env.straggling = 0x03;
    assert_int_equal(members(), 0x3c);
    op.writer.denied = 0x20;
    assert_int_equal(members(), 0x1f);
}

static void who_refused_for_a_rival_stays(void **)
{
    begin();
    op.writer.setbacks = UINT8_MAX;
    op.writer.stale = 0x03;
    op.writer.contested = 0x01;
    assert_int_equal(members(), 0x3d);
}

static void a_refusal_that_may_pass_is_borne_six_times_but_not_by_a_transaction(void **)
{
    begin();
    op.writer.damaged = 0x01;
    op.writer.setbacks = 5;
    assert_int_equal(members(), 0x3f);
    op.own_clock = 1;
    assert_int_equal(members(), 0x3e);
    op.own_clock = 0;
    op.writer.setbacks = 6;
    assert_int_equal(members(), 0x3e);
}

static void a_new_value_does_without_one_full_voter_and_a_delete_without_two(void **)
{
    begin();
    op.writer.full = 0x01;
    assert_int_equal(members(), 0x3e);
    op.writer.full = 0x03;
    assert_int_equal(members(), 0x3f);
    op.writer.from_reserve = true;
    assert_int_equal(members(), 0x3c);
}

static void other_writes_avoid_a_refusal_for_a_second(void **)
{
    static struct sherd_met met;

    begin();
    env.met = &met;
    op.writer.full = 0x01;
    op.writer.silent = 0x02; /* the owner knows when that is back */
    sherd_op_note_refusals(&turn);
    begin();
    env.now_us += 999999;
    assert_int_equal(members(), 0x3e);
    op.writer.from_reserve = true;
    assert_int_equal(members(), 0x3f);
    begin();
    env.now_us++;
    assert_int_equal(members(), 0x3f);
    env.met = nullptr;
}

static uint8_t k_with(uint32_t slots, uint16_t flags)
{
    struct sherd_meta meta = {.size = 8, .flags = flags};

    sherd_op_name_members(&op, slots, &meta);
    assert_int_equal(meta.left_out, 0x3f & ~slots);
    return meta.k;
}

static void the_code_keeps_m_parity_shards_among_the_members(void **)
{
    begin();
    assert_int_equal(k_with(0x3f, 0), 0);
    assert_int_equal(k_with(0x3e, 0), 3);
    assert_int_equal(k_with(0x1e, 0), 2);
    assert_int_equal(k_with(0x3f, SHERD_META_WHOLE), 1);
    assert_int_equal(k_with(0x1e, SHERD_META_TOMBSTONE), 0);
}

static void a_voter_whose_record_stays_crowded_is_left_out(void **)
{
    begin();
    op.writer.crowded = op.writer.contested = 0x01;
    op.attempts = 5;
    assert_int_equal(members(), 0x3f);
    op.attempts = 6;
    assert_int_equal(members(), 0x3e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_is_out_of_reach_is_left_out_unless_it_is_needed),
        cmocka_unit_test(stragglers_are_spared_after_those_that_refuse),
        cmocka_unit_test(who_refused_for_a_rival_stays),
        cmocka_unit_test(a_voter_whose_record_stays_crowded_is_left_out),
        cmocka_unit_test(a_refusal_that_may_pass_is_borne_six_times_but_not_by_a_transaction),
        cmocka_unit_test(a_new_value_does_without_one_full_voter_and_a_delete_without_two),
        cmocka_unit_test(other_writes_avoid_a_refusal_for_a_second),
        cmocka_unit_test(the_code_keeps_m_parity_shards_among_the_members),
    };

    return cmocka_run_group_tests_name("members", tests, nullptr, nullptr);
}
