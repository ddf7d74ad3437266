/* What a client makes of answers that are well-formed, and that no honest node gives, or that were
 * damaged on their way (support/fake_cluster.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "coord/base/bytes.h"
#include "coord/wire/wire.h"
#include "tests/support/client_fixture.h"

enum { DEADLINE_US = 20 * 1000 * 1000 };

/* Its shards would be taken for those of the other code. */
static void a_write_does_not_go_on_under_another_code(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(1 << 20);
    const struct sherd_bytes value = {bytes, 1 << 20};
    enum sherd_outcome outcome;

    greet_all(f);
    f->cluster->k = 2;
    f->cluster->m = 4;
    f->cluster->version = 2;
    outcome = set(f, "key", value);
    if (outcome == SHERD_OK) /* it had the new map from the beginning */
        check_value(f, "key", value);
    else
        assert_int_equal(outcome, SHERD_NO_NAMESPACE);
    free(bytes);
}

static void damaged_shards_are_passed_over_and_reported(void **state)
{
    struct fixture *f = *state;
    uint8_t *bytes = noise(5000);
    const struct sherd_bytes value = {bytes, 5000};
    const atomic_int *checks = f->cluster->checks;
    uint64_t end_us = sherd_clock_now_us() + DEADLINE_US;

    assert_int_equal(set(f, "k", value), SHERD_OK);
    f->cluster->modes[0] = f->cluster->modes[3] = FAKE_BROKEN;
    while (checks[0] + checks[3] == 0 && sherd_clock_now_us() < end_us)
        check_value(f, "k", value);
    assert_true(stats_of(f)->corrupt_shards > 0);
    assert_true(checks[0] + checks[3] > 0);
    assert_int_equal(checks[1] + checks[2] + checks[4] + checks[5], 0);
    free(bytes);
}

static void only_the_node_of_a_wrong_shard_is_told(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_EXPLAIN, .key = TEXT("k")};
    const atomic_int *suspicions = f->cluster->suspicions;
    uint64_t end_us = sherd_clock_now_us() + DEADLINE_US;
    unsigned wrong;

    assert_int_equal(set(f, "k", TEXT("some value")), SHERD_OK);
    run(f, &op);
    wrong = op.slots[1].node;
    f->cluster->modes[wrong] = FAKE_WRONG;
    while (suspicions[wrong] == 0 && sherd_clock_now_us() < end_us)
        check_value(f, "k", TEXT("some value"));
    for (unsigned node = 0; node < f->cluster->n; node++)
        assert_int_equal(suspicions[node] > 0, node == wrong);
}

/* Its nodes have it whole: a Finish is of no use, and a marker of its loss would destroy it. */
static void a_value_that_always_comes_damaged_is_not_lost(void **state)
{
    struct fixture *f = *state;
    uint64_t end_us = sherd_clock_now_us() + DEADLINE_US;

    greet_all(f);
    assert_int_equal(set(f, "k", TEXT("some value")), SHERD_OK);
    set_modes(f, FAKE_BROKEN);
    while (stats_of(f)->corrupt_shards <= 4U * f->cluster->n) { /* some rounds of reads */
        struct sherd_op op = {.kind = SHERD_OP_GET, .key = TEXT("k"), .timeout_ms = 300};
        assert_true(sherd_clock_now_us() < end_us);
        run(f, &op);
        assert_true(op.outcome == SHERD_TIMEOUT || op.outcome == SHERD_NO_QUORUM);
    }
    set_modes(f, FAKE_GOOD);
    check_value(f, "k", TEXT("some value"));
    assert_int_equal(f->cluster->promises, 0);
}

/* The caller may be deleting what it is handed. */
static void a_scan_keeps_to_its_prefix(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(set(f, "precious", TEXT("value")), SHERD_OK);
    f->cluster->modes[3] = FAKE_UNFILTERED;
    scan_for_nothing(f, "old", SHERD_OK);
}

static void a_map_that_cannot_be_is_not_asked_for(void **state)
{
    struct fixture *f = *state;
    unsigned before;

    assert_int_equal(set(f, "key", TEXT("value")), SHERD_OK);
    before = f->cluster->maps_shown;
    f->cluster->modes[3] = FAKE_BOASTING;
    for (unsigned i = 0; i < 50; i++)
        assert_int_equal(set(f, "key", TEXT("value")), SHERD_OK);
    assert_in_range(f->cluster->maps_shown, before, before + f->cluster->n); /* of greetings */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(a_write_does_not_go_on_under_another_code),
        ON_CLUSTER(damaged_shards_are_passed_over_and_reported),
        ON_CLUSTER(only_the_node_of_a_wrong_shard_is_told),
        ON_CLUSTER(a_value_that_always_comes_damaged_is_not_lost),
        ON_CLUSTER(a_scan_keeps_to_its_prefix),
        ON_CLUSTER(a_map_that_cannot_be_is_not_asked_for),
    };

    return cmocka_run_group_tests_name("hostile", tests, NULL, NULL);
}
