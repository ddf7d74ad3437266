/* tally.c - what became of operations. */
#include "bench/report/tally.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "bench/bench.h"

void bench_tally_merge(struct bench_tally *into, const struct bench_tally *from)
{
    for (unsigned kind = 0; kind <= BENCH_ALL; kind++) {
        for (unsigned i = 0; i < BENCH_RESULTS; i++)
            into->seen[kind].results[i] += from->seen[kind].results[i];
        bench_histogram_merge(&into->seen[kind].latency, &from->seen[kind].latency);
    }
    for (unsigned i = 0; i < BENCH_EVENTS; i++)
        into->events[i] += from->events[i];
}

void bench_tally_keep_failures(struct bench_tally *t)
{
    for (unsigned kind = 0; kind <= BENCH_ALL; kind++) {
        t->seen[kind].results[SHERD_OK] = 0;
        memset(&t->seen[kind].latency, 0, sizeof(t->seen[kind].latency));
    }
    memset(t->events, 0, sizeof(t->events));
    t->failed_early = bench_seen_failed(&t->seen[BENCH_ALL]);
}

uint64_t bench_seen_count(const struct bench_seen *s)
{
    uint64_t count = 0;

    for (unsigned i = 0; i < BENCH_RESULTS; i++)
        count += s->results[i];
    return count;
}

uint64_t bench_seen_failed(const struct bench_seen *s)
{
    return bench_seen_count(s) - s->results[SHERD_OK];
}

double bench_seen_us(const struct bench_seen *s, double quantile)
{
    return (double)bench_histogram_quantile(&s->latency, quantile) / 1e3;
}

uint64_t bench_tally_count(const struct bench_tally *t)
{
    return bench_seen_count(&t->seen[BENCH_ALL]) - t->failed_early;
}

double bench_tally_seconds(const struct bench_tally *t)
{
    return (double)(t->ended_ns - t->started_ns) / 1e9;
}

double bench_tally_rate(const struct bench_tally *t)
{
    return (double)t->seen[BENCH_ALL].results[SHERD_OK] / bench_tally_seconds(t);
}

const char *bench_result_name(unsigned result)
{
    return result == BENCH_WRONG ? "WRONG_DATA" : sherd_outcome_name((enum sherd_outcome)result);
}

int bench_tally_report_failures(const struct bench_tally *t, const char *name)
{
    const struct bench_seen *all = &t->seen[BENCH_ALL];
    const char *before = "";

    if (bench_seen_failed(all) == 0) return BENCH_OK;
    fprintf(stderr, "sherd-bench: %s, failed: ", name);
    for (unsigned i = 0; i < BENCH_RESULTS; i++) {
        if (i == SHERD_OK || all->results[i] == 0) continue;
        fprintf(stderr, "%s%" PRIu64 " %s", before, all->results[i], bench_result_name(i));
        before = ", ";
    }
    if (t->failed_early != 0) fprintf(stderr, "; %" PRIu64 " in the warm-up", t->failed_early);
    fputc('\n', stderr);
    if (all->results[SHERD_TIMEOUT] + all->results[SHERD_NO_QUORUM] > 0)
        fputs("  if the nodes are up, more was asked than they do in time: lower --depth or "
              "--clients\n",
              stderr);
    return BENCH_FAILED;
}
