/* choose.h - what one of several clients does next, and to which record. Pure. */
#ifndef SHERD_BENCH_LOAD_CHOOSE_H
#define SHERD_BENCH_LOAD_CHOOSE_H

#include "bench/load/workload.h"
#include "bench/load/zipf.h"

struct bench_chooser {
    const struct bench_workload *workload;
    struct bench_zipf zipf;
    struct bench_random random;
    unsigned client, clients;
    uint64_t next;     /* BENCH_ORDERED; 0: from the beginning */
    uint64_t inserted; /* by this client, or on their way */
};

/* That of `client`, from 0, of so many. It keeps the pointer. */
struct bench_chooser bench_chooser_of(const struct bench_workload *load, uint64_t seed,
                                      unsigned client, unsigned clients);

enum bench_kind bench_choose_kind(struct bench_chooser *c);

/* One that exists: of this client's own inserts only the first `sure`. */
uint64_t bench_choose_record(struct bench_chooser *c, uint64_t sure);

/* One that is not there yet, and that no other client inserts. */
uint64_t bench_choose_insert(struct bench_chooser *c);

struct bench_records {
    uint64_t *list; /* the caller's, with room for `depth` */
    size_t count;
};

/* What a client asks at once that waits for all answers before it asks more. */
struct bench_batch {
    struct bench_records writes, reads;
    struct bench_records changes; /* of the reads, those that the next batch writes back */
};

/* Replaces a batch that is answered, or empty, by the next: at most `depth` requests, of which at
 * most `left` begin an operation. How many do. Not for workloads with scans. */
size_t bench_choose_batch(struct bench_chooser *c, size_t depth, uint64_t left,
                          struct bench_batch *b);

#endif
