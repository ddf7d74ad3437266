/* script.h - compiles and runs one script in a sandbox, as a part of a command.
 *
 * As in Redis, what a script has written stays if it then raises an error. A script that reaches a
 * limit of the sandbox changes nothing. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_LUA_SCRIPT_H
#define SHERD_CLIENT_GATEWAY_REDIS_LUA_SCRIPT_H

#include "client/gateway/redis/command.h"
#include "client/gateway/redis/lua/cache.h"

enum {
    REDIS_SCRIPT_BYTES_MAX = 1 << 20,
    REDIS_SCRIPT_FIRST_KEY = 3, /* among the arguments of EVAL; ARGV follows the keys */
};

struct redis_script {
    struct sherd_bytes source;
    struct redis_sha sha;
    size_t key_count;
    bool is_read_only;
};

/* Both add a script that compiles to the cache, and reply: with its SHA-1, or with its result. */
void redis_script_load(struct redis_call *call, const struct redis_script *script);
void redis_script_run(struct redis_call *call, const struct redis_script *script);

#endif
