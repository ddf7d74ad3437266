/* How the readings of two nodes become transfers. A MiB-hour costs 1000, a read 2 and a write 10.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "coord/ledger/sodium.h"
#include "server/accounts/audit/storage_audit.h"
#include "server/accounts/charges.h"

enum { PAYER = 1, OWNER = 2, PAID_NS = 1, NODES = 2 };

#define MIB_HOUR ((sherd_wide)SHERD_MIB_HOUR_BYTE_MS)

struct world {
    struct sherd_books books;
    struct sherd_draft draft;
    struct sherd_node_use nodes[NODES];
    struct sherd_namespaces namespaces;
    struct sherd_ledger_keys keys;
    uint8_t buffer[SHERD_BLOCK_BYTES_MAX];
};

static const struct sherd_ledger_prices prices = {.mib_hour = 1000, .read = 2, .write = 10};

static void add(struct world *w, struct sherd_ledger_entry entry)
{
    assert_int_equal(sherd_draft_add(&w->draft, &entry), SHERD_LEDGER_SOUND);
}

static void renew(struct world *w, uint16_t tenant, struct sherd_ledger_prices new_prices)
{
    add(w, (struct sherd_ledger_entry){
               .kind = SHERD_ENTRY_CONTRACT, .contract = {tenant, new_prices}
    });
}

static void turn(struct world *w, bool is_on)
{
    add(w, (struct sherd_ledger_entry){
               .kind = SHERD_ENTRY_TERMS, .terms = {is_on, prices}
    });
}

/* PAYER has the namespace PAID_NS, and OWNER contributes node 1. */
static int set_up(void **state)
{
    struct world *w = *state = calloc(1, sizeof(*w));

    assert_non_null(w);
    w->draft = (struct sherd_draft){.books = &w->books,
                                    .crypto = sherd_ledger_sodium(),
                                    .keys = &w->keys,
                                    .buffer = w->buffer,
                                    .capacity = sizeof(w->buffer)};
    w->namespaces = (struct sherd_namespaces){.next_id = 2, .count = 2};
    for (uint16_t i = 0; i < 2; i++) {
        w->namespaces.list[i] = (struct sherd_namespace){.id = i, .k = 1};
        w->nodes[i].latest = (struct sherd_meter_result){.start = 7, .count = 2};
        w->nodes[i].latest.readings[PAID_NS].ns = PAID_NS;
    }
    sherd_draft_begin(&w->draft, 1, 1);
    turn(w, true);
    add(w, (struct sherd_ledger_entry){
               .kind = SHERD_ENTRY_TENANT, .tenant = {PAYER, "payer"}
    });
    add(w, (struct sherd_ledger_entry){
               .kind = SHERD_ENTRY_TENANT, .tenant = {OWNER, "owner"}
    });
    renew(w, PAYER, prices);
    renew(w, OWNER, prices);
    add(w, (struct sherd_ledger_entry){
               .kind = SHERD_ENTRY_NAMESPACE, .ns = {PAID_NS, PAYER}
    });
    add(w, (struct sherd_ledger_entry){
               .kind = SHERD_ENTRY_OWNER, .owner = {1, OWNER}
    });
    return 0;
}

static int tear_down(void **state)
{
    free(*state);
    return 0;
}

static struct sherd_meter_reading *meter(struct world *w, uint16_t node)
{
    return &w->nodes[node].latest.readings[PAID_NS];
}

/* Returns how many entries that made. */
static uint32_t enter(struct world *w, enum sherd_charges_scope scope)
{
    const struct sherd_cluster_use use = {w->nodes, NODES, &w->namespaces};

    sherd_draft_begin(&w->draft, 1, 1);
    sherd_charges_enter(&w->draft, &use, scope);
    assert_true(sherd_books_are_balanced(&w->books));
    return w->draft.entry_count;
}

static void expect_payer(struct world *w, int64_t balance, int64_t escrow, int64_t refunded)
{
    enter(w, SHERD_CHARGES_PRICED);
    assert_int_equal(w->books.tenants[PAYER].balance, balance);
    assert_int_equal(w->books.tenants[PAYER].escrow, escrow);
    assert_int_equal(w->books.tenants[PAYER].totals[SHERD_LEDGER_REFUND], refunded);
}

static void hold_for_an_hour(struct world *w)
{
    meter(w, 0)->bytes = 1 << 20;
    meter(w, 0)->future = MIB_HOUR;
    expect_payer(w, -1000, 1000, 0);
}

static void parts_of_operations_add_up_and_count_once(void **state)
{
    struct world *w = *state;

    meter(w, 0)->writes = SHERD_METER_PARTS / 2;
    meter(w, 0)->reads = UINT64_C(3) * SHERD_METER_PARTS;
    expect_payer(w, -6, 0, 0);
    meter(w, 1)->writes = SHERD_METER_PARTS / 2;
    expect_payer(w, -16, 0, 0);
    assert_int_equal(enter(w, SHERD_CHARGES_ALL), 0);
    assert_int_equal(w->books.tenants[PAYER].use.writes, 1);
}

static void a_restart_keeps_the_use_before_it(void **state)
{
    struct world *w = *state;

    meter(w, 0)->writes = UINT64_C(2) * SHERD_METER_PARTS;
    expect_payer(w, -20, 0, 0);
    meter(w, 0)->writes = UINT64_C(5) * SHERD_METER_PARTS;
    w->nodes[0].retired = w->nodes[0].latest;
    w->nodes[0].latest.start++;
    meter(w, 0)->writes = SHERD_METER_PARTS;
    expect_payer(w, -60, 0, 0);
}

static void time_alone_never_touches_the_balance(void **state)
{
    struct world *w = *state;

    hold_for_an_hour(w);
    for (unsigned step = 1; step <= 7; step++) {
        meter(w, 0)->held_ttl = MIB_HOUR * step / 7;
        meter(w, 0)->future = MIB_HOUR - meter(w, 0)->held_ttl;
        assert_int_equal(enter(w, SHERD_CHARGES_ACTIVITY), 0);
        expect_payer(w, -1000, 1000 - 1000 * step / 7, 0);
    }
    assert_int_equal(w->books.operator_balance, 1000);
}

static void an_early_delete_is_refunded_in_proportion(void **state)
{
    struct world *w = *state;

    hold_for_an_hour(w);
    *meter(w, 0) = (struct sherd_meter_reading){.ns = PAID_NS, .held_ttl = MIB_HOUR / 4};
    expect_payer(w, -250, 0, 750);
}

static void a_large_value_that_expires_is_not_refunded(void **state)
{
    struct world *w = *state;

    hold_for_an_hour(w);
    *meter(w, 0) = (struct sherd_meter_reading){.ns = PAID_NS, .held = MIB_HOUR};
    expect_payer(w, -1000, 0, 0);
}

static void a_node_that_is_gone_is_refunded_but_not_one_that_counts(void **state)
{
    struct world *w = *state;

    hold_for_an_hour(w);
    w->nodes[0].latest.start++;
    *meter(w, 0) = (struct sherd_meter_reading){.ns = PAID_NS, .is_counting = true};
    expect_payer(w, -1000, 1000, 0);
    w->nodes[0].latest.start = 0;
    w->nodes[0].is_gone = true;
    expect_payer(w, 0, 0, 1000);
}

static void a_dropped_namespace_is_refunded(void **state)
{
    struct world *w = *state;

    hold_for_an_hour(w);
    w->namespaces.list[PAID_NS].k = 0;
    expect_payer(w, 0, 0, 1000);
    assert_int_equal(w->books.namespace_count, 0);
}

static void the_escrow_follows_a_renewal(void **state)
{
    struct world *w = *state;

    hold_for_an_hour(w);
    renew(w, PAYER, (struct sherd_ledger_prices){.mib_hour = 400});
    expect_payer(w, -400, 400, 600);
}

static void time_while_accounting_is_off_is_free(void **state)
{
    struct world *w = *state;

    hold_for_an_hour(w);
    turn(w, false);
    expect_payer(w, 0, 0, 1000);
    meter(w, 0)->held_ttl = meter(w, 0)->future = MIB_HOUR / 2;
    enter(w, SHERD_CHARGES_ALL);
    turn(w, true);
    expect_payer(w, -500, 500, 1000);
}

static void an_owner_earns_what_the_audit_confirms(void **state)
{
    struct world *w = *state;

    renew(w, PAYER, (struct sherd_ledger_prices){.mib_hour = 200});
    w->nodes[1].share = SHERD_AUDIT_WHOLE / 2;
    meter(w, 0)->held = meter(w, 1)->held = MIB_HOUR;
    w->nodes[1].latest.readings[0].held = MIB_HOUR; /* the operator's, at the cluster's price */
    expect_payer(w, -400, 0, 0);
    assert_int_equal(sherd_charges_available(&w->books.tenants[OWNER]), 100 + 500);
    assert_int_equal(w->books.operator_balance, 400 - 600);
}

static void a_charge_that_overflows_stops_at_the_limit(void **state)
{
    struct world *w = *state;

    renew(w, PAYER, (struct sherd_ledger_prices){.read = SHERD_CREDITS_MAX});
    for (unsigned round = 0; round < 2; round++) {
        meter(w, 0)->reads += UINT64_C(5000) * SHERD_METER_PARTS;
        expect_payer(w, -SHERD_CREDITS_MAX, 0, 0);
    }
    assert_int_equal(w->books.tenants[PAYER].use.reads, 10000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(parts_of_operations_add_up_and_count_once),
        TEST(a_restart_keeps_the_use_before_it),
        TEST(time_alone_never_touches_the_balance),
        TEST(an_early_delete_is_refunded_in_proportion),
        TEST(a_large_value_that_expires_is_not_refunded),
        TEST(a_node_that_is_gone_is_refunded_but_not_one_that_counts),
        TEST(a_dropped_namespace_is_refunded),
        TEST(the_escrow_follows_a_renewal),
        TEST(time_while_accounting_is_off_is_free),
        TEST(an_owner_earns_what_the_audit_confirms),
        TEST(a_charge_that_overflows_stops_at_the_limit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
