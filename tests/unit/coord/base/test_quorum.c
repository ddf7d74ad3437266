/* The sizes of quorums, and what must follow from them for every code. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/base/limits.h"
#include "coord/base/quorum.h"

static void quorums_are_those_of_the_protocol(void **)
{
    /* clang-format off */
    static const struct {
        uint8_t k, m, n, q, r, f, lenient, losses;
        bool allows_lenient;
    } codes[] = {
        { 4, 2,  6,  4,  4,  5,  5, 1, true },
        { 4, 2,  5,  4,  4,  4,  5, 1, false},
        { 4, 2,  4,  4,  4,  4,  4, 0, false},
        { 8, 3, 11,  8,  8,  8, 10, 2, true },
        {10, 4, 14, 10, 10, 10, 12, 2, true },
        { 2, 1,  3,  2,  2,  3,  3, 1, false},
        { 2, 2,  4,  3,  2,  4,  3, 2, false},
        { 1, 2,  3,  3,  2,  3,  2, 2, false},
        { 1, 2,  2,  2,  1,  2,  2, 1, false},
        { 1, 4,  5,  5,  3,  5,  3, 4, false},
        { 1, 0,  1,  1,  1,  1,  1, 0, false},
    };
    /* clang-format on */

    for (auto c = codes; c < codes + sizeof(codes) / sizeof(*codes); c++) {
        struct sherd_quorum got = sherd_quorum_of(c->n, c->k, c->m);

        assert_int_equal(got.q, c->q);
        assert_int_equal(got.r, c->r);
        assert_int_equal(got.f, c->f);
        assert_int_equal(got.lenient, c->lenient);
        assert_int_equal(sherd_quorum_losses(got), c->losses);
        assert_int_equal(sherd_quorum_allows_lenient(got), c->allows_lenient);
    }
}

static void check_quorum(uint8_t n, uint8_t k, uint8_t m)
{
    struct sherd_quorum x = sherd_quorum_of(n, k, m);

    assert_true(k <= x.r && x.r <= n && k <= x.q && x.q <= x.f && x.f <= n);
    assert_true(2 * x.q > n);                          /* writes meet */
    assert_true(x.r + x.q > n && x.r + x.lenient > n); /* reads meet writes */
    assert_true(2 * x.lenient - n >= k);
    assert_true(x.f == n || x.f + x.q - n > m); /* writes still meet after m losses */
    for (uint8_t members = x.q; members <= n; members++) {
        uint8_t shards = sherd_quorum_k_for(members, k, m);

        assert_in_range(shards, 1, k);
        assert_true(members - m >= shards || (members == n && shards == 1));
        assert_int_equal(shards == k, k == 1 || members == k + m);
    }
}

static void quorums_meet_and_writes_survive_m_losses(void **)
{
    for (uint8_t k = 1; k <= SHERD_SLOTS_MAX; k++)
        for (uint8_t m = 0; k + m <= SHERD_SLOTS_MAX; m++)
            for (uint8_t n = k; n <= k + m; n++)
                check_quorum(n, k, m);
}

static void only_the_reserve_spends_a_much_denser_code_on_full_voters(void **)
{
    struct sherd_quorum quorum = sherd_quorum_of(6, 4, 2);

    for (uint8_t full = 0; full <= 3; full++) {
        assert_int_equal(sherd_quorum_spares_full(quorum, sherd_slots_below(full), false),
                         full <= 1);
        assert_int_equal(sherd_quorum_spares_full(quorum, sherd_slots_below(full), true),
                         full <= 2);
    }
    assert_false(sherd_quorum_spares_full(sherd_quorum_of(3, 1, 2), 1, true));
}

static void a_lease_is_needed_where_a_minority_could_read_but_not_write(void **)
{
    assert_true(sherd_quorum_needs_lease(sherd_quorum_of(3, 1, 2), 5));
    assert_false(sherd_quorum_needs_lease(sherd_quorum_of(3, 1, 2), 4));
    assert_false(sherd_quorum_needs_lease(sherd_quorum_of(6, 4, 2), 64));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(quorums_are_those_of_the_protocol),
        cmocka_unit_test(quorums_meet_and_writes_survive_m_losses),
        cmocka_unit_test(only_the_reserve_spends_a_much_denser_code_on_full_voters),
        cmocka_unit_test(a_lease_is_needed_where_a_minority_could_read_but_not_write),
    };

    return cmocka_run_group_tests_name("quorum", tests, nullptr, nullptr);
}
