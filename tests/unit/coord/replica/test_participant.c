/* One key on one node, as a table of scripts: what comes in, what is answered, what is held at the
 * end. A step is a letter, a ballot (one digit: its clock), and the answer that it must give:
 *   P prepare   p prepare of a Finish     E prepare with expect = the digit after it (0: no value)
 *   T prepare of a tombstone   L prepare of the marker of a loss
 *   M promise  m promise of a Finish   R read   C commit   A abort   a abort, outvoted
 *   I insert, committed   i insert    F forget (the floor passes everything first)
 *   q prepare of a Finish that chose the digit after it, of the first version; r also WHOLE
 *   |  from here on the store is full
 *   f forget, l prepare: while the floor is at the digit after it    u forget, while not clean
 *   D prepare of a transaction's write
 *   K prepare of the marker of the loss of the digit after it  J insert of it, committed
 *   S shed    s shed, where there is room enough    U  as E, by who did not read what is expected
 *   e, g  as E, while the floor is at the digit after that, in a clean epoch (e) or not (g)
 *   n  as e, by who has read that version as deleted
 * Answers: + ack   b nack(ballot)  v nack(version)  u nack(undecided)  f nack(full)  l nack(locked)
 *          k nack(store full)  m promised  s state  x aborted  X aborted, exposed
 * What is held: ballots ascending, each with c when committed, - without its shard. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/replica/participant.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

/* clang-format off */
static const struct row {
    const char *name, *script, *held;
} rows[] = {
    {"a write, whole",                         "P5+ C5+",             "5c"},
    {"the same PREPARE twice",                 "P5+ P5+",             "5"},
    {"an older one comes too late",            "P5+ P4b",             "5"},
    {"undecided ones pile up in order",        "P3+ P5+ P7+",         "357"},
    {"COMMIT drops what is below",             "P3+ P5+ P7+ C5+",     "5c7"},
    {"COMMIT of what is not here drops nothing", "P3+ C5+",           "3"},
    {"a promise refuses lower ballots",        "M5m P4b M4b P5+",     "5"},
    {"a promise is kept under a newer entry",  "P3+ M5m P5+ C5+ P7+ C7+ A3X", "7c"},
    {"ABORT drops, and refuses for good",      "P5+ A5x P5b P6+",     "6"},
    {"ABORT before the PREPARE",               "A5x P5b",             ""},
    {"a promise exposes",                      "P5+ M6m A5X",         "5"},
    {"a COMMIT exposes",                       "P5+ C5+ A5X",         "5c"},
    {"a READ exposes",                         "P5+ Rs A5X",          "5"},
    {"... not to a writer that was outvoted",  "P5+ Rs a5x",          ""},
    {"what was overtaken is exposed",          "P5+ Rs P7+ C7+ A5X",  "7c"},
    {"expect no value",                        "E50+ C5+ E60v",       "5c"},
    {"expect the newest version",              "P5+ C5+ E65+",        "5c6"},
    {"an undecided entry is the newest",       "P5+ C5+ P6+ E75v E86+", "5c68"},
    {"expect a version that was not read",     "P5+ C5+ U65+",        "5c6"},
    {"... it must be the newest",              "P5+ C5+ P6+ C6+ U75v", "6c"},
    {"... and be here",                        "U65v",                ""},
    {"... not just be newer than what is",     "P5+ C5+ U76v",        "5c"},
    {"... nor be a tombstone",                 "T5+ C5+ U65v",        "5c"},
    {"a NACK for the version is for good",     "P5+ C5+ E64v P6b",    "5c"},
    {"a tombstone is expected by its version", "T5+ C5+ E60v E75+",   "5c7"},
    {"... and only by its own",                "T5+ C5+ T6+ E75v",    "5c6"},
    {"what is above the floor may be expected", "e754+",             "7"},
    {"... no value, too",                      "e705+",              "7"},
    {"... what is not may be forgotten since", "e755v P7b e805+",   "8"},
    {"... but in no epoch that is not clean",  "g755+",              "7"},
    {"... and a deletion that was read may be", "n755+",             "7"},
    {"... where nothing else is held",         "T6+ C6+ n755v",      "6c"},
    {"a Finish drops what it passed over",     "P3+ P5+ P6+ M7m q75+", "357"},
    {"... and all, when it chose nothing",     "P3+ P5+ q70+",        "7"},
    {"... but nothing committed",              "P3+ P5+ C5+ P6+ q73+", "5c7"},
    {"... and nothing where there is no room", "P3+ P5+ P6+ | q75f", "356"},
    {"WHOLE replaces all that is undecided",     "P3+ P5+ q65+ q76+ r87+", "8"},
    {"... but nothing committed",                "P3+ C3+ P5+ r75+",    "3c7"},
    {"... and stays when it is aborted",         "P5+ r85+ a8X",        "8"},
    {"... and when a Finish chose a lower one",  "P5+ r85+ M9m q94+",   "89"},
    {"... but not below another",                "P5+ r85+ M9m r94+",   "9"},
    {"a remnant stays below its marker",         "P5+ C5+ K75+ C7+",    "5c7c"},
    {"... and counts as committed",              "P3+ P5+ P6+ K75+ C7+", "5c7c"},
    {"... also below one that is inserted",      "P3+ P5+ J75+",        "5c7c"},
    {"... not if it is of another value",        "P5+ C5+ K74+ C7+",    "7c"},
    {"... or of an unknown one",                 "P5+ C5+ L7+ C7+",     "7c"},
    {"... or has no shard",                      "P5+ C5+ S5+ K75+ C7+", "7c"},
    {"... and goes with the next value",         "P5+ J75+ P8+ C8+",    "8c"},
    {"outvoted, it goes though exposed",       "P5+ M6m a5X",         ""},
    {"a ninth undecided entry",                "P1+ P2+ P3+ P4+ P5+ P6+ P7+ P8+ P9u", "12345678"},
    {"... but for a Finish",                   "P1+ P2+ P3+ P4+ P5+ P6+ P7+ P8+ p9+", "123456789"},
    {"a full store keeps nothing of it",       "| P5f Rs",            ""},
    {"... nor of its ABORT",                   "| P5f A5f M4k",       ""},
    {"... also if it had taken the write",     "P5+ | A5x M4k",       ""},
    {"... nor of another refusal",             "| U53v M4k",          ""},
    {"... nor a promise",                      "| M5k m6k P4f",       ""},
    {"... unless that takes no more room",     "M3m | A5x M4b M6m",   ""},
    {"... or is to finish what it holds",      "P3+ | M4k m5m",       "3"},
    {"... and has not decided",                "P3+ C3+ | m5k",       "3c"},
    {"who missed what is expected may ACK",    "P3+ C3+ E75+",        "3c7"},
    {"... but not who holds something above",  "P3+ C3+ P6+ E75v",    "3c6"},
    {"INSERT beneath an undecided one",        "P7+ I5+",             "5c7"},
    {"INSERT of what is overtaken",            "P7+ C7+ I5+",         "7c"},
    {"INSERT drops what it makes old",         "P3+ P7+ I5+",         "5c7"},
    {"INSERT of what is prepared here",        "P5+ I5+",             "5c"},
    {"INSERT, undecided, among others",        "P3+ P7+ i5+",         "357"},
    {"... commits nothing",                    "P5+ i5+",             "5"},
    {"... and takes no COMMIT back",           "P5+ C5+ i5+",         "5c"},
    {"INSERT without room",                    "| I5f Rs",            ""},
    {"a settled tombstone is forgotten",       "T5+ C5+ F5+",         ""},
    {"... not when something is above it",     "T5+ C5+ P6+ F5+",     "5c6"},
    {"... nor a value",                        "P5+ C5+ F5+",         "5c"},
    {"... nor the marker of a loss",           "L5+ C5+ F5+",         "5c"},
    {"... nor another than was said",          "T5+ C5+ F6+",         "5c"},
    {"... nor before its COMMIT",              "T5+ F5+",             "5"},
    {"... nor above the floor",                "T5+ C5+ f54+",        "5c"},
    {"... once the floor is there it goes",    "T5+ C5+ f55+",        ""},
    {"... a promise above the floor stays",    "T5+ C5+ M7m f56+ P6b", ""},
    {"... and so does a refusal",              "T5+ C5+ A7x f56+ P7b", ""},
    {"... nor while the epoch is not clean",   "T5+ C5+ u5+",         "5c"},
    {"parity goes, and its entry stays",       "P5+ C5+ S5+ S5+ P6+", "5c-6"},
    {"... not where there is room enough",     "P5+ C5+ s5?",         "5c"},
    {"... nor before the COMMIT",              "P5+ S5v C5+",         "5c"},
    {"... nor beneath something newer",        "P5+ C5+ P6+ S5v",     "5c6"},
    {"... nor of another ballot",              "P5+ C5+ S4v S6v",     "5c"},
    {"... and comes back by INSERT",           "P5+ C5+ S5+ I5+",     "5c"},
    {"a transaction's write locks the key",    "P4+ C4+ D5+ P6l P6b", "4c5"},
    {"... for a condition that is met, too",   "P4+ C4+ D5+ E65l",    "4c5"},
    {"... and for other transactions",         "D5+ D6l",             "5"},
    {"... until it is committed",              "D5+ C5+ P6+",         "5c6"},
    {"... or aborted, though it was read",     "D5+ Rs a5x P6+",      "6"},
    {"... but not for a Finish",               "D5+ M6m p6+",         "56"},
    {"what is forgotten is refused by the floor", "T5+ C5+ f57+ l67b l77b l87+", "8"},
};
/* clang-format on */

static const char shard[] = "shard";

static struct sherd_ballot ballot(unsigned clock)
{
    return (struct sherd_ballot){.clock = (uint64_t)clock << 16, .client = 1, .epoch = 1};
}

static struct sherd_request request_of(const char *step)
{
    static const char letters[] = "PpqrETMRCAaIFfluLiegSsUDnmKJ";
    static const uint8_t kinds[] = {
        SHERD_PREPARE, SHERD_PREPARE, SHERD_PREPARE, SHERD_PREPARE, SHERD_PREPARE, SHERD_PREPARE,
        SHERD_PROMISE, SHERD_READ,    SHERD_COMMIT,  SHERD_ABORT,   SHERD_ABORT,   SHERD_INSERT,
        SHERD_FORGET,  SHERD_FORGET,  SHERD_PREPARE, SHERD_FORGET,  SHERD_PREPARE, SHERD_INSERT,
        SHERD_PREPARE, SHERD_PREPARE, SHERD_SHED,    SHERD_SHED,    SHERD_PREPARE, SHERD_PREPARE,
        SHERD_PREPARE, SHERD_PROMISE, SHERD_PREPARE, SHERD_INSERT};
    struct sherd_request r = {
        .kind = kinds[strchr(letters, *step) - letters], .epoch = 1, .shard_frame = -1};

    if (*step == 'R') return r;
    r.ballot = r.version = ballot((unsigned)(step[1] - '0'));
    r.shard = (struct sherd_bytes){shard, sizeof(shard)};
    r.meta = (struct sherd_meta){.size = sizeof(shard), .checksum = (uint64_t)step[1]};
    if (*step == 'T') r.meta.flags = SHERD_META_TOMBSTONE;
    if (*step == 'L') r.meta = (struct sherd_meta){.flags = SHERD_META_LOST};
    if (*step == 'D') r.meta.flags = SHERD_META_PROVISIONAL;
    if (*step == 'p') r.flags = SHERD_ONE_SHOT;
    if (*step == 'm') r.flags = SHERD_FROM_RESERVE;
    if (*step == 'a') r.flags = SHERD_OUTVOTED;
    if (strchr("IJ", *step)) r.flags = SHERD_COMMITTED;
    if (strchr("KJ", *step))
        r.meta = (struct sherd_meta){.flags = SHERD_META_LOST, .checksum = (uint64_t)step[2]};
    if (strchr("qr", *step)) {
        r.flags = SHERD_ONE_SHOT | SHERD_WITH_EXPECT;
        r.version = ballot(5);
        if (*step == 'r') r.meta.flags = SHERD_META_WHOLE;
        if (step[2] != '0') r.expect = ballot((unsigned)(step[2] - '0'));
    }
    if (strchr("EegUn", *step)) {
        r.flags = *step == 'U' ? SHERD_WITH_EXPECT | SHERD_UNREAD : SHERD_WITH_EXPECT;
        if (*step == 'n') r.flags |= SHERD_READ_ABSENT;
        if (step[2] != '0') r.expect = ballot((unsigned)(step[2] - '0'));
    }
    return r;
}

static char letter_of(const struct sherd_answer *a)
{
    static const char reasons[] = "?bvfcud";

    switch (a->kind) {
    case SHERD_ACK: return '+';
    case SHERD_PROMISED: return 'm';
    case SHERD_STATE: return 's';
    case SHERD_ABORTED: return a->flags & SHERD_ANSWER_EXPOSED ? 'X' : 'x';
    default: break;
    }
    if (a->reason == SHERD_REASON_STORE_FULL) return 'k';
    return a->reason == SHERD_REASON_LOCKED ? 'l' : reasons[a->reason];
}

static void run_row(void **state)
{
    const struct row *row = *state;
    struct sherd_record record = {0};
    struct sherd_participant_env env = {
        .wall_ms = 100, .voter = true, .clean = true, .room = true, .holders = 63};
    char held[64] = "", *at = held;

    for (const char *step = row->script; *step; step += strcspn(step, " ")) {
        struct sherd_request r;
        struct sherd_change change;
        struct sherd_answer answer;

        step += *step == ' ';
        if (*step == '|') {
            env.room = false;
            continue;
        }
        r = request_of(step);
        env.floor = r.kind == SHERD_FORGET ? ballot(50) : SHERD_BALLOT_ZERO;
        if (strchr("fl", *step)) env.floor = ballot((unsigned)(step[2] - '0'));
        if (strchr("egn", *step)) env.floor = ballot((unsigned)(step[3] - '0'));
        env.clean = *step != 'u' && *step != 'g';
        env.sheds = *step == 'S';
        sherd_participant_step(&env, &r, &record, &change, &answer);
        if (letter_of(&answer) != step[strcspn(step, " ") - 1])
            fail_msg("%s: at \"%s\" the answer is %c", row->script, step, letter_of(&answer));
        assert_int_equal(answer.flags & SHERD_ANSWER_VOTE, SHERD_ANSWER_VOTE);
    }
    for (uint8_t i = 0; i < record.count; i++)
        at += sprintf(
            at, "%u%s%s", (unsigned)(record.entries[i].ballot.clock >> 16),
            record.entries[i].committed ? "c" : "",
            record.entries[i].has_shard || sherd_meta_is_bare(&record.entries[i].meta) ? "" : "-");
    assert_string_equal(held, row->held);
}

static void a_whole_proposal_finds_room_in_a_full_record(void **)
{
    struct sherd_participant_env env = {.wall_ms = 100, .voter = true, .room = true};
    struct sherd_request older = request_of("i5"), next = request_of("q65");
    struct sherd_record record = {0};
    struct sherd_change change;
    struct sherd_answer answer;

    for (unsigned i = 1; i <= SHERD_ENTRIES_MAX; i++) {
        older.ballot = older.version = next.expect = ballot(i);
        sherd_participant_step(&env, &older, &record, &change, &answer);
    }
    next.epoch = next.ballot.epoch = 2;
    sherd_participant_step(&env, &next, &record, &change, &answer);
    assert_int_equal(answer.reason, SHERD_REASON_UNDECIDED);
    next.ballot.clock++;
    next.meta.flags = SHERD_META_WHOLE;
    sherd_participant_step(&env, &next, &record, &change, &answer);
    assert_int_equal(answer.kind, SHERD_ACK);
    assert_int_equal(record.count, 1);
}

/* By the clock of the node; who finishes one that came in time may do so at any time. */
static void a_large_value_comes_in_time_or_never(void **state)
{
    struct sherd_record record = {0};
    struct sherd_participant_env env = {.wall_ms = 100, .room = true};
    struct sherd_request r = request_of("P5");
    struct sherd_change change;
    struct sherd_answer answer;

    (void)state;
    r.meta = (struct sherd_meta){.flags = SHERD_META_LARGE, .checksum = 100 << 16 | 7};
    sherd_participant_step(&env, &r, &record, &change, &answer);
    assert_int_equal(answer.kind, SHERD_NACK);
    assert_int_equal(answer.reason, SHERD_REASON_CLOCK);
    assert_true(change.bounds); /* nor will it ever come */
    r.ballot = ballot(6);
    r.flags = SHERD_ONE_SHOT;
    sherd_participant_step(&env, &r, &record, &change, &answer);
    assert_int_equal(answer.kind, SHERD_ACK);
    r.ballot = r.version = ballot(7);
    r.flags = 0;
    r.meta.checksum = 101 << 16;
    sherd_participant_step(&env, &r, &record, &change, &answer);
    assert_int_equal(answer.kind, SHERD_ACK);
    assert_false(record.entries[1].has_shard);
}

static void a_ballot_far_ahead_is_refused_and_not_kept(void **state)
{
    struct sherd_record record = {0};
    struct sherd_participant_env env = {.wall_ms = 100, .room = true};
    struct sherd_request r = request_of("P5");
    struct sherd_change change;
    struct sherd_answer answer;

    (void)state;
    r.ballot.clock = r.version.clock = (uint64_t)(100 + SHERD_CLOCK_AHEAD_MAX_MS + 1) << 16;
    sherd_participant_step(&env, &r, &record, &change, &answer);
    assert_int_equal(answer.reason, SHERD_REASON_CLOCK);
    assert_false(change.bounds || change.put);
    r.ballot.clock = r.version.clock = (uint64_t)(100 + SHERD_CLOCK_AHEAD_MAX_MS) << 16;
    sherd_participant_step(&env, &r, &record, &change, &answer);
    assert_int_equal(answer.kind, SHERD_ACK);
    assert_int_equal(answer.flags, 0); /* no voter here */
}

static struct sherd_answer ask(struct sherd_record *record, const struct sherd_request *r,
                               struct sherd_change *change)
{
    struct sherd_participant_env env = {.wall_ms = 100, .room = true};
    struct sherd_answer answer;

    sherd_participant_step(&env, r, record, change, &answer);
    return answer;
}

/* Kept, it would shut out every clock that is right. */
static void nothing_far_ahead_is_kept(void **state)
{
    static const char *const steps[] = {"P5", "M5", "A5", "I5"};

    (void)state;
    for (size_t i = 0; i < LEN(steps); i++) {
        struct sherd_record record = {0};
        struct sherd_request r = request_of(steps[i]);
        struct sherd_change change;
        r.ballot.clock = (uint64_t)(100 + SHERD_CLOCK_AHEAD_MAX_MS + 1) << 16;
        r.flags &= (uint8_t)~SHERD_COMMITTED;
        assert_int_equal(ask(&record, &r, &change).reason, SHERD_REASON_CLOCK);
        assert_false(change.bounds || change.put);
        assert_int_equal(record.count, 0);
    }
}

/* A delete so old could be forgotten before late repairs have come. */
static void nothing_long_past_is_accepted(void **state)
{
    struct sherd_participant_env env = {.wall_ms = SHERD_CLOCK_BEHIND_MAX_MS + 10, .room = true};
    struct sherd_request r = request_of("P5");
    struct sherd_record record = {0};
    struct sherd_answer answer;
    struct sherd_change change;

    (void)state;
    r.ballot.clock = UINT64_C(9) << 16;
    sherd_participant_step(&env, &r, &record, &change, &answer);
    assert_int_equal(answer.reason, SHERD_REASON_CLOCK);
    r.ballot.clock = UINT64_C(10) << 16;
    sherd_participant_step(&env, &r, &record, &change, &answer);
    assert_int_equal(answer.kind, SHERD_ACK);
}

/* Who has read no version may have asked nodes that have forgotten it. */
static void an_old_tombstone_is_as_good_as_none(void **state)
{
    static const struct {
        const char *steps[2];
        uint64_t age_ms;
        uint8_t answer;
        uint64_t expires_ms;
    } cases[] = {
        {{"T5", "C5"}, SHERD_COLLECT_PAUSE_MS + 1,   SHERD_ACK,  0},
        {{"T5", "C5"}, SHERD_COLLECT_PAUSE_MS,       SHERD_NACK, 0},
        {{"T5", "R"},  SHERD_COLLECT_PAUSE_MS + 1,   SHERD_NACK, 0},
        {{"P5", "C5"}, SHERD_CLOCK_AHEAD_MAX_MS + 1, SHERD_NACK, 0},
        {{"P5", "C5"}, SHERD_CLOCK_AHEAD_MAX_MS + 1, SHERD_NACK, 6},
        {{"P5", "C5"}, SHERD_CLOCK_AHEAD_MAX_MS + 2, SHERD_ACK,  6},
    };

    (void)state;
    for (size_t i = 0; i < LEN(cases); i++) {
        struct sherd_participant_env env = {.wall_ms = 5, .room = true};
        struct sherd_record record = {0};
        struct sherd_answer answer;
        struct sherd_change change;
        struct sherd_request r;

        for (size_t j = 0; j < LEN(cases[i].steps); j++) {
            r = request_of(cases[i].steps[j]);
            r.meta.expires_ms = cases[i].expires_ms;
            sherd_participant_step(&env, &r, &record, &change, &answer);
        }
        env.wall_ms += cases[i].age_ms;
        r = request_of("E70");
        r.ballot.clock = r.version.clock = env.wall_ms << 16;
        sherd_participant_step(&env, &r, &record, &change, &answer);
        assert_int_equal(answer.kind, cases[i].answer);
    }
}

/* The clocks were ahead when it was written, and are right now: a node that comes back empty needs
 * it nevertheless. */
static void what_stands_is_inserted_whatever_its_clock(void **state)
{
    struct sherd_request r = request_of("I5");
    struct sherd_record record = {0};
    struct sherd_change change;

    (void)state;
    r.ballot.clock = (uint64_t)(100 + SHERD_CLOCK_AHEAD_MAX_MS + 1) << 16;
    r.flags |= SHERD_COMMITTED;
    assert_int_equal(ask(&record, &r, &change).kind, SHERD_ACK);
    assert_int_equal(record.count, 1);
}

static void what_cannot_be_is_refused(void **state)
{
    static const char *const steps[] = {"P5", "I5"};
    struct sherd_record record = {0};
    struct sherd_change change;
    struct sherd_request list = {.kind = SHERD_LIST, .epoch = 1};

    (void)state;
    for (size_t i = 0; i < LEN(steps); i++) { /* a version is never above a ballot of its own */
        struct sherd_request r = request_of(steps[i]);
        r.version = ballot(6);
        assert_int_equal(ask(&record, &r, &change).reason, SHERD_REASON_BAD);
        assert_int_equal(record.count, 0);
    }
    assert_int_equal(ask(&record, &list, &change).reason, SHERD_REASON_BAD); /* not of one key */
}

static void an_insert_replaces_a_broken_copy(void **state)
{
    struct sherd_record record = {0};
    struct sherd_change change;
    struct sherd_request p = request_of("P5"), c = request_of("C5"), i = request_of("i5");

    (void)state;
    ask(&record, &p, &change);
    ask(&record, &c, &change);
    record.entries[0].has_shard = false;
    assert_int_equal(ask(&record, &i, &change).kind, SHERD_ACK);
    assert_true(change.put && change.put_committed);
    assert_int_equal(record.count, 1);
    assert_true(record.entries[0].has_shard && record.entries[0].committed);
    ask(&record, &i, &change); /* what is whole stays as it is */
    assert_false(change.put);
    record.entries[0].has_shard = record.entries[0].committed = false;
    ask(&record, &i, &change);
    assert_true(change.put && !change.put_committed && record.entries[0].has_shard);
}

/* Entries have a limit for everybody; only what makes them obsolete still gets in. */
static void too_many_entries_for_an_insert(void **state)
{
    struct sherd_record record = {0};
    struct sherd_change change;
    struct sherd_request r = request_of("i5");

    (void)state;
    for (unsigned i = 1; i <= SHERD_ENTRIES_MAX; i++) {
        r.ballot = r.version = ballot(i);
        assert_int_equal(ask(&record, &r, &change).kind, SHERD_ACK);
    }
    r.ballot = r.version = ballot(SHERD_ENTRIES_MAX + 1);
    assert_int_equal(ask(&record, &r, &change).reason, SHERD_REASON_UNDECIDED);
    assert_int_equal(record.count, SHERD_ENTRIES_MAX);
    r.flags = SHERD_COMMITTED;
    assert_int_equal(ask(&record, &r, &change).kind, SHERD_ACK);
    assert_int_equal(record.count, 1);
}

/* A refusal is implied by a higher entry, a promise only by the floor. */
static void bounds_that_say_nothing_go(void **state)
{
    struct sherd_record record = {.promised = ballot(5), .refused = ballot(4), .count = 1};

    (void)state;
    record.entries[0].ballot = ballot(6);
    assert_true(sherd_record_tidy(&record, ballot(1)));
    assert_true(sherd_ballot_is_zero(record.refused));
    assert_true(sherd_ballot_equal(record.promised, ballot(5)));
    assert_false(sherd_record_tidy(&record, ballot(4)));
    assert_true(sherd_record_tidy(&record, ballot(5)));
    assert_true(sherd_ballot_is_zero(record.promised));
    record = (struct sherd_record){.refused = ballot(4)};
    assert_false(sherd_record_tidy(&record, ballot(3)));
    assert_true(sherd_record_tidy(&record, ballot(4)));
}

static void what_is_settled(void **state)
{
    struct sherd_record one = {.count = 1}, other;

    (void)state;
    one.entries[0] =
        (struct sherd_entry){.ballot = ballot(5), .version = ballot(5), .committed = true};
    assert_true(sherd_record_is_settled(&one));
    other = one, other.count = 2;
    assert_false(sherd_record_is_settled(&other));
    other = one, other.entries[0].committed = false;
    assert_false(sherd_record_is_settled(&other));
    other = one, other.entries[0].version = ballot(4);
    assert_false(sherd_record_is_settled(&other));
    other = one, other.promised = ballot(1);
    assert_false(sherd_record_is_settled(&other));
    other = one, other.refused = ballot(1);
    assert_false(sherd_record_is_settled(&other));
}

static void a_ballot_of_an_epoch_to_come_is_refused(void **state)
{
    static const char *const steps[] = {"P5", "M5", "C5", "A5", "I5", "F5"};
    struct sherd_participant_env env = {.wall_ms = 100, .room = true};

    (void)state;
    for (size_t i = 0; i < LEN(steps); i++) {
        struct sherd_record record = {0};
        struct sherd_request r = request_of(steps[i]);
        struct sherd_change change;
        struct sherd_answer answer;
        r.ballot.epoch = r.version.epoch = 2;
        sherd_participant_step(&env, &r, &record, &change, &answer);
        assert_int_equal(answer.reason, SHERD_REASON_BAD);
        assert_false(change.put || change.bounds);
    }
}

static void one_ballot_with_two_values_is_refused(void **state)
{
    struct sherd_record record = {0};
    struct sherd_request r = request_of("P5"), other = r, renamed = r;
    struct sherd_change change;

    (void)state;
    other.meta.checksum++;
    renamed.version = ballot(4);
    ask(&record, &r, &change);
    assert_int_equal(ask(&record, &other, &change).reason, SHERD_REASON_DIFFERENT);
    assert_int_equal(ask(&record, &renamed, &change).reason, SHERD_REASON_DIFFERENT);
    assert_int_equal(ask(&record, &r, &change).kind, SHERD_ACK);
}

/* Whether it has expired is for the reader to say: what was read is expected by its version. */
static void an_expired_value_is_expected_by_its_version(void **state)
{
    struct sherd_record record = {0};
    struct sherd_participant_env env = {.wall_ms = 1000, .room = true};
    struct sherd_request r = request_of("P5"), none = request_of("E80"), e = request_of("E95");
    struct sherd_change change;
    struct sherd_answer answer;

    (void)state;
    r.meta.expires_ms = 7;
    sherd_participant_step(&env, &r, &record, &change, &answer);
    sherd_participant_step(&env, &none, &record, &change, &answer);
    assert_int_equal(answer.reason, SHERD_REASON_VERSION);
    sherd_participant_step(&env, &e, &record, &change, &answer);
    assert_int_equal(answer.kind, SHERD_ACK);
}

int main(void)
{
    static const struct CMUnitTest others[] = {
        cmocka_unit_test(a_whole_proposal_finds_room_in_a_full_record),
        cmocka_unit_test(an_old_tombstone_is_as_good_as_none),
        cmocka_unit_test(a_large_value_comes_in_time_or_never),
        cmocka_unit_test(a_ballot_far_ahead_is_refused_and_not_kept),
        cmocka_unit_test(nothing_far_ahead_is_kept),
        cmocka_unit_test(nothing_long_past_is_accepted),
        cmocka_unit_test(what_stands_is_inserted_whatever_its_clock),
        cmocka_unit_test(what_cannot_be_is_refused),
        cmocka_unit_test(a_ballot_of_an_epoch_to_come_is_refused),
        cmocka_unit_test(one_ballot_with_two_values_is_refused),
        cmocka_unit_test(an_expired_value_is_expected_by_its_version),
        cmocka_unit_test(an_insert_replaces_a_broken_copy),
        cmocka_unit_test(too_many_entries_for_an_insert),
        cmocka_unit_test(bounds_that_say_nothing_go),
        cmocka_unit_test(what_is_settled),
    };
    struct CMUnitTest tests[LEN(rows) + LEN(others)] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){.name = rows[i].name,
                                       .test_func = run_row,
                                       .initial_state = (void *)(uintptr_t)&rows[i]};
    memcpy(&tests[LEN(rows)], others, sizeof(others));
    return cmocka_run_group_tests_name("participant", tests, NULL, NULL);
}
