/* raft_library CONF NAMESPACE: the library on an empty Raft namespace. `default` is the model. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sherd/async.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TIMEOUT_MS = 60000, MANY = 300, HOUR_MS = 3600000 };

static struct sherd_options options = {.timeout_ms = TIMEOUT_MS};
static struct sherd_client *client;

static struct sherd_bytes text(const char *s) { return (struct sherd_bytes){s, strlen(s)}; }

/* ---- each operation, on each state of a key ---- */

enum state { ABSENT, NUMBER, WORD, STATES };
enum expectation { NONE, CURRENT, OTHER, EXPECTATIONS };

struct trial {
    struct sherd_op op, after;
};

static void run(struct sherd_op *op) { assert_int_equal(sherd_run(client, op), 0); }

static void try_in(uint32_t ns, enum state state, enum expectation expectation, struct trial *t)
{
    static const char attributes[] = "\1\1\0ab";
    struct sherd_op before = {
        .kind = state == ABSENT ? SHERD_OP_DELETE : SHERD_OP_SET,
        .ns = ns,
        .key = text("key"),
        .value = text(state == NUMBER ? "41" : "word"),
        .attributes = {attributes, sizeof(attributes) - 1},
        .ttl_ms = HOUR_MS,
    };

    run(&before);
    assert_int_equal(before.outcome, SHERD_OK);
    t->op.ns = ns;
    t->op.key = before.key;
    t->op.use_expect = expectation != NONE;
    if (expectation != NONE) t->op.expect = before.result.version;
    if (expectation == OTHER || (expectation == CURRENT && state == ABSENT))
        t->op.expect.clock += 1;
    run(&t->op);
    t->after = (struct sherd_op){.kind = SHERD_OP_GET, .ns = ns, .key = before.key};
    run(&t->after);
}

static void assert_same_bytes(struct sherd_bytes a, struct sherd_bytes b)
{
    assert_int_equal(a.size, b.size);
    if (a.size != 0) assert_memory_equal(a.data, b.data, a.size);
}

static void assert_same(struct sherd_op *a, struct sherd_op *b)
{
    assert_string_equal(sherd_outcome_name(a->outcome), sherd_outcome_name(b->outcome));
    assert_int_equal(a->size, b->size);
    assert_int_equal(a->number, b->number);
    assert_int_equal(a->result.expires_ms != 0, b->result.expires_ms != 0);
    assert_same_bytes((struct sherd_bytes){a->result.data, a->result.size},
                      (struct sherd_bytes){b->result.data, b->result.size});
    assert_same_bytes(a->result.attributes, b->result.attributes);
    sherd_value_fini(&a->result);
    sherd_value_fini(&b->result);
}

static void compare(uint32_t model_ns, struct sherd_op op)
{
    bool is_conditional = op.kind == SHERD_OP_CAS || op.kind == SHERD_OP_REMOVE ||
                          op.kind == SHERD_OP_TOUCH || op.kind == SHERD_OP_TAKE;

    for (enum state state = ABSENT; state < STATES; state++) {
        for (enum expectation e = NONE; e < (is_conditional ? EXPECTATIONS : CURRENT); e++) {
            struct trial model = {.op = op}, raft = {.op = op};

            try_in(model_ns, state, e, &model);
            try_in(0, state, e, &raft);
            assert_same(&model.op, &raft.op);
            assert_same(&model.after, &raft.after);
        }
    }
}

static void operations_do_as_in_any_namespace(void **unused)
{
    enum sherd_outcome outcome;
    uint32_t model_ns;

    (void)unused;
    assert_int_equal(sherd_ns_find(client, "default", &model_ns, &outcome), 0);
    assert_int_equal(outcome, SHERD_OK);
    for (enum sherd_op_kind kind = SHERD_OP_GET; kind <= SHERD_OP_TAKE; kind++) {
        struct sherd_op op = {.kind = kind, .value = text("7"), .delta = 1};

        if (kind == SHERD_OP_EXPLAIN) continue;
        compare(model_ns, op);
        op.expires_ms = 1; /* has passed */
        if (kind == SHERD_OP_SET || kind == SHERD_OP_CAS || kind == SHERD_OP_TOUCH)
            compare(model_ns, op);
    }
}

/* ---- many at once ---- */

static void writes_of_one_key_keep_their_order(void **unused)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz";
    struct sherd_op ops[sizeof(letters) - 1];
    struct sherd_op get = {.kind = SHERD_OP_GET, .key = text("order")};

    (void)unused;
    for (size_t i = 0; i < sizeof(letters) - 1; i++)
        ops[i] = (struct sherd_op){
            .kind = SHERD_OP_APPEND, .key = get.key, .value = {letters + i, 1}
        };
    assert_int_equal(sherd_run_all(client, ops, sizeof(letters) - 1), 0);
    run(&get);
    assert_same_bytes((struct sherd_bytes){get.result.data, get.result.size}, text(letters));
    sherd_value_fini(&get.result);
}

static void note_outcome(void *context, enum sherd_outcome outcome)
{
    *(int *)context = (int)outcome;
}

/* Each page has a scanner of its own, as with Redis's SCAN. Returns the next position. */
static uint64_t scan_page(uint64_t position, size_t count, unsigned seen[MANY])
{
    const struct sherd_scan_options prefix = {.prefix = text("many/")};
    struct sherd_scanner *scanner;
    struct sherd_scan_page page;
    int outcome = -1;

    assert_int_equal(sherd_scan_begin(client, &prefix, position, &scanner), 0);
    assert_int_equal(sherd_scan_submit(scanner, count, &page, note_outcome, &outcome), 0);
    while (outcome < 0)
        assert_true(sherd_poll(client, -1) >= 0);
    assert_int_equal(outcome, SHERD_OK);
    assert_true(page.count <= count && page.position < UINT64_C(1) << 53);
    for (size_t i = 0; i < page.count; i++) {
        char key[16] = "";

        memcpy(key, page.keys[i].key.data, page.keys[i].key.size);
        assert_int_equal(page.keys[i].size, page.keys[i].key.size);
        seen[strtoul(key + strlen("many/"), NULL, 10)]++;
    }
    sherd_scan_end(scanner);
    return page.position;
}

static void a_scan_resumes_at_its_position(void **unused)
{
    static struct sherd_op ops[MANY];
    static char keys[MANY][16];

    (void)unused;
    for (unsigned i = 0; i < MANY; i++) {
        snprintf(keys[i], sizeof(keys[i]), "many/%u", i);
        ops[i] =
            (struct sherd_op){.kind = SHERD_OP_SET, .key = text(keys[i]), .value = text(keys[i])};
    }
    assert_int_equal(sherd_run_all(client, ops, MANY), 0);
    for (size_t count = 40; count <= 1000; count *= 25) {
        unsigned seen[MANY] = {0};
        uint64_t position = 0;

        do
            position = scan_page(position, count, seen);
        while (position != 0);
        for (unsigned i = 0; i < MANY; i++)
            assert_int_equal(seen[i], 1);
    }
}

/* A follower's deadline passes while the writes before it take their turns. */
static void a_write_that_waits_too_long_is_not_made(void **unused)
{
    static struct sherd_op ops[MANY];
    struct sherd_op get = {.kind = SHERD_OP_GET, .key = text("late")};
    struct sherd_client *other;

    (void)unused;
    assert_int_equal(sherd_open(&options, &other, NULL, 0), 0);
    assert_int_equal(sherd_run(other, &get), 0);
    for (size_t i = 0; i < MANY; i++) {
        ops[i] = (struct sherd_op){.kind = SHERD_OP_APPEND, .key = get.key, .value = text("x")};
        if (i == MANY - 1) ops[i].timeout_ms = 5;
        assert_int_equal(sherd_submit(other, &ops[i]), 0);
    }
    while (ops[MANY - 1].internal)
        assert_true(sherd_poll(other, -1) >= 0);
    assert_int_equal(ops[MANY - 1].outcome, SHERD_TIMEOUT);
    assert_non_null(ops[MANY - 2].internal);
    sherd_close(other); /* with operations under way, which must not leak */
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(operations_do_as_in_any_namespace),
        cmocka_unit_test(writes_of_one_key_keep_their_order),
        cmocka_unit_test(a_scan_resumes_at_its_position),
        cmocka_unit_test(a_write_that_waits_too_long_is_not_made),
    };
    int failed;

    if (argc != 3) return 2;
    options.conf = argv[1];
    options.ns = argv[2];
    if (sherd_open(&options, &client, NULL, 0) != 0) return 2;
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    sherd_close(client);
    return failed;
}
