/* test_resize.c - under verified load, a cluster grows from 6 to 9 nodes, and shrinks to 6 others.
 * No operation fails.
 *
 * One namespace has no redundancy, so a single change that a move misses is a wrong read. With
 * --full the cluster is on disk, and has large shards and a cache in memory too. It is then resized
 * a second time, while pairs of nodes are killed and restarted, and one pair loses its disks. */
#include <inttypes.h>

#include "tests/cluster/moves/load.h"
#include "tests/cluster/moves/members.h"

enum { KILLS = 4, KEYS_BETWEEN_KILLS = 200 };

static const uint32_t small_sizes[] = {0, 20, 300, 5000};
static const uint32_t large_sizes[] = {KEYS_SHARED, KEYS_FRAMED, SHERD_VALUE_BYTES_MAX, 100};

static void start_all(struct load *loads, size_t count)
{
    for (size_t i = 0; i < count; i++)
        load_start(&loads[i]);
}

static void stop_all(struct load *loads, size_t count, const char *when)
{
    for (size_t i = 0; i < count; i++)
        load_stop(&loads[i], when);
}

static void resize(struct cluster *c, struct load *loads, size_t count)
{
    start_all(loads, count);
    for (unsigned i = 0; i < 3; i++)
        members_add(c);
    members_await_shares(c, 0x1ff);
    members_run_for(c, 0x00e, "node", "drain", "--no-wait");
    members_await_shares(c, 0x1f1);
    members_remove(c, 0x00e);
    stop_all(loads, count, "after the moves");
    test_say("copied: %" PRIu64 " keys, %" PRIu64 " bytes", members_sum(c, "recovery.moved_keys"),
             members_sum(c, "recovery.moved_bytes"));
    TEST_CHECK(members_sum(c, "recovery.moved_bytes") != 0);
    TEST_CHECK(members_sum(c, "store.lost") == 0);
}

/* Waits until more was copied, and then kills two of the nodes that run. */
static uint32_t kill_pair(struct cluster *c, struct test *test)
{
    uint32_t pair = 0;

    members_await_sum(c, "recovery.moved_keys",
                      members_sum(c, "recovery.moved_keys") + KEYS_BETWEEN_KILLS);
    while (__builtin_popcount(pair) < 2) {
        unsigned node = test_below(&test->random, c->nodes);

        if (c->state[node] != CLUSTER_RUNNING) continue;
        test_say("killing node %u", node);
        cluster_kill(c, node);
        pair |= 1U << node;
    }
    return pair;
}

static void start_set(struct cluster *c, uint32_t set)
{
    for (unsigned node = 0; node < c->nodes; node++)
        if (set >> node & 1) cluster_start(c, node);
}

/* Two nodes are too many for a write, so the load waits while they are gone for good. */
static void resize_with_losses(struct cluster *c, struct load *load, struct test *test)
{
    uint32_t pair;

    load_start(load);
    for (unsigned i = 0; i < 3; i++)
        members_add(c);
    for (unsigned i = 0; i < KILLS; i++)
        start_set(c, kill_pair(c, test));
    members_await_shares(c, 0xff1);
    load_stop(load, "after the restarts");
    members_run_for(c, 0x070, "node", "drain", "--no-wait");
    pair = kill_pair(c, test);
    members_run_for(c, pair, "cluster", "wipe", NULL);
    keys_expect_all(&load->keys, load->client, "without two nodes");
    start_set(c, pair);
    members_await_shares(c, 0xf81);
    members_remove(c, 0x070);
    keys_expect_all(&load->keys, load->client, "after the losses");
    TEST_CHECK(members_sum(c, "store.lost") == 0);
}

int main(int argc, char **argv)
{
    static const char *const on_disk[] = {"--store", "disk", NULL};
    struct load loads[] = {
        {.ns = "default", .count = 600, .sizes = small_sizes, .size_count = 4, .pause_ms = 100},
        {.ns = "single",  .count = 200, .sizes = small_sizes, .size_count = 4, .pause_ms = 20 },
        {.ns = "large",   .count = 24,  .sizes = large_sizes, .size_count = 4, .pause_ms = 200},
        {.ns = "cache",   .count = 200, .sizes = small_sizes, .size_count = 4, .pause_ms = 5  },
    };
    size_t count = 2;
    struct test test;
    struct cluster c;

    test_begin(&test, "resize", argc, argv);
    cluster_up(&c, "4+2", test.full ? on_disk : NULL);
    MEMBERS_RUN(&c, "ns", "create", "single", "--code", "1+0");
    if (test.full) {
        MEMBERS_RUN(&c, "ns", "create", "large", "--code", "1+1");
        MEMBERS_RUN(&c, "ns", "create", "cache", "--code", "2+0", "--kind", "cache");
        loads[0].count = 10000;
        loads[0].pause_ms = loads[1].pause_ms = 5;
        count = LEN(loads);
    }
    for (size_t i = 0; i < count; i++)
        load_open(&loads[i], &c);
    resize(&c, loads, count);
    for (size_t i = 1; i < count; i++)
        load_close(&loads[i]);
    if (test.full) {
        MEMBERS_RUN(&c, "ns", "drop", "single", "--yes");
        MEMBERS_RUN(&c, "ns", "drop", "large", "--yes");
        MEMBERS_RUN(&c, "ns", "drop", "cache", "--yes");
        resize_with_losses(&c, &loads[0], &test);
    }
    load_close(&loads[0]);
    cluster_down(&c);
    return test_end(&test);
}
