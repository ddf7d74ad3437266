/* What a transaction is told that meets rivals, and then runs out of time. The test moves the
 * clock, and stands in for the look that the client takes between two tries. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "coord/operation/transaction.h"
#include "tests/support/client_fixture.h"

enum { WITHIN_MS = 600000, LAST_QUARTER_MS = 480000, POLL_MS = 1000 };

static _Atomic uint64_t skipped_us;
static uint32_t value_timeout_ms; /* of the last value that a commit sent */

static struct {
    struct fixture *f; /* whose nodes fall silent during the next look; NULL: nobody's */
    uint32_t look_ms;  /* which takes so long; 0: as long as it may */
    bool has_begun;
} outage;

uint64_t __real_sherd_clock_now_us(void);
uint64_t __wrap_sherd_clock_now_us(void);
int __real_sherd_engine_poll(struct sherd_engine *e, int timeout_ms);
int __wrap_sherd_engine_poll(struct sherd_engine *e, int timeout_ms);
int __real_sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op);
int __wrap_sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op);

static void skip_ms(uint64_t ms) { skipped_us += ms * 1000; }

uint64_t __wrap_sherd_clock_now_us(void) { return __real_sherd_clock_now_us() + skipped_us; }

int __wrap_sherd_engine_poll(struct sherd_engine *e, int timeout_ms)
{
    if (!outage.has_begun) return __real_sherd_engine_poll(e, timeout_ms);
    skip_ms(POLL_MS);
    return __real_sherd_engine_poll(e, 0);
}

int __wrap_sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op)
{
    if (op->value.size == SHERD_VALUE_MAX) value_timeout_ms = op->timeout_ms;
    if (op->kind != SHERD_OP_LOOK || !outage.f || outage.has_begun)
        return __real_sherd_engine_submit(e, op);
    set_modes(outage.f, FAKE_SILENT);
    outage.has_begun = true;
    skip_ms(outage.look_ms != 0 ? outage.look_ms : op->timeout_ms);
    op->timeout_ms = 1;
    return __real_sherd_engine_submit(e, op);
}

/* Leaves a write that nobody decides. */
static void lock(struct fixture *f, const char *key)
{
    struct sherd_transaction_task task = {.goal = SHERD_GOAL_SET, .is_provisional = true};
    struct sherd_op op = {.kind = SHERD_OP_TXN_SET, .key = TEXT(key), .context = &task};

    task.own_clock = sherd_engine_new_transaction_id(sherd_client_engine(f->client)).clock;
    assert_int_equal(sherd_engine_submit(sherd_client_engine(f->client), &op), 0);
    assert_int_equal(sherd_client_wait(f->client, &op), 0);
    assert_int_equal(op.outcome, SHERD_OK);
}

static enum sherd_outcome commit_into_outage(struct fixture *f, uint32_t look_ms)
{
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_txn *t = NULL;

    sherd_client_set_timeout_ms(f->client, WITHIN_MS);
    greet_all(f);
    lock(f, "b");
    assert_int_equal(sherd_txn_begin(f->client, WITHIN_MS, &t), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("a"), TEXT("1"), 0), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("b"), TEXT("1"), 0), 0);
    outage.f = f;
    outage.look_ms = look_ms;
    assert_int_equal(sherd_txn_commit(t, &outcome, NULL), 0);
    assert_true(outage.has_begun);
    memset(&outage, 0, sizeof(outage));
    sherd_txn_end(t);
    return outcome;
}

static void test_a_rival_does_not_hide_an_outage(void **state)
{
    assert_int_equal(commit_into_outage(*state, 0), SHERD_NO_QUORUM);
}

static void test_a_hurried_try_does_not_hide_the_rival(void **state)
{
    assert_int_equal(commit_into_outage(*state, LAST_QUARTER_MS), SHERD_CONFLICT);
}

static struct sherd_txn *begin_large(struct fixture *f, uint32_t timeout_ms, uint32_t within_ms)
{
    static const uint8_t zeros[SHERD_VALUE_MAX];
    struct sherd_txn *t = NULL;

    sherd_client_set_timeout_ms(f->client, timeout_ms);
    greet_all(f);
    assert_int_equal(sherd_txn_begin(f->client, within_ms, &t), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("a"), (struct sherd_bytes){zeros, sizeof(zeros)}, 0), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("b"), (struct sherd_bytes){zeros, sizeof(zeros)}, 0), 0);
    return t;
}

static void test_large_values_have_time_to_queue_for_the_link(void **state)
{
    struct fixture *f = *state;
    enum sherd_outcome outcome = SHERD_OK;
    uint64_t before_us = skipped_us;
    struct sherd_txn *t = begin_large(f, 5000, WITHIN_MS);

    set_modes(f, FAKE_SILENT);
    outage.has_begun = true;
    assert_int_equal(sherd_txn_commit(t, &outcome, NULL), 0);
    outage.has_begun = false;
    assert_int_not_equal(outcome, SHERD_OK);
    assert_true((skipped_us - before_us) / 1000000 >= 5 + 2); /* 250 ms for each MiB */
    sherd_txn_end(t);
}

static void test_more_time_does_not_wrap_the_longest_timeout(void **state)
{
    enum sherd_outcome outcome = SHERD_TIMEOUT;
    struct sherd_txn *t = begin_large(*state, UINT32_MAX, UINT32_MAX);

    assert_int_equal(sherd_txn_commit(t, &outcome, NULL), 0);
    assert_int_equal(outcome, SHERD_OK);
    assert_in_range(value_timeout_ms, WITHIN_MS, UINT32_MAX);
    sherd_txn_end(t);
}

static void test_a_late_read_does_not_blame_the_nodes(void **state)
{
    struct fixture *f = *state;
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_value value = {0};
    struct sherd_txn *t = NULL;

    greet_all(f);
    assert_int_equal(sherd_txn_begin(f->client, POLL_MS, &t), 0);
    skip_ms(POLL_MS);
    assert_int_equal(sherd_txn_get(t, TEXT("a"), &outcome, &value), 0);
    assert_int_equal(outcome, SHERD_TIMEOUT);
    sherd_txn_end(t);
}

struct work {
    uint32_t conflict_ms;    /* so long its first call takes, which meets a conflict */
    enum sherd_outcome next; /* of its second */
    unsigned calls;
};

static enum sherd_outcome work(void *context, struct sherd_txn *t)
{
    struct work *w = context;

    (void)t;
    if (w->calls++ > 0) return w->next;
    skip_ms(w->conflict_ms);
    return SHERD_CONFLICT;
}

static enum sherd_outcome run_work(struct fixture *f, uint32_t conflict_ms, enum sherd_outcome next)
{
    struct work w = {.conflict_ms = conflict_ms, .next = next};
    enum sherd_outcome outcome = SHERD_OK;

    assert_int_equal(sherd_txn_run(f->client, WITHIN_MS, work, &w, &outcome), 0);
    assert_int_equal(w.calls, 2);
    return outcome;
}

static void test_work_that_is_repeated(void **state)
{
    assert_int_equal(run_work(*state, WITHIN_MS / 2, SHERD_NO_QUORUM), SHERD_NO_QUORUM);
    assert_int_equal(run_work(*state, LAST_QUARTER_MS, SHERD_TIMEOUT), SHERD_CONFLICT);
    assert_int_equal(run_work(*state, LAST_QUARTER_MS, SHERD_UNCERTAIN), SHERD_UNCERTAIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(test_a_rival_does_not_hide_an_outage),
        ON_CLUSTER(test_a_hurried_try_does_not_hide_the_rival),
        ON_CLUSTER(test_large_values_have_time_to_queue_for_the_link),
        ON_CLUSTER(test_more_time_does_not_wrap_the_longest_timeout),
        ON_CLUSTER(test_a_late_read_does_not_blame_the_nodes),
        ON_CLUSTER(test_work_that_is_repeated),
    };

    return cmocka_run_group_tests_name("txn_deadline", tests, NULL, NULL);
}
