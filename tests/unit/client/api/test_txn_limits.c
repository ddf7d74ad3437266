/* What a transaction does not take, and that it is as before then. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/client_fixture.h"

static int set_numbered(struct sherd_txn *t, unsigned number, size_t size)
{
    static uint8_t zeros[SHERD_VALUE_MAX];
    char key[16];

    snprintf(key, sizeof(key), "%u", number);
    return sherd_txn_set(t, TEXT(key), (struct sherd_bytes){zeros, size}, 0);
}

static void a_refused_write_takes_no_place(void **state)
{
    enum { FITTING = SHERD_TXN_BYTES_MAX / SHERD_VALUE_MAX - 1 }; /* keys count, too */
    struct fixture *f = *state;
    struct sherd_txn *t = NULL;

    assert_int_equal(sherd_txn_begin(f->client, 0, &t), 0);
    for (unsigned i = 0; i < FITTING; i++)
        assert_int_equal(set_numbered(t, i, SHERD_VALUE_MAX), 0);
    assert_int_equal(set_numbered(t, SHERD_TXN_KEYS_MAX, SHERD_VALUE_MAX), -E2BIG);
    for (unsigned i = FITTING; i < SHERD_TXN_KEYS_MAX; i++)
        assert_int_equal(set_numbered(t, i, 1), 0);
    assert_int_equal(set_numbered(t, SHERD_TXN_KEYS_MAX, 1), -E2BIG);
    assert_int_equal(set_numbered(t, FITTING, SHERD_VALUE_MAX), -E2BIG);
    assert_int_equal(set_numbered(t, 0, SHERD_VALUE_MAX), 0); /* in the place of its own */
    sherd_txn_end(t);
}

static void a_commit_with_an_errno_is_not_ok(void **state)
{
    struct fixture *f = *state;
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_bytes failed_key = TEXT("left over");
    struct sherd_txn *t = NULL;

    assert_int_equal(sherd_txn_begin(f->client, 0, &t), 0);
    assert_int_equal(sherd_txn_commit(t, &outcome, NULL), 0);
    assert_int_equal(outcome, SHERD_OK);
    assert_int_equal(sherd_txn_commit(t, &outcome, &failed_key), -EINVAL);
    assert_int_equal(outcome, SHERD_UNCERTAIN);
    assert_int_equal(failed_key.size, 0);
    sherd_txn_end(t);
}

static void no_namespace_has_so_high_a_number(void **state)
{
    struct fixture *f = *state;
    struct sherd_txn *t = NULL;

    assert_int_equal(sherd_txn_begin(f->client, 0, &t), 0);
    sherd_txn_use(t, UINT16_MAX + 2);
    assert_int_equal(set_numbered(t, 0, 1), -EINVAL);
    sherd_txn_end(t);
}

static void a_key_is_one_by_both_names_of_its_namespace_before_any_map(void **state)
{
    enum { DEFAULT = 1 };
    struct fixture *f = *state;
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_txn *t = NULL;

    assert_null(sherd_engine_map(sherd_client_engine(f->client)));
    assert_int_equal(sherd_txn_begin(f->client, 0, &t), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("k"), TEXT("first"), 0), 0);
    sherd_txn_use(t, DEFAULT);
    assert_int_equal(sherd_txn_set(t, TEXT("k"), TEXT("second"), 0), 0);
    assert_int_equal(sherd_txn_commit(t, &outcome, NULL), 0);
    assert_int_equal(outcome, SHERD_OK);
    sherd_txn_end(t);
    check_value(f, "k", TEXT("second"));
}

static void without_a_map_both_names_are_refused(void **state)
{
    struct fixture *f = *state;
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_value value = {0};
    struct sherd_txn *t = NULL;

    set_modes(f, FAKE_SILENT);
    assert_int_equal(sherd_txn_begin(f->client, 20, &t), 0);
    assert_int_equal(set_numbered(t, 0, 1), 0);
    sherd_txn_use(t, 1);
    assert_int_equal(set_numbered(t, 0, 1), -ENOTCONN);
    assert_int_equal(sherd_txn_get(t, TEXT("0"), &outcome, &value), 0);
    assert_int_equal(outcome, SHERD_NO_CLUSTER);
    sherd_txn_end(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(a_refused_write_takes_no_place),
        ON_CLUSTER(a_commit_with_an_errno_is_not_ok),
        ON_CLUSTER(no_namespace_has_so_high_a_number),
        ON_CLUSTER(a_key_is_one_by_both_names_of_its_namespace_before_any_map),
        ON_CLUSTER(without_a_map_both_names_are_refused),
    };

    return cmocka_run_group_tests_name("txn_limits", tests, NULL, NULL);
}
