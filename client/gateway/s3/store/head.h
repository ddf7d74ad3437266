/* head.h - encodes the heads of client/s3/head.h. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_HEAD_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_HEAD_H

#include "client/gateway/core/buffer.h"
#include "client/gateway/s3/store/keys.h"
#include "client/s3/head.h"

void s3_manifest_add(struct gateway_buffer *manifest, struct s3_blob blob);
void s3_head_encode(const struct s3_head *head, struct gateway_buffer *out);

#endif
