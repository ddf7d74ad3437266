/* bucket.h - encodes the records of client/s3/bucket.h. */
#ifndef SHERD_CLIENT_GATEWAY_S3_BUCKET_H
#define SHERD_CLIENT_GATEWAY_S3_BUCKET_H

#include "client/gateway/core/buffer.h"
#include "client/s3/bucket.h"

enum { S3_KEY_MAX = S3_OBJECT_KEY_MAX };

void s3_bucket_encode(const struct s3_bucket *bucket, struct gateway_buffer *out);

#endif
