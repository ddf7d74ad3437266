/* run.c - sherd-bench load and run: a workload on a running cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/bench.h"
#include "bench/cluster/cluster.h"
#include "bench/load/plan.h"
#include "bench/load/progress.h"
#include "bench/report/report.h"

static int run_all(struct bench_series *s, struct bench_progress *p)
{
    const struct bench_watcher watcher = bench_progress_watcher(p);
    int worst = 0;

    for (p->run = 0; p->run < s->count && worst <= BENCH_FAILED; p->run++) {
        struct bench_result *r = &s->runs[p->run];
        int code = bench_workers_run(&s->work, &watcher, &r->tally);
        if (code != 0) return code;
        r->cost = p->cost;
        s->rates[p->run] = bench_tally_rate(&r->tally);
        s->work.seed += s->work.clients;
        code = bench_tally_report_failures(&r->tally, s->work.workload->name);
        worst = code > worst ? code : worst;
    }
    s->median = bench_median(s->rates, s->count);
    return worst;
}

static void report(const struct bench_options *o, const struct bench_series *s)
{
    if (o->json)
        bench_report_json(s);
    else if (o->format != NULL)
        bench_report_ycsb(s);
    else
        bench_report_text(s);
    fflush(stdout);
}

/* Now, not after a run that may be long. What else is wrong the run will tell. */
static int check_records(const struct bench_work *work, bool *are_missing)
{
    const struct bench_workload *load = work->workload;
    struct bench_key last = bench_key_of(load->records - 1, load->value_size, load->key_size);
    enum sherd_outcome outcome = bench_node_find(work->conf, work->ns, &last);
    bool reads = load->share[BENCH_READ] + load->share[BENCH_SCAN] + load->share[BENCH_CHANGE] > 0;

    if (outcome == SHERD_NO_NAMESPACE && work->ns)
        return bench_fail(BENCH_USAGE, "there is no namespace '%.60s'", work->ns);
    *are_missing = outcome == SHERD_NOT_FOUND && reads && !work->fill;
    return 0;
}

static int run_series(const struct bench_options *o, struct bench_series *s)
{
    struct bench_faults *faults = NULL;
    struct bench_progress progress;
    bool are_missing = false;
    int code = check_records(&s->work, &are_missing), rc; /* before any node is harmed */

    if (code == 0) code = bench_faults_begin(o, s->work.conf, &faults);
    if (code != 0) return code;
    if (are_missing)
        fputs("sherd-bench: the last record is not there: 'load' writes them, with the same "
              "--records, --value and --key\n",
              stderr);
    code = bench_progress_open(&progress, o, s->work.conf, faults);
    if (code == 0) code = run_all(s, &progress);
    if (faults != NULL) {
        s->has_faults = true;
        rc = bench_faults_end(faults, code <= BENCH_FAILED, &s->faults);
        code = rc > code ? rc : code;
    }
    if (code <= BENCH_FAILED) report(o, s);
    rc = bench_progress_close(&progress);
    return rc > code ? rc : code;
}

static int check_format(const struct bench_options *o)
{
    if (o->format == NULL) return 0;
    if (o->json) return bench_fail(BENCH_USAGE, "--json or --format, not both");
    if (strcmp(o->format, "ycsb") == 0) return 0;
    return bench_fail(BENCH_USAGE, "--format must be ycsb, not '%.60s'", o->format);
}

static int run_work(const struct bench_options *o, const struct bench_work *work)
{
    struct bench_series s = {.work = *work, .count = (size_t)o->runs};
    char conf[BENCH_PATH_SIZE];
    int code = check_format(o);

    if (code == 0) code = bench_cluster_conf(o, conf);
    if (code != 0) return code;
    s.work.conf = conf;
    s.runs = calloc(s.count, sizeof(*s.runs));
    s.rates = calloc(s.count, sizeof(*s.rates));
    if (s.runs == NULL || s.rates == NULL)
        code = bench_fail(BENCH_ENVIRONMENT, "no memory");
    else
        code = run_series(o, &s);
    free(s.runs);
    free(s.rates);
    return code;
}

static int run(const struct bench_options *o)
{
    struct bench_workload load;
    struct bench_work work;
    int code = bench_plan(o, &load, &work);

    if (code != 0) return code;
    if (work.operations == UINT64_MAX && work.duration_ms == 0)
        return bench_fail(BENCH_USAGE, "it would never end: give operationcount or "
                                       "maxexecutiontime, --operations or --duration");
    if (o->fault_count != 0 && o->runs != 1)
        return bench_fail(BENCH_USAGE, "--at goes with one run");
    return run_work(o, &work);
}

/* Writes each record once, however long that takes. */
static int load(const struct bench_options *o)
{
    struct bench_workload load;
    struct bench_work work;
    int code = bench_plan(o, &load, &work);

    if (code != 0) return code;
    load.name = "load";
    load.fills = true;
    load.wanted = BENCH_ORDERED;
    memset(load.share, 0, sizeof(load.share));
    load.share[BENCH_INSERT] = 1;
    work.operations = load.records;
    work.duration_ms = work.warmup = work.warmup_ms = 0;
    return run_work(o, &work);
}

const struct bench_command bench_load = {
    .name = "load",
    .summary = "write all records of a workload, once",
    .help = "  sherd-bench load --dir /tmp/six --records 1000000 --value 1KiB\n"
            "  sherd-bench load --dir /tmp/six -P YCSB/workloads/workloada\n",
    .options = BENCH_TAKES(DIR) | BENCH_TAKES(CONF) | BENCH_TAKES(NS) | BENCH_TAKES(WORKLOAD) |
               BENCH_TAKES(PROPERTIES) | BENCH_TAKES(THREADS) | BENCH_TAKES(SETTING) |
               BENCH_TAKES(RECORDS) | BENCH_TAKES(VALUE) | BENCH_TAKES(KEY) | BENCH_TAKES(CLIENTS) |
               BENCH_TAKES(DEPTH) | BENCH_TAKES(TARGET) | BENCH_TAKES(TIMEOUT) |
               BENCH_TAKES(QUORUM) | BENCH_TAKES(FORMAT) | BENCH_TAKES(CSV),
    .runs = 1,
    .run = load,
};

const struct bench_command bench_run = {
    .name = "run",
    .summary = "a workload on a running cluster: rate, latencies, costs, and faults meanwhile",
    .help =
        "The records must be there: 'sherd-bench load' writes them, with the same --records, "
        "--value\n"
        "and --key. Workloads, as in YCSB:\n"
        "  a      50 % read, 50 % update          e  95 % scan of 1 to 100 records, 5 % insert\n"
        "  b      95 % read, 5 % update           f  50 % read, 50 % read and write back\n"
        "  c      read                            read   uniform reads\n"
        "  d      95 % read of the latest,        write  each record once, in order\n"
        "         5 % insert\n\n"
        "a, b, c, e and f are --wanted scrambled, which YCSB calls zipfian: the hottest record\n"
        "gets about 4 % of the operations. With --wanted zipfian it gets 13 % of them for 1000\n"
        "records, and 6.5 % for a million.\n"
        "Options override -p, and -p the files. threadcount=N is --clients N --depth 1;\n"
        "without it 64 are in flight, where YCSB has one.\n"
        "A scan reads records in the order of their keys, if the namespace is ordered.\n"
        "Latency is of the median run; with --target it counts from when an operation was due.\n"
        "Faults: kill:N, start:N, start-empty:N, pause:N:5s, slow:N:50ms (stopped for 50 of every "
        "51 ms),\nat a share of the run, or --at warmup. The measuring does not wait for "
        "a fault.\n"
        "Faults need one run, and all nodes up at its start. A slow node can only be killed.\n"
        "With faults, or if a server starts anew, the servers' costs are not reported.\n\n"
        "  sherd-bench run --dir /tmp/six -w b --runs 5\n"
        "  sherd-bench run --dir /tmp/six -w a --duration 60s --target 10000 --csv series.csv\n"
        "  sherd-bench run --dir /tmp/six -w a --at 33% kill:3 --at 66% start-empty:3\n"
        "  sherd-bench run --dir /tmp/six -P workloada -p threadcount=8 --format ycsb\n",
    .options = BENCH_TAKES(DIR) | BENCH_TAKES(CONF) | BENCH_TAKES(NS) | BENCH_TAKES(WORKLOAD) |
               BENCH_TAKES(PROPERTIES) | BENCH_TAKES(THREADS) | BENCH_TAKES(SETTING) |
               BENCH_TAKES(WANTED) | BENCH_TAKES(RECORDS) | BENCH_TAKES(VALUE) | BENCH_TAKES(KEY) |
               BENCH_TAKES(OPERATIONS) | BENCH_TAKES(DURATION) | BENCH_TAKES(CLIENTS) |
               BENCH_TAKES(DEPTH) | BENCH_TAKES(TARGET) | BENCH_TAKES(RUNS) | BENCH_TAKES(WARMUP) |
               BENCH_TAKES(SEED) | BENCH_TAKES(TIMEOUT) | BENCH_TAKES(QUORUM) |
               BENCH_TAKES(COALESCE) | BENCH_TAKES(NEAR_CACHE) | BENCH_TAKES(FILL) |
               BENCH_TAKES(VERIFY) | BENCH_TAKES(AT) | BENCH_TAKES(SHERD) | BENCH_TAKES(FORMAT) |
               BENCH_TAKES(CSV),
    .runs = 1,
    .run = run,
};
