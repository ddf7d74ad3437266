/* clock.h - the only place that reads a clock. Any thread. */
#ifndef SHERD_CLIENT_BASE_CLOCK_H
#define SHERD_CLIENT_BASE_CLOCK_H

#include <stdint.h>

/* Microseconds, monotonic: deadlines, hedges, latencies. Never 0. It counts the time for which the
 * machine was suspended, because the cluster's time is derived from it. */
uint64_t sherd_clock_now_us(void);

/* Microseconds that the calling thread has had a processor. A system call. */
uint64_t sherd_clock_thread_us(void);

/* As a time-out: rounded up, and 1 at least. */
static inline uint32_t sherd_clock_ms_until(uint64_t end_us)
{
    uint64_t now_us = sherd_clock_now_us();
    uint64_t ms = now_us < end_us ? (end_us - now_us) / 1000 + 1 : 1;

    return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

/* Milliseconds since 1970, for servers only: clients use sherd_engine_time_ms(). In builds with
 * SHERD_DEV (CMake: Debug) the environment variable SHERD_CLOCK_OFFSET_MS is added, as it was at
 * the first call: for tests of wrong clocks; test_hooks.h has a clock that jumps. */
uint64_t sherd_clock_wall_ms_now(void);

#endif
