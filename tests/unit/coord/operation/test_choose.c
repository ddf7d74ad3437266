/* What a set of answers says of a key, as a table. One word a slot, in the order of slots:
 *   .       did not answer          -       answered: holds nothing
 *   5 5c    holds ballot 5, prepared or committed; 5x: without an intact shard; 5t: a tombstone;
 *           5e: conditional; 5p: provisional; 5g: expired; 5l: LENIENT; 7o: version 5 proposed
 *           again; 7w: and WHOLE; 5d: dense, with two data shards and without slots 4 and 5;
 *           7m: the marker of the loss of version 5; joined by commas
 * A digit is the ballot's clock; its epoch is 1, or 2 after a prime: 5', or 0 after a z: 5z
 * Epochs: "" for one clean epoch of all slots; else a word for each open epoch: one letter a slot,
 * v voted with the memory it has now, l voted, and lost its memory since, n had no vote. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/membership/audit.h"
#include "coord/operation/choose.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { WALL_MS = 1000 };

/* clang-format off */
static const struct row {
    const char *name;
    uint8_t k;
    const char *epochs, *slots, *verdict; /* verdict: C complete, P possible, W wait, L lost; the
                                             ballot, 0: none; + something stands above */
} rows[] = {
    {"equal answers from r",                  4, "", "5c 5c 5c 5c . .",     "C5"},
    {"fewer than r answers",                  4, "", "5c 5c 5c . . .",      "W"},
    {"nothing anywhere",                      4, "", "- - - - . .",         "C0"},
    {"all hold it: complete, uncommitted",    4, "", "5 5 5 5 5 5",         "C5"},
    {"five of six, one silent: possible",     4, "", "5 5 5 5 5 .",         "P5"},
    {"... complete if it is LENIENT",         4, "", "5l 5l 5l 5l 5l .",    "C5"},
    {"four of six, two silent: possible",     4, "", "5 5 5 5 . .",         "P5"},
    {"three of six, all heard: not complete", 4, "", "5 5 5 3c 3c 3c",      "L"},
    {"... the older one has its shards",      4, "", "3c,5 3c,5 3c 3c 3c .", "C3+"},
    {"one member that lacks it is proof",     4, "", "3c,5 3c,5 3c,5 3c . .", "C3+"},
    {"... but not against a LENIENT one",     4, "", "3c,5l 3c,5l 3c,5l 3c . .", "W"},
    {"committed at one is complete",          4, "", "5c 5 5 5 . .",        "C5"},
    {"complete, but too few shards heard",    4, "", "5c 5 5 3c . .",       "W"},
    {"broken shards do not count",            4, "", "5c 5cx 5c 5cx . .",   "W"},
    {"all heard, not rebuildable: lost",      4, "", "5c 5cx 5cx 5cx - -",  "L"},
    {"a tombstone needs one copy",            4, "", "5tc - - - . .",       "C5"},
    {"a tombstone may be possible",           4, "", "5t 5t 5t 5t . .",     "P5"},
    {"... a LENIENT one with fewer copies",   4, "", "5tl 5tl 5tl 3c . .",  "P5"},
    {"expired: a tombstone of its ballot",    4, "", "3c,5gc 3c,5gc 3c,5gc 3c,5gc . .", "C5"},
    {"... whose shards are not missed",       4, "", "5gcx - - - . .",      "C5"},
    {"1+2: two are not enough",               1, "", "5 5 .",               "P5"},
    {"... unless it is LENIENT",              1, "", "5l 5l .",             "C5"},
    {"1+2: one and one silent",               1, "", "5 - .",               "C0+"},
    {"... if it is LENIENT",                  1, "", "5l - .",              "P5"},
    {"1+2: one, all heard",                   1, "", "5 - -",               "C0+"},
    {"a conditional one needs its members",   1, "", "5e 5e .",             "P5"},
    {"... of which all are there",            1, "", "5e 5e 5e",            "C5"},
    {"... or one certainly is not",           1, "", "5e 5e -",             "C0+"},
    {"one of an older store needs f",         1, "", "5el 5el .",           "P5"},
    {"... and hides no write that it missed", 1, "", "3c,5el 4lc .",        "C4+"},
    {"... or may have been overtaken: wait",  1, "", "5el - . .",           "W"},
    {"a transaction's: never complete alone", 1, "", "5p 5p 5p",            "P5"},
    {"... below what may be complete: first", 1, "", ". 5p,7 5p,7",         "P5"},
    {"... also below a LENIENT one",          1, "", ". 5pl 7l",            "P5"},
    {"... but not if it never was whole",     1, "", "3c,5p,7 3c,7 3c,7",   "C7"},
    {"a later one covers it",                 1, "", "5,7c 7c 5",           "C7"},
    {"a lost memory is unknown",              1, "vvl vvn", "5 5 .",               "P5"},
    {"... also when all answer",              1, "vvl vvn vvv", "5 5 -",               "P5"},
    {"two of three forgot: one is enough",    1, "vll vnn", "5c . .",              "C5"},
    {"... for one that is possible",          1, "vll vnn", "5 . .",               "P5"},
    {"... and for no value",                  1, "vll vnn", "- . .",               "C0"},
    {"not fresh: all forgot",                 1, "lll vnn", "5c . .",              "L"},
    {"... nor for one that may be possible",  1, "lll vnn", "5 . .",               "L"},
    {"... nor for no value",                  1, "lll vnn", "- . .",               "L"},
    {"of an epoch that is over: passed over", 1, "", "5z - .",              "C0+"},
    {"of an epoch to come: wait",             1, "", "5' - .",              "W"},
    {"an old epoch still open must be heard", 4, "vvvvll vvvvnn", "5c 5c 5c 5c . .", "C5"},
    {"a newer epoch's ballot is higher",      1, "vvv vvv", "7,5' 7,5' 7,5'",      "C5'"},
    {"only who voted in its epoch counts",    1, "vvn vvv", "5 . 5",        "P5"},
    {"retained by a learner: passed over",    1, "vvl vvn", "- - 5c",       "C0+"},
    {"... also above what the voters hold",   1, "vvl vvn", "3c 3c 5c",     "C3+"},
    {"... but not by one that is parked",     1, "vvv vvn", "3c 3c 5c",     "C5"},
    {"... nor if a voter holds it too",       1, "vvl vvn", "5c - 5c",      "C5"},
    {"dense: its members complete it",        4, "", "5d 5d 5d 5d - -",     "C5"},
    {"... two shards decode it",              4, "", ". . 5dc 5dc 3c 3c",   "C5"},
    {"... one does not",                      4, "", ". . 5dcx 5dc 3c 3c",  "W"},
    {"... who is left out proves nothing",    4, "", ". . 5d 5d 3c 3c",     "P5"},
    {"... a member does",                     4, "", ". . 3c,5d 3c 3c 3c",  "C3+"},
    {"shards of one version count together",  4, "", "5,7oc 5,7oc 5 5 . .", "C7"},
    {"... but not those of another code",     4, "", "5d,7oc 5d,7oc 5d 5d . .", "W"},
    {"a recoding that failed is passed over", 4, "", "5dc,7o 5dc,7o 5dc 5dc - -", "C5+"},
    {"WHOLE: one copy is never passed over",  4, "", "7w 3c 3c 3c 3c 3c",   "P7"},
    {"... and all complete it",               4, "", "7w 7w 7w 7w 7w 7w",   "C7"},
    {"... but a later one covers it",         1, "", "7w,9 9 9",            "C9"},
    {"a marker covers its remnants",          4, "", "5c,7mc 5c,7mc 7mc 7mc . .", "C7"},
};
/* clang-format on */

static struct sherd_partition partition_of(const struct row *row, uint8_t n)
{
    struct sherd_partition p = {.k = row->k, .m = (uint8_t)(n - row->k)};
    const char *word = row->epochs;

    for (uint8_t s = 0; s < n; s++)
        p.incarnation[s] = 100u + s;
    do {
        struct sherd_epoch *x = &p.open[p.open_count++];
        x->epoch = p.open_count;
        for (uint8_t s = 0; s < n; s++) {
            char c = *word ? word[s] : 'v';
            if (c == 'n') continue;
            x->voters |= sherd_slot(s);
            x->incarnation[s] = c == 'v' ? p.incarnation[s] : 1u + s;
        }
        p.epoch = x->epoch;
        p.voters = x->voters;
        word += strcspn(word, " ");
    } while (*word++);
    p.learners = sherd_slots_below(n) & ~p.voters;
    return p;
}

static const char *entry_of(const char *at, struct sherd_entry *e)
{
    *e = (struct sherd_entry){.has_shard = true, .meta.size = 8};
    bool again = false;

    e->ballot = (struct sherd_ballot){.clock = (uint64_t)(*at++ - '0'), .client = 1, .epoch = 1};
    for (; *at && !strchr(" ,", *at); at++) {
        if (*at == 'o' || *at == 'w') again = true;
        if (*at == 'w') e->meta.flags |= SHERD_META_WHOLE;
        if (*at == 'w') e->meta.k = 1;
        if (*at == 'd') e->meta.k = 2;
        if (*at == 'd') e->meta.left_out = 0x30;
        if (*at == 'l') e->meta.flags |= SHERD_META_LENIENT;
        if (*at == 'm') e->meta.flags |= SHERD_META_LOST;
        if (*at == '\'') e->ballot.epoch = 2;
        if (*at == 'z') e->ballot.epoch = 0;
        if (*at == 'c') e->committed = true;
        if (strchr("xtm", *at)) e->has_shard = false;
        if (*at == 't') e->meta.flags |= SHERD_META_TOMBSTONE;
        if (*at == 'e') e->meta.flags |= SHERD_META_CONDITIONAL;
        if (*at == 'p') e->meta.flags |= SHERD_META_PROVISIONAL;
        if (*at == 'g') e->meta.expires_ms = WALL_MS - 1;
    }
    e->version = e->ballot;
    if (again) e->version.clock = 5;
    e->meta.checksum = e->meta.flags & SHERD_META_LOST ? 5 : e->version.clock;
    return *at == ',' ? at + 1 : at;
}

static struct sherd_seen room[SHERD_SEEN_MAX];

static uint8_t fold(const char *slots, struct sherd_answers *a)
{
    uint8_t slot = 0;

    *a = sherd_answers_in(room, SHERD_SEEN_MAX);
    for (const char *at = slots; *at; slot++) {
        struct sherd_entry entries[4];
        uint8_t count = 0;
        bool heard = *at != '.';
        while (*at && *at != ' ')
            if (strchr(".-", *at))
                at++;
            else
                at = entry_of(at, &entries[count++]);
        if (heard) sherd_answers_add(a, slot, entries, count);
        at += *at == ' ';
    }
    return slot;
}

static void run_row(void **state)
{
    const struct row *row = *state;
    struct sherd_answers answers;
    uint8_t n = fold(row->slots, &answers);
    struct sherd_partition p = partition_of(row, n);
    struct sherd_choice choice;
    char verdict[16];
    bool says = false;

    sherd_choose(&p, &answers, WALL_MS, &choice);
    says = choice.verdict == SHERD_CHOICE_COMPLETE || choice.verdict == SHERD_CHOICE_POSSIBLE;
    snprintf(verdict, sizeof(verdict), "%c", "WCPL"[choice.verdict]);
    if (says)
        snprintf(verdict + 1, sizeof(verdict) - 1, "%u%s%s",
                 choice.seen ? (unsigned)choice.seen->ballot.clock : 0,
                 choice.seen && choice.seen->ballot.epoch == 2 ? "'" : "",
                 choice.passed_over ? "+" : "");
    assert_string_equal(verdict, row->verdict);
}

static void a_loss_ends_only_if_it_is_known_what_is_lost(void **state)
{
    static const struct row losses[] = {
        {"too few shards",                 4, "",        "5cg 5cg 5cg 5cxg - -", "ends" },
        {"... of what never expires",      4, "",        "5c 5c 5c 5cx - -",     "stays"},
        {"what was passed over expires",   4, "",        "5g 5g 5g 3c 3c 3c",    "stays"},
        {"a newer one may have been lost", 1, "lll vnn", "5cg . .",              "stays"},
    };

    (void)state;
    for (const struct row *row = losses; row < losses + LEN(losses); row++) {
        struct sherd_answers answers;
        struct sherd_partition p = partition_of(row, fold(row->slots, &answers));
        struct sherd_choice choice;

        sherd_choose(&p, &answers, WALL_MS - 2, &choice);
        assert_int_equal(choice.verdict, SHERD_CHOICE_LOST);
        assert_int_equal(choice.lacks_shards, row->k == 4);
        assert_int_equal(sherd_choose_lost_until_ms(&p, &answers, &choice),
                         strcmp(row->verdict, "ends") == 0 ? WALL_MS - 1 : 0);
    }
}

/* Those who answer are to stay. */
static void an_audit_passes_what_can_be_read_afterwards(void **state)
{
    static const struct row audits[] = {
        {"k hold it",                          4, "",              "5c 5c 5c 5c . .",                  "passes"      },
        {"one missed it",                      4, "",              "5c 5c 5c 3c . .",                  "fails"       },
        {"... and its COMMIT is to come",      4, "",              "3c,5l 3c,5l 3c,5l 3c . .",         "fails"       },
        {"a member lacks it",                  4, "",              "3c,5 3c,5 3c,5 3c . .",            "passes"      },
        {"two hold a dense one",               4, "",              ". . 5dc 5dc 3c 3c",                "passes"      },
        {"too few have it to be acknowledged", 4, "",              "3c,5 3c,5 3c 3c . .",              "passes"      },
        {"what may be aborted hides nothing",  4, "",              "3c,5 3c,5 3c,5 5 . .",             "passes later"},
        {"... nor what is undecided below",    4, "",              "3c,5l,7 3c,5l,7 3c,5l,7 3c,7 . .",
         "passes later"                                                                                              },
        {"a shard is broken",                  4, "",              "5c 5c 5c 5cx . .",                 "fails"       },
        {"one missed a delete",                4, "",              "5tc 5tc 5tc 3c . .",               "passes"      },
        {"a learner is to stay",               4, "vvvvvl vvvvvn", "5c 5c 5c . . 5c",                  "passes"      },
        {"a transaction, either way",          4, "",              "3c,5p 3c,5p 3c,5p 3c,5p . .",      "passes"      },
        {"... of a new key",                   4, "",              "5p 5p 5p 5p . .",                  "passes"      },
        {"... that deletes",                   4, "",              "3c,5tp 3c,5tp 3c,5tp 3c . .",      "passes"      },
        {"... not if it commits",              4, "",              "3c,5pl 3c,5pl 3c,5pl 3c . .",      "fails"       },
        {"... not if it aborts",               4, "",              "3c,5p 3c,5p 3c,5p 5p . .",         "fails"       },
    };

    (void)state;
    for (const struct row *row = audits; row < audits + LEN(audits); row++) {
        struct sherd_answers answers;
        struct sherd_partition p = partition_of(row, fold(row->slots, &answers)), foreseen;
        const char *verdict = "fails";

        sherd_audit_foresee(&p, answers.heard, &foreseen);
        if (sherd_audit_key_survives(&foreseen, &answers, WALL_MS))
            verdict = "passes";
        else if (sherd_audit_key_survives(&foreseen, &answers, WALL_MS + SHERD_AUDIT_ABANDONED_MS))
            verdict = "passes later";
        if (strcmp(verdict, row->verdict) != 0) fail_msg("%s: it %s", row->name, verdict);
    }
}

static void a_lost_value_is_recovered_with_enough_of_its_shards(void **)
{
    static const struct row returns[] = {
        {"k remnants",        4, "", "5c,7mc 5c,7mc 5c,7mc 5c . .",  "recovered"},
        {"one too few",       4, "", "5c,7mc 5c,7mc 5c,7mc 7mc . .", "lost"     },
        {"one is broken",     4, "", "5c,7mc 5c,7mc 5c,7mc 5cx . .", "lost"     },
        {"of a dense value",  4, "", "5dc,7mc 5dc 7mc 7mc . .",      "recovered"},
        {"of another value",  4, "", "3c,7mc 3c,7mc 3c,7mc 3c . .",  "lost"     },
        {"below a new value", 4, "", "5c,7c 5c,7c 5c,7c 5c,7c . .",  "lost"     },
    };

    for (const struct row *row = returns; row < returns + LEN(returns); row++) {
        struct sherd_answers answers;
        struct sherd_partition p = partition_of(row, fold(row->slots, &answers));
        const struct sherd_seen *value = sherd_choose_recovered(&p, &answers, &answers.seen[0]);

        if (value != (strcmp(row->verdict, "recovered") == 0 ? &answers.seen[1] : nullptr))
            fail_msg("%s: it is not %s", row->name, row->verdict);
    }
}

/* More ballots than are followed: what was forgotten may be the answer. */
static void an_overflow_is_never_no_value(void **state)
{
    struct sherd_answers a;
    struct sherd_choice choice;
    struct row row = {.k = 1, .epochs = ""};
    struct sherd_partition p = partition_of(&row, 3);

    (void)state;
    a = sherd_answers_in(room, SHERD_SEEN_MAX);
    for (unsigned i = 0; i < SHERD_SEEN_MAX + 3; i++) {
        struct sherd_entry e = {
            .ballot = {.clock = 9 + i, .epoch = 1},
              .has_shard = true
        };
        e.version = e.ballot;
        sherd_answers_add(&a, 0, &e, 1);
    }
    struct sherd_entry lowest = {
        .ballot = {.clock = 1, .epoch = 1},
          .committed = true
    };
    sherd_answers_add(&a, 0, &lowest, 1); /* lower than all that fit */
    assert_int_equal(a.count, SHERD_SEEN_MAX);
    assert_int_equal(a.seen[SHERD_SEEN_MAX - 1].ballot.clock, 12);
    sherd_answers_add(&a, 1, NULL, 0);
    sherd_answers_add(&a, 2, NULL, 0);
    sherd_choose(&p, &a, WALL_MS, &choice);
    assert_int_equal(choice.verdict, SHERD_CHOICE_WAIT);
}

int main(void)
{
    static const struct CMUnitTest others[] = {
        cmocka_unit_test(an_overflow_is_never_no_value),
        cmocka_unit_test(an_audit_passes_what_can_be_read_afterwards),
        cmocka_unit_test(a_loss_ends_only_if_it_is_known_what_is_lost),
        cmocka_unit_test(a_lost_value_is_recovered_with_enough_of_its_shards),
    };
    struct CMUnitTest tests[LEN(rows) + LEN(others)] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){.name = rows[i].name,
                                       .test_func = run_row,
                                       .initial_state = (void *)(uintptr_t)&rows[i]};
    memcpy(tests + LEN(rows), others, sizeof(others));
    return cmocka_run_group_tests_name("choose", tests, NULL, NULL);
}
