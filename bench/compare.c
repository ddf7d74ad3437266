/* compare.c - sherd-bench compare: the same load on sherd and on what others would pick instead. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/cluster.h"
#include "bench/rival.h"
#include "bench/workers.h"

enum { RIVALS_MAX = 8 };

/* Operations a second of one system; [0]: sherd. */
struct figures {
    double writes[BENCH_RUNS_MAX], reads[BENCH_RUNS_MAX];
};

struct comparison {
    const struct bench_options *options;
    const char *conf;
    struct bench_rival *rivals[RIVALS_MAX];
    size_t count;
    struct figures figures[RIVALS_MAX + 1];
};

/* System i, 0 being sherd. */
static int pass(const struct comparison *c, size_t i, bool reads, double *rate)
{
    return i == 0 ? bench_workers_pass(c->options, c->conf, reads, rate)
                  : bench_rival_pass(c->rivals[i - 1], reads, rate);
}

/* All records are there before any time counts: to write over a value is faster than to find new
 * memory for it. */
static int fill(const struct comparison *c)
{
    int code = 0;

    for (size_t i = 0; i <= c->count && code == 0; i++)
        code = pass(c, i, false, NULL);
    return code;
}

static int measure(struct comparison *c, size_t run)
{
    int code = 0;

    for (int reads = 0; reads <= 1; reads++) {
        for (size_t i = 0; i <= c->count && code == 0; i++) {
            struct figures *f = &c->figures[i];
            code = pass(c, i, reads, reads ? &f->reads[run] : &f->writes[run]);
        }
    }
    return code;
}

static void print_one(const struct comparison *c, size_t i)
{
    const struct bench_options *o = c->options;
    const struct figures *ours = &c->figures[0], *f = &c->figures[i];
    const char *name = i == 0 ? "sherd" : bench_rival_name(c->rivals[i - 1]);
    double writes = bench_middle(f->writes, o->runs), reads = bench_middle(f->reads, o->runs);
    double times_writes = bench_ratio_of_medians(ours->writes, f->writes, o->runs);
    double times_reads = bench_ratio_of_medians(ours->reads, f->reads, o->runs);

    if (o->json)
        printf("{\"workload\":\"compare\",\"system\":\"%s\",\"value\":%llu,\"depth\":%llu,"
               "\"write_ops_s\":%.0f,\"read_ops_s\":%.0f,"
               "\"sherd_write_ops_s\":%.0f,\"sherd_read_ops_s\":%.0f,"
               "\"sherd_writes_times\":%.3f,\"sherd_reads_times\":%.3f,\"quorum\":%s}\n",
               name, (unsigned long long)o->value_size, (unsigned long long)o->depth, writes, reads,
               bench_middle(ours->writes, o->runs), bench_middle(ours->reads, o->runs),
               times_writes, times_reads, o->quorum ? "true" : "false");
    else
        printf("%-12s %10.0f %10.0f %12.2f %12.2f\n", name, writes, reads, times_writes,
               times_reads);
}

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

static int run(const struct bench_options *o)
{
    struct comparison *c = calloc(1, sizeof(*c));
    char conf[BENCH_PATH_SIZE];
    int code = bench_cluster_conf(o, conf);

    if (c == NULL) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    c->options = o;
    c->conf = conf;
    if (code == 0)
        code = start_rivals(c, o->with != NULL ? o->with : "redis-wait,redis,memcached,etcd");
    if (code == 0) code = fill(c);
    for (size_t i = 0; i < o->runs && code == 0; i++)
        code = measure(c, i);
    if (code == 0 && !o->json)
        printf("values of %llu bytes, %llu at once; medians of %llu runs, side by side\n"
               "%60s\n"
               "%-12s %10s %10s %12s %12s\n",
               (unsigned long long)o->value_size, (unsigned long long)o->depth,
               (unsigned long long)o->runs, "sherd, times as many", "", "writes/s", "reads/s",
               "writes", "reads");
    for (size_t i = 0; i <= c->count && code == 0; i++)
        print_one(c, i);
    for (size_t i = 0; i < c->count; i++)
        bench_rival_stop(c->rivals[i]);
    free(c);
    return code;
}

const struct bench_command bench_compare = {
    .name = "compare",
    .summary = "the same load on sherd, Redis, memcached and etcd, side by side",
    .help = "Starts the others on loopback, all in memory, and stops them in the end. redis-wait "
            "has a\n"
            "primary and two replicas, and waits for both with each batch: like 4+2, it bears the "
            "loss\n"
            "of two. Of etcd there are three. The last columns say how many times as fast sherd "
            "is.\n\n"
            "  sherd-bench compare --dir /tmp/six --value 64KiB --records 5000\n"
            "  sherd-bench compare --dir /tmp/six --with redis-wait --json\n",
    .options = BENCH_TAKES(DIR) | BENCH_TAKES(CONF) | BENCH_TAKES(WITH) | BENCH_TAKES(RECORDS) |
               BENCH_TAKES(VALUE) | BENCH_TAKES(KEY) | BENCH_TAKES(DEPTH) | BENCH_TAKES(RUNS) |
               BENCH_TAKES(TIMEOUT) | BENCH_TAKES(QUORUM),
    .run = run,
};
