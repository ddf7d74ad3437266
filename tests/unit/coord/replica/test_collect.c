/* The garbage collection of tombstones: what a node refuses afterwards, what it must not refuse,
 * and what readers and transactions make of its fence. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "coord/map/decision.h"
#include "coord/operation/absence.h"
#include "coord/operation/transaction.h"
#include "coord/replica/collect.h"

enum { EPOCH = 1, NOW_MS = 1000000 };

static const struct sherd_bytes key = {"k", 1};
static struct sherd_partition_state node;
static struct sherd_change change;

static int set_up(void **state)
{
    (void)state;
    node = (struct sherd_partition_state){
        .epoch = EPOCH, .floor = {.epoch = EPOCH}, .voter = true, .clean = true};
    return 0;
}

static struct sherd_ballot ballot_of(uint64_t age_ms)
{
    return (struct sherd_ballot){.clock = (NOW_MS - age_ms) << 16, .client = 1, .epoch = EPOCH};
}

static struct sherd_request request_of(uint8_t kind, uint64_t age_ms)
{
    return (struct sherd_request){
        .kind = kind,
        .flags = kind == SHERD_INSERT ? SHERD_COMMITTED : 0,
        .epoch = EPOCH,
        .key = key,
        .ballot = ballot_of(age_ms),
        .version = ballot_of(age_ms),
        .meta = {.size = 1},
        .shard = {"x", 1}
    };
}

static struct sherd_answer step(struct sherd_record *record, struct sherd_request r)
{
    struct sherd_participant_env env = {
        .wall_ms = NOW_MS, .voter = true, .clean = node.clean, .room = true};
    struct sherd_answer answer;

    sherd_collect_fill_env(&node, r.key, &env);
    sherd_participant_step(&env, &r, record, &change, &answer);
    return answer;
}

static bool begin(uint8_t kind, uint32_t number)
{
    return sherd_collect_begin(&node, &(struct sherd_request){.kind = kind, .since = number});
}

/* A whole round for a tombstone of this age, which leaves the key without a record. */
static void collect(uint32_t number, uint64_t age_ms)
{
    struct sherd_request r = request_of(SHERD_INSERT, age_ms);
    struct sherd_record record = {0};

    r.meta = (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
    r.since = number;
    assert_true(begin(SHERD_CONFIRM, number));
    assert_int_equal(step(&record, r).kind, SHERD_ACK);
    assert_true(begin(SHERD_FORGET, number));
    r.kind = SHERD_FORGET;
    sherd_collect_prepare_forget(&node, &r, NOW_MS);
    step(&record, r);
    assert_true(change.forget);
}

static void rounds_come_in_order_and_only_in_a_clean_epoch(void **state)
{
    (void)state;
    assert_false(begin(SHERD_FORGET, 1));
    assert_true(begin(SHERD_CONFIRM, 2));
    assert_false(begin(SHERD_CONFIRM, 2));
    assert_false(begin(SHERD_CONFIRM, 1));
    node.clean = false;
    assert_false(begin(SHERD_CONFIRM, 3));
    assert_false(begin(SHERD_FORGET, 2));
}

static void a_repair_must_have_read_after_the_round(void **state)
{
    struct sherd_request repair = request_of(SHERD_INSERT, 5000);
    struct sherd_record record = {0};

    (void)state;
    collect(7, 1000);
    repair.since = 6;
    assert_int_equal(step(&record, repair).kind, SHERD_NACK);
    assert_true(change.is_fenced);
    repair.since = 7;
    assert_int_equal(step(&record, repair).kind, SHERD_ACK);
    assert_int_equal(record.count, 1);
}

static void another_keys_round_does_not_expose_a_write(void **state)
{
    struct sherd_record record = {0};

    (void)state;
    step(&record, request_of(SHERD_PREPARE, 2000));
    collect(1, 1000);
    assert_int_equal(step(&record, request_of(SHERD_ABORT, 2000)).flags & SHERD_ANSWER_EXPOSED, 0);
    assert_int_equal(record.count, 0);
}

static void a_promise_above_an_undecided_entry_outlasts_the_floor(void **state)
{
    struct sherd_record record = {0};

    (void)state;
    step(&record, request_of(SHERD_PREPARE, 3000));
    step(&record, request_of(SHERD_PROMISE, 2000));
    collect(1, 1000);
    sherd_record_tidy(&record, node.floor);
    assert_true(step(&record, request_of(SHERD_ABORT, 3000)).flags & SHERD_ANSWER_EXPOSED);
}

static void a_promise_names_what_was_collected_in_later_epochs_too(void **state)
{
    struct sherd_request promise = request_of(SHERD_PROMISE, 0);
    struct sherd_record record = {0};

    (void)state;
    collect(1, 1000);
    node.clean = false;
    node.epoch = promise.epoch = promise.ballot.epoch = EPOCH + 1;
    assert_true(step(&record, promise).max.clock == ballot_of(1000).clock);
}

static void the_decision_of_a_long_transaction_is_not_refused(void **state)
{
    struct sherd_request decision = request_of(SHERD_PREPARE, 20000);
    struct sherd_record record = {0};
    uint8_t name[SHERD_DECISION_KEY_BYTES];

    (void)state;
    collect(1, 1000);
    assert_int_equal(step(&record, decision).kind, SHERD_NACK);
    decision.key = sherd_decision_key(decision.ballot, name);
    assert_int_equal(step(&record, decision).kind, SHERD_ACK);
    assert_false(sherd_collect_raise_floor(&node, decision.key, decision.ballot, NOW_MS));
}

static void the_pause_grows_for_retries_and_then_returns(void **state)
{
    struct sherd_pause pause = {0};

    (void)state;
    sherd_pause_note_refusal(&pause, NOW_MS);
    sherd_pause_note_refusal(&pause, NOW_MS + 10);
    assert_int_equal(sherd_pause_ms(&pause, NOW_MS + 10), 2000);
    sherd_pause_note_refusal(&pause, NOW_MS + 3000);
    assert_int_equal(sherd_pause_ms(&pause, NOW_MS + 3000), 8000);
    assert_int_equal(sherd_pause_ms(&pause, NOW_MS + 30000), SHERD_COLLECT_PAUSE_MS);
}

/* At 1+2, one node shows a value, and another nothing. */
static enum sherd_verdict verdict_of(uint32_t confirmed_by_holder, uint32_t collected_by_other)
{
    const struct sherd_partition p = {.k = 1,
                                      .m = 2,
                                      .epoch = EPOCH,
                                      .voters = 7,
                                      .open_count = 1,
                                      .open = {{.epoch = EPOCH, .voters = 7}}};
    const struct sherd_entry value = {
        .ballot = ballot_of(5000), .committed = true, .has_shard = true};
    struct sherd_seen seen[2];
    struct sherd_answers answers = sherd_answers_in(seen, 2);
    struct sherd_choice choice;

    sherd_answers_add(&answers, 0, &value, 1);
    sherd_answers_add_fence(&answers, (struct sherd_fence){confirmed_by_holder, 0}, true);
    sherd_answers_add(&answers, 1, NULL, 0);
    sherd_answers_add_fence(&answers, (struct sherd_fence){9, collected_by_other}, false);
    sherd_choose(&p, &answers, NOW_MS, &choice);
    return choice.verdict;
}

static void answers_from_before_and_after_a_round_decide_nothing(void **state)
{
    (void)state;
    assert_int_equal(verdict_of(4, 4), SHERD_CHOICE_COMPLETE);
    assert_int_equal(verdict_of(4, 5), SHERD_CHOICE_WAIT);
}

/* Every key is found without an entry, on nodes that have come this far. */
static void validate(struct sherd_transaction *t, uint32_t confirmed, uint32_t collected)
{
    const struct sherd_answers answers = {.confirmed_most = confirmed, .collected_most = collected};

    assert_int_equal(t->phase, SHERD_TRANSACTION_VALIDATING);
    for (uint16_t i = 0; i < t->count; i++)
        sherd_transaction_told(t, i, SHERD_NOT_FOUND, sherd_absence_of(EPOCH, &answers), 0);
    sherd_transaction_next(t);
}

static void absent_keys_are_validated_until_no_round_lies_between(void **state)
{
    struct sherd_map *map = calloc(1, sherd_map_size(1));
    struct sherd_transaction_key keys[] = {
        {.reads = true, .read = ballot_of(9000)},
        {.reads = true}
    };
    struct sherd_transaction both = {.keys = keys, .count = 2}, one = {.keys = keys, .count = 1};

    (void)state;
    sherd_transaction_begin(&one, ballot_of(0), map, 0, false);
    validate(&one, 1, 1);
    assert_true(one.phase == SHERD_TRANSACTION_DONE && one.outcome == SHERD_OK);

    sherd_transaction_begin(&both, ballot_of(0), map, 0, false);
    validate(&both, 3, 2);
    validate(&both, 5, 4);
    validate(&both, 6, 5);
    assert_true(both.phase == SHERD_TRANSACTION_DONE && both.outcome == SHERD_OK);
    free(map);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup(f, set_up)
    const struct CMUnitTest tests[] = {
        CASE(rounds_come_in_order_and_only_in_a_clean_epoch),
        CASE(a_repair_must_have_read_after_the_round),
        CASE(another_keys_round_does_not_expose_a_write),
        CASE(a_promise_above_an_undecided_entry_outlasts_the_floor),
        CASE(a_promise_names_what_was_collected_in_later_epochs_too),
        CASE(the_decision_of_a_long_transaction_is_not_refused),
        CASE(the_pause_grows_for_retries_and_then_returns),
        CASE(answers_from_before_and_after_a_round_decide_nothing),
        CASE(absent_keys_are_validated_until_no_round_lies_between),
    };

    return cmocka_run_group_tests_name("collect", tests, NULL, NULL);
}
