/* test_move_restart.c - a move keeps to `recovery_rate`, and survives the restart of its target and
 * of its source: what was copied before is not copied again. */
#include <inttypes.h>

#include "tests/cluster/moves/load.h"
#include "tests/cluster/moves/members.h"

enum { KEYS = 8192, VALUE_BYTES = 4096, RATE_BYTES = 2 << 20, TARGET = 1 };

int main(int argc, char **argv)
{
    static const char *const on_disk[] = {"--store", "disk", NULL};
    static const uint32_t sizes[] = {VALUE_BYTES};
    struct load load = {.ns = "default", .count = KEYS, .sizes = sizes, .size_count = 1};
    const uint64_t quarter = (uint64_t)KEYS * VALUE_BYTES / 2 / 4;
    uint64_t began_ms, moved, held;
    struct test test;
    struct cluster c;

    test_begin(&test, "move_restart", argc, argv);
    cluster_up(&c, "1+0", on_disk);
    load_open(&load, &c);
    MEMBERS_RUN(&c, "config", "set", "recovery_rate", "2MiB");
    began_ms = test_now_ms();
    members_add(&c);
    members_await_sum(&c, "recovery.moved_bytes", quarter);
    TEST_CHECK(test_now_ms() - began_ms >= quarter * 1000 / RATE_BYTES / 2);
    cluster_kill(&c, 0);
    cluster_start(&c, 0);
    members_await_sum(&c, "recovery.moved_bytes", 2 * quarter);
    moved = cluster_number(&c, TARGET, "recovery.moved_bytes");
    cluster_kill(&c, TARGET);
    cluster_start(&c, TARGET);
    members_await_shares(&c, 0x3);
    moved += cluster_number(&c, TARGET, "recovery.moved_bytes");
    held = cluster_number(&c, TARGET, "store.shard_bytes");
    test_say("%" PRIu64 " bytes were copied for %" PRIu64, moved, held);
    TEST_CHECK(moved <= held + held / 20);
    keys_expect_all(&load.keys, load.client, "after the moves");
    load_close(&load);
    cluster_down(&c);
    return test_end(&test);
}
