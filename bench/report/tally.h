/* tally.h - what became of operations: outcomes and latencies, by kind and together. */
#ifndef SHERD_BENCH_REPORT_TALLY_H
#define SHERD_BENCH_REPORT_TALLY_H

#include <sherd/sherd.h>

#include "bench/load/workload.h"
#include "bench/report/histogram.h"

enum { BENCH_WRONG = SHERD_OUTCOME_COUNT, BENCH_RESULTS }; /* read, but other bytes than written */

/* What is no outcome of an operation. */
enum bench_event {
    BENCH_HIT,       /* of a run that fills */
    BENCH_MISS,      /* filled: no failure */
    BENCH_EXPOSED,   /* a write ended well with fewer shards than there should be */
    BENCH_DEGRADED,  /* a read ended well while a node of its key was out, late or learning */
    BENCH_NOT_BEGUN, /* it was due, but the time was over; not where the lag is 10 ms or less */
    BENCH_EVENTS,
};

struct bench_seen {
    uint64_t results[BENCH_RESULTS]; /* by enum sherd_outcome, and BENCH_WRONG */
    struct bench_histogram latency;  /* in nanoseconds, of what ended well or was not begun */
};

/* Large: 190 KiB. All zero is empty. */
struct bench_tally {
    /* The read and the write of a BENCH_CHANGE are counted with the reads and updates, too, but not
     * once more in BENCH_ALL. */
    struct bench_seen seen[BENCH_KINDS + 1];
    uint64_t events[BENCH_EVENTS];
    uint64_t failed_early;         /* of the failures, those of the warm-up */
    uint64_t started_ns, ended_ns; /* monotonic */
    uint64_t cpu_ns;               /* processor time of this process meanwhile */
};

void bench_tally_merge(struct bench_tally *into, const struct bench_tally *from);

/* Leaves only how many operations failed, and how. */
void bench_tally_keep_failures(struct bench_tally *t);

uint64_t bench_seen_count(const struct bench_seen *s); /* that ended, well or not */
uint64_t bench_seen_failed(const struct bench_seen *s);
double bench_seen_us(const struct bench_seen *s, double quantile);

uint64_t bench_tally_count(const struct bench_tally *t); /* that ended after the warm-up */
double bench_tally_seconds(const struct bench_tally *t);
double bench_tally_rate(const struct bench_tally *t); /* of those that ended well, a second */

/* "TIMEOUT", ..., "WRONG_DATA" */
const char *bench_result_name(unsigned result);

/* "3 TIMEOUT, 1 WRONG_DATA" on stderr, if anything failed. Returns the exit code. */
int bench_tally_report_failures(const struct bench_tally *t, const char *name);

#endif
