/* etcd.h - a client of etcd: many requests at once, on one connection.
 *
 * Its API is gRPC: each request is a POST over HTTP/2 whose body and answer are one message of
 * Protocol Buffers. nghttp2 does the HTTP; what is left are four fields
 * (https://etcd.io/docs/v3.4/dev-guide/api_reference_v3/). */
#ifndef SHERD_BENCH_BASELINE_ETCD_H
#define SHERD_BENCH_BASELINE_ETCD_H

#include "bench/values.h"

struct bench_etcd;

extern const bool bench_etcd_is_built; /* false: there was no nghttp2, and nothing works */

/* For up to `depth` requests at once, with values of at most `size` bytes. 0, or negative errno. */
int bench_etcd_open(const char *port, size_t depth, size_t size, struct bench_etcd **out);
void bench_etcd_close(struct bench_etcd *e); /* NULL is allowed */

/* Requests for bench_etcd_ask(), which sends them all, and waits for all answers. False: one was
 * refused, or there was none. */
void bench_etcd_put(struct bench_etcd *e, const struct bench_key *key, const unsigned char *value,
                    size_t size);
void bench_etcd_get(struct bench_etcd *e, const struct bench_key *key);
bool bench_etcd_ask(struct bench_etcd *e);

/* What the n-th request, a get, was answered, until the next request. NULL: there is no value. */
const unsigned char *bench_etcd_value(const struct bench_etcd *e, size_t n, size_t *size);

#endif
