/* engines.h - sherd-bench compare --engines: erasure coding, replication and Raft side by side. */
#ifndef SHERD_BENCH_BASELINE_ENGINES_H
#define SHERD_BENCH_BASELINE_ENGINES_H

#include "bench/bench.h"

/* Starts a cluster for each, measures them in turn, prints the table and stops them. Returns the
 * exit code. */
int bench_engines_compare(const struct bench_options *o);

#endif
