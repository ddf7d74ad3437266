/* workers.h - clients that keep a cluster busy.
 *
 * Each is a thread with a client of its own and up to `depth` operations in flight. The clock
 * starts when all have connected and done their warm-up, and ends when the last operation has
 * ended.
 *
 * Without a target the next operation begins when one has ended, so a stall delays whatever would
 * have come after it. With one they arrive at a constant rate, whether or not others have ended,
 * and latency counts from when an operation was due: nothing that users would have waited for is
 * left out (G. Tene's "coordinated omission").
 *
 * A set that ends UNCERTAIN counts as a failure, and is not repeated. */
#ifndef SHERD_BENCH_LOAD_WORKERS_H
#define SHERD_BENCH_LOAD_WORKERS_H

#include "bench/bench.h"
#include "bench/report/tally.h"

struct bench_work {
    const char *conf, *ns; /* NULL: `default` */
    const struct bench_workload *workload;
    uint64_t warmup, operations; /* before those that count, and of them; UINT64_MAX: until the time
                                    is over */
    uint64_t warmup_ms, duration_ms; /* 0: until they are done */
    uint64_t target;                 /* operations a second, of all clients; 0: as many as can be */
    unsigned depth, clients;
    uint32_t timeout_ms;
    bool ack_quorum, coalesce;
    uint64_t near_bytes; /* of the near cache of each client; 0: none */
    uint64_t seed;
    bool fill;   /* a read that finds nothing is a miss, and writes the value */
    bool verify; /* all bytes that are read, not only those at both ends */
};

/* Who is told how it goes. */
struct bench_watcher {
    void (*begin)(void *context); /* after the warm-up; all wait until it returns */
    /* Ten times a second: what came since the last time, and how much of all is done, 0 to 1. */
    void (*go_on)(void *context, const struct bench_tally *lately, double done);
    void (*end)(void *context);
    void *context;
};

/* Does the work; `watcher` may be NULL. 0 and *out, or an exit code after a report: no client could
 * be opened, no memory. Operations that fail are counted, not reported; those of the warm-up are
 * not. */
int bench_workers_run(const struct bench_work *work, const struct bench_watcher *watcher,
                      struct bench_tally *out);

/* The same, if no operation may fail. 0 and *rate, a second, or an exit code after a report. */
int bench_workers_rate(const struct bench_work *work, double *rate);

/* One client writes, or reads at random, as many records as the options say; without a warm-up. 0,
 * or an exit code after a report: then something failed. */
int bench_workers_pass(const struct bench_options *o, const char *conf, bool reads);

#endif
