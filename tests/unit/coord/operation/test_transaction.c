/* A transaction as a table: its keys, and in each phase what becomes of every task, in order.
 *   keys   r only read   w read and written   b written blindly   n read, and there was nothing
 *          h written blindly, to a cache
 *   tasks  O ok   C conflict, after an attempt   c conflict, before one   G what was read is gone
 *          N no value   n none, and another tombstone than before   V another version
 *          Q no quorum, for an attempt   q for none   U uncertain   T timeout   F full
 *          L lost   H lost, after an attempt   D damaged
 * The phases that have tasks: P preparing, C validating, D deciding, R resolving, S applying (of
 * what was committed: s), X clearing; each is followed by how many there are. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/operation/transaction.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { KEYS_MAX = 4, CLOCK = 7, EPOCH = 3, VERSION = 5, HOME = 1 };

#define ID ((struct sherd_ballot){.clock = CLOCK, .client = 1})

/* clang-format off */
static const struct row {
    const char *name, *keys, *tasks, *phases;
    enum sherd_outcome outcome;
    bool again;
    int failed_index; /* -1: none */
} rows[] = {
    {"two keys",                             "wb", "OO O OO O",    "P2 D1 s2 X1", SHERD_OK, false, -1},
    {"what was only read is looked at again", "wr", "O O O O O",   "P1 C1 D1 s1 X1", SHERD_OK, false, -1},
    {"only reads: no record",                "rn", "ON",           "C2", SHERD_OK, false, -1},
    {"nothing at all",                       "",   "",             "", SHERD_OK, false, -1},
    {"what was written over has changed",    "wb", "GO O",         "P2 S1", SHERD_CONFLICT, false, 0},
    {"somebody was faster",                  "wb", "OC OO",        "P2 S2", SHERD_CONFLICT, true, 1},
    {"an older transaction is in the way",   "wb", "cO O",         "P2 S1", SHERD_CONFLICT, true, 0},
    {"... and a key has changed for good",   "bw", "CG O",         "P2 S1", SHERD_CONFLICT, false, 1},
    {"... in the other order",               "wb", "GC O",         "P2 S1", SHERD_CONFLICT, false, 0},
    {"too few nodes",                        "bb", "Oq O",         "P2 S1", SHERD_NO_QUORUM, false, 1},
    {"... took the one attempt",             "bb", "OQ OO",        "P2 S2", SHERD_NO_QUORUM, true, 1},
    {"... or that of the record",            "bb", "OO Q OO",      "P2 D1 S2", SHERD_NO_QUORUM, true, 2},
    {"a write was damaged on its way",       "bb", "OD OO",        "P2 S2", SHERD_DAMAGED, true, 1},
    {"no room",                              "hb", "OF OO",        "P2 S2", SHERD_FULL, false, 1},
    {"... but a cache makes some",           "bh", "OF OO",        "P2 S2", SHERD_FULL, true, 1},
    {"a key is lost",                        "bb", "OL O",         "P2 S1", SHERD_LOST, false, 1},
    {"... or the place of the record",       "bb", "HH OO",        "P2 S2", SHERD_LOST, false, 2},
    {"what was read has another version",    "br", "O V O",        "P1 C1 S1", SHERD_CONFLICT, false, 1},
    {"... is gone",                          "br", "O N O",        "P1 C1 S1", SHERD_CONFLICT, false, 1},
    {"... had come, and has gone again",     "bn", "O n O",        "P1 C1 S1", SHERD_CONFLICT, false, 1},
    {"... is being written",                 "br", "O c O",        "P1 C1 S1", SHERD_CONFLICT, true, 1},
    {"... is lost",                          "br", "O L O",        "P1 C1 S1", SHERD_LOST, false, 1},
    {"others have ended it",                 "bb", "OO C OO",      "P2 D1 S2", SHERD_CONFLICT, true, 2},
    {"the record may be there: it is",       "bb", "OO U O OO O",  "P2 D1 R1 s2 X1", SHERD_OK, false, -1},
    {"... it is not, or not any more",       "bb", "OO U N OO",    "P2 D1 R1 S2", SHERD_UNCERTAIN, false, -1},
    {"... nobody knows",                     "bb", "OO U Q",       "P2 D1 R1", SHERD_UNCERTAIN, false, -1},
    {"somebody has not heard of it: the record stays", "bb", "OO O OQ", "P2 D1 s2", SHERD_OK, false, -1},
    {"... of whichever key",                 "bb", "OO O QO",      "P2 D1 s2", SHERD_OK, false, -1},
};
/* clang-format on */

static struct sherd_transaction_key keys[KEYS_MAX];
static const struct sherd_partition clean = {
    .epoch = EPOCH, .open_count = 1, .open[0].epoch = EPOCH};

/* The map is gone afterwards. */
static void begin(struct sherd_transaction *t, struct sherd_ballot id,
                  const struct sherd_partition *home, bool is_hurried)
{
    struct sherd_map *map = test_calloc(1, sherd_map_size(HOME + 1));

    map->version = VERSION;
    map->partitions[HOME] = *home;
    sherd_transaction_begin(t, id, map, HOME, is_hurried);
    test_free(map);
}

static struct sherd_transaction_key key_of(char c)
{
    struct sherd_transaction_key p = {
        .reads = strchr("rwn", c), .writes = strchr("wbh", c), .is_cached = c == 'h'};

    p.existed = p.reads && c != 'n';
    if (p.reads) p.read = (struct sherd_ballot){.clock = 1, .client = 1, .epoch = EPOCH};
    return p;
}

static enum sherd_outcome outcome_of(char c)
{
    static const char letters[] = "OCcGNnVQqULTFHD";
    static const enum sherd_outcome outcomes[] = {
        SHERD_OK,        SHERD_CONFLICT, SHERD_CONFLICT,  SHERD_NOT_FOUND, SHERD_NOT_FOUND,
        SHERD_NOT_FOUND, SHERD_OK,       SHERD_NO_QUORUM, SHERD_NO_QUORUM, SHERD_UNCERTAIN,
        SHERD_LOST,      SHERD_TIMEOUT,  SHERD_FULL,      SHERD_LOST,      SHERD_DAMAGED};

    return outcomes[strchr(letters, c) - letters];
}

static void tell(struct sherd_transaction *t, uint16_t i, char c)
{
    struct sherd_ballot ballot = {.clock = CLOCK, .client = 1, .epoch = EPOCH};

    if (t->phase == SHERD_TRANSACTION_VALIDATING) ballot = keys[i].read;
    if (strchr("cqGL", c)) ballot = SHERD_BALLOT_ZERO;
    if (c == 'V' || c == 'n') ballot.clock++;
    sherd_transaction_told(t, i, outcome_of(c), ballot, 1);
}

static char letter_of(const struct sherd_transaction *t)
{
    return t->phase == SHERD_TRANSACTION_APPLYING && t->committed ? 's' : "PCDRSX."[t->phase];
}

static void run_row(void **state)
{
    const struct row *row = *state;
    struct sherd_transaction t = {.keys = keys, .count = (uint16_t)strlen(row->keys)};
    const char *task = row->tasks;
    char phases[64] = "", *at = phases;

    for (uint16_t i = 0; i < t.count; i++)
        keys[i] = key_of(row->keys[i]);
    begin(&t, ID, &clean, false);
    while (t.phase != SHERD_TRANSACTION_DONE) {
        uint8_t phase = t.phase;
        struct sherd_transaction_task unused;
        at += sprintf(at, "%s%c%u", at == phases ? "" : " ", letter_of(&t), t.waiting);
        for (uint16_t i = 0; i <= t.count; i++)
            if (sherd_transaction_get_task(&t, i, &unused)) tell(&t, i, *task++);
        assert_int_equal(t.phase, phase);
        assert_int_equal(t.waiting, 0);
        sherd_transaction_next(&t);
        task += *task == ' ';
    }
    assert_string_equal(phases, row->phases);
    assert_string_equal(task, "");
    assert_int_equal(t.outcome, row->outcome);
    assert_int_equal(t.again, row->again);
    if (row->failed_index >= 0) assert_int_equal(t.failed_index, row->failed_index);
}

/* One try of two keys, whose PREPAREs end as `ends` says. */
static void expect_of_try(struct sherd_transaction *t, bool is_hurried, const char *ends,
                          enum sherd_outcome outcome, uint16_t failed_index)
{
    begin(t, ID, &clean, is_hurried);
    tell(t, 0, ends[0]);
    tell(t, 1, ends[1]);
    assert_int_equal(t->outcome, outcome);
    assert_int_equal(t->failed_index, failed_index);
}

static void a_hurried_try_says_nothing_of_the_nodes(void **state)
{
    struct sherd_transaction t = {.keys = keys, .count = 2};

    (void)state;
    keys[0] = keys[1] = key_of('w');
    expect_of_try(&t, true, "OQ", SHERD_NO_QUORUM, 1); /* but for the first */
    expect_of_try(&t, false, "CO", SHERD_CONFLICT, 0);
    expect_of_try(&t, false, "OQ", SHERD_NO_QUORUM, 1);
    expect_of_try(&t, true, "CO", SHERD_CONFLICT, 0);
    expect_of_try(&t, true, "OQ", SHERD_CONFLICT, 0);
    expect_of_try(&t, true, "Oq", SHERD_CONFLICT, 0);
    expect_of_try(&t, true, "OT", SHERD_CONFLICT, 0);
    expect_of_try(&t, true, "OL", SHERD_LOST, 1);
}

static struct sherd_operation given(const struct sherd_transaction *t, uint16_t part)
{
    struct sherd_operation op = {0};
    struct sherd_transaction_task task;

    assert_true(sherd_transaction_get_task(t, part, &task));
    sherd_transaction_fill_operation(&task, &op);
    return op;
}

/* What operations are asked for. */
static void tasks_say_what_to_do(void **state)
{
    struct sherd_transaction t = {.keys = keys, .count = 2};
    const struct sherd_ballot id = {.clock = CLOCK, .client = 1, .epoch = EPOCH};
    struct sherd_operation op;

    (void)state;
    keys[0] = key_of('w');
    keys[1] = key_of('b');
    begin(&t, id, &clean, false);
    op = given(&t, 0);
    assert_int_equal(op.goal, SHERD_GOAL_UPDATE);
    assert_true(op.is_provisional && op.own_clock == CLOCK && op.own_epoch == 0);
    assert_true(sherd_ballot_equal(op.expected, keys[0].read));
    assert_int_equal(given(&t, 1).goal, SHERD_GOAL_SET);
    tell(&t, 0, 'O');
    tell(&t, 1, 'O');
    sherd_transaction_next(&t);
    op = given(&t, 2);
    assert_int_equal(op.goal, SHERD_GOAL_SET);
    assert_true(!op.is_provisional && op.own_clock == CLOCK && op.own_epoch == EPOCH);
    tell(&t, 2, 'O');
    sherd_transaction_next(&t);
    op = given(&t, 1);
    assert_int_equal(op.goal, SHERD_GOAL_APPLY);
    assert_true(op.committed && op.held == 1 && op.expected.clock == CLOCK);
}

/* Whatever the map says by then: somebody may have ended it before the epoch was live. */
static void a_decision_is_promised_first_if_epochs_were_open(void **state)
{
    (void)state;
    for (uint32_t open_count = 1; open_count <= 2; open_count++) {
        struct sherd_transaction t = {.keys = keys, .count = 1};
        struct sherd_partition home = {.epoch = EPOCH, .open_count = open_count};

        keys[0] = key_of('b');
        begin(&t, ID, &home, false);
        assert_false(given(&t, 0).promises_first);
        tell(&t, 0, 'O');
        sherd_transaction_next(&t);
        assert_int_equal(given(&t, 1).own_epoch, EPOCH);
        assert_int_equal(given(&t, 1).promises_first, open_count == 2);
    }
}

/* Not its present epoch: a node that has yet to hear of that may take them. */
static void writes_name_their_home(void **state)
{
    struct sherd_transaction t = {.keys = keys, .count = 1};
    struct sherd_partition home = {.epoch = EPOCH, .open_count = 2, .open[0].epoch = EPOCH - 1};

    (void)state;
    keys[0] = key_of('b');
    begin(&t, ID, &home, false);
    assert_int_equal(given(&t, 0).home.partition, HOME);
    assert_int_equal(given(&t, 0).home.map_version, EPOCH - 1);
    home.lost = 1;
    begin(&t, ID, &home, false);
    assert_int_equal(given(&t, 0).home.map_version, VERSION);
}

/* Who is younger gives way (wait-die): for that the other one must know who asks. */
static void what_was_read_is_looked_at_by_somebody(void **state)
{
    struct sherd_transaction t = {.keys = keys, .count = 2};

    (void)state;
    keys[0] = key_of('w');
    keys[1] = key_of('r');
    begin(&t, ID, &clean, false);
    tell(&t, 0, 'O');
    sherd_transaction_next(&t);
    assert_int_equal(t.phase, SHERD_TRANSACTION_VALIDATING);
    assert_int_equal(given(&t, 1).asker_clock, CLOCK);
}

/* A version that was refused may have been replaced: the second time it is read. */
static void a_second_try_reads_again(void **state)
{
    struct sherd_transaction t = {.keys = keys, .count = 1};
    struct sherd_ballot id = {.clock = CLOCK, .client = 1, .epoch = EPOCH};

    (void)state;
    keys[0] = key_of('w');
    begin(&t, id, &clean, false);
    tell(&t, 0, 'C');
    sherd_transaction_next(&t);
    tell(&t, 0, 'O');
    sherd_transaction_next(&t);
    assert_int_equal(t.phase, SHERD_TRANSACTION_DONE);
    assert_int_equal(t.conflicts, 1);
    id.clock++;
    begin(&t, id, &clean, false);
    assert_false(t.failed);
    assert_int_equal(t.conflicts, 0);
    assert_true(sherd_ballot_is_zero(given(&t, 0).expected));
    assert_int_equal(given(&t, 0).own_clock, CLOCK + 1);
}

static void what_was_read_is_known_again(void **state)
{
    const struct sherd_transaction_key there = key_of('w'), nothing = key_of('n');
    const struct sherd_ballot other = {.clock = 2, .client = 1, .epoch = EPOCH};

    (void)state;
    assert_true(sherd_transaction_key_is_as_read(&there, true, there.read));
    assert_false(sherd_transaction_key_is_as_read(&there, true, other));
    assert_false(sherd_transaction_key_is_as_read(&there, false, there.read));
    assert_true(sherd_transaction_key_is_as_read(&nothing, false, other));
    assert_false(sherd_transaction_key_is_as_read(&nothing, true, nothing.read));
}

static void who_meets_many_rivals_backs_off_longer(void **state)
{
    (void)state;
    assert_int_equal(sherd_transaction_backoff_max_us(1, 2, 30000), 4000);
    assert_int_equal(sherd_transaction_backoff_max_us(100, 2, 30000), 128000);
    assert_int_equal(sherd_transaction_backoff_max_us(100, 64, 30000), 4096000);
    assert_int_equal(sherd_transaction_backoff_max_us(100, 256, 2000), 500000);
    assert_int_equal(sherd_transaction_backoff_max_us(100, 256, 1), 128000);
}

int main(void)
{
    static const struct CMUnitTest others[] = {
        cmocka_unit_test(tasks_say_what_to_do),
        cmocka_unit_test(who_meets_many_rivals_backs_off_longer),
        cmocka_unit_test(a_decision_is_promised_first_if_epochs_were_open),
        cmocka_unit_test(writes_name_their_home),
        cmocka_unit_test(a_second_try_reads_again),
        cmocka_unit_test(what_was_read_is_known_again),
        cmocka_unit_test(what_was_read_is_looked_at_by_somebody),
        cmocka_unit_test(a_hurried_try_says_nothing_of_the_nodes),
    };
    struct CMUnitTest tests[LEN(rows) + LEN(others)] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){.name = rows[i].name,
                                       .test_func = run_row,
                                       .initial_state = (void *)(uintptr_t)&rows[i]};
    memcpy(tests + LEN(rows), others, sizeof(others));
    return cmocka_run_group_tests_name("transaction", tests, NULL, NULL);
}
