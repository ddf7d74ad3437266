/* simulate.c - `sherd-bench simulate`: the keeper's placement code under a synthetic load. */
#include <jansson.h>
#include <math.h>
#include <stdio.h>

#include "bench/balance/model.h"
#include "bench/bench.h"
#include "bench/load/zipf.h"
#include "coord/balance/relief.h"

enum {
    K = 4,
    PARITY = 2,
    NODES = 9,
    DURATION_MS = 30 * 60 * 1000,
    MOVES_A_SECOND = 4,
    OWN_PERCENT = 40,     /* how busy and how full the namespace makes the mean node */
    FOREIGN_PERCENT = 55, /* what other work adds on one node */
};

enum scenario { EVEN, BUSY, FULL, SCENARIOS };

static const char *const scenario_names[SCENARIOS] = {"even", "busy", "full"};
static const char *const policy_names[SHERD_POLICIES] = {"rendezvous", "round-robin", "random",
                                                         "least-used", "two-choices"};

/* The share of each partition in the requests and in the keys. */
struct trace {
    double requests[SHERD_DEFAULT_PARTITIONS], keys[SHERD_DEFAULT_PARTITIONS];
};

struct simulation {
    const struct trace *trace;
    enum scenario scenario;
    uint16_t odd_node;
    struct model *model;
    double busy[SHERD_NODES_MAX], full[SHERD_NODES_MAX]; /* percent; above 100 is overload */
    struct sherd_strain strains[SHERD_NODES_MAX];
    uint32_t moves, last_move_s;
};

static size_t partition_of(uint64_t key, uint64_t seed)
{
    struct bench_random hash = {key ^ seed};

    return bench_random_next(&hash) % SHERD_DEFAULT_PARTITIONS;
}

static void make_trace(const struct bench_options *o, struct trace *t)
{
    struct bench_random random = {o->seed};
    uint64_t seed = bench_random_next(&random);
    struct bench_zipf zipf;

    *t = (struct trace){0};
    if (o->zipf) bench_zipf_init(&zipf, o->records);
    for (uint64_t key = 0; key < o->records; key++)
        t->keys[partition_of(key, seed)] += 1 / (double)o->records;
    for (uint64_t i = 0; i < o->operations; i++) {
        uint64_t key = o->zipf ? bench_zipf_next(&zipf, &random)
                               : (uint64_t)(bench_random_share(&random) * (double)o->records);

        t->requests[partition_of(key, seed)] += 1 / (double)o->operations;
    }
}

static void measure(struct simulation *s)
{
    const struct sherd_map *map = s->model->map;
    double scale = (double)OWN_PERCENT * map->node_count / (K + PARITY);

    for (uint16_t i = 0; i < map->node_count; i++) {
        s->busy[i] = i == s->odd_node && s->scenario == BUSY ? FOREIGN_PERCENT : 0;
        s->full[i] = i == s->odd_node && s->scenario == FULL ? FOREIGN_PERCENT : 0;
    }
    for (uint16_t p = 0; p < map->partition_count; p++) {
        for (int slot = 0; slot < K + PARITY; slot++) {
            s->busy[map->partitions[p].node[slot]] += scale * s->trace->requests[p];
            s->full[map->partitions[p].node[slot]] += scale * s->trace->keys[p];
        }
    }
    for (uint16_t i = 0; i < map->node_count; i++)
        s->strains[i] =
            (struct sherd_strain){(uint8_t)fmin(s->busy[i], 100), (uint8_t)fmin(s->full[i], 100)};
}

static void play(struct simulation *s, uint8_t policy, uint16_t nodes, uint64_t duration_ms)
{
    struct model *m = s->model;
    bool may_move = true;

    for (uint16_t i = 0; i < nodes; i++)
        model_add_node(m, 1, 0);
    m->map->pools.list[0].policy = policy;
    measure(s);
    for (uint16_t i = 0; s->scenario == FULL && i < nodes; i++)
        m->membership.members[i].strain = s->strains[i];
    model_add_namespace(m, K, PARITY);
    for (uint64_t now_ms = 1000; now_ms <= duration_ms; now_ms += 1000) {
        uint32_t made = may_move ? model_step(m, MOVES_A_SECOND) : 0;

        s->moves += made;
        if (made != 0) s->last_move_s = (uint32_t)(now_ms / 1000);
        measure(s);
        /* As in a cluster, no time counts toward relief while slots move. */
        may_move = made != 0 || sherd_relief_step(&m->membership.moves.relief, m->map, s->strains,
                                                  m->usable, now_ms);
    }
}

static double highest(const double *loads, size_t count)
{
    double most = 0;

    for (size_t i = 0; i < count; i++)
        most = fmax(most, loads[i]);
    return most;
}

static double imbalance(const double *loads, size_t count)
{
    double sum = 0;

    for (size_t i = 0; i < count; i++)
        sum += loads[i];
    return highest(loads, count) * (double)count / sum;
}

static void print_result(const struct simulation *s, uint8_t policy, bool is_json)
{
    size_t count = s->model->map->node_count;
    uint32_t slots[SHERD_NODES_MAX];
    json_t *nodes, *all;

    model_count(s->model, slots);
    if (!is_json) {
        printf("%-8s %-12s %7.0f%% %9.2f %7.0f%% %9.2f %6u %6u %7u s\n",
               scenario_names[s->scenario], policy_names[policy], highest(s->busy, count),
               imbalance(s->busy, count), highest(s->full, count), imbalance(s->full, count),
               slots[s->odd_node], s->moves, s->last_move_s);
        return;
    }
    nodes = json_array();
    for (size_t i = 0; i < count; i++)
        json_array_append_new(nodes,
                              json_pack("{s:i,s:f,s:f}", "slots", (int)slots[i], "busy_percent",
                                        s->busy[i], "full_percent", s->full[i]));
    all = json_pack("{s:s,s:s,s:f,s:f,s:i,s:i,s:o}", "scenario", scenario_names[s->scenario],
                    "policy", policy_names[policy], "busy_imbalance", imbalance(s->busy, count),
                    "full_imbalance", imbalance(s->full, count), "moves", (int)s->moves,
                    "last_move_s", (int)s->last_move_s, "nodes", nodes);
    json_dumpf(all, stdout, JSON_COMPACT | JSON_REAL_PRECISION(4));
    putchar('\n');
    json_decref(all);
}

static int run(const struct bench_options *o)
{
    uint64_t nodes = bench_is_given(o, BENCH_SERVERS) ? o->servers : NODES;
    struct trace trace;

    if (nodes < K + PARITY)
        return bench_fail(BENCH_USAGE, "--servers: the code 4+2 needs %d or more", K + PARITY);
    if (o->node >= nodes) return bench_fail(BENCH_USAGE, "--node must be below --servers");
    make_trace(o, &trace);
    if (!o->json)
        puts("scenario policy        busiest  max/mean  fullest  max/mean  slots  moves last move");
    for (enum scenario scenario = EVEN; scenario < SCENARIOS; scenario++) {
        for (unsigned policy = 0; policy < SHERD_POLICIES; policy++) {
            struct simulation s = {.trace = &trace,
                                   .scenario = scenario,
                                   .odd_node = (uint16_t)o->node,
                                   .model = model_new()};

            play(&s, (uint8_t)policy, (uint16_t)nodes,
                 o->duration_ms != 0 ? o->duration_ms : DURATION_MS);
            print_result(&s, (uint8_t)policy, o->json);
            model_free(s.model);
        }
    }
    return BENCH_OK;
}

const struct bench_command bench_simulate = {
    .name = "simulate",
    .summary = "compare the placement policies on a synthetic load, without a cluster",
    .help = "It runs the keeper's planner on nine nodes at 4+2, or on --servers, for 30 simulated\n"
            "minutes. The namespace makes the mean node 40% busy and 40% full. In the scenario\n"
            "'busy', other work then adds 55 points to --node. In 'full', other data has taken\n"
            "55% of that node beforehand. 'slots' are those that it holds in the end. max/mean\n"
            "is 1 where all nodes are used alike. The same options give the same result.\n\n"
            "  sherd-bench simulate\n"
            "  sherd-bench simulate --zipf --servers 16 --json\n",
    .options = BENCH_TAKES(SERVERS) | BENCH_TAKES(NODE) | BENCH_TAKES(ZIPF) | BENCH_TAKES(RECORDS) |
               BENCH_TAKES(OPERATIONS) | BENCH_TAKES(DURATION) | BENCH_TAKES(SEED),
    .run = run,
};
