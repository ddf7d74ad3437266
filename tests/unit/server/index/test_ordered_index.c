/* The pages of LIST_ORDERED, and how the index keeps up with the records, in both stores. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "server/store/disk/engine.h"
#include "tests/unit/server/index/node.h"

enum { MANY = 3000 };

static const struct sherd_ordered_query everything = {.count = UINT16_MAX};
static struct sherd_ordered_page page;
static char listed[256]; /* the first keys, each followed by '*' if it skips, and a space */

static int on_disk(void **state)
{
    (void)state;
    node_open("lmdb");
    sherd_disk_engine_of(rig->node.stores.main)->table_bytes_max = 8192; /* most are in the index */
    return 0;
}

static int in_memory(void **state)
{
    (void)state;
    node_open("memory");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    node_close();
    return 0;
}

static struct sherd_bytes numbered(unsigned i)
{
    static char name[16];

    snprintf(name, sizeof(name), "key%06u", i * 7919 % 1000003 % 1000000);
    return text(name);
}

static void put_many(unsigned from, unsigned to, enum node_entry kind)
{
    for (unsigned i = from; i < to; i++)
        node_put(numbered(i), kind);
    assert_int_equal(node_end_turn(), 0);
}

/* Follows the pages to the end, checks their order, and returns the number of items. */
static unsigned list(struct sherd_ordered_query q)
{
    struct sherd_key_position last = {0}, next;
    struct sherd_ordered_item item;
    unsigned count = 0;

    listed[0] = '\0';
    do {
        assert_int_equal(node_ask(&q, &sherd_all_rights, &page), SHERD_REASON_NONE);
        for (size_t at = 0; sherd_ordered_page_next(&page, &at, &item) == 0; count++) {
            struct sherd_bytes key = sherd_key_of_caller(item.key);
            size_t size = strlen(listed);

            assert_true(sherd_store_compare_keys(sherd_key_position_view(&last), item.key) < 0);
            assert_null(item.entries[0].shard.data);
            sherd_key_position_set(&last, item.key);
            snprintf(listed + size, sizeof(listed) - size, "%.*s%s ", (int)key.size,
                     (const char *)key.data, item.skips ? "*" : "");
        }
        sherd_key_position_set(&next, page.next);
        q.from = sherd_key_position_view(&next);
        q.start = SHERD_ORDERED_AT;
    } while (page.state == SHERD_ORDERED_MORE);
    assert_int_equal(page.state, SHERD_ORDERED_END);
    return count;
}

static void expect(struct sherd_ordered_query q, const char *keys)
{
    for (q.count = 1; q.count < 5; q.count++) {
        list(q);
        assert_string_equal(listed, keys);
    }
}

static unsigned count_indexed(void)
{
    bool is_in_memory = sherd_stores_is_in_memory(&rig->node.stores, 0);
    struct sherd_key_position at = {0};
    unsigned count = 0;

    for (; sherd_index_seek(&rig->node.records.index, is_in_memory, &at) == 1; count++)
        sherd_key_position_pass(&at);
    return count;
}

static void finish_work(void)
{
    const struct sherd_indexer *x = &rig->node.indexer;

    do {
        rig->node.indexer.worked_us = 0; /* as if it had been idle */
        assert_int_equal(node_end_turn(), 0);
    } while (x->has_build || x->sweeps[0].is_running || x->sweeps[1].is_running ||
             x->sweeps[0].is_due || x->sweeps[1].is_due);
}

/* All partitions have the same epoch and fence, so each but the first takes one byte. */
static void expect_holdings(const struct sherd_ordered_page *of)
{
    struct sherd_ordered_holding holding = {0};
    size_t at = 0;

    for (unsigned p = 0; p < NODE_PARTITIONS; p++) {
        assert_true(sherd_ordered_page_next_holding(of, &at, &holding));
        assert_int_equal(holding.partition, p);
        assert_int_equal(holding.slot, rig->node.states[p].slot);
        assert_int_equal(holding.epoch, rig->node.states[p].epoch);
    }
    assert_false(sherd_ordered_page_next_holding(of, &at, &holding));
    assert_int_equal(at, SHERD_ORDERED_HOLDING_BYTES + NODE_PARTITIONS - 1);
}

static void pages_follow_prefix_start_and_delimiter(void **state)
{
    static const char *const values[] = {"b/4", "a",     "b/3", "c/d/1",
                                         "c/e", "c/d/2", "b0",  "\xff\xff"};
    const struct sherd_bytes slash = text("/");

    (void)state;
    for (size_t i = 0; i < sizeof(values) / sizeof(*values); i++)
        node_put(text(values[i]), NODE_VALUE);
    node_put(text("b/1"), NODE_TOMBSTONE);
    node_put(text("b/2"), NODE_UNDECIDED);
    expect(everything, "a b/1 b/2 b/3 b/4 b0 c/d/1 c/d/2 c/e \xff\xff ");
    expect((struct sherd_ordered_query){.delimiter = slash}, "a b/1 b/2 b/3* b0 c/d/1* \xff\xff ");
    expect((struct sherd_ordered_query){.prefix = text("c/"), .delimiter = slash}, "c/d/1* c/e ");
    expect((struct sherd_ordered_query){.prefix = text("\xff"), .delimiter = text("\xff")},
           "\xff\xff* ");
    expect((struct sherd_ordered_query){.prefix = text("b"),
                                        .from = text("b/3"),
                                        .start = SHERD_ORDERED_AFTER},
           "b/4 b0 ");
    expect((struct sherd_ordered_query){.prefix = text("b"),
                                        .from = text("b/"),
                                        .start = SHERD_ORDERED_PAST},
           "b0 ");
    expect((struct sherd_ordered_query){.prefix = text("b"), .from = text("c")}, "");
    assert_int_equal(page.holding_count, NODE_PARTITIONS);
    expect_holdings(&page);

    struct sherd_store_key key = sherd_records_key(&rig->node.records, text("b/2"));
    struct sherd_record record;

    assert_int_equal(sherd_records_load(&rig->node.records, &key, false, &record), 0);
    assert_true(record.entries[0].shown);
}

static void key_spaces_stay_apart(void **state)
{
    const struct sherd_rights writer = {.role = SHERD_ROLE_WRITER};
    const struct sherd_rights stranger = {.role = SHERD_ROLE_WRITER, .is_limited = true};
    const struct sherd_rights gateway = {.role = SHERD_ROLE_GATEWAY};
    const struct sherd_ordered_query reserved = {
        .prefix = {"\0\4", 2},
          .count = 1
    };
    const struct sherd_ordered_query own = {
        .prefix = {"\0", 1},
          .count = 1
    };
    const struct sherd_ordered_query unknown = {
        .prefix = {"\0\2\7\0", 4},
          .count = 1
    };

    (void)state;
    node_put(text("plain"), NODE_VALUE);
    node_put((struct sherd_bytes){"\0\4head", 6}, NODE_VALUE);
    node_put((struct sherd_bytes){"\0\1chunk", 7}, NODE_VALUE);
    expect(everything, "plain ");
    expect(reserved, "head ");
    assert_int_equal(count_indexed(), 2);
    assert_int_equal(node_ask(&everything, &writer, &page), SHERD_REASON_NONE);
    assert_int_equal(node_ask(&everything, &stranger, &page), SHERD_REASON_DENIED);
    assert_int_equal(node_ask(&reserved, &writer, &page), SHERD_REASON_DENIED);
    assert_int_equal(node_ask(&reserved, &gateway, &page), SHERD_REASON_NONE);
    assert_int_equal(node_ask(&own, &gateway, &page), SHERD_REASON_BAD);
    assert_int_equal(node_ask(&unknown, &gateway, &page), SHERD_REASON_STRANGER);
}

static void a_page_speaks_only_for_live_epochs(void **state)
{
    (void)state;
    node_put(text("a"), NODE_VALUE);
    rig->node.states[sherd_records_key(&rig->node.records, text("a")).partition].epoch = 99;
    expect(everything, "");
    assert_int_equal(page.holding_count, NODE_PARTITIONS - 1);
    assert_int_equal(count_indexed(), 1);
}

static void a_run_of_tombstones_takes_several_pages(void **state)
{
    (void)state;
    put_many(0, 3 * MANY, NODE_TOMBSTONE);
    assert_int_equal(node_ask(&everything, &sherd_all_rights, &page), SHERD_REASON_NONE);
    assert_int_equal(page.state, SHERD_ORDERED_MORE);
    assert_int_equal(list(everything), 3 * MANY);
}

static void keys_leave_and_come_back(void **state)
{
    (void)state;
    put_many(0, MANY, NODE_VALUE);
    for (unsigned i = 0; i < MANY; i++)
        node_forget(numbered(i));
    put_many(0, 10, NODE_VALUE);
    assert_int_equal(count_indexed(), 10);
    assert_int_equal(list(everything), 10);
}

static void the_rule_is_switched_at_run_time(void **state)
{
    (void)state;
    put_many(0, MANY, NODE_VALUE);
    node_set_ordered(false);
    assert_int_equal(node_ask(&everything, &sherd_all_rights, &page), SHERD_REASON_NONE);
    assert_int_equal(page.state, SHERD_ORDERED_OFF);
    finish_work();
    assert_in_range(count_indexed(), 0, 256);
    put_many(MANY, 2 * MANY, NODE_VALUE);
    rig->node.indexer.worked_us = sherd_clock_now_us();
    node_set_ordered(true);
    assert_int_equal(node_ask(&everything, &sherd_all_rights, &page), SHERD_REASON_NONE);
    if (page.state != SHERD_ORDERED_NOT_READY) assert_int_equal(list(everything), 2 * MANY);
    put_many(2 * MANY, 2 * MANY + 100, NODE_VALUE);
    finish_work();
    assert_int_equal(list(everything), 2 * MANY + 100);
}

static void a_dropped_partition_is_swept_out(void **state)
{
    (void)state;
    put_many(0, MANY, NODE_VALUE);
    sherd_records_forget(&rig->node.records, 1);
    finish_work();

    unsigned left = list(everything);

    assert_int_equal(page.holding_count, NODE_PARTITIONS - 1);
    assert_in_range(left, MANY * 2 / 3, MANY * 5 / 6);
    assert_in_range(count_indexed(), left, left + 256);
}

static void the_index_counts_as_memory_of_the_store(void **state)
{
    struct sherd_store *store = rig->node.stores.main;
    struct sherd_store_stats with, without;

    (void)state;
    put_many(0, MANY, NODE_VALUE);
    store->ops->stats(store, &with);
    node_set_ordered(false);
    finish_work();
    store->ops->stats(store, &without);
    assert_in_range(with.bytes - without.bytes, 4 * MANY, 12 * MANY);
}

static void a_store_keeps_its_index_and_is_served_once_confirmed(void **state)
{
    (void)state;
    put_many(0, MANY, NODE_VALUE);
    node_restart();
    assert_in_range(
        sherd_disk_table_bytes(sherd_disk_engine_of(rig->node.stores.main)->state.active), 0, 4096);
    assert_int_equal(node_ask(&everything, &sherd_all_rights, &page), SHERD_REASON_STRANGER);
    rig->node.metadata.serial.is_unconfirmed = false;
    assert_int_equal(list(everything), MANY);
}

static void an_undone_turn_loses_no_key(void **state)
{
    (void)state;
    put_many(0, MANY, NODE_VALUE);
    for (unsigned i = 0; i < MANY; i++)
        node_forget(numbered(i));
    node_put(text("undone"), NODE_VALUE);
    assert_int_equal(list(everything), 1);
    sherd_disk_engine_of(rig->node.stores.main)->refused = -ENOMEM;
    assert_true(node_end_turn() < 0);
    finish_work();
    assert_int_equal(list(everything), MANY);
}

#define ON_DISK(test)   cmocka_unit_test_setup_teardown(test, on_disk, tear_down)
#define IN_MEMORY(test) cmocka_unit_test_setup_teardown(test, in_memory, tear_down)
#define IN_BOTH(test)   ON_DISK(test), IN_MEMORY(test)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_BOTH(pages_follow_prefix_start_and_delimiter),
        IN_BOTH(keys_leave_and_come_back),
        IN_BOTH(the_rule_is_switched_at_run_time),
        IN_BOTH(a_dropped_partition_is_swept_out),
        IN_MEMORY(key_spaces_stay_apart),
        IN_MEMORY(a_page_speaks_only_for_live_epochs),
        IN_MEMORY(a_run_of_tombstones_takes_several_pages),
        IN_MEMORY(the_index_counts_as_memory_of_the_store),
        ON_DISK(a_store_keeps_its_index_and_is_served_once_confirmed),
        ON_DISK(an_undone_turn_loses_no_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
