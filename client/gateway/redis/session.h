/* session.h - what the Redis protocol keeps for one connection. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_SESSION_H
#define SHERD_CLIENT_GATEWAY_REDIS_SESSION_H

#include "client/gateway/core/connection.h"
#include "client/gateway/redis/command.h"

struct redis_session {
    struct redis_parser parser;
    struct redis_client client;
    struct gateway_identity identity;
    struct redis_multi *multi; /* multi.c's; NULL without WATCH and MULTI */
};

#endif
