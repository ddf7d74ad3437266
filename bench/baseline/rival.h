/* rival.h - another store on this machine, to compare with: started, asked, and stopped.
 *
 * Debian's packages, on loopback, with all that they keep in memory. */
#ifndef SHERD_BENCH_BASELINE_RIVAL_H
#define SHERD_BENCH_BASELINE_RIVAL_H

#include "bench/load/workers.h"

struct bench_rival;

/* 0 if this build can talk to all of them; or an exit code after a report. */
int bench_rival_check_build(void);

/* A rival runs with its defaults, but for what would count against it in the figure at hand. */
enum bench_rival_figure { BENCH_RIVAL_SPEED, BENCH_RIVAL_MEMORY };

/* "redis", "redis-wait" (one primary and two replicas; both must have a batch before it counts),
 * "memcached" or "etcd" (three of them). 0, or an exit code after a report. The caller's, for
 * bench_rival_stop(). */
int bench_rival_start(const char *name, enum bench_rival_figure figure,
                      const struct bench_options *o, struct bench_rival **out);
void bench_rival_stop(struct bench_rival *r); /* NULL is allowed */
const char *bench_rival_name(const struct bench_rival *r);

/* The warm-up and the operations of `work`, which has no scans, in batches of --depth. 0 and *rate,
 * in operations a second, or an exit code after a report. */
int bench_rival_rate(struct bench_rival *r, const struct bench_work *work, double *rate);

/* Writes all records of the options. 0, or an exit code after a report. */
int bench_rival_fill(struct bench_rival *r);

/* Bytes that all its servers hold. */
struct bench_rival_held {
    uint64_t used;     /* by their own account; 0: they do not say */
    uint64_t resident; /* RSS */
};

/* 0, or an exit code after a report. */
int bench_rival_held(const struct bench_rival *r, struct bench_rival_held *out);

#endif
