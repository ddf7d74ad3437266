#include "client/gateway/redis/lua/cjson.h"

#include <lauxlib.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "client/gateway/redis/lua/sandbox.h"

/* Decoding */

static void push_json(lua_State *lua, json_t *json, int depth)
{
    if (depth > REDIS_CJSON_DEPTH_MAX) luaL_error(lua, "Found too many nested data structures");
    luaL_checkstack(lua, 3, "JSON");
    if (json_is_object(json)) {
        lua_newtable(lua);
        for (void *at = json_object_iter(json); at; at = json_object_iter_next(json, at)) {
            lua_pushlstring(lua, json_object_iter_key(at), json_object_iter_key_len(at));
            push_json(lua, json_object_iter_value(at), depth + 1);
            lua_rawset(lua, -3);
        }
    } else if (json_is_array(json)) {
        lua_createtable(lua, (int)json_array_size(json), 0);
        for (size_t i = 0; i < json_array_size(json); i++) {
            push_json(lua, json_array_get(json, i), depth + 1);
            lua_rawseti(lua, -2, (int)i + 1);
        }
    } else if (json_is_string(json)) {
        lua_pushlstring(lua, json_string_value(json), json_string_length(json));
    } else if (json_is_number(json)) {
        lua_pushnumber(lua, json_number_value(json));
    } else if (json_is_boolean(json)) {
        lua_pushboolean(lua, json_is_true(json));
    } else {
        lua_pushlightuserdata(lua, NULL);
    }
}

static int decode(lua_State *lua)
{
    struct redis_cjson *cjson = lua_touserdata(lua, lua_upvalueindex(1));
    size_t size;
    const char *text = luaL_checklstring(lua, 1, &size);
    json_error_t error;

    if (size > REDIS_CJSON_DECODE_BYTES_MAX)
        return luaL_error(lua, "JSON text is longer than the limit of %d bytes",
                          REDIS_CJSON_DECODE_BYTES_MAX);
    redis_sandbox_shield();
    json_decref(cjson->decoded);
    cjson->decoded =
        json_loadb(text, size, JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, &error);
    redis_sandbox_unshield();
    if (!cjson->decoded) return luaL_error(lua, "%s at character %d", error.text, error.position);
    push_json(lua, cjson->decoded, 0);
    return 1;
}

/* Encoding */

static void add(struct gateway_buffer *out, const char *bytes, size_t size)
{
    if (out->size + size > REDIS_SANDBOX_BYTES_MAX) redis_sandbox_stop(REDIS_SANDBOX_MEMORY_LIMIT);
    redis_sandbox_shield();
    gateway_buffer_add(out, bytes, size);
    redis_sandbox_unshield();
    if (out->has_failed) redis_sandbox_stop(REDIS_SANDBOX_FAILED);
}

static void add_text(struct gateway_buffer *out, const char *text) { add(out, text, strlen(text)); }

static void add_escape(struct gateway_buffer *out, unsigned char byte)
{
    static const char special[] = "\"\\/\b\f\n\r\t", letters[] = "\"\\/bfnrt";
    const char *found = memchr(special, byte, sizeof(special) - 1);
    char text[8];

    if (found)
        (void)snprintf(text, sizeof(text), "\\%c", letters[found - special]);
    else
        (void)snprintf(text, sizeof(text), "\\u%04x", byte);
    add_text(out, text);
}

/* Adds the string or number on top of the stack as a JSON string, and pops it. */
static void encode_string(lua_State *lua, struct gateway_buffer *out)
{
    size_t size, done = 0;
    const char *text = lua_tolstring(lua, -1, &size);

    add_text(out, "\"");
    for (size_t i = 0; i < size; i++) {
        unsigned char byte = (unsigned char)text[i];

        if (byte >= ' ' && byte != 127 && byte != '"' && byte != '\\' && byte != '/') continue;
        add(out, text + done, i - done);
        add_escape(out, byte);
        done = i + 1;
    }
    add(out, text + done, size - done);
    add_text(out, "\"");
    lua_pop(lua, 1);
}

/* The highest index of the table on top of the stack, or 0 if it is not an array. */
static int array_length(lua_State *lua)
{
    double highest = 0, count = 0;

    for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1)) {
        double index = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;

        if (index < 1 || index != floor(index)) {
            lua_pop(lua, 2);
            return 0;
        }
        highest = fmax(highest, index);
        count++;
    }
    if (highest > 10 && highest > 2 * count)
        return luaL_error(lua, "Cannot serialise table: excessively sparse array");
    return (int)highest;
}

static void encode_value(lua_State *lua, struct gateway_buffer *out, int depth);

static void encode_table(lua_State *lua, struct gateway_buffer *out, int depth)
{
    if (depth > REDIS_CJSON_DEPTH_MAX)
        luaL_error(lua, "Cannot serialise, excessive nesting (%d)", depth);
    luaL_checkstack(lua, 3, "JSON");

    int length = array_length(lua);
    if (length != 0) {
        for (int i = 1; i <= length; i++) {
            add_text(out, i == 1 ? "[" : ",");
            lua_rawgeti(lua, -1, i);
            encode_value(lua, out, depth);
        }
        add_text(out, "]");
        return;
    }
    add_text(out, "{");
    lua_pushnil(lua);
    for (const char *comma = ""; lua_next(lua, -2); comma = ",") {
        if (!lua_isstring(lua, -2))
            luaL_error(lua, "Cannot serialise %s: table key must be a number or string",
                       luaL_typename(lua, -2));
        add_text(out, comma);
        lua_pushvalue(lua, -2);
        encode_string(lua, out);
        add_text(out, ":");
        encode_value(lua, out, depth);
    }
    add_text(out, "}");
}

/* Adds the value on top of the stack, and pops it. */
static void encode_value(lua_State *lua, struct gateway_buffer *out, int depth)
{
    switch (lua_type(lua, -1)) {
    case LUA_TSTRING: encode_string(lua, out); return;
    case LUA_TTABLE: encode_table(lua, out, depth + 1); break;
    case LUA_TBOOLEAN: add_text(out, lua_toboolean(lua, -1) ? "true" : "false"); break;
    case LUA_TNIL:
    case LUA_TLIGHTUSERDATA: add_text(out, "null"); break;
    case LUA_TNUMBER:
        if (!isfinite(lua_tonumber(lua, -1)))
            luaL_error(lua, "Cannot serialise number: must not be NaN or Inf");
        add_text(out, lua_tostring(lua, -1));
        break;
    default: luaL_error(lua, "Cannot serialise %s: type not supported", luaL_typename(lua, -1));
    }
    lua_pop(lua, 1);
}

static int encode(lua_State *lua)
{
    struct redis_cjson *cjson = lua_touserdata(lua, lua_upvalueindex(1));

    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    cjson->encoded.size = 0;
    encode_value(lua, &cjson->encoded, 0);
    lua_pushlstring(lua, cjson->encoded.data, cjson->encoded.size);
    return 1;
}

void redis_cjson_open(struct redis_cjson *cjson, lua_State *lua)
{
    static const luaL_Reg functions[] = {
        {"encode", encode},
        {"decode", decode},
        {NULL,     NULL  }
    };

    lua_pushlightuserdata(lua, cjson);
    luaL_openlib(lua, "cjson", functions, 1);
    lua_pushlightuserdata(lua, NULL);
    lua_setfield(lua, -2, "null");
    lua_pop(lua, 1);
}

void redis_cjson_fini(struct redis_cjson *cjson)
{
    json_decref(cjson->decoded);
    gateway_buffer_fini(&cjson->encoded);
}
