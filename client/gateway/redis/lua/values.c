#include "client/gateway/redis/lua/values.h"

#include <lauxlib.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/redis/lua/sandbox.h"

void redis_lua_wrap(lua_State *lua, const char *name)
{
    lua_createtable(lua, 0, 1);
    lua_insert(lua, -2);
    lua_setfield(lua, -2, name);
}

/* From a reply. Each function returns where the next element begins. */

static const char *push_element(lua_State *lua, const char *at);

static const char *push_aggregate(lua_State *lua, const char *at, char type, long long count)
{
    lua_newtable(lua);
    for (long long i = 1; i <= count; i++) {
        if (type == '*') lua_pushnumber(lua, (double)i);
        at = push_element(lua, at);
        if (type == '%') at = push_element(lua, at);
        if (type == '~') lua_pushboolean(lua, true);
        lua_rawset(lua, -3);
    }
    if (type != '*') redis_lua_wrap(lua, type == '%' ? "map" : "set");
    return at;
}

static void push_verbatim(lua_State *lua, const char *text, size_t size)
{
    lua_pushlstring(lua, text, strlen("txt"));
    redis_lua_wrap(lua, "format");
    lua_pushlstring(lua, text + strlen("txt:"), size - strlen("txt:"));
    lua_setfield(lua, -2, "string");
    redis_lua_wrap(lua, "verbatim_string");
}

static const char *push_element(lua_State *lua, const char *at)
{
    const char *line = at + 1, *end = rawmemchr(line, '\r'), *next = end + 2;
    char type = *at;

    luaL_checkstack(lua, 4, "reply");
    if (type == '+' || type == '-') {
        lua_pushlstring(lua, line, (size_t)(end - line));
        redis_lua_wrap(lua, type == '+' ? "ok" : "err");
        return next;
    }
    if (type == '_') {
        lua_pushnil(lua);
        return next;
    }

    long long number = strtoll(line, NULL, 10);
    if (type == ':') {
        lua_pushnumber(lua, (double)number);
    } else if (number < 0) {
        lua_pushboolean(lua, false);
    } else if (type == '$') {
        lua_pushlstring(lua, next, (size_t)number);
        next += number + 2;
    } else if (type == '=') {
        push_verbatim(lua, next, (size_t)number);
        next += number + 2;
    } else {
        next = push_aggregate(lua, next, type, number);
    }
    return next;
}

void redis_lua_push_reply(lua_State *lua, const struct gateway_buffer *reply)
{
    push_element(lua, reply->data);
}

/* To a reply. The shield is up, so nothing here may raise an error or call a metamethod. */

struct conversion {
    lua_State *lua;
    struct redis_writer *out;
    bool has_booleans;
    int depth;
};

static void write_value(struct conversion *c);

/* Pushes a field of the table at `index` if it has this type. */
static bool push_field(lua_State *lua, int index, const char *name, int type)
{
    lua_pushstring(lua, name);
    lua_rawget(lua, index - 1);
    if (lua_type(lua, -1) == type) return true;
    lua_pop(lua, 1);
    return false;
}

/* Writes a type that is one line in RESP3, and a bulk string in RESP2. */
static void write_line(struct redis_writer *out, char type, const char *text)
{
    size_t size = strcspn(text, "\r\n");

    if (out->is_resp3)
        gateway_buffer_printf(out->bytes, "%c%.*s\r\n", type, (int)size, text);
    else
        redis_write_bulk(out, (struct sherd_bytes){text, size});
}

static void write_double(struct redis_writer *out, double number)
{
    char text[32];

    (void)snprintf(text, sizeof(text), "%.17g", number);
    write_line(out, ',', isnan(number) ? "nan" : text);
}

/* Writes the table on top of the stack, which is the field `verbatim_string`, if it is valid. */
static bool write_verbatim(struct conversion *c)
{
    if (!push_field(c->lua, -1, "format", LUA_TSTRING)) return false;
    if (!push_field(c->lua, -2, "string", LUA_TSTRING)) return false;

    struct sherd_bytes text;
    text.data = lua_tolstring(c->lua, -1, &text.size);
    redis_write_verbatim(c->out, text);
    return true;
}

static void write_entries(struct conversion *c, bool has_values)
{
    size_t count = 0;

    for (lua_pushnil(c->lua); lua_next(c->lua, -2); lua_pop(c->lua, 1))
        count++;
    (has_values ? redis_write_map : redis_write_set)(c->out, count);
    for (lua_pushnil(c->lua); lua_next(c->lua, -2);) {
        lua_pushvalue(c->lua, -2);
        write_value(c);
        if (has_values)
            write_value(c);
        else
            lua_pop(c->lua, 1);
    }
}

/* An array ends before its first nil. */
static void write_array(struct conversion *c, int table)
{
    int count = 0;

    for (lua_rawgeti(c->lua, table, 1); !lua_isnil(c->lua, -1);) {
        lua_pop(c->lua, 1);
        lua_rawgeti(c->lua, table, ++count + 1);
    }
    redis_write_array(c->out, (size_t)count);
    for (int i = 1; i <= count; i++) {
        lua_rawgeti(c->lua, table, i);
        write_value(c);
    }
}

static void write_table(struct conversion *c)
{
    lua_State *lua = c->lua;
    int table = lua_gettop(lua);

    if (push_field(lua, -1, "verbatim_string", LUA_TTABLE) && write_verbatim(c)) return;
    lua_settop(lua, table);
    if (push_field(lua, -1, "err", LUA_TSTRING))
        redis_write_error(c->out, "%s", lua_tostring(lua, -1));
    else if (push_field(lua, -1, "ok", LUA_TSTRING))
        redis_write_status(c->out, lua_tostring(lua, -1));
    else if (push_field(lua, -1, "double", LUA_TNUMBER))
        write_double(c->out, lua_tonumber(lua, -1));
    else if (push_field(lua, -1, "big_number", LUA_TSTRING))
        write_line(c->out, '(', lua_tostring(lua, -1));
    else if (push_field(lua, -1, "map", LUA_TTABLE))
        write_entries(c, true);
    else if (push_field(lua, -1, "set", LUA_TTABLE))
        write_entries(c, false);
    else
        write_array(c, table);
}

static void write_boolean(struct conversion *c, bool value)
{
    if (c->has_booleans && c->out->is_resp3)
        write_line(c->out, '#', value ? "t" : "f");
    else if (c->has_booleans || value)
        redis_write_integer(c->out, value);
    else
        redis_write_null(c->out);
}

static void write_value(struct conversion *c)
{
    int top = lua_gettop(c->lua), type = lua_type(c->lua, top);
    struct sherd_bytes text;

    if (c->depth++ == REDIS_LUA_REPLY_DEPTH_MAX || !lua_checkstack(c->lua, 8)) {
        redis_write_error(c->out, "ERR the reply is nested deeper than the limit of %d levels",
                          REDIS_LUA_REPLY_DEPTH_MAX);
    } else if (type == LUA_TSTRING) {
        text.data = lua_tolstring(c->lua, top, &text.size);
        redis_write_bulk(c->out, text);
    } else if (type == LUA_TNUMBER) {
        double number = lua_tonumber(c->lua, top);

        redis_write_integer(c->out, fabs(number) < 0x1p63 ? (int64_t)number : INT64_MIN);
    } else if (type == LUA_TBOOLEAN) {
        write_boolean(c, lua_toboolean(c->lua, top));
    } else if (type == LUA_TTABLE) {
        write_table(c);
    } else {
        redis_write_null(c->out);
    }
    c->depth--;
    lua_settop(c->lua, top - 1);

    /* A table may name another many times, so a small value can make an endless reply. */
    if (c->out->is_too_large || c->out->bytes->size > REDIS_REPLY_BYTES_MAX)
        redis_sandbox_stop(REDIS_SANDBOX_MEMORY_LIMIT);
    redis_sandbox_unshield();
    redis_sandbox_shield();
}

void redis_lua_write_value(lua_State *lua, struct redis_writer *out, bool has_booleans)
{
    struct conversion conversion = {.lua = lua, .out = out, .has_booleans = has_booleans};

    redis_sandbox_shield();
    write_value(&conversion);
    redis_sandbox_unshield();
}
