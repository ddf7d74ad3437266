/* etcd_absent.c - what stands for etcd.c where there is no nghttp2. */
#include <errno.h>

#include "bench/baseline/etcd.h"

const bool bench_etcd_is_built = false;

int bench_etcd_open(const char *port, size_t depth, size_t size, struct bench_etcd **out)
{
    (void)port, (void)depth, (void)size, (void)out;
    return -ENOSYS;
}

void bench_etcd_close(struct bench_etcd *e) { (void)e; }

void bench_etcd_put(struct bench_etcd *e, const struct bench_key *key, const unsigned char *value,
                    size_t size)
{
    (void)e, (void)key, (void)value, (void)size;
}

void bench_etcd_get(struct bench_etcd *e, const struct bench_key *key) { (void)e, (void)key; }

bool bench_etcd_ask(struct bench_etcd *e)
{
    (void)e;
    return false;
}

const unsigned char *bench_etcd_value(const struct bench_etcd *e, size_t n, size_t *size)
{
    (void)e, (void)n, (void)size;
    return NULL;
}
