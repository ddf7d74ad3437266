/* goals.c - how fast sherd is to be: a table. */
#include "bench/report/goals.h"

#include "bench/bench.h"

/* As many records as take about a second. */
#define KIB_1     "--value 1KiB --records 60000"
#define KIB_4     "--value 4KiB --records 40000"
#define KIB_64    "--value 64KiB --records 5000"
#define MIB_1     "--value 1MiB --records 500"
#define KEYS_10_4 "--value 100 --records 10000"
#define KEYS_10_7 "--value 100 --records 10000000"

/* ZeroMQ alone with what six nodes are sent for these values: a shard and its head. */
#define CEILING_1K  "--runs 1 --record 330 --operations 60000"
#define CEILING_4K  "--runs 1 --record 1100 --operations 40000"
#define CEILING_64K "--runs 1 --record 16458 --operations 5000"
#define CEILING_1M  "--runs 1 --record 262218 --operations 500"
#define CEILING_ONE "--runs 1 --record 330 --batch 1 --depth 1 --operations 5000"

/* What is judged of a `compare`, and by what. */
#define SETS_BESIDE "sherd_write_ops_s", "write_ops_s"
#define GETS_BESIDE "sherd_read_ops_s", "read_ops_s"

/* At a fixed rate: in a closed loop, a stall of all reads would be 64 of them, too few for p99. */
#define STEADY_READS "run -w read --duration 2s --target 15000"

/* One by one, as they come, these take from two thirds to nine tenths of two processors. */
#define SOME_LOAD "run -w a --target 1500"
#define FEW_KEYS  "--value 64KiB --records 25000"
#define MANY_KEYS "--value 1KiB --records 300000"

/* Formatted by hand: clang-format cannot read tables of macros. */
/* clang-format off */
#define AT_LEAST(number) .sense = BENCH_AT_LEAST, .limit = number
#define AT_MOST(number) .sense = BENCH_AT_MOST, .limit = number

#define CODEC(code, size)                                                                          \
    {1, "encode " code ", " size ", beside ISA-L", "encode_gb_s", "isal_encode_gb_s",              \
     .ours = {BENCH_ALONE, "codec --cell 50 --code " code " --value " size, ""}, AT_LEAST(0.9)},   \
    {1, "decode " code ", " size ", beside ISA-L", "decode_gb_s", "isal_decode_gb_s",              \
     .ours = {BENCH_ALONE, "codec --cell 50 --code " code " --value " size, ""}, AT_LEAST(0.9)}

/* `sets`, `gets`: so many to a message as the client has, by the counters of the nodes. */
#define CEILING(size, records, limits, sets, gets)                                                 \
    {2, "set " size ", beside ZeroMQ", "ops_s",                                                    \
     .ours = {BENCH_SIX, "run -w write", records},                                                 \
     .beside = {BENCH_ALONE, "ceiling --set --batch " #sets " " limits, ""}, AT_LEAST(0.75)},      \
    {2, "set " size ", beside ZeroMQ; a quorum", "ops_s",                                          \
     .ours = {BENCH_SIX, "run -w write --quorum", records},                                        \
     .beside = {BENCH_ALONE, "ceiling --set --quorum --batch " #sets " " limits, ""},              \
     AT_LEAST(0.75)},                                                                              \
    {2, "get " size ", beside ZeroMQ", "ops_s",                                                    \
     .ours = {BENCH_SIX, "run -w read", records},                                                  \
     .beside = {BENCH_ALONE, "ceiling --get --batch " #gets " " limits, ""}, AT_LEAST(0.75)}

#define REDIS_WAIT(size, records, number)                                                          \
    {3, "set " size ", beside redis-wait; all nodes", SETS_BESIDE,                                 \
     .ours = {BENCH_SIX, "compare --runs 1 --with redis-wait", records}, AT_LEAST(number)},        \
    {3, "set " size ", beside redis-wait; a quorum", SETS_BESIDE,                                  \
     .ours = {BENCH_SIX, "compare --runs 1 --quorum --with redis-wait", records}, AT_LEAST(number)}

#define REDIS(size, records, number)                                                               \
    {4, "get " size ", beside one Redis", GETS_BESIDE,                                             \
     .ours = {BENCH_SIX, "compare --runs 1 --with redis", records}, AT_LEAST(number)}

#define HELD(size, records)                                                                        \
    {5, "memory of values of " size ", beside redis-wait", "bytes_byte",                           \
     .ours = {BENCH_SIX, "held --key 24", records},                                                \
     .beside = {BENCH_ALONE, "held --key 24 --with redis-wait", records}, AT_MOST(0.45),           \
     .once = true}

/* The rebuild must outlast a second of warm-up and the run, whose ten seconds include two of the
 * maps that admit rebuilt partitions. The node is killed and started during the warm-up, because
 * that alone takes two processors a tenth of a second. */
#define REBUILD(what, field, load, place, records)                                                 \
    {10, what " during a rebuild: p99 beside none", "kinds." field ".us.p99",                      \
     .ours = {place, load " --duration 10s --at warmup start-empty:3", records},                   \
     .beside = {place, load " --duration 10s", records}, AT_MOST(1.5), .rebuilds_s = 11}

#define REBUILDS(size, place, records)                                                             \
    REBUILD("get " size, "read", SOME_LOAD, place, records),                                       \
    REBUILD("set " size, "update", SOME_LOAD, place, records),                                     \
    REBUILD("set " size " with a quorum", "update", SOME_LOAD " --quorum", place, records)

#define SCALE(what, load)                                                                          \
    {11, "processor time of " what ": 8 clients beside 1", "cpu_us_op",                            \
     .ours = {BENCH_SIX, "run -w " load " --clients 8", KIB_1},                                    \
     .beside = {BENCH_SIX, "run -w " load, KIB_1}, AT_MOST(1.2)},                                  \
    {11, "processor time of " what ": 12 nodes beside 6", "cpu_us_op",                             \
     .ours = {BENCH_TWELVE, "run -w " load, KIB_1},                                                \
     .beside = {BENCH_SIX, "run -w " load, KIB_1}, AT_MOST(1.2)}

#define GROWN(what, options)                                                                       \
    {11, "processor time an operation: 10^7 keys beside 10^4" what, "cpu_us_op",                   \
     .ours = {BENCH_THREE_MORE, "run -w a --operations 100000" options, KEYS_10_7},                \
     .beside = {BENCH_THREE, "run -w a --operations 100000" options, KEYS_10_4}, AT_MOST(1.2)}

#define DEATH(what, ack)                                                                           \
    {12, "operations that fail while a node dies and comes back empty" what, "failed",             \
     .ours = {BENCH_SIX, "run -w a --target 2500 --at 33% kill:3 --at 66% start-empty:3"           \
              " --verify" ack, "--value 1KiB --records 10000"},                                    \
     .sense = BENCH_IN_NO_RUN}

const struct bench_goal bench_goals[] = {
    CODEC("4+2", "4KiB"), CODEC("4+2", "64KiB"), CODEC("4+2", "1MiB"),
    CODEC("8+3", "4KiB"), CODEC("8+3", "64KiB"), CODEC("8+3", "1MiB"),
    CODEC("10+4", "4KiB"), CODEC("10+4", "64KiB"), CODEC("10+4", "1MiB"),

    CEILING("1 KiB", KIB_1, CEILING_1K, 64, 64), CEILING("4 KiB", KIB_4, CEILING_4K, 64, 64),
    CEILING("64 KiB", KIB_64, CEILING_64K, 16, 32), CEILING("1 MiB", MIB_1, CEILING_1M, 4, 2),

    REDIS_WAIT("1 KiB", KIB_1, 0.8), REDIS_WAIT("4 KiB", KIB_4, 1.0),
    REDIS_WAIT("64 KiB", KIB_64, 1.5), REDIS_WAIT("1 MiB", MIB_1, 2.0),

    REDIS("1 KiB", KIB_1, 0.25), REDIS("64 KiB", KIB_64, 0.8), REDIS("1 MiB", MIB_1, 0.6),

    HELD("4 KiB", "--value 4KiB --records 20000"), HELD("16 KiB", "--value 16KiB --records 10000"),
    HELD("64 KiB", KIB_64), HELD("1 MiB", MIB_1),
    /* Redis's allocator rounds a power of two and its head up by a quarter; this it hardly does. */
    HELD("5000 bytes", "--value 5000 --records 20000"),

    {6, "put 1 KiB, beside three etcd", SETS_BESIDE,
     .ours = {BENCH_SIX, "compare --runs 1 --with etcd", "--value 1KiB --records 20000"},
     AT_LEAST(10)},
    {6, "get 1 KiB, beside three etcd", GETS_BESIDE,
     .ours = {BENCH_SIX, "compare --runs 1 --with etcd", "--value 1KiB --records 20000"},
     AT_LEAST(20)},
    {6, "put 1 KiB, beside three etcd; a quorum", SETS_BESIDE,
     .ours = {BENCH_SIX, "compare --runs 1 --quorum --with etcd", "--value 1KiB --records 20000"},
     AT_LEAST(10)},

    {7, "set, one at a time: p50 beside one round of ZeroMQ", "latency_us.p50",
     .ours = {BENCH_SIX, "run -w write --depth 1", "--value 1KiB --records 5000"},
     .beside = {BENCH_ALONE, "ceiling --set " CEILING_ONE, ""}, AT_MOST(1.3)},
    {7, "set, one at a time: p50 beside one round of ZeroMQ; a quorum", "latency_us.p50",
     .ours = {BENCH_SIX, "run -w write --depth 1 --quorum", "--value 1KiB --records 5000"},
     .beside = {BENCH_ALONE, "ceiling --set --quorum " CEILING_ONE, ""}, AT_MOST(1.3)},
    {7, "get, one at a time: p50 beside one round of ZeroMQ", "latency_us.p50",
     .ours = {BENCH_SIX, "run -w read --depth 1", "--value 1KiB --records 5000"},
     .beside = {BENCH_ALONE, "ceiling --get " CEILING_ONE, ""}, AT_MOST(1.3)},

    {8, "get, two of six nodes dead, beside none", "ops_s",
     .ours = {BENCH_TWO_DEAD, "run -w read", KIB_1}, .beside = {BENCH_SIX, "run -w read", KIB_1},
     AT_LEAST(0.8)},
    {8, "get, one node 50 ms late, through a proxy: p99 beside none", "latency_us.p99",
     .ours = {BENCH_ONE_FAR, STEADY_READS, KIB_1},
     .beside = {BENCH_SIX, STEADY_READS, KIB_1}, AT_MOST(1.5)},
    {8, "get, one node stopped for 50 of every 51 ms: p99 beside none", "latency_us.p99",
     .ours = {BENCH_SIX, STEADY_READS " --at 0% slow:3:50ms", KIB_1},
     .beside = {BENCH_SIX, STEADY_READS, KIB_1}, AT_MOST(1.5)},

    {9, "rebuild of 1 MiB values, beside get", "mb_s", /* 0.8 of a node's share of it, 1/k */
     .ours = {BENCH_UNLIMITED, "rebuild --runs 1 --depth 16", "--value 1MiB --records 1000"},
     .beside = {BENCH_UNLIMITED, "run -w read", "--value 1MiB --records 1000"},
     AT_LEAST(0.2)},
    {9, "rebuild of 1 MiB values, MB/s", "mb_s",
     .ours = {BENCH_UNLIMITED, "rebuild --runs 1 --depth 16", "--value 1MiB --records 1000"},
     AT_LEAST(200)},
    {9, "rebuild of 1 KiB values, keys/s", "keys_s",
     .ours = {BENCH_UNLIMITED_MORE, "rebuild --runs 1", "--value 1KiB --records 200000"},
     AT_LEAST(50000)},

    REBUILDS("64 KiB", BENCH_SIX, FEW_KEYS),
    REBUILDS("1 KiB", BENCH_SIX_MORE, MANY_KEYS),

    SCALE("a set", "write"), SCALE("a set with a quorum", "write --quorum"),
    SCALE("a get", "read"), SCALE("an operation of YCSB A", "a"),
    SCALE("YCSB A with keys twice as hot", "a --wanted zipfian"),
    GROWN("", ""), GROWN("; a quorum", " --quorum"),
    GROWN("; no hot keys", " --wanted uniform"),

    DEATH("", ""), DEATH("; a quorum", " --quorum"),
};
/* clang-format on */

const size_t bench_goal_count = LEN(bench_goals);
