/* engines.c - see engines.h. Each engine has a cluster to itself, so that all the processor time
 * and memory of that cluster's processes are its own. */
#include "bench/baseline/engines.h"

#include <sherd/sherd.h>
#include <stdio.h>
#include <stdlib.h>

#include "bench/cluster/lab.h"
#include "bench/load/plan.h"

enum {
    RECORDS = 10000, /* unless --records says so */
    TRIALS_MAX = 2,  /* writes and reads, or the workload of -w */
    CREATE_TIMEOUT_MS = 30000,
};

static const struct engine {
    const char *name, *label;
    enum bench_place place;
    const char *ns; /* a Raft namespace, or NULL for `default` */
} engines[] = {
    {"erasure",     "erasure 4+2",     BENCH_CODED,      NULL  },
    {"replication", "replication 1+2", BENCH_REPLICATED, NULL  },
    {"raft",        "raft",            BENCH_ON_ETCD,    "raft"},
};

enum figure { RATE, P50_US, P99_US, SERVER_CPU_US, CLIENT_CPU_US, RESIDENT_BYTES, FIGURES };

/* One workload, on each engine. */
struct trial {
    struct bench_workload load;
    struct bench_work work;
    double figures[LEN(engines)][FIGURES][BENCH_RUNS_MAX];
};

struct comparison {
    struct bench_options options;
    struct bench_lab *lab;
    char confs[LEN(engines)][BENCH_PATH_SIZE];
    unsigned processes[LEN(engines)];
    size_t trial_count;
    struct trial trials[TRIALS_MAX];
    struct bench_tally tally;
};

/* ---- Preparing ---- */

static int add_trial(struct comparison *c, const char *workload)
{
    struct trial *t = &c->trials[c->trial_count++];
    struct bench_options o = c->options;

    o.workload = workload;
    return bench_plan(&o, &t->load, &t->work);
}

static int add_trials(struct comparison *c)
{
    const struct bench_options *o = &c->options;
    int code;

    if (o->value_size > SHERD_RAFT_VALUE_MAX)
        return bench_fail(BENCH_USAGE, "--value: Raft takes values of at most %d KiB",
                          SHERD_RAFT_VALUE_MAX >> 10);
    if (o->workload != NULL) return add_trial(c, o->workload);
    code = add_trial(c, "write");
    return code != 0 ? code : add_trial(c, "read");
}

static int create_raft_namespace(const char *conf, const char *name)
{
    struct sherd_options options = {.conf = conf, .timeout_ms = CREATE_TIMEOUT_MS};
    struct sherd_ns ns = {.engine = SHERD_NS_RAFT};
    struct sherd_client *client = NULL;
    enum sherd_outcome outcome = SHERD_NO_CLUSTER;
    char error[512] = "";
    int rc = sherd_open(&options, &client, error, sizeof(error));

    snprintf(ns.name, sizeof(ns.name), "%s", name);
    if (rc == 0) rc = sherd_ns_create(client, &ns, &outcome);
    sherd_close(client);
    if (rc == 0 && outcome == SHERD_OK) return 0;
    return bench_fail(BENCH_ENVIRONMENT, "cannot create a Raft namespace: %s",
                      error[0] != '\0' ? error : sherd_outcome_text(outcome));
}

/* All records are there before any time counts. */
static int prepare(struct comparison *c, size_t index)
{
    const struct engine *e = &engines[index];
    struct bench_options o = c->options;
    int code = 0;

    if (bench_lab_start(c->lab, e->place) != 0)
        return bench_fail(BENCH_ENVIRONMENT, "cannot start the cluster for %s", e->name);
    bench_lab_conf(c->lab, e->place, c->confs[index]);
    o.ns = e->ns;
    if (e->ns != NULL) code = create_raft_namespace(c->confs[index], e->ns);
    return code != 0 ? code : bench_workers_pass(&o, c->confs[index], false);
}

/* ---- Measuring ---- */

/* What a cluster has used at both ends of a run, without its warm-up. */
struct meter {
    const struct bench_lab *lab;
    enum bench_place place;
    struct bench_lab_use before, after;
};

static void begin_run(void *context)
{
    struct meter *m = context;

    m->before = bench_lab_use(m->lab, m->place);
}

static void go_on(void *context, const struct bench_tally *lately, double done)
{
    (void)context, (void)lately, (void)done;
}

static void end_run(void *context)
{
    struct meter *m = context;

    m->after = bench_lab_use(m->lab, m->place);
}

static int measure(struct comparison *c, struct trial *t, size_t index, size_t run)
{
    const struct engine *e = &engines[index];
    struct meter m = {.lab = c->lab, .place = e->place};
    const struct bench_watcher watcher = {begin_run, go_on, end_run, &m};
    double (*figures)[BENCH_RUNS_MAX] = t->figures[index];
    int code;

    t->work.conf = c->confs[index];
    t->work.ns = e->ns;
    code = bench_workers_run(&t->work, &watcher, &c->tally);
    if (code == 0) code = bench_tally_report_failures(&c->tally, e->name);
    if (code != 0) return code;
    if (m.before.missing + m.after.missing != 0)
        return bench_fail(BENCH_ENVIRONMENT, "a process of the cluster for %s has ended", e->name);

    double operations = (double)bench_tally_count(&c->tally);
    figures[RATE][run] = bench_tally_rate(&c->tally);
    figures[P50_US][run] = bench_seen_us(&c->tally.seen[BENCH_ALL], 0.5);
    figures[P99_US][run] = bench_seen_us(&c->tally.seen[BENCH_ALL], 0.99);
    figures[SERVER_CPU_US][run] = (double)(m.after.cpu_ns - m.before.cpu_ns) / 1e3 / operations;
    figures[CLIENT_CPU_US][run] = (double)c->tally.cpu_ns / 1e3 / operations;
    figures[RESIDENT_BYTES][run] = (double)m.after.resident_bytes;
    c->processes[index] = m.after.processes;
    return 0;
}

/* The engines take turns, so that other activity on the machine affects all of them. */
static int measure_all(struct comparison *c)
{
    int code = 0;

    for (size_t run = 0; run < c->options.runs; run++) {
        for (struct trial *t = c->trials; t < c->trials + c->trial_count; t++) {
            for (size_t i = 0; i < LEN(engines) && code == 0; i++)
                code = measure(c, t, i, run);
            t->work.seed++;
        }
    }
    return code;
}

/* ---- The table ---- */

static void print_row(const struct comparison *c, const struct trial *t, size_t index)
{
    const struct bench_options *o = &c->options;
    double f[FIGURES];

    for (size_t i = 0; i < FIGURES; i++)
        f[i] = bench_middle(t->figures[index][i], (size_t)o->runs);
    if (!o->json) {
        printf("%-8s %-15s %9.0f %8.2f %8.2f %9.1f %9.1f %9.0f %9u\n", t->load.name,
               engines[index].label, f[RATE], f[P50_US] / 1e3, f[P99_US] / 1e3, f[SERVER_CPU_US],
               f[CLIENT_CPU_US], f[RESIDENT_BYTES] / 1e6, c->processes[index]);
        return;
    }
    printf("{\"workload\":\"engines\",\"engine\":\"%s\",\"of\":\"%s\",\"records\":%llu,"
           "\"value\":%llu,\"depth\":%llu,\"ops_s\":%.0f,\"p50_us\":%.0f,\"p99_us\":%.0f,"
           "\"server_cpu_us\":%.1f,\"client_cpu_us\":%.1f,\"resident_bytes\":%.0f,"
           "\"processes\":%u}\n",
           engines[index].name, t->load.name, (unsigned long long)o->records,
           (unsigned long long)o->value_size, (unsigned long long)o->depth, f[RATE], f[P50_US],
           f[P99_US], f[SERVER_CPU_US], f[CLIENT_CPU_US], f[RESIDENT_BYTES], c->processes[index]);
}

static void print_all(const struct comparison *c)
{
    const struct bench_options *o = &c->options;

    if (!o->json)
        printf("%llu values of %llu bytes on disk, %llu at once; medians of %llu runs\n"
               "%-34s %17s %19s %9s\n%-8s %-15s %9s %8s %8s %9s %9s %9s %9s\n",
               (unsigned long long)o->records, (unsigned long long)o->value_size,
               (unsigned long long)o->depth, (unsigned long long)o->runs, "", "latency, ms",
               "CPU, us an op", "memory", "workload", "engine", "ops/s", "p50", "p99", "servers",
               "client", "MB", "processes");
    for (const struct trial *t = c->trials; t < c->trials + c->trial_count; t++)
        for (size_t i = 0; i < LEN(engines); i++)
            print_row(c, t, i);
}

int bench_engines_compare(const struct bench_options *o)
{
    struct comparison *c = calloc(1, sizeof(*c));
    int code;

    if (c == NULL) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    c->options = *o;
    if (!bench_is_given(o, BENCH_RECORDS)) c->options.records = RECORDS;
    code = add_trials(c);
    if (code == 0) code = bench_lab_open(&c->lab);
    if (code == 0 && o->base_port != 0)
        bench_lab_move_ports(c->lab, engines[0].place, (uint16_t)o->base_port);
    for (size_t i = 0; i < LEN(engines) && code == 0; i++)
        code = prepare(c, i);
    if (code == 0) code = measure_all(c);
    if (code == 0) print_all(c);
    bench_lab_close(c->lab);
    free(c);
    return code;
}
