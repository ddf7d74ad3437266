/* goals.h - how fast sherd is to be, and what is run to find out. */
#ifndef SHERD_BENCH_REPORT_GOALS_H
#define SHERD_BENCH_REPORT_GOALS_H

#include <stdbool.h>
#include <stddef.h>

/* Clusters that the suite and `compare` start where they are needed. */
enum bench_place {
    BENCH_ALONE,          /* none */
    BENCH_SIX,            /* six nodes at 4+2 */
    BENCH_SIX_MORE,       /* six others */
    BENCH_UNLIMITED,      /* six that rebuild as fast as they can */
    BENCH_UNLIMITED_MORE, /* six others that do */
    BENCH_TWO_DEAD,       /* six, of which two were killed */
    BENCH_ONE_FAR,        /* six, of which one answers 50 ms late, through a proxy */
    BENCH_TWELVE,         /* twelve nodes at 4+2 */
    BENCH_THREE,          /* three nodes at 1+2 */
    BENCH_THREE_MORE,     /* three others */
    BENCH_CODED,          /* six nodes at 4+2, on disk */
    BENCH_REPLICATED,     /* three nodes at 1+2, on disk */
    BENCH_ON_ETCD,        /* three nodes and three members of etcd */
    BENCH_PLACES,
};

/* One command of sherd-bench. */
struct bench_side {
    enum bench_place place;
    const char *words;
    const char *records; /* more words, which say of which records; a `run` finds them
                            written */
};

/* What is judged is `field` of the output of ours ("latency_us.p50"), divided by the same of what
 * it is put beside, or by the field `by` of that, or else of its own output. Without either, the
 * field itself. The ratio of the medians is judged; with BENCH_IN_NO_RUN, which is for failures,
 * the worst run. */
struct bench_goal {
    unsigned number; /* 1 to BENCH_GOAL_MAX; several may have one */
    const char *what, *field, *by;
    struct bench_side ours, beside;
    enum { BENCH_AT_LEAST, BENCH_AT_MOST, BENCH_IN_NO_RUN } sense;
    double limit;
    bool once; /* a second time would find it done */
    /* A run of ours that is protected again sooner after its fault has measured something else. */
    double rebuilds_s;
};

extern const struct bench_goal bench_goals[];
extern const size_t bench_goal_count;

#endif
