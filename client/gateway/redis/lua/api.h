/* api.h - the table `redis`, through which a script calls commands. For use in a sandbox. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_LUA_API_H
#define SHERD_CLIENT_GATEWAY_REDIS_LUA_API_H

#include <lua.h>

#include "client/gateway/redis/command.h"

/* It outlives the sandbox's run, which it stops with REDIS_SANDBOX_STOPPED if the job is being
 * abandoned. */
struct redis_api {
    struct redis_call *script;
    bool is_read_only;

    /* For api.c; zero them. */
    struct redis_client client; /* `is_resp3` is as redis.setresp() has set it */
    struct gateway_buffer reply;
    unsigned log_lines;
};

void redis_api_open(struct redis_api *api, lua_State *lua);
void redis_api_fini(struct redis_api *api);

#endif
