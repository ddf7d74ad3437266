/* Chunks that are looked after: which of them go, and what is asked before. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/engine/holders.h"
#include "coord/operation/large/chunk.h"
#include "server/recovery/large/leftovers.h"
#include "tests/support/fake_engine.h"

enum { STAMP = 7 << 16, CLIENT = 5, MINUTE_MS = 60000, PLACES = 4096, NOTED_MS = 120 * MINUTE_MS };
enum { STORE, CACHE, DROPPED }; /* numbers of namespaces */

static struct sherd_engine *engine;
static struct sherd_map *map;
static struct sherd_chunks *chunks;
static struct sherd_jobs jobs;
static struct sherd_turn now;

static bool is_leased;
static bool has_claim, has_late_claim; /* the second shows only once the claim's key is shut */

/* The holders answer the question for leases at once. */
bool sherd_holders_ask(struct sherd_engine *e, const struct sherd_request *request,
                       struct sherd_holders_call *call)
{
    (void)e;
    assert_int_equal(request->kind, SHERD_LEASE);
    call->acks = 2;
    call->locked = is_leased;
    call->done(call->context);
    return true;
}

static int set_up(void **state)
{
    (void)state;
    is_leased = has_claim = has_late_claim = false;
    engine = fake_engine_new();
    engine->map = map = fake_map(1, 3);
    map->namespaces.list[map->namespaces.count++] =
        (struct sherd_namespace){.name = "cache", .id = CACHE, .k = 1, .kind = SHERD_CACHE};
    jobs = (struct sherd_jobs){.engine = engine};
    now = (struct sherd_turn){.engine = engine, .jobs = &jobs, .now_ms = 1000};
    return sherd_chunks_new(&chunks);
}

static int tear_down(void **state)
{
    (void)state;
    sherd_chunks_free(chunks);
    sherd_jobs_fini(&jobs);
    fake_engine_free(engine);
    free(map);
    return 0;
}

static void start_in(uint16_t ns, const char owner[4], uint64_t stamp, uint32_t index)
{
    const struct sherd_chunk chunk = {
        stamp, CLIENT, index, {owner, 4}
    };
    uint8_t within[SHERD_KEY_BYTES_MAX], key[SHERD_KEY_BYTES_MAX];
    size_t size = sherd_chunk_key(&chunk, within);

    size = sherd_key_in(ns, (struct sherd_bytes){within, size}, key);
    sherd_chunks_start(chunks, (struct sherd_bytes){key, size}, &now);
}

static void start_of(const char owner[4], uint64_t stamp, uint32_t index)
{
    start_in(STORE, owner, stamp, index);
}

static void start(uint32_t index) { start_of("film", STAMP, index); }

static void answer_for_claims(void)
{
    for (size_t i = 0; i < engine->op_count; i++) {
        struct sherd_op *op = engine->ops[i];
        struct sherd_chunk chunk;

        if (!op || !sherd_chunk_parse(sherd_key_within(op->key), &chunk) ||
            chunk.index != SHERD_CHUNK_CLAIM)
            continue;
        engine->ops[i] = NULL;
        has_claim |= has_late_claim && op->kind == SHERD_OP_SHUT;
        op->outcome = op->kind == SHERD_OP_SHUT || has_claim ? SHERD_OK : SHERD_NOT_FOUND;
        op->done(op);
    }
}

static void finish(enum sherd_outcome outcome)
{
    fake_finish(engine, outcome);
    answer_for_claims();
}

static struct sherd_op *asked(enum sherd_op_kind kind)
{
    struct sherd_op *op = fake_op(engine, kind);

    assert_int_equal(sherd_key_within(op->key).size, kind == SHERD_OP_DELETE ? 26 : 4);
    return op;
}

/* The owner's value is that of upload `stamp`; 0: a plain one. */
static void find_value(uint64_t stamp)
{
    struct sherd_op *op = asked(SHERD_OP_LOOK);

    op->large = stamp;
    op->uploader = CLIENT;
    op->result.version =
        (struct sherd_version){.clock = now.now_ms << 16, .client = CLIENT + 1}; /* touched */
    finish(SHERD_OK);
}

static void expect_nothing(void)
{
    assert_int_equal(fake_op_count(engine), 0);
    assert_true(sherd_chunks_have_room(chunks));
}

static void those_of_a_value_stay(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 100; i++) {
        start(i);
        find_value(STAMP);
        expect_nothing();
        now.now_ms += MINUTE_MS;
    }
}

/* However often the value is replaced again. */
static void others_go_a_minute_after_it_was_seen(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 6; i++) {
        start(0);
        find_value(i % 2 ? 0 : STAMP + 1);
        expect_nothing();
        now.now_ms += MINUTE_MS / 6;
    }
    start(0);
    find_value(0);
    assert_int_equal(asked(SHERD_OP_SHUT)->large, STAMP);
    start(1); /* one question is enough */
    assert_int_equal(fake_op_count(engine), 1);
    finish(SHERD_OK);
    find_value(0);
    for (unsigned i = 0; i < 2; i++) { /* ... for both */
        asked(SHERD_OP_DELETE);
        finish(SHERD_OK);
    }
    expect_nothing();
    start(2); /* and for those that come later */
    asked(SHERD_OP_DELETE);
    finish(SHERD_OK);
    expect_nothing();
}

/* Its client may be at work for minutes, and a Finish at its stamp would freeze the key. */
static void those_of_the_future_wait_longer_and_are_shut_now(void **state)
{
    const uint64_t stamp = (uint64_t)(24 * 60 * MINUTE_MS) << 16;

    (void)state;
    engine->time_ms = now.wall_ms = MINUTE_MS;
    for (unsigned minutes = 0; minutes < 8; minutes++) {
        start_of("film", stamp, 0);
        find_value(0);
        expect_nothing();
        now.now_ms += MINUTE_MS;
    }
    start_of("film", stamp, 0);
    find_value(0);
    assert_int_equal(asked(SHERD_OP_SHUT)->large, now.wall_ms << 16);
    finish(SHERD_OK);
    find_value(0);
    asked(SHERD_OP_DELETE);
    finish(SHERD_OK);
}

static void begin_to_shut_out(void)
{
    start(0);
    asked(SHERD_OP_LOOK);
    finish(SHERD_NOT_FOUND);
    expect_nothing();
    now.now_ms += MINUTE_MS;
    start(0);
    asked(SHERD_OP_LOOK);
    finish(SHERD_NOT_FOUND);
    asked(SHERD_OP_SHUT);
}

static void nothing_goes_that_may_come_to_be(void **state)
{
    (void)state;
    begin_to_shut_out();
    finish(SHERD_NO_QUORUM);
    expect_nothing();
    start(0);
    asked(SHERD_OP_LOOK);
    finish(SHERD_NO_QUORUM); /* nobody knows */
    expect_nothing();
}

static void it_may_come_to_be_while_it_is_shut_out(void **state)
{
    (void)state;
    begin_to_shut_out();
    for (uint32_t i = 1; i < 32; i++)
        start(i);
    assert_false(sherd_chunks_have_room(chunks)); /* they wait */
    finish(SHERD_OK);
    find_value(STAMP);
    expect_nothing();
    begin_to_shut_out(); /* its readers have their minute from when it is replaced */
}

static void a_claim_keeps_them_and_the_key_is_shut_up_to_its_end(void **state)
{
    (void)state;
    has_claim = true;
    for (unsigned i = 0; i < 100; i++, now.now_ms += MINUTE_MS) {
        start(0);
        find_value(0);
        expect_nothing();
    }
    has_claim = false;
    engine->time_ms = 100 * MINUTE_MS;
    begin_to_shut_out();
    assert_int_equal(asked(SHERD_OP_SHUT)->large, engine->time_ms << 16);
}

static void so_does_a_claim_that_was_on_its_way(void **state)
{
    (void)state;
    has_late_claim = true;
    for (unsigned i = 0; i < 2; i++, now.now_ms += MINUTE_MS) {
        start(0);
        find_value(0);
        expect_nothing();
    }
    assert_true(has_claim);
}

static void a_lease_keeps_them(void **state)
{
    (void)state;
    is_leased = true;
    begin_to_shut_out();
    finish(SHERD_OK);
    find_value(0);
    expect_nothing();
    is_leased = false;
    start(0);
    asked(SHERD_OP_DELETE);
}

/* A client's stamps are not quite unique. */
static void another_key_has_another_upload(void **state)
{
    (void)state;
    begin_to_shut_out();
    finish(SHERD_OK);
    find_value(0);
    finish(SHERD_OK);
    start_of("song", STAMP, 0);
    asked(SHERD_OP_LOOK);
}

/* With uploads of which this node never hears again. */
static void take_all_places(uint16_t ns)
{
    for (uint64_t i = 1; i <= PLACES; i++) {
        start_in(ns, "film", STAMP + i, 0);
        find_value(0);
        expect_nothing();
        engine->op_count = 0; /* it remembers only so many */
    }
}

/* Whether an upload that is found replaced is shut out a minute later. */
static bool finds_a_place(uint16_t ns)
{
    for (unsigned i = 0; i < 2; i++, now.now_ms += MINUTE_MS) {
        start_in(ns, "song", STAMP, 0);
        find_value(0);
    }
    return fake_op_count(engine) != 0;
}

/* Not sooner, or where a walk is slow none would keep its place until it is listed again. */
static void places_come_free_after_hours(void **state)
{
    const uint64_t taken_ms = now.now_ms;

    (void)state;
    take_all_places(STORE);
    now.now_ms = taken_ms + NOTED_MS - 10 * (uint64_t)MINUTE_MS;
    assert_false(finds_a_place(STORE));
    assert_false(finds_a_place(CACHE));
    now.now_ms = taken_ms + NOTED_MS;
    assert_true(finds_a_place(STORE));
}

static void that_of_a_dead_upload_at_once(void **state)
{
    (void)state;
    begin_to_shut_out();
    finish(SHERD_OK);
    find_value(0);
    asked(SHERD_OP_DELETE);
    finish(SHERD_OK);
    take_all_places(STORE);
    now.now_ms += MINUTE_MS;
    start_of("film", STAMP + PLACES, 0); /* the last of those has got it */
    find_value(0);
    asked(SHERD_OP_SHUT);
}

static void a_cache_keeps_no_place_from_a_store(void **state)
{
    (void)state;
    take_all_places(CACHE);
    assert_false(finds_a_place(CACHE));
    assert_true(finds_a_place(STORE));
}

static void but_loses_none_while_there_are_others(void **state)
{
    (void)state;
    start_in(CACHE, "song", STAMP, 0);
    find_value(0);
    now.now_ms += MINUTE_MS;
    take_all_places(DROPPED);
    start_of("film", STAMP, 0);
    find_value(0);
    start_in(CACHE, "song", STAMP, 0);
    find_value(0);
    asked(SHERD_OP_SHUT);
}

static void a_namespace_that_is_dropped_keeps_none(void **state)
{
    (void)state;
    take_all_places(DROPPED);
    assert_true(finds_a_place(CACHE));
}

/* To shut out is to read what stands there now. */
static void megabytes_are_shut_one_after_the_other(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 2; round++, now.now_ms += MINUTE_MS) {
        start_of("film", STAMP, 0);
        start_of("song", STAMP, 0);
        for (unsigned i = 0; i < 2; i++) {
            asked(SHERD_OP_LOOK)->size = SHERD_VALUE_MAX;
            find_value(0);
        }
    }
    assert_int_equal(fake_op_count(engine), 1);
    asked(SHERD_OP_SHUT);
    finish(SHERD_NO_QUORUM);
    sherd_jobs_turn(&jobs, now.now_ms, &(struct sherd_signals){0});
    answer_for_claims();
    assert_memory_equal(asked(SHERD_OP_SHUT)->key.data, "song", 4);
}

#define ALONE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ALONE(those_of_a_value_stay),
        ALONE(others_go_a_minute_after_it_was_seen),
        ALONE(those_of_the_future_wait_longer_and_are_shut_now),
        ALONE(nothing_goes_that_may_come_to_be),
        ALONE(it_may_come_to_be_while_it_is_shut_out),
        ALONE(a_claim_keeps_them_and_the_key_is_shut_up_to_its_end),
        ALONE(so_does_a_claim_that_was_on_its_way),
        ALONE(a_lease_keeps_them),
        ALONE(another_key_has_another_upload),
        ALONE(places_come_free_after_hours),
        ALONE(that_of_a_dead_upload_at_once),
        ALONE(a_cache_keeps_no_place_from_a_store),
        ALONE(but_loses_none_while_there_are_others),
        ALONE(a_namespace_that_is_dropped_keeps_none),
        ALONE(megabytes_are_shut_one_after_the_other),
    };

    return cmocka_run_group_tests_name("chunks", tests, NULL, NULL);
}
