#include "client/gateway/redis/lua/script.h"

#include <lauxlib.h>
#include <string.h>

#include "client/gateway/redis/lua/api.h"
#include "client/gateway/redis/lua/cjson.h"
#include "client/gateway/redis/lua/libraries.h"
#include "client/gateway/redis/lua/sandbox.h"
#include "client/gateway/redis/lua/values.h"
#include "client/gateway/redis/nested.h"
#include "client/gateway/redis/request.h"

#define CHUNK_NAME "@user_script"

/* All that a run holds outside the interpreter. */
struct run {
    struct redis_call *call;
    const struct redis_script *script;
    struct sherd_bytes code; /* the source without its shebang */
    struct redis_api api;
    struct redis_cjson cjson;
    int error_line;
};

/* The shebang, such as "#!lua flags=no-writes" */

static struct sherd_bytes take_word(struct sherd_bytes *rest, char separator)
{
    const char *begin = rest->data, *end = memchr(begin, separator, rest->size);
    size_t size = end ? (size_t)(end - begin) : rest->size, taken = size + (end != NULL);

    *rest = (struct sherd_bytes){begin + taken, rest->size - taken};
    return (struct sherd_bytes){begin, size};
}

static bool refuse_word(struct run *run, const char *why, struct sherd_bytes word)
{
    redis_write_error(run->call->out, "ERR %s: %.*s", why, REDIS_SHOWN(word));
    return false;
}

static bool parse_option(struct run *run, struct sherd_bytes option)
{
    struct sherd_bytes flags = option;

    if (!redis_is_word(take_word(&flags, '='), "flags"))
        return refuse_word(run, "Unknown lua shebang option", option);
    while (flags.size != 0) {
        struct sherd_bytes flag = take_word(&flags, ',');

        if (redis_is_word(flag, "no-writes"))
            run->api.is_read_only = true;
        else if (!redis_is_word(flag, "allow-oom") && !redis_is_word(flag, "allow-stale") &&
                 !redis_is_word(flag, "no-cluster") &&
                 !redis_is_word(flag, "allow-cross-slot-keys"))
            return refuse_word(run, "Unexpected flag in script shebang", flag);
    }
    return true;
}

/* Replies with an error if it returns false. */
static bool parse_shebang(struct run *run)
{
    struct sherd_bytes source = run->script->source, rest = source;

    run->code = source;
    if (source.size < 2 || memcmp(source.data, "#!", 2) != 0) return true;

    struct sherd_bytes line = take_word(&rest, '\n');
    if (line.size == source.size) {
        redis_write_error(run->call->out, "ERR Invalid script shebang");
        return false;
    }
    /* The line break stays, so that errors name the right lines. */
    run->code = (struct sherd_bytes){(const char *)rest.data - 1, rest.size + 1};

    struct sherd_bytes engine = take_word(&line, ' ');
    if (!redis_is_word(engine, "#!lua"))
        return refuse_word(run, "Unexpected engine in script shebang", engine);
    while (line.size != 0) {
        struct sherd_bytes option = take_word(&line, ' ');

        if (option.size != 0 && !parse_option(run, option)) return false;
    }
    return true;
}

/* Inside the sandbox */

/* Replies with the string on top of the stack as an error. */
static void write_error(lua_State *lua, struct run *run)
{
    redis_lua_wrap(lua, "err");
    redis_lua_write_value(lua, run->call->out, false);
}

/* Pushes the script as a function, or replies with an error. */
static bool compile(lua_State *lua, struct run *run)
{
    const char *code = run->code.data;
    int rc = LUA_ERRSYNTAX;

    /* Lua 5.1's parser does not protect the chunk's name from the collector; the stack does. */
    lua_pushliteral(lua, CHUNK_NAME);
    if (run->code.size != 0 && code[0] == LUA_SIGNATURE[0])
        lua_pushliteral(lua, "bytecode is not allowed");
    else
        rc = luaL_loadbuffer(lua, code, run->code.size, CHUNK_NAME);
    lua_remove(lua, -2);
    if (rc != 0) {
        lua_pushfstring(lua, "ERR Error compiling script (new function): %s",
                        lua_tostring(lua, -1));
        write_error(lua, run);
        return false;
    }
    redis_sandbox_shield();
    if (!redis_script_cache_add(&run->script->sha, run->script->source))
        redis_sandbox_stop(REDIS_SANDBOX_FAILED);
    redis_sandbox_unshield();
    return true;
}

static int load_body(lua_State *lua)
{
    struct run *run = lua_touserdata(lua, 1);

    if (!compile(lua, run)) return 0;
    lua_pushstring(lua, run->script->sha.digits);
    redis_lua_write_value(lua, run->call->out, false);
    return 0;
}

static void set_list(lua_State *lua, const char *name, const struct sherd_bytes *args, size_t count)
{
    lua_createtable(lua, (int)count, 0);
    for (size_t i = 0; i < count; i++) {
        lua_pushlstring(lua, args[i].data, args[i].size);
        lua_rawseti(lua, -2, (int)i + 1);
    }
    lua_setglobal(lua, name);
}

/* The error handler. It notes the line of the innermost Lua function. */
static int note_line(lua_State *lua)
{
    struct run *run = lua_touserdata(lua, lua_upvalueindex(1));
    lua_Debug frame;

    for (int level = 1; run->error_line <= 0 && lua_getstack(lua, level, &frame); level++)
        if (lua_getinfo(lua, "l", &frame)) run->error_line = frame.currentline;
    return 1;
}

/* Replies with the error that the script has raised, which may be any value. */
static void write_raised(lua_State *lua, struct run *run)
{
    const char *code = "ERR ";

    if (lua_istable(lua, -1)) {
        lua_pushliteral(lua, "err");
        lua_rawget(lua, -2);
        if (lua_isstring(lua, -1))
            code = "";
        else
            lua_pop(lua, 1);
    }
    lua_pushfstring(lua, "%s%s script: %s, on " CHUNK_NAME ":%d.", code,
                    lua_isstring(lua, -1) ? lua_tostring(lua, -1) : luaL_typename(lua, -1),
                    run->script->sha.digits, run->error_line);
    write_error(lua, run);
}

static int run_body(lua_State *lua)
{
    struct run *run = lua_touserdata(lua, 1);
    const struct sherd_bytes *keys = run->call->args + REDIS_SCRIPT_FIRST_KEY;
    size_t key_count = run->script->key_count;

    redis_lua_open_libraries(lua);
    redis_cjson_open(&run->cjson, lua);
    redis_api_open(&run->api, lua);
    set_list(lua, "KEYS", keys, key_count);
    set_list(lua, "ARGV", keys + key_count, run->call->count - REDIS_SCRIPT_FIRST_KEY - key_count);
    redis_lua_seal_globals(lua);

    lua_pushlightuserdata(lua, run);
    lua_pushcclosure(lua, note_line, 1);
    if (!compile(lua, run)) return 0;
    if (lua_pcall(lua, 0, 1, -2) == 0)
        redis_lua_write_value(lua, run->call->out, run->api.client.is_resp3);
    else
        write_raised(lua, run);
    return 0;
}

/* Outside the sandbox */

static_assert(REDIS_SANDBOX_TIME_MS == 250 && REDIS_SANDBOX_BYTES_MAX >> 20 == 64,
              "The errors below name these limits.");

static const char *error_of(enum redis_sandbox_end end)
{
    switch (end) {
    case REDIS_SANDBOX_TIME_LIMIT:
        return "ERR the script exceeded the time limit of 250 ms; nothing was changed";
    case REDIS_SANDBOX_MEMORY_LIMIT:
        return "ERR the script exceeded the memory limit of 64 MiB; nothing was changed";
    case REDIS_SANDBOX_FAILED: return REDIS_ERROR_MEMORY;
    default: return NULL;
    }
}

/* Replies, unless it returns an error or the job is being abandoned. */
static const char *execute(struct redis_call *call, const struct redis_script *script,
                           lua_CFunction body)
{
    struct run run = {
        .call = call,
        .script = script,
        .api = {.script = call, .is_read_only = script->is_read_only}
    };
    size_t reply_begin = call->out->bytes->size;

    if (!parse_shebang(&run)) return NULL;

    /* The scripts of a transaction share one time limit. */
    struct redis_request *request = call->request;
    uint64_t began_us = gateway_thread_time_us();
    const char *error = error_of(redis_sandbox_run(body, &run, request ? request->script_us : 0));

    if (request) request->script_us += gateway_thread_time_us() - began_us;
    redis_api_fini(&run.api);
    redis_cjson_fini(&run.cjson);
    if (error) call->out->bytes->size = reply_begin;
    return error;
}

void redis_script_load(struct redis_call *call, const struct redis_script *script)
{
    const char *error = execute(call, script, load_body);

    if (error) redis_write_error(call->out, "%s", error);
}

void redis_script_run(struct redis_call *call, const struct redis_script *script)
{
    const char *error = execute(call, script, run_body);

    if (error) redis_abandon(call, error);
}
