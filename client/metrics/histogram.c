#include "client/metrics/histogram.h"

static const uint64_t bounds_us[SHERD_HISTOGRAM_BOUNDS] = {
    50,    100,    250,    500,    1000,    2500,    5000,    10000,   25000,
    50000, 100000, 250000, 500000, 1000000, 2500000, 5000000, 10000000};

void sherd_histogram_add(struct sherd_histogram *h, uint64_t latency_us)
{
    size_t bucket = 0;

    while (bucket < SHERD_HISTOGRAM_BOUNDS && latency_us > bounds_us[bucket])
        bucket++;
    atomic_fetch_add_explicit(&h->counts[bucket], 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&h->sum_us, latency_us, memory_order_relaxed);
}

void sherd_histogram_merge(struct sherd_histogram *total, const struct sherd_histogram *part)
{
    for (size_t i = 0; i <= SHERD_HISTOGRAM_BOUNDS; i++)
        total->counts[i] += part->counts[i];
    total->sum_us += part->sum_us;
}

void sherd_metrics_add_histogram(struct sherd_metrics *m, enum sherd_metric metric,
                                 const char *const *labels, const struct sherd_histogram *h)
{
    uint64_t counts[SHERD_HISTOGRAM_BOUNDS + 1];
    struct sherd_metric_buckets buckets = {SHERD_HISTOGRAM_BOUNDS, bounds_us, counts, h->sum_us};

    for (size_t i = 0; i <= SHERD_HISTOGRAM_BOUNDS; i++)
        counts[i] = h->counts[i];
    sherd_metrics_add_buckets(m, metric, labels, &buckets);
}
