/* Many of one client ask what became of a transaction (client/engine/resolve.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/engine/inspect.h"
#include "client/engine/resolve.h"
#include "coord/operation/transaction.h"
#include "tests/support/client_fixture.h"

enum { ASKERS = 100, LIMIT_US = 20000000 };

struct answers {
    unsigned count;
    enum sherd_outcome of[ASKERS];
};

static void on_told(void *context, uint64_t tag, enum sherd_outcome outcome)
{
    struct answers *a = context;

    a->count++;
    a->of[tag] = outcome;
}

static void ask(struct fixture *f, struct sherd_ballot id, enum sherd_asking how, struct answers *a,
                unsigned tag)
{
    assert_int_equal(sherd_resolve(sherd_client_engine(f->client), id, how, on_told, a, tag), 0);
}

static void await(struct fixture *f, const struct answers *a, unsigned count)
{
    uint64_t end_us = sherd_clock_now_us() + LIMIT_US;

    while (a->count < count && sherd_clock_now_us() < end_us)
        assert_true(sherd_poll(f->client, 10) >= 0);
    assert_int_equal(a->count, count);
}

/* Of another client. */
static struct sherd_ballot new_id(struct fixture *f)
{
    struct sherd_ballot id;

    greet_all(f);
    id = sherd_engine_new_transaction_id(sherd_client_engine(f->client));
    id.client++;
    return id;
}

/* As its own client does it. */
static struct sherd_ballot new_committed(struct fixture *f)
{
    struct sherd_ballot id = new_id(f);
    uint8_t key[SHERD_DECISION_KEY_BYTES];
    struct sherd_transaction_task task = {.goal = SHERD_GOAL_SET};
    struct sherd_op record = {
        .kind = SHERD_OP_TXN_SET, .key = sherd_decision_key(id, key), .context = &task};

    assert_int_equal(sherd_engine_submit(sherd_client_engine(f->client), &record), 0);
    assert_int_equal(sherd_client_wait(f->client, &record), 0);
    assert_int_equal(record.outcome, SHERD_OK);
    return id;
}

static void test_one_finish_serves_all(void **state)
{
    struct fixture *f = *state;
    struct sherd_ballot id = new_id(f);
    struct answers a = {0};

    for (unsigned i = 0; i < ASKERS; i++)
        ask(f, id, SHERD_ASK_END_OR_GIVE_WAY, &a, i);
    await(f, &a, ASKERS);
    for (unsigned i = 0; i < ASKERS; i++)
        assert_int_equal(a.of[i], SHERD_NOT_FOUND);
    assert_in_range(f->cluster->requests[0], 1, ASKERS / 2);
}

static void test_others_ask_for_themselves(void **state)
{
    struct fixture *f = *state;
    struct sherd_ballot id = new_id(f), committed = new_committed(f);
    struct answers a = {0};

    ask(f, id, SHERD_ASK_ONLY, &a, 0);
    ask(f, id, SHERD_ASK_END_OR_GIVE_WAY, &a, 1);
    ask(f, committed, SHERD_ASK_END_OR_GIVE_WAY, &a, 2);
    await(f, &a, 3);
    assert_int_equal(a.of[1], SHERD_NOT_FOUND);
    assert_int_equal(a.of[2], SHERD_OK);
}

static void test_a_decision_is_found_without_a_write_quorum(void **state)
{
    struct fixture *f = *state;

    use_code(f, 2, 4); /* four nodes can be read, but a write needs five */

    struct sherd_ballot aborted = new_id(f), undecided = new_id(f), committed = new_committed(f);
    struct answers a = {0};

    ask(f, aborted, SHERD_ASK_END_OR_GIVE_WAY, &a, 0);
    await(f, &a, 1);
    assert_int_equal(a.of[0], SHERD_NOT_FOUND);
    assert_int_equal(set(f, "k", TEXT("takes its COMMIT along")), SHERD_OK);
    f->cluster->modes[0] = f->cluster->modes[1] = FAKE_SILENT;
    ask(f, aborted, SHERD_ASK_END_OR_GIVE_WAY, &a, 1);
    ask(f, undecided, SHERD_ASK_END_OR_GIVE_WAY, &a, 2);
    ask(f, committed, SHERD_ASK_END_OR_GIVE_WAY, &a, 3);
    await(f, &a, 4);
    assert_int_equal(a.of[1], SHERD_NOT_FOUND);
    assert_int_equal(a.of[2], SHERD_TIMEOUT);
    assert_int_equal(a.of[3], SHERD_OK);
}

/* Two share their messages, so one PROMISE follows on the other; both orders are tried. */
static void test_who_is_outbid_stays_away_but_not_its_own_client(void **state)
{
    static const enum sherd_asking hows[] = {SHERD_ASK_END, SHERD_ASK_END_OR_GIVE_WAY};
    struct fixture *f = *state;
    struct sherd_engine *e = sherd_client_engine(f->client);
    bool was_away = false;

    for (unsigned round = 0; round < 10; round++) {
        struct sherd_ballot id = new_id(f);
        struct answers a = {0};
        uint64_t began_us = sherd_engine_peers(e)->now_us;
        for (unsigned i = round; i < round + 2; i++)
            ask(f, id, hows[i % 2], &a, i % 2);
        await(f, &a, 2);
        assert_int_equal(a.of[0], SHERD_NOT_FOUND);
        was_away = was_away || sherd_met_is_away(&sherd_engine_env_builder(e)->met, id, began_us);
    }
    assert_true(was_away);
}

/* The sanitizer finds what is not freed. */
static void test_closed_while_they_wait(void **state)
{
    struct sherd_ballot id = new_id(*state);
    static struct answers a;

    ask(*state, id, SHERD_ASK_END_OR_GIVE_WAY, &a, 0);
    ask(*state, id, SHERD_ASK_END_OR_GIVE_WAY, &a, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(test_one_finish_serves_all),
        ON_CLUSTER(test_others_ask_for_themselves),
        ON_CLUSTER(test_a_decision_is_found_without_a_write_quorum),
        ON_CLUSTER(test_who_is_outbid_stays_away_but_not_its_own_client),
        ON_CLUSTER(test_closed_while_they_wait),
    };

    return cmocka_run_group_tests_name("resolve", tests, NULL, NULL);
}
