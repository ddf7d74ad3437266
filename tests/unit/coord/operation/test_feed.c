/* What a watcher makes of what nodes say, as a table. One word for each: the slot, and the entries
 * that it dropped undecided, with the one that stands as the last: "1:5,7" slot 1 dropped ballot 5
 * for 7. After a ballot: e conditional, p provisional, w WHOLE, l LENIENT, d without slots 4 and 5,
 * and a digit: its version is that one. Told, after all words: the versions, then . for nothing
 * waits, W wait, D doubt. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/operation/feed.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

/* clang-format off */
static const struct row {
    const char *name;
    uint8_t n, k;
    uint32_t told; /* slots that have told everything */
    const char *said, *expected;
} rows[] = {
    {"n - q + 1 say so",                     6, 4, 63, "0:5 1:5 2:5",                       "5."},
    {"two are not enough",                   6, 4, 63, "0:5 1:5",                           "W"},
    {"... nor the same twice",               6, 4, 63, "0:5 1:5 0:5",                       "W"},
    {"who had to begin anew does not count", 6, 4, 61, "0:5 1:5 2:5",                       "W"},
    {"what comes late is known",             6, 4, 63, "0:5 1:5 2:5 3:5",                   "5."},
    {"one after the other",                  6, 4, 63, "0:5 1:5 2:5 0:7 1:7 2:7",           "57."},
    {"the later one first",                  6, 4, 63, "0:7 1:5 2:5 1:7 2:7",               "57."},
    {"dropped, but committed elsewhere",     6, 4, 63, "0:5,7 1:5 2:5,7 1:7",               "57."},
    {"never committed, on all: complete",    6, 4, 63, "0:5,7 1:5,7 2:5,7 3:5,7 4:5,7 5:5,7", "57."},
    {"... as far as is known it may be",     6, 4, 63, "0:5,7 1:5,7 2:5,7 3:5,7 4:5,7",     "D"},
    {"... it never was",                     6, 4, 63, "0:5,7 1:5,7 2:7",                   "7."},
    {"dense: its members complete it",       6, 4, 63, "0:5d,7 1:5d,7 2:5d,7 3:5d,7",       "57."},
    {"... and the others prove nothing",     6, 4, 63, "0:5d,7 4:7 5:7",                    "D"},
    {"lenient: five complete it",            6, 4, 63, "0:5l,7 1:5l,7 2:5l,7 3:5l,7 4:5l,7", "57."},
    {"... and one proves nothing",           6, 4, 63, "0:5l,7 1:5l,7 2:7",                 "D"},
    {"1+2: a conditional one needs all",     3, 1,  7, "0:5e,7 1:5e,7 2:7",       "7."  },
    {"1+2: ... and had them",                3, 1,  7, "0:5e,7 1:5e,7 2:5e,7",    "57." },
    {"a transaction's is committed, or not", 3, 1,  7, "0:5p,7 1:5p,7 2:5p,7",    "7."  },
    {"... somebody would know",              3, 1,  7, "0:5p,7 1:5p,7",           "D"   },
    {"the same version under two ballots",   6, 4, 63, "0:5 1:5 2:5 0:85 1:85 2:85",       "5."  },
    {"finished: told once",                  6, 4, 63, "0:5,85 1:85 2:85",        "5."  },
    {"WHOLE may stand for others",           6, 4, 63, "0:5,8w5,9 1:9 2:9 3:9",   "D"   },
};
/* clang-format on */

static uint8_t digit(const char **at) { return (uint8_t)(*(*at)++ - '0'); }

static struct sherd_entry read_entry(const char **at)
{
    struct sherd_entry e = {
        .ballot = {.epoch = 1, .clock = digit(at)}
    };

    for (e.version = e.ballot; **at != '\0' && **at != ' ' && **at != ',';) {
        if (**at >= '0' && **at <= '9') {
            e.version.clock = digit(at);
            continue;
        }
        if (**at == 'e') e.meta.flags |= SHERD_META_CONDITIONAL;
        if (**at == 'p') e.meta.flags |= SHERD_META_PROVISIONAL;
        if (**at == 'w') e.meta.flags |= SHERD_META_WHOLE;
        if (**at == 'l') e.meta.flags |= SHERD_META_LENIENT;
        if (**at == 'd') e.meta.left_out = 0x30;
        ++*at;
    }
    return e;
}

static char *take_all(struct sherd_feed *f, const struct sherd_partition *p, uint32_t told,
                      struct sherd_feed_mark *last, char *out, enum sherd_feed_verdict *verdict)
{
    struct sherd_feed_entry change;

    while ((*verdict = sherd_feed_next(f, p, told, last, &change)) == SHERD_FEED_NEXT) {
        *last = (struct sherd_feed_mark){change.ballot, change.version};
        *out++ = (char)('0' + change.version.clock);
    }
    return out;
}

static void run_row(void **state)
{
    const struct row *row = *state;
    struct sherd_partition p = {.k = row->k,
                                .m = (uint8_t)(row->n - row->k),
                                .epoch = 1,
                                .voters = sherd_slots_below(row->n)};
    struct sherd_feed_mark last = {0};
    struct sherd_feed feed = {0};
    enum sherd_feed_verdict verdict = SHERD_FEED_NONE;
    char told[16] = "", *out = told;

    for (const char *at = row->said; *at != '\0'; at += *at == ' ') {
        struct sherd_entry entries[4];
        uint8_t slot = digit(&at), count = 0;
        while (*at == ':' || *at == ',') {
            at++;
            entries[count++] = read_entry(&at);
        }
        sherd_feed_add(&feed, slot, entries, count);
        out = take_all(&feed, &p, row->told, &last, out, &verdict);
    }
    *out = (char[]){
        [SHERD_FEED_NONE] = '.', [SHERD_FEED_WAIT] = 'W', [SHERD_FEED_DOUBT] = 'D'}[verdict];
    assert_string_equal(told, row->expected);
}

static void what_a_node_says(void **state)
{
    struct sherd_record before = {.count = 3}, after = {.count = 1};
    struct sherd_entry out[SHERD_ENTRIES_MAX];

    (void)state;
    for (uint8_t i = 0; i < 3; i++)
        before.entries[i] = (struct sherd_entry){
            .ballot = {.epoch = 1, .clock = i + 1u}
        };
    before.entries[0].committed = true;
    after.entries[0] = before.entries[2];
    after.entries[0].committed = true;
    assert_int_equal(sherd_feed_describe(&before, &after, out), 2);
    assert_int_equal(out[0].ballot.clock, 2);
    assert_int_equal(out[1].ballot.clock, 3);
    assert_int_equal(sherd_feed_describe(&after, &after, out), 0);
    after.count = 0;
    assert_int_equal(sherd_feed_describe(&before, &after, out), 0);
}

/* It was decided when the epoch was closed; the present voters say nothing about it. */
static void what_is_of_an_older_epoch_is_decided(void **state)
{
    const struct sherd_partition p = {.k = 1, .m = 2, .epoch = 2, .voters = 3};
    struct sherd_feed_mark last = {0};
    struct sherd_feed feed = {0};
    enum sherd_feed_verdict verdict = SHERD_FEED_NONE;
    char told[4] = "";

    (void)state;
    for (uint8_t slot = 0; slot < 2; slot++) {
        const char *dropped = "5e", *stands = "7";
        struct sherd_entry entries[2] = {read_entry(&dropped), read_entry(&stands)};
        entries[1].ballot.epoch = entries[1].version.epoch = 2;
        sherd_feed_add(&feed, slot, entries, 2);
    }
    take_all(&feed, &p, 3, &last, told, &verdict);
    assert_string_equal(told, "7");
}

int main(void)
{
    struct CMUnitTest tests[LEN(rows) + 2] = {
        cmocka_unit_test(what_a_node_says), cmocka_unit_test(what_is_of_an_older_epoch_is_decided)};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i + 2] = (struct CMUnitTest){.name = rows[i].name,
                                           .test_func = run_row,
                                           .initial_state = (void *)(uintptr_t)&rows[i]};
    return cmocka_run_group_tests_name("feed", tests, NULL, NULL);
}
