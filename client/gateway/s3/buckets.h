/* buckets.h - one thread's cache of buckets, and its reads of their records.
 *
 * A read shows every change that was acknowledged before it was asked for. Those that are asked for
 * while one is under way share the next, so a busy bucket costs far less than a read a request. */
#ifndef SHERD_CLIENT_GATEWAY_S3_BUCKETS_H
#define SHERD_CLIENT_GATEWAY_S3_BUCKETS_H

#include <bsd/sys/queue.h>

#include "client/gateway/s3/bucket.h"

/* A read that finds a bucket open is a lease: no DeleteBucket looks for its objects until so long
 * after that read began. The deleter waits a quarter longer, for clocks that run at other rates. */
enum { S3_BUCKET_LEASE_MS = 200, S3_BUCKET_CLOSING_MS = S3_BUCKET_LEASE_MS * 5 / 4 };

struct s3_buckets;

/* The caller owns it until `done`. */
struct s3_lookup {
    /* NOT_FOUND: there is no record. NO_NAMESPACE: the bucket's namespace was dropped. */
    void (*done)(struct s3_lookup *lookup, enum sherd_outcome outcome);
    void *context;

    struct s3_bucket bucket;
    struct sherd_version version; /* of the record; zero if there is none */
    STAILQ_ENTRY(s3_lookup) link;
};

/* NULL: no memory. It must not be freed while a lookup is under way. */
struct s3_buckets *s3_buckets_new(struct sherd_client *client);
void s3_buckets_free(struct s3_buckets *all);

/* Returns the bucket if it was read within the last second. It is valid until the next call. */
const struct s3_bucket *s3_buckets_cached(struct s3_buckets *all, const char *name);

bool s3_buckets_has_lease(struct s3_buckets *all, const struct s3_bucket *bucket);

/* Empties the caches of all threads of the process. */
void s3_buckets_invalidate(void);

/* Returns 0 or a negative errno. After 0, `done` is called later, once. */
int s3_buckets_read(struct s3_buckets *all, const char *name, struct s3_lookup *lookup);

/* The `ns` of the records. It is known once a read has reached the cluster. */
uint32_t s3_buckets_ns(const struct s3_buckets *all);

/* A write of a record. The caller owns it until `op.done`, and then finishes `value`. */
struct s3_bucket_write {
    struct sherd_op op;
    char key[S3_BUCKET_NAME_SIZE];
    struct gateway_buffer value;
};

/* Submits a CAS or a REMOVE of the record that `lookup` has read. The CAS stores its `bucket`. The
 * caller sets `kind`, `done` and `context` of the operation. Returns as sherd_submit(). */
int s3_buckets_write(struct s3_buckets *all, const struct s3_lookup *lookup,
                     struct s3_bucket_write *write);

#endif
