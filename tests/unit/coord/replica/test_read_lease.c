/* For how long a node may answer reads, by who has vouched for it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/replica/partition.h"
#include "coord/replica/read_lease.h"

static constexpr uint16_t SELF = 0;
static constexpr uint64_t VERSION = 5;

static const struct sherd_map *map_of(uint16_t nodes, uint16_t removed)
{
    static struct sherd_map map = {.version = VERSION};

    map.node_count = nodes;
    for (uint16_t i = 0; i < nodes; i++) {
        map.nodes[i].incarnation = 1;
        map.nodes[i].state = i < nodes - removed ? SHERD_NODE_ACTIVE : SHERD_NODE_REMOVED;
    }
    return &map;
}

static void note(struct sherd_read_lease *lease, uint16_t peer, uint64_t version, uint64_t asked_ms)
{
    sherd_read_lease_note(lease, map_of(9, 0), VERSION,
                          (struct sherd_vouching){peer, 1, version, asked_ms});
}

static void it_lasts_while_half_of_the_nodes_vouch(void **)
{
    struct sherd_read_lease lease = {};

    note(&lease, 1, VERSION, 300);
    assert_int_equal(sherd_read_lease_until_ms(&lease, map_of(5, 0), SELF), 0);
    note(&lease, 2, VERSION, 100);
    note(&lease, 6, VERSION, 200);
    assert_int_equal(sherd_read_lease_until_ms(&lease, map_of(7, 0), SELF), 2100);
    assert_int_equal(sherd_read_lease_until_ms(&lease, map_of(8, 0), SELF), 2100);
    assert_int_equal(sherd_read_lease_until_ms(&lease, map_of(9, 0), SELF), 0);
    note(&lease, 2, VERSION, 900);
    assert_int_equal(sherd_read_lease_until_ms(&lease, map_of(7, 0), SELF), 2200);
    assert_int_equal(sherd_read_lease_until_ms(&lease, map_of(7, 1), SELF), 2300);
}

static void who_has_a_newer_map_or_none_does_not_vouch(void **)
{
    struct sherd_read_lease lease = {};

    note(&lease, 1, VERSION + 1, 100);
    note(&lease, 2, 0, 100);
    sherd_read_lease_note(&lease, map_of(4, 0), VERSION,
                          (struct sherd_vouching){3, 2, VERSION, 100});
    assert_int_equal(sherd_read_lease_until_ms(&lease, map_of(4, 0), SELF), 0);
    note(&lease, 3, VERSION - 1, 100);
    assert_int_equal(sherd_read_lease_until_ms(&lease, map_of(4, 0), SELF), 2100);
}

static enum sherd_reason reason_for(uint8_t kind, bool needs_lease, bool is_isolated)
{
    struct sherd_partition_state state = {.epoch = 1, .incarnation = 1, .needs_lease = needs_lease};
    struct sherd_partitions all = {
        .version = 1, .live = 1, .count = 1, .states = &state, .is_isolated = is_isolated};

    return sherd_partitions_check_request(&all, &(struct sherd_request){.kind = kind, .epoch = 1});
}

static void without_it_only_reads_that_need_it_are_refused(void **)
{
    assert_int_equal(reason_for(SHERD_READ, true, true), SHERD_REASON_SEALING);
    assert_int_equal(reason_for(SHERD_LIST, true, true), SHERD_REASON_SEALING);
    assert_int_equal(reason_for(SHERD_PREPARE, true, true), SHERD_REASON_NONE);
    assert_int_equal(reason_for(SHERD_READ, false, true), SHERD_REASON_NONE);
    assert_int_equal(reason_for(SHERD_READ, true, false), SHERD_REASON_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_lasts_while_half_of_the_nodes_vouch),
        cmocka_unit_test(who_has_a_newer_map_or_none_does_not_vouch),
        cmocka_unit_test(without_it_only_reads_that_need_it_are_refused),
    };

    return cmocka_run_group_tests_name("read_lease", tests, nullptr, nullptr);
}
