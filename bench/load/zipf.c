/* zipf.c - after Gray et al., "Quickly generating billion-record synthetic databases" (1994). */
#include "bench/load/zipf.h"

#include <math.h>

enum { TERMS_MAX = 1000 };

static const double theta = 0.99;

/* The sum of 1 / i^theta up to `count`. Later terms are so alike that their integral stands for
 * them (midpoint rule): that is off by less than 10^-7. */
static double zeta_of(uint64_t count)
{
    double sum = 0;

    for (uint64_t i = 1; i <= count && i <= TERMS_MAX; i++)
        sum += 1 / pow((double)i, theta);
    if (count <= TERMS_MAX) return sum;
    return sum +
           (pow((double)count + 0.5, 1 - theta) - pow(TERMS_MAX + 0.5, 1 - theta)) / (1 - theta);
}

void bench_zipf_init(struct bench_zipf *z, uint64_t count)
{
    *z = (struct bench_zipf){.count = count, .zeta = zeta_of(count)};
    z->eta = (1 - pow(2 / (double)count, 1 - theta)) / (1 - zeta_of(2) / z->zeta);
}

uint64_t bench_zipf_next(const struct bench_zipf *z, struct bench_random *r)
{
    double u = bench_random_share(r), share = u * z->zeta, at;

    if (share < 1 || z->count == 1) return 0;
    if (share < 1 + pow(0.5, theta) || z->count == 2) return 1;
    at = (double)z->count * pow(z->eta * u - z->eta + 1, 1 / (1 - theta));
    return at < (double)z->count ? (uint64_t)at : z->count - 1;
}
