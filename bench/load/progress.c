/* progress.c - how a run goes. */
#include "bench/load/progress.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void begin(void *context)
{
    struct bench_progress *p = context;

    p->cost_known = !p->faults && bench_node_costs(p->client, p->nodes, &p->cost);
    memset(p->second, 0, sizeof(*p->second));
    p->began_ns = p->second_ns = bench_now_ns();
    bench_faults_tell(p->faults, 0);
}

static void end_second(struct bench_progress *p, uint64_t now)
{
    const struct bench_seen *all = &p->second->seen[BENCH_ALL];
    double at_s = (double)(now - p->began_ns) / 1e9;
    double rate = (double)all->results[SHERD_OK] * 1e9 / (double)(now - p->second_ns);
    uint64_t failed = bench_seen_failed(all);

    if (p->is_live)
        fprintf(stderr,
                "\r  %4.0f s %9.0f ops/s   p50 %.2f ms   p99 %.2f ms   %" PRIu64 " failed  ", at_s,
                rate, bench_seen_us(all, 0.5) / 1e3, bench_seen_us(all, 0.99) / 1e3, failed);
    if (p->csv)
        fprintf(p->csv, "%zu,%.1f,%.0f,%.0f,%.0f,%.0f,%" PRIu64 "\n", p->run + 1, at_s, rate,
                bench_seen_us(all, 0.5), bench_seen_us(all, 0.99), (double)all->latency.max / 1e3,
                failed);
    p->slowest_ns = all->latency.max;
    memset(p->second, 0, sizeof(*p->second));
    p->second_ns = now;
}

static void go_on(void *context, const struct bench_tally *lately, double done)
{
    struct bench_progress *p = context;
    uint64_t now = bench_now_ns();

    bench_faults_tell(p->faults, done);
    bench_tally_merge(p->second, lately);
    if (now - p->second_ns >= 1000000000) end_second(p, now);
}

/* Nothing is known if a server began anew meanwhile: it counts from zero. */
static struct bench_cost cost_of_run(const struct bench_progress *p)
{
    struct bench_cost cost;

    if (!p->cost_known || !bench_node_costs(p->client, p->nodes, &cost) ||
        cost.uptime_ms < (bench_now_ns() - p->began_ns) / 1000000)
        return (struct bench_cost){0};
    cost.cpu_us -= p->cost.cpu_us;
    cost.bytes_in -= p->cost.bytes_in;
    cost.bytes_out -= p->cost.bytes_out;
    return cost;
}

static void end(void *context)
{
    struct bench_progress *p = context;
    const struct bench_seen *all = &p->second->seen[BENCH_ALL];

    /* Of a moment alone no rate can be told, unless that was all; but failures and stalls must be.
     */
    if (bench_now_ns() - p->second_ns >= 200000000 || p->second_ns == p->began_ns ||
        bench_seen_failed(all) > 0 || all->latency.max > 2 * p->slowest_ns)
        end_second(p, bench_now_ns());
    if (p->is_live) fputc('\n', stderr);
    p->cost = cost_of_run(p);
}

struct bench_watcher bench_progress_watcher(struct bench_progress *p)
{
    return (struct bench_watcher){begin, go_on, end, p};
}

int bench_progress_open(struct bench_progress *p, const struct bench_options *o, const char *conf,
                        struct bench_faults *faults)
{
    struct sherd_cluster_info info;
    int code;

    *p = (struct bench_progress){.faults = faults,
                                 .path = o->csv,
                                 .is_live = isatty(STDERR_FILENO) != 0,
                                 .second = malloc(sizeof(*p->second))};
    if (!p->second) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    code = bench_node_client(conf, &p->client);
    if (code == 0) code = bench_node_map(p->client, &info);
    if (code != 0) return code;
    p->nodes = info.node_count;
    if (!p->path) return 0;
    p->csv = fopen(p->path, "we");
    if (!p->csv) return bench_fail(BENCH_ENVIRONMENT, "%s: %s", p->path, strerror(errno));
    setlinebuf(p->csv); /* somebody may follow it */
    fputs(BENCH_PROGRESS_HEAD, p->csv);
    return 0;
}

int bench_progress_close(struct bench_progress *p)
{
    bool good = !p->csv || !ferror(p->csv);

    sherd_close(p->client);
    free(p->second);
    if (p->csv && fclose(p->csv) != 0) good = false;
    return good ? 0 : bench_fail(BENCH_ENVIRONMENT, "%s: cannot be written", p->path);
}
