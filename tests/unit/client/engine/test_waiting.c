/* What is not waited for: operations of which nothing was sent, and nodes that are silent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"

enum { PATIENCE_US = 10000000 };

/* To begin at the head again after each would take minutes. */
static void many_time_out_behind_many_that_do_not(void **state)
{
    enum { MANY = 40000 };
    struct fixture *f = *state;
    struct sherd_op *ops = calloc(2 * MANY, sizeof(*ops)), *last = &ops[2 * MANY - 1];
    uint64_t end_us;

    assert_non_null(ops);
    set_modes(f, FAKE_SILENT);
    for (size_t i = 0; i < 2 * MANY; i++) {
        ops[i] = (struct sherd_op){
            .kind = SHERD_OP_SET, .key = TEXT("k"), .timeout_ms = i < MANY ? 600000 : 1};
        assert_int_equal(sherd_submit(f->client, &ops[i]), 0);
    }
    end_us = sherd_clock_now_us() + PATIENCE_US;
    while (last->internal && sherd_clock_now_us() < end_us)
        assert_true(sherd_poll(f->client, 10) >= 0);
    assert_true(sherd_clock_now_us() < end_us);
    assert_non_null(ops[MANY - 1].internal);
    sherd_close(f->client);
    f->client = NULL;
    free(ops);
}

static void forget_the_one_before(struct sherd_op *op) { sherd_engine_forget(op->context, op - 1); }

static void one_that_times_out_may_take_another_with_it(void **state)
{
    static struct sherd_op ops[3];
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);

    for (size_t i = 0; i < LEN(ops); i++) {
        ops[i] = (struct sherd_op){.kind = SHERD_OP_GET,
                                   .key = TEXT("k"),
                                   .timeout_ms = i == 0 ? 600000 : 1,
                                   .context = e};
        assert_int_equal(sherd_submit(f->client, &ops[i]), 0);
    }
    ops[1].done = forget_the_one_before;
    sherd_engine_peers(e)->now_us = sherd_clock_now_us() + PATIENCE_US;
    sherd_admission_expire(sherd_engine_admission(e));
    assert_int_equal(ops[2].outcome, SHERD_NO_CLUSTER);
    assert_false(sherd_engine_has_waiting(e));
}

/* Each takes the place of the one before, at a moment when its own time is over, too. */
static void writes_in_the_queue_of_a_key_do_not_blame_the_nodes(void **state)
{
    enum { TIMEOUT_MS = 50 };
    static struct sherd_op ops[4];
    struct fixture *f = *state;
    uint64_t end_us;

    greet_all(f);
    set_modes(f, FAKE_SILENT);
    for (size_t i = 0; i < LEN(ops); i++) {
        ops[i] = (struct sherd_op){
            .kind = SHERD_OP_INCREMENT, .key = TEXT("k"), .timeout_ms = TIMEOUT_MS};
        assert_int_equal(sherd_submit(f->client, &ops[i]), 0);
    }
    end_us = sherd_clock_now_us() + TIMEOUT_MS * 1000;
    assert_true(sherd_poll(f->client, 0) >= 0);
    while (sherd_clock_now_us() <= end_us) /* the caller is busy */
        continue;
    for (size_t i = 1; i < LEN(ops); i++) {
        assert_int_equal(sherd_client_wait(f->client, &ops[i]), 0);
        assert_int_equal(ops[i].outcome, SHERD_TIMEOUT);
    }
}

/* Who frees the results after each batch would free an earlier one twice. */
static void one_that_cannot_be_begun_has_no_result(void **state)
{
    struct fixture *f = *state;
    char earlier[] = "value";
    struct sherd_op op = {.kind = SHERD_OP_GET, .result.data = earlier};

    assert_int_equal(sherd_run_all(f->client, &op, 1), 0);
    assert_int_equal(op.outcome, SHERD_BAD_ARGUMENT);
    assert_null(op.result.data);
}

static void silent_nodes_cost_one_timeout_together(void **state)
{
    enum { SILENT = 5, TIMEOUT_MS = 500 };
    struct sherd_node_report reports[SILENT + 1];
    struct fixture *f = *state;
    uint64_t began_us;

    greet_all(f);
    for (uint16_t i = 0; i < LEN(reports); i++) {
        reports[i] = (struct sherd_node_report){.node = i};
        if (i < SILENT) f->cluster->modes[i] = FAKE_SILENT;
    }
    sherd_client_set_timeout_ms(f->client, TIMEOUT_MS);
    began_us = sherd_clock_now_us();
    assert_int_equal(sherd_node_stats_all(f->client, reports, LEN(reports)), 0);
    assert_true(sherd_clock_now_us() - began_us < SILENT * TIMEOUT_MS * 1000);
    for (size_t i = 0; i < SILENT; i++) {
        assert_int_equal(reports[i].outcome, SHERD_NO_QUORUM);
        assert_null(reports[i].json);
    }
    assert_int_equal(reports[SILENT].outcome, SHERD_OK);
    assert_string_equal(reports[SILENT].json, "{}");
    free(reports[SILENT].json);
}

static void ask_for_stats_often(struct fixture *f)
{
    for (int i = 0; i < 20; i++) {
        enum sherd_outcome outcome;
        char *json = NULL;

        assert_int_equal(sherd_node_stats(f->client, 0, &outcome, &json), 0);
        assert_int_equal(outcome, SHERD_OK);
        free(json);
    }
}

static void a_node_that_forgot_the_session_is_asked_again(void **state)
{
    struct fixture *f = *state;

    greet_all(f);
    f->cluster->modes[0] = FAKE_FORGETFUL;
    ask_for_stats_often(f);
}

static void the_longest_timeout_is_not_the_shortest(void **state)
{
    struct fixture *f = *state;

    greet_all(f);
    f->cluster->modes[0] = FAKE_SLOW;
    sherd_client_set_timeout_ms(f->client, UINT32_MAX);
    ask_for_stats_often(f);
    /* That rounds up to 2^32 only if the clock is read twice in one microsecond. */
    assert_int_equal(sherd_clock_ms_until(sherd_clock_now_us() + UINT64_C(1500) * UINT32_MAX),
                     UINT32_MAX);
}

static void who_asks_all_does_not_wait_for_the_late(void **state)
{
    enum { LESS_THAN_ITS_PATIENCE_MS = 280 };
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_EXPLAIN, .key = TEXT("k")};
    uint64_t end_us = sherd_clock_now_us() + PATIENCE_US;

    greet_all(f);
    f->cluster->modes[0] = FAKE_SILENT;
    while (sherd_engine_is_reachable(sherd_client_engine(f->client), 0) &&
           sherd_clock_now_us() < end_us)
        run(f, &op);
    op.timeout_ms = LESS_THAN_ITS_PATIENCE_MS;
    do /* again, if the machine was busy */
        run(f, &op);
    while (op.outcome != SHERD_NOT_FOUND && sherd_clock_now_us() < end_us);
    assert_int_equal(op.outcome, SHERD_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(many_time_out_behind_many_that_do_not),
        ON_CLUSTER(one_that_times_out_may_take_another_with_it),
        ON_CLUSTER(writes_in_the_queue_of_a_key_do_not_blame_the_nodes),
        ON_CLUSTER(one_that_cannot_be_begun_has_no_result),
        ON_CLUSTER(silent_nodes_cost_one_timeout_together),
        ON_CLUSTER(a_node_that_forgot_the_session_is_asked_again),
        ON_CLUSTER(the_longest_timeout_is_not_the_shortest),
        ON_CLUSTER(who_asks_all_does_not_wait_for_the_late),
    };

    return cmocka_run_group_tests_name("waiting", tests, NULL, NULL);
}
