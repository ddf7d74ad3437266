/* test_evict.c - which keys the policies let go first, and how they do on a load. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "server/cache/evict.h"
#include "tests/support/random.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { KEYS = 100000 };

/* ---- a cache of so many keys, whose heat is here ---- */

static struct cache {
    struct sherd_evict queues;
    struct sherd_frequency frequency;
    uint8_t heat[KEYS]; /* enum sherd_heat */
    bool held[KEYS];
    size_t count, room;
} c;

static void begin(enum sherd_evict_policy policy, size_t room)
{
    sherd_evict_fini(&c.queues);
    sherd_frequency_fini(&c.frequency);
    memset(&c, 0, sizeof(c));
    if (policy == SHERD_EVICT_LFU) sherd_frequency_fit(&c.frequency, room);
    c.queues.policy = policy;
    c.room = room;
}

static uint64_t hash_of(unsigned key) { return (key + 1) * UINT64_C(0x9e3779b97f4a7c15); }

static unsigned key_of(uint64_t hash)
{
    return (unsigned)(hash * UINT64_C(0xf1de83e19937733d)) - 1; /* the inverse, modulo 2^64 */
}

/* Lets one go; returns which. */
static unsigned evict(void)
{
    uint64_t hash;

    sherd_evict_sample(&c.queues, &c.frequency);
    while (sherd_evict_peek(&c.queues, &hash)) {
        unsigned key = key_of(hash);
        enum sherd_heat heat = c.held[key] ? (enum sherd_heat)c.heat[key] : SHERD_HEAT_NONE;
        enum sherd_heat then = sherd_evict_judge(&c.queues, heat);

        c.heat[key] = (uint8_t)then;
        if (heat == SHERD_HEAT_NONE || then != SHERD_HEAT_NONE) continue;
        c.held[key] = false;
        c.count--;
        return key;
    }
    return KEYS;
}

static void spare(void)
{
    uint64_t hash;

    assert_true(sherd_evict_peek(&c.queues, &hash));
    sherd_evict_spare(&c.queues);
}

/* Whether it was there; if not, it is now. */
static bool use(unsigned key)
{
    sherd_frequency_note(&c.frequency, hash_of(key));
    if (c.held[key]) {
        if (c.heat[key] < SHERD_HEAT_HOT) c.heat[key]++;
        return true;
    }
    if (c.count == c.room) assert_int_not_equal(evict(), KEYS);
    assert_true(sherd_evict_add(&c.queues, hash_of(key)));
    c.heat[key] = SHERD_HEAT_COLD;
    c.held[key] = true;
    c.count++;
    return false;
}

/* ---- which goes ---- */

/* Letters are keys: each is used; '+' spares the next to go; '-' lets it go, which must be the next
 * letter of `gone`. */
static const struct row {
    const char *name;
    enum sherd_evict_policy policy;
    const char *uses, *gone;
} rows[] = {
    {"s3fifo: in their order",                SHERD_EVICT_S3FIFO, "abcd--",        "ab" },
    {"s3fifo: read twice, it stays",          SHERD_EVICT_S3FIFO, "abcaa--",       "bc" },
    {"s3fifo: read once, it goes",            SHERD_EVICT_S3FIFO, "abca-",         "a"  },
    {"s3fifo: one that is spared comes last", SHERD_EVICT_S3FIFO, "abc+---",       "bca"},
    {"lru: one that is spared comes last",    SHERD_EVICT_LRU,    "abc+---",       "bca"},
    {"sieve: ... too",                        SHERD_EVICT_SIEVE,  "abc+---",       "bca"},
    {"lru: in their order",                   SHERD_EVICT_LRU,    "abcd--",        "ab" },
    {"lru: read once, it has another round",  SHERD_EVICT_LRU,    "abca--",        "bc" },
    {"sieve: in their order",                 SHERD_EVICT_SIEVE,  "abcd--",        "ab" },
    {"sieve: read once, it stays in place",   SHERD_EVICT_SIEVE,  "abca---",       "bca"},
    {"sieve: the hand goes on where it was",  SHERD_EVICT_SIEVE,  "abcda-e--",     "bcd"},
    {"fifo: reads do not matter",             SHERD_EVICT_FIFO,   "abcaaa---",     "abc"},
    {"lfu: the rarest goes first",            SHERD_EVICT_LFU,    "abcaaacc---",   "bca"},
    {"lfu: recency does not matter",          SHERD_EVICT_LFU,    "aaaaabbbbcc--", "cb" },
    {"lfu: it remembers a key that went",     SHERD_EVICT_LFU,    "aaa-abb-",      "ab" },
};

static void run_row(void **state)
{
    const struct row *row = *state;
    char gone[16] = "";

    begin(row->policy, KEYS);
    for (const char *u = row->uses; *u; u++) {
        if (*u == '+')
            spare();
        else if (*u != '-')
            use((unsigned)(*u - 'a'));
        else
            gone[strlen(gone)] = (char)('a' + evict());
    }
    assert_string_equal(gone, row->gone);
}

/* As of keys that are deleted and set again and again. */
static void a_round_of_tidying_leaves_most_keys_once(void **state)
{
    enum { FEW = 1000, TIMES = 5 };
    uint64_t hash;

    (void)state;
    for (int policy = SHERD_EVICT_S3FIFO; policy <= SHERD_EVICT_FIFO; policy++) {
        begin((enum sherd_evict_policy)policy, KEYS);
        for (unsigned i = 0; i < TIMES * FEW; i++) {
            c.held[i % FEW] = false;
            use(i % FEW);
        }
        for (unsigned i = 0; i <= TIMES * FEW && sherd_evict_peek(&c.queues, &hash); i++)
            sherd_evict_tidy(&c.queues);
        assert_in_range(sherd_evict_count(&c.queues), FEW, 3 * FEW / 2);
        for (unsigned i = 0; i < FEW; i++)
            assert_int_not_equal(evict(), KEYS);
    }
}

static void a_copy_goes_in_the_order_of_the_first(void **state)
{
    struct sherd_evict copy = {.policy = SHERD_EVICT_LRU};
    uint64_t hash;

    (void)state;
    begin(SHERD_EVICT_S3FIFO, KEYS);
    for (unsigned key = 0; key < 5; key++)
        use(key);
    assert_true(sherd_evict_copy(&copy, &c.queues));
    assert_int_equal(sherd_evict_count(&copy), 5);
    for (unsigned key = 0; key < 5; key++) {
        assert_true(sherd_evict_peek(&copy, &hash));
        assert_int_equal(key_of(hash), key);
        assert_int_equal(sherd_evict_judge(&copy, SHERD_HEAT_COLD), SHERD_HEAT_NONE);
    }
    sherd_evict_fini(&copy);
}

/* ---- how they do ---- */

/* Keys by a power law, and now and then a scan over keys that never come again. */
static double hit_ratio(enum sherd_evict_policy policy)
{
    enum { USES = 400000, ROOM = 2000, SCAN = 500 };
    uint64_t random = 7;
    unsigned hits = 0, once = KEYS / 2;

    begin(policy, ROOM);
    for (unsigned i = 0; i < USES; i++) {
        double u = (double)(random_next(&random) >> 11) / (double)(UINT64_C(1) << 53);
        unsigned key = (unsigned)(1 / (u * u + 1.0 / (KEYS / 2 - 1))) % (KEYS / 2);
        hits += use(key);
        if (i % 20000 == 0)
            for (unsigned s = 0; s < SCAN; s++)
                use(once++ % (KEYS / 2) + KEYS / 2);
    }
    assert_int_equal(c.count, ROOM);
    assert_in_range(sherd_evict_count(&c.queues), ROOM, 2 * ROOM);
    return (double)hits / USES;
}

static void the_better_ones_are_better(void **state)
{
    double s3fifo = hit_ratio(SHERD_EVICT_S3FIFO), lru = hit_ratio(SHERD_EVICT_LRU);
    double sieve = hit_ratio(SHERD_EVICT_SIEVE), lfu = hit_ratio(SHERD_EVICT_LFU);
    double fifo = hit_ratio(SHERD_EVICT_FIFO);

    (void)state;
    printf("hits of 100: s3fifo %.2f, lru %.2f, sieve %.2f, lfu %.2f, fifo %.2f\n", 100 * s3fifo,
           100 * lru, 100 * sieve, 100 * lfu, 100 * fifo);
    assert_true(lfu > lru && lru > fifo);
    assert_true(lru > 0.5);
    assert_true(s3fifo >= lru);
    assert_true(sieve >= lru - 0.01);
    sherd_evict_fini(&c.queues);
}

static void queues_shrink_as_their_keys_go(void **state)
{
    static const enum sherd_evict_policy policies[] = {SHERD_EVICT_S3FIFO, SHERD_EVICT_LRU,
                                                       SHERD_EVICT_SIEVE, SHERD_EVICT_FIFO};
    const struct sherd_evict *e = &c.queues;

    (void)state;
    for (size_t i = 0; i < LEN(policies); i++) {
        begin(policies[i], KEYS);
        for (unsigned key = 0; key < KEYS; key++)
            use(key);
        for (unsigned key = 0; key < KEYS; key++)
            assert_int_equal(evict(), key);
        assert_true(e->fresh.capacity + e->kept.capacity + e->ghost_count < KEYS / 10);
    }
    sherd_evict_fini(&c.queues);
}

int main(void)
{
    struct CMUnitTest tests[LEN(rows) + 4] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){.name = rows[i].name,
                                       .test_func = run_row,
                                       .initial_state = (void *)(uintptr_t)&rows[i]};
    tests[LEN(rows)] = (struct CMUnitTest)cmocka_unit_test(a_copy_goes_in_the_order_of_the_first);
    tests[LEN(rows) + 1] = (struct CMUnitTest)cmocka_unit_test(the_better_ones_are_better);
    tests[LEN(rows) + 2] =
        (struct CMUnitTest)cmocka_unit_test(a_round_of_tidying_leaves_most_keys_once);
    tests[LEN(rows) + 3] = (struct CMUnitTest)cmocka_unit_test(queues_shrink_as_their_keys_go);
    return cmocka_run_group_tests_name("evict", tests, NULL, NULL);
}
