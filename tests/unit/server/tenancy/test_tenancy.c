/* test_tenancy.c - who may use the ledger's namespace, and change those of tenants. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/wire/account.h"
#include "server/access/tenancy.h"

#define LEDGER .name = SHERD_LEDGER_NAMESPACE

enum { CREATE = SHERD_NAMESPACE_CREATE, SET = SHERD_NAMESPACE_SET, DROP = SHERD_NAMESPACE_DROP };
enum {
    TAKEN = SHERD_REASON_NONE,
    DENIED = SHERD_REASON_DENIED,
    IN_USE = SHERD_REASON_EXISTS,
    BAD = SHERD_REASON_BAD,
};

static const struct sherd_namespaces with_ledger = {
    .count = 4,
    .list[0] = {.name = "default", .id = 0, .first = 0, .partitions = 1, .k = 1},
    .list[1] = {.name = "paid", .id = 1, .first = 1, .partitions = 1, .k = 1, .tenant = 7},
    .list[2] = {.name = "raft", .id = 2, .first = 2, .k = 1, .strategy = SHERD_STRATEGY_RAFT},
    .list[3] = {LEDGER, .id = 3, .first = 3, .partitions = 1, .k = 1},
};

static const struct sherd_rights admin = {.role = SHERD_ROLE_ADMIN};

static void expect(const struct sherd_namespaces *all, struct sherd_namespace_change change,
                   int for_admin, int for_node)
{
    assert_int_equal(sherd_tenancy_check(&admin, all, &change), for_admin);
    assert_int_equal(sherd_tenancy_check(&sherd_all_rights, all, &change), for_node);
}

#define EXPECT(all, what, which, for_admin, for_node, ...)                                        \
    expect(                                                                                       \
        all,                                                                                      \
        (struct sherd_namespace_change){.action = (what), .rules = (which), .ns = {__VA_ARGS__}}, \
        for_admin, for_node)

static void only_a_server_says_who_pays(void **state)
{
    const struct sherd_namespaces *all = &with_ledger;

    (void)state;
    EXPECT(all, SET, SHERD_RULE_TENANT, DENIED, TAKEN, .name = "default", .tenant = 7);
    EXPECT(all, SET, SHERD_RULE_TENANT, DENIED, TAKEN, .name = "paid");
    EXPECT(all, SET, SHERD_RULE_TENANT, DENIED, BAD, .name = "raft", .tenant = 7);
    EXPECT(all, SET, SHERD_RULE_TENANT, DENIED, IN_USE, LEDGER, .tenant = 7);
    EXPECT(all, SET, SHERD_RULE_TTL, TAKEN, TAKEN, .name = "paid", .ttl_ms = 1);
    EXPECT(all, CREATE, SHERD_RULES_ALL, TAKEN, TAKEN, .name = "new");
    EXPECT(all, CREATE, 0, DENIED, TAKEN, .name = "new", .tenant = 7);
    EXPECT(all, DROP, 0, TAKEN, TAKEN, .name = "raft");
    EXPECT(all, DROP, 0, IN_USE, IN_USE, .name = "paid");
}

static void no_rule_can_cost_the_ledger_a_block(void **state)
{
    static const struct sherd_namespaces none;
    const struct sherd_namespaces *all = &with_ledger;

    (void)state;
    EXPECT(all, DROP, 0, IN_USE, IN_USE, LEDGER);
    EXPECT(all, SET, SHERD_RULE_TTL, IN_USE, IN_USE, LEDGER, .ttl_ms = 1);
    EXPECT(all, SET, SHERD_RULE_QUOTA, IN_USE, IN_USE, LEDGER, .quota_bytes = 1);
    EXPECT(all, SET, SHERD_RULE_VALUE_MAX, IN_USE, IN_USE, LEDGER, .value_bytes_max = 1);
    EXPECT(all, SET, SHERD_RULE_ORIGIN, IN_USE, IN_USE, LEDGER, .origin = "file:///x");
    EXPECT(all, SET, SHERD_RULE_SEARCH, IN_USE, IN_USE, LEDGER, .search = 1);
    EXPECT(all, SET, SHERD_RULE_POOL, TAKEN, TAKEN, LEDGER, .pool = 1);
    EXPECT(&none, CREATE, SHERD_RULES_ALL, IN_USE, TAKEN, LEDGER);
    EXPECT(&none, CREATE, SHERD_RULES_ALL, IN_USE, IN_USE, LEDGER, .kind = SHERD_CACHE);
}

#define PERMITS(rights, ...)                                                           \
    (sherd_rights_check(rights, &with_ledger, &(struct sherd_request){__VA_ARGS__}) == \
     SHERD_PERMITTED)

static void expect_ledger_access(const struct sherd_user *user, bool may)
{
    const struct sherd_bytes key = {"\0\2\3\0\0\4block", 11}, prefix = {key.data, 4};
    const struct sherd_bytes plain = {"\0\2\3\0key", 7};
    struct sherd_rights rights;

    sherd_rights_init(&rights, user, &with_ledger);
    assert_int_equal(PERMITS(&rights, .kind = SHERD_READ, .key = key), may);
    assert_int_equal(PERMITS(&rights, .kind = SHERD_PREPARE, .key = key), may);
    assert_int_equal(PERMITS(&rights, .kind = SHERD_PREPARE, .key = plain), may);
    assert_int_equal(PERMITS(&rights, .kind = SHERD_LIST_ORDERED, .key = prefix), may);
    assert_int_equal(PERMITS(&rights, .kind = SHERD_LIST, .partition = 3), may);
    assert_int_equal(
        PERMITS(&rights, .kind = SHERD_LIST, .what = SHERD_LIST_CHANGES, .body = prefix), may);
    assert_int_equal(sherd_rights_may_see(&rights, key), may);
    assert_int_equal(sherd_user_may(user, SHERD_ROLE_READER, SHERD_LEDGER_NAMESPACE), may);
    assert_int_equal(sherd_rights_has_namespace(&rights, 0), user->ns_count == 0);
}

static void the_ledger_is_closed_below_admin(void **state)
{
    const struct sherd_user limited = {
        .role = SHERD_ROLE_WRITER, .ns_count = 1, .ns = {SHERD_LEDGER_NAMESPACE}};

    (void)state;
    for (enum sherd_role role = SHERD_ROLE_READER; role <= SHERD_ROLE_NODE; role++)
        expect_ledger_access(&(struct sherd_user){.role = role}, role >= SHERD_ROLE_ADMIN);
    expect_ledger_access(&limited, false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_server_says_who_pays),
        cmocka_unit_test(no_rule_can_cost_the_ledger_a_block),
        cmocka_unit_test(the_ledger_is_closed_below_admin),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
