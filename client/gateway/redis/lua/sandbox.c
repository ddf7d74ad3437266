#include "client/gateway/redis/lua/sandbox.h"

#include <bsd/sys/queue.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#ifndef sigev_notify_thread_id /* glibc names this field only from version 2.41 on */
#define sigev_notify_thread_id _sigev_un._tid
#endif

struct block {
    LIST_ENTRY(block) link;
    alignas(max_align_t) char bytes[];
};

/* The run of this thread. Outside a run the shield is up, so a late signal does nothing. */
static thread_local struct {
    sigjmp_buf exit;
    volatile sig_atomic_t shields, is_overdue, end;
    LIST_HEAD(, block) blocks;
    size_t bytes;
} run = {.shields = 1};

void redis_sandbox_stop(enum redis_sandbox_end end)
{
    run.shields = 1;
    run.end = (sig_atomic_t)end;
    siglongjmp(run.exit, 1);
}

void redis_sandbox_shield(void)
{
    run.shields++;
    atomic_signal_fence(memory_order_seq_cst);
}

void redis_sandbox_unshield(void)
{
    atomic_signal_fence(memory_order_seq_cst);
    if (--run.shields == 0 && run.is_overdue) redis_sandbox_stop(REDIS_SANDBOX_TIME_LIMIT);
}

static void charge(size_t bytes)
{
    if (bytes > REDIS_SANDBOX_BYTES_MAX - run.bytes) redis_sandbox_stop(REDIS_SANDBOX_MEMORY_LIMIT);
    run.bytes += bytes;
}

static void on_timer(int number)
{
    (void)number;
    run.is_overdue = true;
    if (run.shields == 0) redis_sandbox_stop(REDIS_SANDBOX_TIME_LIMIT);
}

static void install_handler(void)
{
    /* The signal is not blocked in its handler, so the jump need not restore the mask. */
    struct sigaction action = {.sa_handler = on_timer, .sa_flags = SA_NODEFER | SA_RESTART};

    sigaction(SIGVTALRM, &action, NULL);
}

static bool start_timer(timer_t *timer, long limit_us)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGVTALRM};
    const struct itimerspec limit = {
        .it_value = {limit_us / 1000000, limit_us % 1000000 * 1000}
    };
    sigset_t signals;

    pthread_once(&once, install_handler);
    sigemptyset(&signals);
    sigaddset(&signals, SIGVTALRM);
    pthread_sigmask(SIG_UNBLOCK, &signals, NULL);
    event.sigev_notify_thread_id = gettid();
    if (timer_create(CLOCK_THREAD_CPUTIME_ID, &event, timer) != 0) return false;
    if (timer_settime(*timer, 0, &limit, NULL) == 0) return true;
    timer_delete(*timer);
    return false;
}

/* A lua_Alloc that never returns a failure, which a script could catch. */
static void *reallocate(void *context, void *bytes, size_t old_size, size_t size)
{
    struct block *old = bytes ? (void *)((char *)bytes - sizeof(*old)) : NULL, *block = NULL;

    (void)context;
    redis_sandbox_shield();
    if (old) run.bytes -= sizeof(*old) + old_size;
    if (size != 0) {
        charge(size);
        charge(sizeof(*block));
    }
    if (old) LIST_REMOVE(old, link);
    if (size != 0) block = realloc(old, sizeof(*block) + size);
    if (block)
        LIST_INSERT_HEAD(&run.blocks, block, link);
    else
        free(old);
    if (size != 0 && !block) redis_sandbox_stop(REDIS_SANDBOX_FAILED);
    redis_sandbox_unshield();
    return block ? block->bytes : NULL;
}

static void interpret(lua_CFunction body, void *context)
{
    if (sigsetjmp(run.exit, 0) != 0) return;
    redis_sandbox_unshield();

    lua_State *lua = lua_newstate(reallocate, NULL);
    bool has_returned = lua && lua_cpcall(lua, body, context) == 0;
    redis_sandbox_stop(has_returned ? REDIS_SANDBOX_RETURNED : REDIS_SANDBOX_FAILED);
}

enum redis_sandbox_end redis_sandbox_run(lua_CFunction body, void *context, uint64_t spent_us)
{
    long left_us = REDIS_SANDBOX_TIME_MS * 1000L - (long)spent_us;
    timer_t timer;

    if (left_us <= 0) return REDIS_SANDBOX_TIME_LIMIT;
    run.is_overdue = false;
    run.bytes = 0;
    if (!start_timer(&timer, left_us)) return REDIS_SANDBOX_FAILED;
    interpret(body, context);
    timer_delete(timer);
    for (struct block *block = LIST_FIRST(&run.blocks), *next; block; block = next) {
        next = LIST_NEXT(block, link);
        free(block);
    }
    LIST_INIT(&run.blocks);
    return (enum redis_sandbox_end)run.end;
}
