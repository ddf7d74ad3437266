/* Decision records that their clients left: what is asked before one goes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "coord/map/decision.h"
#include "server/recovery/decisions.h"
#include "tests/unit/server/recovery/recovery_world.h"

static struct world *w;
static struct sherd_decisions *decisions;

static int begin(void **state)
{
    (void)state;
    w = open_world(2);
    return sherd_decisions_new(&decisions);
}

static int end(void **state)
{
    (void)state;
    sherd_decisions_free(decisions);
    close_world(w);
    return 0;
}

static void start(uint64_t clock)
{
    struct sherd_ballot id = {.clock = clock, .client = 1};
    uint8_t key[SHERD_DECISION_KEY_BYTES];

    sherd_decisions_start(decisions, sherd_decision_key(id, key), &w->sealed, &w->turn);
}

/* The record names the keys "a" and "b". */
static void find_record(void)
{
    struct sherd_op *op = fake_op(w->engine, SHERD_OP_GET);
    uint8_t *value = malloc(6), *at = value;

    at = sherd_decision_put(at, (struct sherd_bytes){"a", 1});
    at = sherd_decision_put(at, (struct sherd_bytes){"b", 1});
    op->result = (struct sherd_value){.data = value, .size = (size_t)(at - value)};
    fake_finish(w->engine, SHERD_OK);
}

static void answer(enum sherd_op_kind kind, const char *key, enum sherd_outcome outcome)
{
    assert_memory_equal(fake_op(w->engine, kind)->key.data, key, 1);
    fake_finish(w->engine, outcome);
}

static void it_goes_when_all_its_keys_are_repaired(void **state)
{
    (void)state;
    start(1);
    find_record();
    answer(SHERD_OP_LOOK, "a", SHERD_NOT_FOUND);
    answer(SHERD_OP_REPAIR, "a", SHERD_OK);
    answer(SHERD_OP_LOOK, "b", SHERD_LOST);
    answer(SHERD_OP_REPAIR, "b", SHERD_OK);
    assert_int_equal(fake_op(w->engine, SHERD_OP_DELETE)->key.size, SHERD_DECISION_KEY_BYTES);
}

static void it_stays_if_one_is_not(void **state)
{
    (void)state;
    start(1);
    find_record();
    answer(SHERD_OP_LOOK, "a", SHERD_TIMEOUT);
    assert_int_equal(fake_op_count(w->engine), 0);
    start(1);
    find_record();
    answer(SHERD_OP_LOOK, "a", SHERD_OK);
    answer(SHERD_OP_REPAIR, "a", SHERD_NO_QUORUM);
    assert_int_equal(fake_op_count(w->engine), 0);
}

static void no_key_is_read_while_a_holder_is_silent(void **state)
{
    (void)state;
    w->engine->silent[2] = true;
    start(1);
    find_record();
    assert_int_equal(fake_op_count(w->engine), 0);
}

static void megabytes_are_repaired_one_after_the_other(void **state)
{
    enum { RECORDS = 3 };

    (void)state;
    for (unsigned i = 1; i <= RECORDS; i++)
        start(i);
    for (unsigned i = 0; i < RECORDS; i++)
        find_record();
    for (unsigned i = 0; i < RECORDS; i++) {
        fake_op(w->engine, SHERD_OP_LOOK)->size = SHERD_VALUE_MAX;
        fake_finish(w->engine, SHERD_OK);
    }
    assert_int_equal(fake_op_count(w->engine), 1);
    answer(SHERD_OP_REPAIR, "a", SHERD_OK);
}

int main(void)
{
#define ALONE(test) cmocka_unit_test_setup_teardown(test, begin, end)
    const struct CMUnitTest tests[] = {
        ALONE(it_goes_when_all_its_keys_are_repaired),
        ALONE(it_stays_if_one_is_not),
        ALONE(no_key_is_read_while_a_holder_is_silent),
        ALONE(megabytes_are_repaired_one_after_the_other),
    };

    return cmocka_run_group_tests_name("decisions", tests, NULL, NULL);
}
