/* A write that was withdrawn finishes its attempt, and begins no other. */
#include <setjmp.h>
#include <sherd/async.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/client_fixture.h"

static bool is_done;
static enum sherd_outcome last_outcome;

static void on_done(void *, enum sherd_outcome outcome)
{
    last_outcome = outcome;
    is_done = true;
}

static void on_op_done(struct sherd_op *op) { on_done(nullptr, op->outcome); }

static void submit(struct fixture *f, struct sherd_op *op)
{
    assert_int_equal(set(f, "k", TEXT("old")), SHERD_OK);
    *op = (struct sherd_op){
        .kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("new"), .done = on_op_done};
    is_done = false;
    assert_int_equal(sherd_submit(f->client, op), 0);
}

static void expect_end(struct fixture *f, enum sherd_outcome outcome, const char *value)
{
    POLL_UNTIL(sherd_client_engine(f->client), is_done);
    assert_int_equal(last_outcome, outcome);
    check_value(f, "k", TEXT(value));
}

static void a_write_that_waits_is_not_begun(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op;

    submit(f, &op);
    sherd_withdraw(f->client, &op);
    expect_end(f, SHERD_TIMEOUT, "old");
}

static void an_attempt_that_is_under_way_goes_on(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op;

    submit(f, &op);
    set_modes(f, FAKE_SLOW);

    int requests = f->cluster->requests[0];
    POLL_UNTIL(sherd_client_engine(f->client), f->cluster->requests[0] > requests);
    sherd_withdraw(f->client, &op);
    set_modes(f, FAKE_GOOD);
    expect_end(f, SHERD_OK, "new");
}

static void a_write_that_has_to_wait_for_its_key_is_not_begun(void **state)
{
    struct fixture *f = *state;
    struct sherd_op first, second;

    submit(f, &first);
    second = (struct sherd_op){
        .kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("late"), .done = on_op_done};
    assert_int_equal(sherd_submit(f->client, &second), 0);
    set_modes(f, FAKE_PAUSED);
    assert_true(sherd_poll(f->client, 0) >= 0);
    sherd_withdraw(f->client, &second);
    set_modes(f, FAKE_GOOD);
    POLL_UNTIL(sherd_client_engine(f->client), !second.internal);
    expect_end(f, SHERD_TIMEOUT, "new");
}

static void a_transaction_is_not_begun(void **state)
{
    struct fixture *f = *state;
    struct sherd_txn *t = nullptr;

    assert_int_equal(set(f, "k", TEXT("old")), SHERD_OK);
    assert_int_equal(sherd_txn_begin(f->client, 0, &t), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("k"), TEXT("new"), 0), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("other"), TEXT("new"), 0), 0);
    is_done = false;
    assert_int_equal(sherd_txn_submit(t, on_done, nullptr), 0);
    sherd_txn_withdraw(t);
    expect_end(f, SHERD_TIMEOUT, "old");
    sherd_txn_end(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(a_write_that_waits_is_not_begun),
        ON_CLUSTER(an_attempt_that_is_under_way_goes_on),
        ON_CLUSTER(a_write_that_has_to_wait_for_its_key_is_not_begun),
        ON_CLUSTER(a_transaction_is_not_begun),
    };

    return cmocka_run_group_tests_name("withdraw", tests, nullptr, nullptr);
}
