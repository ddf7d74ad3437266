/* expiry.h - times in the arguments of Redis commands. expiry.c also has EXPIRE, TTL and the like.
 */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_EXPIRY_H
#define SHERD_CLIENT_GATEWAY_REDIS_EXPIRY_H

#include "client/gateway/redis/command.h"

enum {
    REDIS_TIME_SECONDS = 1 << 0,  /* otherwise milliseconds */
    REDIS_TIME_RELATIVE = 1 << 1, /* otherwise since 1970 */
    REDIS_TIME_POSITIVE = 1 << 2, /* the argument must be */
};

/* Reads an argument of this form as milliseconds since 1970, or replies with an error. */
bool redis_time_argument(struct redis_call *call, size_t index, unsigned form, int64_t *at_ms);

#endif
