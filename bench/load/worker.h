/* worker.h - one client of a benchmark, and the operations it keeps in flight. */
#ifndef SHERD_BENCH_LOAD_WORKER_H
#define SHERD_BENCH_LOAD_WORKER_H

#include <pthread.h>

#include "bench/load/choose.h"
#include "bench/load/workers.h"

struct bench_slot; /* one operation in flight, again and again */

struct bench_worker {
    const struct bench_work *work;
    struct bench_chooser chooser;
    struct bench_random fillings; /* its own, so that --verify does not change what is chosen */
    struct sherd_client *client;
    struct bench_slot *slots, **idle;
    unsigned idle_count;
    unsigned char *values;              /* of all slots */
    struct bench_scan_read *scan_reads; /* likewise; NULL if the workload has no scans */
    uint64_t inserted_max; /* of the inserts, those before are there if they have ended */
    uint64_t left;         /* operations still to be begun */
    uint64_t due_ns;       /* the next one, where they have a rate */
    uint64_t until_ns;     /* none is begun after that */
    int rc;                /* negative errno: the client is of no use any more */
    char error[160];       /* why it could not be opened */

    pthread_mutex_t lock; /* of what others take away */
    struct bench_tally *lately;
};

/* Nanoseconds between two operations of a client; 0: they have no rate. */
static inline uint64_t bench_gap_ns(const struct bench_work *work)
{
    return work->target == 0 ? 0 : work->clients * UINT64_C(1000000000) / work->target;
}

/* `work`, `chooser`, `lock` and `lately` are set. The result of these is in `rc`. */
void bench_worker_open(struct bench_worker *w);
void bench_worker_close(struct bench_worker *w);

/* Does so many operations (UINT64_MAX: no end but that of the time), and waits for the last. */
void bench_worker_pass(struct bench_worker *w, uint64_t operations, uint64_t until_ns);

#endif
