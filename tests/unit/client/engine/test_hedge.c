/* When a read asks one more node (hedge.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"

/* Waves of 256 answers, of which every other takes a little longer. */
static void waves_that_differ_as_usual_are_not_hedged(void **state)
{
    struct sherd_hedge h = {.delay_us = SHERD_HEDGE_FIRST_US};
    uint64_t now_us = 0;

    (void)state;
    for (unsigned wave = 0; wave < 200; wave++) {
        uint64_t took_us = wave % 2 ? 3000 : 2000;

        assert_true(took_us <= h.delay_us);
        now_us += took_us;
        for (unsigned i = 0; i < 256; i++)
            sherd_hedge_note(&h, took_us, now_us);
    }
    assert_int_equal(h.delay_us, 3000);
    for (unsigned i = 0; i < 3000; i++)
        sherd_hedge_note(&h, 100, now_us += 100);
    assert_int_equal(h.delay_us, SHERD_HEDGE_US_MIN);
}

/* Nodes look at their messages every 100 ms. */
static void a_few_slow_reads_are_enough_to_hedge_later(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    set_modes(f, FAKE_SLOW);
    for (int i = 0; i < 4; i++)
        check_value(f, "k", TEXT("v"));
    assert_true(sherd_engine_hedge(e)->delay_us > 4 * SHERD_HEDGE_FIRST_US);
}

static void a_node_is_waited_for_only_while_it_may_be_answering(void **state)
{
    struct sherd_hedge h = {.delay_us = SHERD_HEDGE_QUEUES_US - 1};

    (void)state;
    assert_false(sherd_hedge_is_in_vain(&h, 0, 5000000));
    sherd_hedge_raise(&h, 40000);
    assert_true(sherd_hedge_is_in_vain(&h, 39999, 5000000));
    assert_false(sherd_hedge_is_in_vain(&h, 40000, 5000000));
    assert_false(sherd_hedge_is_in_vain(&h, 30000, 100000));
    sherd_hedge_raise(&h, 400000);
    assert_true(sherd_hedge_is_in_vain(&h, 900000, 5000000));
    assert_false(sherd_hedge_is_in_vain(&h, 900000, 3000000));
    assert_false(sherd_hedge_is_in_vain(&h, SHERD_HEDGE_QUIET_US_MAX, 60000000));
}

/* Begins a read of nodes that say nothing now, but look as if they were behind a full link. */
static struct sherd_run *read_behind_queues(struct fixture *f, struct sherd_op *op)
{
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_run *run;

    greet_all(f);
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    set_modes(f, FAKE_SILENT);
    run = sherd_engine_pool(e)->free_runs;
    *op = (struct sherd_op){.kind = SHERD_OP_GET, .key = TEXT("k"), .timeout_ms = 60000};
    assert_int_equal(sherd_submit(f->client, op), 0);
    assert_int_equal(sherd_poll(f->client, 0), 0);
    sherd_engine_hedge(e)->delay_us = SHERD_HEDGE_US_MAX;
    sherd_engine_env_builder(e)->are_all_well = false;
    for (uint16_t node = 0; node < f->cluster->n; node++) {
        struct sherd_peer *p = sherd_peers_of(sherd_engine_peers(e), node);
        p->slow = p->late = p->straggling = p->overdue = false;
        p->heard_us = sherd_engine_peers(e)->polled_us;
        p->ponged_id = run->ping_before;
        p->wave.last_id = 1;
    }
    return run;
}

/* Those that the read is told to wait for, a bit for each node. */
static uint32_t queued_nodes(struct sherd_engine *e, const struct sherd_run *run)
{
    struct sherd_env env;
    uint32_t nodes = 0;

    sherd_env_builder_build(sherd_engine_env_builder(e), run,
                            &(struct sherd_event){.kind = SHERD_EVENT_TIMER}, &env);
    for (uint32_t rest = env.queued; rest != 0; rest &= rest - 1)
        nodes |= 1U << run->op.partition->node[sherd_slots_first(rest)];
    return nodes;
}

static void a_read_is_told_whose_answers_are_coming(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_op op;
    struct sherd_run *run = read_behind_queues(f, &op);

    sherd_peers_of(sherd_engine_peers(e), 0)->slow = true;
    sherd_peers_of(sherd_engine_peers(e), 1)->heard_us -= SHERD_HEDGE_QUIET_US_MAX;
    sherd_peers_of(sherd_engine_peers(e), 2)->ponged_id++;
    sherd_peers_of(sherd_engine_peers(e), 3)->late = true;
    assert_int_equal(queued_nodes(e, run), 1 << 4 | 1 << 5);
    run->op.deadline_us = sherd_engine_peers(e)->now_us;
    assert_int_equal(queued_nodes(e, run), 0);
    sherd_engine_forget(e, &op);
}

/* The delay is the longest after any pause, too. */
static void on_an_idle_link_no_hedge_is_put_off(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_op op;
    struct sherd_run *run = read_behind_queues(f, &op);

    assert_int_not_equal(queued_nodes(e, run), 0);
    for (uint16_t node = 2; node < f->cluster->n; node++) {
        sherd_peers_of(sherd_engine_peers(e), node)->wave.last_id = 0;
        sherd_peers_of(sherd_engine_peers(e), node)->queued_count = 0;
    }
    assert_int_equal(queued_nodes(e, run), 0);
    sherd_engine_forget(e, &op);
}

/* Else those who wait for the link are given up, though they will not ask that node. */
static void a_silent_node_does_not_make_reads_look_long(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    const struct sherd_run *last;

    greet_all(f);
    sherd_engine_peers(e)->tick_us =
        UINT64_MAX; /* nobody is judged: the first slot is asked first */
    sherd_engine_flow(e)->straggler_us = SHERD_LATE_US;
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    last = sherd_engine_pool(e)->free_runs;
    sherd_engine_hedge(e)->delay_us = SHERD_HEDGE_US_MAX;
    sherd_engine_flow(e)->congestion.flight_us = 0;
    atomic_store(&f->cluster->modes[last->op.partition->node[0]], FAKE_SILENT);
    check_value(f, "k", TEXT("v"));
    assert_int_not_equal(stats_of(f)->hedges, 0);
    assert_int_equal(sherd_engine_flow(e)->congestion.flight_us, 0);
}

/* The slots that a read would ask first, were it to begin now. */
static uint32_t favoured_now(struct sherd_engine *e, const struct sherd_run *run)
{
    struct sherd_env env;

    sherd_env_builder_survey(sherd_engine_env_builder(e));
    sherd_env_builder_build(sherd_engine_env_builder(e), run,
                            &(struct sherd_event){.kind = SHERD_EVENT_START}, &env);
    return env.favoured;
}

/* The read's hedge is due, while it has not heard `silent`. */
static void hedge_now(struct sherd_engine *e, struct sherd_run *run, uint32_t silent)
{
    sherd_engine_hedge(e)->delay_us = SHERD_HEDGE_FIRST_US;
    run->first_silent = silent;
    run->op.due_us = run->op.phase_due_us = run->op.reader.due_us = sherd_engine_peers(e)->now_us;
    sherd_stepper_timer(sherd_engine_stepper(e), run);
}

static void who_made_a_read_hedge_is_passed_by_until_it_answers(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_op op;
    struct sherd_run *run = read_behind_queues(f, &op);
    struct sherd_peer *first = sherd_peers_of(sherd_engine_peers(e), run->op.partition->node[0]);

    hedge_now(e, run, 0x07); /* the others would be too few */
    assert_int_equal(favoured_now(e, run), 0);
    hedge_now(e, run, 0x01);
    assert_int_equal(favoured_now(e, run), 0x3e);
    sherd_peer_note_pong(sherd_engine_peers(e), first, &first->pings[first->ping_first]);
    assert_int_equal(favoured_now(e, run), 0);
    assert_true(sherd_engine_env_builder(e)->are_all_well);
    first->slow = true;
    sherd_env_builder_survey(sherd_engine_env_builder(e));
    assert_false(sherd_engine_env_builder(e)->are_all_well);
    sherd_engine_forget(e, &op);
}

/* The slots that a small read among others would ask first, if two nodes had long queues. */
static uint32_t favoured_beside(struct sherd_engine *e, const struct sherd_run *run,
                                uint32_t queued)
{
    const struct sherd_partition *p = run->op.partition;
    struct sherd_run fresh = *run;
    uint32_t slots = 0;

    for (uint8_t slot = 0; slot < 6; slot++)
        if (sherd_slots_has(queued, slot))
            sherd_peers_of(sherd_engine_peers(e), p->node[slot])->unanswered += 100;
    fresh.op.phase = SHERD_PHASE_IDLE;
    sherd_engine_flow(e)->read_bytes = 1024;
    sherd_engine_pool(e)->active_runs++;
    slots = favoured_now(e, &fresh);
    sherd_engine_pool(e)->active_runs--;
    for (uint8_t slot = 0; slot < 6; slot++)
        if (sherd_slots_has(queued, slot))
            sherd_peers_of(sherd_engine_peers(e), p->node[slot])->unanswered -= 100;
    return slots;
}

static void behind_queues_reads_join_the_shortest(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    struct sherd_op op;
    struct sherd_run *run = read_behind_queues(f, &op);

    assert_int_equal(favoured_beside(e, run, 0x03), 0x3c);
    assert_int_equal(favoured_beside(e, run, 0x24), 0x1b);
    sherd_engine_hedge(e)->delay_us = SHERD_HEDGE_QUEUES_US - 1;
    assert_int_equal(favoured_beside(e, run, 0x03), favoured_beside(e, run, 0x24));
    sherd_engine_forget(e, &op);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(waves_that_differ_as_usual_are_not_hedged),
        ON_CLUSTER(a_few_slow_reads_are_enough_to_hedge_later),
        cmocka_unit_test(a_node_is_waited_for_only_while_it_may_be_answering),
        ON_CLUSTER(a_read_is_told_whose_answers_are_coming),
        ON_CLUSTER(on_an_idle_link_no_hedge_is_put_off),
        ON_CLUSTER(a_silent_node_does_not_make_reads_look_long),
        ON_CLUSTER(behind_queues_reads_join_the_shortest),
        ON_CLUSTER(who_made_a_read_hedge_is_passed_by_until_it_answers),
    };

    return cmocka_run_group_tests_name("hedge", tests, NULL, NULL);
}
