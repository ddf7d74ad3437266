/* cjson.h - cjson.encode, cjson.decode and cjson.null for scripts, with lua-cjson's defaults.
 *
 * Jansson parses. Encoding needs no library, and passes bytes that are not UTF-8 through. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_LUA_CJSON_H
#define SHERD_CLIENT_GATEWAY_REDIS_LUA_CJSON_H

#include <jansson.h>
#include <lua.h>

#include "client/gateway/core/buffer.h"

enum {
    REDIS_CJSON_DECODE_BYTES_MAX = 1 << 20, /* the sandbox can neither stop nor measure Jansson */
    REDIS_CJSON_DEPTH_MAX = 1000,
};

/* What a call holds outside the interpreter. It begins all zero, and outlives the sandbox's run. */
struct redis_cjson {
    json_t *decoded;
    struct gateway_buffer encoded;
};

void redis_cjson_open(struct redis_cjson *cjson, lua_State *lua);
void redis_cjson_fini(struct redis_cjson *cjson);

#endif
