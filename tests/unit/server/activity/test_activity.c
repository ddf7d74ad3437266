/* The clients' reports: their decoder (coord/wire/usage.h), their sums
 * (server/service/usage/activity.h) and the hot keys (server/service/usage/hot_keys.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "server/service/usage/activity.h"

#define LEN(array) (sizeof(array) / sizeof((array)[0]))

static uint8_t body[SHERD_USAGE_BYTES_MAX];

static struct sherd_bytes encode(const struct sherd_usage *usage, uint16_t ns)
{
    return (struct sherd_bytes){body, sherd_usage_encode(usage, ns, body)};
}

static struct sherd_bytes one_get(uint16_t ns)
{
    struct sherd_usage usage = {.key_uses = 1, .samples = {{3, "key"}}};

    sherd_tally_count(&usage.tallies[SHERD_USAGE_GET], SHERD_OK, 40);
    return encode(&usage, ns);
}

static int decode(struct sherd_bytes report)
{
    struct sherd_usage usage;
    uint16_t ns = 0;

    return sherd_usage_decode(report, &usage, &ns);
}

static void a_bucket_includes_its_bound(void **state)
{
    struct sherd_tally t = {0};

    (void)state;
    for (unsigned i = 0; i < SHERD_LATENCY_BOUNDS; i++) {
        sherd_tally_count(&t, SHERD_OK, sherd_latency_bounds_us[i]);
        sherd_tally_count(&t, SHERD_OK, sherd_latency_bounds_us[i] + 1);
    }
    for (unsigned i = 0; i < SHERD_LATENCY_BUCKETS; i++)
        assert_int_equal(t.buckets[i], i == 0 || i == SHERD_LATENCY_BOUNDS ? 1 : 2);
}

static void the_largest_report_comes_back_whole(void **state)
{
    static struct sherd_usage usage = {.key_uses = 1000}, decoded;
    uint16_t ns = 0;

    (void)state;
    for (struct sherd_tally *t = usage.tallies; t < usage.tallies + SHERD_USAGE_KINDS; t++) {
        for (enum sherd_outcome o = SHERD_OK; o < SHERD_OUTCOME_COUNT; o++)
            sherd_tally_count(t, o, UINT32_MAX);
        for (unsigned i = 0; i < SHERD_LATENCY_BOUNDS; i++)
            sherd_tally_count(t, SHERD_OK, sherd_latency_bounds_us[i]);
    }
    for (unsigned i = 0; i < SHERD_USAGE_SAMPLES_MAX; i++) {
        usage.samples[i].size = SHERD_USAGE_KEY_BYTES_MAX;
        memset(usage.samples[i].bytes, (int)i + 1, SHERD_USAGE_KEY_BYTES_MAX);
    }
    assert_int_equal(sherd_usage_decode(encode(&usage, 513), &decoded, &ns), 0);
    assert_int_equal(ns, 513);
    assert_memory_equal(&decoded, &usage, sizeof(usage));
}

static void a_malformed_report_is_refused(void **state)
{
    static const struct {
        const char *name;
        size_t at;
        uint8_t byte;
    } cases[] = {
        {"an unknown kind",            5,  0x80},
        {"an unknown outcome",         17, 0x80},
        {"a count of zero",            18, 0   },
        {"sums that differ",           18, 2   },
        {"an unknown bucket",          29, 0x80},
        {"a sample too many",          38, 0   },
        {"a sample too few",           38, 2   },
        {"an empty key",               46, 0   },
        {"a key of the library's own", 47, 0   },
    };
    struct sherd_usage huge = {.tallies = {{.outcomes = {UINT64_MAX}, .buckets = {UINT64_MAX}}}};
    size_t size = one_get(0).size;

    (void)state;
    for (size_t length = 0; length <= size + 1; length++)
        assert_int_equal(decode((struct sherd_bytes){body, length}), length == size ? 0 : -EBADMSG);
    for (size_t i = 0; i < LEN(cases); i++) {
        struct sherd_bytes report = one_get(0);

        body[cases[i].at] = cases[i].byte;
        if (decode(report) != -EBADMSG) fail_msg("%s was accepted", cases[i].name);
    }
    assert_int_equal(decode(encode(&huge, 0)), -EBADMSG);
}

static void sums_do_not_wrap_around(void **state)
{
    struct sherd_tally sum = {.latency_us_sum = 5}, more = {.latency_us_sum = UINT64_MAX};

    (void)state;
    sherd_tally_add(&sum, &more);
    assert_int_equal(sum.latency_us_sum, INT64_MAX);
}

static uint64_t gets_of(const struct sherd_activity *a, const struct sherd_namespace *ns)
{
    const struct sherd_namespace_activity *found = sherd_activity_of(a, ns, &sherd_all_rights);

    return found ? sherd_tally_total(&found->tallies[SHERD_USAGE_GET]) : 0;
}

static void the_counts_of_a_dropped_namespace_go(void **state)
{
    static struct sherd_namespaces all = {
        .count = 2, .list = {{.id = 0, .k = 1}, {.id = 7, .k = 1}}
    };
    static struct sherd_activity a = {.namespaces = &all};

    (void)state;
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(sherd_activity_add(&a, one_get(7), &sherd_all_rights, 0), 0);
    assert_int_equal(gets_of(&a, &all.list[0]), 0);
    assert_int_equal(gets_of(&a, &all.list[1]), 2);
    all.list[1].k = 0;
    assert_int_equal(gets_of(&a, &all.list[1]), 0);
    all.list[1] = (struct sherd_namespace){.id = 8, .k = 1};
    assert_int_equal(sherd_activity_add(&a, one_get(7), &sherd_all_rights, 0), 0);
    assert_int_equal(gets_of(&a, &all.list[1]), 0);
    assert_int_equal(sherd_activity_add(&a, one_get(8), &sherd_all_rights, 0), 0);
    assert_int_equal(gets_of(&a, &all.list[1]), 1);
}

static void name_sample(struct sherd_sampled_key *sample, const char *prefix, unsigned number)
{
    sample->size =
        (uint8_t)snprintf((char *)sample->bytes, sizeof(sample->bytes), "%s%u", prefix, number);
}

/* Each sample stands for 1000 uses a second. Most are of keys that never come again. */
static void hot_keys_stand_out_and_fade(void **state)
{
    static struct sherd_hot_keys h;
    struct sherd_usage usage = {.key_uses = 32000};
    struct sherd_hot_key top[SHERD_HOT_KEYS_SHOWN];
    uint64_t now_ms = 0;
    unsigned cold = 0;

    (void)state;
    for (; now_ms < 60000; now_ms += 1000) {
        for (unsigned i = 0; i < SHERD_USAGE_SAMPLES_MAX; i++)
            name_sample(&usage.samples[i], i < 5 ? "hot" : "cold", i < 5 ? i > 0 : cold++);
        sherd_hot_keys_add(&h, &usage, now_ms);
    }
    assert_in_range(sherd_hot_keys_top(&h, now_ms - 500, top), 2, SHERD_HOT_KEYS_SHOWN);
    assert_memory_equal(top[0].key.data, "hot1", 4);
    assert_in_range((uint64_t)top[0].per_second, 3800, 4200);
    assert_memory_equal(top[1].key.data, "hot0", 4);
    assert_in_range((uint64_t)top[1].per_second, 950, 1050);
    assert_true(top[2].per_second < 1);
    assert_int_equal(sherd_hot_keys_top(&h, now_ms + 60000, top), 0);
}

static void only_the_hottest_keys_are_shown_in_order(void **state)
{
    static struct sherd_hot_keys h;
    struct sherd_usage usage = {0};
    struct sherd_hot_key top[SHERD_HOT_KEYS_SHOWN];

    (void)state;
    for (unsigned i = 0; i < 31; i++) {
        usage.key_uses = 1 + i * 7 % 31;
        for (unsigned j = 0; j < usage.key_uses; j++)
            name_sample(&usage.samples[j], "key", i);
        sherd_hot_keys_add(&h, &usage, 0);
    }
    assert_int_equal(sherd_hot_keys_top(&h, 0, top), SHERD_HOT_KEYS_SHOWN);
    for (unsigned i = 0; i < SHERD_HOT_KEYS_SHOWN; i++)
        assert_in_range((uint64_t)(top[i].per_second * 500), (31 - i) * 100 - 1, (31 - i) * 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bucket_includes_its_bound),
        cmocka_unit_test(the_largest_report_comes_back_whole),
        cmocka_unit_test(a_malformed_report_is_refused),
        cmocka_unit_test(sums_do_not_wrap_around),
        cmocka_unit_test(the_counts_of_a_dropped_namespace_go),
        cmocka_unit_test(hot_keys_stand_out_and_fade),
        cmocka_unit_test(only_the_hottest_keys_are_shown_in_order),
    };

    return cmocka_run_group_tests_name("activity", tests, NULL, NULL);
}
