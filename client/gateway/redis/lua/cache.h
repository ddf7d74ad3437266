/* cache.h - the scripts that this process knows by their SHA-1. Any thread may use it.
 *
 * When it is full, the script that was used least recently is evicted. EVALSHA then answers
 * NOSCRIPT, on which clients send the script again. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_LUA_CACHE_H
#define SHERD_CLIENT_GATEWAY_REDIS_LUA_CACHE_H

#include "client/gateway/core/buffer.h"

enum {
    REDIS_SCRIPT_CACHE_COUNT_MAX = 4096,
    REDIS_SCRIPT_CACHE_BYTES_MAX = 32 << 20,
    REDIS_SHA_DIGITS = 40,
};

/* In lower case, with a closing zero. */
struct redis_sha {
    char digits[REDIS_SHA_DIGITS + 1];
};

struct redis_sha redis_sha_of(struct sherd_bytes bytes);

/* Accepts either case. Returns false if the size is wrong. */
bool redis_sha_parse(struct sherd_bytes text, struct redis_sha *out);

/* Returns false if there is no memory. */
bool redis_script_cache_add(const struct redis_sha *sha, struct sherd_bytes source);

/* Returns whether the script is known, and appends it to `source` unless that is NULL. */
bool redis_script_cache_find(const struct redis_sha *sha, struct gateway_buffer *source);

void redis_script_cache_flush(void);

#endif
