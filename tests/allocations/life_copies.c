/* life_copies.c - copies that only save time, so their lack must change no answer: the hot level of
 * a node, and a client's near cache. */
#include <errno.h>
#include <sherd/near.h>
#include <string.h>

#include "server/store/hot.h"
#include "tests/allocations/life.h"

enum { SHARD_BYTES = 1000, CAPACITY = 1 << 20, KEYS = 100, TIMEOUT_MS = 1500 };

/* Odd keys have their shard in a frame. */
static void read_twice(struct life *l, struct sherd_hot *hot, unsigned number)
{
    static uint8_t shard[SHARD_BYTES] = {1, 2, 3};
    struct sherd_store_key key = {.hash = sherd_hash_key(1, &number, sizeof(number))};
    struct sherd_record record = {.count = 1}, copy;
    zmq_msg_t frame, *shared = NULL;

    key.key = (struct sherd_bytes){&number, sizeof(number)};
    record.entries[0].committed = record.entries[0].has_shard = true;
    record.entries[0].shard = (struct sherd_bytes){shard, SHARD_BYTES};
    if (sherd_hot_read(hot, &key, true, &copy, &shared)) life_fail(l, "a new key has a hot copy");
    zmq_msg_init_data(&frame, shard, SHARD_BYTES, NULL, NULL);
    sherd_hot_offer(hot, &key, &record, number % 2 ? &frame : NULL);
    zmq_msg_close(&frame);
    if (!sherd_hot_read(hot, &key, true, &copy, &shared)) {
        if (!l->armed) life_fail(l, "a record is not promoted although there is memory");
    } else if (memcmp(copy.entries[0].shard.data, shard, SHARD_BYTES) != 0) {
        life_fail(l, "a hot copy is not what was offered");
    }
}

void life_hot(struct life *l, const struct sherd_store *disk)
{
    static struct sherd_namespaces namespaces = {.count = 1};
    struct sherd_hot *hot = sherd_hot_new(disk);

    life_note(l, hot ? 0 : -ENOMEM, SHERD_OK);
    if (!hot) return;
    namespaces.list[0] = (struct sherd_namespace){.partitions = 1, .k = 2, .hot_percent = 50};
    sherd_hot_follow(hot, &namespaces);
    sherd_hot_limit(hot, CAPACITY, CAPACITY);
    for (unsigned number = 0; number < KEYS; number++)
        read_twice(l, hot, number);
    sherd_hot_free(hot);
}

/* A client sees its own write, from the near cache or from the cluster. */
static int write_and_read(struct life *l, struct sherd_client *c, unsigned number,
                          enum sherd_outcome *outcome)
{
    const struct sherd_bytes key = {"near", 4}, written = {&number, sizeof(number)};
    int rc = sherd_set(c, key, written, outcome);

    for (int i = 0; i < 2 && rc == 0 && *outcome == SHERD_OK; i++) {
        struct sherd_value value = {0};

        rc = sherd_get(c, key, outcome, &value);
        if (rc == 0 && *outcome == SHERD_OK &&
            (value.size != written.size || memcmp(value.data, written.data, written.size) != 0))
            life_fail(l, "a client with a near cache misses its own write");
        sherd_value_fini(&value);
    }
    return rc;
}

/* The cache keeps values only once it follows the change feed. */
static int use_near_cache(struct life *l, enum sherd_outcome *outcome)
{
    char seeds[256], error[256];
    struct sherd_options options = {.seeds = seeds, .timeout_ms = TIMEOUT_MS};
    struct sherd_near_options near = {.bytes = CAPACITY};
    struct sherd_near_stats stats = {0};
    struct sherd_client *c = NULL;
    uint64_t until_ms = life_now_ms() + TIMEOUT_MS;
    int rc;

    nodes_seed(&l->nodes, seeds, sizeof(seeds));
    rc = sherd_open(&options, &c, error, sizeof(error));
    if (rc == 0) rc = sherd_near_enable(c, &near);
    for (unsigned i = 0; rc == 0 && *outcome == SHERD_OK && stats.reads[SHERD_READ_LOCAL_HIT] == 0;
         i++) {
        rc = write_and_read(l, c, i, outcome);
        sherd_near_describe(c, &stats);
        if (life_now_ms() > until_ms) *outcome = SHERD_TIMEOUT;
    }
    sherd_close(c);
    return rc;
}

void life_near(struct life *l) { life_until_done(l, "a near cache", use_near_cache); }
