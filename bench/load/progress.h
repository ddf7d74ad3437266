/* progress.h - how a run goes: a line of a file for each second, and one that is written over at a
 * terminal; what the servers spend on it; and when its faults are due. */
#ifndef SHERD_BENCH_LOAD_PROGRESS_H
#define SHERD_BENCH_LOAD_PROGRESS_H

#include <stdio.h>

#include "bench/cluster/node.h"
#include "bench/load/faults.h"
#include "bench/load/workers.h"

#define BENCH_PROGRESS_HEAD "run,seconds,ops_s,p50_us,p99_us,max_us,failed\n" /* of the file */

struct bench_progress {
    struct sherd_client *client; /* to ask the nodes */
    unsigned nodes;
    struct bench_faults *faults; /* may be NULL */
    const char *path;            /* of the file; NULL: there is none */
    FILE *csv;
    bool is_live;
    size_t run;
    uint64_t began_ns, second_ns; /* the run, and this second of it */
    uint64_t slowest_ns;          /* latency, in the second before */
    struct bench_tally *second;
    struct bench_cost cost; /* of the run, when it has ended; all zero: not known */
    bool cost_known;
};

/* For runs one after the other. 0, or an exit code after a report; to be closed in either case. */
int bench_progress_open(struct bench_progress *p, const struct bench_options *o, const char *conf,
                        struct bench_faults *faults);

/* 0, or an exit code after a report: the file could not be written. */
int bench_progress_close(struct bench_progress *p);

struct bench_watcher bench_progress_watcher(struct bench_progress *p);

#endif
