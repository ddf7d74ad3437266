/* bucket.h - a bucket's name and record.
 *
 * The record is stored under `B name` in the reserved key space of `default`. */
#ifndef SHERD_CLIENT_GATEWAY_S3_BUCKET_H
#define SHERD_CLIENT_GATEWAY_S3_BUCKET_H

#include <sherd/sherd.h>

#include "client/gateway/core/buffer.h"

enum { S3_BUCKET_NAME_SIZE = 64, S3_KEY_MAX = 1024 };

struct s3_bucket {
    char name[S3_BUCKET_NAME_SIZE];
    uint64_t id; /* random and never 0, so a bucket that is made anew has another */
    uint32_t ns; /* for the operations on its objects: it includes SHERD_NS_RESERVED */
    char ns_name[SHERD_NS_NAME_SIZE];
    uint64_t created_ms;
    bool is_closing; /* DeleteBucket is checking whether it is empty */
};

bool s3_bucket_is_name(struct sherd_bytes name);

/* The record has neither the bucket's name nor `ns`. It names the namespace, whose number is
 * another in a cluster that was restored from a backup. */
void s3_bucket_encode(const struct s3_bucket *bucket, struct gateway_buffer *out);
bool s3_bucket_decode(struct sherd_bytes value, struct s3_bucket *out);

#endif
