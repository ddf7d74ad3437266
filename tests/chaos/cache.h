/* cache.h - the user of a cache in the memory tier, beside the namespaces on disk.
 *
 * Each restart of a server loses its part of that cache, so a value may be missing at any time and
 * no history is kept. The user is the only writer of its keys, and writes rising numbers. A read
 * must miss, or return a number no older than the last one that was acknowledged or read. */
#ifndef SHERD_TESTS_CHAOS_CACHE_H
#define SHERD_TESTS_CHAOS_CACHE_H

#include "tests/chaos/worker.h"

#define CACHE_NAMESPACE "cache"

struct cache_user {
    const char *seeds;
    struct worker_control *control;
    unsigned host;
    uint32_t number; /* no other user has it */
    const atomic_bool *stop;
};

/* The thread of a `struct cache_user`. A wrong answer ends the process with exit code 1. */
void *cache_work(void *context);

#endif
