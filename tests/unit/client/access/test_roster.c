/* User records, and how rosters of them are encoded and merged. */
#include <errno.h>
#include <setjmp.h>
#include <sherd/ecc.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "client/access/roster.h"
#include "coord/base/bytes.h"

enum { FORMAT_AT = 4, FIRST_RECORD_AT = 12, CHECKSUM_BYTES = 4 };

struct encoding {
    uint8_t bytes[1024];
    size_t size;
};

static struct encoding encode(const struct sherd_user *users, size_t count)
{
    struct encoding out = {0};
    void *bytes = NULL;

    assert_int_equal(sherd_roster_encode(users, count, &bytes, &out.size), 0);
    assert_true(out.size <= sizeof(out.bytes));
    memcpy(out.bytes, bytes, out.size);
    free(bytes);
    return out;
}

static void fix_checksum(struct encoding *e)
{
    size_t size = e->size - CHECKSUM_BYTES;

    sherd_bytes_put_u32(e->bytes + size, sherd_crc32c(e->bytes, size));
}

static int merge(struct sherd_roster *roster, const struct encoding *e)
{
    return sherd_roster_merge(roster, (struct sherd_bytes){e->bytes, e->size});
}

static const struct sherd_user alice = {
    .name = "alice",
    .role = SHERD_ROLE_WRITER,
    .ns_count = 2,
    .ns = {"images", "default"},
    .prefix = "a:",
    .password_hash = {7},
    .changed_ms = 0x0102,
};

static void test_faults(void **state)
{
    /* clang-format off */
    static const struct sherd_user invalid[] = {
        {.name = ""},
        {.name = "Alice"},
        {.name = "a/b"},
        {.name = "a", .role = SHERD_ROLE_NODE + 1},
        {.name = "a", .role = SHERD_ROLE_ADMIN, .ns_count = 1, .ns = {"images"}},
        {.name = "a", .role = SHERD_ROLE_GATEWAY, .prefix = "p"},
        {.name = "a", .role = SHERD_ROLE_READER, .prefix = "p", .public_key = {1}},
        {.name = "a", .role = SHERD_ROLE_READER, .ns_count = 1, .ns = {"-x"}},
        {.name = "a", .role = SHERD_ROLE_READER, .ns_count = SHERD_USER_NS_MAX + 1},
    };
    /* clang-format on */
    struct sherd_user endless = alice;

    (void)state;
    assert_null(sherd_user_fault(&alice));
    for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++)
        assert_non_null(sherd_user_fault(&invalid[i]));
    memset(endless.name, 'a', sizeof(endless.name));
    assert_non_null(sherd_user_fault(&endless));
}

static void test_rights(void **state)
{
    static const struct sherd_user admin = {.name = "admin", .role = SHERD_ROLE_ADMIN};
    static const struct sherd_user revoked = {.name = "gone"};

    (void)state;
    assert_true(sherd_user_may(&alice, SHERD_ROLE_READER, "images"));
    assert_true(sherd_user_may(&alice, SHERD_ROLE_WRITER, NULL));
    assert_false(sherd_user_may(&alice, SHERD_ROLE_READER, "image"));
    assert_false(sherd_user_may(&alice, SHERD_ROLE_ADMIN, "images"));
    assert_true(sherd_user_may(&admin, SHERD_ROLE_WRITER, "images"));
    assert_false(sherd_user_may(&admin, SHERD_ROLE_NODE, "images"));
    assert_false(sherd_user_may(&revoked, SHERD_ROLE_NONE, "images"));
}

/* Stored hashes and rosters must stay readable, so their bytes are spelled out. */
static void test_stored_bytes(void **state)
{
    static const char head[] = "shus\1\0\0\0\1\0\0\0\x62\0\5alice\2\1\0\0\0\0\0\0\2";
    static const char tail[] = "\2a:\2\6images\7default";
    struct encoding e = encode(&alice, 1);
    uint8_t hash[SHERD_PASSWORD_HASH_SIZE];

    (void)state;
    assert_int_equal(e.size, sizeof(head) - 1 + 64 + sizeof(tail) - 1 + CHECKSUM_BYTES);
    assert_memory_equal(e.bytes, head, sizeof(head) - 1);
    assert_int_equal(e.bytes[sizeof(head) - 1 + SHERD_CURVE_KEY_SIZE], 7);
    assert_memory_equal(e.bytes + sizeof(head) - 1 + 64, tail, sizeof(tail) - 1);
    sherd_password_hash((struct sherd_bytes){"abc", 3}, hash);
    assert_memory_equal(hash, "\xba\x78\x16\xbf\x8f\x01\xcf\xea", 8);
}

static void test_damage_changes_nothing(void **state)
{
    const struct encoding good = encode(&alice, 1);
    const struct sherd_user twice[] = {alice, alice};
    struct sherd_roster roster = {0};
    struct encoding e;

    (void)state;
    for (size_t i = 0; i < good.size; i++) {
        e = good;
        e.bytes[i] ^= 1;
        assert_int_equal(merge(&roster, &e), -EBADMSG);
        e = good;
        e.size = i;
        assert_int_equal(merge(&roster, &e), -EBADMSG);
    }
    e = encode(twice, 2);
    assert_int_equal(merge(&roster, &e), -EBADMSG);
    e = good;
    e.bytes[FORMAT_AT]++;
    fix_checksum(&e);
    assert_int_equal(merge(&roster, &e), -EPROTONOSUPPORT);
    assert_int_equal(roster.count, 0);
}

static void test_later_fields_are_skipped(void **state)
{
    struct encoding e = encode(&alice, 1);
    struct sherd_roster roster = {0};

    (void)state;
    e.bytes[e.size - CHECKSUM_BYTES] = 0; /* an empty S3 secret precedes them */
    e.bytes[FIRST_RECORD_AT] += 9;
    e.size += 9;
    fix_checksum(&e);
    assert_int_equal(merge(&roster, &e), 1);
    assert_int_equal(sherd_roster_compare(sherd_roster_find(&roster, "alice"), &alice), 0);
    sherd_roster_fini(&roster);
}

static void test_s3_secret(void **state)
{
    static const char tail[] = "\7default\50"
                               "0123456789abcdefghijABCDEFGHIJ0123456789";
    char key[SHERD_S3_ACCESS_KEY_SIZE], other[SHERD_S3_ACCESS_KEY_SIZE];
    struct sherd_roster roster = {0};
    struct sherd_user user = alice;

    (void)state;
    assert_false(sherd_user_access_key(&user, key));
    memcpy(user.s3_secret, tail + sizeof(tail) - SHERD_S3_SECRET_SIZE, SHERD_S3_SECRET_SIZE);
    assert_true(sherd_roster_compare(&user, &alice) > 0 && sherd_roster_compare(&alice, &user) < 0);

    struct encoding e = encode(&user, 1);
    assert_memory_equal(e.bytes + e.size - CHECKSUM_BYTES - strlen(tail), tail, strlen(tail));
    assert_int_equal(merge(&roster, &e), 1);
    assert_true(sherd_user_access_key(roster.users, key));
    assert_string_equal(key, "SHVB2HIT3K7QMCKK23MR"); /* clients keep it, so it must never change */
    sherd_roster_fini(&roster);

    user.s3_secret[0] = '1';
    assert_true(sherd_user_access_key(&user, other));
    assert_string_not_equal(key, other);
    user.role = SHERD_ROLE_NONE;
    assert_false(sherd_user_access_key(&user, other));
    user.s3_secret[5] = '\0';
    assert_non_null(sherd_user_fault(&user));
}

static void test_order_does_not_matter(void **state)
{
    /* clang-format off */
    static const struct {
        struct sherd_user winner, loser;
    } rows[] = {
        {{"a", SHERD_ROLE_NONE, .changed_ms = 256}, {"a", SHERD_ROLE_ADMIN, .changed_ms = 255}},
        {{"a", SHERD_ROLE_ADMIN, .changed_ms = 6}, {"a", SHERD_ROLE_NONE, .changed_ms = 5}},
        {{"a", SHERD_ROLE_NONE, .public_key = {9}}, {"a", SHERD_ROLE_READER, .public_key = {1}}},
        {{"a", SHERD_ROLE_READER, .public_key = {1}}, {"a", SHERD_ROLE_READER, .public_key = {2}}},
    };
    /* clang-format on */

    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct sherd_roster roster = {0};

        assert_int_equal(sherd_roster_put(&roster, &rows[i].loser), 1);
        assert_int_equal(sherd_roster_put(&roster, &rows[i].winner), 1);
        assert_int_equal(sherd_roster_put(&roster, &rows[i].loser), 0);
        assert_int_equal(sherd_roster_put(&roster, &rows[i].winner), 0);
        assert_int_equal(roster.count, 1);
        assert_int_equal(sherd_roster_compare(roster.users, &rows[i].winner), 0);
        sherd_roster_fini(&roster);
    }
}

static void merge_multiples(struct sherd_roster *roster, size_t step, uint64_t changed_ms)
{
    struct sherd_user *users = calloc(SHERD_USERS_MAX, sizeof(*users));
    struct sherd_bytes encoded = {0};
    void *bytes = NULL;
    size_t count = 0;

    assert_non_null(users);
    for (size_t i = 0; i < SHERD_USERS_MAX; i += step, count++) {
        snprintf(users[count].name, sizeof(users[count].name), "u%04zu", i);
        users[count].changed_ms = changed_ms;
    }
    assert_int_equal(sherd_roster_encode(users, count, &bytes, &encoded.size), 0);
    encoded.data = bytes;
    assert_int_equal(sherd_roster_merge(roster, encoded), 1);
    assert_int_equal(sherd_roster_merge(roster, encoded), 0);
    free(bytes);
    free(users);
}

static void test_full_roster(void **state)
{
    struct sherd_roster roster = {0};
    struct sherd_user revoked = {.name = "u0001", .changed_ms = 9};

    (void)state;
    merge_multiples(&roster, 3, 2);
    merge_multiples(&roster, 2, 3);
    merge_multiples(&roster, 1, 1);
    assert_int_equal(roster.count, SHERD_USERS_MAX);
    for (size_t i = 0; i < SHERD_USERS_MAX; i++) {
        assert_int_equal(strtoul(roster.users[i].name + 1, NULL, 10), i);
        assert_int_equal(roster.users[i].changed_ms, i % 2 == 0 ? 3 : 1 + (i % 3 == 0));
    }
    assert_int_equal(sherd_roster_put(&roster, &alice), -ENOSPC);
    assert_int_equal(sherd_roster_put(&roster, &revoked), 1);
    sherd_roster_fini(&roster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_faults),
        cmocka_unit_test(test_rights),
        cmocka_unit_test(test_stored_bytes),
        cmocka_unit_test(test_damage_changes_nothing),
        cmocka_unit_test(test_later_fields_are_skipped),
        cmocka_unit_test(test_s3_secret),
        cmocka_unit_test(test_order_does_not_matter),
        cmocka_unit_test(test_full_roster),
    };

    return cmocka_run_group_tests_name("roster", tests, NULL, NULL);
}
