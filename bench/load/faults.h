/* faults.h - what happens to nodes of a local cluster while a benchmark runs.
 *
 *   kill:N          SIGKILL
 *   start:N         with what its disk kept; without a disk, empty
 *   start-empty:N   killed if it runs, with nothing of what it had
 *   pause:N:TIME    SIGSTOP, and SIGCONT that much later, whatever becomes of us
 *   slow:N:TIME     from then on it runs a millisecond at a time, and is stopped for TIME between,
 *                   as a container that has used up its share of the processor
 *
 * each at a share of the run, such as 33%. A thread of its own does it, so that nobody waits. */
#ifndef SHERD_BENCH_LOAD_FAULTS_H
#define SHERD_BENCH_LOAD_FAULTS_H

#include "bench/bench.h"

struct bench_faults;

struct bench_faults_report {
    unsigned dead;    /* nodes that were killed and not started again */
    double protect_s; /* from the last fault until all vote and the epoch is clean; < 0: not
                         within two minutes, or there are dead ones */
    bool was_slow;    /* a node, until the end of the run: it counts from then */
};

/* Those of the options; *out stays NULL if there are none. 0, or an exit code after a report. */
int bench_faults_begin(const struct bench_options *o, const char *conf, struct bench_faults **out);

/* So much of the run is done, 0 to 1; nothing happens before it is told the first time. `f` may be
 * NULL. */
void bench_faults_tell(struct bench_faults *f, double done);

/* The run is over: does what is still to come, and waits until all nodes are well; or, if the run
 * failed, does neither. An exit code, after a report: a fault could not be done, or not before the
 * end, or not all was protected again. Frees it. */
int bench_faults_end(struct bench_faults *f, bool run_is_good, struct bench_faults_report *out);

#endif
