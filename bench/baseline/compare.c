/* compare.c - sherd-bench compare: the same load on sherd and on what others would pick instead. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/baseline/engines.h"
#include "bench/baseline/rival.h"
#include "bench/cluster/cluster.h"
#include "bench/load/plan.h"

enum {
    RIVALS_MAX = 8,
    SYSTEMS_MAX = RIVALS_MAX + 2, /* 0 is sherd; see system_count() */
    TRIALS_MAX = 2,               /* writes and reads, B and C, or the one of -w */
};

/* Of a trial's figures, in JSON. */
static const struct names {
    const char *theirs, *ours, *times;
} of_writes = {"write_ops_s", "sherd_write_ops_s", "sherd_writes_times"},
  of_reads = {"read_ops_s", "sherd_read_ops_s", "sherd_reads_times"},
  of_any = {"their_ops_s", "sherd_ops_s", "sherd_times"};

/* One workload, on each system. */
struct trial {
    const struct names *names;
    struct bench_workload load;
    struct bench_work work;
    double rates[SYSTEMS_MAX][BENCH_RUNS_MAX];
};

struct comparison {
    const struct bench_options *options;
    char conf[BENCH_PATH_SIZE];
    struct bench_rival *rivals[RIVALS_MAX];
    size_t count, trial_count;
    struct trial trials[TRIALS_MAX];
};

/* ---- Measuring ---- */

/* If sherd has a near cache, the last system is sherd without it. */
static size_t system_count(const struct comparison *c)
{
    return 1 + c->count + (c->options->near_bytes != 0);
}

static int add_trial(struct comparison *c, const char *workload, const struct names *names)
{
    struct trial *t = &c->trials[c->trial_count++];
    struct bench_options o = *c->options;
    int code;

    o.workload = workload;
    code = bench_plan(&o, &t->load, &t->work);
    t->work.conf = c->conf;
    t->names = names;
    if (code == 0 && t->load.share[BENCH_SCAN] > 0)
        return bench_fail(BENCH_USAGE, "-w %s has scans, which the others are not asked for",
                          workload);
    return code;
}

static int add_trials(struct comparison *c)
{
    int code;

    if (c->options->workload != NULL) return add_trial(c, c->options->workload, &of_any);
    if (c->options->near_bytes != 0) {
        code = add_trial(c, "b", &of_any);
        return code != 0 ? code : add_trial(c, "c", &of_any);
    }
    code = add_trial(c, "write", &of_writes);
    return code != 0 ? code : add_trial(c, "read", &of_reads);
}

/* All records are there before any time counts: to write over a value is faster than to find new
 * memory for it. */
static int fill(const struct comparison *c)
{
    int code = bench_workers_pass(c->options, c->conf, false);

    for (size_t i = 0; i < c->count && code == 0; i++)
        code = bench_rival_fill(c->rivals[i]);
    return code;
}

static int measure(const struct comparison *c, struct trial *t, size_t run)
{
    int code = bench_workers_rate(&t->work, &t->rates[0][run]);

    for (size_t i = 0; i < c->count && code == 0; i++)
        code = bench_rival_rate(c->rivals[i], &t->work, &t->rates[i + 1][run]);
    if (code == 0 && t->work.near_bytes != 0) {
        struct bench_work plain = t->work;

        plain.near_bytes = 0;
        code = bench_workers_rate(&plain, &t->rates[c->count + 1][run]);
    }
    t->work.seed++;
    return code;
}

/* ---- The table ---- */

static const char *name_of(const struct comparison *c, size_t system)
{
    if (system == 0) return c->options->near_bytes != 0 ? "sherd-near" : "sherd";
    return system > c->count ? "sherd" : bench_rival_name(c->rivals[system - 1]);
}

/* Medians, in operations a second. */
struct figures {
    double ours, theirs, times;
};

static struct figures figures_of(const struct comparison *c, size_t trial, size_t system)
{
    const struct trial *t = &c->trials[trial];
    const double *ours = t->rates[0], *theirs = t->rates[system];
    size_t runs = (size_t)c->options->runs;

    return (struct figures){bench_middle(ours, runs), bench_middle(theirs, runs),
                            bench_ratio_of_medians(ours, theirs, runs)};
}

/* One line with the trials from `first` to `last`. */
static void print_json_line(const struct comparison *c, size_t system, size_t first, size_t last)
{
    const struct bench_options *o = c->options;

    printf("{\"workload\":\"compare\",\"system\":\"%s\",\"value\":%llu,\"depth\":%llu,",
           name_of(c, system), (unsigned long long)o->value_size, (unsigned long long)o->depth);
    if (c->trials[first].names == &of_any)
        printf("\"of\":\"%s\",\"wanted\":\"%s\",",
               o->workload ? o->workload : c->trials[first].load.name,
               bench_wanted_names[c->trials[first].load.wanted]);
    if (o->near_bytes != 0) printf("\"near_cache\":%llu,", (unsigned long long)o->near_bytes);
    for (size_t i = first; i <= last; i++) {
        const struct names *names = c->trials[i].names;
        struct figures f = figures_of(c, i, system);

        printf("\"%s\":%.0f,\"%s\":%.0f,\"%s\":%.3f,", names->theirs, f.theirs, names->ours, f.ours,
               names->times, f.times);
    }
    printf("\"quorum\":%s}\n", o->quorum ? "true" : "false");
}

/* Writes and reads share a line, because their figures have different names. */
static void print_json(const struct comparison *c, size_t system)
{
    size_t step = c->trials[0].names == &of_any ? 1 : c->trial_count;

    for (size_t i = 0; i < c->trial_count; i += step)
        print_json_line(c, system, i, i + step - 1);
}

static void print_table(const struct comparison *c)
{
    const struct bench_options *o = c->options;

    printf("values of %llu bytes, %llu at once; medians of %llu runs, side by side\n"
           "%-18s %-12s %10s %21s\n",
           (unsigned long long)o->value_size, (unsigned long long)o->depth,
           (unsigned long long)o->runs, "workload", "store", "ops/s",
           o->near_bytes != 0 ? "near, times as many" : "sherd, times as many");
    for (size_t i = 0; i < c->trial_count; i++) {
        const struct bench_workload *load = &c->trials[i].load;

        for (size_t system = 0; system < system_count(c); system++) {
            struct figures f = figures_of(c, i, system);
            printf("%-6s %-11s %-12s %10.0f %21.2f\n", load->name, bench_wanted_names[load->wanted],
                   name_of(c, system), f.theirs, f.times);
        }
    }
}

/* ---- The command ---- */

/* "redis-wait,redis" */
static int start_rivals(struct comparison *c, const char *names)
{
    char copy[128], *rest = copy, *name;
    int code = 0;

    if (snprintf(copy, sizeof(copy), "%s", names) >= (int)sizeof(copy))
        return bench_fail(BENCH_USAGE, "--with is too long");
    while (code == 0 && (name = strsep(&rest, ",")) != NULL) {
        if (c->count == RIVALS_MAX) return bench_fail(BENCH_USAGE, "--with: too many");
        code = bench_rival_start(name, BENCH_RIVAL_SPEED, c->options, &c->rivals[c->count]);
        if (code == 0) c->count++;
    }
    return code;
}

static int compare_stores(const struct bench_options *o)
{
    const char *usual = o->near_bytes != 0 ? "redis" : "redis-wait,redis,memcached,etcd";
    struct comparison *c = calloc(1, sizeof(*c));
    int code;

    if (c == NULL) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    c->options = o;
    code = add_trials(c);
    if (code == 0) code = bench_cluster_conf(o, c->conf);
    if (code == 0) code = start_rivals(c, o->with != NULL ? o->with : usual);
    if (code == 0) code = fill(c);
    for (size_t run = 0; run < o->runs; run++)
        for (size_t i = 0; i < c->trial_count && code == 0; i++)
            code = measure(c, &c->trials[i], run);
    if (code == 0 && !o->json) print_table(c);
    for (size_t i = 0; i < system_count(c) && code == 0 && o->json; i++)
        print_json(c, i);
    for (size_t i = 0; i < c->count; i++)
        bench_rival_stop(c->rivals[i]);
    free(c);
    return code;
}

static int run(const struct bench_options *o)
{
    const char *conf = getenv("SHERD_CONF");
    bool names_other = o->dir != NULL || o->conf != NULL || o->with != NULL || o->near_bytes != 0;

    if (o->wanted != NULL && o->workload == NULL)
        return bench_fail(BENCH_USAGE, "--wanted goes with -w");
    if (o->engines && names_other)
        return bench_fail(BENCH_USAGE, "--engines starts clusters of its own: leave out --dir, "
                                       "--conf, --with and --near-cache");
    if (o->engines || (!names_other && (conf == NULL || conf[0] == '\0')))
        return bench_engines_compare(o);
    if (o->base_port != 0) return bench_fail(BENCH_USAGE, "--base-port goes with --engines");
    return compare_stores(o);
}

const struct bench_command bench_compare = {
    .name = "compare",
    .summary = "the same load on erasure coding, replication and Raft, or on other stores",
    .help =
        "Measures the workloads write and read, or the one of -w (see run --help).\n\n"
        "With --engines, or without a cluster, it starts three clusters on disk under $TMPDIR:\n"
        "six nodes at 4+2, three at 1+2, and three with three members of etcd for Raft. It\n"
        "shows rate, latency, and the processor time and memory of all their processes.\n\n"
        "With a cluster, it compares that with Redis, memcached and etcd (not for -w e). It\n"
        "starts them on loopback, all in memory, and stops them in the end. redis-wait has a\n"
        "primary and two replicas, and waits for both with each batch that writes: like 4+2,\n"
        "it bears the loss of two. Of etcd there are three. The last column says how many\n"
        "times as fast sherd is.\n\n"
        "With --near-cache it runs YCSB B and C on sherd with that cache (sherd-near), on one\n"
        "Redis, and on sherd without it. Each run begins with an empty cache and a warm-up.\n\n"
        "  sherd-bench compare --dir /tmp/six --near-cache 256MiB --operations 2000000\n"
        "  sherd-bench compare --engines --depth 1 --records 2000\n"
        "  sherd-bench compare --dir /tmp/six -w b --with redis-wait,etcd\n"
        "  sherd-bench compare --dir /tmp/six --value 64KiB --records 5000\n"
        "  sherd-bench compare --dir /tmp/six --with redis-wait --json\n",
    .options = BENCH_TAKES(DIR) | BENCH_TAKES(CONF) | BENCH_TAKES(WITH) | BENCH_TAKES(WORKLOAD) |
               BENCH_TAKES(WANTED) | BENCH_TAKES(OPERATIONS) | BENCH_TAKES(RECORDS) |
               BENCH_TAKES(VALUE) | BENCH_TAKES(KEY) | BENCH_TAKES(DEPTH) | BENCH_TAKES(RUNS) |
               BENCH_TAKES(TIMEOUT) | BENCH_TAKES(QUORUM) | BENCH_TAKES(ENGINES) |
               BENCH_TAKES(BASE_PORT) | BENCH_TAKES(NEAR_CACHE),
    .run = run,
};
