/* One PROMISE round, as a table. Events, one word each; digits are slots:
 *   M promised; after = what they hold: - nothing, 5 prepared, 5c committed, 5x without a shard
 *   D as M, and a shard was damaged on its way
 *   N nack (9)   S STALE of a newer epoch   L STALE of this one   g gone   t its timer is due
 *   e its timer, too early   l (first) these are learners   h these are known to be late
 *   F nack, though the ballot is high enough   b these are behind   r these are within reach
 *   o it is a transaction's only try */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/operation/finisher.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

/* clang-format off */
static const struct row {
    const char *name;
    uint8_t k, n;
    const char *events, *verdict; /* and the ballot chosen, 0: none */
} rows[] = {
    {"fewer than q promises",              4, 6, "M012=5c", "running"},
    {"complete, nothing above",            4, 6, "M0123=5c", "clean 5"},
    {"no value, nothing above",            4, 6, "M0123=-", "clean 0"},
    {"what may be complete is proposed",   4, 6, "M0123=5", "propose 5"},
    {"... but not if a member lacks it",      4, 6, "M012=5 M3=-", "propose 0"},
    {"what lies above is passed over",     4, 6, "M012=5c M3=5c,6", "propose 5"},
    {"never complete, nothing else",       4, 6, "M0=5 M1234=-", "propose 0"},
    {"two NACKs are harmless",                4, 6, "N01 M2345=5c", "clean 5"},
    {"more than n-q refuse: again",        4, 6, "N012", "again"},
    {"a lost connection is no promise",    4, 6, "g01 N2", "again"},
    {"outbid, the late are not awaited",   4, 6, "h02 N1", "again"},
    {"... unless they have promised",      4, 6, "h02 M0=5c N1", "running"},
    {"... or the next round needs them too", 4, 6, "h02 g1 M345=5c", "running"},
    {"... as after any other refusal",     4, 6, "h02 F1", "running"},
    {"a newer epoch ends it",              4, 6, "M0=5 S1", "stale"},
    {"a STALE of this one does not",       4, 6, "L0 M12345=5c", "clean 5"},
    {"an answer twice counts once",        4, 6, "M0000000=5c", "running"},
    {"who promised cannot refuse any more", 4, 6, "M0=5c N012", "running"},
    {"nobody answers: again",              4, 6, "M0=5 t", "again"},
    {"... not if they are only behind",    4, 6, "M012=5c b345 t t M4=5c", "clean 5"},
    {"... but if one answer was lost",     4, 6, "M012=5c b34 t", "again"},
    {"... or who was gone is back",        4, 6, "M012=5c b34 g5 r5 t", "again"},
    {"... or a straggler has refused",     4, 6, "M012=5c b34 N5 t", "again"},
    {"... or for a transaction",           4, 6, "o M012=5c b345 t", "again"},
    {"not rebuildable, one silent: again", 4, 6, "M01234=5cx t", "again"},
    {"not rebuildable, all heard: lost",   4, 6, "M012345=5cx", "lost"},
    {"... unless a shard came damaged",    4, 6, "M012=5c D3=5cx M45=5cx", "again"},
    {"... of which enough others came",    4, 6, "D01=5cx M2345=5c", "clean 5"},
    {"a timer too early is none",          4, 6, "M0=5 e", "running"},
    {"who holds no slot is not heard",     1, 3, "M5=5c M01=5c", "running"},
    {"... and may go",                     1, 3, "g345 M0=5c", "running"},
    {"who promised may go",                4, 6, "M01=5c g01 M234=5c", "clean 5"},
    {"what comes after is ignored",        4, 6, "M01234=5c S5 t", "clean 5"},
    {"... a lost connection, too",         4, 6, "S1 g2345 t", "stale"},
    {"a learner may have what the voters lack", 4, 6, "l45 M0=5cx M123=5c", "running"},
    {"... and has",                        4, 6, "l45 M0=5cx M123=5c M4=5c", "clean 5"},
    {"... or has not: lost",               4, 6, "l45 M0=5cx M123=5c M45=5cx", "lost"},
    {"... or does not answer: again",      4, 6, "l45 M0=5cx M123=5c M4=5cx g5", "again"},
    {"replication: two of three are too few", 1, 3, "M01=5", "running"},
    {"... all complete it",                   1, 3, "M012=5", "clean 5"},
};
/* clang-format on */

static struct sherd_finisher f;
static struct sherd_seen promised[SHERD_FINISHER_SEEN_MAX];
static struct sherd_env env;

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
    }
    return *word == ',' ? word + 1 : word;
}

static void answer(const char *word, uint8_t slot)
{
    struct sherd_answer a = {
        .epoch = *word == 'S' ? 2 : 1, .max = {.clock = 9, .epoch = 1}
    };
    const char *held = strchr(word, '=');
    bool promises = *word == 'M' || *word == 'D';

    a.kind = promises ? SHERD_PROMISED : strchr("NF", *word) ? SHERD_NACK : SHERD_STALE;
    if (*word == 'D') a.flags = SHERD_ANSWER_DAMAGED;
    while (promises && *++held && *held != ' ' && *held != '-')
        held = parse_entry(held, &a.entries[a.entry_count++]) - 1;
    sherd_finisher_answer(&f, slot, &a, &env);
}

static void happen(const char *word)
{
    if (*word == 'o') f.is_only_try = true;
    if (*word == 't') env.now_us = f.due_us;
    if (*word == 't' || *word == 'e') sherd_finisher_timer(&f, &env);
    for (const char *digit = word + 1; *digit >= '0' && *digit <= '5'; digit++) {
        uint8_t slot = (uint8_t)(*digit - '0');
        if (*word == 'g')
            sherd_finisher_gone(&f, sherd_slot(slot), &env);
        else if (*word == 'h')
            env.late |= sherd_slot(slot);
        else if (*word == 'b')
            env.behind |= sherd_slot(slot);
        else if (*word == 'r')
            env.reachable |= sherd_slot(slot);
        else
            answer(word, slot);
    }
}

static const char *verdict(void)
{
    static const char *const names[] = {"running", "clean", "propose", "lost", "again", "stale"};
    static char text[32];
    bool chose = f.verdict == SHERD_FINISHER_CLEAN || f.verdict == SHERD_FINISHER_PROPOSE;

    if (!chose) return names[f.verdict];
    snprintf(text, sizeof(text), "%s %u", names[f.verdict],
             f.choice.seen ? (unsigned)f.choice.seen->ballot.clock : 0);
    return text;
}

static uint32_t learners_of(const struct row *row)
{
    uint32_t learners = 0;

    for (const char *at = row->events + 1; *row->events == 'l' && *at != ' '; at++)
        learners |= sherd_slot((uint8_t)(*at - '0'));
    return learners;
}

static void run_row(void **state)
{
    const struct row *row = *state;
    uint32_t holders = sherd_slots_below(row->n), learners = learners_of(row);
    struct sherd_partition partition = {.k = row->k,
                                        .m = (uint8_t)(row->n - row->k),
                                        .epoch = 1,
                                        .voters = holders & ~learners,
                                        .learners = learners,
                                        .open_count = 1};
    struct sherd_effects out = {0};

    partition.open[0] = (struct sherd_epoch){.epoch = 1, .voters = partition.voters};
    env = (struct sherd_env){.now_us = 1};
    memset(&f, 0, sizeof(f));
    f.partition = &partition;
    f.ballot = (struct sherd_ballot){.clock = strchr(row->events, 'F') ? 10 : 8, .epoch = 1};
    sherd_finisher_lend(&f, promised, sizeof(promised));
    sherd_finisher_start(&f, &env, &out);
    assert_int_equal(out.count, 1); /* everybody, with shards: they may be needed */
    assert_int_equal(out.list[0].message, SHERD_PROMISE);
    assert_int_equal(out.list[0].slots, holders);
    assert_int_equal(out.list[0].with_shard, holders);
    for (const char *word = row->events; *word; word += strcspn(word, " ")) {
        word += *word == ' ';
        if (*word != 'l') happen(word);
    }
    assert_string_equal(verdict(), row->verdict);
    if (strchr(row->events, 'N')) assert_int_equal(f.max.clock, 9);
}

int main(void)
{
    struct CMUnitTest tests[LEN(rows)] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){.name = rows[i].name,
                                       .test_func = run_row,
                                       .initial_state = (void *)(uintptr_t)&rows[i]};
    return cmocka_run_group_tests_name("finisher", tests, NULL, NULL);
}
