/* update.c - sherd-bench update: read, change, write back (workload F of YCSB), by compare-and-set
 * and in transactions, beside plain sets. The counters that are changed show whether any update
 * got lost. */
#include <sherd/sherd.h>

#include <inttypes.h>
#include <jansson.h>
#include <math.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/bench.h"
#include "bench/cluster/cluster.h"
#include "bench/load/zipf.h"
#include "bench/report/histogram.h"

enum { COUNTERS = 1000, NAME_SIZE = 24, NUMBER_SIZE = 24 };

struct client;

/* A way to write, done again and again by each client. */
struct way {
    const char *name;
    unsigned adds; /* counters that go up by one each time; 0: none is touched */
    enum sherd_outcome (*once)(struct client *c);
};

struct work {
    const struct way *way;
    const char *conf, *ns;
    uint32_t timeout_ms;
    uint64_t cell_ms;
    const struct bench_zipf *zipf; /* NULL: all counters alike */
    pthread_barrier_t barrier;
};

struct client {
    struct work *work;
    pthread_t thread;
    struct sherd_client *sherd;
    struct bench_random random;
    uint64_t tries, done, uncertain, failed; /* `tries`: those that met a conflict, too */
    uint64_t longest_ns, busy_ns; /* the last operation ends after the cell, maybe long after */
    struct bench_histogram latency;
    char error[160];
};

struct result {
    double rate, p50_us, p99_us, longest_ms, tries; /* of each that was done */
    uint64_t uncertain, failed, lost;
};

static uint64_t choose(struct client *c)
{
    const struct work *w = c->work;

    if (w->zipf) return bench_zipf_next(w->zipf, &c->random);
    return bench_random_next(&c->random) % COUNTERS;
}

static struct sherd_bytes name_of(const char *kind, uint64_t number, char out[NAME_SIZE])
{
    int size = snprintf(out, NAME_SIZE, "bench-%s-%u", kind, (unsigned)(number % COUNTERS));

    return (struct sherd_bytes){out, (size_t)size};
}

/* The number that a value is, and the text of the next one. */
static uint64_t parse(const struct sherd_value *v)
{
    char text[NUMBER_SIZE] = "";

    if (v->size < sizeof(text) && v->size > 0) memcpy(text, v->data, v->size);
    return strtoull(text, NULL, 10);
}

static struct sherd_bytes next_of(const struct sherd_value *v, char out[NUMBER_SIZE])
{
    int size = snprintf(out, NUMBER_SIZE, "%" PRIu64, parse(v) + 1);

    return (struct sherd_bytes){out, (size_t)size};
}

/* ---- The ways ---- */

static enum sherd_outcome set_one(struct client *c)
{
    char name[NAME_SIZE];
    enum sherd_outcome outcome = SHERD_NO_MEMORY;

    c->tries++;
    sherd_set(c->sherd, name_of("set", choose(c), name), (struct sherd_bytes){"1", 1}, &outcome);
    return outcome;
}

static enum sherd_outcome compare_and_set(struct client *c)
{
    char name[NAME_SIZE], number[NUMBER_SIZE];
    struct sherd_bytes key = name_of("counter", choose(c), name);
    struct sherd_op op;

    do {
        struct sherd_value old = {0};
        enum sherd_outcome outcome = SHERD_NO_MEMORY;
        c->tries++;
        sherd_get(c->sherd, key, &outcome, &old);
        if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND) return outcome;
        op = (struct sherd_op){.kind = SHERD_OP_CAS,
                               .key = key,
                               .value = next_of(&old, number),
                               .use_expect = true,
                               .expect = old.version,
                               .outcome = SHERD_NO_MEMORY};
        sherd_value_fini(&old);
        sherd_run(c->sherd, &op);
    } while (op.outcome == SHERD_CONFLICT || op.outcome == SHERD_NOT_FOUND);
    return op.outcome;
}

static enum sherd_outcome set_both(void *context, struct sherd_txn *t)
{
    struct client *c = context;
    uint64_t first = choose(c);
    char name[NAME_SIZE];

    c->tries++;
    for (unsigned i = 0; i < 2; i++)
        if (sherd_txn_set(t, name_of("set", first + i, name), (struct sherd_bytes){"1", 1}, 0) < 0)
            return SHERD_NO_MEMORY;
    return SHERD_OK;
}

static enum sherd_outcome add_to_both(void *context, struct sherd_txn *t)
{
    struct client *c = context;
    uint64_t first = choose(c);

    c->tries++;
    for (unsigned i = 0; i < 2; i++) {
        char name[NAME_SIZE], number[NUMBER_SIZE];
        struct sherd_bytes key = name_of("counter", first + i, name);
        struct sherd_value old = {0};
        enum sherd_outcome outcome = SHERD_NO_MEMORY;
        int rc = sherd_txn_get(t, key, &outcome, &old);
        if (rc < 0 || (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND)) return outcome;
        rc = sherd_txn_set(t, key, next_of(&old, number), 0);
        sherd_value_fini(&old);
        if (rc < 0) return SHERD_NO_MEMORY;
    }
    return SHERD_OK;
}

static enum sherd_outcome run_txn(struct client *c,
                                  enum sherd_outcome (*work)(void *, struct sherd_txn *))
{
    enum sherd_outcome outcome = SHERD_NO_MEMORY;
    int rc = sherd_txn_run(c->sherd, c->work->timeout_ms, work, c, &outcome);

    return rc < 0 ? SHERD_UNCERTAIN : outcome;
}

static enum sherd_outcome txn_of_sets(struct client *c) { return run_txn(c, set_both); }
static enum sherd_outcome txn_of_updates(struct client *c) { return run_txn(c, add_to_both); }

static const struct way ways[] = {
    {"set",                   0, set_one        },
    {"txn: set two",          0, txn_of_sets    },
    {"compare-and-set",       1, compare_and_set},
    {"txn: read and set two", 2, txn_of_updates },
};

/* ---- The clients ---- */

static void count(struct client *c, enum sherd_outcome outcome, uint64_t took_ns)
{
    c->busy_ns += took_ns;
    if (took_ns > c->longest_ns) c->longest_ns = took_ns;
    if (outcome == SHERD_OK) {
        c->done++;
        bench_histogram_record(&c->latency, took_ns);
    } else if (outcome == SHERD_UNCERTAIN) {
        c->uncertain++;
    } else {
        c->failed++;
    }
}

static void *run_client(void *argument)
{
    struct client *c = argument;
    struct sherd_options options = {
        .conf = c->work->conf, .ns = c->work->ns, .timeout_ms = c->work->timeout_ms};
    int rc = sherd_open(&options, &c->sherd, c->error, sizeof(c->error));
    uint64_t now, end;

    if (rc == 0) set_one(c); /* connects */
    c->tries = 0;
    pthread_barrier_wait(&c->work->barrier);
    now = bench_now_ns();
    end = now + c->work->cell_ms * 1000000;
    while (rc == 0 && now < end) {
        uint64_t started = now;
        enum sherd_outcome outcome = c->work->way->once(c);
        now = bench_now_ns();
        count(c, outcome, now - started);
    }
    sherd_close(c->sherd);
    return NULL;
}

static int run_clients(struct work *w, struct client *clients, unsigned threads)
{
    static uint64_t seed;

    pthread_barrier_init(&w->barrier, NULL, threads);
    memset(clients, 0, threads * sizeof(*clients));
    for (unsigned i = 0; i < threads; i++) {
        clients[i].work = w;
        clients[i].random.state = bench_now_ns() + seed++;
        if (pthread_create(&clients[i].thread, NULL, run_client, &clients[i]) != 0)
            exit(bench_fail(BENCH_ENVIRONMENT, "cannot start a thread"));
    }
    for (unsigned i = 0; i < threads; i++)
        pthread_join(clients[i].thread, NULL);
    pthread_barrier_destroy(&w->barrier);
    for (unsigned i = 0; i < threads; i++)
        if (clients[i].error[0]) return bench_fail(BENCH_ENVIRONMENT, "%s", clients[i].error);
    return 0;
}

static struct result sum_up(const struct client *clients, unsigned threads)
{
    struct result r = {0};
    struct bench_histogram *all = calloc(1, sizeof(*all));
    uint64_t done = 0, tries = 0, longest_ns = 0;

    if (all == NULL) exit(bench_fail(BENCH_ENVIRONMENT, "no memory"));
    for (const struct client *c = clients; c < clients + threads; c++) {
        bench_histogram_merge(all, &c->latency);
        r.rate += (double)c->done * 1e9 / (double)c->busy_ns;
        done += c->done;
        tries += c->tries;
        r.uncertain += c->uncertain;
        r.failed += c->failed;
        if (c->longest_ns > longest_ns) longest_ns = c->longest_ns;
    }
    r.tries = done ? (double)tries / (double)done : 0;
    r.p50_us = (double)bench_histogram_quantile(all, 0.5) / 1e3;
    r.p99_us = (double)bench_histogram_quantile(all, 0.99) / 1e3;
    r.longest_ms = (double)longest_ns / 1e6;
    free(all);
    return r;
}

/* ---- The sum of all counters ---- */

static int add_up(const struct work *w, uint64_t *sum)
{
    struct sherd_options options = {.conf = w->conf, .ns = w->ns, .timeout_ms = w->timeout_ms};
    struct sherd_client *client = NULL;
    char name[NAME_SIZE], error[160] = "";
    int code = 0;

    *sum = 0;
    if (sherd_open(&options, &client, error, sizeof(error)) < 0)
        return bench_fail(BENCH_ENVIRONMENT, "%s", error);
    for (unsigned i = 0; i < COUNTERS && code == 0; i++) {
        struct sherd_value value = {0};
        enum sherd_outcome outcome = SHERD_NO_MEMORY;
        sherd_get(client, name_of("counter", i, name), &outcome, &value);
        if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND)
            code = bench_fail(BENCH_FAILED, "%s: %s", name, sherd_outcome_name(outcome));
        *sum += parse(&value);
        sherd_value_fini(&value);
    }
    sherd_close(client);
    return code;
}

/* Between what was acknowledged and that with all that is uncertain. */
static uint64_t lost_or_doubled(const struct way *way, const struct client *clients,
                                unsigned threads, uint64_t more)
{
    uint64_t sure = 0, perhaps = 0;

    for (const struct client *c = clients; c < clients + threads; c++) {
        sure += c->done * way->adds;
        perhaps += c->uncertain * way->adds;
    }
    if (more < sure) return sure - more;
    return more > sure + perhaps ? more - sure - perhaps : 0;
}

static int run_way(struct work *w, struct client *clients, unsigned threads, struct result *out)
{
    uint64_t before = 0, after = 0;
    int code = add_up(w, &before);

    if (code == 0) code = run_clients(w, clients, threads);
    if (code == 0) code = add_up(w, &after);
    if (code != 0) return code;
    *out = sum_up(clients, threads);
    out->lost = lost_or_doubled(w->way, clients, threads, after - before);
    if (out->uncertain != 0) /* the counters may be off by as many */
        fprintf(stderr, "sherd-bench: %s: %" PRIu64 " ended UNCERTAIN\n", w->way->name,
                out->uncertain);
    if (out->lost == 0 && out->failed == 0) return 0;
    return bench_fail(BENCH_FAILED, "%s: %" PRIu64 " failed, the counters are wrong by %" PRIu64,
                      w->way->name, out->failed, out->lost);
}

/* ---- The report ---- */

static void print_way(const struct bench_options *o, const struct way *way,
                      const struct result *runs, double times_set)
{
    double rates[100] = {0};
    const struct result *r;

    for (uint64_t i = 0; i < o->runs; i++)
        rates[i] = runs[i * LEN(ways)].rate;
    r = &runs[bench_median(rates, (size_t)o->runs) * LEN(ways)];
    if (o->json)
        printf("{\"way\":\"%s\",\"clients\":%u,\"ops_s\":%.1f,\"p50_us\":%.1f,\"p99_us\":%.1f,"
               "\"longest_ms\":%.1f,\"tries\":%.3f,\"p50_of_a_set\":%.3f}\n",
               way->name, (unsigned)o->clients, r->rate, r->p50_us, r->p99_us, r->longest_ms,
               r->tries, times_set);
    else
        printf("%-22s %8.0f %8.0f %8.0f %9.0f %7.2f %8.2f\n", way->name, r->rate, r->p50_us,
               r->p99_us, r->longest_ms, r->tries, times_set);
}

static double p50_beside_set(const struct bench_options *o, const struct result *runs, size_t way)
{
    double ours[BENCH_RUNS_MAX] = {0}, sets[BENCH_RUNS_MAX] = {0}, ratio;

    for (uint64_t i = 0; i < o->runs; i++) {
        ours[i] = runs[i * LEN(ways) + way].p50_us;
        sets[i] = runs[i * LEN(ways)].p50_us;
    }
    ratio = bench_ratio_of_medians(ours, sets, (size_t)o->runs);
    return isfinite(ratio) ? ratio : 0;
}

static int run_all(const struct bench_options *o, struct work *w, struct client *clients,
                   struct result *runs)
{
    for (uint64_t i = 0; i < o->runs * LEN(ways); i++) { /* side by side: each way in each run */
        int code;
        w->way = &ways[i % LEN(ways)];
        code = run_way(w, clients, (unsigned)o->clients, &runs[i]);
        if (code != 0) return code;
    }
    if (!o->json)
        printf("%-22s %8s %8s %8s %9s %7s %8s\n", "", "a second", "p50 us", "p99 us", "longest ms",
               "tries", "x a set");
    for (size_t i = 0; i < LEN(ways); i++)
        print_way(o, &ways[i], runs + i, p50_beside_set(o, runs, i));
    return BENCH_OK;
}

static int run(const struct bench_options *o)
{
    char conf[BENCH_PATH_SIZE];
    struct bench_zipf zipf;
    struct work work = {.conf = conf,
                        .ns = o->ns,
                        .timeout_ms = (uint32_t)o->timeout_ms,
                        .cell_ms = o->cell_ms,
                        .zipf = o->zipf ? &zipf : NULL};
    struct client *clients = calloc(o->clients, sizeof(*clients));
    struct result *runs = calloc(o->runs * LEN(ways), sizeof(*runs));
    int code = bench_cluster_conf(o, conf);

    bench_zipf_init(&zipf, COUNTERS);
    if (clients == NULL || runs == NULL) code = bench_fail(BENCH_ENVIRONMENT, "no memory");
    if (code == 0) code = run_all(o, &work, clients, runs);
    free(clients);
    free(runs);
    return code;
}

const struct bench_command bench_update = {
    .name = "update",
    .summary = "read, change, write back: by compare-and-set, and in transactions",
    .help =
        "Each client does one thing after the other, for --cell ms each way, on 1 000 counters.\n"
        "A try is repeated when others were faster. Afterwards the counters must show every\n"
        "update that was acknowledged, once.\n\n"
        "  sherd-bench update --dir /tmp/six --cell 2000\n"
        "  sherd-bench update --dir /tmp/six --cell 10000 --clients 16 --zipf\n",
    .options = BENCH_TAKES(DIR) | BENCH_TAKES(CONF) | BENCH_TAKES(NS) | BENCH_TAKES(CLIENTS) |
               BENCH_TAKES(RUNS) | BENCH_TAKES(TIMEOUT) | BENCH_TAKES(ZIPF) | BENCH_TAKES(CELL),
    .run = run,
};
