/* zipf.h - keys as they are asked for in life: the i-th most wanted one in proportion to 1/i^0.99,
 * as in YCSB (Cooper et al., SoCC 2010). */
#ifndef SHERD_BENCH_LOAD_ZIPF_H
#define SHERD_BENCH_LOAD_ZIPF_H

#include "bench/values.h"

struct bench_zipf {
    uint64_t count;
    double zeta, eta;
};

void bench_zipf_init(struct bench_zipf *z, uint64_t count);

/* 0 .. count - 1, the lowest most often. */
uint64_t bench_zipf_next(const struct bench_zipf *z, struct bench_random *r);

#endif
