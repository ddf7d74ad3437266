/* histogram.h - a histogram of latencies that any thread may add to, without a lock. */
#ifndef SHERD_CLIENT_METRICS_HISTOGRAM_H
#define SHERD_CLIENT_METRICS_HISTOGRAM_H

#include <stdatomic.h>

#include "client/metrics/text.h"

enum { SHERD_HISTOGRAM_BOUNDS = 17 }; /* from 50 microseconds to 10 seconds */

/* It begins all zero. */
struct sherd_histogram {
    _Atomic uint64_t counts[SHERD_HISTOGRAM_BOUNDS + 1];
    _Atomic uint64_t sum_us;
};

void sherd_histogram_add(struct sherd_histogram *h, uint64_t latency_us);

/* Adds the counts of `part` to `total`, so that each thread can keep a histogram of its own. */
void sherd_histogram_merge(struct sherd_histogram *total, const struct sherd_histogram *part);

void sherd_metrics_add_histogram(struct sherd_metrics *m, enum sherd_metric metric,
                                 const char *const *labels, const struct sherd_histogram *h);

#endif
