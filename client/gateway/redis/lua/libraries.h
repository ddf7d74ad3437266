/* libraries.h - the parts of Lua's standard library that a script may use, and `bit`.
 *
 * Nothing here reaches a file, the process, the interpreter's internals or the compiler. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_LUA_LIBRARIES_H
#define SHERD_CLIENT_GATEWAY_REDIS_LUA_LIBRARIES_H

#include <lua.h>

/* Lua's matcher recurses once for each item of a pattern, without a limit of its own. */
enum { REDIS_LUA_PATTERN_BYTES_MAX = 4096 };

void redis_lua_open_libraries(lua_State *lua);

/* From now on, newly compiled code can read the globals that exist, and can set none. */
void redis_lua_seal_globals(lua_State *lua);

#endif
