/* workload.h - what a benchmark does: operations in their proportions, and the records they want.
 *
 * Those of YCSB (Cooper et al., "Benchmarking Cloud Serving Systems with YCSB", SoCC 2010) are
 * built in, and its property files are read as they are published. A record is one value: where
 * YCSB writes one field of ten, all of it is written. */
#ifndef SHERD_BENCH_LOAD_WORKLOAD_H
#define SHERD_BENCH_LOAD_WORKLOAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum bench_kind {
    BENCH_READ,
    BENCH_UPDATE,
    BENCH_INSERT,
    BENCH_SCAN,   /* some records that follow each other, with their values */
    BENCH_CHANGE, /* read, and write back: two operations, not one that is atomic */
    BENCH_KINDS,
    BENCH_ALL = BENCH_KINDS, /* where they are counted together */
};

enum bench_wanted {
    BENCH_ZIPFIAN,   /* the first records most (zipf.h) */
    BENCH_SCRAMBLED, /* zipfian of 10^10 ranks, hashed onto the records: "zipfian" in YCSB */
    BENCH_UNIFORM,
    BENCH_LATEST,  /* zipfian, from the one that was inserted last */
    BENCH_ORDERED, /* each client a part of them, one after the other */
    BENCH_WANTED_COUNT,
};

struct bench_workload {
    const char *name;
    double share[BENCH_KINDS]; /* together 1 */
    enum bench_wanted wanted;
    uint64_t records, operations; /* operations 0: no limit */
    size_t value_size, key_size;
    unsigned scan_max; /* a scan is of 1 to so many records */
    bool fills;        /* no record is there yet: inserts are these, in order */

    /* Only properties say these; 0: they do not. */
    bool verifies;
    unsigned threads;
    uint64_t target, duration_ms; /* target: operations a second */
};

extern const char *const bench_kind_names[BENCH_KINDS + 1]; /* "read", ..., "all" */
extern const char *const bench_wanted_names[BENCH_WANTED_COUNT];

/* One that is built in; only what its name says is filled in. False: there is none. */
bool bench_workload_find(const char *name, struct bench_workload *out);

/* properties.c: what files of YCSB say and then settings NAME=VALUE, a later one overriding an
 * earlier, and its defaults for the rest. Both lists end with NULL. 0, or an exit code after a
 * report. */
int bench_workload_read(const char *const *paths, const char *const *settings,
                        struct bench_workload *out);

/* False: there is no such name. */
bool bench_wanted_find(const char *name, enum bench_wanted *out);

#endif
