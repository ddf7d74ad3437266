/* test_settings.c - how run-time settings get into the keeper's maps, and through their encoding.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "coord/membership/map_codec.h"
#include "coord/replica/partition.h"

enum { NODES = 3, PARTITIONS = 2, CLUSTER = 5, INCARNATION = 100, MIB = 1 << 20 };

static struct world {
    struct sherd_membership m;
    struct sherd_map *map, *next;
    struct sherd_settings files[NODES];
    uint64_t now_ms;
} w;

/* All nodes report. Returns whether that led to a new map. */
static bool step(void)
{
    w.now_ms += 10;
    for (uint16_t i = 0; i < w.map->node_count; i++) {
        struct sherd_report r = {.node = i, .incarnation = INCARNATION + i};

        r.map_version = w.map->version;
        r.cluster = w.map->cluster;
        r.configured = w.files[i];
        assert_true(sherd_membership_hear(&w.m, &r, w.now_ms));
    }

    int effect = sherd_membership_step(&w.m, w.now_ms);
    if (effect == SHERD_MEMBERSHIP_LIVE) effect = sherd_membership_step(&w.m, w.now_ms);
    if (effect == SHERD_MEMBERSHIP_PUBLISH) sherd_membership_commit(&w.m);
    return effect == SHERD_MEMBERSHIP_PUBLISH;
}

static void start_keeper(void)
{
    const struct sherd_membership_config config = {
        .vacate_after_ms = 30000, .init = true, .cluster = CLUSTER};

    sherd_membership_init(&w.m, &config, w.map, w.next);
}

/* The file of node 1 has a default_ttl from the start. */
static int setup(void **state)
{
    (void)state;
    memset(&w, 0, sizeof(w)); /* a literal would not fit on the stack */
    w.now_ms = 1000;
    w.map = calloc(1, sherd_map_size(SHERD_PARTITIONS));
    w.next = calloc(1, sherd_map_size(SHERD_PARTITIONS));
    assert_true(w.map && w.next);
    sherd_map_begin(w.map, 2, 1, PARTITIONS);
    w.map->node_count = NODES;
    for (uint16_t i = 0; i < w.map->node_count; i++)
        w.map->nodes[i] = (struct sherd_node){.id = i, .weight = 1};
    sherd_settings_set(&w.files[1], SHERD_SETTING_DEFAULT_TTL, 1000);
    start_keeper();
    assert_true(step());
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    free(w.map);
    free(w.next);
    return 0;
}

static enum sherd_reason set(uint16_t node, uint8_t setting, uint64_t value)
{
    return sherd_membership_configure(
        &w.m, &(struct sherd_setting_change){.node = node, .setting = setting, .value = value});
}

static uint64_t ttl_ms(void) { return sherd_map_setting(w.map, SHERD_SETTING_DEFAULT_TTL); }

static void the_last_edit_of_a_file_counts(void **state)
{
    (void)state;
    assert_int_equal(ttl_ms(), 1000);
    sherd_settings_set(&w.files[2], SHERD_SETTING_DEFAULT_TTL, 2000);
    assert_true(step());
    assert_int_equal(ttl_ms(), 2000);
    start_keeper();
    assert_false(step());
    w.files[2] = (struct sherd_settings){0};
    assert_true(step());
    assert_int_equal(ttl_ms(), 0);
}

static void a_cluster_setting_wins_until_it_is_unset(void **state)
{
    const struct sherd_setting_change unset = {SHERD_NO_NODE, SHERD_SETTING_DEFAULT_TTL, true, 0};
    uint32_t epoch = w.map->partitions[0].epoch;

    (void)state;
    assert_int_equal(set(SHERD_NO_NODE, SHERD_SETTING_DEFAULT_TTL, 0), SHERD_REASON_NONE);
    assert_int_equal(sherd_membership_configure(&w.m, &unset), SHERD_REASON_SEALING);
    assert_true(step());
    assert_int_equal(ttl_ms(), 0);
    assert_int_equal(sherd_membership_configure(&w.m, &unset), SHERD_REASON_NONE);
    assert_true(step());
    assert_int_equal(ttl_ms(), 1000);
    assert_int_equal(w.map->partitions[0].epoch, epoch);
}

static void the_keeper_checks_a_change(void **state)
{
    (void)state;
    assert_int_equal(set(SHERD_NO_NODE, SHERD_SETTINGS, 0), SHERD_REASON_BAD);
    assert_int_equal(set(SHERD_NO_NODE, SHERD_SETTING_MAX_MEMORY, 64), SHERD_REASON_BAD);
    assert_int_equal(set(0, SHERD_SETTING_DEFAULT_TTL, 1), SHERD_REASON_BAD);
    assert_int_equal(set(NODES, SHERD_SETTING_MAX_MEMORY, MIB), SHERD_REASON_MISSING);
    assert_int_equal(set(SHERD_NO_NODE, SHERD_SETTING_REPLICATION_FACTOR, NODES + 1),
                     SHERD_REASON_NODES);
    assert_false(step());
}

static int encode_and_decode(void)
{
    uint8_t bytes[1024];
    size_t size = sherd_map_encode(w.map, bytes, sizeof(bytes));

    assert_int_not_equal(size, 0);
    return sherd_map_decode((struct sherd_bytes){bytes, size}, w.next);
}

static void a_map_keeps_only_valid_settings(void **state)
{
    (void)state;
    assert_int_equal(set(2, SHERD_SETTING_MAX_DISK, MIB), SHERD_REASON_NONE);
    assert_true(step());
    w.map->filed[SHERD_FILED_LISTS - 1] = 7;
    assert_int_equal(encode_and_decode(), 0);
    assert_int_equal(w.next->nodes[2].settings.values[SHERD_SETTING_MAX_DISK], MIB);
    assert_int_equal(w.next->nodes[1].configured, sherd_settings_digest(&w.files[1]));
    assert_int_equal(sherd_map_setting(w.next, SHERD_SETTING_DEFAULT_TTL), 1000);
    assert_int_equal(w.next->filed[SHERD_FILED_LISTS - 1], 7);

    sherd_settings_set(&w.map->settings, SHERD_SETTING_LOG_LEVEL, 4);
    assert_int_equal(encode_and_decode(), -EBADMSG);
    sherd_settings_unset(&w.map->settings, SHERD_SETTING_LOG_LEVEL);
    sherd_settings_set(&w.map->nodes[0].settings, SHERD_SETTING_DEFAULT_TTL, 1);
    assert_int_equal(encode_and_decode(), -EBADMSG);
}

static void a_node_refuses_only_new_writes_of_transactions(void **state)
{
    struct sherd_partitions node = {0};
    struct sherd_request write = {.kind = SHERD_PREPARE, .meta.flags = SHERD_META_PROVISIONAL};

    (void)state;
    assert_false(sherd_partitions_forbids(&node, &write));
    sherd_settings_set(&node.configured, SHERD_SETTING_ENABLE_TRANSACTIONS, 0);
    assert_true(sherd_partitions_forbids(&node, &write));
    assert_false(sherd_partitions_forbids(&node, &(struct sherd_request){.kind = SHERD_PREPARE}));
    write.flags = SHERD_ONE_SHOT;
    assert_false(sherd_partitions_forbids(&node, &write));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_last_edit_of_a_file_counts, setup, teardown),
        cmocka_unit_test_setup_teardown(a_cluster_setting_wins_until_it_is_unset, setup, teardown),
        cmocka_unit_test_setup_teardown(the_keeper_checks_a_change, setup, teardown),
        cmocka_unit_test_setup_teardown(a_map_keeps_only_valid_settings, setup, teardown),
        cmocka_unit_test(a_node_refuses_only_new_writes_of_transactions),
    };

    return cmocka_run_group_tests_name("settings", tests, NULL, NULL);
}
