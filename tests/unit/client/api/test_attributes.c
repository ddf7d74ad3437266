/* Attributes, absolute expiry, TOUCH, PREPEND and TAKE, as a program sees them. */
#include <errno.h>
#include <setjmp.h>
#include <sherd/async.h>
#include <sherd/attributes.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/client_fixture.h"

enum { HOUR_MS = 3600 * 1000 };

static const char tag[] = "any bytes";

static void assert_bytes(struct sherd_bytes got, struct sherd_bytes want)
{
    assert_int_equal(got.size, want.size);
    if (want.size != 0) assert_memory_equal(got.data, want.data, want.size);
}

/* Runs the operation on the key "k". The result keeps its version and expiry. */
static struct sherd_op expect(struct fixture *f, struct sherd_op op, enum sherd_outcome outcome)
{
    op.key = TEXT("k");
    run(f, &op);
    assert_int_equal(op.outcome, outcome);

    struct sherd_value kept = {.version = op.result.version, .expires_ms = op.result.expires_ms};
    sherd_value_fini(&op.result);
    op.result = kept;
    return op;
}

static struct sherd_op store(struct fixture *f, const char *value, uint64_t ttl_ms)
{
    const struct sherd_op op = {
        .kind = SHERD_OP_SET, .value = TEXT(value), .attributes = TEXT(tag), .ttl_ms = ttl_ms};

    return expect(f, op, SHERD_OK);
}

/* Returns the value's expiry. */
static uint64_t expect_found(struct fixture *f, enum sherd_op_kind kind, struct sherd_bytes value,
                             struct sherd_bytes attributes)
{
    struct sherd_op op = {.kind = kind, .key = TEXT("k")};
    uint64_t expires_ms;

    run(f, &op);
    assert_int_equal(op.outcome, SHERD_OK);
    assert_int_equal(op.size, value.size);
    assert_bytes((struct sherd_bytes){op.result.data, op.result.size}, value);
    assert_true(value.size != 0 || op.result.data == NULL);
    assert_bytes(op.result.attributes, attributes);
    expires_ms = op.result.expires_ms;
    sherd_value_fini(&op.result);
    return expires_ms;
}

static void named_attributes_are_found_again(void **state)
{
    char buffer[16];
    size_t size = 0;
    struct sherd_bytes value;

    (void)state;
    assert_int_equal(sherd_attributes_add(buffer, sizeof(buffer), &size, "a", TEXT("")), 0);
    assert_int_equal(sherd_attributes_add(buffer, sizeof(buffer), &size, "ab", TEXT("2")), 0);
    assert_int_equal(sherd_attributes_add(buffer, sizeof(buffer), &size, "a", TEXT("")), -EEXIST);
    assert_int_equal(sherd_attributes_add(buffer, sizeof(buffer), &size, "", TEXT("")), -EINVAL);
    assert_int_equal(sherd_attributes_add(buffer, sizeof(buffer), &size, "c", TEXT("345")),
                     -EMSGSIZE);
    assert_true(sherd_attributes_find((struct sherd_bytes){buffer, size}, "ab", &value));
    assert_bytes(value, TEXT("2"));
    assert_false(sherd_attributes_find((struct sherd_bytes){buffer, size - 1}, "ab", &value));
}

static void attributes_belong_to_one_value_and_not_to_its_size(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(store(f, "", 0).size, 0);
    expect_found(f, SHERD_OP_GET, TEXT(""), TEXT(tag));
    store(f, "value", 0);
    assert_int_equal(expect(f, (struct sherd_op){.kind = SHERD_OP_LOOK}, SHERD_OK).size, 5);
    expect(f, (struct sherd_op){.kind = SHERD_OP_REPLACE, .value = TEXT("new")}, SHERD_OK);
    expect_found(f, SHERD_OP_GET, TEXT("new"), TEXT(""));
}

static void updates_keep_attributes_and_expiry(void **state)
{
    struct fixture *f = *state;
    uint64_t expires_ms = store(f, "2", HOUR_MS).result.expires_ms;
    struct sherd_op add = {.kind = SHERD_OP_INCREMENT, .key = TEXT("k"), .delta = 4};

    expect(f, (struct sherd_op){.kind = SHERD_OP_PREPEND, .value = TEXT("1")}, SHERD_OK);
    expect(f, (struct sherd_op){.kind = SHERD_OP_APPEND, .value = TEXT("3")}, SHERD_OK);
    run(f, &add);
    assert_bytes((struct sherd_bytes){add.result.data, add.result.size}, TEXT("127"));
    sherd_value_fini(&add.result);
    assert_int_equal(expect_found(f, SHERD_OP_GET, TEXT("127"), TEXT(tag)), expires_ms);
}

static void a_touch_changes_only_the_expiry(void **state)
{
    struct fixture *f = *state;
    struct sherd_op touch = {.kind = SHERD_OP_TOUCH, .ttl_ms = UINT64_MAX};

    expect(f, touch, SHERD_NOT_FOUND);
    touch.expect = store(f, "value", HOUR_MS).result.version;
    touch.use_expect = true;
    expect(f, touch, SHERD_OK);
    expect(f, touch, SHERD_CONFLICT);
    assert_int_equal(expect_found(f, SHERD_OP_GET, TEXT("value"), TEXT(tag)), 0);

    touch =
        (struct sherd_op){.kind = SHERD_OP_TOUCH, .expires_ms = sherd_now_ms(f->client) + HOUR_MS};
    expect(f, touch, SHERD_OK);
    assert_int_equal(expect_found(f, SHERD_OP_GET, TEXT("value"), TEXT(tag)), touch.expires_ms);
}

static void an_expiry_in_the_past_deletes(void **state)
{
    static const enum sherd_op_kind kinds[] = {SHERD_OP_SET, SHERD_OP_TOUCH, SHERD_OP_INCREMENT};
    struct fixture *f = *state;

    for (size_t i = 0; i < LEN(kinds); i++) {
        store(f, "1", 0);
        expect(f, (struct sherd_op){.kind = kinds[i], .value = TEXT("2"), .expires_ms = 1},
               SHERD_OK);
        expect(f, (struct sherd_op){.kind = SHERD_OP_GET}, SHERD_NOT_FOUND);
    }
}

static void a_value_is_taken_once(void **state)
{
    struct fixture *f = *state;
    struct sherd_op stale = {.kind = SHERD_OP_TAKE, .use_expect = true};

    stale.expect = store(f, "first", 0).result.version;
    store(f, "second", 0);
    expect(f, stale, SHERD_CONFLICT);
    expect_found(f, SHERD_OP_TAKE, TEXT("second"), TEXT(tag));
    expect(f, (struct sherd_op){.kind = SHERD_OP_TAKE}, SHERD_NOT_FOUND);
}

static void a_transaction_writes_attributes_and_expiry(void **state)
{
    struct fixture *f = *state;
    struct sherd_op write = {.kind = SHERD_OP_SET,
                             .key = TEXT("k"),
                             .value = TEXT("new"),
                             .attributes = TEXT("other bytes")};
    struct sherd_txn *txn = NULL;
    struct sherd_value old;
    enum sherd_outcome outcome;

    store(f, "old", 0);
    write.expires_ms = sherd_now_ms(f->client) + HOUR_MS;
    assert_int_equal(sherd_txn_begin(f->client, 0, &txn), 0);
    assert_int_equal(sherd_txn_get(txn, write.key, &outcome, &old), 0);
    assert_int_equal(outcome, SHERD_OK);
    assert_bytes(old.attributes, TEXT(tag));
    sherd_value_fini(&old);
    assert_int_equal(sherd_txn_write(txn, &write), 0);
    assert_int_equal(sherd_txn_commit(txn, &outcome, NULL), 0);
    assert_int_equal(outcome, SHERD_OK);
    sherd_txn_end(txn);
    assert_int_equal(expect_found(f, SHERD_OP_GET, write.value, write.attributes),
                     write.expires_ms);
}

static void the_limits_hold_together(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(SHERD_VALUE_MAX);
    struct sherd_op op = {
        .kind = SHERD_OP_SET,
        .key = TEXT("k"),
        .value = {bytes,     SHERD_VALUE_MAX         },
        .attributes = {bytes + 1, SHERD_ATTRIBUTES_MAX + 1}
    };

    assert_int_equal(sherd_submit(f->client, &op), -EMSGSIZE);
    op.attributes.size--;
    expect(f, op, SHERD_OK);
    expect(f, (struct sherd_op){.kind = SHERD_OP_PREPEND, .value = TEXT("x")}, SHERD_TOO_BIG);
    expect_found(f, SHERD_OP_GET, op.value, op.attributes);
    free(bytes);
}

static void internal_kinds_are_refused(void **state)
{
    struct fixture *f = *state;

    for (int kind = SHERD_OP_FINISH; kind <= (int)SHERD_OP_TXN_END; kind++) {
        struct sherd_op op = {.kind = (enum sherd_op_kind)kind, .key = TEXT("k")};

        assert_int_equal(sherd_submit(f->client, &op), -EINVAL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(named_attributes_are_found_again),
        ON_CLUSTER(attributes_belong_to_one_value_and_not_to_its_size),
        ON_CLUSTER(updates_keep_attributes_and_expiry),
        ON_CLUSTER(a_touch_changes_only_the_expiry),
        ON_CLUSTER(an_expiry_in_the_past_deletes),
        ON_CLUSTER(a_value_is_taken_once),
        ON_CLUSTER(a_transaction_writes_attributes_and_expiry),
        ON_CLUSTER(the_limits_hold_together),
        ON_CLUSTER(internal_kinds_are_refused),
    };

    return cmocka_run_group_tests_name("attributes", tests, NULL, NULL);
}
