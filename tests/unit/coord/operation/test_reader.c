/* One round of READs, as a table: what the slots answer, whom it asks, and how it ends.
 *   events: one word each. Digits are slots; after = what they hold: - nothing, 5 prepared,
 *     5c committed, with x without an intact shard, with m metadata only, with d
 *           dense (two data shards), by commas
 *     R answer   S STALE of a newer epoch   L STALE of the same   N nack   F nack, full   g gone
 *     D as R, and a shard was damaged on its way
 *     t its timer is due   e its timer, too early   h ten, i four milliseconds later
 *     z half a second later   w the same, and nobody looks at the clock   n a new round
 *   asked: a group per event, - for nobody; slots that are asked for metadata only after a ~ */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/operation/reader.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { VALUE = 1, ALL = 2, AT_ONCE = 4, PATIENT = 8 };

#define SLOW(slots)     ((slots) << 8)
#define FAVOURED(slots) ((slots) << 16)
#define BEHIND(slots)   ((slots) << 24)
#define LATE(slots)     (UINT64_C(slots) << 40)
#define QUEUED(slots)   (BEHIND(slots) | UINT64_C(slots) << 32)

/* clang-format off */
static const struct row {
    const char *name;
    uint8_t k, n;
    uint64_t flags;
    uint32_t reachable;
    const char *events, *asked, *verdict; /* and the ballot chosen, 0: none */
} rows[] = {
    {"k shards, and r are enough",        4, 6, VALUE, 63, "R0123=5c", "0123 -", "complete 5"},
    {"three answers are not",             4, 6, VALUE, 63, "R012=5c", "0123 -", "running"},
    {"no value",                          4, 6, VALUE, 63, "R0123=-", "0123 -", "complete 0"},
    {"without the value: metadata",       4, 6, 0,     63, "R0123=5cm", "~0123 -", "complete 5"},
    {"replication: one shard, one more",  1, 3, VALUE, 7,  "R0=5c R1=5cm", "0~1 - -", "complete 5"},
    {"who is not reachable comes last",   4, 6, VALUE, 62, "R1234=5c", "1234 -", "complete 5"},
    {"before them the slow",              2, 4, VALUE | SLOW(4), 14, "R13=5c", "13 -", "complete 5"},
    {"... and after parity",              2, 4, VALUE | SLOW(3), 15, "R23=5c", "23 -", "complete 5"},
    {"who is favoured comes before data", 2, 4, VALUE | FAVOURED(12), 15, "R23=5c", "23 -", "complete 5"},
    {"... as far as it goes",             2, 4, VALUE | FAVOURED(8), 15, "R03=5c", "03 -", "complete 5"},
    {"... and not if it is slow",         2, 4, VALUE | FAVOURED(8) | SLOW(8), 15, "R01=5c", "01 -", "complete 5"},
    {"... but if need be",                2, 4, VALUE | SLOW(8), 10, "R13=5c", "13 -", "complete 5"},
    {"one more after the hedging delay",  4, 6, VALUE, 63, "R012=5c t R4=5c", "0123 - 4 -", "complete 5"},
    {"... and one more",                  4, 6, VALUE, 63, "R012=5c t t R5=5c", "0123 - 4 5 -", "complete 5"},
    {"... not while their answers are coming", 4, 6, VALUE | QUEUED(12), 63, "R01=5c t t z R23=5c", "0123 - - - - -", "complete 5"},
    {"... but if those of one are not",   4, 6, VALUE | QUEUED(8), 63, "R01=5c t", "0123 - 4", "running"},
    {"a lost connection asks the rest",   4, 6, VALUE, 63, "g0 R12345=5c", "0123 45 -", "complete 5"},
    {"a broken shard: another one",       4, 6, VALUE, 63, "R0=5cx R123=5c R4=5c", "0123 - 45 -", "complete 5"},
    {"broken where it was said intact: not again", 1, 3, VALUE, 7, "R0=5cx R1=5cm R1=5cx R2=5c", "0~1 - 1 2 -", "complete 5"},
    {"intact, and never sent: not a third time", 1, 3, VALUE, 7, "R0=5cm R1=5cm R0=5cm R1=5cm R1=5cm R2=5c", "0~1 - 0 1 1 2 -", "complete 5"},
    {"intact, and sent by nobody: read again", 1, 3, VALUE, 7, "R0=5cm R1=5cm R0=5cm R1=5cm R1=5cm R2=5cm R2=5cm", "0~1 - 0 1 1 2 2 -", "again"},
    {"... but not while metadata are on their way", 1, 3, VALUE, 7, "R0=5cm t R2=5cm R0=5cm R2=5cm", "0~1 - 2 0 2 -", "running"},
    {"what is pending may be enough",     2, 4, VALUE, 15, "R0=5c t R2=5cm R1=5c", "01 - 2 - -", "complete 5"},
    {"... or more than that",             2, 4, VALUE, 15, "R0=5c t t R3=5cm R1=5c", "01 - 2 3 - -", "complete 5"},
    {"a NACK is no answer",               4, 6, VALUE, 63, "N0 R12345=5c", "0123 45 -", "complete 5"},
    {"a reply without room: once more",   4, 6, VALUE, 63, "F0 R123=5c F0 R0=5c", "0123 0 - 0 -", "complete 5"},
    {"... which is only late, too",       1, 3, VALUE | BEHIND(7), 7, "F0 t z R01=5c", "0~1 0 2 - -", "complete 5"},
    {"who was not asked is not heard",    4, 6, VALUE, 63, "R012=5c R5=5c", "0123 - -", "running"},
    {"who was not asked may go",          1, 3, VALUE, 7,  "g2 R0=5 R1=5 R1=5", "0~1 - - 2 -", "running"},
    {"what comes after is ignored",       4, 6, VALUE, 63, "R0123=5c R0=6c S1", "0123 - - -", "complete 5"},
    {"... a lost connection and the time, too", 4, 6, VALUE, 63, "S0 g1 t", "0123 - - -", "stale"},
    {"a timer too early is none",         4, 6, VALUE, 63, "e", "0123 -", "running"},
    {"possible: the silent have 10 ms",   1, 3, VALUE, 7,  "t t R0=5 R1=5 h", "0~1 2 - - - -", "possible 5"},
    {"all: the silent are not awaited for ever", 1, 3, VALUE | ALL, 7, "R0=5c w R1=5c", "0~12 - - -", "complete 5"},
    {"a newer epoch ends it",             4, 6, VALUE, 63, "S0", "0123 -", "stale"},
    {"a refusal of this one does not",    4, 6, VALUE, 63, "L0 R12345=5c", "0123 45 -", "complete 5"},
    {"in doubt, everybody is asked",      1, 3, VALUE, 7,  "R0=5 R1=5 R2=5", "0~1 - 2 -", "complete 5"},
    {"... not if a member lacks it",        1, 3, VALUE, 7,  "R0=5 R1=-", "0~1 - -", "complete 0"},
    {"dense: two shards are enough",        4, 6, VALUE, 63, "R01=5cd R23=3c", "0123 - -", "complete 5"},
    {"... but one is not",                  4, 6, VALUE, 63, "R0=5cd R123=3c R4=5cd", "0123 - 45 -", "complete 5"},
    {"... and has as long as the first",  1, 3, VALUE, 7,  "i R0=5 R1=5 i", "0~1 - - 2 -", "running"},
    {"possible, and nobody is left",      1, 3, VALUE, 7,  "R0=5 R1=5 g2", "0~1 - 2 -", "possible 5"},
    {"possible, and one stays silent",    1, 3, VALUE, 7,  "R0=5 R1=5 t", "0~1 - 2 -", "possible 5"},
    {"too few answer: read again",        1, 3, VALUE, 7,  "R0=5 g12", "0~1 - 2", "again"},
    {"nobody answers: read again",        1, 3, VALUE, 7,  "t z", "0~1 2 -", "again"},
    {"... not if it is only late",        1, 3, VALUE | BEHIND(7), 7, "t z z R01=5c", "0~1 2 - - -", "complete 5"},
    {"... but if one answer was lost",    1, 3, VALUE | BEHIND(3), 7, "t z", "0~1 2 -", "again"},
    {"... or if who was gone is back",    1, 3, VALUE | BEHIND(7), 7, "g0 z", "0~1 2 -", "again"},
    {"a newer write is in flight",        2, 4, VALUE, 15, "R0=5c R1=6c R2=6cx R3=6cx", "01 - 23 - -", "possible 6"},
    {"... or has overtaken the first answers", 4, 6, VALUE, 63, "R0123=5c,6 R45=7c", "0123 45 -", "overtaken"},
    {"no shards are left: to a Finish",   1, 3, VALUE, 7,  "R012=5cx", "0~1 2", "possible 5"},
    {"... not if they came damaged",      1, 3, VALUE, 7,  "D012=5cx", "0~1 2", "again"},
    {"... unless it is undecided",        1, 3, VALUE, 7,  "D012=5x", "0~1 2", "possible 5"},
    {"at once: all are asked, not awaited", 2, 4, VALUE | AT_ONCE, 15, "R23=5c", "0123 -", "complete 5"},
    {"... without the value for metadata", 2, 4, AT_ONCE, 15, "R23=5cm", "~0123 -", "complete 5"},
    {"all: not before the last",          1, 3, VALUE | ALL, 7, "R01=5c R2=-", "0~12 - -", "complete 5"},
    {"metadata of enough: ask for shards", 2, 4, VALUE, 15, "R0=5c R1=5cm R1=5c", "01 - 1 -", "complete 5"},
    {"all: still waiting",                1, 3, VALUE | ALL, 7, "R01=5c", "0~12 -", "running"},
    {"all: but the gone",                 1, 3, VALUE | ALL, 7, "R01=5c g2", "0~12 - -", "complete 5"},
    {"all: and the late",                 1, 3, VALUE | ALL | LATE(4), 3, "R01=5c", "0~12 -", "complete 5"},
    {"in doubt, the late are not asked",  1, 3, VALUE | LATE(4), 3, "R0=5 R1=5", "0~1 - -", "possible 5"},
    {"... unless the quorum needs them",  1, 3, VALUE | LATE(4), 3, "g0 R1=5c R2=5c", "0~1 2 - -", "complete 5"},
    {"... as when the third is down",     1, 3, VALUE | LATE(1), 2, "R1=5c R0=5cm", "1~0 - -", "complete 5"},
    {"... or nobody else has the shard",  1, 3, VALUE | LATE(4), 3, "R01=5cx n R01=5cx n R01=5cx z R2=5c", "0~1 - 0~1 - 0~1 2 - -", "complete 5"},
    {"... but not for ever",              1, 3, VALUE | LATE(4) | BEHIND(4), 3, "R01=5cx n R01=5cx n R01=5cx z z", "0~1 - 0~1 - 0~1 2 - -", "again"},
    {"... though longer the next time",   1, 3, VALUE | LATE(4), 3, "R01=5cx n R01=5cx n R01=5cx t t n R01=5cx z z z", "0~1 - 0~1 - 0~1 2 - - 0~1 2 - - -", "running"},
    {"... nor while the key is written",  1, 3, VALUE | LATE(4), 3, "R01=5cx n R01=6cx n R01=7cx", "0~1 - 0~1 - 0~1 -", "again"},
    {"all: not for ever",                 1, 3, VALUE | ALL, 7, "R01=5c z", "0~12 - -", "complete 5"},
    {"... but for who is behind, if patient", 1, 3, VALUE | ALL | PATIENT | BEHIND(4), 7, "R01=5c z z", "0~12 - - -", "running"},
    {"... and that is within reach",      1, 3, VALUE | ALL | PATIENT | BEHIND(4), 3, "R01=5c z", "0~12 - -", "complete 5"},
};
/* clang-format on */

static struct sherd_reader r;
static struct sherd_effects out;
static struct sherd_env env;
static struct sherd_partition partition;
static char trace[128], *at;

static void note_asked(void)
{
    char *before = at;

    for (uint8_t i = 0; i < out.count; i++) {
        const struct sherd_effect *e = &out.list[i];
        assert_int_equal(e->message, SHERD_READ);
        for (uint8_t slot = 0; slot < 6; slot++)
            if (e->with_shard >> slot & 1) *at++ = (char)('0' + slot);
        if (e->slots != e->with_shard) *at++ = '~';
        for (uint8_t slot = 0; slot < 6; slot++)
            if ((e->slots & ~e->with_shard) >> slot & 1) *at++ = (char)('0' + slot);
    }
    if (at == before) *at++ = '-';
    *at++ = ' ';
}

static const char *parse_entry(const char *word, struct sherd_entry *e)
{
    *e = (struct sherd_entry){
        .ballot = {.clock = (uint64_t)(*word - '0'), .epoch = 1},
        .meta.size = 8,
        .has_shard = true,
        .shard = {"12345678",                       8         }
    };
    e->version = e->ballot;
    for (word++; *word && *word != ' ' && *word != ','; word++) {
        if (*word == 'c') e->committed = true;
        if (*word == 'x') e->has_shard = false;
        if (*word == 'm') e->shard.data = NULL;
        if (*word == 'd') e->meta.k = 2;
    }
    return *word == ',' ? word + 1 : word;
}

static void answer(const char *word, uint8_t slot)
{
    bool shows = *word == 'R' || *word == 'D';
    struct sherd_answer a = {.kind = shows                 ? SHERD_STATE
                                     : strchr("NF", *word) ? SHERD_NACK
                                                           : SHERD_STALE,
                             .reason = *word == 'F' ? SHERD_REASON_FULL : SHERD_REASON_NONE,
                             .epoch = *word == 'S' ? 2 : 1};
    const char *held = strchr(word, '=');

    if (*word == 'D') a.flags = SHERD_ANSWER_DAMAGED;
    while (shows && *++held && *held != ' ' && *held != '-')
        held = parse_entry(held, &a.entries[a.entry_count++]) - 1;
    sherd_reader_answer(&r, slot, &a, &env, &out);
}

static void happen(const char *word)
{
    out.count = 0;
    if (*word == 't' && r.due_us > env.now_us) env.now_us = r.due_us;
    if (*word == 'h') env.now_us += 10000;
    if (*word == 'i') env.now_us += 4000;
    if (*word == 'z' || *word == 'w') env.now_us += 500000;
    if (*word == 'n') sherd_reader_start(&r, &env, &out);
    if (strchr("tehiz", *word)) sherd_reader_timer(&r, &env, &out);
    for (const char *digit = word + 1; *digit >= '0' && *digit <= '5'; digit++) {
        uint8_t slot = (uint8_t)(*digit - '0');
        if (*word == 'g')
            sherd_reader_gone(&r, sherd_slot(slot), &env, &out);
        else
            answer(word, slot);
    }
    note_asked();
}

static const char *verdict(void)
{
    static const char *const names[] = {"running", "complete", "possible",
                                        "again",   "stale",    "overtaken"};
    static char text[32];
    bool chose = r.verdict == SHERD_READER_COMPLETE || r.verdict == SHERD_READER_POSSIBLE;

    if (!chose) return names[r.verdict];
    snprintf(text, sizeof(text), "%s %u", names[r.verdict],
             r.choice.seen ? (unsigned)r.choice.seen->ballot.clock : 0);
    return text;
}

static void start(const struct row *row, uint32_t hedge_us)
{
    partition = (struct sherd_partition){.k = row->k,
                                         .m = (uint8_t)(row->n - row->k),
                                         .epoch = 1,
                                         .voters = sherd_slots_below(row->n),
                                         .open_count = 1};
    partition.open[0] = (struct sherd_epoch){.epoch = 1, .voters = partition.voters};
    env = (struct sherd_env){.reachable = row->reachable,
                             .slow = row->flags >> 8 & 255,
                             .favoured = row->flags >> 16 & 255,
                             .behind = row->flags >> 24 & 255,
                             .queued = row->flags >> 32 & 255,
                             .late = row->flags >> 40 & 255,
                             .hedge_us = hedge_us,
                             .now_us = 1};
    memset(&r, 0, sizeof(r));
    r.partition = &partition;
    r.want_value = (row->flags & VALUE) != 0;
    r.ask_all = (row->flags & ALL) != 0;
    r.is_patient = (row->flags & PATIENT) != 0;
    r.at_once = (row->flags & AT_ONCE) != 0;
    at = trace;
    out.count = 0;
    sherd_reader_start(&r, &env, &out);
    note_asked();
}

static void run_row(void **state)
{
    const struct row *row = *state;

    start(row, 5000);
    for (const char *word = row->events; *word; word += strcspn(word, " ")) {
        word += *word == ' ';
        happen(word);
    }
    at[-1] = '\0';
    assert_string_equal(trace, row->asked);
    assert_string_equal(verdict(), row->verdict);
}

/* Where answers take longer than a round may, hedging does not prolong it. */
static void a_long_hedge_ends_with_the_round(void **state)
{
    (void)state;
    start(&rows[0], 900000);
    assert_int_equal(r.due_us, 500001);
    start(&rows[0], 300000);
    assert_int_equal(r.due_us, 300001);
    happen("t");
    assert_int_equal(r.due_us, 500001);
}

static void the_nodes_that_come_first_are_favoured(void **state)
{
    struct sherd_partition p = {
        .k = 4, .m = 2, .voters = 63, .node = {7, 0, 11, 3, 9, 4}
    };

    (void)state;
    assert_int_equal(sherd_reader_favoured(&p, 63, 0), 63 & ~sherd_slot(2) & ~sherd_slot(4));
    assert_int_equal(sherd_reader_favoured(&p, 63, 8), 63 & ~sherd_slot(0) & ~sherd_slot(5));
    p.voters &= ~sherd_slot(4);
    assert_int_equal(sherd_reader_favoured(&p, 63, 8), p.voters & ~sherd_slot(0));
    assert_int_equal(sherd_reader_favoured(&p, 62, 0), p.voters & 62);
}

/* Else the key could never be read again; but not before a quorum was heard. */
static void more_ballots_than_fit_are_left_to_a_finish(void **state)
{
    static const struct {
        uint8_t full_slots;
        const char *then, *verdict;
    } cases[] = {
        {5, "R5=-", "possible 0"},
        {5, "z",    "possible 0"},
        {3, "z",    "again"     },
    };
    const struct row row = {.k = 4, .n = 6, .flags = AT_ONCE, .reachable = 63};

    (void)state;
    for (size_t i = 0; i < LEN(cases); i++) {
        start(&row, 5000);
        for (uint8_t slot = 0; slot < cases[i].full_slots; slot++) {
            struct sherd_answer a = {.kind = SHERD_STATE, .entry_count = SHERD_ENTRIES_MAX};
            for (uint8_t e = 0; e < a.entry_count; e++)
                a.entries[e].ballot = (struct sherd_ballot){1u + e, slot, 1};
            sherd_reader_answer(&r, slot, &a, &env, &out);
        }
        happen(cases[i].then);
        assert_string_equal(verdict(), cases[i].verdict);
    }
}

int main(void)
{
    struct CMUnitTest tests[LEN(rows) + 3] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){.name = rows[i].name,
                                       .test_func = run_row,
                                       .initial_state = (void *)(uintptr_t)&rows[i]};
    tests[LEN(rows)] = (struct CMUnitTest)cmocka_unit_test(a_long_hedge_ends_with_the_round);
    tests[LEN(rows) + 1] =
        (struct CMUnitTest)cmocka_unit_test(the_nodes_that_come_first_are_favoured);
    tests[LEN(rows) + 2] =
        (struct CMUnitTest)cmocka_unit_test(more_ballots_than_fit_are_left_to_a_finish);
    return cmocka_run_group_tests_name("reader", tests, NULL, NULL);
}
