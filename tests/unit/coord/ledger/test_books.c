/* Prices, the encoding of entries, and the rules of the books. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/coord/ledger/sample.h"

#define LEN(array) (sizeof(array) / sizeof((array)[0]))

static void small_charges_add_up_to_one_large_one(void **state)
{
    uint64_t carry = 0, whole_carry = 0;
    int64_t sum = 0, credits;
    sherd_wide quantity = 0;

    (void)state;
    for (uint64_t i = 1; i <= 10000; i++) {
        assert_true(sherd_price_charge(7, (sherd_wide)i * 1000003, SHERD_MIB_HOUR_BYTE_MS, &carry,
                                       &credits));
        sum += credits;
        quantity += (sherd_wide)i * 1000003;
    }
    assert_true(sherd_price_charge(7, quantity, SHERD_MIB_HOUR_BYTE_MS, &whole_carry, &credits));
    assert_int_equal(credits, 92);
    assert_int_equal(sum, credits);
    assert_int_equal(carry, whole_carry);
}

static void quotes_round_up_and_never_wrap(void **state)
{
    static const struct {
        uint64_t mib_hour, write;
        uint64_t bytes, ttl_ms;
        int64_t total; /* -1: refused */
    } cases[] = {
        {100,               2,          3 << 19,           3600000,                  152                }, /* 1 MiB in 4+2, for an hour */
        {100,               2,          1,                 1,                        3                  },
        {100,               2,          1 << 20,           0,                        2                  },
        {1,                 0,          UINT64_C(1) << 40, UINT64_C(3600000) * 8760, INT64_C(8760) << 20},
        {SHERD_CREDITS_MAX, 0,          1 << 20,           3600000,                  SHERD_CREDITS_MAX  },
        {SHERD_CREDITS_MAX, 1,          1 << 20,           3600000,                  -1                 },
        {2,                 0,          UINT64_MAX,        UINT64_MAX,               -1                 },
        {0,                 UINT64_MAX, 1,                 1,                        -1                 },
    };

    (void)state;
    for (size_t i = 0; i < LEN(cases); i++) {
        struct sherd_ledger_prices prices = {cases[i].mib_hour, 0, cases[i].write};
        struct sherd_ledger_quote quote = {.total = -1};

        assert_int_equal(sherd_price_quote(&prices, cases[i].bytes, cases[i].ttl_ms, &quote),
                         cases[i].total >= 0);
        assert_int_equal(quote.total, cases[i].total);
    }
}

static void the_largest_entries_fit_their_limit(void **state)
{
    (void)state;
    for (size_t kind = 1; kind < SHERD_ENTRY_KINDS_END; kind++) {
        uint8_t out[2 * SHERD_LEDGER_ENTRY_BYTES_MAX];
        struct sherd_ledger_entry entry;

        memset(&entry, 0xff, sizeof(entry));
        entry.kind = (uint8_t)kind;
        assert_in_range(sherd_ledger_entry_put(out, &entry) - out, 2, SHERD_LEDGER_ENTRY_BYTES_MAX);
    }
}

static void an_entry_has_one_encoding(void **state)
{
    static const struct {
        const char *bytes; /* the kinds are TERMS 1, USER 6 and DROP 8 */
        size_t size;
        bool is_valid;
    } cases[] = {
        {"\x08\xff\xff\x03",     4, true },
        {"\x08\xff\xff\x04",     4, false}, /* beyond 16 bits */
        {"\x08\x81\x00",         3, false}, /* not the shortest form */
        {"\x08\x81",             2, false},
        {"\x01\x02\x00\x00\x00", 5, false},
        {"\x06\x01\x01z",        4, true },
        {"\x06\x01\x01\n",       4, false},
        {"\x06\x01\x02z\x00",    5, false},
        {"\x00",                 1, false},
        {"\x7f",                 1, false},
    };

    (void)state;
    for (size_t i = 0; i < LEN(cases); i++) {
        struct sherd_bytes_reader in =
            sherd_bytes_read((struct sherd_bytes){cases[i].bytes, cases[i].size});
        struct sherd_ledger_entry entry;

        assert_int_equal(sherd_ledger_entry_take(&in, &entry), cases[i].is_valid);
    }
}

static void transfers_move_what_they_say(void **state)
{
    struct sample *s = sample_new(1);
    const struct sherd_books_tenant *acme = &s->books.tenants[ACME],
                                    *beta = &s->books.tenants[BETA];
    const int64_t acme_totals[SHERD_LEDGER_REASONS] = {1000, 7, 20, 40, 300, 200, 0, 0};
    const int64_t beta_totals[SHERD_LEDGER_REASONS] = {0, 0, 0, 0, 0, 0, 45, 30};

    (void)state;
    assert_int_equal(s->books.world, -1000);
    assert_int_equal(s->books.operator_balance, 22);
    assert_int_equal(acme->balance, 873);
    assert_int_equal(acme->escrow, 60);
    assert_int_equal(beta->balance, 30);
    assert_int_equal(beta->earnings, 15);
    assert_memory_equal(acme->totals, acme_totals, sizeof(acme_totals));
    assert_memory_equal(beta->totals, beta_totals, sizeof(beta_totals));
    assert_true(sherd_books_are_balanced(&s->books));
    s->books.operator_balance++;
    assert_false(sherd_books_are_balanced(&s->books));
    free(s);
}

static void the_books_know_who_has_what(void **state)
{
    struct sample *s = sample_new(1);
    const struct sherd_ledger_entry leave = {
        .kind = SHERD_ENTRY_USER, .user = {0, "alice"}
    };

    (void)state;
    assert_int_equal(sherd_books_find_tenant(&s->books, "beta"), BETA);
    assert_int_equal(sherd_books_find_tenant(&s->books, "bet"), 0);
    assert_int_equal(sherd_books_tenant_of_namespace(&s->books, 5), ACME);
    assert_int_equal(sherd_books_tenant_of_namespace(&s->books, 6), 0);
    assert_int_equal(s->books.nodes[2].owner, BETA);
    assert_int_equal(sherd_books_reading(&s->books, 2, 5)->counters.writes, 10);
    assert_null(sherd_books_reading(&s->books, 2, 6));
    assert_int_equal(s->books.tenants[ACME].use.reads, 7);
    assert_int_equal(s->books.tenants[ACME].carries[2], 3);
    assert_int_equal(sherd_books_tenant_of_user(&s->books, "alice"), ACME);
    assert_int_equal(sherd_books_enter(&s->books, &leave), SHERD_LEDGER_SOUND);
    assert_int_equal(sherd_books_tenant_of_user(&s->books, "alice"), 0);
    free(s);
}

static void an_old_contract_points_to_its_renewal(void **state)
{
    struct sample *s = sample_new(1);
    const struct sherd_books_contract *contracts = s->books.tenants[ACME].contracts;
    const struct sherd_ledger_entry renewal = {.kind = SHERD_ENTRY_CONTRACT,
                                               .contract.tenant = ACME};

    (void)state;
    assert_int_equal(contracts[0].prices.mib_hour, 90);
    assert_int_equal(contracts[0].replaced_by, 0);
    assert_int_equal(contracts[1].replaced_by, contracts[0].number);
    assert_int_equal(contracts[1].end_ms, contracts[0].start_ms);
    for (int i = 0; i < 38; i++)
        assert_int_equal(sherd_books_enter(&s->books, &renewal), SHERD_LEDGER_SOUND);
    assert_int_equal(contracts[0].number, 40);
    assert_int_equal(s->books.tenants[ACME].contract_count, SHERD_BOOKS_CONTRACTS);
    free(s);
}

#define ROW(fault, ...) {SHERD_LEDGER_##fault, __VA_ARGS__}
#define ENTRY(name, member, ...)                              \
    {                                                         \
        .kind = SHERD_ENTRY_##name, .member = { __VA_ARGS__ } \
    }

static const struct {
    enum sherd_ledger_fault fault;
    struct sherd_ledger_entry entry;
} refusals[] = {
    ROW(UNCOVERED, SAMPLE_TRANSFER(REFUND, 61, ESCROW, ACME, BALANCE, ACME)),
    ROW(UNCOVERED, SAMPLE_TRANSFER(SETTLE, 16, EARNINGS, BETA, BALANCE, BETA)),
    ROW(INVALID, SAMPLE_TRANSFER(REFUND, 1, ESCROW, ACME, BALANCE, BETA)),
    ROW(INVALID, SAMPLE_TRANSFER(PAY_IN, 1, BALANCE, ACME, BALANCE, BETA)),
    ROW(INVALID, SAMPLE_TRANSFER(PAY_IN, -1, WORLD, 0, BALANCE, ACME)),
    ROW(INVALID, SAMPLE_TRANSFER(REASONS, 1, WORLD, 0, BALANCE, ACME)),
    ROW(NO_TENANT, SAMPLE_TRANSFER(PAY_IN, 1, WORLD, 0, BALANCE, 3)),
    ROW(NO_TENANT, SAMPLE_TRANSFER(PAY_IN, 1, WORLD, 0, BALANCE, 0)),
    ROW(OVERFLOW, SAMPLE_TRANSFER(PAY_IN, SHERD_CREDITS_MAX - 999, WORLD, 0, BALANCE, BETA)),
    ROW(OVERFLOW, SAMPLE_TRANSFER(READS, INT64_MAX, BALANCE, ACME, OPERATOR, 0)),
    ROW(OVERFLOW, ENTRY(TERMS, terms, .prices.read = UINT64_MAX)),
    ROW(OVERFLOW, ENTRY(USE, use, ACME, .use.reads = UINT64_MAX)),
    ROW(TAKEN, ENTRY(TENANT, tenant, 3, "acme")),
    ROW(TAKEN, ENTRY(USER, user, BETA, "alice")),
    ROW(TAKEN, ENTRY(COMMAND, command, UINT64_MAX, "")),
    ROW(INVALID, ENTRY(TENANT, tenant, 4, "gap")),
    ROW(INVALID, ENTRY(TENANT, tenant, 3, "a\tb")),
    ROW(INVALID, ENTRY(OWNER, owner, SHERD_NODES_MAX, ACME)),
    ROW(INVALID, ENTRY(READING, reading, 2, 5, 9, .counters.reads = 7)),
    ROW(NO_TENANT, ENTRY(NAMESPACE, ns, 9, 3)),
    ROW(UNAUTHORISED, ENTRY(SIGNER, signer, .node = 1)),
    ROW(INVALID, ENTRY(KINDS_END, drop, 0)),
    ROW(SOUND, SAMPLE_TRANSFER(READS, 0, BALANCE, ACME, OPERATOR, 0)),
};

static void a_refused_entry_changes_nothing(void **state)
{
    struct sample *s = sample_new(1);
    struct sherd_books *before = sample_empty_books();

    (void)state;
    sample_begin(s, &s->node);
    memcpy(before, &s->books, sizeof(*before));
    for (size_t i = 0; i < LEN(refusals); i++)
        if (sherd_draft_add(&s->draft, &refusals[i].entry) != refusals[i].fault)
            fail_msg("case %zu", i);
    assert_memory_equal(before, &s->books, sizeof(*before));
    assert_int_equal(s->draft.entries_size, 0);
    free(before);
    free(s);
}

static void a_balance_may_be_overdrawn_and_a_meter_may_restart(void **state)
{
    struct sample *s = sample_new(1);
    const struct sherd_ledger_entry debt = SAMPLE_TRANSFER(READS, 900, BALANCE, ACME, OPERATOR, 0);
    const struct sherd_ledger_entry restart = {
        .kind = SHERD_ENTRY_READING, .reading = {2, 5, .start = 10}
    };

    (void)state;
    assert_int_equal(sherd_books_enter(&s->books, &debt), SHERD_LEDGER_SOUND);
    assert_int_equal(s->books.tenants[ACME].balance, -27);
    assert_int_equal(sherd_books_enter(&s->books, &restart), SHERD_LEDGER_SOUND);
    assert_int_equal(sherd_books_reading(&s->books, 2, 5)->start, 10);
    free(s);
}

/* The nth entry that takes a place in the table of its kind. */
static struct sherd_ledger_entry filler(uint8_t kind, uint16_t n)
{
    struct sherd_ledger_entry entry = {.kind = kind};

    if (kind == SHERD_ENTRY_READING) {
        entry.reading.ns = n;
    } else if (kind == SHERD_ENTRY_NAMESPACE) {
        entry.ns = (struct sherd_ledger_assignment){n, ACME};
    } else {
        entry.tenant.tenant = kind == SHERD_ENTRY_TENANT ? n : ACME;
        snprintf(entry.tenant.name, sizeof(entry.tenant.name), "name-%u", n);
    }
    return entry;
}

static void full_tables_refuse_more(void **state)
{
    static const struct {
        uint8_t kind;
        uint16_t max;
    } tables[] = {
        {SHERD_ENTRY_TENANT,    SHERD_LEDGER_TENANTS_MAX},
        {SHERD_ENTRY_USER,      SHERD_BOOKS_USERS_MAX   },
        {SHERD_ENTRY_NAMESPACE, SHERD_NAMESPACES_MAX    },
        {SHERD_ENTRY_READING,   SHERD_NAMESPACES_MAX    },
    };
    struct sherd_books *books = sample_empty_books();

    (void)state;
    for (size_t i = 0; i < LEN(tables); i++) {
        for (uint16_t n = 1; n <= tables[i].max + 1; n++) {
            struct sherd_ledger_entry entry = filler(tables[i].kind, n);

            assert_int_equal(sherd_books_enter(books, &entry),
                             n <= tables[i].max ? SHERD_LEDGER_SOUND : SHERD_LEDGER_TOO_MANY);
        }
    }
    free(books);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(small_charges_add_up_to_one_large_one),
        cmocka_unit_test(quotes_round_up_and_never_wrap),
        cmocka_unit_test(the_largest_entries_fit_their_limit),
        cmocka_unit_test(an_entry_has_one_encoding),
        cmocka_unit_test(transfers_move_what_they_say),
        cmocka_unit_test(the_books_know_who_has_what),
        cmocka_unit_test(an_old_contract_points_to_its_renewal),
        cmocka_unit_test(a_refused_entry_changes_nothing),
        cmocka_unit_test(a_balance_may_be_overdrawn_and_a_meter_may_restart),
        cmocka_unit_test(full_tables_refuse_more),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
