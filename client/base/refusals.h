/* refusals.h - counts refused clients and logs them at a bounded rate, so that nobody can fill a
 * log by being refused. Any thread may use one. */
#ifndef SHERD_CLIENT_BASE_REFUSALS_H
#define SHERD_CLIENT_BASE_REFUSALS_H

#include <stdatomic.h>
#include <stdint.h>

enum { SHERD_REFUSALS_QUIET_MS = 1000 };

/* It begins all zero. */
struct sherd_refusals {
    _Atomic uint64_t count;
    _Atomic uint64_t quiet_until_us;
};

/* Counts one, and logs a warning with the total unless it has just logged one. */
void sherd_refusals_add(struct sherd_refusals *refusals, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
