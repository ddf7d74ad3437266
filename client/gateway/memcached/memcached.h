/* memcached.h - the gateway's memcached protocol. */
#ifndef SHERD_CLIENT_GATEWAY_MEMCACHED_MEMCACHED_H
#define SHERD_CLIENT_GATEWAY_MEMCACHED_MEMCACHED_H

#include "client/gateway/core/protocol.h"

extern const struct gateway_protocol memcached_protocol;

#endif
