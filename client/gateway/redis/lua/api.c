#include "client/gateway/redis/lua/api.h"

#include <ctype.h>
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#include "client/base/log.h"
#include "client/gateway/redis/lua/cache.h"
#include "client/gateway/redis/lua/sandbox.h"
#include "client/gateway/redis/lua/values.h"
#include "client/gateway/redis/nested.h"
#include "client/gateway/redis/table.h"

enum { LEVEL_DEBUG, LEVEL_VERBOSE, LEVEL_NOTICE, LEVEL_WARNING };
enum { LOG_LINES_MAX = 16, LOG_LINES_A_SECOND = 64, LOG_LINE_SIZE = 256 };

static struct redis_api *api_of(lua_State *lua) { return lua_touserdata(lua, lua_upvalueindex(1)); }

static int push_error(lua_State *lua, const char *text)
{
    lua_pushfstring(lua, "ERR %s", text);
    redis_lua_wrap(lua, "err");
    return 1;
}

static int raise_error(lua_State *lua, const char *text)
{
    push_error(lua, text);
    return lua_error(lua);
}

/* Commands */

/* The result lives on the stack. It is NULL if an argument is neither a string nor a number. */
static const struct sherd_bytes *take_arguments(lua_State *lua, int count)
{
    struct sherd_bytes *args = lua_newuserdata(lua, (size_t)count * sizeof(*args));

    for (int i = 1; i <= count; i++) {
        if (lua_type(lua, i) == LUA_TNUMBER) { /* Lua itself would keep only 14 digits */
            char text[32];

            (void)snprintf(text, sizeof(text), "%.17g", lua_tonumber(lua, i));
            lua_pushstring(lua, text);
            lua_replace(lua, i);
        }
        args[i - 1].data = lua_tolstring(lua, i, &args[i - 1].size);
        if (!args[i - 1].data) return NULL;
    }
    return args;
}

/* Why the script may not make this call, or NULL. */
static const char *refusal_of(const struct redis_api *api, const struct redis_command *command,
                              size_t count)
{
    if (!command) return "Unknown Redis command called from script";
    if (!redis_arity_fits(command, count))
        return "Wrong number of args calling Redis command from script";
    if (command->flags & (REDIS_NO_SCRIPT | REDIS_CONTROL | REDIS_ALONE))
        return "This Redis command is not allowed from script";
    if (api->is_read_only && (command->flags & REDIS_WRITES))
        return "Write commands are not allowed from read-only scripts.";
    return NULL;
}

/* The values that a script has written wait outside the interpreter. */
static size_t written_bytes(const struct redis_call *script)
{
    size_t bytes = 0;

    for (size_t i = 0; i < script->key_count; i++)
        if (redis_item(script, i)->has_new_value) bytes += redis_item(script, i)->value.size;
    return bytes;
}

static void run_command(struct redis_api *api, const struct redis_command *command,
                        const struct sherd_bytes *args, size_t count)
{
    struct redis_writer out = {.bytes = &api->reply, .is_resp3 = api->client.is_resp3};

    redis_sandbox_shield();
    api->reply.size = 0;
    if (!redis_run_nested(api->script, &api->client, command, args, count, &out))
        redis_sandbox_stop(REDIS_SANDBOX_STOPPED);
    if (api->reply.has_failed) redis_sandbox_stop(REDIS_SANDBOX_FAILED);
    if (out.is_too_large ||
        ((command->flags & REDIS_WRITES) && written_bytes(api->script) > REDIS_SANDBOX_BYTES_MAX))
        redis_sandbox_stop(REDIS_SANDBOX_MEMORY_LIMIT);
    redis_sandbox_unshield();
}

/* Pushes the reply, and returns whether it is something other than an error. */
static bool push_result(lua_State *lua)
{
    struct redis_api *api = api_of(lua);
    size_t count = (size_t)lua_gettop(lua);
    const struct sherd_bytes *args = take_arguments(lua, (int)count);
    const struct redis_command *command = NULL;
    const char *refusal;

    if (count == 0) {
        refusal = "Please specify at least one argument for this redis lib call";
    } else if (!args) {
        refusal = "Lua redis lib command arguments must be strings or integers";
    } else {
        command = redis_table_resolve(api->script->thread->table, args, count);
        refusal = refusal_of(api, command, count);
    }
    if (refusal) {
        push_error(lua, refusal);
        return false;
    }
    run_command(api, command, args, count);
    redis_lua_push_reply(lua, &api->reply);
    return api->reply.data[0] != '-';
}

static int call(lua_State *lua) { return push_result(lua) ? 1 : lua_error(lua); }

static int pcall(lua_State *lua)
{
    push_result(lua);
    return 1;
}

/* Helpers */

static bool has_one_string(lua_State *lua)
{
    return lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING;
}

static int error_reply(lua_State *lua)
{
    if (!has_one_string(lua)) return push_error(lua, "wrong number or type of arguments");

    const char *text = lua_tostring(lua, 1);
    text += text[0] == '-';
    if (!strchr(text, ' ')) return push_error(lua, text); /* it has no code of its own */
    lua_pushstring(lua, text);
    redis_lua_wrap(lua, "err");
    return 1;
}

static int status_reply(lua_State *lua)
{
    if (!has_one_string(lua)) return push_error(lua, "wrong number or type of arguments");
    redis_lua_wrap(lua, "ok");
    return 1;
}

static int sha1hex(lua_State *lua)
{
    struct sherd_bytes text;

    if (lua_gettop(lua) != 1) return raise_error(lua, "wrong number of arguments");
    text.data = lua_tolstring(lua, 1, &text.size);

    struct redis_sha sha = redis_sha_of(text);
    lua_pushstring(lua, sha.digits);
    return 1;
}

static int setresp(lua_State *lua)
{
    if (lua_gettop(lua) != 1) return raise_error(lua, "redis.setresp() requires one argument.");

    double version = lua_tonumber(lua, 1);
    if (version != 2 && version != 3) return raise_error(lua, "RESP version must be 2 or 3.");
    api_of(lua)->client.is_resp3 = version == 3;
    return 0;
}

/* Any reader may run scripts, and must not be able to fill the log with them. */
static bool may_log(void)
{
    static _Atomic uint64_t second, lines;
    uint64_t now_s = gateway_now_ms() / 1000;

    if (atomic_exchange(&second, now_s) != now_s) lines = 0;
    return lines++ < LOG_LINES_A_SECOND;
}

/* A script must not be able to flood the log, or to forge lines in it. */
static int log_line(lua_State *lua)
{
    int count = lua_gettop(lua);
    double level = lua_tonumber(lua, 1);
    char line[LOG_LINE_SIZE] = "";

    if (count < 2) return raise_error(lua, "redis.log() requires two arguments or more.");
    if (!lua_isnumber(lua, 1))
        return raise_error(lua, "First argument must be a number (log level).");
    if (level < (double)LEVEL_DEBUG || level > (double)LEVEL_WARNING)
        return raise_error(lua, "Invalid debug level.");
    if (level < (double)LEVEL_NOTICE || api_of(lua)->log_lines++ >= LOG_LINES_MAX) return 0;
    for (int i = 2; i <= count; i++) {
        size_t size = strlen(line);

        if (lua_isstring(lua, i))
            (void)snprintf(line + size, sizeof(line) - size, " %s", lua_tostring(lua, i));
    }
    for (char *at = line; *at; at++)
        if (iscntrl((unsigned char)*at)) *at = ' ';
    redis_sandbox_shield();
    if (may_log()) (level < (double)LEVEL_WARNING ? log_info : log_warn)("script:%s", line);
    redis_sandbox_unshield();
    return 0;
}

/* Many scripts call this first. Only a script's effects are ever stored, so it is always true. */
static int replicate_commands(lua_State *lua)
{
    lua_pushboolean(lua, true);
    return 1;
}

void redis_api_open(struct redis_api *api, lua_State *lua)
{
    static const luaL_Reg functions[] = {
        {"call",               call              },
        {"pcall",              pcall             },
        {"error_reply",        error_reply       },
        {"status_reply",       status_reply      },
        {"sha1hex",            sha1hex           },
        {"setresp",            setresp           },
        {"log",                log_line          },
        {"replicate_commands", replicate_commands},
        {NULL,                 NULL              },
    };
    static const char *const levels[] = {"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"};

    api->client = *api->script->client;
    api->client.is_resp3 = false;
    lua_pushlightuserdata(lua, api);
    luaL_openlib(lua, "redis", functions, 1);
    for (int level = LEVEL_DEBUG; level <= LEVEL_WARNING; level++) {
        lua_pushinteger(lua, level);
        lua_setfield(lua, -2, levels[level]);
    }
    lua_pop(lua, 1);
}

void redis_api_fini(struct redis_api *api) { gateway_buffer_fini(&api->reply); }
