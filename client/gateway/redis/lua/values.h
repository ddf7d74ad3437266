/* values.h - converts between replies and Lua values, by Redis's rules. For use in a sandbox. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_LUA_VALUES_H
#define SHERD_CLIENT_GATEWAY_REDIS_LUA_VALUES_H

#include <lua.h>

#include "client/gateway/redis/writer.h"

enum { REDIS_LUA_REPLY_DEPTH_MAX = 128 };

/* Pushes the value of one whole reply that a redis_writer has written. */
void redis_lua_push_reply(lua_State *lua, const struct gateway_buffer *reply);

/* Replaces the value on top of the stack by the table {name = value}. */
void redis_lua_wrap(lua_State *lua, const char *name);

/* Pops a value and writes it as a reply. `has_booleans`: the script has chosen RESP3, in which
 * false is not null. */
void redis_lua_write_value(lua_State *lua, struct redis_writer *out, bool has_booleans);

#endif
