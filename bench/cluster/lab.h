/* lab.h - the local clusters on disk that `compare --engines` measures.
 *
 * They live under $TMPDIR or /tmp. Whatever happens to us, the clusters are stopped and their
 * folders removed. */
#ifndef SHERD_BENCH_CLUSTER_LAB_H
#define SHERD_BENCH_CLUSTER_LAB_H

#include "bench/program.h"

enum bench_place {
    BENCH_CODED,      /* six nodes at 4+2 */
    BENCH_REPLICATED, /* three nodes at 1+2 */
    BENCH_ON_ETCD,    /* three nodes and three members of etcd */
    BENCH_PLACES,
};

struct bench_lab;

/* 0, or an exit code after a report. */
int bench_lab_open(struct bench_lab **out);
void bench_lab_close(struct bench_lab *lab); /* NULL is allowed */

/* Lets the ports of this place begin at `port`, with those of later places behind them. */
void bench_lab_move_ports(struct bench_lab *lab, enum bench_place place, uint16_t port);

/* Starts the cluster. 0, or an exit code after a report. */
int bench_lab_start(const struct bench_lab *lab, enum bench_place place);

void bench_lab_conf(const struct bench_lab *lab, enum bench_place place, char out[BENCH_PATH_SIZE]);

/* What all processes of a cluster use together, those of etcd included. */
struct bench_lab_use {
    unsigned processes, missing; /* that run, and that have ended */
    uint64_t cpu_ns;             /* since they began */
    uint64_t resident_bytes;
};

struct bench_lab_use bench_lab_use(const struct bench_lab *lab, enum bench_place place);

#endif
