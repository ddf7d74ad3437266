/* sandbox.h - runs a function in a new Lua interpreter, within limits on time and memory.
 *
 * Every run has an interpreter of its own, so nothing survives it. At a limit the sandbox jumps out
 * of the interpreter and frees its memory block by block, without ever calling into it again. No
 * pcall or coroutine can catch that. The time limit is a signal (SIGVTALRM) rather than a hook,
 * because hooks are not called within the compiler, pattern matching or sorting.
 *
 * A C function in the interpreter can therefore be left at any instruction. It must keep what it
 * allocates where the caller of the run can free it, and must raise the shield around anything that
 * calls malloc(), takes a lock or changes data that outlives the run. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_LUA_SANDBOX_H
#define SHERD_CLIENT_GATEWAY_REDIS_LUA_SANDBOX_H

#include <lua.h>
#include <stdint.h>

enum {
    REDIS_SANDBOX_TIME_MS = 250, /* of the thread's processor time */
    REDIS_SANDBOX_BYTES_MAX = 64 << 20,
};

enum redis_sandbox_end {
    REDIS_SANDBOX_RETURNED,
    REDIS_SANDBOX_STOPPED, /* for a reason that the caller knows */
    REDIS_SANDBOX_TIME_LIMIT,
    REDIS_SANDBOX_MEMORY_LIMIT,
    REDIS_SANDBOX_FAILED, /* the system has no memory or timer, or `body` raised an error */
};

/* `body` gets `context` as a light userdata. Runs do not nest. `spent_us` is what earlier runs have
 * used of the same time limit. */
enum redis_sandbox_end redis_sandbox_run(lua_CFunction body, void *context, uint64_t spent_us);

/* The functions below are for code within a run. */

[[noreturn]] void redis_sandbox_stop(enum redis_sandbox_end end);

/* Between these two, the time limit waits; unshielding ends a run that is overdue. No Lua error may
 * be raised in between. Pairs may nest. */
void redis_sandbox_shield(void);
void redis_sandbox_unshield(void);

#endif
