/* s3.h - the gateway's S3 protocol. */
#ifndef SHERD_CLIENT_GATEWAY_S3_S3_H
#define SHERD_CLIENT_GATEWAY_S3_S3_H

#include "client/gateway/core/protocol.h"

extern const struct gateway_protocol s3_protocol;

#endif
