/* origin_library.c - every kind of operation in a namespace whose origin is a folder.
 *
 * Usage: origin_library CONF NAMESPACE FOLDER. It suits any write mode. */
#include <setjmp.h>
#include <sherd/async.h>
#include <sherd/origin.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

enum { PATH_SIZE = 4096, TEXT_SIZE = 64, WAIT_S = 60, PIPELINED = 20 };

static struct sherd_client *client;
static enum sherd_ns_write mode;
static const char *folder;

static struct sherd_bytes bytes(const char *text)
{
    return (struct sherd_bytes){text, strlen(text)};
}

static FILE *open_at_origin(const char *key, const char *how)
{
    char path[PATH_SIZE];

    (void)snprintf(path, sizeof(path), "%s/%s", folder, key);
    return fopen(path, how);
}

static void put_at_origin(const char *key, const char *text)
{
    FILE *file = open_at_origin(key, "we");

    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

/* NULL stands for no value. */
static bool origin_has(const char *key, const char *text)
{
    FILE *file = open_at_origin(key, "re");
    char found[TEXT_SIZE] = "";

    if (!file) return !text;

    size_t size = fread(found, 1, sizeof(found) - 1, file);

    (void)fclose(file);
    return text && size == strlen(text) && strcmp(found, text) == 0;
}

/* The origin ends with `after`, unless the namespace does not write to it. */
static void check_origin(const char *key, const char *before, const char *after)
{
    time_t end = time(NULL) + WAIT_S;

    while (mode == SHERD_NS_WRITE_BEHIND && !origin_has(key, after) && time(NULL) < end)
        usleep(10000);
    assert_true(origin_has(key, mode == SHERD_NS_WRITE_NONE ? before : after));
}

static void run(struct sherd_op op, enum sherd_outcome outcome, const char *result)
{
    assert_int_equal(sherd_run(client, &op), 0);
    assert_string_equal(sherd_outcome_name(op.outcome), sherd_outcome_name(outcome));
    if (result) {
        assert_int_equal(op.result.size, strlen(result));
        assert_memory_equal(op.result.data, result, op.result.size);
    }
    sherd_value_fini(&op.result);
}

static struct sherd_op op_of(enum sherd_op_kind kind, const char *key, const char *value)
{
    return (struct sherd_op){.kind = kind, .key = bytes(key), .value = bytes(value), .delta = 1};
}

static void check_value(const char *key, const char *text)
{
    run(op_of(SHERD_OP_GET, key, ""), text ? SHERD_OK : SHERD_NOT_FOUND, text);
}

static void a_miss_is_fetched_once(void **state)
{
    struct sherd_op get = op_of(SHERD_OP_GET, "read", "");
    enum sherd_outcome outcome = SHERD_UNCERTAIN;

    (void)state;
    put_at_origin("read", "first");
    get.skip_origin = true;
    run(get, SHERD_NOT_FOUND, NULL);
    get.skip_origin = false;
    for (int i = 0; i < 2; i++) {
        assert_int_equal(sherd_run(client, &get), 0);
        assert_int_equal(get.outcome, SHERD_OK);
        assert_int_equal(get.fetched, i == 0);
        sherd_value_fini(&get.result);
    }
    put_at_origin("read", "second");
    check_value("read", "first");
    assert_int_equal(sherd_refresh(client, 0, bytes("read"), &outcome), 0);
    assert_int_equal(outcome, SHERD_OK);
    check_value("read", "second");
    check_value("nowhere", NULL);
}

static void writes_see_the_value_of_the_origin(void **state)
{
    static const struct {
        enum sherd_op_kind kind;
        enum sherd_outcome outcome;
        const char *key, *before, *result, *after;
    } rows[] = {
        {SHERD_OP_SET,       SHERD_OK,        "set",           "41", NULL, "x"  },
        {SHERD_OP_ADD,       SHERD_CONFLICT,  "add",           "41", NULL, "41" },
        {SHERD_OP_ADD,       SHERD_OK,        "add-new",       NULL, NULL, "x"  },
        {SHERD_OP_CAS,       SHERD_CONFLICT,  "cas",           "41", NULL, "41" },
        {SHERD_OP_REPLACE,   SHERD_OK,        "replace",       "41", NULL, "x"  },
        {SHERD_OP_REPLACE,   SHERD_NOT_FOUND, "replace-new",   NULL, NULL, NULL },
        {SHERD_OP_INCREMENT, SHERD_OK,        "increment",     "41", "42", "42" },
        {SHERD_OP_INCREMENT, SHERD_OK,        "increment-new", NULL, "1",  "1"  },
        {SHERD_OP_APPEND,    SHERD_OK,        "append",        "41", NULL, "41x"},
        {SHERD_OP_PREPEND,   SHERD_OK,        "prepend",       "41", NULL, "x41"},
        {SHERD_OP_TOUCH,     SHERD_OK,        "touch",         "41", NULL, "41" },
        {SHERD_OP_TAKE,      SHERD_OK,        "take",          "41", "41", NULL },
        {SHERD_OP_REMOVE,    SHERD_OK,        "remove",        "41", NULL, NULL },
        {SHERD_OP_DELETE,    SHERD_OK,        "delete",        "41", NULL, NULL },
    };

    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        enum sherd_op_kind kind = rows[i].kind;
        bool has_value = kind != SHERD_OP_INCREMENT && kind != SHERD_OP_TOUCH && rows[i].after;
        bool comes_back = mode == SHERD_NS_WRITE_NONE && !rows[i].after;

        printf("%s\n", rows[i].key);
        if (rows[i].before) put_at_origin(rows[i].key, rows[i].before);
        run(op_of(kind, rows[i].key, has_value ? "x" : ""), rows[i].outcome, rows[i].result);
        check_value(rows[i].key, comes_back ? rows[i].before : rows[i].after);
        check_origin(rows[i].key, rows[i].before, rows[i].after);
    }
}

static void a_version_that_was_read_is_a_condition(void **state)
{
    struct sherd_op look = op_of(SHERD_OP_LOOK, "swap", ""),
                    cas = op_of(SHERD_OP_CAS, "swap", "new");

    (void)state;
    put_at_origin("swap", "old");
    assert_int_equal(sherd_run(client, &look), 0);
    assert_int_equal(look.size, 3);
    cas.expect = look.result.version;
    run(cas, SHERD_OK, NULL);
    run(cas, SHERD_CONFLICT, NULL);
    check_origin("swap", "old", "new");
}

static void writes_of_one_key_keep_their_order(void **state)
{
    static struct sherd_op ops[PIPELINED];

    (void)state;
    put_at_origin("order", "100");
    for (int i = 0; i < PIPELINED; i++)
        ops[i] =
            i == 1 ? op_of(SHERD_OP_SET, "order", "1") : op_of(SHERD_OP_INCREMENT, "order", "");
    assert_int_equal(sherd_run_all(client, ops, PIPELINED), 0);
    for (int i = 0; i < PIPELINED; i++) {
        assert_int_equal(ops[i].outcome, SHERD_OK);
        if (i != 1) assert_int_equal(ops[i].number, i == 0 ? 101 : i);
        sherd_value_fini(&ops[i].result);
    }
    check_origin("order", "100", "19");
}

/* Reads "from", and "to", which has no value; then writes the second. */
static enum sherd_outcome copy(void *context, struct sherd_txn *t)
{
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_value value = {0}, none = {0};

    (void)context;
    assert_int_equal(sherd_txn_get(t, bytes("from"), &outcome, &value), 0);
    assert_int_equal(outcome, SHERD_OK);
    assert_int_equal(sherd_txn_get(t, bytes("to"), &outcome, &none), 0);
    assert_int_equal(outcome, SHERD_NOT_FOUND);
    assert_int_equal(sherd_txn_set(t, bytes("to"), (struct sherd_bytes){value.data, value.size}, 0),
                     0);
    sherd_value_fini(&value);
    return SHERD_OK;
}

static void transactions_work_unless_they_write_to_the_origin(void **state)
{
    enum sherd_outcome outcome = SHERD_UNCERTAIN;
    bool is_supported = mode == SHERD_NS_WRITE_NONE;

    (void)state;
    put_at_origin("from", "moved");
    assert_int_equal(sherd_txn_run(client, 0, copy, NULL, &outcome), 0);
    assert_int_equal(outcome, is_supported ? SHERD_OK : SHERD_UNSUPPORTED);
    check_value("to", is_supported ? "moved" : NULL);
    assert_true(origin_has("to", NULL));
}

static void a_write_cannot_skip_an_origin_that_is_written(void **state)
{
    struct sherd_op set = op_of(SHERD_OP_SET, "skipped", "x");
    bool is_allowed = mode == SHERD_NS_WRITE_NONE;

    (void)state;
    set.skip_origin = true;
    run(set, is_allowed ? SHERD_OK : SHERD_UNSUPPORTED, NULL);
    check_value("skipped", is_allowed ? "x" : NULL);
}

/* Nothing may be called back or leak, at whichever step the client is closed. */
static void close_with_work_under_way(void)
{
    static struct sherd_op ops[2];

    ops[0] = op_of(SHERD_OP_GET, "abandoned-read", "");
    ops[1] = op_of(SHERD_OP_REPLACE, "abandoned-write", "x");
    if (sherd_submit(client, &ops[0]) == 0 && sherd_submit(client, &ops[1]) == 0)
        sherd_poll(client, 0);
    sherd_close(client);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_miss_is_fetched_once),
        cmocka_unit_test(a_write_cannot_skip_an_origin_that_is_written),
        cmocka_unit_test(writes_see_the_value_of_the_origin),
        cmocka_unit_test(a_version_that_was_read_is_a_condition),
        cmocka_unit_test(writes_of_one_key_keep_their_order),
        cmocka_unit_test(transactions_work_unless_they_write_to_the_origin),
    };
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_ns_rules rules;
    uint32_t number = 0;

    if (argc != 4) return 2;

    const struct sherd_options options = {.conf = argv[1], .ns = argv[2], .timeout_ms = 30000};

    folder = argv[3];
    if (sherd_open(&options, &client, NULL, 0) < 0 ||
        sherd_ns_find(client, argv[2], &number, &outcome) < 0 || !sherd_ns_rules(client, 0, &rules))
        return 2;
    mode = rules.write;

    int failed = cmocka_run_group_tests_name(argv[2], tests, NULL, NULL);

    close_with_work_under_way();
    return failed;
}
