#include "client/gateway/redis/lua/libraries.h"

#include <lauxlib.h>
#include <lualib.h>
#include <math.h>
#include <stdint.h>
#include <stdlib.h>

#include "client/gateway/redis/lua/sandbox.h"

/* Guards. Each has the function that it replaces as its upvalue. */

static int call_guarded(lua_State *lua)
{
    /* Called directly, it reports errors under its own name and at the script's line. */
    return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

static int guard_pattern(lua_State *lua)
{
    if (lua_type(lua, 2) == LUA_TSTRING && lua_objlen(lua, 2) > REDIS_LUA_PATTERN_BYTES_MAX)
        return luaL_error(lua, "pattern is longer than the limit of %d bytes",
                          REDIS_LUA_PATTERN_BYTES_MAX);
    return call_guarded(lua);
}

static int guard_find(lua_State *lua)
{
    bool is_plain = lua_toboolean(lua, 4);

    return is_plain ? call_guarded(lua) : guard_pattern(lua);
}

/* Lua 5.1 counts the results in an int, which can overflow. */
static int guard_unpack(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);

    int64_t first = luaL_optint(lua, 2, 1);
    int64_t last = luaL_optint(lua, 3, (int)lua_objlen(lua, 1));
    if (last - first >= LUAI_MAXCSTACK) return luaL_error(lua, "too many results to unpack");
    return call_guarded(lua);
}

/* As in Redis, pcall gives the error of a command as a string. */
static int guard_pcall(lua_State *lua)
{
    int count = call_guarded(lua);

    if (lua_toboolean(lua, 1) || !lua_istable(lua, 2)) return count;
    lua_pushliteral(lua, "err");
    lua_rawget(lua, 2);
    if (lua_isstring(lua, -1))
        lua_replace(lua, 2);
    else
        lua_pop(lua, 1);
    return count;
}

static void guard(lua_State *lua, const char *library, const char *name, lua_CFunction function)
{
    lua_getglobal(lua, library);
    lua_getfield(lua, -1, name);
    lua_pushcclosure(lua, function, 1);
    lua_setfield(lua, -2, name);
    lua_pop(lua, 1);
}

/* Random numbers. Lua's own use rand(), whose state and lock belong to the whole process. */

static void seed(unsigned short state[3], uint32_t number)
{
    state[0] = 0x330e; /* as srand48() does */
    state[1] = (unsigned short)number;
    state[2] = (unsigned short)(number >> 16);
}

static int math_randomseed(lua_State *lua)
{
    seed(lua_touserdata(lua, lua_upvalueindex(1)), (uint32_t)luaL_checkinteger(lua, 1));
    return 0;
}

static int math_random(lua_State *lua)
{
    int count = lua_gettop(lua);

    redis_sandbox_shield();
    double fraction = erand48(lua_touserdata(lua, lua_upvalueindex(1)));
    redis_sandbox_unshield();
    if (count > 2) return luaL_error(lua, "wrong number of arguments");
    if (count == 0) {
        lua_pushnumber(lua, fraction);
        return 1;
    }

    double low = count == 2 ? luaL_checkint(lua, 1) : 1, high = luaL_checkint(lua, count);
    luaL_argcheck(lua, low <= high, count, "interval is empty");
    lua_pushnumber(lua, low + floor(fraction * (high - low + 1)));
    return 1;
}

static void replace_random(lua_State *lua)
{
    redis_sandbox_shield();
    uint32_t number = arc4random();
    redis_sandbox_unshield();

    lua_getglobal(lua, "math");
    seed(lua_newuserdata(lua, 3 * sizeof(unsigned short)), number);
    lua_pushvalue(lua, -1);
    lua_pushcclosure(lua, math_random, 1);
    lua_setfield(lua, -3, "random");
    lua_pushcclosure(lua, math_randomseed, 1);
    lua_setfield(lua, -2, "randomseed");
    lua_pop(lua, 1);
}

/* The interface of LuaBitOp: arguments are taken modulo 2^32, and results are signed. */

static uint32_t bits_at(lua_State *lua, int index)
{
    double number = fmod(nearbyint(luaL_checknumber(lua, index)), 0x1p32);

    return isnan(number) ? 0 : (uint32_t)(int64_t)number;
}

static int push_bits(lua_State *lua, uint32_t bits)
{
    lua_pushnumber(lua, (int32_t)bits);
    return 1;
}

static int fold_bits(lua_State *lua, char operation)
{
    uint32_t bits = bits_at(lua, 1);

    for (int i = 2; i <= lua_gettop(lua); i++) {
        uint32_t next = bits_at(lua, i);

        bits = operation == '&' ? bits & next : operation == '|' ? bits | next : bits ^ next;
    }
    return push_bits(lua, bits);
}

static uint32_t shift_of(lua_State *lua) { return bits_at(lua, 2) % 32; }

static int rotate_left(lua_State *lua, uint32_t shift)
{
    uint32_t bits = bits_at(lua, 1);

    return push_bits(lua, bits << shift % 32 | bits >> (32 - shift) % 32);
}

static int bit_tobit(lua_State *lua) { return push_bits(lua, bits_at(lua, 1)); }
static int bit_bnot(lua_State *lua) { return push_bits(lua, ~bits_at(lua, 1)); }
static int bit_band(lua_State *lua) { return fold_bits(lua, '&'); }
static int bit_bor(lua_State *lua) { return fold_bits(lua, '|'); }
static int bit_bxor(lua_State *lua) { return fold_bits(lua, '^'); }
static int bit_lshift(lua_State *lua) { return push_bits(lua, bits_at(lua, 1) << shift_of(lua)); }
static int bit_rshift(lua_State *lua) { return push_bits(lua, bits_at(lua, 1) >> shift_of(lua)); }
static int bit_rol(lua_State *lua) { return rotate_left(lua, shift_of(lua)); }
static int bit_ror(lua_State *lua) { return rotate_left(lua, 32 - shift_of(lua)); }
static int bit_bswap(lua_State *lua) { return push_bits(lua, __builtin_bswap32(bits_at(lua, 1))); }

static int bit_arshift(lua_State *lua)
{
    return push_bits(lua, (uint32_t)((int32_t)bits_at(lua, 1) >> shift_of(lua)));
}

static int bit_tohex(lua_State *lua)
{
    uint32_t bits = bits_at(lua, 1);
    int64_t width = lua_isnone(lua, 2) ? 8 : (int32_t)bits_at(lua, 2);
    const char *digits = width < 0 ? "0123456789ABCDEF" : "0123456789abcdef";
    char text[8];
    size_t size = llabs(width) < 8 ? (size_t)llabs(width) : 8;

    for (size_t i = size; i-- > 0; bits >>= 4)
        text[i] = digits[bits & 15];
    lua_pushlstring(lua, text, size);
    return 1;
}

static const luaL_Reg bit_functions[] = {
    {"tobit",   bit_tobit  },
    {"tohex",   bit_tohex  },
    {"bnot",    bit_bnot   },
    {"band",    bit_band   },
    {"bor",     bit_bor    },
    {"bxor",    bit_bxor   },
    {"lshift",  bit_lshift },
    {"rshift",  bit_rshift },
    {"arshift", bit_arshift},
    {"rol",     bit_rol    },
    {"ror",     bit_ror    },
    {"bswap",   bit_bswap  },
    {NULL,      NULL       },
};

void redis_lua_open_libraries(lua_State *lua)
{
    static const lua_CFunction openers[] = {luaopen_base, luaopen_string, luaopen_table,
                                            luaopen_math};
    static const char *const removed[] = {"dofile",     "getfenv",  "load",  "loadfile",
                                          "loadstring", "newproxy", "print", "setfenv"};
    static const char *const matchers[] = {"match", "gmatch", "gfind", "gsub"};

    for (size_t i = 0; i < sizeof(openers) / sizeof(openers[0]); i++) {
        lua_pushcfunction(lua, openers[i]);
        lua_call(lua, 0, 0);
    }
    for (size_t i = 0; i < sizeof(removed) / sizeof(removed[0]); i++) {
        lua_pushnil(lua);
        lua_setglobal(lua, removed[i]);
    }
    for (size_t i = 0; i < sizeof(matchers) / sizeof(matchers[0]); i++)
        guard(lua, "string", matchers[i], guard_pattern);
    guard(lua, "string", "find", guard_find);
    guard(lua, "_G", "unpack", guard_unpack);
    guard(lua, "_G", "pcall", guard_pcall);
    replace_random(lua);
    luaL_register(lua, "bit", bit_functions);
    lua_pop(lua, 1);
}

static int refuse_read(lua_State *lua)
{
    return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'",
                      luaL_checkstring(lua, 2));
}

static int refuse_write(lua_State *lua)
{
    return luaL_error(lua, "Attempt to modify a readonly table");
}

void redis_lua_seal_globals(lua_State *lua)
{
    lua_newtable(lua);
    lua_pushcfunction(lua, refuse_read);
    lua_setfield(lua, -2, "__index");
    lua_setmetatable(lua, LUA_GLOBALSINDEX);

    /* An empty table takes the place of the globals, so that every assignment is to a new name. */
    lua_newtable(lua);
    lua_pushvalue(lua, -1);
    lua_setglobal(lua, "_G");
    lua_newtable(lua);
    lua_pushvalue(lua, LUA_GLOBALSINDEX);
    lua_setfield(lua, -2, "__index");
    lua_pushcfunction(lua, refuse_write);
    lua_setfield(lua, -2, "__newindex");
    lua_pushboolean(lua, false);
    lua_setfield(lua, -2, "__metatable");
    lua_setmetatable(lua, -2);
    lua_replace(lua, LUA_GLOBALSINDEX);
}
