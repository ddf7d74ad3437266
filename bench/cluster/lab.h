/* lab.h - local clusters for measuring, and commands of sherd-bench that are run in them.
 *
 * They live under $TMPDIR or /tmp. Whatever happens to us, the clusters are stopped and their
 * folders removed. */
#ifndef SHERD_BENCH_CLUSTER_LAB_H
#define SHERD_BENCH_CLUSTER_LAB_H

#include <jansson.h>

#include "bench/program.h"
#include "bench/report/goals.h"

struct bench_lab;

/* `results`: a folder that commands may name as "$2", or NULL. 0, or an exit code after a
 * report. */
int bench_lab_open(const char *results, bool is_secure, struct bench_lab **out);
void bench_lab_close(struct bench_lab *lab); /* NULL is allowed */

/* Lets the ports of this place begin at `port`, with those of later places behind them. */
void bench_lab_move_ports(struct bench_lab *lab, enum bench_place place, uint16_t port);

/* Starts the cluster, unless it runs. 0, or an exit code after a report. */
int bench_lab_start(struct bench_lab *lab, enum bench_place place);
void bench_lab_stop(struct bench_lab *lab, enum bench_place place);

void bench_lab_conf(const struct bench_lab *lab, enum bench_place place, char out[BENCH_PATH_SIZE]);

/* What all processes of a cluster use together, those of etcd included. */
struct bench_lab_use {
    unsigned processes, missing; /* that run, and that have ended */
    uint64_t cpu_ns;             /* since they began */
    uint64_t resident_bytes;
};

struct bench_lab_use bench_lab_use(const struct bench_lab *lab, enum bench_place place);

/* 0, or an exit code after a report. */
int bench_lab_kill(const struct bench_lab *lab, enum bench_place place, unsigned node);

/* From now on the node's answers come so much later; once a cluster. 0, or an
 * exit code after a report. */
int bench_lab_delay(struct bench_lab *lab, enum bench_place place, unsigned node, unsigned ms);

/* The last line that a command printed: the caller's. NULL after a report: it failed. Where only
 * operations have failed their number is in the line, as "failed". */
json_t *bench_lab_ask(const struct bench_lab *lab, enum bench_place place, const char *words,
                      const char *records);

#endif
