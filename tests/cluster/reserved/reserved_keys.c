/* reserved_keys.c - the steps of reserved.sh that need the library. Its arguments are the name of a
 * step and a namespace. SHERD_CONF names the cluster, and SHERD_CREDENTIAL the user. */
#include <errno.h>
#include <setjmp.h>
#include <sherd/sherd.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define TEXT(text) ((struct sherd_bytes){text, sizeof(text) - 1})

enum { SAMPLES = 7, PIECE_BYTES = 4096, PIECES_MAX = 20000, TIMEOUT_MS = 20000 };

static struct sherd_client *client;
static uint32_t reserved; /* of the client's namespace, by its number */
static uint8_t bytes[SHERD_VALUE_MAX];

/* Some look like an ordinary key, a decision record, a chunk, a key of another namespace, a claim.
 */
static struct sherd_bytes sample_key(unsigned i)
{
    const struct sherd_bytes keys[SAMPLES] = {
        TEXT("plain"),
        TEXT("\0\3abcdefghijklmnop"),
        TEXT("\0\1abcdefghijklmnopqrstowner"),
        TEXT("\0\2\1\0plain"),
        TEXT("\0"),
        TEXT("claimed"),
        {bytes, SHERD_RESERVED_KEY_MAX},
    };

    return keys[i];
}

static struct sherd_bytes sample_value(unsigned i)
{
    return (struct sherd_bytes){bytes + i, i == 0 ? SHERD_VALUE_MAX : i * 100U};
}

static enum sherd_outcome run(enum sherd_op_kind kind, uint32_t ns, struct sherd_bytes key,
                              struct sherd_bytes value)
{
    struct sherd_op op = {.kind = kind, .ns = ns, .key = key, .value = value};

    assert_int_equal(sherd_run(client, &op), 0);
    sherd_value_fini(&op.result);
    return op.outcome;
}

static void expect_stored(struct sherd_bytes key, struct sherd_bytes value)
{
    struct sherd_op get = {.kind = SHERD_OP_GET, .ns = SHERD_NS_RESERVED, .key = key};

    assert_int_equal(sherd_run(client, &get), 0);
    assert_int_equal(get.outcome, SHERD_OK);
    assert_int_equal(get.result.size, value.size);
    assert_memory_equal(get.result.data, value.data, value.size);
    assert_int_equal(get.result.expires_ms, 0);
    sherd_value_fini(&get.result);
}

static bool count_key(void *context, const struct sherd_scanned *key)
{
    (void)key;
    ++*(unsigned *)context;
    return true;
}

static unsigned count_keys(enum sherd_outcome *outcome)
{
    const struct sherd_scan_options options = {.ns = reserved};
    unsigned count = 0;

    assert_int_equal(sherd_scan_keys(client, &options, count_key, &count, outcome), 0);
    return count;
}

/* Deletes one key if it is as it was read, and sets another. */
static enum sherd_outcome move(uint32_t ns, struct sherd_bytes from, struct sherd_bytes to)
{
    struct sherd_txn *t = NULL;
    struct sherd_value value = {0};
    enum sherd_outcome outcome = SHERD_OK;

    assert_int_equal(sherd_txn_begin(client, 0, &t), 0);
    sherd_txn_use(t, ns);
    assert_int_equal(sherd_txn_get(t, from, &outcome, &value), 0);
    sherd_value_fini(&value);
    assert_int_equal(sherd_txn_delete(t, from), 0);
    assert_int_equal(sherd_txn_set(t, to, sample_value(1), 0), 0);
    assert_int_equal(sherd_txn_commit(t, &outcome, NULL), 0);
    sherd_txn_end(t);
    return outcome;
}

static void fill(void **state)
{
    (void)state;
    for (unsigned i = 0; i < SAMPLES; i++)
        assert_int_equal(run(SHERD_OP_SET, reserved, sample_key(i), sample_value(i)), SHERD_OK);

    struct sherd_op op = {
        .ns = reserved, .key = {bytes, SHERD_RESERVED_KEY_MAX + 1}
    };

    assert_int_equal(sherd_submit(client, &op), -EINVAL);
    op.key.size = 0;
    assert_int_equal(sherd_submit(client, &op), -EINVAL);
}

static void check(void **state)
{
    enum sherd_outcome outcome = SHERD_OK;

    (void)state;
    for (unsigned i = 0; i < SAMPLES; i++)
        expect_stored(sample_key(i), sample_value(i));
    assert_int_equal(count_keys(&outcome), SAMPLES);
    assert_int_equal(outcome, SHERD_OK);
}

static void expect_conflict(struct sherd_bytes key)
{
    struct sherd_txn *t = NULL;
    struct sherd_value value = {0};
    struct sherd_bytes failed = {0};
    enum sherd_outcome outcome = SHERD_OK;

    assert_int_equal(sherd_txn_begin(client, 0, &t), 0);
    sherd_txn_use(t, SHERD_NS_RESERVED);
    assert_int_equal(sherd_txn_get(t, key, &outcome, &value), 0);
    assert_int_equal(outcome, SHERD_OK);
    sherd_value_fini(&value);
    assert_int_equal(run(SHERD_OP_DELETE, reserved, key, TEXT("")), SHERD_OK);
    assert_int_equal(sherd_txn_set(t, TEXT("never"), TEXT("x"), 0), 0);
    assert_int_equal(sherd_txn_commit(t, &outcome, &failed), 0);
    assert_int_equal(outcome, SHERD_CONFLICT);
    assert_int_equal(failed.size, key.size);
    assert_memory_equal(failed.data, key.data, key.size);
    sherd_txn_end(t);
}

/* enable_transactions is off. */
static void transact(void **state)
{
    const struct sherd_bytes from = {bytes + 1, SHERD_RESERVED_KEY_MAX}, to = TEXT("\0to");

    (void)state;
    assert_int_equal(run(SHERD_OP_SET, reserved, from, TEXT("x")), SHERD_OK);
    assert_int_equal(move(reserved, from, to), SHERD_OK);
    assert_int_equal(run(SHERD_OP_GET, reserved, from, TEXT("")), SHERD_NOT_FOUND);
    expect_stored(to, sample_value(1));
    expect_conflict(to);
}

static void be_denied(void **state)
{
    enum sherd_outcome outcome = SHERD_OK;

    (void)state;
    assert_int_equal(run(SHERD_OP_GET, reserved, sample_key(0), TEXT("")), SHERD_DENIED);
    assert_int_equal(run(SHERD_OP_SET, reserved, sample_key(0), TEXT("x")), SHERD_DENIED);
    assert_int_equal(run(SHERD_OP_DELETE, reserved, sample_key(0), TEXT("")), SHERD_DENIED);
    assert_int_equal(count_keys(&outcome), 0);
}

/* Writes until even small values are refused. A claim can then still take the place of a value. */
static void overflow(void **state)
{
    uint32_t name = 0;
    const struct sherd_bytes key = {&name, sizeof(name)};
    enum sherd_outcome outcome = SHERD_OK;

    (void)state;
    assert_int_equal(run(SHERD_OP_SET, reserved, TEXT("head"), TEXT("x")), SHERD_OK);
    for (size_t size = PIECE_BYTES; size > 0 && name < PIECES_MAX * 256U; name += 256) {
        outcome = run(SHERD_OP_SET, reserved, key, (struct sherd_bytes){bytes, size});
        if (outcome == SHERD_FULL) size /= 8;
    }
    assert_int_equal(outcome, SHERD_FULL);
    assert_int_equal(move(reserved, TEXT("head"), TEXT("other")), SHERD_FULL);
    assert_int_equal(move(reserved, TEXT("head"), TEXT("claim")), SHERD_OK);
    assert_int_equal(run(SHERD_OP_SET, reserved, TEXT("claim"), sample_value(5)), SHERD_OK);
    assert_int_equal(run(SHERD_OP_SET, reserved, TEXT("claim"), sample_value(100)), SHERD_FULL);
}

static void be_empty(void **state)
{
    enum sherd_outcome outcome = SHERD_OK;

    (void)state;
    assert_int_equal(count_keys(&outcome), 0);
    assert_int_equal(outcome, SHERD_OK);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest steps[] = {
        cmocka_unit_test(fill),      cmocka_unit_test(check),    cmocka_unit_test(transact),
        cmocka_unit_test(be_denied), cmocka_unit_test(overflow), cmocka_unit_test(be_empty),
    };
    struct sherd_options options = {.conf = getenv("SHERD_CONF"), .timeout_ms = TIMEOUT_MS};
    enum sherd_outcome outcome = SHERD_OK;
    int failed = 1;

    if (argc != 3) return 2;
    options.ns = argv[2];
    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(i * 7 + (i >> 8));
    if (sherd_open(&options, &client, NULL, 0) < 0) return 2;
    if (sherd_ns_find(client, options.ns, &reserved, &outcome) == 0 && outcome == SHERD_OK) {
        reserved |= SHERD_NS_RESERVED;
        for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
            const struct CMUnitTest step[] = {steps[i]};

            if (strcmp(step->name, argv[1]) == 0) failed = cmocka_run_group_tests(step, NULL, NULL);
        }
    }
    sherd_close(client);
    return failed;
}
