/* What a node keeps for contended keys: the history of proposals, and the queues. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/replica/history.h"
#include "coord/replica/key_queue.h"

enum { KEY = 7, OTHER_KEY = KEY + SHERD_KEY_QUEUE_BUCKETS, PLACES = 4, WAIT_MS = 1000 };

/* ---- the history, with a real participant ---- */

struct node {
    struct sherd_record record;
    struct sherd_history history;
    struct sherd_proposal ring[SHERD_ENTRIES_MAX + 2];
};

static struct sherd_ballot at(uint64_t clock) { return (struct sherd_ballot){clock, 1, 1}; }

static void start(struct node *n, size_t capacity)
{
    *n = (struct node){
        .history = {.ring = n->ring, .capacity = capacity}
    };
}

static void step(struct node *n, uint8_t kind, uint64_t ballot, uint64_t version)
{
    const struct sherd_participant_env env = {.voter = true, .room = true};
    const struct sherd_request r = {.kind = kind,
                                    .epoch = 1,
                                    .key_hash = KEY,
                                    .ballot = at(ballot),
                                    .version = at(version),
                                    .meta = {.flags = SHERD_META_TOMBSTONE}};
    struct sherd_change change;
    struct sherd_answer answer;

    sherd_participant_step(&env, &r, &n->record, &change, &answer);
    assert_int_not_equal(answer.kind, SHERD_NACK);
    sherd_history_note(&n->history, &r, &change);
}

static void write_through(struct node *n, uint64_t ballot, uint64_t version)
{
    step(n, SHERD_PREPARE, ballot, version);
    step(n, SHERD_COMMIT, ballot, 0);
}

static struct sherd_answer expect_recall(const struct node *n, uint64_t version, uint8_t count,
                                         bool is_whole)
{
    const struct sherd_request r = {.kind = SHERD_RECALL, .key_hash = KEY, .ballot = at(version)};
    struct sherd_answer a;

    sherd_history_recall(&n->history, &r, &n->record, SHERD_BALLOT_ZERO, &a);
    assert_int_equal(a.entry_count, count);
    assert_int_equal(a.flags, is_whole ? SHERD_ANSWER_END : 0);
    return a;
}

static void only_proposals_are_kept(void **state)
{
    struct node n;

    (void)state;
    start(&n, 2);
    write_through(&n, 1, 1);
    assert_int_equal(n.history.count, 0);
    write_through(&n, 3, 2);
    write_through(&n, 4, 4);
    step(&n, SHERD_PROMISE, 9, 0);

    struct sherd_answer a = expect_recall(&n, 2, 1, true);

    assert_int_equal(a.entries[0].ballot.clock, 3);
    assert_int_equal(a.max.clock, 9);
    expect_recall(&n, 1, 0, true);
}

static void an_aborted_proposal_counts_only_if_it_was_exposed(void **state)
{
    struct node n;

    (void)state;
    start(&n, 2);
    step(&n, SHERD_PREPARE, 3, 2);
    step(&n, SHERD_ABORT, 3, 0);
    expect_recall(&n, 2, 0, true);
    step(&n, SHERD_PREPARE, 4, 2);
    step(&n, SHERD_READ, 0, 0);
    step(&n, SHERD_ABORT, 4, 0);
    expect_recall(&n, 2, 1, true);
}

static void what_may_be_missing_is_not_called_whole(void **state)
{
    struct node n;

    (void)state;
    start(&n, 1);
    write_through(&n, 3, 2);
    write_through(&n, 5, 4);
    expect_recall(&n, 2, 0, false);
    expect_recall(&n, 4, 1, true);
    sherd_history_clear(&n.history);
    expect_recall(&n, 4, 0, false);
    expect_recall(&n, 6, 0, true);

    start(&n, SHERD_ENTRIES_MAX + 2);
    for (uint64_t i = 0; i <= SHERD_ENTRIES_MAX; i++)
        write_through(&n, 3 + i, 2);
    expect_recall(&n, 2, SHERD_ENTRIES_MAX, false);
}

/* ---- the queues ---- */

static bool ask(struct sherd_key_queue *q, uint64_t key, uint64_t client, uint64_t wait_ms)
{
    const struct sherd_request r = {
        .kind = SHERD_QUEUE, .key_hash = key, .ballot = {.client = client}, .since = wait_ms};

    return sherd_key_queue_serve(q, &r, &(struct sherd_place_address){0}, 0);
}

/* The client whose turn has come, or 0. */
static uint64_t next(struct sherd_key_queue *q, uint64_t now_ms)
{
    const struct sherd_place *place = sherd_key_queue_next(q, now_ms);

    return place ? place->client : 0;
}

static void turns_follow_the_order_of_arrival_for_each_key(void **state)
{
    struct sherd_place places[PLACES];
    struct sherd_key_queue q = {.places = places, .capacity = PLACES};

    (void)state;
    assert_true(ask(&q, KEY, 1, WAIT_MS) && ask(&q, KEY, 2, WAIT_MS) && ask(&q, KEY, 3, WAIT_MS));
    assert_true(ask(&q, OTHER_KEY, 4, WAIT_MS));
    assert_false(ask(&q, KEY, 5, WAIT_MS));
    assert_int_equal(next(&q, 0), 1);
    assert_int_equal(next(&q, 0), 4);
    assert_int_equal(next(&q, 0), 0);
    assert_int_equal(sherd_key_queue_flags(&q, KEY, 1), SHERD_ANSWER_QUEUE);
    assert_int_equal(sherd_key_queue_flags(&q, OTHER_KEY, 4), 0);

    assert_true(ask(&q, KEY, 2, 0));
    assert_int_equal(next(&q, 0), 0);
    assert_true(ask(&q, KEY, 1, WAIT_MS)); /* to ask again is to go to the end */
    assert_int_equal(next(&q, 0), 3);
    assert_true(ask(&q, KEY, 3, 0));
    assert_int_equal(next(&q, 0), 1);
}

static void sets_share_a_turn_but_pass_nobody(void **state)
{
    enum { SETS = SHERD_TURN_SHARERS_MAX + 1, UPDATE = 100 };
    struct sherd_place places[SETS + 2];
    struct sherd_key_queue q = {.places = places, .capacity = SETS + 2};
    struct sherd_request set = {
        .kind = SHERD_QUEUE, .flags = SHERD_SHARES_TURN, .key_hash = KEY, .since = WAIT_MS};

    (void)state;
    for (uint64_t client = 1; client <= SETS + 1; client++) {
        assert_int_equal(sherd_key_queue_flags(&q, KEY, 0), client > SETS ? SHERD_ANSWER_QUEUE : 0);
        if (client > SETS) assert_true(ask(&q, KEY, UPDATE, WAIT_MS));
        set.ballot.client = client;
        assert_true(sherd_key_queue_serve(&q, &set, &(struct sherd_place_address){0}, 0));
        assert_int_equal(next(&q, 0), client < SETS ? client : 0);
    }
    for (uint64_t client = 1; client <= SETS; client++) {
        assert_true(ask(&q, KEY, client, 0));
        assert_int_equal(next(&q, 0), client == 1 ? SETS : client == SETS ? UPDATE : 0);
    }
    assert_int_equal(next(&q, 0), 0);
}

static void silent_clients_lose_their_places(void **state)
{
    struct sherd_place places[PLACES];
    struct sherd_key_queue q = {.places = places, .capacity = PLACES};

    (void)state;
    assert_true(ask(&q, KEY, 1, WAIT_MS) && ask(&q, KEY, 2, SHERD_TURN_MS / 2));
    assert_true(ask(&q, KEY, 3, WAIT_MS) && ask(&q, KEY, 4, WAIT_MS));
    assert_int_equal(next(&q, 0), 1);
    assert_int_equal(next(&q, SHERD_TURN_MS - 1), 0);

    const struct sherd_place *place = sherd_key_queue_next(&q, SHERD_TURN_MS);

    assert_int_equal(place->client, 3);
    sherd_key_queue_skip(&q, place);
    assert_int_equal(next(&q, SHERD_TURN_MS), 4);
    assert_int_equal(next(&q, WAIT_MS), 0);
    assert_int_equal(q.count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_proposals_are_kept),
        cmocka_unit_test(an_aborted_proposal_counts_only_if_it_was_exposed),
        cmocka_unit_test(what_may_be_missing_is_not_called_whole),
        cmocka_unit_test(turns_follow_the_order_of_arrival_for_each_key),
        cmocka_unit_test(sets_share_a_turn_but_pass_nobody),
        cmocka_unit_test(silent_clients_lose_their_places),
    };

    return cmocka_run_group_tests_name("contention", tests, NULL, NULL);
}
