/* Who is blamed when the client has no memory for a request: it, and only while that lasts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "coord/map/decision.h"
#include "tests/support/client_fixture.h"

enum { TIMEOUT_MS = 1000 };

/* Of the test's thread; the nodes have another. */
static _Thread_local bool cannot_grow;
static _Thread_local size_t lacking_size; /* 0: none */
static _Thread_local bool has_lacked;

void *__real_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
void *__real_realloc(void *old, size_t size);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t count, size_t size);
void *__wrap_realloc(void *old, size_t size);

void *__wrap_malloc(size_t size)
{
    if (lacking_size == 0 || size != lacking_size) return __real_malloc(size);
    has_lacked = true;
    return NULL;
}

void *__wrap_calloc(size_t count, size_t size)
{
    return cannot_grow ? NULL : __real_calloc(count, size);
}

void *__wrap_realloc(void *old, size_t size)
{
    return cannot_grow ? NULL : __real_realloc(old, size);
}

static void a_batch_that_cannot_grow(void **state)
{
    static const uint8_t value[4 * SHERD_SHARD_INLINE_MAX];
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k"), .timeout_ms = TIMEOUT_MS};
    struct fixture *f = *state;

    op.value = (struct sherd_bytes){value, sizeof(value)};
    assert_int_equal(set(f, "k", TEXT("old")), SHERD_OK);
    cannot_grow = true;
    run(f, &op);
    cannot_grow = false;
    assert_string_equal(sherd_outcome_name(op.outcome), "NO_MEMORY");
    check_value(f, "k", TEXT("old"));
}

static void an_operation_without_a_run_waits_for_the_next_turn(void **state)
{
    static struct sherd_op ops[SHERD_RUNS_CHUNK + 1];
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);

    greet_all(f);
    for (size_t i = 0; i < LEN(ops); i++) {
        ops[i] = (struct sherd_op){.kind = SHERD_OP_SET, .key = TEXT("k")};
        assert_int_equal(sherd_submit(f->client, &ops[i]), 0);
        cannot_grow = i == SHERD_RUNS_CHUNK;
        sherd_admission_start(sherd_engine_admission(e));
    }
    cannot_grow = false;
    assert_int_equal(sherd_engine_waiting(e)->count, 1);
    assert_false(sherd_admission_can_start(sherd_engine_admission(e)));
    sherd_admission_start(sherd_engine_admission(e)); /* memory is back */
    assert_int_equal(sherd_engine_waiting(e)->count, 0);
    assert_int_equal(sherd_client_wait(f->client, &ops[SHERD_RUNS_CHUNK]), 0);
    assert_int_equal(ops[SHERD_RUNS_CHUNK].outcome, SHERD_OK);
}

/* The first room for pieces holds k shards of this value, and no more. */
static void a_value_is_not_lost_for_shards_that_found_no_room(void **state)
{
    static const uint8_t zeros[4000];
    const struct sherd_bytes value = {zeros, sizeof(zeros)};
    struct sherd_op op = {.kind = SHERD_OP_GET, .key = TEXT("k")};
    struct fixture *f = *state;

    greet_all(f);
    assert_int_equal(set(f, "k", value), SHERD_OK);
    check_value(f, "k", value);
    set_modes(f, FAKE_WRONG);
    cannot_grow = true;
    run(f, &op);
    cannot_grow = false;
    assert_string_equal(sherd_outcome_name(op.outcome), "NO_MEMORY");
    run(f, &op);
    assert_string_equal(sherd_outcome_name(op.outcome), "LOST");
}

/* Returns when it has found no room for the promises. */
static void begin_finish(struct fixture *f, struct sherd_op *op)
{
    static uint8_t key[SHERD_DECISION_KEY_BYTES];
    struct sherd_ballot id;

    greet_all(f);
    id = sherd_engine_new_transaction_id(sherd_client_engine(f->client));
    *op = (struct sherd_op){.kind = SHERD_OP_SHUT, /* needs a Finish whatever it finds */
                            .key = sherd_decision_key(id, key),
                            .large = sherd_decision_shut_clock(id),
                            .timeout_ms = TIMEOUT_MS};
    lacking_size =
        sherd_finisher_room_bytes(&sherd_engine_map(sherd_client_engine(f->client))->partitions[0]);
    has_lacked = false;
    assert_int_equal(sherd_engine_submit(sherd_client_engine(f->client), op), 0);
    while (!has_lacked && op->internal)
        assert_true(sherd_poll(f->client, 1) >= 0);
    assert_true(has_lacked);
}

static void a_finish_without_room(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op;

    begin_finish(f, &op);
    assert_int_equal(sherd_client_wait(f->client, &op), 0);
    lacking_size = 0;
    assert_string_equal(sherd_outcome_name(op.outcome), "NO_MEMORY");
}

static void nodes_are_blamed_once_memory_is_back(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op;

    begin_finish(f, &op);
    set_modes(f, FAKE_SILENT);
    lacking_size = 0;
    assert_int_equal(sherd_client_wait(f->client, &op), 0);
    assert_true(op.outcome == SHERD_NO_QUORUM || op.outcome == SHERD_TIMEOUT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(a_batch_that_cannot_grow),
        ON_CLUSTER(an_operation_without_a_run_waits_for_the_next_turn),
        ON_CLUSTER(a_value_is_not_lost_for_shards_that_found_no_room),
        ON_CLUSTER(a_finish_without_room),
        ON_CLUSTER(nodes_are_blamed_once_memory_is_back),
    };

    return cmocka_run_group_tests_name("no_memory", tests, NULL, NULL);
}
