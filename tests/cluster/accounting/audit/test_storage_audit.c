/* test_storage_audit.c - the audit of a real cluster, whose nodes are given right shards, wrong
 * shards with a right CRC, and keys that no peer has. */
#include <sherd/ecc.h>
#include <stdio.h>
#include <string.h>

#include "client/api/client.h"
#include "client/base/clock.h"
#include "client/engine/maps.h"
#include "server/accounts/audit/challenge.h"
#include "server/accounts/audit/stock.h"
#include "server/accounts/audit/storage_audit.h"
#include "tests/cluster/harness/cluster.h"

enum { K = 2, NODES = 4, VALUE_BYTES = 1000, WAIT_US = 60000000 };

static struct cluster cluster;
static struct sherd_client *client;
static struct sherd_engine *engine;
static uint8_t value[1 << 20];

static struct sherd_bytes text(const char *s) { return (struct sherd_bytes){s, strlen(s)}; }

static const struct sherd_partition *partition_of(const char *key)
{
    const struct sherd_map *map = sherd_engine_map(engine);

    return sherd_map_partition(map, sherd_maps_partition_of(map, text(key)));
}

static void store(const char *key, size_t size)
{
    enum sherd_outcome outcome = SHERD_OK;

    TEST_CHECK(sherd_set(client, text(key), (struct sherd_bytes){value, size}, &outcome) == 0);
    TEST_CHECK(outcome == SHERD_OK);
}

static void on_ack(void *context, const struct sherd_answer *a)
{
    TEST_CHECK(a && a->kind == SHERD_ACK);
    *(bool *)context = true;
}

static void call(uint16_t node, const struct sherd_request *r)
{
    bool is_done = false;

    TEST_CHECK(sherd_engine_call(engine, node, r, 20000, on_ack, &is_done) == 0);
    TEST_CHECK(sherd_engine_poll_until(engine, &is_done) == 0);
}

/* Writes a value to the slots `holders` alone. Those in `wrong` get zeros with a fitting CRC. */
static void plant(const char *key, size_t size, uint32_t holders, uint32_t wrong)
{
    static const uint8_t zeros[sizeof(value)];
    struct sherd_partition p = *partition_of(key);
    struct sherd_ballot ballot = {sherd_engine_clock_in(engine, 0), 1, p.epoch};
    struct sherd_request r = {.epoch = p.epoch,
                              .key = text(key),
                              .ballot = ballot,
                              .version = ballot,
                              .meta = {.checksum = sherd_checksum(value, size)},
                              .shard_frame = -1};
    struct sherd_codes codes = {0};
    struct sherd_shards shards = {0};

    r.meta.size = (uint32_t)size;
    TEST_CHECK(sherd_codes_prepare(&codes, sherd_engine_map(engine)) == 0);
    TEST_CHECK(sherd_shards_encode(&shards, sherd_codes_of(&codes, &p, p.k),
                                   (struct sherd_bytes){value, size}) == 0);
    for (r.slot = 0; r.slot < NODES; r.slot++) {
        if (!sherd_slots_has(holders, r.slot)) continue;
        r.kind = SHERD_INSERT;
        r.flags = SHERD_COMMITTED;
        r.shard.data = sherd_slots_has(wrong, r.slot) ? zeros : shards.data[r.slot];
        r.shard.size = shards.size;
        r.crc = sherd_crc32c(r.shard.data, r.shard.size);
        call(p.node[r.slot], &r);
    }
    sherd_shards_fini(&shards);
    sherd_codes_fini(&codes);
}

static enum sherd_challenge_result challenge(const char *key, uint8_t slot)
{
    struct sherd_challenge c = {0};
    enum sherd_challenge_result result = SHERD_CHALLENGE_WAIT;

    sherd_challenge_begin(&c, engine, partition_of(key)->node[slot], text(key));
    while ((result = sherd_challenge_step(&c)) == SHERD_CHALLENGE_WAIT)
        TEST_CHECK(sherd_engine_poll(engine, 10) >= 0);
    sherd_challenge_fini(&c);
    return result;
}

/* The bytes that are confirmed for slot 0 of the key's partition. */
static double take_stock(const char *key)
{
    static struct sherd_stock v;

    sherd_stock_begin(&v, engine, sherd_maps_partition_of(sherd_engine_map(engine), text(key)),
                      sherd_slot(0));
    while (!sherd_stock_step(&v))
        TEST_CHECK(sherd_engine_poll(engine, 10) >= 0);
    TEST_CHECK(v.slots == sherd_slot(0) && v.keys <= SHERD_STOCK_KEYS_MAX);
    return v.samples[0].bytes * v.scale;
}

static uint64_t held_by(uint16_t node)
{
    struct cluster_node_stats stats;

    TEST_CHECK(cluster_node_stats(&cluster, node, &stats));
    return stats.shard_bytes;
}

static void await_share(struct sherd_storage_audit *a, uint16_t node, uint32_t least, uint32_t most)
{
    uint64_t end_us = sherd_clock_now_us() + WAIT_US;

    for (;;) {
        uint32_t share = sherd_storage_audit_share(a, node, held_by(node));

        if (share >= least && share <= most) return;
        if (sherd_clock_now_us() > end_us) test_fail("node %u keeps the share %u", node, share);
        for (unsigned i = 0; i < 20; i++)
            TEST_CHECK(sherd_engine_poll(engine, 5) >= 0);
    }
}

static void only_confirmed_keys_count(void)
{
    plant("invented", VALUE_BYTES, sherd_slot(0), 0);
    TEST_CHECK(take_stock("invented") == 0);
    TEST_CHECK(challenge("invented", 0) == SHERD_CHALLENGE_VOID);
    store("invented", VALUE_BYTES);
    cluster_expect_quiet(&cluster);
    TEST_CHECK((int)take_stock("invented") == VALUE_BYTES / K);
}

static void only_the_node_with_the_wrong_shard_fails(void)
{
    for (uint8_t bad = 0; bad < (uint8_t)NODES; bad++) {
        char key[16];

        snprintf(key, sizeof(key), "wrong-%u", bad);
        plant(key, VALUE_BYTES, sherd_slots_below(NODES), sherd_slot(bad));
        for (uint8_t slot = 0; slot < (uint8_t)NODES; slot++)
            TEST_CHECK(challenge(key, slot) ==
                       (slot == bad ? SHERD_CHALLENGE_FAILED : SHERD_CHALLENGE_PASSED));
        store(key, VALUE_BYTES);
    }
    plant("missing", VALUE_BYTES, sherd_slots_below(NODES - 1), 0);
    TEST_CHECK(challenge("missing", NODES - 1) == SHERD_CHALLENGE_FAILED);
    store("missing", VALUE_BYTES);
}

static void a_large_partition_is_estimated(void)
{
    enum { KEYS = 2 * SHERD_STOCK_KEYS_MAX };
    const struct sherd_partition *p = partition_of("invented");
    char key[16];

    for (unsigned i = 0, count = 0; count < KEYS; i++) {
        snprintf(key, sizeof(key), "many-%u", i);
        if (partition_of(key) != p) continue;
        store(key, VALUE_BYTES);
        p = partition_of(key);
        count++;
    }

    double ratio = take_stock("invented") / ((double)(KEYS * VALUE_BYTES) / (double)K);

    test_say("the estimate is %.3f times the bytes", ratio);
    TEST_CHECK(ratio > 0.9 && ratio < 1.1); /* six standard deviations */
}

static void a_node_earns_what_it_proves(void)
{
    struct sherd_storage_audit *a = NULL;
    char key[16];

    TEST_CHECK(sherd_storage_audit_new(engine, &a) == 0);
    TEST_CHECK(sherd_storage_audit_share(a, 0, held_by(0)) == 0);
    await_share(a, 0, SHERD_AUDIT_WHOLE, SHERD_AUDIT_WHOLE);

    uint32_t inflated = sherd_storage_audit_share(a, 0, 10 * held_by(0));

    test_say("a tenfold claim has the share %u", inflated);
    TEST_CHECK(inflated > SHERD_AUDIT_WHOLE / 11 && inflated < SHERD_AUDIT_WHOLE / 8);

    /* Node 1 gets wrong shards for nine tenths of its bytes. */
    for (unsigned i = 0; i < 36; i++) {
        snprintf(key, sizeof(key), "large-%u", i);
        plant(key, sizeof(value), sherd_slots_below(NODES),
              sherd_slot((uint8_t)sherd_partition_slot_of(partition_of(key), 1)));
    }
    sherd_storage_audit_share(a, 1, held_by(1));
    await_share(a, 0, SHERD_AUDIT_WHOLE, SHERD_AUDIT_WHOLE);
    await_share(a, 1, 1, SHERD_AUDIT_WHOLE / 2);
    TEST_CHECK(sherd_storage_audit_share(a, 0, held_by(0)) == SHERD_AUDIT_WHOLE);
    sherd_storage_audit_free(a);
}

int main(int argc, char **argv)
{
    struct test t;

    test_begin(&t, "storage_audit", argc, argv);
    for (size_t i = 0; i < sizeof(value); i++)
        value[i] = (uint8_t)(1 + i % 251);
    cluster_up(&cluster, "2+2", NULL);
    cluster_wait_healthy(&cluster, CLUSTER_HEALTHY_MS);
    client = cluster_client(&cluster, 20000);
    engine = sherd_client_engine(client);
    TEST_CHECK(sherd_engine_wait_for_map(engine, 20000) == 0);
    for (uint16_t node = 0; node < (uint16_t)NODES; node++)
        while (!sherd_engine_is_reachable(engine, node))
            TEST_CHECK(sherd_engine_poll(engine, 10) >= 0);
    only_confirmed_keys_count();
    only_the_node_with_the_wrong_shard_fails();
    a_large_partition_is_estimated();
    a_node_earns_what_it_proves();
    sherd_close(client);
    cluster_down(&cluster);
    return test_end(&t);
}
