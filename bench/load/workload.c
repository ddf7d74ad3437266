/* workload.c - the workloads that are built in. */
#include "bench/load/workload.h"

#include <string.h>
#include <strings.h>

#include "bench/bench.h"

enum { SCAN_MAX = 100 };

static const struct {
    const char *name;
    double read, update, insert, scan, change;
    enum bench_wanted wanted;
} workloads[] = {
    {"a",     0.5,  0.5,  0,    0,    0,   BENCH_SCRAMBLED},
    {"b",     0.95, 0.05, 0,    0,    0,   BENCH_SCRAMBLED},
    {"c",     1,    0,    0,    0,    0,   BENCH_SCRAMBLED},
    {"d",     0.95, 0,    0.05, 0,    0,   BENCH_LATEST   },
    {"e",     0,    0,    0.05, 0.95, 0,   BENCH_SCRAMBLED},
    {"f",     0.5,  0,    0,    0,    0.5, BENCH_SCRAMBLED},
    {"write", 0,    1,    0,    0,    0,   BENCH_ORDERED  },
    {"read",  1,    0,    0,    0,    0,   BENCH_UNIFORM  },
};

const char *const bench_kind_names[] = {"read", "update", "insert", "scan", "change", "all"};
const char *const bench_wanted_names[] = {"zipfian", "scrambled", "uniform", "latest", "ordered"};

bool bench_workload_find(const char *name, struct bench_workload *out)
{
    for (size_t i = 0; i < LEN(workloads); i++) {
        if (strcmp(name, workloads[i].name) != 0) continue;
        *out = (struct bench_workload){
            .name = workloads[i].name,
            .share = {workloads[i].read, workloads[i].update, workloads[i].insert,
                      workloads[i].scan, workloads[i].change},
            .wanted = workloads[i].wanted,
            .scan_max = SCAN_MAX,
        };
        return true;
    }
    return false;
}

bool bench_wanted_find(const char *name, enum bench_wanted *out)
{
    for (unsigned i = 0; i < BENCH_WANTED_COUNT; i++) {
        if (strcasecmp(name, bench_wanted_names[i]) != 0) continue;
        *out = (enum bench_wanted)i;
        return true;
    }
    return false;
}
