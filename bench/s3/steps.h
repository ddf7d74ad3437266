/* steps.h - the loads that sherd-bench puts on an S3 server, and the checks of their replies. */
#ifndef SHERD_BENCH_S3_STEPS_H
#define SHERD_BENCH_S3_STEPS_H

#include "bench/report/histogram.h"
#include "bench/s3/pool.h"

enum bench_s3_step {
    BENCH_S3_LOAD,
    BENCH_S3_PUT,
    BENCH_S3_GET,
    BENCH_S3_LIST,
    /* These run only if they are named. */
    BENCH_S3_RANGE,
    BENCH_S3_ONCE,
};

struct bench_s3_work {
    size_t size, connections;
    uint64_t records, duration_ms;
};

struct bench_s3_result {
    uint64_t objects; /* written, read or listed */
    uint64_t ns, cpu_ns;
    struct bench_histogram latencies; /* of requests */
};

/* Both return 0, or an exit code. */
int bench_s3_ensure_bucket(struct bench_s3_pool *pool);
int bench_s3_run_step(struct bench_s3_pool *pool, const struct bench_s3_work *work,
                      enum bench_s3_step step, struct bench_s3_result *out);

#endif
