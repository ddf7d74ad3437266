/* Increments and reads of one key share rounds, and each keeps its own result and deadline. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"

enum { COUNT = 8, SHORT_MS = 200, LONG_MS = 15000, HOUR_MS = 3600000, ODD_SIZE = 777 };

static struct fixture *fixture;
static struct sherd_op ops[COUNT];
static bool pauses_at_write;
static thread_local size_t failing_size;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
typeof(sherd_compute) __real_sherd_compute, __wrap_sherd_compute;
typeof(malloc) __real_malloc, __wrap_malloc;

enum sherd_outcome __wrap_sherd_compute(const struct sherd_op *op,
                                        const struct sherd_current *current, uint64_t wall_ms,
                                        struct sherd_new_value *out)
{
    if (pauses_at_write) set_modes(fixture, FAKE_PAUSED);
    pauses_at_write = false;
    return __real_sherd_compute(op, current, wall_ms, out);
}

void *__wrap_malloc(size_t size)
{
    return size != 0 && size == failing_size && ops[0].internal == NULL ? NULL
                                                                        : __real_malloc(size);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static struct sherd_engine *engine(void) { return sherd_client_engine(fixture->client); }

static void free_results(void)
{
    for (size_t i = 0; i < COUNT; i++)
        sherd_value_fini(&ops[i].result);
}

/* Stores `value`, and makes all operations of one kind. */
static void prepare(void **state, const char *value, enum sherd_op_kind kind)
{
    fixture = *state;
    greet_all(fixture);
    assert_int_equal(set(fixture, "k", TEXT(value)), SHERD_OK);
    free_results();
    for (size_t i = 0; i < COUNT; i++)
        ops[i] =
            (struct sherd_op){.kind = kind, .key = TEXT("k"), .delta = 1, .timeout_ms = LONG_MS};
}

static void submit(size_t first, size_t end)
{
    for (size_t i = first; i < end; i++)
        assert_int_equal(sherd_submit(fixture->client, &ops[i]), 0);
}

static void wait_for_all(void)
{
    POLL_UNTIL(engine(), sherd_engine_pool(engine())->active_runs == 0 &&
                             !sherd_engine_has_waiting(engine()));
}

static void run_all(void)
{
    submit(0, COUNT);
    wait_for_all();
}

/* Returns when the write that all share is on its way to nodes that do not look at it. */
static void begin_stalled_write(void)
{
    pauses_at_write = true;
    submit(0, COUNT);
    POLL_UNTIL(engine(), !pauses_at_write);
}

static void expect_number(size_t i, int64_t number)
{
    assert_string_equal(sherd_outcome_name(ops[i].outcome), "OK");
    assert_int_equal(ops[i].number, number);
    assert_int_equal(strtoll(ops[i].result.data, NULL, 10), number);
    assert_int_equal(ops[i].size, ops[i].result.size);
}

static void expect_bytes(size_t i, const char *text)
{
    assert_string_equal(sherd_outcome_name(ops[i].outcome), "OK");
    assert_int_equal(ops[i].result.size, strlen(text));
    assert_memory_equal(ops[i].result.data, text, strlen(text));
}

static enum sherd_outcome swap(struct sherd_version version)
{
    struct sherd_op op = {
        .kind = SHERD_OP_CAS, .key = TEXT("k"), .value = TEXT("0"), .expect = version};

    run(fixture, &op);
    return op.outcome;
}

static void only_the_last_increment_has_a_version_that_matches(void **state)
{
    struct sherd_op removal = {.kind = SHERD_OP_DELETE, .key = TEXT("k")};

    prepare(state, "5", SHERD_OP_INCREMENT);
    run_all();
    for (size_t i = 0; i < COUNT; i++)
        expect_number(i, 6 + (int64_t)i);
    check_value(fixture, "k", TEXT("13"));
    for (size_t i = 0; i < COUNT - 1; i++) {
        assert_int_equal(ops[i].result.version.clock, ops[COUNT - 1].result.version.clock);
        assert_int_equal(swap(ops[i].result.version), SHERD_CONFLICT);
    }
    assert_int_equal(swap(ops[COUNT - 1].result.version), SHERD_OK);
    run(fixture, &removal);
    assert_int_equal(swap(ops[0].result.version), SHERD_NOT_FOUND);
}

static void an_overflow_fails_alone(void **state)
{
    prepare(state, "0", SHERD_OP_INCREMENT);
    ops[3].delta = INT64_MAX;
    run_all();
    for (size_t i = 0; i < COUNT; i++) {
        if (i == 3)
            assert_int_equal(ops[i].outcome, SHERD_BAD_VALUE);
        else
            expect_number(i, (int64_t)i + (i < 3));
    }
    check_value(fixture, "k", TEXT("7"));
}

static void other_writes_keep_their_places(void **state)
{
    prepare(state, "text", SHERD_OP_INCREMENT);
    ops[2].kind = SHERD_OP_SET;
    ops[5].kind = SHERD_OP_APPEND;
    ops[2].value = ops[5].value = TEXT("10");
    run_all();
    assert_int_equal(ops[0].outcome, SHERD_BAD_VALUE);
    assert_int_equal(ops[1].outcome, SHERD_BAD_VALUE);
    expect_number(3, 11);
    expect_number(4, 12);
    expect_number(6, 1211);
    expect_number(7, 1212);
}

static void each_increment_applies_its_own_expiry(void **state)
{
    struct sherd_op get = {.kind = SHERD_OP_GET, .key = TEXT("k")};
    uint64_t in_an_hour_ms;

    prepare(state, "0", SHERD_OP_INCREMENT);
    in_an_hour_ms = sherd_now_ms(fixture->client) + HOUR_MS;
    ops[1].expires_ms = ops[7].expires_ms = in_an_hour_ms;
    ops[3].ttl_ms = UINT64_MAX;
    ops[4].expires_ms = 1; /* This deletes the value, so the next one begins anew. */
    ops[5].attributes = TEXT("new");
    run_all();
    for (size_t i = 0; i < COUNT; i++) {
        assert_int_equal(ops[i].number, i < 5 ? i + 1 : i - 4);
        assert_int_equal(ops[i].result.expires_ms, i == 1 || i == 2 || i == 7 ? in_an_hour_ms : 0);
    }
    run(fixture, &get);
    assert_int_equal(get.result.expires_ms, in_an_hour_ms);
    assert_int_equal(get.result.attributes.size, 3);
    sherd_value_fini(&get.result);
}

static void increments_leave_a_stalled_write_at_their_own_deadlines(void **state)
{
    prepare(state, "0", SHERD_OP_INCREMENT);
    ops[0].timeout_ms = 2 * SHORT_MS;
    ops[2].timeout_ms = 3 * SHORT_MS;
    ops[7].timeout_ms = SHORT_MS; /* It has too little time to ride. */
    begin_stalled_write();
    POLL_UNTIL(engine(), !ops[0].internal && !ops[2].internal && !ops[7].internal);
    assert_int_equal(ops[0].outcome, SHERD_UNCERTAIN);
    assert_int_equal(ops[2].outcome, SHERD_UNCERTAIN);
    assert_int_equal(ops[7].outcome, SHERD_TIMEOUT);
    assert_non_null(ops[1].internal);
    set_modes(fixture, FAKE_GOOD);
    wait_for_all();

    /* The write either took effect, or was aborted and made again without those that had left. */
    bool took_effect = ops[1].number == 2;
    expect_number(1, took_effect ? 2 : 1);
    for (size_t i = 3; i < 7; i++)
        expect_number(i, (int64_t)i + (took_effect ? 1 : -1));
    check_value(fixture, "k", TEXT(took_effect ? "7" : "5"));
}

static void all_in_an_uncertain_write_are_uncertain(void **state)
{
    prepare(state, "0", SHERD_OP_INCREMENT);
    for (size_t i = 0; i < COUNT; i++)
        ops[i].timeout_ms = 2 * SHORT_MS;
    begin_stalled_write();
    wait_for_all();
    for (size_t i = 0; i < COUNT; i++)
        assert_int_equal(ops[i].outcome, SHERD_UNCERTAIN);
}

static void a_refused_write_changes_nothing_for_anybody(void **state)
{
    prepare(state, "0", SHERD_OP_INCREMENT);
    set_modes(fixture, FAKE_FULL);
    run_all();
    for (size_t i = 0; i < COUNT; i++)
        assert_int_equal(ops[i].outcome, SHERD_FULL);
    check_value(fixture, "k", TEXT("0"));
}

static void never_called(struct sherd_op *op) { fail_msg("operation %td ended", op - ops); }

static void forget(size_t i)
{
    ops[i].done = never_called;
    sherd_engine_forget(engine(), &ops[i]);
}

static void forget_the_next(struct sherd_op *op) { forget((size_t)(op - ops) + 1); }

static void a_write_goes_on_for_those_who_are_not_forgotten(void **state)
{
    prepare(state, "0", SHERD_OP_INCREMENT);
    ops[4].done = forget_the_next;
    begin_stalled_write();
    forget(0);
    forget(2);
    set_modes(fixture, FAKE_GOOD);
    wait_for_all();
    expect_number(1, 2);
    expect_number(7, 8);
    check_value(fixture, "k", TEXT("8"));
}

static void a_round_ends_when_all_are_forgotten(void **state)
{
    prepare(state, "0", SHERD_OP_INCREMENT);
    begin_stalled_write();
    for (size_t i = 0; i < COUNT; i++)
        forget(i);
    assert_int_equal(sherd_engine_pool(engine())->active_runs, 0);
}

static void closing_abandons_a_shared_round(void **state)
{
    prepare(state, "0", SHERD_OP_INCREMENT);
    for (size_t i = 0; i < COUNT; i++)
        ops[i].done = never_called;
    begin_stalled_write();
    sherd_close(fixture->client);
    fixture->client = NULL;
}

static void reads_share_a_round_and_own_their_results(void **state)
{
    struct sherd_op write = {
        .kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("value"), .attributes = TEXT("a")};

    prepare(state, "", SHERD_OP_GET);
    run(fixture, &write);
    run_all();
    assert_in_range(atomic_load(&fixture->cluster->noticed_reads), 4, 4 * COUNT / 2);
    for (size_t i = 0; i < COUNT; i++) {
        expect_bytes(i, "value");
        assert_memory_equal(ops[i].result.attributes.data, "a", 1);
        assert_int_equal(ops[i].result.version.clock, write.result.version.clock);
        sherd_value_fini(&ops[i].result);
    }
}

static void a_read_does_not_join_a_round_that_has_begun(void **state)
{
    struct sherd_pool *pool;

    prepare(state, "value", SHERD_OP_GET);
    pool = sherd_engine_pool(engine());
    set_modes(fixture, FAKE_PAUSED);
    submit(0, 1);
    POLL_UNTIL(engine(), pool->active_runs == 1 && !sherd_engine_has_waiting(engine()));
    submit(1, 2);
    POLL_UNTIL(engine(), pool->active_runs == 2);
    for (uint32_t i = 0; i < sherd_pool_size(pool); i++)
        assert_null(sherd_pool_at(pool, i)->carrier);
    set_modes(fixture, FAKE_GOOD);
    wait_for_all();
    expect_bytes(1, "value");
}

static void reads_leave_a_round_at_their_own_deadlines(void **state)
{
    prepare(state, "value", SHERD_OP_GET);
    ops[0].timeout_ms = ops[2].timeout_ms = SHORT_MS;
    set_modes(fixture, FAKE_SILENT);
    submit(0, COUNT);
    POLL_UNTIL(engine(), !ops[0].internal && !ops[2].internal);
    assert_int_equal(ops[0].outcome, SHERD_NO_QUORUM);
    assert_int_equal(ops[2].outcome, SHERD_NO_QUORUM);
    forget(1);
    set_modes(fixture, FAKE_GOOD);
    wait_for_all();
    for (size_t i = 3; i < COUNT; i++)
        expect_bytes(i, "value");
}

static void a_read_without_memory_for_its_copy_fails_alone(void **state)
{
    char value[ODD_SIZE + 1] = "";

    memset(value, 'v', ODD_SIZE);
    prepare(state, value, SHERD_OP_GET);
    submit(0, 3);
    failing_size = ODD_SIZE; /* once the first has ended */
    wait_for_all();
    failing_size = 0;
    expect_bytes(0, value);
    assert_int_equal(ops[1].outcome, SHERD_NO_MEMORY);
    assert_null(ops[1].result.data);
    expect_bytes(2, value);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(only_the_last_increment_has_a_version_that_matches),
        ON_CLUSTER(an_overflow_fails_alone),
        ON_CLUSTER(other_writes_keep_their_places),
        ON_CLUSTER(each_increment_applies_its_own_expiry),
        ON_CLUSTER(increments_leave_a_stalled_write_at_their_own_deadlines),
        ON_CLUSTER(all_in_an_uncertain_write_are_uncertain),
        ON_CLUSTER(a_refused_write_changes_nothing_for_anybody),
        ON_CLUSTER(a_write_goes_on_for_those_who_are_not_forgotten),
        ON_CLUSTER(a_round_ends_when_all_are_forgotten),
        ON_CLUSTER(closing_abandons_a_shared_round),
        ON_CLUSTER(reads_share_a_round_and_own_their_results),
        ON_CLUSTER(a_read_does_not_join_a_round_that_has_begun),
        ON_CLUSTER(reads_leave_a_round_at_their_own_deadlines),
        ON_CLUSTER(a_read_without_memory_for_its_copy_fails_alone),
    };
    int failures = cmocka_run_group_tests(tests, NULL, NULL);

    free_results();
    return failures;
}
