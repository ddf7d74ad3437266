/* What a node keeps for those who watch: the newest, and never more than its room. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/base/bytes.h"
#include "server/service/changes.h"

enum { PAGE = 64 << 10 };

static struct sherd_changes changes;
static uint8_t room[SHERD_CHANGES_HEAD + PAGE];
static struct sherd_writer_buffer page;
static uint64_t from, next;

static int end(void **state)
{
    (void)state;
    sherd_changes_fini(&changes);
    return 0;
}

static void add(const char *key, uint64_t clock)
{
    struct sherd_entry e = {
        .ballot = {.epoch = 1, .clock = clock},
          .committed = true
    };

    e.version = e.ballot;
    sherd_changes_add(&changes, (struct sherd_bytes){key, strlen(key)}, &e, 1);
}

/* Returns how many there are on the page; the last clock goes to *clock. */
static unsigned list(uint64_t since, const char *prefix, uint64_t now_ms, uint64_t *clock)
{
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes_reader in;
    struct sherd_bytes key;
    size_t at = SHERD_CHANGES_HEAD;
    unsigned count = 0;
    uint8_t entry_count = 0;

    page = (struct sherd_writer_buffer){room, 0, sizeof(room)};
    assert_true(sherd_changes_list(&changes, since, (struct sherd_bytes){prefix, strlen(prefix)},
                                   &sherd_all_rights, PAGE, now_ms, &page) >= 0);
    in = sherd_bytes_read((struct sherd_bytes){page.data, page.size});
    from = sherd_bytes_take_u64(&in);
    next = sherd_bytes_take_u64(&in);
    while (sherd_wire_next_item((struct sherd_bytes){page.data, page.size}, &at, &key, entries,
                                &entry_count) == 0) {
        count++;
        if (clock) *clock = entries[0].ballot.clock;
    }
    return count;
}

static void told_once_and_in_order(void **state)
{
    uint64_t clock = 0;

    (void)state;
    assert_false(sherd_changes_are_wanted(&changes));
    assert_int_equal(list(0, "", 1, NULL), 0);
    assert_true(sherd_changes_are_wanted(&changes));
    add("a", 1);
    add("b", 2);
    assert_int_equal(list(next, "", 2, &clock), 2);
    assert_int_equal(clock, 2);
    assert_int_equal(list(next, "", 3, NULL), 0);
}

/* From the network comes any number: also one within an item. */
static void positions_that_are_none(void **state)
{
    uint64_t since = 0;

    (void)state;
    list(0, "", 1, NULL);
    since = next;
    add("a", 1);
    add("b", 2);
    for (uint64_t i = 1; since + i < changes.end; i++) {
        list(since + i, "none", 3, NULL);
        if (from != since + i) assert_int_equal(from, changes.end);
    }
    assert_int_equal(list(UINT64_MAX, "", 3, NULL), 0);
    assert_int_equal(from, changes.end);
}

static void only_what_is_asked_for(void **state)
{
    (void)state;
    list(0, "", 1, NULL);
    add("user/1", 1);
    add("u", 2);
    sherd_changes_add(&changes, (struct sherd_bytes){"\0\2\1\0k", 5},
                      &(struct sherd_entry){.committed = true}, 1);
    assert_int_equal(list(next, "user/", 2, NULL), 1);
    list(0, "", 1, NULL);
    add("user/2", 3);
    assert_int_equal(list(next, "", 2, NULL), 1);
}

static void who_is_slow_is_told(void **state)
{
    uint64_t since = 0, clock = 0;

    (void)state;
    list(0, "", 1, NULL);
    since = next;
    for (uint64_t i = 1; i < 500000; i++)
        add("key", i);
    assert_int_equal(list(since, "", 2, NULL), 0);
    assert_int_not_equal(from, since);
    add("key", 7);
    assert_int_equal(list(next, "", 2, &clock), 1);
    assert_int_equal(clock, 7);
    /* Whoever is half a room behind goes on, page by page. */
    since = next;
    for (uint64_t i = 1; i <= 30000; i++)
        add("key", i);
    for (unsigned seen = 0; seen < 30000; since = next) {
        unsigned count = list(since, "", 2, &clock);
        assert_int_equal(from, since);
        assert_true(count > 0);
        seen += count;
        assert_int_equal(clock, seen);
    }
}

static void what_did_not_come_true_is_not_told(void **state)
{
    uint64_t since = 0;

    (void)state;
    list(0, "", 1, NULL);
    since = next;
    add("a", 1);
    sherd_changes_reset(&changes);
    assert_int_equal(list(since, "", 2, NULL), 0);
    assert_int_not_equal(from, since);
    sherd_changes_tick(&changes, 2);
    assert_true(sherd_changes_are_wanted(&changes));
    sherd_changes_tick(&changes, 100000);
    assert_false(sherd_changes_are_wanted(&changes)); /* nobody has asked for long */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(told_once_and_in_order, end),
        cmocka_unit_test_teardown(positions_that_are_none, end),
        cmocka_unit_test_teardown(only_what_is_asked_for, end),
        cmocka_unit_test_teardown(who_is_slow_is_told, end),
        cmocka_unit_test_teardown(what_did_not_come_true_is_not_told, end),
    };

    return cmocka_run_group_tests_name("changes", tests, NULL, NULL);
}
