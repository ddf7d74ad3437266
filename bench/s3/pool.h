/* pool.h - signed requests to one bucket of an S3 server, over connections that stay open.
 *
 * One thread serves all connections, and each has one request in flight. Bodies are sent as
 * UNSIGNED-PAYLOAD, and are compared as they arrive, so that the client takes little from a server
 * on the same machine. */
#ifndef SHERD_BENCH_S3_POOL_H
#define SHERD_BENCH_S3_POOL_H

#include <stddef.h>
#include <stdint.h>

enum { BENCH_S3_TARGET_MAX = 4096 };

struct bench_s3_settings {
    const char *endpoint, *bucket;
    size_t connections;
    uint64_t timeout_ms;
};

struct bench_s3_request {
    bool is_put;
    char target[BENCH_S3_TARGET_MAX]; /* after the bucket, encoded, with parameters in order */
    const unsigned char *bytes;       /* what a PUT sends, or a GET must receive; NULL: any text */
    size_t size;
    bool is_range; /* a GET of `size` bytes from `first` on */
    size_t first;
    bool may_be_missing; /* 404 is no failure */
};

struct bench_s3_reply {
    bool is_missing;
    const char *text; /* the body, unless it was compared */
    uint64_t ns;
};

struct bench_s3_load {
    /* Fills in the connection's next request, or returns false to leave it idle from now on. */
    bool (*next)(void *context, size_t connection, struct bench_s3_request *out);
    /* Returns NULL, or what is wrong with the reply. */
    const char *(*take)(void *context, size_t connection, const struct bench_s3_reply *reply);
    void *context;
};

struct bench_s3_pool;

/* Takes the keys, the region and the CA from the variables of the AWS tools. 0, or an exit code. */
int bench_s3_pool_open(const struct bench_s3_settings *settings, struct bench_s3_pool **out);
void bench_s3_pool_close(struct bench_s3_pool *pool);

/* Runs until all connections are idle. 0, or an exit code, after which the pool must be closed. */
int bench_s3_pool_run(struct bench_s3_pool *pool, const struct bench_s3_load *load);

#endif
