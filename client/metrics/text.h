/* text.h - writes metrics in the text format of Prometheus, version 0.0.4.
 *
 * Samples may be added in any order: they come out grouped by metric, in the order of table.h. The
 * caller must not add one set of labels twice. After an error, such as a lack of memory, further
 * calls do nothing and sherd_metrics_finish() fails. */
#ifndef SHERD_CLIENT_METRICS_TEXT_H
#define SHERD_CLIENT_METRICS_TEXT_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "client/metrics/table.h"

/* The values of a metric's labels, in the order of the table. They must be UTF-8. */
#define SHERD_LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* It begins all zero, and must not be moved. */
struct sherd_metrics {
    struct sherd_metric_samples {
        FILE *stream;
        char *text;
        size_t size;
    } of[SHERD_METRICS];
    bool has_failed;
};

struct sherd_metric_buckets {
    size_t bound_count;
    const uint64_t *bounds_us; /* ascending, inclusive */
    const uint64_t *counts;    /* not cumulative; one more than bounds, for everything above */
    uint64_t sum_us;
};

/* Adds a sample of a counter or gauge. `labels` is NULL for a metric that has none. */
void sherd_metrics_add(struct sherd_metrics *m, enum sherd_metric metric, const char *const *labels,
                       uint64_t value);
void sherd_metrics_add_real(struct sherd_metrics *m, enum sherd_metric metric,
                            const char *const *labels, double value);
void sherd_metrics_add_buckets(struct sherd_metrics *m, enum sherd_metric metric,
                               const char *const *labels,
                               const struct sherd_metric_buckets *buckets);

/* Returns the text for free(), or NULL after an error. Either way, `m` is all zero again. */
char *sherd_metrics_finish(struct sherd_metrics *m);

#endif
