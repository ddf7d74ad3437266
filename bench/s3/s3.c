/* s3.c - sherd-bench s3: its options, and its table. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/bench.h"
#include "bench/s3/steps.h"

enum {
    DEFAULT_DEPTH = 16,
    DEFAULT_DURATION_MS = 2000,
    DEFAULT_TIMEOUT_MS = 120000,
    DEFAULT_RECORDS = 2000,
    DEFAULT_LOAD_BYTES = 1 << 30, /* at most */
    DEPTH_MAX = 512,
};

static const char *const step_names[] = {[BENCH_S3_LOAD] = "load",   [BENCH_S3_PUT] = "put",
                                         [BENCH_S3_GET] = "get",     [BENCH_S3_LIST] = "list",
                                         [BENCH_S3_RANGE] = "range", [BENCH_S3_ONCE] = "once"};

static int choose_steps(const char *names, bool chosen[LEN(step_names)])
{
    for (size_t i = 0; i < LEN(step_names); i++)
        chosen[i] = names == NULL && i <= BENCH_S3_LIST;
    while (names != NULL) {
        size_t length = strcspn(names, ","), i = 0;
        while (i < LEN(step_names) &&
               (strlen(step_names[i]) != length || strncasecmp(names, step_names[i], length) != 0))
            i++;
        if (i == LEN(step_names))
            return bench_fail(BENCH_USAGE,
                              "--steps takes load, put, get, list, range and once, not '%.*s'",
                              (int)length, names);
        chosen[i] = true;
        names = names[length] == ',' ? names + length + 1 : NULL;
    }
    return 0;
}

static struct bench_s3_work work_of(const struct bench_options *o)
{
    uint64_t fitting = o->value_size > DEFAULT_LOAD_BYTES / DEFAULT_RECORDS
                           ? DEFAULT_LOAD_BYTES / o->value_size
                           : DEFAULT_RECORDS;

    return (struct bench_s3_work){
        .size = (size_t)o->value_size,
        .connections = bench_is_given(o, BENCH_DEPTH) ? (size_t)o->depth : DEFAULT_DEPTH,
        .records = bench_is_given(o, BENCH_RECORDS) ? o->records : fitting,
        .duration_ms = bench_is_given(o, BENCH_DURATION) ? o->duration_ms : DEFAULT_DURATION_MS};
}

struct row {
    enum bench_s3_step step;
    size_t runs;
    double rates[BENCH_RUNS_MAX];
    struct bench_s3_result results[];
};

static void print_row(const struct row *row, const struct bench_s3_work *work, bool json)
{
    size_t median = bench_median(row->rates, row->runs);
    const struct bench_s3_result *r = &row->results[median];
    double rate = row->rates[median];
    bool is_whole = row->step != BENCH_S3_LIST && row->step != BENCH_S3_RANGE;
    double mb_s = is_whole ? rate * (double)work->size / 1e6 : 0;
    double p50 = (double)bench_histogram_quantile(&r->latencies, 0.5) / 1e6;
    double p99 = (double)bench_histogram_quantile(&r->latencies, 0.99) / 1e6;
    double client_us = (double)r->cpu_ns / 1e3 / (double)r->objects;

    if (!json) {
        printf("%-5s %11.1f %9.1f %9.2f %9.2f %10.1f\n", step_names[row->step], rate, mb_s, p50,
               p99, client_us);
        return;
    }
    printf("{\"step\":\"%s\",\"size\":%zu,\"records\":%llu,\"depth\":%zu,\"objects\":%llu,"
           "\"objects_per_s\":%.3f,\"mb_per_s\":%.3f,\"p50_ms\":%.3f,\"p99_ms\":%.3f,"
           "\"client_us\":%.3f,\"rates\":[",
           step_names[row->step], work->size, (unsigned long long)work->records, work->connections,
           (unsigned long long)r->objects, rate, mb_s, p50, p99, client_us);
    for (size_t i = 0; i < row->runs; i++)
        printf("%s%.3f", i > 0 ? "," : "", row->rates[i]);
    puts("]}");
}

static int measure(const struct bench_options *o, struct bench_s3_pool *pool,
                   const struct bench_s3_work *work, enum bench_s3_step step)
{
    size_t runs = step == BENCH_S3_LOAD || step == BENCH_S3_ONCE ? 1 : (size_t)o->runs;
    struct row *row = calloc(1, sizeof(*row) + runs * sizeof(row->results[0]));
    int code = 0;

    if (row == NULL) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    row->step = step;
    for (; row->runs < runs && code == 0; row->runs++) {
        struct bench_s3_result *r = &row->results[row->runs];
        code = bench_s3_run_step(pool, work, step, r);
        if (code == 0) row->rates[row->runs] = (double)r->objects * 1e9 / (double)r->ns;
    }
    if (code == 0) print_row(row, work, o->json);
    fflush(stdout);
    free(row);
    return code;
}

static int run_s3(const struct bench_options *o)
{
    const struct bench_s3_work work = work_of(o);
    const struct bench_s3_settings settings = {
        .endpoint = o->endpoint,
        .bucket = o->bucket != NULL ? o->bucket : "sherd-bench",
        .connections = work.connections,
        .timeout_ms = bench_is_given(o, BENCH_TIMEOUT) ? o->timeout_ms : DEFAULT_TIMEOUT_MS};
    struct bench_s3_pool *pool = NULL;
    bool chosen[LEN(step_names)];
    int code = choose_steps(o->steps, chosen);

    if (code != 0) return code;
    if (o->endpoint == NULL) return bench_fail(BENCH_USAGE, "s3 needs --endpoint URL");
    if (work.connections > DEPTH_MAX)
        return bench_fail(BENCH_USAGE, "s3 takes a --depth of at most %d", DEPTH_MAX);
    code = bench_s3_pool_open(&settings, &pool);
    if (code == 0) code = bench_s3_ensure_bucket(pool);
    if (code == 0 && !o->json)
        printf("%llu objects of %zu bytes, %zu in flight\n\n%-5s %11s %9s %9s %9s %10s\n",
               (unsigned long long)work.records, work.size, work.connections, "", "objects/s",
               "MB/s", "p50 ms", "p99 ms", "client us");
    for (size_t i = 0; i < LEN(step_names) && code == 0; i++)
        if (chosen[i]) code = measure(o, pool, &work, (enum bench_s3_step)i);
    bench_s3_pool_close(pool);
    return code;
}

const struct bench_command bench_s3 = {
    .name = "s3",
    .summary = "put, get and list objects on any S3 server",
    .help =
        "`load` writes the records: by default 2000, or as many as make 1 GiB. `get` reads them\n"
        "and checks every byte, and `list` checks every key. `put` writes new objects. A run\n"
        "lasts 2s by default. All objects are left in the bucket.\n"
        "Two steps run only if --steps names them: `range` reads 4 KiB of a record, and `once`\n"
        "reads each record one time.\n"
        "The keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. AWS_REGION,\n"
        "AWS_SESSION_TOKEN and AWS_CA_BUNDLE are used if they are set.\n\n"
        "  sherd-bench s3 --endpoint http://127.0.0.1:9000 --size 64KiB\n",
    .options = BENCH_TAKES(ENDPOINT) | BENCH_TAKES(BUCKET) | BENCH_TAKES(STEPS) |
               BENCH_TAKES(SIZE) | BENCH_TAKES(RECORDS) | BENCH_TAKES(DEPTH) |
               BENCH_TAKES(DURATION) | BENCH_TAKES(RUNS) | BENCH_TAKES(TIMEOUT),
    .runs = 3,
    .run = run_s3,
};
