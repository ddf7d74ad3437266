/* steps.c - the loads.
 *
 * Object number N is a window into one run of random bytes that begins at byte N. So objects differ
 * throughout, and none has to be made before it is sent or compared. */
#include "bench/s3/steps.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "bench/bench.h"
#include "bench/values.h"

enum {
    WINDOWS = 1 << 16,
    RANGE_BYTES = 4096,
    PREFIX_MAX = 64,
    NUMBER_DIGITS = 10,
    TOKEN_MAX = BENCH_S3_TARGET_MAX - 256,
};

/* One connection's way through the listing. */
struct walk {
    uint64_t seen;
    char *token; /* encoded, and libcurl's to free; NULL: at the start */
};

struct run {
    const struct bench_s3_work *work;
    struct bench_s3_result *result;
    char prefix[PREFIX_MAX];
    unsigned char *noise;
    struct walk *walks;
    struct bench_random random;
    uint64_t started, end_ns;
};

/* ---- The bucket ---- */

struct bucket_request {
    bool creates, is_sent, is_missing;
};

static bool next_of_bucket(void *context, size_t connection, struct bench_s3_request *out)
{
    struct bucket_request *b = context;

    (void)connection;
    if (b->is_sent) return false;
    b->is_sent = true;
    out->is_put = b->creates;
    out->may_be_missing = !b->creates;
    if (!b->creates) snprintf(out->target, sizeof(out->target), "?list-type=2&max-keys=1");
    return true;
}

static const char *take_of_bucket(void *context, size_t connection,
                                  const struct bench_s3_reply *reply)
{
    struct bucket_request *b = context;

    (void)connection;
    b->is_missing = reply->is_missing;
    return NULL;
}

int bench_s3_ensure_bucket(struct bench_s3_pool *pool)
{
    struct bucket_request b = {0};
    const struct bench_s3_load load = {next_of_bucket, take_of_bucket, &b};
    int code = bench_s3_pool_run(pool, &load);

    if (code != 0 || !b.is_missing) return code;
    b = (struct bucket_request){.creates = true};
    return bench_s3_pool_run(pool, &load);
}

/* ---- Objects ---- */

/* However short the time, each connection gets to start once. */
static bool is_over(const struct run *r)
{
    return r->started >= r->work->connections && bench_now_ns() >= r->end_ns;
}

static bool name_object(struct run *r, uint64_t number, bool is_put, struct bench_s3_request *out)
{
    snprintf(out->target, sizeof(out->target), "/%s/%0*llu", r->prefix, NUMBER_DIGITS,
             (unsigned long long)number);
    out->is_put = is_put;
    out->bytes = r->noise + number % WINDOWS;
    out->size = r->work->size;
    r->started++;
    return true;
}

static bool next_load(void *context, size_t connection, struct bench_s3_request *out)
{
    struct run *r = context;

    (void)connection;
    return r->started < r->work->records && name_object(r, r->started, true, out);
}

static bool next_put(void *context, size_t connection, struct bench_s3_request *out)
{
    struct run *r = context;

    (void)connection;
    return !is_over(r) && name_object(r, r->started, true, out);
}

static bool next_get(void *context, size_t connection, struct bench_s3_request *out)
{
    struct run *r = context;
    uint64_t number = bench_random_next(&r->random) % r->work->records;

    (void)connection;
    return !is_over(r) && name_object(r, number, false, out);
}

static bool next_range(void *context, size_t connection, struct bench_s3_request *out)
{
    struct run *r = context;

    if (!next_get(r, connection, out)) return false;
    if (out->size <= RANGE_BYTES) return true;
    out->is_range = true;
    out->first = bench_random_next(&r->random) % (out->size - RANGE_BYTES + 1);
    out->bytes += out->first;
    out->size = RANGE_BYTES;
    return true;
}

static bool next_once(void *context, size_t, struct bench_s3_request *out)
{
    struct run *r = context;

    return r->started < r->work->records && name_object(r, r->started, false, out);
}

static const char *take_object(void *context, size_t connection, const struct bench_s3_reply *reply)
{
    struct run *r = context;

    (void)connection;
    r->result->objects++;
    bench_histogram_record(&r->result->latencies, reply->ns);
    return NULL;
}

/* ---- Listings. A server may charge most for the first page, so each is followed to its end. ----
 */

static bool next_page(void *context, size_t connection, struct bench_s3_request *out)
{
    struct run *r = context;
    const char *token = r->walks[connection].token;

    if (token == NULL && is_over(r)) return false;
    snprintf(out->target, sizeof(out->target), "?%s%s%slist-type=2&prefix=%s%%2F",
             token ? "continuation-token=" : "", token ? token : "", token ? "&" : "", r->prefix);
    r->started++;
    return true;
}

/* The keys need no escaping, and a parser of XML would cost about as much as the server. */
static bool take_keys(struct run *r, struct walk *w, const char *text)
{
    static const char tag[] = "<Key>";
    size_t length = strlen(r->prefix);

    while ((text = strstr(text, tag)) != NULL) {
        char *end;
        text += strlen(tag);
        if (strncmp(text, r->prefix, length) != 0 || text[length] != '/') return false;
        if (strtoull(text + length + 1, &end, 10) != w->seen || *end != '<') return false;
        w->seen++;
        r->result->objects++;
    }
    return true;
}

static const char *take_page(void *context, size_t connection, const struct bench_s3_reply *reply)
{
    static const char tag[] = "<NextContinuationToken>";
    struct run *r = context;
    struct walk *w = &r->walks[connection];
    const char *token = strstr(reply->text, tag);
    size_t length = token ? strcspn(token + strlen(tag), "<") : 0;

    bench_histogram_record(&r->result->latencies, reply->ns);
    if (!take_keys(r, w, reply->text)) return "a key is missing, unknown or out of order";
    curl_free(w->token);
    w->token = NULL;
    if (length == 0) {
        if (w->seen != r->work->records) return "the listing does not have the keys of `load`";
        w->seen = 0;
        return NULL;
    }
    w->token = curl_easy_escape(NULL, token + strlen(tag), (int)length);
    return w->token && strlen(w->token) <= TOKEN_MAX ? NULL : "the continuation token is too long";
}

/* ---- A run ---- */

/* `put` writes keys that no run has used, since to replace an object is other work. */
static void choose_prefix(struct run *r, enum bench_s3_step step)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    if (step == BENCH_S3_PUT)
        snprintf(r->prefix, sizeof(r->prefix), "put-%lld-%ld", (long long)now.tv_sec, now.tv_nsec);
    else
        snprintf(r->prefix, sizeof(r->prefix), "load-%zu-%llu", r->work->size,
                 (unsigned long long)r->work->records);
}

static int time_run(struct bench_s3_pool *pool, struct run *r, enum bench_s3_step step)
{
    const struct bench_s3_load loads[] = {
        [BENCH_S3_LOAD] = {next_load,  take_object, r},
        [BENCH_S3_PUT] = {next_put,   take_object, r},
        [BENCH_S3_GET] = {next_get,   take_object, r},
        [BENCH_S3_LIST] = {next_page,  take_page,   r},
        [BENCH_S3_RANGE] = {next_range, take_object, r},
        [BENCH_S3_ONCE] = {next_once,  take_object, r},
    };
    uint64_t began = bench_now_ns(), cpu = bench_cpu_ns();
    int code;

    r->random.state = began;
    r->end_ns = began + r->work->duration_ms * 1000000;
    code = bench_s3_pool_run(pool, &loads[step]);
    r->result->ns = bench_now_ns() - began;
    r->result->cpu_ns = bench_cpu_ns() - cpu;
    return code;
}

int bench_s3_run_step(struct bench_s3_pool *pool, const struct bench_s3_work *work,
                      enum bench_s3_step step, struct bench_s3_result *out)
{
    struct run r = {.work = work,
                    .result = out,
                    .noise = malloc(work->size + WINDOWS),
                    .walks = calloc(work->connections, sizeof(struct walk))};
    int code;

    memset(out, 0, sizeof(*out));
    if (r.noise != NULL && r.walks != NULL) {
        bench_value_fill(UINT64_C(0x9e3779b97f4a7c15), r.noise, work->size + WINDOWS);
        choose_prefix(&r, step);
        code = time_run(pool, &r, step);
        for (size_t i = 0; i < work->connections; i++)
            curl_free(r.walks[i].token);
    } else {
        code = bench_fail(BENCH_ENVIRONMENT, "no memory");
    }
    free(r.noise);
    free(r.walks);
    return code;
}
