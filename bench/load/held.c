/* held.c - sherd-bench held: how many bytes the nodes hold for each byte stored. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "bench/baseline/rival.h"
#include "bench/bench.h"
#include "bench/cluster/cluster.h"
#include "bench/cluster/node.h"
#include "bench/load/workers.h"

enum {
    LOOK_EVERY_MS = 50,
    LOOKS_MAX = 400,
    RIVAL_REST_MS = 1000, /* Redis rehashes and trims its buffers in the background */
};

/* All nodes together, by the counters of their stores. */
struct sum {
    uint64_t bytes, shards, shard_bytes, undecided;
};

static int look_at_all(struct sherd_client *client, const struct sherd_cluster_info *info,
                       struct sum *out)
{
    struct bench_node node = {0};

    *out = (struct sum){0};
    for (unsigned i = 0; i < info->node_count; i++) {
        if (bench_node_look(client, i, &node) != 0)
            return bench_fail(BENCH_ENVIRONMENT, "node %u does not answer", i);
        out->bytes += node.bytes;
        out->shards += node.shards;
        out->shard_bytes += node.shard_bytes;
        out->undecided += node.undecided;
    }
    return 0;
}

/* Until every node has its shard of every value and nothing is undecided: *out is what came. */
static int wait_for_all(struct sherd_client *client, const struct sherd_cluster_info *info,
                        uint64_t count, const struct sum *before, struct sum *out)
{
    uint64_t shards = count * (info->k + info->m);
    struct sum now = {0};

    for (unsigned i = 0; i < LOOKS_MAX; i++) {
        int code = look_at_all(client, info, &now);
        if (code != 0) return code;
        *out = (struct sum){now.bytes - before->bytes, now.shards - before->shards,
                            now.shard_bytes - before->shard_bytes, now.undecided};
        if (out->shards == shards && out->undecided == 0) return 0;
        bench_sleep_ms(LOOK_EVERY_MS);
    }
    return bench_fail(BENCH_FAILED,
                      "%" PRIu64 " shards of %" PRIu64 ", and %" PRIu64
                      " undecided: were the keys there before?",
                      out->shards, shards, out->undecided);
}

static void print_result(const struct bench_options *o, const struct sherd_cluster_info *info,
                         const struct sum *held)
{
    double stored = (double)o->value_size * (double)o->records;
    double beside = (double)(held->bytes - held->shard_bytes - held->shards * o->key_size);

    printf(o->json ? "{\"workload\":\"held\",\"system\":\"%u+%u\",\"value\":%" PRIu64
                     ",\"key\":%" PRIu64 ",\"records\":%" PRIu64 ",\"bytes\":%" PRIu64
                     ",\"shards\":%" PRIu64 ",\"bytes_byte\":%.4f,\"beside_shard\":%.2f}\n"
                   : "held at %u+%u, values of %" PRIu64 " bytes under keys of %" PRIu64
                     ", %" PRIu64 " of them\n  %" PRIu64 " bytes in %" PRIu64
                     " shards: %.4f a byte stored, %.2f a shard beside key and payload\n",
           info->k, info->m, o->value_size, o->key_size, o->records, held->bytes, held->shards,
           (double)held->bytes / stored, beside / (double)held->shards);
    fflush(stdout);
}

static int measure(const struct bench_options *o, const char *conf, struct sherd_client *client)
{
    struct sherd_cluster_info info = {0};
    struct sum before = {0}, held = {0};
    struct bench_key first = bench_key_of(0, (size_t)o->value_size, (size_t)o->key_size);
    int code = bench_node_map(client, &info);

    if (code == 0 && bench_node_find(conf, NULL, &first) == SHERD_OK)
        return bench_fail(BENCH_ENVIRONMENT, "the keys are there already, as after 'load': take "
                                             "another --value or --key, or an empty cluster");
    if (code == 0) code = look_at_all(client, &info, &before);
    if (code == 0) code = bench_workers_pass(o, conf, false);
    if (code == 0) code = wait_for_all(client, &info, o->records, &before, &held);
    if (code == 0) print_result(o, &info, &held);
    return code;
}

/* ---- The same of another store ---- */

static void print_rival(const struct bench_options *o, const struct bench_rival_held *before,
                        const struct bench_rival_held *after)
{
    double stored = (double)o->value_size * (double)o->records;
    double used = after->used < before->used ? 0 : (double)(after->used - before->used) / stored;
    double resident = after->resident < before->resident
                          ? 0
                          : (double)(after->resident - before->resident) / stored;

    printf(o->json ? "{\"workload\":\"held\",\"system\":\"%s\",\"value\":%" PRIu64
                     ",\"key\":%" PRIu64 ",\"records\":%" PRIu64
                     ",\"bytes_byte\":%.4f,\"rss_byte\":%.4f}\n"
                   : "held by %s, values of %" PRIu64 " bytes under keys of %" PRIu64 ", %" PRIu64
                     " of them\n  %.4f a byte stored by its own account (0: it has none), %.4f by "
                     "RSS\n",
           o->with, o->value_size, o->key_size, o->records, used, resident);
}

static int measure_rival(const struct bench_options *o)
{
    struct bench_rival *rival = NULL;
    struct bench_rival_held before, after;
    int code = bench_rival_start(o->with, BENCH_RIVAL_MEMORY, o, &rival);

    if (code != 0) return code;
    code = bench_rival_held(rival, &before);
    if (code == 0) code = bench_rival_fill(rival);
    bench_sleep_ms(RIVAL_REST_MS);
    if (code == 0) code = bench_rival_held(rival, &after);
    bench_rival_stop(rival);
    if (code == 0) print_rival(o, &before, &after);
    return code;
}

static int run(const struct bench_options *o)
{
    struct sherd_client *client = NULL;
    char conf[BENCH_PATH_SIZE];
    int code;

    if (o->value_size == 0)
        return bench_fail(BENCH_USAGE,
                          "--value must not be 0: an empty value has no bytes to compare with");
    if (o->with != NULL) return measure_rival(o);
    code = bench_cluster_conf(o, conf);
    if (code == 0) code = bench_node_client(conf, &client);
    if (code == 0) code = measure(o, conf, client);
    sherd_close(client);
    return code;
}

const struct bench_command bench_held = {
    .name = "held",
    .summary = "bytes held by all nodes for each byte stored",
    .help =
        "Stores the keys, which must be new, and asks the nodes how much more they hold. Beside "
        "key\n"
        "and payload of a shard is everything else: its metadata, the index, what the allocator\n"
        "keeps and rounds up. With --with it stores them in another store instead.\n\n"
        "  sherd-bench held --dir /tmp/six --value 1KiB --key 24 --records 100000\n"
        "  sherd-bench held --with redis-wait --value 1KiB --key 24 --records 100000\n",
    .options = BENCH_TAKES(DIR) | BENCH_TAKES(CONF) | BENCH_TAKES(VALUE) | BENCH_TAKES(KEY) |
               BENCH_TAKES(RECORDS) | BENCH_TAKES(DEPTH) | BENCH_TAKES(TIMEOUT) | BENCH_TAKES(WITH),
    .run = run,
};
