#include "tests/unit/server/lease/suite.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "tests/support/random.h"
#include "tests/unit/server/lease/rig.h"

#define ENDPOINT "tcp://127.0.0.1:7599"

enum { TURNS = 10, LARGE_BYTES = 3 << 20 };

static enum sherd_lease_kind suite_kind;
static const struct sherd_conf *suite_conf;

static int setup(void **state) { return rig_setup(state, suite_kind, suite_conf); }

static void expect_deposed(struct sherd_lease *lease)
{
    for (enum sherd_lease_record record = 0; record < SHERD_RECORD_COUNT; record++) {
        rig_number(lease, record);
        assert_int_equal(rig_write_number(lease, record, 99), -ESTALE);
    }
    assert_int_equal(sherd_lease_renew(lease), -ESTALE);
    assert_int_equal(sherd_lease_announce(lease, ENDPOINT), -ESTALE);
    assert_string_not_equal(sherd_lease_error(lease), "");
}

static void test_one_holder_at_a_time(void **state)
{
    struct rig *rig = *state;
    uint64_t unused = 0;

    assert_int_equal(sherd_lease_kind_of(rig->first), suite_kind);
    assert_int_equal(rig_look(rig->second).term, 0);
    expect_deposed(rig->first);

    uint64_t term = rig_take(rig->first, 7);
    assert_int_equal(sherd_lease_acquire(rig->second, 8, &unused), -EBUSY);
    assert_int_equal(sherd_lease_announce(rig->first, ENDPOINT), 0);
    sherd_lease_release(rig->second);

    struct sherd_lease_view view = rig_look(rig->second);
    assert_int_equal(view.term, term);
    assert_int_equal(view.node, 7);
    assert_string_equal(view.endpoint, ENDPOINT);
    assert_false(view.has_map || view.has_moved || view.is_challenged);

    sherd_lease_release(rig->first);
    assert_int_equal(rig_look(rig->second).term, 0);
    assert_int_not_equal(rig_take(rig->second, 8), term);
    assert_string_equal(rig_look(rig->first).endpoint, "");
    expect_deposed(rig->first);

    sherd_lease_close(rig->second);
    rig->second = NULL;
    assert_int_equal(rig_look(rig->first).term, 0);
}

static void test_a_challenge_is_for_one_term(void **state)
{
    struct rig *rig = *state;
    uint64_t term = rig_take(rig->first, 1);

    assert_int_equal(sherd_lease_challenge(rig->second, term), 0);
    assert_true(rig_look(rig->first).is_challenged);
    assert_int_equal(sherd_lease_renew(rig->first), 0);
    sherd_lease_release(rig->first);
    rig_take(rig->first, 1);
    sherd_lease_challenge(rig->second, term);
    assert_false(rig_look(rig->first).is_challenged);
}

static void test_only_what_was_read_is_swapped(void **state)
{
    struct rig *rig = *state;

    rig_take(rig->first, 1);
    for (enum sherd_lease_record record = 0; record < SHERD_RECORD_COUNT; record++) {
        assert_int_equal(rig_write_number(rig->first, record, 1), 0);
        assert_int_equal(rig_write_number(rig->first, record, 10 + record), 0);
        assert_int_equal(sherd_lease_renew(rig->first), 0);
    }
    assert_true(rig_look(rig->second).has_map);
    sherd_lease_release(rig->first);
    rig_take(rig->second, 2);
    for (enum sherd_lease_record record = 0; record < SHERD_RECORD_COUNT; record++)
        assert_int_equal(rig_number(rig->second, record), 10 + record);
    assert_int_equal(rig_write_number(rig->second, SHERD_RECORD_MAP, 20), 0);
    sherd_lease_release(rig->second);
    rig_take(rig->first, 1);
    assert_int_equal(rig_write_number(rig->first, SHERD_RECORD_MAP, 11), -ESTALE);
    assert_int_equal(rig_number(rig->second, SHERD_RECORD_MAP), 20);
}

static void test_each_key_has_its_own_users(void **state)
{
    struct rig *rig = *state;

    sherd_lease_name_users(rig->first, "users.0123456789abcdef");
    rig_take(rig->first, 1);
    assert_int_equal(rig_write_number(rig->first, SHERD_RECORD_USERS, 5), 0);
    assert_int_equal(rig_number(rig->second, SHERD_RECORD_USERS), 0);
    sherd_lease_name_users(rig->second, "users.0123456789abcdef");
    assert_int_equal(rig_number(rig->second, SHERD_RECORD_USERS), 5);
}

static void test_sizes_and_live(void **state)
{
    static const struct {
        size_t size;
        uint64_t live;
    } cases[] = {
        {LARGE_BYTES, 1         },
        {LARGE_BYTES, 2         },
        {1,           2         },
        {1,           UINT32_MAX},
        {0,           0         }
    };
    struct rig *rig = *state;
    uint64_t *words = malloc(LARGE_BYTES), seed = 1;
    struct sherd_lease_value too_large = {
        .bytes = {words, SHERD_LEASE_RECORD_BYTES_MAX + 1}
    };

    for (size_t i = 0; i < LARGE_BYTES / sizeof(*words); i++)
        words[i] = random_next(&seed);
    rig_take(rig->first, 1);
    assert_int_equal(sherd_lease_swap(rig->first, SHERD_RECORD_MAP, too_large), -EFBIG);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        enum sherd_lease_record record = cases[i].live ? SHERD_RECORD_MAP : SHERD_RECORD_SERIALS;
        struct sherd_lease_value value = {
            .bytes = {words, cases[i].size},
              .live = cases[i].live
        };
        uint8_t *bytes = NULL;
        size_t size = 0;
        uint64_t live = 0;

        assert_int_equal(sherd_lease_renew(rig->first), 0);
        assert_int_equal(sherd_lease_swap(rig->first, record, value), 0);
        assert_int_equal(sherd_lease_renew(rig->first), 0);
        assert_int_equal(sherd_lease_read(rig->second, record, &bytes, &size, &live), 0);
        assert_int_equal(size, cases[i].size);
        assert_int_equal(live, cases[i].live);
        assert_int_equal(memcmp(bytes, words, size), 0);
        free(bytes);
    }
    free(words);
}

static void test_a_lease_lasts_while_it_is_renewed(void **state)
{
    struct rig *rig = *state;
    uint64_t term = rig_take(rig->first, 1), unused = 0;
    uint64_t until_us = sherd_clock_now_us() + SHERD_LEASE_TTL_MS * UINT64_C(1300);

    while (sherd_clock_now_us() < until_us) {
        assert_int_equal(sherd_lease_renew(rig->first), 0);
        assert_int_equal(sherd_lease_acquire(rig->second, 2, &unused), -EBUSY);
        usleep(SHERD_LEASE_RENEW_MS * 1000 / 2);
    }
    assert_int_equal(rig_look(rig->second).term, term);
}

/* Children */

/* It gives up in the end, so that a missing fence fails the test instead of hanging it. */
static int write_until_deposed(struct rig *rig, struct sherd_lease *lease)
{
    uint64_t term = 0, until_us = sherd_clock_now_us() + 2 * (uint64_t)RIG_PATIENCE_US;
    int rc = sherd_lease_acquire(lease, 3, &term);

    if (rc < 0) return rc;
    while (rc != -ESTALE && sherd_clock_now_us() < until_us) {
        rc = rig_write_number(lease, SHERD_RECORD_MAP, rig->shared->acknowledged + 1);
        if (rc == 0 && ++rig->shared->acknowledged % 8 == 0) sherd_lease_renew(lease);
    }
    return rc;
}

/* Interrupts a holder that does nothing but write, and takes over. Returns what it has written. */
static uint64_t take_over_from_writer(struct rig *rig, int signal)
{
    uint64_t until_us = sherd_clock_now_us() + RIG_PATIENCE_US;

    rig_spawn(rig, 0, write_until_deposed);
    while (rig->shared->acknowledged < 3) {
        assert_true(sherd_clock_now_us() < until_us);
        usleep(RIG_POLL_US);
    }
    assert_int_equal(kill(rig->children[0], signal), 0);
    rig_take(rig->first, 1);

    uint64_t number = rig_number(rig->first, SHERD_RECORD_MAP);
    assert_in_range(number, rig->shared->acknowledged, rig->shared->acknowledged + 1);
    return number;
}

static void test_a_killed_holder_loses_nothing(void **state)
{
    struct rig *rig = *state;
    uint64_t number = take_over_from_writer(rig, SIGKILL);

    assert_int_equal(rig_write_number(rig->first, SHERD_RECORD_MAP, number + 1), 0);
    assert_int_equal(rig_number(rig->second, SHERD_RECORD_MAP), number + 1);
}

static void test_a_paused_holder_changes_nothing(void **state)
{
    struct rig *rig = *state;
    uint64_t number = take_over_from_writer(rig, SIGSTOP);

    assert_int_equal(rig_end(rig, 0, SIGCONT), -ESTALE);
    assert_int_equal(rig_number(rig->second, SHERD_RECORD_MAP), number);
    assert_true(rig->shared->acknowledged <= number);
}

static int count_in_turns(struct rig *rig, struct sherd_lease *lease)
{
    uint64_t until_us = sherd_clock_now_us() + RIG_PATIENCE_US, term = 0, number = 0;
    int rc = 0;

    for (int done = 0; done < TURNS && rc == 0;) {
        if (sherd_clock_now_us() > until_us) return -ETIMEDOUT;
        if (sherd_lease_acquire(lease, 3, &term) < 0) {
            usleep(RIG_POLL_US);
            continue;
        }
        rc = rig_read_number(lease, SHERD_RECORD_MAP, &number);
        if (rc == 0) rc = rig_write_number(lease, SHERD_RECORD_MAP, number + 1);
        if (rc == 0) ++rig->shared->acknowledged;
        done += rc == 0;
        if (rc == -ESTALE) rc = 0;
        sherd_lease_release(lease);
    }
    return rc;
}

static void test_competitors_lose_no_update(void **state)
{
    struct rig *rig = *state;

    for (size_t i = 0; i < RIG_CHILDREN_MAX; i++)
        rig_spawn(rig, i, count_in_turns);
    for (size_t i = 0; i < RIG_CHILDREN_MAX; i++)
        assert_int_equal(rig_end(rig, i, 0), 0);
    assert_int_equal(rig_number(rig->first, SHERD_RECORD_MAP), RIG_CHILDREN_MAX * TURNS);
}

#define WITH_RIG(test) cmocka_unit_test_setup_teardown(test, setup, rig_teardown)

int lease_suite_run(enum sherd_lease_kind kind, const struct sherd_conf *conf)
{
    const struct CMUnitTest tests[] = {
        WITH_RIG(test_one_holder_at_a_time),
        WITH_RIG(test_a_challenge_is_for_one_term),
        WITH_RIG(test_only_what_was_read_is_swapped),
        WITH_RIG(test_each_key_has_its_own_users),
        WITH_RIG(test_sizes_and_live),
        WITH_RIG(test_a_lease_lasts_while_it_is_renewed),
        WITH_RIG(test_a_killed_holder_loses_nothing),
        WITH_RIG(test_a_paused_holder_changes_nothing),
        WITH_RIG(test_competitors_lose_no_update),
    };

    suite_kind = kind;
    suite_conf = conf;
    return cmocka_run_group_tests_name("lease", tests, NULL, NULL);
}
