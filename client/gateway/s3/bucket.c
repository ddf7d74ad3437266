#include "client/gateway/s3/bucket.h"

void s3_bucket_encode(const struct s3_bucket *bucket, struct gateway_buffer *out)
{
    uint8_t bytes[S3_BUCKET_BYTES_MAX];

    gateway_buffer_add(out, bytes, s3_bucket_store(bucket, bytes).size);
}
