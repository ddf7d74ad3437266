#include "tests/unit/coord/operation/operation_script.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

struct script script;
static struct sherd_seen promised[SHERD_FINISHER_SEEN_MAX];

/* Two maps, with one partition each; the second is as well aligned as the first. */
enum { MAP_BYTES = (sizeof(struct sherd_map) + sizeof(struct sherd_partition) + 7) / 8 * 8 };
static _Alignas(struct sherd_map) unsigned char memory[2][MAP_BYTES];

static const struct sherd_map *make_map(unsigned i)
{
    struct sherd_map *map = (struct sherd_map *)(void *)memory[i];
    struct sherd_partition *p = &map->partitions[0];

    *map = (struct sherd_map){.version = EPOCH + i};
    sherd_map_begin(map, 1, 2, 1);
    p->epoch = EPOCH + i;
    p->voters = 7;
    p->open_count = 1;
    p->open[0] = (struct sherd_epoch){.epoch = EPOCH + i, .voters = 7};
    if (i == 1) { /* the older epoch is still open */
        p->open_count = 2;
        p->open[1] = p->open[0];
        p->open[0].epoch = EPOCH;
    }
    return map;
}

/* The own attempt and the own proposal have names; others are older, or newer, by their digit. */
static struct sherd_ballot ballot_of(unsigned digit)
{
    if (digit == 9) return script.op.attempt;
    return (struct sherd_ballot){.clock = digit < 9 ? (uint64_t)digit << 16 : UINT64_C(1) << 40,
                                 .client = 2,
                                 .epoch = EPOCH};
}

static const char *parse_entry(const char *at, struct sherd_entry *e)
{
    unsigned digit = 0;
    bool is_provisional = false;

    for (; *at >= '0' && *at <= '9'; at++)
        digit = 10 * digit + (unsigned)(*at - '0');
    *e = (struct sherd_entry){
        .ballot = ballot_of(digit), .has_shard = true, .shard = {"x", 1}
    };
    e->version = e->ballot;
    e->meta.size = 1;
    e->meta.checksum = digit;
    for (; *at && *at != ',' && *at != ' '; at++) {
        if (*at == 'c') e->committed = true;
        if (*at == 't') e->meta.flags = SHERD_META_TOMBSTONE;
        if (*at == 'l' || *at == 'k') e->meta.flags = SHERD_META_LOST;
        if (*at == 'l' || *at == 'k') e->meta.checksum = *at == 'k' ? 5 : 0;
        if (*at == 'o') e->meta.k = 1;
        if (*at == 'o') e->meta.left_out = 2;
        if (*at == 'g') e->meta.flags = SHERD_META_LARGE;
        if (*at == 'p') is_provisional = true;
        if (*at == 'x' || *at == 's') e->has_shard = false;
        if (*at == 's') e->shed = true;
        if (*at == 'e') e->meta.expires_ms = script.env.wall_ms;
        if (*at == 'f') e->meta.expires_ms = script.env.wall_ms + 1;
    }
    if (e->meta.flags) e->has_shard = false;
    if (e->meta.flags) e->shard = (struct sherd_bytes){NULL, 0};
    if (is_provisional) e->meta.flags |= SHERD_META_PROVISIONAL;
    return *at == ',' ? at + 1 : at;
}

/* No two attempts share a ballot, and each is above all that the one before was refused for. */
static void check_ballot(uint8_t message)
{
    if (message == SHERD_PROMISE)
        assert_true(sherd_ballot_compare(script.op.finisher.ballot, script.max) > 0 &&
                    script.op.finisher.ballot.clock >= script.op.shut_clock);
    if (message != SHERD_PREPARE) return;
    assert_true(sherd_ballot_compare(script.op.writer.ballot, script.prepared) > 0);
    assert_true(sherd_ballot_compare(script.op.writer.ballot, script.max) > 0);
    script.prepared = script.op.writer.ballot;
}

static void record(void)
{
    static const char effects[] = "?nodkfq!."; /* by enum sherd_effect_kind */
    static const char messages[] = {
        [SHERD_PREPARE] = 'p', [SHERD_PROMISE] = 'm', [SHERD_READ] = 'r', [SHERD_COMMIT] = 'c',
        [SHERD_ABORT] = 'a',   [SHERD_INSERT] = 'i',  [SHERD_SHED] = 's', [SHERD_SETTLE] = 't',
        [SHERD_RECALL] = 'h',  [SHERD_QUEUE] = 'w'};

    for (uint8_t i = 0; i < script.out.count; i++) {
        const struct sherd_effect *e = &script.out.list[i];
        *script.at++ = e->kind == SHERD_EFFECT_SEND ? messages[e->message] : effects[e->kind];
        if (e->message == SHERD_QUEUE && e->quiet) script.at[-1] = 'l';
        if (e->kind == SHERD_EFFECT_SEND) check_ballot(e->message);
    }
}

static void step(struct sherd_event event)
{
    script.env.random++;
    sherd_operation_step(&script.op, &script.env, &event, &script.out);
    record();
}

static uint16_t round_of(char letter)
{
    bool to_prepare = strchr("NVFUSKDHYQZC#", letter) ||
                      (letter == 'A' && script.op.writer.state < SHERD_WRITER_ABORTING);
    bool writes =
        script.op.phase == SHERD_PHASE_WRITING || script.op.phase == SHERD_PHASE_PROPOSING;

    return writes && to_prepare ? script.op.prepare_round : script.op.round;
}

static struct sherd_answer answer_of(char letter, uint8_t slot, const char *held)
{
    static const char letters[] = "ANVFUSsBXRMKDHYQZCf#%@&<";
    static const struct {
        uint8_t kind, reason;
    } answers[] = {
        {SHERD_ACK,      0                      },
        {SHERD_NACK,     SHERD_REASON_BALLOT    },
        {SHERD_NACK,     SHERD_REASON_VERSION   },
        {SHERD_NACK,     SHERD_REASON_FULL      },
        {SHERD_NACK,     SHERD_REASON_UNDECIDED },
        {SHERD_STALE,    SHERD_REASON_EPOCH     },
        {SHERD_STALE,    SHERD_REASON_EPOCH     },
        {SHERD_ABORTED,  0                      },
        {SHERD_ABORTED,  0                      },
        {SHERD_STATE,    0                      },
        {SHERD_PROMISED, 0                      },
        {SHERD_NACK,     SHERD_REASON_CLOCK     },
        {SHERD_NACK,     SHERD_REASON_DIFFERENT },
        {SHERD_NACK,     SHERD_REASON_BALLOT    },
        {SHERD_NACK,     SHERD_REASON_BAD       },
        {SHERD_NACK,     SHERD_REASON_LOCKED    },
        {SHERD_STALE,    SHERD_REASON_HOME_LOST },
        {SHERD_NACK,     SHERD_REASON_DAMAGED   },
        {SHERD_NACK,     SHERD_REASON_STORE_FULL},
        {SHERD_NACK,     SHERD_REASON_DENIED    },
        {SHERD_NACK,     SHERD_REASON_DENIED    },
        {SHERD_RECALLED, 0                      },
        {SHERD_RECALLED, 0                      },
        {SHERD_RECALLED, 0                      },
    };
    size_t which = (size_t)(strchr(letters, letter) - letters);
    struct sherd_answer a = {.kind = answers[which].kind,
                             .reason = answers[which].reason,
                             .slot = slot,
                             .id = script.op.tag | round_of(letter),
                             .flags = letter == 'X' ? SHERD_ANSWER_EXPOSED : 0,
                             .epoch = answers[which].kind == SHERD_STALE ? EPOCH + 1 : EPOCH};

    if (a.kind == SHERD_NACK && a.reason != SHERD_REASON_DENIED &&
        (!strchr("Ff", letter) || script.op.phase != SHERD_PHASE_PROMISING)) {
        script.max =
            (struct sherd_ballot){.clock = UINT64_C(1000) << 16, .client = 2, .epoch = EPOCH};
        if (letter == 'H') script.max.clock *= 100;
        a.max = script.max;
    }
    if (a.kind == SHERD_PROMISED) a.max = script.forgotten;
    if (strchr("Ff", letter) && script.makes_room) a.flags |= SHERD_ANSWER_BUSY;
    if (strchr("@<", letter)) a.flags |= SHERD_ANSWER_END;
    if (strchr("@&", letter)) a.max = script.op.finisher.ballot;
    a.map_version = EPOCH + (uint64_t)sherd_slots_has(script.ahead, slot);
    if (held && strcspn(held, "d") < strcspn(held, " ")) a.flags |= SHERD_ANSWER_DAMAGED;
    while (held && *held && *held != ' ' && *held != '-')
        held = parse_entry(held, &a.entries[a.entry_count++]);
    return a;
}

static void answer(const char *word)
{
    const char *held = strchr(word, '=');
    const char *end = strchr(word, ' ');

    if (held && end && held > end) held = NULL;
    for (const char *digit = word + 1; *digit >= '0' && *digit <= '2'; digit++) {
        uint8_t slot = (uint8_t)(*digit - '0');
        struct sherd_answer a = answer_of(*word, slot, held ? held + 1 : NULL);
        step((struct sherd_event){.kind = SHERD_EVENT_ANSWER, .slot = slot, .answer = &a});
    }
}

static void gone(const char *word, enum sherd_event_kind kind)
{
    for (const char *digit = word + 1; *digit >= '0' && *digit <= '2'; digit++)
        step((struct sherd_event){.kind = (uint8_t)kind,
                                  .slots = sherd_slot((uint8_t)(*digit - '0'))});
}

/* Passes the time until the operation wants to be woken. */
static void wake(void)
{
    if (script.op.due_us > script.env.now_us) script.env.now_us = script.op.due_us;
    step((struct sherd_event){.kind = SHERD_EVENT_TIMER});
}

static void lose_partition(void)
{
    struct sherd_map *map = (struct sherd_map *)(void *)memory[0];

    map->partitions[0].lost = true;
}

static void close_older_epoch(void)
{
    struct sherd_partition *p = &((struct sherd_map *)(void *)memory[1])->partitions[0];

    p->open[0] = p->open[1];
    p->open_count = 1;
}

static void make_two_plus_one(void)
{
    struct sherd_partition *p = &((struct sherd_map *)(void *)memory[0])->partitions[0];

    p->k = 2;
    p->m = 1;
}

static void leave_one_voter(void)
{
    struct sherd_partition *p = &((struct sherd_map *)(void *)memory[0])->partitions[0];

    p->voters = p->open[0].voters = 1;
    p->learners = 6;
}

static void make_cache(void)
{
    struct sherd_map *map = (struct sherd_map *)(void *)memory[0];

    map->namespaces.list[0].kind = SHERD_CACHE;
    script.makes_room = true;
}

static void resolve(char what)
{
    static const enum sherd_outcome outcomes[] = {SHERD_OK, SHERD_NOT_FOUND, SHERD_TIMEOUT,
                                                  SHERD_LOST};

    step((struct sherd_event){.kind = SHERD_EVENT_RESOLVED,
                              .outcome = outcomes[strchr("caol", what) - "caol"]});
}

static void make_provisional(const char *word)
{
    script.op.asker_clock = strtoull(word + 1, NULL, 10) << 16;
    if (script.op.goal == SHERD_GOAL_LOOK) return;
    script.op.own_clock = script.op.asker_clock;
    script.op.is_provisional = true;
}

static void promise_first(void)
{
    script.op.own_clock = UINT64_C(7) << 16;
    script.op.promises_first = true;
}

static void straggle(const char *word)
{
    uint32_t slot = sherd_slot((uint8_t)(word[1] - '0'));

    script.env.behind |= slot;
    script.env.reachable &= ~slot;
}

void script_happen(const char *word)
{
    switch (*word) {
    case '!': step((struct sherd_event){.kind = SHERD_EVENT_START}); break;
    case 't': wake(); break;
    case 'E': step((struct sherd_event){.kind = SHERD_EVENT_TIMER}); break;
    case 'L': lose_partition(); break;
    case 'o': close_older_epoch(); break;
    case 'h': make_cache(); break;
    case 'a': script.env.reachable = 7; break;
    case '~': script.env.unbroken &= ~sherd_slot((uint8_t)(word[1] - '0')); break;
    case '*': script.env.met = &script.met; break;
    case '^': sherd_met_note_queue(&script.met, script.op.key_hash, script.env.now_us); break;
    case 'J': resolve(word[1]); break;
    case 'T': make_provisional(word); break;
    case 'O': script.op.own_epoch = (uint32_t)(word[1] - '0'); break;
    case 'p': promise_first(); break;
    case 'i': straggle(word); break;
    case 'j': make_two_plus_one(); break;
    case 'l': leave_one_voter(); break;
    case '$': script.op.is_asked = true; break;
    case 'W': script.op.gives_way = true; break;
    case 'r': script.op.only_voters = true; break;
    case 'n': script.ahead = sherd_slot((uint8_t)(word[1] - '0')); break;
    case 'P': script.op.committed = true; break;
    case 'G': script.forgotten = script.op.attempt; break;
    case 'I': script.forgotten = (struct sherd_ballot){.epoch = script.op.attempt.epoch + 1}; break;
    case 'b': script.op.before_clock = strtoull(word + 1, NULL, 10) << 16; break;
    case 'v': script.op.expected = ballot_of((unsigned)(word[1] - '0')); break;
    case 'y': script.op.expected = ballot_of((unsigned)(word[1] - '0')); break;
    case 'q': script.op.shut_clock = strtoull(word + 1, NULL, 10) << 16; break;
    case 'w': script.env.now_us = DEADLINE_US + 1; break;
    case '3':
        script.env.now_us = (script.env.now_us > script.op.abort_at_us ? script.env.now_us
                                                                       : script.op.abort_at_us) +
                            1000;
        step((struct sherd_event){.kind = SHERD_EVENT_TIMER});
        break;
    case 'z':
        script.env.now_us = DEADLINE_US;
        step((struct sherd_event){.kind = SHERD_EVENT_TIMER});
        break;
    case 'u': gone(word, SHERD_EVENT_UNSENT); break;
    case 'g': gone(word, SHERD_EVENT_GONE); break;
    case 'e': step((struct sherd_event){.kind = SHERD_EVENT_ENCODED}); break;
    case 'd': step((struct sherd_event){.kind = SHERD_EVENT_DECODED}); break;
    case 'x': step((struct sherd_event){.kind = SHERD_EVENT_CORRUPT}); break;
    case 'k': step((struct sherd_event){.kind = SHERD_EVENT_COMPUTED}); break;
    case 'c':
        step((struct sherd_event){.kind = SHERD_EVENT_REFUSED, .outcome = SHERD_CONFLICT});
        break;
    case 'm':
        script.env.map = make_map(1);
        step((struct sherd_event){.kind = SHERD_EVENT_MAP});
        break;
    default: answer(word); break;
    }
}

void script_begin(uint8_t goal, uint32_t reachable)
{
    memset(&script, 0, sizeof(script));
    script.at = script.trace;
    script.env = (struct sherd_env){.map = make_map(0),
                                    .clock = &script.clock,
                                    .client = 1,
                                    .wall_ms = 9,
                                    .reachable = reachable,
                                    .unbroken = 7,
                                    .hedge_us = 5000,
                                    .straggler_us = 20000};
    script.op = (struct sherd_operation){
        .goal = goal,
        .tag = 1 << 16,
        .key = {"k",       1            },
        .deadline_us = DEADLINE_US,
        .meta = {.size = 1, .checksum = 1}
    };
    sherd_finisher_lend(&script.op.finisher, promised, sizeof(promised));
}
