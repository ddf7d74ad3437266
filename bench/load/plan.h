/* plan.h - what is to be run, by the command line and the properties that it names. Options
 * override -p, and that overrides the files of -P. */
#ifndef SHERD_BENCH_LOAD_PLAN_H
#define SHERD_BENCH_LOAD_PLAN_H

#include "bench/load/workers.h"

/* 0, or an exit code after a report. `work` points to `load`, and names no cluster yet. Properties
 * may leave it without an end: operations UINT64_MAX, and no duration. */
int bench_plan(const struct bench_options *o, struct bench_workload *load, struct bench_work *work);

#endif
