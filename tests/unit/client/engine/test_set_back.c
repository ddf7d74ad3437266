/* A client goes by the nodes' clocks, never by its own, and follows them when they are set. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>
#include <sherd/async.h>

#include "client/base/clock.h"
#include "client/engine/inspect.h"
#include "tests/support/client_fixture.h"

enum { HOUR_MS = 3600000, LARGE_SIZE = SHERD_VALUE_MAX + 1 };

uint64_t __wrap_sherd_clock_wall_ms_now(void);

uint64_t __wrap_sherd_clock_wall_ms_now(void)
{
    fail_msg("the client has read its wall clock");
    return 0;
}

static uint64_t client_of(const struct fixture *f)
{
    return sherd_engine_client(sherd_client_engine(f->client));
}

static void set_clocks(struct fixture *f, int64_t ahead_ms)
{
    for (unsigned i = 0; i < f->cluster->n; i++)
        f->cluster->ahead_ms[i] = ahead_ms;
}

static bool is_ahead_by(const struct fixture *f, int64_t ahead_ms)
{
    return llabs((int64_t)sherd_now_ms(f->client) - time(NULL) * 1000 - ahead_ms) < 3000;
}

/* As if the client had drawn a ballot while the nodes' clocks were an hour ahead for a moment. */
static void leap(struct fixture *f)
{
    sherd_hlc_next(&sherd_engine_timekeeper(sherd_client_engine(f->client))->clock,
                   sherd_now_ms(f->client) + HOUR_MS);
}

static void test_expiry_goes_by_the_nodes(void **state)
{
    struct fixture *f = *state;
    struct sherd_op put = {.kind = SHERD_OP_SET, .key = TEXT("k"), .ttl_ms = 30000};
    struct sherd_op look = {.kind = SHERD_OP_LOOK, .key = TEXT("k")};

    set_clocks(f, -24 * HOUR_MS);
    assert_int_equal(sherd_now_ms(f->client), 0);
    assert_int_equal(sherd_run(f->client, &put), 0);
    assert_int_equal(sherd_run(f->client, &look), 0);
    assert_int_equal(look.outcome, SHERD_OK);
    assert_true(is_ahead_by(f, -24 * HOUR_MS));
    assert_in_range(look.result.expires_ms - sherd_now_ms(f->client), 25000, 30100);
}

/* The others answer later, so it is the first to be heard. */
static void test_one_wrong_node_does_not_decide(void **state)
{
    struct fixture *f = *state;

    set_modes(f, FAKE_SLOW);
    f->cluster->modes[0] = FAKE_GOOD;
    f->cluster->ahead_ms[0] = HOUR_MS;
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    assert_true(is_ahead_by(f, 0));
}

static void test_it_writes_again_as_another_client(void **state)
{
    struct fixture *f = *state;
    uint64_t before = client_of(f), end_us = sherd_clock_now_us() + 20000000;

    set_clocks(f, HOUR_MS);
    assert_int_equal(set(f, "early", TEXT("v")), SHERD_OK);
    set_clocks(f, 0);
    while (!is_ahead_by(f, 0) && sherd_clock_now_us() < end_us)
        assert_true(sherd_poll(f->client, 10) >= 0);
    assert_int_equal(set(f, "k", TEXT("in time")), SHERD_OK);
    assert_int_not_equal(client_of(f), before); /* in an hour it has the same clocks again */
}

static void test_the_first_write_after_a_pause_follows_a_step(void **state)
{
    struct fixture *f = *state;
    const struct timespec pause = {.tv_sec = 1, .tv_nsec = 300000000}; /* it counts as idle then */

    set_clocks(f, HOUR_MS);
    assert_int_equal(set(f, "early", TEXT("v")), SHERD_OK);
    set_clocks(f, 0);
    nanosleep(&pause, NULL);
    assert_int_equal(set(f, "k", TEXT("in time")), SHERD_OK);
}

static void test_a_frozen_key_waits_for_a_new_epoch(void **state)
{
    struct fixture *f = *state;
    struct sherd_op brief = {.kind = SHERD_OP_DELETE, .key = TEXT("k"), .timeout_ms = 300};
    struct sherd_op patient = {.kind = SHERD_OP_SET, .key = TEXT("k"), .timeout_ms = 20000};
    uint64_t end_us = sherd_clock_now_us() + 20000000;

    set_clocks(f, HOUR_MS);
    assert_int_equal(set(f, "k", TEXT("early")), SHERD_OK);
    set_clocks(f, 0);
    while (!is_ahead_by(f, 0) && sherd_clock_now_us() < end_us)
        assert_true(sherd_poll(f->client, 10) >= 0);
    assert_int_equal(sherd_run(f->client, &brief), 0);
    assert_int_equal(brief.outcome, SHERD_CLOCK);

    assert_int_equal(sherd_submit(f->client, &patient), 0);
    assert_int_equal(sherd_poll(f->client, 100), 0);
    f->cluster->version++;
    assert_int_equal(sherd_client_wait(f->client, &patient), 0);
    assert_int_equal(patient.outcome, SHERD_OK);
}

static void test_what_is_under_way_ends_first(void **state)
{
    struct fixture *f = *state;
    struct sherd_op first = {.kind = SHERD_OP_SET, .key = TEXT("a")};
    struct sherd_op second = {.kind = SHERD_OP_SET, .key = TEXT("b")};
    uint64_t before = client_of(f);

    greet_all(f);
    set_modes(f, FAKE_SILENT);
    assert_int_equal(sherd_submit(f->client, &first), 0);
    while (sherd_engine_pool(sherd_client_engine(f->client))->active_runs == 0 && first.internal)
        assert_true(sherd_poll(f->client, 1) >= 0);
    leap(f);
    assert_int_equal(sherd_submit(f->client, &second), 0);
    assert_true(sherd_poll(f->client, 0) >= 0);
    assert_int_equal(client_of(f), before);

    set_modes(f, FAKE_GOOD);
    sherd_engine_forget(sherd_client_engine(f->client), &first);
    assert_int_equal(sherd_client_wait(f->client, &second), 0);
    assert_int_equal(second.outcome, SHERD_OK);
}

/* ---- large values ---- */

static struct sherd_upload *send_large(struct fixture *f)
{
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_upload *u = NULL;
    uint8_t *bytes = noise(LARGE_SIZE);

    assert_int_equal(sherd_put_begin(f->client, TEXT("large"), 0, 0, &u), 0);
    assert_int_equal(sherd_put_write(u, (struct sherd_bytes){bytes, LARGE_SIZE}, &outcome), 0);
    assert_int_equal(outcome, SHERD_OK);
    free(bytes);
    return u;
}

static enum sherd_outcome commit_large(struct sherd_upload *u)
{
    struct sherd_op op;

    assert_int_equal(sherd_put_commit(u, &op), 0);
    sherd_put_end(u);
    return op.outcome;
}

/* As another client it would make a value whose chunks nobody finds. */
static void test_an_upload_fails_and_the_next_does_not(void **state)
{
    struct fixture *f = *state;
    struct sherd_upload *u = send_large(f);

    leap(f);
    assert_int_not_equal(commit_large(u), SHERD_OK);
    assert_int_equal(commit_large(send_large(f)), SHERD_OK);
}

/* ---- transactions ---- */

static struct sherd_txn *begin_two(struct fixture *f)
{
    struct sherd_txn *t = NULL;

    assert_int_equal(sherd_txn_begin(f->client, 0, &t), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("a"), TEXT("1"), 0), 0);
    assert_int_equal(sherd_txn_set(t, TEXT("b"), TEXT("2"), 0), 0);
    return t;
}

/* Its last tasks are left for later polls. */
static enum sherd_outcome write_two(struct fixture *f)
{
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_txn *t = begin_two(f);

    assert_int_equal(sherd_txn_commit(t, &outcome, NULL), 0);
    sherd_txn_end(t);
    return outcome;
}

struct ending {
    const struct fixture *fixture;
    bool has_ended;
    enum sherd_outcome outcome;
    uint64_t client;
};

static void note_ending(void *context, enum sherd_outcome outcome)
{
    struct ending *e = context;

    e->has_ended = true;
    e->outcome = outcome;
    e->client = client_of(e->fixture);
}

/* Between its phases nothing is under way. */
static void test_a_transaction_ends_as_it_began(void **state)
{
    struct fixture *f = *state;
    struct sherd_engine *engine = sherd_client_engine(f->client);
    struct ending ending = {.fixture = f};
    uint64_t before = client_of(f);

    greet_all(f);

    struct sherd_txn *t = begin_two(f);

    assert_int_equal(sherd_txn_submit(t, note_ending, &ending), 0);
    POLL_UNTIL(engine, sherd_engine_timekeeper(engine)->pins > 0);
    assert_false(ending.has_ended);
    leap(f);
    POLL_UNTIL(engine, ending.has_ended);
    sherd_txn_end(t);
    assert_int_equal(ending.outcome, SHERD_OK);
    assert_int_equal(ending.client, before);
    assert_int_equal(write_two(f), SHERD_OK);
    assert_int_not_equal(client_of(f), before);
}

static void test_the_one_before_is_waited_for(void **state)
{
    struct fixture *f = *state;

    greet_all(f);
    assert_int_equal(write_two(f), SHERD_OK);
    leap(f);
    assert_int_equal(write_two(f), SHERD_OK);
    leap(f);
    assert_int_equal(commit_large(send_large(f)), SHERD_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(test_expiry_goes_by_the_nodes),
        ON_CLUSTER(test_one_wrong_node_does_not_decide),
        ON_CLUSTER(test_it_writes_again_as_another_client),
        ON_CLUSTER(test_the_first_write_after_a_pause_follows_a_step),
        ON_CLUSTER(test_a_frozen_key_waits_for_a_new_epoch),
        ON_CLUSTER(test_what_is_under_way_ends_first),
        ON_CLUSTER(test_an_upload_fails_and_the_next_does_not),
        ON_CLUSTER(test_a_transaction_ends_as_it_began),
        ON_CLUSTER(test_the_one_before_is_waited_for),
    };

    return cmocka_run_group_tests_name("set_back", tests, NULL, NULL);
}
