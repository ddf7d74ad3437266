#include "client/base/refusals.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "client/base/clock.h"
#include "client/base/log.h"

void sherd_refusals_add(struct sherd_refusals *refusals, const char *format, ...)
{
    uint64_t count = atomic_fetch_add(&refusals->count, 1) + 1;
    uint64_t now_us = sherd_clock_now_us(), until_us = atomic_load(&refusals->quiet_until_us);
    char text[512];
    va_list args;

    if (now_us < until_us ||
        !atomic_compare_exchange_strong(&refusals->quiet_until_us, &until_us,
                                        now_us + (uint64_t)SHERD_REFUSALS_QUIET_MS * 1000))
        return;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    log_warn("%s (%" PRIu64 " refused so far)", text, count);
}
