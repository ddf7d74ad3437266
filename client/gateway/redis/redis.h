/* redis.h - the gateway's Redis protocol. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_REDIS_H
#define SHERD_CLIENT_GATEWAY_REDIS_REDIS_H

#include "client/gateway/core/protocol.h"

extern const struct gateway_protocol redis_protocol;

#endif
