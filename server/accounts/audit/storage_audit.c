#include "server/accounts/audit/storage_audit.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/engine/alarms.h"
#include "server/accounts/audit/challenge.h"
#include "server/accounts/audit/stock.h"

enum {
    TICK_US = 2000,         /* between two looks at work that is under way */
    KEY_US = 200,           /* the pause for each listed key: 5,000 keys a second */
    BYTES_PER_US = 16,      /* the same for fetched shards: 16 MB a second */
    REST_US = 10000000,     /* the least time between two passes */
    REST_FACTOR = 4,        /* after a long pass, the rest is so many times as long */
    HURRY_US = 1000000,     /* the rest while some node has not proved its whole claim */
    INTEREST_US = 60000000, /* a node stays under audit for so long after a question */
};

/* Data grow between two passes, and the bytes of a large partition are an estimate. */
static const double TOLERANCE = 1.125;

/* A node under audit. */
struct subject {
    uint64_t asked_us;
    /* The results of the last pass. */
    double confirmed_bytes;
    uint32_t produced; /* the share of its samples */
    /* The present pass. */
    bool is_in_pass;
    struct sherd_key_sample sample;
    unsigned passed, failed;
};

enum phase { RESTING, COUNTING, CHALLENGING };

struct sherd_storage_audit {
    struct sherd_engine *engine;
    struct sherd_alarm alarm;
    struct subject *subjects[SHERD_NODES_MAX];
    enum phase phase;
    bool is_busy; /* the count of a partition or the challenge is under way */
    bool should_hurry;
    uint64_t began_us, due_us; /* the last pass, and the next one unless it should hurry */
    uint16_t partition, node;
    struct sherd_stock stock;
    struct sherd_challenge challenge;
    unsigned next_key;
};

/* Each of the following steps returns the pause before the next one. */

static uint64_t rest(struct sherd_storage_audit *a, uint64_t now_us)
{
    if (!sherd_engine_map(a->engine) || (!a->should_hurry && now_us < a->due_us)) return HURRY_US;
    for (unsigned node = 0; node < SHERD_NODES_MAX; node++) {
        struct subject *s = a->subjects[node];

        if (!s) continue;
        s->is_in_pass = true;
        s->sample.bytes = 0;
        s->passed = s->failed = 0;
    }
    a->should_hurry = false;
    a->began_us = now_us;
    a->phase = COUNTING;
    a->partition = 0;
    return 0;
}

static uint32_t audited_slots(const struct sherd_storage_audit *a, const struct sherd_partition *p)
{
    uint32_t slots = 0;

    for (uint32_t voters = p->voters; voters != 0; voters &= voters - 1) {
        uint8_t slot = sherd_slots_first(voters);
        const struct subject *s = a->subjects[p->node[slot]];

        if (s && s->is_in_pass) slots |= sherd_slot(slot);
    }
    return slots;
}

static uint64_t begin_stock(struct sherd_storage_audit *a)
{
    const struct sherd_map *map = sherd_engine_map(a->engine);

    for (; a->partition < map->partition_count; a->partition++) {
        uint32_t slots = audited_slots(a, &map->partitions[a->partition]);

        if (slots == 0) continue;
        sherd_stock_begin(&a->stock, a->engine, a->partition++, slots);
        a->is_busy = true;
        return 0;
    }
    a->phase = CHALLENGING;
    a->node = 0;
    a->next_key = 0;
    return 0;
}

static uint64_t await_stock(struct sherd_storage_audit *a)
{
    struct sherd_stock *v = &a->stock;

    if (!sherd_stock_step(v)) return TICK_US;
    for (uint32_t slots = v->slots; slots != 0; slots &= slots - 1) {
        uint8_t slot = sherd_slots_first(slots);

        sherd_key_sample_merge(&a->subjects[v->nodes[slot]]->sample, &v->samples[slot], v->scale);
    }
    a->is_busy = false;
    return (uint64_t)v->keys * KEY_US;
}

/* If every challenge was void, the node keeps the share that it had. */
static void conclude(struct subject *s, uint16_t node)
{
    unsigned checked = s->passed + s->failed;
    uint32_t before = s->produced;

    s->is_in_pass = false;
    s->confirmed_bytes = s->sample.bytes;
    if (checked != 0) s->produced = s->passed * SHERD_AUDIT_WHOLE / checked;
    if (s->produced < before)
        log_warn("audit: node %u did not produce %u of %u sampled shards", node, s->failed,
                 checked);
}

static uint64_t begin_challenge(struct sherd_storage_audit *a, uint64_t now_us)
{
    for (; a->node < SHERD_NODES_MAX; a->node++, a->next_key = 0) {
        struct subject *s = a->subjects[a->node];

        if (!s || !s->is_in_pass) continue;
        if (s->sample.bytes > 0 && a->next_key < SHERD_SAMPLE_KEYS) {
            const struct sherd_drawn_key *key = &s->sample.keys[a->next_key++];

            sherd_challenge_begin(&a->challenge, a->engine, a->node,
                                  (struct sherd_bytes){key->data, key->size});
            a->is_busy = true;
            return TICK_US;
        }
        conclude(s, a->node);
    }
    a->phase = RESTING;
    a->due_us = now_us + MAX(REST_US, REST_FACTOR * (now_us - a->began_us));
    return HURRY_US;
}

static uint64_t await_challenge(struct sherd_storage_audit *a)
{
    enum sherd_challenge_result result = sherd_challenge_step(&a->challenge);
    struct subject *s = a->subjects[a->node];

    if (result == SHERD_CHALLENGE_WAIT) return TICK_US;
    s->passed += result == SHERD_CHALLENGE_PASSED;
    s->failed += result == SHERD_CHALLENGE_FAILED;
    a->is_busy = false;
    return a->challenge.bytes / BYTES_PER_US;
}

/* Drops the nodes about which nobody asks any more. Returns whether any is left. */
static bool keep_subjects(struct sherd_storage_audit *a, uint64_t now_us)
{
    bool has_any = false;

    for (unsigned node = 0; node < SHERD_NODES_MAX; node++) {
        if (a->subjects[node] && now_us > a->subjects[node]->asked_us + INTEREST_US) {
            free(a->subjects[node]);
            a->subjects[node] = NULL;
        }
        has_any |= a->subjects[node] != NULL;
    }
    return has_any;
}

static void on_alarm(void *context)
{
    struct sherd_storage_audit *a = context;
    uint64_t now_us = sherd_clock_now_us(), pause_us = 0;

    if (a->phase == RESTING && !keep_subjects(a, now_us)) return;
    while (pause_us == 0) {
        if (a->phase == RESTING)
            pause_us = rest(a, now_us);
        else if (a->phase == COUNTING)
            pause_us = a->is_busy ? await_stock(a) : begin_stock(a);
        else
            pause_us = a->is_busy ? await_challenge(a) : begin_challenge(a, now_us);
    }
    sherd_engine_set_alarm(a->engine, &a->alarm, now_us + pause_us);
}

int sherd_storage_audit_new(struct sherd_engine *engine, struct sherd_storage_audit **out)
{
    struct sherd_storage_audit *a = calloc(1, sizeof(*a));

    *out = a;
    if (!a) return -ENOMEM;
    a->engine = engine;
    a->alarm = (struct sherd_alarm){.ring = on_alarm, .context = a};
    return 0;
}

void sherd_storage_audit_free(struct sherd_storage_audit *a)
{
    if (!a) return;
    sherd_engine_cancel_alarm(a->engine, &a->alarm);
    sherd_stock_cancel(&a->stock);
    sherd_challenge_fini(&a->challenge);
    for (unsigned node = 0; node < SHERD_NODES_MAX; node++)
        free(a->subjects[node]);
    free(a);
}

uint32_t sherd_storage_audit_share(struct sherd_storage_audit *a, uint16_t node,
                                   uint64_t claimed_bytes)
{
    if (node >= SHERD_NODES_MAX) return 0;
    if (!a->subjects[node]) a->subjects[node] = calloc(1, sizeof(struct subject));

    struct subject *s = a->subjects[node];

    if (!s) return 0;
    s->asked_us = sherd_clock_now_us();
    if (!a->alarm.is_set) sherd_engine_set_alarm(a->engine, &a->alarm, 0);

    double limit = s->confirmed_bytes * TOLERANCE;
    uint32_t share = s->produced;

    if ((double)claimed_bytes > limit) share = (uint32_t)(share * limit / (double)claimed_bytes);
    if (claimed_bytes != 0 && share < SHERD_AUDIT_WHOLE) a->should_hurry = true;
    return share;
}
