/* What the own service lists is looked after: keys finished, repaired, forgotten. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <sherd/ecc.h>

#include "coord/map/decision.h"
#include "tests/unit/server/recovery/sweep_world.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

static void undecided_keys_are_finished_a_few_at_a_time(void **state)
{
    struct world *w = *state;

    for (unsigned i = 0; i < 70; i++)
        add_to_page(w, 0, i);
    answer_lists(w, SHERD_LIST_UNDECIDED);
    assert_int_equal(fake_op_count(w->engine), 64);
    assert_int_equal(w->engine->ops[0]->kind, SHERD_OP_FINISH);
    for (int i = 0; i < 6; i++)
        fake_finish(w->engine, SHERD_OK);
    pass_time(w, 1000);
    assert_int_equal(fake_op_count(w->engine), 64);
    assert_int_equal(w->progress.swept, 6);
    assert_non_null(list_call(w, SHERD_LIST_UNDECIDED)); /* the page is worked off */
}

static void keys_that_clients_ask_for_have_a_few_places(void **state)
{
    struct world *w = *state;

    for (unsigned i = 0; i < 40; i++)
        add_to_page(w, 0, i / 2);
    answer_lists(w, SHERD_LIST_ASKED);
    assert_int_equal(fake_op_count(w->engine), 16);
    assert_int_equal(w->engine->ops[15]->kind, SHERD_OP_SETTLE);
    assert_memory_not_equal(w->engine->ops[0]->key.data, w->engine->ops[1]->key.data,
                            w->engine->ops[0]->key.size);
}

static void a_key_is_finished_by_one_job_at_a_time(void **state)
{
    struct world *w = *state;

    add_to_page(w, 0, 0);
    answer_lists(w, SHERD_LIST_UNDECIDED);
    add_to_page(w, 0, 1);
    pass_time(w, 500);
    answer_lists(w, SHERD_LIST_UNDECIDED);
    assert_int_equal(fake_op_count(w->engine), 2);
}

static void large_values_wait_for_others_unless_those_are_stuck(void **state)
{
    struct world *w = *state;

    w->entry.meta.size = 4 << 20;
    for (unsigned i = 0; i < 8; i++)
        add_to_page(w, 0, i);
    answer_lists(w, SHERD_LIST_REPAIR);
    assert_int_equal(fake_op_count(w->engine), 1);
    pass_time(w, 500);
    assert_int_equal(fake_op_count(w->engine), 2);
    w->signals.is_tight = true;
    pass_time(w, 1000);
    assert_int_equal(fake_op_count(w->engine), 2);
}

/* What was listed as a tombstone may be a large value by the time that it is read. */
static void any_key_may_be_as_large_as_what_came_lately(void **state)
{
    struct world *w = *state;

    w->signals.lately_size = 4 << 20;
    for (unsigned i = 0; i < 3; i++)
        add_to_page(w, 0, i);
    answer_lists(w, SHERD_LIST_REPAIR);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(fake_op_count(w->engine), 1);
        fake_finish(w->engine, SHERD_OK);
        turn(w);
    }
    assert_int_equal(w->progress.repaired, 3);
}

static void a_page_is_asked_for_again_only_when_due(void **state)
{
    struct world *w = *state;

    answer_lists(w, SHERD_LIST_UNDECIDED);
    pass_time(w, 450);
    assert_null(list_call(w, SHERD_LIST_UNDECIDED));
    pass_time(w, 50);
    assert_non_null(list_call(w, SHERD_LIST_UNDECIDED));
}

static void a_broken_page_is_dropped(void **state)
{
    struct world *w = *state;

    memset(w->page, 0xff, 100);
    w->page_size = 100;
    answer_lists(w, SHERD_LIST_UNDECIDED);
    assert_int_equal(fake_op_count(w->engine), 0);
    pass_time(w, 500);
    assert_non_null(list_call(w, SHERD_LIST_UNDECIDED));
}

static void a_repair_is_tried_until_it_succeeds(void **state)
{
    struct world *w = *state;

    add_to_page(w, 0, 0);
    add_to_page(w, 0, 0); /* listed twice, repaired once */
    answer_lists(w, SHERD_LIST_REPAIR);
    assert_int_equal(fake_op_count(w->engine), 1);
    assert_int_equal(w->engine->ops[0]->kind, SHERD_OP_REPAIR);
    assert_int_equal(sherd_sweep_backlog(w->sweep), 1);
    fake_finish(w->engine, SHERD_NO_QUORUM);
    turn(w);
    assert_int_equal(fake_op_count(w->engine), 0);
    pass_time(w, 250);
    assert_int_equal(fake_op_count(w->engine), 1);
    fake_finish(w->engine, SHERD_OK);
    pass_time(w, 5000);
    assert_int_equal(w->engine->op_count, 2);
    assert_int_equal(sherd_sweep_backlog(w->sweep), 0);
    assert_int_equal(w->progress.repaired, 1);
}

static void a_repair_is_overdue_only_while_it_takes_long(void **state)
{
    struct world *w = *state;

    add_to_page(w, 0, 0);
    answer_lists(w, SHERD_LIST_REPAIR);
    fake_finish(w->engine, SHERD_NO_QUORUM);
    pass_time(w, 1000);
    assert_false(sherd_sweep_has_overdue_repairs(w->sweep));
    pass_time(w, 2000);
    assert_true(sherd_sweep_has_overdue_repairs(w->sweep));
    fake_finish(w->engine, SHERD_OK);
    assert_false(sherd_sweep_has_overdue_repairs(w->sweep));
}

/* What was written while a repair ran may lack a shard that the repair did not see missing. */
static void a_key_listed_while_it_is_repaired_is_repaired_again(void **state)
{
    struct world *w = *state;

    add_to_page(w, 0, 0);
    answer_lists(w, SHERD_LIST_REPAIR);
    assert_int_equal(fake_op_count(w->engine), 1);
    pass_time(w, 500); /* until it is asked for a page again; `page` still has the key */
    answer_lists(w, SHERD_LIST_REPAIR);
    assert_int_equal(w->engine->op_count, 1); /* one at a time */
    fake_finish(w->engine, SHERD_OK);
    turn(w);
    assert_int_equal(w->engine->op_count, 2);
    fake_finish(w->engine, SHERD_OK);
    pass_time(w, 400);
    assert_int_equal(w->engine->op_count, 2);
    assert_int_equal(sherd_sweep_backlog(w->sweep), 0);
}

static void a_repair_waits_for_silent_holders(void **state)
{
    struct world *w = *state;

    w->engine->silent[2] = true;
    add_to_page(w, 0, 0);
    answer_lists(w, SHERD_LIST_REPAIR);
    pass_time(w, 10000);
    assert_int_equal(w->engine->op_count, 0);
    w->engine->silent[2] = false;
    pass_time(w, 4000);
    assert_int_equal(fake_op_count(w->engine), 1);
}

/* However often it failed before. */
static void a_repair_that_is_repeated_is_tried_again_soon(void **state)
{
    struct world *w = *state;
    size_t count;

    add_to_page(w, 0, 0);
    answer_lists(w, SHERD_LIST_REPAIR);
    for (int i = 0; i < 4; i++) {
        fake_finish(w->engine, SHERD_NO_QUORUM);
        pass_time(w, 4000);
    }
    answer_lists(w, SHERD_LIST_REPAIR);
    fake_finish(w->engine, SHERD_OK);
    turn(w);
    assert_int_equal(fake_op_count(w->engine), 1);
    fake_finish(w->engine, SHERD_NO_QUORUM);
    count = w->engine->op_count;
    pass_time(w, 250);
    assert_int_equal(w->engine->op_count, count + 1);
}

static void nothing_of_a_dropped_namespace_is_repaired(void **state)
{
    struct world *w = *state;

    w->engine->silent[2] = true;
    add_to_page(w, 0, 0);
    answer_lists(w, SHERD_LIST_REPAIR);
    assert_int_equal(sherd_sweep_backlog(w->sweep), 1);
    w->sealed.map->namespaces.list[0] = (struct sherd_namespace){0};
    w->sealed.map->namespaces.next_id = 1;
    pass_time(w, 1000);
    assert_int_equal(sherd_sweep_backlog(w->sweep), 0);
}

/* Being listed takes a key off the list: the service sends the page again until it has arrived. */
static void a_lost_page_is_asked_for_again(void **state)
{
    const struct sherd_answer page = {.kind = SHERD_PAGE, .flags = SHERD_ANSWER_END};
    struct world *w = *state;
    struct fake_call *call;

    turn(w);
    call = list_call(w, SHERD_LIST_REPAIR);
    assert_int_equal(call->request.since, 0);
    fake_answer(call, NULL);
    pass_time(w, 500);
    call = list_call(w, SHERD_LIST_REPAIR);
    assert_int_equal(call->request.since, 0);
    fake_answer(call, &page);
    pass_time(w, 500);
    assert_int_equal(list_call(w, SHERD_LIST_REPAIR)->request.since, 1);
    assert_int_equal(w->signals.rescan_asked[0], 0);
}

/* As many as there is room for, which wait for a silent node. */
static struct sherd_repairs *waiting_repairs(struct world *w)
{
    struct sherd_repairs *q;
    char text[16];

    w->engine->silent[1] = true;
    assert_int_equal(sherd_repairs_new(&q), 0);
    while (sherd_repairs_has_room(q)) {
        int size = snprintf(text, sizeof(text), "%u", sherd_repairs_count(q));
        sherd_repairs_add(q, (struct sherd_bytes){text, (size_t)size}, 0, &w->turn);
    }
    assert_int_equal(w->signals.rescan_asked[0], 0);
    return q;
}

/* A second after one was added, so much later. */
static uint32_t count_with_one_more(struct world *w, struct sherd_repairs *q, uint64_t later_ms)
{
    w->turn.now_ms += later_ms;
    sherd_repairs_add(q, (struct sherd_bytes){"k", 1}, 0, &w->turn);
    w->turn.now_ms += 1000;
    sherd_repairs_turn(q, &w->sealed, &w->turn);
    return sherd_repairs_count(q);
}

static void repairs_that_wait_too_long_make_room_for_others(void **state)
{
    struct world *w = *state;
    struct sherd_repairs *q = waiting_repairs(w);

    w->turn.now_ms += 50000;
    sherd_repairs_turn(q, &w->sealed, &w->turn);
    assert_false(sherd_repairs_has_room(q));
    w->turn.now_ms += 10000;
    sherd_repairs_turn(q, &w->sealed, &w->turn);
    assert_int_equal(sherd_repairs_count(q), 0);
    assert_int_not_equal(w->signals.rescan_asked[0], 0);
    for (unsigned i = 0; i < 5; i++) /* those that were queued behind do not wait as long again */
        assert_int_equal(count_with_one_more(w, q, 1000), 0);
    assert_int_equal(count_with_one_more(w, q, 10000), 1); /* that of another outage does */
    sherd_repairs_free(q);
}

/* As while a node refuses all its shards. */
static void repairs_that_go_on_failing_make_room_for_others(void **state)
{
    struct world *w = *state;
    struct sherd_repairs *q = waiting_repairs(w);

    w->engine->silent[1] = false;
    for (unsigned ms = 0; ms < 10000; ms += 10) {
        w->turn.now_ms += 10;
        sherd_repairs_turn(q, &w->sealed, &w->turn);
        while (fake_op_count(w->engine) > 0)
            fake_finish(w->engine, SHERD_NO_QUORUM);
        w->engine->op_count = 0; /* it has room for fewer than these */
    }
    assert_int_equal(sherd_repairs_count(q), 256);       /* of 4096 */
    assert_int_equal(w->signals.rescan_asked[0], 1 | 2); /* both partitions */
    sherd_repairs_free(q);
}

/* Each takes so long that another one is due again when it ends. */
static void repairs_that_fail_slowly_take_turns(void **state)
{
    enum { AT_ONCE = 32, KEYS = 2 * AT_ONCE + 1 };
    struct world *w = *state;
    struct sherd_repairs *q;
    char text[16];
    struct sherd_bytes last;

    assert_int_equal(sherd_repairs_new(&q), 0);
    for (unsigned i = 0; i < KEYS; i++) {
        last = key_of(0, i, text);
        sherd_repairs_add(q, last, 0, &w->turn);
    }
    for (unsigned round = 0; round < 2; round++) {
        sherd_repairs_turn(q, &w->sealed, &w->turn);
        w->turn.now_ms += 3000;
        sherd_repairs_turn(q, &w->sealed, &w->turn);
        for (unsigned i = 0; i < AT_ONCE; i++)
            fake_finish(w->engine, SHERD_NO_QUORUM);
    }
    sherd_repairs_turn(q, &w->sealed, &w->turn);
    assert_int_equal(w->engine->ops[KEYS - 1]->key.size, last.size);
    assert_memory_equal(w->engine->ops[KEYS - 1]->key.data, last.data, last.size);
    sherd_repairs_free(q);
}

static void more_repairs_than_fit_become_a_rescan(void **state)
{
    struct world *w = *state;
    struct sherd_repairs *q = waiting_repairs(w);
    char text[16];

    sherd_repairs_add(q, key_of(1, 0, text), 0, &w->turn);
    assert_int_equal(w->signals.rescan_asked[0], 2);
    sherd_repairs_free(q);
}

static void without_a_write_quorum_keys_have_less_time(void **state)
{
    struct world *w = *state;

    begin_outage(w);
    for (unsigned i = 0; i < 10; i++)
        add_to_page(w, 1, i);
    add_to_page(w, 0, 0);
    answer_lists(w, SHERD_LIST_UNDECIDED);
    assert_int_equal(fake_op_count(w->engine), 11);
    assert_int_equal(w->engine->ops[9]->timeout_ms, SHERD_JOB_TIMEOUT_MS);
    assert_int_equal(w->engine->ops[10]->timeout_ms, SHERD_SWEEP_TIMEOUT_MS);
}

static void where_others_would_wait_each_is_tried_briefly_in_turn(void **state)
{
    struct world *w = *state;
    char text[16];

    begin_outage(w);
    w->signals.lately_size = 4 << 20;
    w->signals.is_tight = true;
    for (unsigned i = 0; i < 10; i++)
        add_to_page(w, 1, i);
    answer_lists(w, SHERD_LIST_UNDECIDED);
    for (unsigned i = 0; i < 10; i++) {
        const struct sherd_op *op = fake_op(w->engine, SHERD_OP_FINISH);
        assert_memory_equal(op->key.data, key_of(1, i, text).data, op->key.size);
        assert_in_range(op->timeout_ms, 1, 500);
        assert_null(w->jobs.first_waiting);
        fake_finish(w->engine, SHERD_NO_QUORUM);
        turn(w);
    }
}

static void small_ones_hold_nobody_up_and_need_no_turns(void **state)
{
    struct world *w = *state;

    begin_outage(w);
    w->signals.is_tight = true;
    w->entry.meta.size = 4 << 20;
    add_to_page(w, 0, 0);
    w->entry.meta.size = 1000;
    for (unsigned i = 0; i < 10; i++)
        add_to_page(w, 1, i);
    answer_lists(w, SHERD_LIST_UNDECIDED);
    fake_finish(w->engine, SHERD_OK); /* they have waited for it */
    sherd_jobs_turn(&w->jobs, w->turn.now_ms, &w->signals);
    assert_int_equal(fake_op_count(w->engine), 10);
}

static void leftovers_that_could_not_be_deleted_take_no_place(void **state)
{
    struct world *w = *state;
    uint8_t bytes[SHERD_DECISION_KEY_BYTES];
    unsigned writable = 0;

    begin_outage(w);
    for (uint64_t clock = 1; clock <= 30; clock++) {
        sherd_decision_key((struct sherd_ballot){.clock = clock}, bytes);
        add_key_to_page(w, (struct sherd_bytes){bytes, sizeof(bytes)});
        writable += sherd_hash_key(FAKE_ENGINE_CLUSTER, bytes, sizeof(bytes)) % 2 == 0;
    }
    answer_lists(w, SHERD_LIST_LEFTOVERS);
    assert_in_range(writable, 1, 29);
    assert_int_equal(fake_op_count(w->engine), writable);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(undecided_keys_are_finished_a_few_at_a_time),
        CASE(keys_that_clients_ask_for_have_a_few_places),
        CASE(large_values_wait_for_others_unless_those_are_stuck),
        CASE(a_key_is_finished_by_one_job_at_a_time),
        CASE(large_values_wait_for_others_unless_those_are_stuck),
        CASE(any_key_may_be_as_large_as_what_came_lately),
        CASE(a_page_is_asked_for_again_only_when_due),
        CASE(a_broken_page_is_dropped),
        CASE(a_repair_is_tried_until_it_succeeds),
        CASE(a_repair_is_overdue_only_while_it_takes_long),
        CASE(a_key_listed_while_it_is_repaired_is_repaired_again),
        CASE(a_repair_waits_for_silent_holders),
        CASE(a_repair_that_is_repeated_is_tried_again_soon),
        CASE(nothing_of_a_dropped_namespace_is_repaired),
        CASE(a_lost_page_is_asked_for_again),
        CASE(repairs_that_wait_too_long_make_room_for_others),
        CASE(repairs_that_go_on_failing_make_room_for_others),
        CASE(repairs_that_fail_slowly_take_turns),
        CASE(more_repairs_than_fit_become_a_rescan),
        CASE(without_a_write_quorum_keys_have_less_time),
        CASE(where_others_would_wait_each_is_tried_briefly_in_turn),
        CASE(small_ones_hold_nobody_up_and_need_no_turns),
        CASE(leftovers_that_could_not_be_deleted_take_no_place),
    };

    return cmocka_run_group_tests_name("sweep", tests, NULL, NULL);
}
