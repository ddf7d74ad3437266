/* target.h - finds the bucket, the key and the parameters in a request's Host and target.
 *
 * It is pure, and accepts any text. */
#ifndef SHERD_CLIENT_GATEWAY_S3_TARGET_H
#define SHERD_CLIENT_GATEWAY_S3_TARGET_H

#include "client/gateway/s3/bucket.h"
#include "client/gateway/s3/errors.h"

enum { S3_PARAMETERS_MAX = 48 };

struct s3_parameter {
    const char *name;
    struct sherd_bytes value; /* a zero follows it */
};

/* All is decoded. It begins all zero. */
struct s3_target {
    char bucket[S3_BUCKET_NAME_SIZE]; /* empty for the service as a whole */
    struct sherd_bytes key;           /* empty for a bucket */
    struct s3_parameter parameters[S3_PARAMETERS_MAX];
    size_t parameter_count;
    struct gateway_buffer text;
};

/* The host BUCKET.localhost or BUCKET.`domain` names the bucket. With any other host, the path
 * begins with it. `host` and `domain` may be NULL. */
enum s3_error s3_target_parse(struct s3_target *t, const char *target, const char *host,
                              const char *domain);
void s3_target_fini(struct s3_target *t);

/* `data` is NULL if there is no such parameter. */
struct sherd_bytes s3_target_parameter(const struct s3_target *t, const char *name);

#endif
