/* One key on whose nodes failed attempts pile up to the limits of limits.h, which the simulator's
 * short storms hardly ever do. Real operations, one at a time, and real records. In a storm most
 * PREPAREs are lost, ABORTs come late or never, and clients die. No version is read after a newer
 * one, no write takes effect twice or when it was called dead; and after the calm the key can be
 * read, repaired and written (PROTOCOL 9).
 *
 * Usage: test_unit_crowding [--small | FIRST-SEED SEEDS] */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "coord/operation/operation.h"
#include "coord/replica/participant.h"
#include "tests/support/random.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum {
    STORMS = 4,
    CALLS = 60, /* of a storm */
    WRITES_MAX = STORMS * CALLS + 8,
    EVENTS_MAX = 256,
    LATE_MAX = 64,
    WALL_MS = 1000000,
    PATIENCE_US = 5000000,
};

/* In percent. */
struct weather {
    unsigned prepares, aborts, commits, questions; /* that arrive; questions: READ, PROMISE */
    unsigned resets; /* of the others: their sender is told that the connection is lost */
    unsigned late;   /* ... they arrive some time later */
    unsigned writes; /* of the calls */
    unsigned deaths; /* of a client, at each of its timers */
};

static const struct weather calm = {
    .prepares = 100, .aborts = 100, .commits = 100, .questions = 100};

static const struct sherd_ballot never = {.epoch = UINT32_MAX};

static struct world {
    unsigned seed;
    uint64_t random;
    struct weather weather;
    struct sherd_map *map;
    struct sherd_partition *partition;
    struct sherd_record records[SHERD_SLOTS_MAX];
    struct sherd_request late[LATE_MAX]; /* on their way; of epoch 0: none */
    struct sherd_hlc clock;
    struct sherd_env env;
    struct sherd_operation op;
    struct sherd_seen promised[SHERD_FINISHER_SEEN_MAX];
    struct sherd_event events[EVENTS_MAX]; /* a ring, of what the operation is yet to hear */
    struct sherd_answer answers[EVENTS_MAX];
    unsigned told, posted;
    struct sherd_ballot newest;                 /* version that was read or acknowledged */
    uint64_t writes;                            /* so far; each has its number for a checksum */
    struct sherd_ballot version_of[WRITES_MAX]; /* zero: not known yet; `never`: it is dead */
} w;

static unsigned first_seed = 1, seeds = 300;

static unsigned below(size_t limit) { return (unsigned)(random_next(&w.random) % limit); }

static bool happens(unsigned percent) { return below(100) < percent; }

static unsigned one_of(unsigned a, unsigned b, unsigned c)
{
    return (unsigned[]){a, b, c}[below(3)];
}

static void post(struct sherd_event event)
{
    assert_true(w.posted - w.told < EVENTS_MAX);
    w.events[w.posted++ % EVENTS_MAX] = event;
}

static void serve(const struct sherd_request *r, struct sherd_answer *a)
{
    struct sherd_participant_env env = {
        .wall_ms = WALL_MS, .voter = sherd_slots_has(w.partition->voters, r->slot), .room = true};
    struct sherd_change change;

    sherd_participant_step(&env, r, &w.records[r->slot], &change, a);
    a->id = r->id;
    a->slot = r->slot;
    a->epoch = r->epoch;
}

static void let_a_late_one_arrive(void)
{
    struct sherd_request *r = &w.late[below(LATE_MAX)];
    struct sherd_answer unheard;

    if (r->epoch == w.partition->epoch) serve(r, &unheard);
    r->epoch = 0;
}

static bool arrives(uint8_t kind)
{
    switch (kind) {
    case SHERD_PREPARE: return happens(w.weather.prepares);
    case SHERD_ABORT: return happens(w.weather.aborts);
    case SHERD_COMMIT:
    case SHERD_INSERT: return happens(w.weather.commits);
    default: return happens(w.weather.questions);
    }
}

static void send_to(const struct sherd_request *r)
{
    struct sherd_answer *a = &w.answers[w.posted % EVENTS_MAX];

    if (happens(w.weather.late)) let_a_late_one_arrive();
    if (arrives(r->kind)) {
        serve(r, a);
        if (r->id != 0)
            post((struct sherd_event){.kind = SHERD_EVENT_ANSWER, .slot = r->slot, .answer = a});
    } else if (r->kind == SHERD_READ || r->kind == SHERD_PROMISE || happens(w.weather.resets)) {
        post((struct sherd_event){.kind = SHERD_EVENT_GONE, .slots = sherd_slot(r->slot)});
    } else if (r->kind == SHERD_ABORT || happens(w.weather.late)) {
        w.late[below(LATE_MAX)] = *r;
    }
}

static void send_all(const struct sherd_effect *e)
{
    unsigned n = sherd_partition_slots(w.partition), first = below(n);
    struct sherd_request r;

    sherd_operation_request(&w.op, e, &r);
    if (sherd_operation_has_shard(&w.op, e->message)) r.shard = (struct sherd_bytes){"x", 1};
    for (unsigned i = 0; i < n; i++) {
        sherd_operation_address(e, (uint8_t)((first + i) % n), &r);
        if (sherd_slots_has(e->slots, r.slot)) send_to(&r);
    }
}

static void step(struct sherd_event event)
{
    struct sherd_effects out;

    w.env.random = below(1 << 20);
    sherd_operation_step(&w.op, &w.env, &event, &out);
    for (const struct sherd_effect *e = out.list; e < out.list + out.count; e++) {
        if (e->kind == SHERD_EFFECT_SEND) send_all(e);
        if (e->kind == SHERD_EFFECT_ENCODE_OLD)
            post((struct sherd_event){.kind = SHERD_EVENT_ENCODED});
        if (e->kind == SHERD_EFFECT_COMPUTE)
            post((struct sherd_event){.kind = SHERD_EVENT_COMPUTED});
        if (e->kind == SHERD_EFFECT_DECODE) post((struct sherd_event){.kind = SHERD_EVENT_DECODED});
    }
}

/* To its end, or its client's. */
static void run_operation(void)
{
    w.told = w.posted;
    step((struct sherd_event){.kind = SHERD_EVENT_START});
    while (w.op.phase != SHERD_PHASE_DONE) {
        if (w.told != w.posted) {
            step(w.events[w.told++ % EVENTS_MAX]);
            continue;
        }
        if (happens(w.weather.deaths)) return;
        if (w.op.due_us > w.env.now_us) w.env.now_us = w.op.due_us;
        step((struct sherd_event){.kind = SHERD_EVENT_TIMER});
    }
}

/* Of write 0: what no caller wrote. */
static void it_stands(uint64_t write, struct sherd_ballot version)
{
    struct sherd_ballot *known = &w.version_of[write];

    if (sherd_ballot_compare(version, w.newest) < 0)
        fail_msg("seed %u: an older version is read", w.seed);
    if (write != 0 && !sherd_ballot_is_zero(*known) && !sherd_ballot_equal(*known, version))
        fail_msg("seed %u: a write takes effect twice, or though it was dead", w.seed);
    w.newest = *known = version;
}

/* Whether it did what it was to do. */
static bool judge(void)
{
    bool writes = w.op.goal == SHERD_GOAL_SET || w.op.goal == SHERD_GOAL_UPDATE;
    enum sherd_outcome outcome = w.op.answered ? w.op.outcome : SHERD_UNCERTAIN;

    if (outcome == SHERD_LOST) fail_msg("seed %u: the key is called lost", w.seed);
    if (writes && outcome == SHERD_OK) it_stands(w.writes, w.op.version);
    if (writes && outcome != SHERD_OK && outcome != SHERD_UNCERTAIN) w.version_of[w.writes] = never;
    if (w.op.goal != SHERD_GOAL_GET) return outcome == SHERD_OK;
    if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND) return false;
    it_stands(w.op.found.checksum, w.op.version);
    return true;
}

static bool call(uint8_t goal)
{
    sherd_operation_clear(&w.op);
    sherd_finisher_lend(&w.op.finisher, w.promised, sherd_finisher_room_bytes(w.partition));
    w.op.goal = goal;
    w.op.tag = 1 << 16;
    w.op.key = (struct sherd_bytes){"k", 1};
    w.op.meta = (struct sherd_meta){.size = 1, .checksum = ++w.writes};
    if (happens(20)) w.op.meta.flags = SHERD_META_TOMBSTONE;
    w.op.deadline_us = w.env.now_us + PATIENCE_US;
    run_operation();
    return judge();
}

static uint8_t some_goal(void)
{
    if (happens(w.weather.writes)) return happens(80) ? SHERD_GOAL_SET : SHERD_GOAL_UPDATE;
    return happens(50) ? SHERD_GOAL_GET : SHERD_GOAL_FINISH;
}

static void storm(void)
{
    unsigned reach = 100u / sherd_partition_slots(w.partition);

    w.weather.prepares = one_of(reach, 35, 65);
    w.weather.aborts = one_of(0, 0, 30);
    w.weather.commits = one_of(0, 0, 50);
    w.weather.questions = one_of(100, 90, 75);
    w.weather.resets = one_of(0, 0, 50);
    w.weather.late = one_of(0, 1, 10);
    w.weather.writes = one_of(0, 10, 100);
    w.weather.deaths = one_of(0, 10, 100);
    for (unsigned i = 0; i < CALLS; i++)
        call(some_goal());
}

static void open_epoch(uint32_t voters)
{
    struct sherd_partition *p = w.partition;
    struct sherd_epoch *x = &p->open[p->open_count++];

    *x = (struct sherd_epoch){.epoch = ++p->epoch, .voters = voters};
    memcpy(x->incarnation, p->incarnation, sizeof(x->incarnation));
    p->voters = voters;
    p->learners = sherd_slots_below(sherd_partition_slots(p)) & ~voters;
}

/* Some of the last voters come back empty, as learners. A read quorum of the first epoch stays:
 * with fewer the keeper would give the partition up. */
static void lose_state(void)
{
    const struct sherd_partition *p = w.partition;
    uint8_t least = sherd_quorum_of(sherd_partition_slots(p), p->k, p->m).r;
    uint8_t voters = sherd_slots_count(p->voters), stay;

    if (voters == least) return;
    stay = (uint8_t)(least + below(voters - least));
    for (uint8_t slot = stay; slot < voters; slot++) {
        w.records[slot] = (struct sherd_record){0};
        w.partition->incarnation[slot]++;
    }
    open_epoch(sherd_slots_below(stay));
}

static void begin(unsigned seed, uint8_t k, uint8_t m)
{
    static _Alignas(struct sherd_map) char memory[sizeof(*w.map) + sizeof(*w.partition)];

    memset(memory, 0, sizeof(memory));
    memset(&w, 0, sizeof(w));
    w.random = w.seed = seed;
    w.map = (struct sherd_map *)(void *)memory;
    sherd_map_begin(w.map, k, m, 1);
    w.map->namespaces.list[0].min_shards = k;
    w.partition = &w.map->partitions[0];
    open_epoch(sherd_slots_below((uint8_t)(k + m)));
    w.env = (struct sherd_env){.map = w.map,
                               .clock = &w.clock,
                               .client = 1,
                               .wall_ms = WALL_MS,
                               .reachable = w.partition->voters,
                               .hedge_us = 1000};
    w.weather = calm;
}

static void come_to_rest(void)
{
    w.weather = calm;
    if (!call(SHERD_GOAL_GET)) fail_msg("seed %u: after the calm it cannot be read", w.seed);

    bool is_repaired = call(SHERD_GOAL_REPAIR);

    /* If it took whole copies to clear the records, the next repair recodes them. */
    if (w.op.outcome == SHERD_FULL && (w.op.found.flags & SHERD_META_WHOLE))
        is_repaired = call(SHERD_GOAL_REPAIR);
    if (!is_repaired) fail_msg("seed %u: after the calm a repair fails", w.seed);
    if (!call(SHERD_GOAL_SET)) fail_msg("seed %u: after the calm it cannot be written", w.seed);
}

static const struct code {
    const char *name;
    uint8_t k, m;
    unsigned cost; /* of a seed: so many times fewer are run */
} codes[] = {
    {"1+2",   1,  2,  1 },
    {"1+4",   1,  4,  2 },
    {"2+2",   2,  2,  2 },
    {"4+2",   4,  2,  2 },
    {"3+4",   3,  4,  2 },
    {"10+4",  10, 4,  10},
    {"20+12", 20, 12, 50},
};

static void run_seed(unsigned seed, uint8_t k, uint8_t m)
{
    begin(seed, k, m);
    if (happens(50)) assert_true(call(SHERD_GOAL_SET));
    for (unsigned i = 0; i < STORMS; i++) {
        if (happens(20)) lose_state();
        storm();
    }
    come_to_rest();
}

static void run_code(void **state)
{
    const struct code *code = *state;
    unsigned runs = (seeds + code->cost - 1) / code->cost;

    for (unsigned seed = first_seed; seed - first_seed < runs; seed++)
        run_seed(seed, code->k, code->m);
}

int main(int argc, char **argv)
{
    struct CMUnitTest tests[LEN(codes)];

    if (argc == 2) seeds = strcmp(argv[1], "--small") == 0 ? seeds / 10 : 0;
    if (argc == 3) first_seed = (unsigned)strtoul(argv[1], NULL, 10);
    if (argc == 3) seeds = (unsigned)strtoul(argv[2], NULL, 10);
    if (argc > 3 || seeds == 0) { /* no run at all would pass */
        print_error("usage: test_unit_crowding [--small | FIRST-SEED SEEDS]\n");
        return 2;
    }
    for (size_t i = 0; i < LEN(codes); i++)
        tests[i] = (struct CMUnitTest){.name = codes[i].name,
                                       .test_func = run_code,
                                       .initial_state = (void *)(uintptr_t)&codes[i]};
    return cmocka_run_group_tests_name("crowding", tests, NULL, NULL);
}
