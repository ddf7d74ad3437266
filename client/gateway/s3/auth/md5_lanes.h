/* md5_lanes.h - MD5 of several streams at once, one in each lane of a vector (RFC 1321).
 *
 * Each step of MD5 depends on the one before, so one stream leaves most of a core idle. Eight take
 * little longer than one. The instructions are chosen when it runs. */
#ifndef SHERD_CLIENT_GATEWAY_S3_AUTH_MD5_LANES_H
#define SHERD_CLIENT_GATEWAY_S3_AUTH_MD5_LANES_H

#include "client/gateway/s3/auth/hash.h"

enum { S3_MD5_LANES = 8 };

/* As s3_hash_add() of `size` bytes to each of 1 to S3_MD5_LANES hashes of S3_MD5. The size, and
 * that of all that they were given before, must be a multiple of 64. */
void s3_md5_add_lanes(struct s3_hash *const hashes[], const uint8_t *const data[], unsigned count,
                      size_t size);

#endif
