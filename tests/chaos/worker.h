/* worker.h - a client of a chaos test: a process of its own, to be killed.
 *
 * Threads with a handle each, several operations at once in each, on few keys: hot ones, with new
 * names every few seconds so that the search for an order stays short, counters, cold ones, and
 * ones that are hardly ever written, which only the rebuilding of nodes carries along. Every
 * operation in progress is one process of the history; a process that does not know what became of
 * its operation is not heard of again. */
#ifndef SHERD_TESTS_CHAOS_WORKER_H
#define SHERD_TESTS_CHAOS_WORKER_H

#include <stdatomic.h>

#include "tests/chaos/net.h"

enum {
    WORKER_TIMEOUT_MS = 2000,
    WORKER_PROCESSES = 100000, /* one worker uses fewer */
    WORKER_TELLERS_MAX = 8,
};

/* Shared by all, in a file. */
struct worker_control {
    atomic_bool pause;                  /* begin nothing new */
    _Atomic int busy[NET_HOSTS_MAX];    /* operations in progress, by host */
    _Atomic uint64_t began_us;          /* names of keys count from here */
    _Atomic uint32_t think_us;          /* longest pause between operations */
    _Atomic uint32_t tellers;           /* threads of each that work in transactions (teller.h) */
    _Atomic uint32_t min_shards;        /* no write may be acknowledged with fewer */
    _Atomic uint32_t second_min_shards; /* likewise, in EVENTS_NAMESPACE */
    atomic_bool has_cache;              /* each has a thread that uses it (cache.h) */
    _Atomic uint64_t cache_hits;
    _Atomic uint32_t quorum_percent;    /* of the writes, with `ack = quorum` */
    _Atomic uint64_t stepping_until_us; /* the servers' clocks leapt, so CLOCK is excused */
};

struct worker_control *worker_control_map(const char *path, bool create);

/* The mode `--worker EVENTS CONTROL SEEDS HOST FIRST_PROCESS SEED`; the exit code. SIGTERM: ends
 * what is in progress, then itself. */
int worker_main(int argc, char **argv);

#endif
