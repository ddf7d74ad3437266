/* http.h - the gateway's HTTP protocol. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_HTTP_H
#define SHERD_CLIENT_GATEWAY_HTTP_HTTP_H

#include "client/gateway/core/protocol.h"

extern const struct gateway_protocol http_protocol;

#endif
