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

enum kind { PLAIN, CONDITIONAL, LENIENT, DENSE /* 2+2 on the first four slots */ };

/* clang-format off */
static const struct row {
    const char *name;
    uint8_t n, k;
    enum kind kind;
    const char *answers, *effects;
    const char *verdict;
    uint8_t reason;
} rows[] = {
    {"all ACK: COMMIT once",                    6, 4, PLAIN,       "AAAAAA",    "p......c",  "complete", 0},
    {"every member is awaited",                 6, 4, PLAIN,       "AAAAA",     "p.....",    "running",  0},
    {"a straggler is not awaited for ever",     6, 4, PLAIN,       "AAAAM",     "p.....a",   "running",  0},
    {"... unless it is needed",                 6, 4, PLAIN,       "AAAM",      "p....",     "running",  0},
    {"... as each is at 1+2",                   3, 1, PLAIN,       "AAM",       "p...",      "running",  0},
    {"late ACKs abort",                         6, 4, PLAIN,       "AAAD",      "p....a",    "running",  0},
    {"a timer too early is none",               6, 4, PLAIN,       "AAAAAE",    "p......",   "running",  0},
    {"a rival at one member aborts",            6, 4, PLAIN,       "N",         "p.a",       "running",  0},
    {"... and so does a newer map",             6, 4, PLAIN,       "S",         "p.a",       "running",  0},
    {"after a lost connection all are heard",   6, 4, PLAIN,       "GAAAAA",    "p......a",  "running",  0},
    {"... and after one that is only behind",   6, 4, PLAIN,       "sAAAAA",    "p......a",  "running",  0},
    {"... but not stragglers",                  6, 4, PLAIN,       "FAAAM",     "p.....a",   "running",  0},
    {"k holders are not dead",                  6, 4, PLAIN,       "NB",        "p.a.",      "running",  0},
    {"... fewer are",                           6, 4, PLAIN,       "NBB",       "p.a..",     "dead",     0},
    {"a NACK to the ABORT proves nothing",      6, 4, PLAIN,       "NNN",       "p.a..",     "running",  0},
    {"a late NACK to the PREPARE is proof",     6, 4, PLAIN,       "Nnn",       "p.a..",     "dead",     0},
    {"STALE to the PREPARE is dead",            6, 4, PLAIN,       "sss",       "p...a",     "dead",     0},
    {"never sent is dead",                      6, 4, PLAIN,       "UUU",       "p...a",     "dead",     0},
    {"a lost connection proves nothing",        6, 4, PLAIN,       "GGG",       "p...a",     "running",  0},
    {"... three ABORTED do",                    6, 4, PLAIN,       "GGGBBB",    "p...a...",  "dead",     0},
    {"STALE to the ABORT proves nothing",       6, 4, PLAIN,       "NSSSSS",    "p.a.....",  "running",  0},
    {"... and disproves nothing",               6, 4, PLAIN,       "NSBB",      "p.a...",    "dead",     0},
    {"... but ends the waiting",                6, 4, PLAIN,       "AAAAANSSSSSE", "p......a......", "exposed", 0},
    {"... not for answers to the PREPARE",      6, 4, PLAIN,       "NSSSSSE",   "p.a......", "running",  0},
    {"... only when the others have answered",  6, 4, PLAIN,       "NSE",       "p.a..",     "running",  0},
    {"... or are out of reach",                 6, 4, PLAIN,       "AAAAANLLLLSE", "p......a......", "exposed",  0},
    {"exposed: somebody may finish it",         6, 4, PLAIN,       "NX",        "p.a.",      "exposed",  0},
    {"no proof: a Finish must tell",            6, 4, PLAIN,       "NT",        "p.a.",      "exposed",  0},
    {"1+2: one copy is not dead",               3, 1, PLAIN,       "Nn",        "p.a.",      "running",  0},
    {"... none is",                             3, 1, PLAIN,       "Nnn",       "p.a..",     "dead",     0},
    {"2+1: one shard is dead",                  3, 2, PLAIN,       "N-B",       "p.a.",      "dead",     0},
    {"... two are not",                         3, 2, PLAIN,       "N",         "p.a",       "running",  0},
    {"what comes after is ignored",             3, 2, PLAIN,       "AAANNN",    "p...c...",  "complete", 0},
    {"FULL of two is final",                    6, 4, PLAIN,       "FFB",       "p..a.",     "dead",     SHERD_REASON_FULL},
    {"... of one is not",                       6, 4, PLAIN,       "FNB",       "p..a.",     "dead",     SHERD_REASON_BALLOT},
    {"... except at 1+2",                       3, 1, PLAIN,       "FBB",       "p.a..",     "dead",     SHERD_REASON_FULL},
    {"CLOCK of more than n-q is final",         6, 4, PLAIN,       "KKK",       "p...a",     "dead",     SHERD_REASON_CLOCK},
    {"... of fewer is not",                     6, 4, PLAIN,       "KKN",       "p...a",     "dead",     SHERD_REASON_BALLOT},
    {"DAMAGED of more than n-q is the reason",  6, 4, PLAIN,       "CCC",       "p...a",     "dead",     SHERD_REASON_DAMAGED},
    {"... of fewer hides no other",             6, 4, PLAIN,       "CCN",       "p...a",     "dead",     SHERD_REASON_BALLOT},
    {"nobody was sent it: dead at once",        6, 4, PLAIN,       "W",         "p.",        "dead",     0},
    {"what is dead stays dead",                 6, 4, PLAIN,       "N-----X",   "p.a.",      "running",  0},
    {"never sent, after the ABORT, is none",    6, 4, PLAIN,       "NUU",       "p.a..",     "running",  0},
    {"ABORTED without an ABORT says nothing",   6, 4, PLAIN,       "BBB",       "p...",      "running",  0},
    {"one slot's refusals count once",          6, 4, PLAIN,       "K-----K-----K", "p...",      "running",  0},
    {"conditional: the COMMIT is not awaited",  3, 1, CONDITIONAL, "AAA",       "p...c",     "complete", 0},
    {"dense: its members complete it",          6, 4, DENSE,       "AAAA",      "p....c",    "complete", 0},
    {"... and none can be spared",              6, 4, DENSE,       "AAAM",      "p....",     "running",  0},
    {"... two shards are not dead",             6, 4, DENSE,       "NB",        "p.a.",      "running",  0},
    {"... one is",                              6, 4, DENSE,       "NBB",       "p.a..",     "dead",     0},
    {"lenient: the last one is awaited",        6, 4, LENIENT,     "AAAAA",     "p.....",    "running",  0},
    {"... but not for ever",                    6, 4, LENIENT,     "AAAAAT",    "p......c",  "complete", 0},
    {"... one NACK is harmless",                6, 4, LENIENT,     "NAAAAA",    "p......c",  "complete", 0},
    {"... so is a lost connection",             6, 4, LENIENT,     "GAAAAA",    "p......c",  "complete", 0},
    {"... two NACKs abort",                     6, 4, LENIENT,     "NN",        "p..a",      "running",  0},
    {"... and ABORTED adds to them",            6, 4, LENIENT,     "NNB",       "p..a.",     "dead",     0},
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

/* The lowest slots vote, and the others learn. */
static struct sherd_writer writer_of(uint8_t k, uint8_t m, uint8_t voters)
{
    struct sherd_quorum quorum = sherd_quorum_of(voters, k, m);
    uint32_t holders = sherd_slots_below((uint8_t)(k + m));

    env = (struct sherd_env){.now_us = 1, .reachable = holders, .straggler_us = STRAGGLER_US};
    return (struct sherd_writer){.meta.size = 8,
                                 .quorum = quorum,
                                 .least = quorum.q,
                                 .voters = sherd_slots_below(voters),
                                 .counted = sherd_slots_below(voters),
                                 .holders = holders,
                                 .abort_at_us = ABORT_AT_US};
}

static void start(struct sherd_writer *w)
{
    out.count = 0;
    sherd_writer_start(w, &env, &out);
}

static void run_row(void **state)
{
    static const char *const verdicts[] = {"running", "complete", "dead", "exposed"};
    const struct row *row = *state;
    struct sherd_writer w = writer_of(row->k, (uint8_t)(row->n - row->k), row->n);
    char trace[64] = "", *t = trace;

    w.conditional = row->kind == CONDITIONAL;
    if (row->kind == LENIENT) w.meta.flags = SHERD_META_LENIENT;
    if (row->kind == DENSE) w.meta = (struct sherd_meta){.size = 8, .k = 2, .left_out = 0x30};
    start(&w);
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

/* How many nodes of 4+2 must be known to lack it. */
static uint8_t refusals_until_dead(struct sherd_meta meta)
{
    struct sherd_writer w = writer_of(4, 2, 6);
    uint8_t slot = 0;

    w.meta = meta;
    start(&w);
    while (w.verdict == SHERD_WRITER_RUNNING && slot < 6)
        feed(&w, w.state == SHERD_WRITER_PREPARING ? 'N' : 'B', slot++);
    assert_int_equal(w.verdict, SHERD_WRITER_DEAD);
    return slot;
}

/* A tombstone has no shards, and what may expire none by then, so k is not the measure. Every read
 * meets one of q members that lack it. A LENIENT write outlives that. */
static void what_has_no_bytes_is_dead_when_q_members_lack_it(void **)
{
    static const struct sherd_meta metas[] = {
        {.flags = SHERD_META_TOMBSTONE},
        {.size = 8, .expires_ms = 5000}
    };

    for (size_t i = 0; i < LEN(metas); i++) {
        struct sherd_meta meta = metas[i];

        assert_int_equal(refusals_until_dead(meta), 4);
        meta.flags |= SHERD_META_LENIENT;
        assert_int_equal(refusals_until_dead(meta), 6);
    }
}

static void who_is_left_out_is_sent_nothing(void **)
{
    struct sherd_writer w = writer_of(4, 2, 6);

    w.meta.left_out = 1;
    start(&w);
    assert_int_equal(out.list[0].slots, 0x3e);
    assert_false(sherd_writer_is_outvoted(&w));
    feed(&w, 'N', 1);
    assert_int_equal(out.list[0].slots, 0x3c);
    assert_true(w.outvoted);
}

static void who_is_left_out_keeps_its_refusal(void **)
{
    struct sherd_writer w = writer_of(4, 2, 6);

    start(&w);
    feed(&w, 's', 0);
    feed(&w, 's', 1);
    assert_int_equal(sherd_writer_met_stale(&w), 3);
    w.meta.left_out = 1;
    start(&w);
    assert_int_equal(w.stale, 1);
    assert_int_equal(sherd_writer_met_stale(&w), 0);
}

static void stragglers_are_noted_as_silent(void **)
{
    struct sherd_writer w = writer_of(4, 2, 6);

    start(&w);
    for (uint8_t slot = 0; slot < 4; slot++) {
        assert_false(sherd_writer_awaits_stragglers(&w));
        feed(&w, 'A', slot);
    }
    assert_true(sherd_writer_awaits_stragglers(&w));
    assert_int_equal(w.due_us, env.now_us + STRAGGLER_US);
    feed(&w, 'T', 0);
    assert_int_equal(w.silent, 0x30);
    assert_false(w.outvoted);
}

/* Slot 1 refuses one attempt after the other. */
static uint8_t setbacks_after(const char *refusals)
{
    struct sherd_writer w = writer_of(4, 2, 6);

    for (start(&w); *refusals; start(&w))
        feed(&w, *refusals++, 1);
    return w.setbacks;
}

static void refusals_that_may_pass_are_counted_in_a_row(void **)
{
    assert_int_equal(setbacks_after("sCs"), 3);
    assert_int_equal(setbacks_after("ssSs"), 1);
    assert_int_equal(setbacks_after("ssN"), 0);
    assert_int_equal(setbacks_after("FK"), 0);
}

static void only_a_proposal_waits_for_who_is_behind(void **)
{
    for (int finishes = 0; finishes < 2; finishes++) {
        struct sherd_writer w = writer_of(4, 2, 6);

        w.finishes = finishes;
        start(&w);
        env.behind = 0x3f;
        feed(&w, 'D', 0);
        assert_int_equal(w.state, finishes ? SHERD_WRITER_PREPARING : SHERD_WRITER_ABORTING);
    }
}

/* A higher ballot makes no room. */
static void but_not_after_a_straggler_has_refused_for_a_rival(void **)
{
    for (int is_full = 0; is_full <= 1; is_full++) {
        struct sherd_writer w = writer_of(4, 2, 6);

        w.finishes = true;
        start(&w);
        env.reachable = 0x3d;
        env.behind = 0x3f;
        feed(&w, is_full ? 'F' : 'N', 1);
        assert_int_equal(w.state, is_full ? SHERD_WRITER_PREPARING : SHERD_WRITER_ABORTING);
        feed(&w, 'D', 0);
        assert_int_equal(w.verdict, is_full ? SHERD_WRITER_RUNNING : SHERD_WRITER_EXPOSED);
        assert_int_equal(w.state == SHERD_WRITER_PREPARING, is_full);
    }
}

static struct sherd_writer start_with_a_learner(void)
{
    struct sherd_writer w = writer_of(1, 2, 2);

    start(&w);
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

/* At 2+1 with a learner: it has the second shard. */
static void what_a_learner_holds_is_not_dead(void **)
{
    struct sherd_writer w = writer_of(2, 1, 2);

    start(&w);
    feed(&w, 'N', 0);
    assert_int_equal(w.verdict, SHERD_WRITER_RUNNING);
    feed(&w, 'B', 2);
    assert_int_equal(w.verdict, SHERD_WRITER_DEAD);
}

static void a_learner_is_awaited_like_a_straggler(void **)
{
    struct sherd_writer w = start_with_a_learner();

    feed(&w, 'A', 0);
    feed(&w, 'A', 1);
    assert_int_equal(w.state, SHERD_WRITER_SETTLING);
    feed(&w, 'T', 0);
    assert_int_equal(w.verdict, SHERD_WRITER_COMPLETE);
}

static void a_stand_in_must_hold_it_for_min_shards(void **)
{
    for (const char *answer = "AF"; *answer; answer++) {
        struct sherd_writer w = writer_of(1, 1, 1);

        w.min_shards = 2;
        w.counted = w.holders;
        start(&w);
        feed(&w, 'A', 0);
        assert_false(sherd_writer_is_complete(&w));
        feed(&w, *answer, 1);
        assert_int_equal(w.state, *answer == 'A' ? SHERD_WRITER_DONE : SHERD_WRITER_ABORTING);
        assert_int_equal(w.reason, *answer == 'A' ? SHERD_REASON_NONE : SHERD_REASON_FULL);
    }
}

static void learners_do_not_hold_a_lock(void **)
{
    struct sherd_writer w = writer_of(1, 4, 3);

    w.is_provisional = true;
    start(&w);
    for (uint8_t slot = 1; slot < 5; slot++)
        feed(&w, 'A', slot);
    assert_int_equal(w.state, SHERD_WRITER_PREPARING);
    feed(&w, 'A', 0);
    assert_int_equal(w.verdict, SHERD_WRITER_COMPLETE);
    assert_int_equal(out.count, 0); /* no COMMIT: that is for its record to say */
}

static void a_lock_is_dead_without_an_abort(void **)
{
    for (const char *refusal = "FN"; *refusal; refusal++) {
        struct sherd_writer w = writer_of(4, 2, 6);

        w.is_provisional = true;
        start(&w);
        feed(&w, *refusal, 0);
        assert_int_equal(w.verdict, *refusal == 'N' ? SHERD_WRITER_DEAD : SHERD_WRITER_RUNNING);
        feed(&w, *refusal, 1);
        assert_int_equal(w.verdict, SHERD_WRITER_DEAD);
        assert_int_equal(w.reason, *refusal == 'N' ? SHERD_REASON_BALLOT : SHERD_REASON_FULL);
        assert_int_equal(out.count, 0);
    }
}

int main(void)
{
    static const struct CMUnitTest others[] = {
        cmocka_unit_test(what_has_no_bytes_is_dead_when_q_members_lack_it),
        cmocka_unit_test(who_is_left_out_is_sent_nothing),
        cmocka_unit_test(who_is_left_out_keeps_its_refusal),
        cmocka_unit_test(stragglers_are_noted_as_silent),
        cmocka_unit_test(refusals_that_may_pass_are_counted_in_a_row),
        cmocka_unit_test(only_a_proposal_waits_for_who_is_behind),
        cmocka_unit_test(but_not_after_a_straggler_has_refused_for_a_rival),
        cmocka_unit_test(a_learner_outvotes_nobody),
        cmocka_unit_test(a_full_learner_hurries_nobody),
        cmocka_unit_test(what_a_learner_holds_is_not_dead),
        cmocka_unit_test(a_learner_is_awaited_like_a_straggler),
        cmocka_unit_test(a_stand_in_must_hold_it_for_min_shards),
        cmocka_unit_test(learners_do_not_hold_a_lock),
        cmocka_unit_test(a_lock_is_dead_without_an_abort),
    };
    struct CMUnitTest tests[LEN(rows) + LEN(others)] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){.name = rows[i].name,
                                       .test_func = run_row,
                                       .initial_state = (void *)(uintptr_t)&rows[i]};
    memcpy(tests + LEN(rows), others, sizeof(others));
    return cmocka_run_group_tests_name("writer", tests, NULL, NULL);
}
