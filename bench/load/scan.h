/* scan.h - one scan of YCSB: a record and those that follow it, with their values. It never waits.
 *
 * Records follow in the order of their keys. A namespace that is not ordered has only the order of
 * the keys' hashes, and the scan then uses that. */
#ifndef SHERD_BENCH_LOAD_SCAN_H
#define SHERD_BENCH_LOAD_SCAN_H

#include <sherd/list.h>

#include "bench/values.h"

/* The read of a value that has not come with its key. */
struct bench_scan_read {
    struct sherd_op op;
    struct bench_key key;
};

/* The owner sets the first group of members and zeroes the rest. */
struct bench_scan {
    struct sherd_client *client;
    struct bench_scan_read *reads; /* as many as the longest scan has records */
    /* Called for each value that was found. */
    void (*take)(void *context, const struct bench_key *key, struct sherd_bytes value,
                 bool is_degraded);
    sherd_done_fn *done;
    void *context;

    struct bench_key first;
    size_t missing;      /* records that are still to be listed */
    size_t begun, ended; /* of `reads` */
    enum sherd_outcome outcome;
    struct sherd_lister *lister;
    struct sherd_list_page items;
    struct sherd_scanner *scanner;
    struct sherd_scan_page page;
};

/* Scans `count` records, or fewer at the end of the keys. The outcome is NOT_FOUND if the first is
 * not there. Returns 0, after which `done` is called from a poll, or a negative errno. */
int bench_scan_begin(struct bench_scan *s, const struct bench_key *first, size_t count);

/* Call it before the client is closed. */
void bench_scan_fini(struct bench_scan *s);

#endif
