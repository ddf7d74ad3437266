/* report.h - what a series of runs of one workload showed: as text, as JSON, or as YCSB says it. */
#ifndef SHERD_BENCH_REPORT_REPORT_H
#define SHERD_BENCH_REPORT_REPORT_H

#include "bench/cluster/node.h"
#include "bench/load/faults.h"
#include "bench/load/workers.h"

/* One run. */
struct bench_result {
    struct bench_tally tally;
    struct bench_cost cost; /* of the servers; all zero: not known */
};

struct bench_series {
    struct bench_work work;
    struct bench_result *runs;
    double *rates; /* of each run */
    size_t count, median;
    bool has_faults;
    struct bench_faults_report faults;
};

void bench_report_text(const struct bench_series *s);
void bench_report_json(const struct bench_series *s);
void bench_report_ycsb(const struct bench_series *s); /* of the median run */

#endif
