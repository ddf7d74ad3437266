/* One attempt to write, as a table: what the slots answer, in order, and what the writer does.
 *   answers, one letter a slot in turn (0, 1 ... n-1, 0 ...):
 *     A ack  N nack  F nack(full)  K nack(clock)  S stale  B aborted  X aborted, exposed
 *     C nack(damaged)  n a nack to the PREPARE that comes late  U never sent  G connection lost
 *     L is not reachable any more  s stale, and knows no newer epoch  - nothing
 *     and, for no slot: T its timer is due  E its timer, too early  D much later
 *     W nobody was sent it  M a second later
 *   effects: p PREPARE  c COMMIT  a ABORT, a group per event */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "coord/operation/writer.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { ABORT_AT_US = 3750000, STRAGGLER_US = 20000 };

/* clang-format off */
static const struct row {
    const char *name;
    uint8_t n, k;
    bool conditional;
    const char *answers, *effects;
    const char *verdict;
    uint8_t reason;
} rows[] = {
    {"all ACK: COMMIT once",               6, 4, false, "AAAAAA",     "p......c",   "complete", 0},
    {"q is complete, the rest is awaited", 6, 4, false, "AAAAA",      "p.....",     "running",  0},
    {"a straggler is not awaited for ever", 6, 4, false, "AAAAAT",    "p......c",   "complete", 0},
    {"one NACK is harmless",               6, 4, false, "NAAAAA",     "p......c",   "complete", 0},
    {"a lost connection is harmless",      6, 4, false, "GAAAAA",     "p......c",   "complete", 0},
    {"n-q+1 NACKs abort, not yet dead",    6, 4, false, "NN",         "p..a",       "running",  0},
    {"fewer than k holders is dead",       6, 4, false, "NNN",        "p..a.",      "running",  0},
    {"... and ABORTED adds to the NACKs",  6, 4, false, "NN--B",      "p..a.",      "dead",     0},
    {"STALE to the PREPARE is dead",       6, 4, false, "SS--B",      "p..a.",      "dead",     0},
    {"never sent is dead",                 6, 4, false, "UU--B",      "p..a.",      "dead",     0},
    {"a lost connection proves nothing",   6, 4, false, "GG--B",      "p..a.",      "running",  0},
    {"... three ABORTED do",               6, 4, false, "GG--BBB",    "p..a...",    "dead",     0},
    {"STALE to the ABORT proves nothing",  6, 4, false, "NN--SSSS",   "p..a....",   "running",  0},
    {"exposed: somebody may finish it",    6, 4, false, "NN--X",      "p..a.",      "exposed",  0},
    {"no proof: a Finish must tell",       6, 4, false, "NN--T",      "p..a.",      "exposed",  0},
    {"all refuse at once: dead",           3, 1, false, "NNN",        "p..a.",      "running",  0},
    {"2q-n is not few enough (2+1)",       3, 2, false, "N-B",        "p.a.",       "dead",     0},
    {"... one NACK of three is not dead",  3, 2, false, "N",          "p.a",        "running",  0},
    {"late ACKs abort",                    6, 4, false, "AAAAD",      "p.....a",    "running",  0},
    {"... but not after a second",         6, 4, false, "AAAAM",      "p.....",     "running",  0},
    {"... unless one is full",             6, 4, false, "AAFAAM",     "p......a",   "running",  0},
    {"... and k hold it",                  6, 4, false, "AAFAM",      "p.....",     "running",  0},
    {"... or one has a higher ballot",     6, 4, false, "AANAAM",     "p......a",   "running",  0},
    {"... or a newer map",                 6, 4, false, "AASAAM",     "p......a",   "running",  0},
    {"... not if one is only behind",      6, 4, false, "AAsAAM",     "p......",    "running",  0},
    {"... or has a wrong clock",           6, 4, false, "AAKAAM",     "p......",    "running",  0},
    {"what comes after is ignored",        3, 2, false, "AAANNN",     "p...c...",   "complete", 0},
    {"a conditional one needs f: all of 1+2", 3, 1, true, "AA",       "p..",        "running",  0},
    {"... and waits for the COMMIT",       3, 1, true,  "AAA",        "p...c",      "running",  0},
    {"... until q have it",                3, 1, true,  "AAAAA",      "p...c..",    "complete", 0},
    {"4+2 does not wait for it",           6, 4, true,  "AAAAAA",     "p......c",   "complete", 0},
    {"FULL of more than n-q is final",     6, 4, false, "FF--B",      "p..a.",      "dead", SHERD_REASON_FULL},
    {"... of one is not",                  6, 4, false, "NF--B",      "p..a.",      "dead", SHERD_REASON_BALLOT},
    {"CLOCK of more than n-q is final",    6, 4, false, "KK--B",      "p..a.",      "dead", SHERD_REASON_CLOCK},
    {"... of one is not",                  6, 4, false, "NK--B",      "p..a.",      "dead", SHERD_REASON_BALLOT},
    {"DAMAGED of more than n-q is the reason", 6, 4, false, "CC--B",  "p..a.",      "dead", SHERD_REASON_DAMAGED},
    {"... of one hides no other",          6, 4, false, "CN--B",      "p..a.",      "dead", SHERD_REASON_BALLOT},
    {"nobody was sent it: dead at once",   6, 4, false, "W",          "p.",         "dead",     0},
    {"a late NACK to the PREPARE is proof", 6, 4, false, "NNn",       "p..a.",      "dead",     0},
    {"what is dead stays dead",            6, 4, false, "NN----X",    "p..a.",      "running",  0},
    {"never sent, after the ABORT, is none", 6, 4, false, "NNU",      "p..a.",      "running",  0},
    {"ABORTED without an ABORT says nothing", 6, 4, false, "BB",      "p..",        "running",  0},
    {"STALE to the ABORT disproves nothing", 6, 4, false, "NN--SB",   "p..a..",     "dead",     0},
    {"... but ends the waiting",           6, 4, false, "NN--SE",     "p..a..",     "exposed",  0},
    {"a timer too early is none",          6, 4, false, "AAAAAE",     "p......",    "running",  0},
    {"a STALE to the COMMIT is no answer", 3, 1, true,  "AAASSA",     "p...c...",   "running",  0},
    {"... who is not reachable is not awaited", 3, 1, true, "AAALLA", "p...c...",   "complete", 0},
    {"... and nobody for ever",            3, 1, true,  "AAAT",       "p...c.",     "complete", 0},
    {"one slot's NACKs count once",        6, 4, false, "N-----N-----N", "p...",    "running",  0},
};
/* clang-format on */

static struct sherd_effects out;
static struct sherd_env env;

static struct sherd_answer answer_of(char c)
{
    struct sherd_answer a = {.flags = SHERD_ANSWER_VOTE};

    a.kind = strchr("A", c) ? SHERD_ACK : strchr("NFKCn", c) ? SHERD_NACK : SHERD_ABORTED;
    if (c == 'S' || c == 's') a.kind = SHERD_STALE;
    if (c == 'S' || c == 's') a.reason = SHERD_REASON_EPOCH;
    if (c == 'S') a.epoch = 1;
    if (c == 'K') a.reason = SHERD_REASON_CLOCK;
    if (c == 'N' || c == 'n') a.reason = SHERD_REASON_BALLOT;
    if (c == 'C') a.reason = SHERD_REASON_DAMAGED;
    if (c == 'F') a.reason = SHERD_REASON_FULL;
    if (c == 'X') a.flags |= SHERD_ANSWER_EXPOSED;
    return a;
}

static void feed(struct sherd_writer *w, char c, uint8_t slot)
{
    struct sherd_answer a;

    out.count = 0;
    switch (c) {
    case 'T':
    case 'D':
        env.now_us = c == 'T' ? w->due_us : ABORT_AT_US;
        sherd_writer_timer(w, &env, &out);
        break;
    case 'M':
        env.now_us += 1000000;
        sherd_writer_timer(w, &env, &out);
        break;
    case 'U':
    case 'G': sherd_writer_gone(w, sherd_slot(slot), c == 'U', &env, &out); break;
    case 'W': sherd_writer_gone(w, w->holders, true, &env, &out); break;
    case 'E': sherd_writer_timer(w, &env, &out); break;
    case 'L': env.reachable &= ~sherd_slot(slot); break;
    case 'n':
        a = answer_of(c);
        sherd_writer_late(w, slot, &a);
        break;
    default:
        a = answer_of(c);
        sherd_writer_answer(w, slot, &a, &env, &out);
        break;
    }
}

static char *record(char *trace)
{
    for (uint8_t i = 0; i < out.count; i++)
        *trace++ = out.list[i].message == SHERD_PREPARE  ? 'p'
                   : out.list[i].message == SHERD_COMMIT ? 'c'
                                                         : 'a';
    return trace;
}

static void run_row(void **state)
{
    static const char *const verdicts[] = {"running", "complete", "dead", "exposed"};
    const struct row *row = *state;
    struct sherd_writer w = {.conditional = row->conditional,
                             .quorum = sherd_quorum_of(row->n, row->k),
                             .voters = sherd_slots_below(row->n),
                             .holders = sherd_slots_below(row->n),
                             .abort_at_us = ABORT_AT_US};
    char trace[64] = "", *t = trace;

    env = (struct sherd_env){
        .now_us = 1, .reachable = sherd_slots_below(row->n), .straggler_us = STRAGGLER_US};
    out.count = 0;
    sherd_writer_start(&w, &env, &out);
    t = record(t);
    for (size_t i = 0; row->answers[i]; i++) {
        if (row->answers[i] == '-') continue;
        feed(&w, row->answers[i], (uint8_t)(i % row->n));
        *t++ = '.';
        t = record(t);
    }
    assert_string_equal(trace, row->effects);
    assert_string_equal(verdicts[w.verdict], row->verdict);
    if (row->reason) assert_int_equal(w.reason, row->reason);
}

/* A tombstone has no shards, and what may expire none by then: a single copy can still be finished,
 * so k is not the measure. */
static void is_dead_only_without_a_copy(struct sherd_meta meta)
{
    struct sherd_writer w = {.meta = meta,
                             .quorum = sherd_quorum_of(6, 4),
                             .voters = sherd_slots_below(6),
                             .holders = sherd_slots_below(6),
                             .abort_at_us = ABORT_AT_US};

    env = (struct sherd_env){.now_us = 1, .reachable = sherd_slots_below(6)};
    out.count = 0;
    sherd_writer_start(&w, &env, &out);
    feed(&w, 'N', 0);
    feed(&w, 'N', 1);
    for (uint8_t slot = 2; slot < 6; slot++) {
        assert_int_equal(w.verdict, SHERD_WRITER_RUNNING);
        feed(&w, 'B', slot);
    }
    assert_int_equal(w.verdict, SHERD_WRITER_DEAD);
}

static void a_tombstone_is_dead_only_without_a_copy(void **state)
{
    (void)state;
    is_dead_only_without_a_copy((struct sherd_meta){.flags = SHERD_META_TOMBSTONE});
}

static void so_is_what_may_expire(void **state)
{
    (void)state;
    is_dead_only_without_a_copy((struct sherd_meta){.size = 8, .expires_ms = 5000});
}

/* 4+2, of which node 0 is late. */
static struct sherd_writer start_beside_the_late(uint32_t reachable)
{
    struct sherd_writer w = {.meta.size = 8,
                             .quorum = sherd_quorum_of(6, 4),
                             .voters = sherd_slots_below(6),
                             .holders = sherd_slots_below(6),
                             .abort_at_us = ABORT_AT_US};

    env = (struct sherd_env){.now_us = 1, .reachable = reachable, .late = sherd_slot(0)};
    out.count = 0;
    sherd_writer_start(&w, &env, &out);
    return w;
}

static void who_is_late_is_left_out(void **state)
{
    struct sherd_writer w = start_beside_the_late(0x3e);

    (void)state;
    assert_int_equal(out.list[0].slots, 0x3e);
    feed(&w, 'N', 1);
    assert_int_equal(w.state, SHERD_WRITER_ABORTING);
    assert_true(w.outvoted);
}

static void but_stands_in_when_it_is_back(void **state)
{
    struct sherd_writer w = start_beside_the_late(0x3e);

    (void)state;
    for (uint8_t slot = 2; slot < 6; slot++)
        feed(&w, 'A', slot);
    for (int look = 0; look < 2; look++) {
        assert_true(w.due_us < ABORT_AT_US);
        env.now_us = w.due_us;
        env.late = sherd_slot((uint8_t)look);
        out.count = 0;
        sherd_writer_timer(&w, &env, &out);
        assert_int_equal(out.count, look);
    }
    assert_true(out.list[0].message == SHERD_PREPARE && out.list[0].slots == 1);
    assert_int_equal(w.dead, 0);
    assert_int_equal(w.due_us, ABORT_AT_US); /* nothing is sent twice */
    feed(&w, 'A', 0);
    assert_true(sherd_writer_is_complete(&w));
}

static void unless_it_is_needed(void **state)
{
    struct sherd_writer w = start_beside_the_late(0x3c);

    (void)state;
    assert_int_equal(out.list[0].slots, 0x3f);
    assert_int_equal(w.dead, 0);
}

static void or_another_has_refused_for_good(void **state)
{
    (void)state;
    for (const char *refusal = "FKCsNS"; *refusal; refusal++) {
        struct sherd_writer w = start_beside_the_late(0x3e);

        feed(&w, *refusal, 1);
        out.count = 0;
        sherd_writer_start(&w, &env, &out);
        assert_int_equal(out.list[0].slots, strchr("sNS", *refusal) ? 0x3e : 0x3f);
    }
}

/* To whom the attempt after these refusals of slot 1 goes. */
static uint32_t asked_after(const char *refusals)
{
    struct sherd_writer w = start_beside_the_late(0x3e);

    for (; *refusals; refusals++) {
        feed(&w, *refusals, 1);
        out.count = 0;
        sherd_writer_start(&w, &env, &out);
    }
    return out.list[0].slots;
}

static void or_has_long_been_unready(void **state)
{
    (void)state;
    assert_int_equal(asked_after("sssssssssssssss"), 0x3e);
    assert_int_equal(asked_after("ssssssssssssssss"), 0x3f);
    assert_int_equal(asked_after("sssssssssssssssss"), 0x3f);
    assert_int_equal(asked_after("ssssssssSssssssss"), 0x3e);
}

static void a_lock_gives_up_the_late_only_for_a_rival(void **state)
{
    (void)state;
    for (const char *refusal = "FN"; *refusal; refusal++) {
        struct sherd_writer w = start_beside_the_late(0x3e);

        w.is_provisional = true;
        out.count = 0;
        sherd_writer_start(&w, &env, &out);
        assert_int_equal(out.list[0].slots, 0x3f);
        feed(&w, *refusal, 1);
        assert_int_equal(w.verdict, *refusal == 'N' ? SHERD_WRITER_DEAD : SHERD_WRITER_RUNNING);
    }
}

/* 1+2: two vote, and a third learns. */
static void only_a_proposal_waits_for_who_is_behind(void **state)
{
    (void)state;
    for (int finishes = 0; finishes < 2; finishes++) {
        struct sherd_writer w = start_beside_the_late(0x3e);

        w.finishes = finishes;
        env.behind = 0x3e;
        feed(&w, 'D', 0);
        assert_int_equal(w.state, finishes ? SHERD_WRITER_PREPARING : SHERD_WRITER_ABORTING);
    }
}

/* A higher ballot makes no room. */
static void but_not_after_a_straggler_has_refused_for_a_rival(void **state)
{
    (void)state;
    for (int is_full = 0; is_full <= 1; is_full++) {
        struct sherd_writer w = start_beside_the_late(0x3c);

        w.finishes = true;
        env.behind = 0x3f;
        feed(&w, is_full ? 'F' : 'N', 1);
        feed(&w, 'D', 0);
        assert_int_equal(w.state, is_full ? SHERD_WRITER_PREPARING : SHERD_WRITER_ABORTING);
    }
}

static struct sherd_writer start_with_a_learner(void)
{
    struct sherd_writer w = {
        .quorum = sherd_quorum_of(2, 1), .voters = 3, .holders = 7, .abort_at_us = ABORT_AT_US};

    env = (struct sherd_env){.now_us = 1, .reachable = 7, .straggler_us = STRAGGLER_US};
    out.count = 0;
    sherd_writer_start(&w, &env, &out);
    return w;
}

static void a_learner_outvotes_nobody(void **state)
{
    struct sherd_writer w = start_with_a_learner();

    (void)state;
    feed(&w, 'N', 2);
    feed(&w, 'D', 0);
    assert_int_equal(w.state, SHERD_WRITER_ABORTING);
    assert_false(w.outvoted);
}

static void a_full_learner_hurries_nobody(void **state)
{
    struct sherd_writer w = start_with_a_learner();

    (void)state;
    feed(&w, 'A', 0);
    feed(&w, 'F', 2);
    feed(&w, 'M', 0);
    assert_int_equal(w.state, SHERD_WRITER_PREPARING);
}

static void what_a_learner_holds_is_not_dead(void **state)
{
    struct sherd_writer w = start_with_a_learner();

    (void)state;
    feed(&w, 'N', 0);
    feed(&w, 'n', 1);
    assert_int_equal(w.verdict, SHERD_WRITER_RUNNING);
    feed(&w, 'B', 2);
    assert_int_equal(w.verdict, SHERD_WRITER_DEAD);
}

/* The write of a transaction at k = 1; the lowest slots vote. */
static struct sherd_writer start_provisional(uint8_t voters, uint8_t holders)
{
    struct sherd_writer w = {.is_provisional = true,
                             .quorum = sherd_quorum_of(voters, 1),
                             .voters = sherd_slots_below(voters),
                             .holders = sherd_slots_below(holders),
                             .abort_at_us = ABORT_AT_US};

    env = (struct sherd_env){.now_us = 1, .straggler_us = STRAGGLER_US};
    out.count = 0;
    sherd_writer_start(&w, &env, &out);
    return w;
}

/* Two of three voters would do without the learners, who may lose it and be admitted. */
static void learners_do_not_hold_a_lock(void **state)
{
    struct sherd_writer w = start_provisional(3, 5);

    (void)state;
    for (uint8_t slot = 1; slot < 5; slot++)
        feed(&w, 'A', slot);
    assert_int_equal(w.state, SHERD_WRITER_PREPARING);
    feed(&w, 'A', 0);
    assert_int_equal(w.verdict, SHERD_WRITER_COMPLETE);
    assert_int_equal(out.count, 0); /* no COMMIT: that is for its record to say */
}

static void too_many_learners_are_no_matter_of_room_or_clocks(void **state)
{
    struct sherd_writer w = start_provisional(1, 3);

    (void)state;
    feed(&w, 'N', 1);
    assert_int_equal(w.verdict, SHERD_WRITER_DEAD);
    assert_int_equal(w.reason, SHERD_REASON_BALLOT);
}

static void no_room_for_a_lock_is_called_full(void **state)
{
    struct sherd_writer w = start_provisional(5, 5);

    (void)state;
    feed(&w, 'F', 0);
    assert_int_equal(w.reason, SHERD_REASON_NONE);
    feed(&w, 'F', 1);
    assert_int_equal(w.verdict, SHERD_WRITER_DEAD);
    assert_int_equal(w.reason, SHERD_REASON_FULL);
}

int main(void)
{
    static const struct CMUnitTest others[] = {
        cmocka_unit_test(a_tombstone_is_dead_only_without_a_copy),
        cmocka_unit_test(so_is_what_may_expire),
        cmocka_unit_test(who_is_late_is_left_out),
        cmocka_unit_test(but_stands_in_when_it_is_back),
        cmocka_unit_test(unless_it_is_needed),
        cmocka_unit_test(or_another_has_refused_for_good),
        cmocka_unit_test(or_has_long_been_unready),
        cmocka_unit_test(a_lock_gives_up_the_late_only_for_a_rival),
        cmocka_unit_test(learners_do_not_hold_a_lock),
        cmocka_unit_test(too_many_learners_are_no_matter_of_room_or_clocks),
        cmocka_unit_test(no_room_for_a_lock_is_called_full),
        cmocka_unit_test(only_a_proposal_waits_for_who_is_behind),
        cmocka_unit_test(but_not_after_a_straggler_has_refused_for_a_rival),
        cmocka_unit_test(a_learner_outvotes_nobody),
        cmocka_unit_test(what_a_learner_holds_is_not_dead),
        cmocka_unit_test(a_full_learner_hurries_nobody),
    };
    struct CMUnitTest tests[LEN(rows) + LEN(others)] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){.name = rows[i].name,
                                       .test_func = run_row,
                                       .initial_state = (void *)(uintptr_t)&rows[i]};
    memcpy(tests + LEN(rows), others, sizeof(others));
    return cmocka_run_group_tests_name("writer", tests, NULL, NULL);
}
