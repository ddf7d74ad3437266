/* report.c - what a series of runs of one workload showed. */
#include "bench/report/report.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>

static const struct bench_tally *median_of(const struct bench_series *s)
{
    return &s->runs[s->median].tally;
}

static double megabytes(const struct bench_series *s)
{
    return s->rates[s->median] * (double)s->work.workload->value_size / 1e6;
}

static double of_operations(const struct bench_series *s, uint64_t amount)
{
    uint64_t count = bench_tally_count(median_of(s));

    return count == 0 ? 0 : (double)amount / (double)count;
}

/* Per cent of the reads that were answered, of the later half of the runs: then a cache is warm. */
static double hits(const struct bench_series *s)
{
    uint64_t found = 0, misses = 0;

    for (size_t i = s->count / 2; i < s->count; i++) {
        found += s->runs[i].tally.events[BENCH_HIT];
        misses += s->runs[i].tally.events[BENCH_MISS];
    }
    return found == 0 ? 0 : 100 * (double)found / (double)(found + misses);
}

/* Of all runs. */
struct sums {
    uint64_t events[BENCH_EVENTS], results[BENCH_RESULTS];
};

static struct sums sum_up(const struct bench_series *s)
{
    struct sums sums = {0};

    for (size_t i = 0; i < s->count; i++) {
        const struct bench_tally *t = &s->runs[i].tally;
        for (unsigned j = 0; j < BENCH_EVENTS; j++)
            sums.events[j] += t->events[j];
        for (unsigned j = 0; j < BENCH_RESULTS; j++)
            sums.results[j] += t->seen[BENCH_ALL].results[j];
    }
    return sums;
}

/* ---- Text ---- */

static const char *const events[] = {
    [BENCH_HIT] = "reads found their value",
    [BENCH_MISS] = "reads found nothing, and wrote the value",
    [BENCH_EXPOSED] = "writes ended without some server: it was out, late, or had a newer one",
    [BENCH_DEGRADED] = "reads were degraded: a server was out, late, or being rebuilt",
    [BENCH_NOT_BEGUN] = "operations could not begin before the end; the latencies have their wait",
};

enum { MIX_SIZE = 128 };

/* "50 % read 50 % update" */
static const char *show_mix(char out[MIX_SIZE], const struct bench_workload *load)
{
    int size = 0;

    for (unsigned kind = 0; kind < BENCH_KINDS; kind++)
        if (load->share[kind] > 0)
            size += snprintf(out + size, MIX_SIZE - (size_t)size, "%s%g %% %s", size ? " " : "",
                             load->share[kind] * 100, bench_kind_names[kind]);
    return out;
}

static void print_head(const struct bench_series *s)
{
    const struct bench_workload *load = s->work.workload;
    char mix[MIX_SIZE];

    printf("%s: %s", load->name, show_mix(mix, load));
    printf(", %s; %" PRIu64 " records of %zu bytes, clients: %u with %u in flight",
           bench_wanted_names[load->wanted], load->records, load->value_size, s->work.clients,
           s->work.depth);
    if (s->work.ack_quorum) printf(", writes answered at a quorum");
    if (s->work.coalesce) printf(", coalesced");
    if (s->work.target != 0) printf(", %" PRIu64 " arrive a second", s->work.target);
    printf("\n  %.0f ops/s  %.1f MB/s", s->rates[s->median], megabytes(s));
    if (s->count > 1) {
        printf("  (median of:");
        for (size_t i = 0; i < s->count; i++)
            printf(" %.0f", s->rates[i]);
        putchar(')');
    }
    putchar('\n');
}

static void print_latencies(const struct bench_tally *t)
{
    printf("  %-8s %10s %9s %9s %9s %9s %9s\n", "", "done", "p50 us", "p90 us", "p99 us",
           "p99.9 us", "max us");
    for (unsigned kind = 0; kind <= BENCH_ALL; kind++) {
        const struct bench_seen *seen = &t->seen[kind];
        if (seen->latency.total == 0) continue;
        printf("  %-8s %10" PRIu64 " %9.0f %9.0f %9.0f %9.0f %9.0f\n", bench_kind_names[kind],
               seen->results[SHERD_OK], bench_seen_us(seen, 0.5), bench_seen_us(seen, 0.9),
               bench_seen_us(seen, 0.99), bench_seen_us(seen, 0.999),
               (double)seen->latency.max / 1e3);
    }
}

static void print_costs(const struct bench_series *s)
{
    const struct bench_cost *cost = &s->runs[s->median].cost;

    printf("  an operation takes %.2f us of the client's processor time",
           of_operations(s, median_of(s)->cpu_ns) / 1e3);
    if (cost->cpu_us != 0)
        printf(", %.2f us of all servers', %.0f bytes to them and %.0f from them",
               of_operations(s, cost->cpu_us), of_operations(s, cost->bytes_in),
               of_operations(s, cost->bytes_out));
    putchar('\n');
}

static void print_faults(const struct bench_faults_report *f)
{
    if (f->dead != 0)
        printf("  %u of the nodes are dead: the time to full protection is not measured\n",
               f->dead);
    else if (f->protect_s < 0)
        puts("  it was not seen that all was protected again");
    else
        printf("  %.1f s after %s all was fully protected again\n", f->protect_s,
               f->was_slow ? "the run" : "the last fault began");
}

void bench_report_text(const struct bench_series *s)
{
    struct sums sums = sum_up(s);

    print_head(s);
    print_latencies(median_of(s));
    print_costs(s);
    for (unsigned i = 0; i < BENCH_EVENTS; i++)
        if (sums.events[i] != 0) printf("  %" PRIu64 " %s\n", sums.events[i], events[i]);
    if (s->work.fill)
        printf("  %.2f %% of the reads of the later half of the runs were hits\n", hits(s));
    if (s->has_faults) {
        printf("  %" PRIu64 " failed\n", bench_seen_failed(&median_of(s)->seen[BENCH_ALL]));
        print_faults(&s->faults);
    }
}

/* ---- JSON ---- */

static json_t *latency_json(const struct bench_seen *seen)
{
    return json_pack("{s:f,s:f,s:f,s:f,s:f}", "p50", bench_seen_us(seen, 0.5), "p90",
                     bench_seen_us(seen, 0.9), "p99", bench_seen_us(seen, 0.99), "p99_9",
                     bench_seen_us(seen, 0.999), "max", (double)seen->latency.max / 1e3);
}

static json_t *kinds_json(const struct bench_tally *t)
{
    json_t *out = json_object();

    for (unsigned kind = 0; kind < BENCH_KINDS; kind++) {
        const struct bench_seen *seen = &t->seen[kind];
        if (seen->latency.total == 0) continue;
        json_object_set_new(out, bench_kind_names[kind],
                            json_pack("{s:I,s:o}", "done", (json_int_t)seen->results[SHERD_OK],
                                      "us", latency_json(seen)));
    }
    return out;
}

static json_t *failures_json(const struct sums *sums)
{
    json_t *out = json_object();

    for (unsigned i = 0; i < BENCH_RESULTS; i++)
        if (i != SHERD_OK && sums->results[i] != 0)
            json_object_set_new(out, bench_result_name(i),
                                json_integer((json_int_t)sums->results[i]));
    return out;
}

static uint64_t failed(const struct bench_series *s)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < s->count; i++)
        sum += bench_seen_failed(&s->runs[i].tally.seen[BENCH_ALL]);
    return sum;
}

static void add_costs(const struct bench_series *s, json_t *out)
{
    const struct bench_cost *cost = &s->runs[s->median].cost;
    double client_us = of_operations(s, median_of(s)->cpu_ns) / 1e3;
    double servers_us = of_operations(s, cost->cpu_us);

    json_object_set_new(out, "client_cpu_us_op", json_real(client_us));
    if (cost->cpu_us == 0) return;
    json_object_set_new(out, "servers_cpu_us_op", json_real(servers_us));
    json_object_set_new(out, "cpu_us_op", json_real(client_us + servers_us));
    json_object_set_new(out, "bytes_in_op", json_real(of_operations(s, cost->bytes_in)));
    json_object_set_new(out, "bytes_out_op", json_real(of_operations(s, cost->bytes_out)));
}

static void add_faults(const struct bench_faults_report *f, json_t *out)
{
    json_object_set_new(out, "dead_nodes", json_integer(f->dead));
    json_object_set_new(out, "protected_s",
                        f->protect_s < 0 ? json_null() : json_real(f->protect_s));
}

void bench_report_json(const struct bench_series *s)
{
    const struct bench_workload *load = s->work.workload;
    struct sums sums = sum_up(s);
    json_t *rates = json_array(), *name = json_string(load->name), *out;
    char mix[MIX_SIZE];

    for (size_t i = 0; i < s->count; i++)
        json_array_append_new(rates, json_real(s->rates[i]));
    if (!name) name = json_string("?"); /* that of a file need not be UTF-8 */
    out = json_pack(
        "{s:o,s:I,s:I,s:i,s:i,s:I,s:f,s:f,s:o,s:o,s:o,s:I,s:I,s:I,s:o}", "workload", name,
        "records", (json_int_t)load->records, "value", (json_int_t)load->value_size, "clients",
        (int)s->work.clients, "depth", (int)s->work.depth, "target", (json_int_t)s->work.target,
        "ops_s", s->rates[s->median], "mb_s", megabytes(s), "runs_ops_s", rates, "latency_us",
        latency_json(&median_of(s)->seen[BENCH_ALL]), "kinds", kinds_json(median_of(s)), "exposed",
        (json_int_t)sums.events[BENCH_EXPOSED], "degraded", (json_int_t)sums.events[BENCH_DEGRADED],
        "not_begun", (json_int_t)sums.events[BENCH_NOT_BEGUN], "failures", failures_json(&sums));
    json_object_set_new(out, "mix", json_string(show_mix(mix, load)));
    json_object_set_new(out, "wanted", json_string(bench_wanted_names[load->wanted]));
    json_object_set_new(out, "quorum", json_boolean(s->work.ack_quorum));
    json_object_set_new(out, "verify", json_boolean(s->work.verify));
    json_object_set_new(out, "coalesce", json_boolean(s->work.coalesce));
    if (s->work.ack_quorum) json_object_set_new(out, "exposed", json_null()); /* nobody waited */
    json_object_set_new(out, "failed", json_integer((json_int_t)failed(s)));
    add_costs(s, out);
    if (s->work.fill) json_object_set_new(out, "hits_percent", json_real(hits(s)));
    if (s->has_faults) add_faults(&s->faults, out);
    json_dumpf(out, stdout, JSON_COMPACT | JSON_REAL_PRECISION(8));
    putchar('\n');
    json_decref(out);
}

/* ---- As YCSB's text exporter ---- */

static void print_ycsb_kind(const char *name, const struct bench_seen *seen)
{
    const struct bench_histogram *h = &seen->latency;

    printf("[%s], Operations, %" PRIu64 "\n", name, bench_seen_count(seen));
    printf("[%s], AverageLatency(us), %f\n", name,
           h->total == 0 ? 0 : h->sum / (double)h->total / 1e3);
    printf("[%s], MinLatency(us), %" PRIu64 "\n", name, h->min / 1000);
    printf("[%s], MaxLatency(us), %" PRIu64 "\n", name, h->max / 1000);
    printf("[%s], 95thPercentileLatency(us), %" PRIu64 "\n", name,
           bench_histogram_quantile(h, 0.95) / 1000);
    printf("[%s], 99thPercentileLatency(us), %" PRIu64 "\n", name,
           bench_histogram_quantile(h, 0.99) / 1000);
    for (unsigned i = 0; i < BENCH_RESULTS; i++)
        if (seen->results[i] != 0)
            printf("[%s], Return=%s, %" PRIu64 "\n", name, bench_result_name(i), seen->results[i]);
}

void bench_report_ycsb(const struct bench_series *s)
{
    static const char *const names[] = {"READ", "UPDATE", "INSERT", "SCAN", "READ-MODIFY-WRITE"};
    const struct bench_tally *t = median_of(s);

    printf("[OVERALL], RunTime(ms), %.0f\n", bench_tally_seconds(t) * 1000);
    printf("[OVERALL], Throughput(ops/sec), %f\n", s->rates[s->median]);
    for (unsigned kind = 0; kind < BENCH_KINDS; kind++)
        if (bench_seen_count(&t->seen[kind]) != 0) print_ycsb_kind(names[kind], &t->seen[kind]);
    if (t->events[BENCH_NOT_BEGUN] != 0) /* YCSB has no line for it */
        fprintf(stderr, "sherd-bench: %" PRIu64 " %s\n", t->events[BENCH_NOT_BEGUN],
                events[BENCH_NOT_BEGUN]);
}
