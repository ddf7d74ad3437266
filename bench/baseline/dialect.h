/* dialect.h - how Redis and memcached are asked: a line or two for each request, so they are spoken
 * here directly; no other client would cost less of the processors that all share.
 *
 * https://redis.io/docs/latest/develop/reference/protocol-spec/ and memcached's doc/protocol.txt.
 */
#ifndef SHERD_BENCH_BASELINE_DIALECT_H
#define SHERD_BENCH_BASELINE_DIALECT_H

#include <stdio.h>

#include "bench/values.h"

struct bench_dialect {
    void (*set)(FILE *out, const struct bench_key *key, const unsigned char *value, size_t size);
    /* Of the reads of one batch: they follow each other. */
    void (*get)(FILE *out, const struct bench_key *key, bool is_first, bool is_last);
    bool (*is_stored)(FILE *in);
    bool (*take_value)(FILE *in, unsigned char *value, size_t size, bool is_last);
    /* Bytes, by its own account; 0: it does not say. Nothing else can be asked afterwards. */
    uint64_t (*held)(FILE *in, FILE *out);
};

extern const struct bench_dialect bench_redis, bench_memcached;

#endif
