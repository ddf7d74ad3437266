/* pool.c - S3 requests through libcurl's multi interface and epoll. */
#include "bench/s3/pool.h"

#include <curl/curl.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "bench/bench.h"
#include "bench/s3/signer.h"

enum {
    BUFFER_SIZE = 256 << 10, /* of each connection, for each direction */
    TEXT_MAX = 16 << 20,
    BASE_MAX = 1024,
    EVENTS_MAX = 64,
    IDLE_WAIT_MS = 1000,
    STATUS_OK = 200,
    STATUS_PARTIAL = 206,
    STATUS_MISSING = 404,
};

struct connection {
    CURL *curl;
    struct bench_s3_request request;
    struct bench_s3_signature signature;
    struct curl_slist signed_headers[2]; /* its lines, followed by the pool's */
    uint64_t started_ns;
    size_t compared;
    bool differs;
    char *text;
    size_t text_size, text_room;
};

struct bench_s3_pool {
    CURLM *multi;
    struct curl_slist *headers;
    int epoll;
    uint64_t timer_ns; /* when libcurl wants to be called; 0: never */
    struct bench_s3_signer signer;
    char base[BASE_MAX], host[BASE_MAX];
    size_t path_at; /* in base */
    size_t count, in_flight;
    struct connection connections[];
};

/* ---- What libcurl calls ---- */

static long status_of(const struct connection *c)
{
    long status = 0;

    curl_easy_getinfo(c->curl, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

static bool has_succeeded(const struct connection *c)
{
    return status_of(c) == (c->request.is_range ? STATUS_PARTIAL : STATUS_OK);
}

static bool keep_text(struct connection *c, const char *data, size_t size)
{
    size_t needed = c->text_size + size + 1;

    if (needed > TEXT_MAX) return false;
    if (needed > c->text_room) {
        char *larger = realloc(c->text, 2 * needed);
        if (larger == NULL) return false;
        c->text = larger;
        c->text_room = 2 * needed;
    }
    memcpy(c->text + c->text_size, data, size);
    c->text_size += size;
    c->text[c->text_size] = '\0';
    return true;
}

static bool is_compared(const struct bench_s3_request *r) { return !r->is_put && r->bytes != NULL; }

static size_t on_body(const char *data, size_t one, size_t size, void *context)
{
    struct connection *c = context;
    const struct bench_s3_request *r = &c->request;

    (void)one;
    if (!is_compared(r) || !has_succeeded(c)) return keep_text(c, data, size) ? size : 0;
    if (size > r->size - c->compared || memcmp(data, r->bytes + c->compared, size) != 0)
        c->differs = true;
    else
        c->compared += size;
    return size;
}

static int on_socket(CURL *curl, curl_socket_t socket, int what, void *context, void *known)
{
    struct bench_s3_pool *pool = context;
    struct epoll_event event = {.data.fd = socket};

    (void)curl;
    if (what == CURL_POLL_REMOVE) {
        epoll_ctl(pool->epoll, EPOLL_CTL_DEL, socket, NULL); /* fails if it is already closed */
        return 0;
    }
    if (what & CURL_POLL_IN) event.events |= EPOLLIN;
    if (what & CURL_POLL_OUT) event.events |= EPOLLOUT;
    curl_multi_assign(pool->multi, socket, pool);
    return epoll_ctl(pool->epoll, known ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, socket, &event);
}

static int on_timer(CURLM *multi, long ms, void *context)
{
    struct bench_s3_pool *pool = context;

    (void)multi;
    pool->timer_ns = ms < 0 ? 0 : bench_now_ns() + (uint64_t)ms * 1000000;
    return 0;
}

/* ---- Opening ---- */

static const char *variable(const char *name, const char *otherwise)
{
    const char *value = getenv(name);

    return value != NULL && *value != '\0' ? value : otherwise;
}

static bool add_header(struct bench_s3_pool *pool, const char *name, const char *value)
{
    struct curl_slist *longer;
    char *line;

    if (asprintf(&line, "%s: %s", name, value) < 0) return false;
    longer = curl_slist_append(pool->headers, line);
    free(line);
    if (longer != NULL) pool->headers = longer;
    return longer != NULL;
}

static bool add_headers(struct bench_s3_pool *pool)
{
    const char *token = pool->signer.token;

    return add_header(pool, "Host", pool->host) &&
           add_header(pool, "x-amz-content-sha256", BENCH_S3_PAYLOAD) &&
           add_header(pool, "Content-Type", "application/octet-stream") &&
           (token == NULL || add_header(pool, "x-amz-security-token", token));
}

static bool open_connection(struct bench_s3_pool *pool, struct connection *c, uint64_t timeout_ms)
{
    const char *authorities = variable("AWS_CA_BUNDLE", NULL);

    c->curl = curl_easy_init();
    if (c->curl == NULL) return false;
    c->signed_headers[0] = (struct curl_slist){c->signature.date, &c->signed_headers[1]};
    c->signed_headers[1] = (struct curl_slist){c->signature.authorization, pool->headers};
    curl_easy_setopt(c->curl, CURLOPT_PRIVATE, c);
    curl_easy_setopt(c->curl, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(c->curl, CURLOPT_WRITEDATA, c);
    curl_easy_setopt(c->curl, CURLOPT_HTTPHEADER, c->signed_headers);
    curl_easy_setopt(c->curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(c->curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(c->curl, CURLOPT_TIMEOUT_MS, (long)timeout_ms);
    curl_easy_setopt(c->curl, CURLOPT_BUFFERSIZE, (long)BUFFER_SIZE);
    curl_easy_setopt(c->curl, CURLOPT_UPLOAD_BUFFERSIZE, (long)BUFFER_SIZE);
    return !curl_easy_setopt(c->curl, CURLOPT_PROXY, "") &&
           (authorities == NULL || !curl_easy_setopt(c->curl, CURLOPT_CAINFO, authorities));
}

static bool open_all(struct bench_s3_pool *pool, uint64_t timeout_ms)
{
    pool->epoll = epoll_create1(EPOLL_CLOEXEC);
    pool->multi = curl_multi_init();
    if (pool->epoll < 0 || pool->multi == NULL || !add_headers(pool)) return false;
    curl_multi_setopt(pool->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(pool->multi, CURLMOPT_SOCKETDATA, pool);
    curl_multi_setopt(pool->multi, CURLMOPT_TIMERFUNCTION, on_timer);
    curl_multi_setopt(pool->multi, CURLMOPT_TIMERDATA, pool);
    curl_multi_setopt(pool->multi, CURLMOPT_MAXCONNECTS, (long)pool->count);
    for (size_t i = 0; i < pool->count; i++)
        if (!open_connection(pool, &pool->connections[i], timeout_ms)) return false;
    return true;
}

static int take_address(struct bench_s3_pool *pool, const struct bench_s3_settings *s)
{
    const char *url = s->endpoint, *host;
    size_t length;

    if (strncasecmp(url, "http://", 7) != 0 && strncasecmp(url, "https://", 8) != 0)
        return bench_fail(BENCH_USAGE, "--endpoint must begin with http:// or https://");
    host = strchr(url, '/') + 2;
    length = strcspn(host, "/?#@ \r\n");
    if (length == 0 || host[length + strspn(host + length, "/ \r\n")] != '\0')
        return bench_fail(BENCH_USAGE, "--endpoint takes only a host and a port");
    if (*s->bucket == '\0' ||
        s->bucket[strspn(s->bucket, "abcdefghijklmnopqrstuvwxyz0123456789.-")])
        return bench_fail(BENCH_USAGE, "--bucket takes small letters, digits, dots and dashes");
    pool->path_at = (size_t)(host - url) + length;
    if (snprintf(pool->base, BASE_MAX, "%.*s/%s", (int)pool->path_at, url, s->bucket) >= BASE_MAX)
        return bench_fail(BENCH_USAGE, "--endpoint and --bucket are too long");
    memcpy(pool->host, host, length);
    return 0;
}

static int take_keys(struct bench_s3_pool *pool)
{
    struct bench_s3_signer *s = &pool->signer;

    s->access_key = variable("AWS_ACCESS_KEY_ID", NULL);
    s->secret = variable("AWS_SECRET_ACCESS_KEY", NULL);
    s->token = variable("AWS_SESSION_TOKEN", NULL);
    s->region = variable("AWS_REGION", variable("AWS_DEFAULT_REGION", "us-east-1"));
    s->host = pool->host;
    if (s->access_key == NULL || s->secret == NULL)
        return bench_fail(BENCH_USAGE, "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    if (strlen(s->access_key) > BENCH_S3_NAME_MAX || strlen(s->secret) > BENCH_S3_NAME_MAX ||
        strlen(s->region) > BENCH_S3_NAME_MAX)
        return bench_fail(BENCH_USAGE, "a key or a region may have %d bytes", BENCH_S3_NAME_MAX);
    return 0;
}

int bench_s3_pool_open(const struct bench_s3_settings *settings, struct bench_s3_pool **out)
{
    struct bench_s3_pool *pool =
        calloc(1, sizeof(*pool) + settings->connections * sizeof(struct connection));
    int code;

    if (pool == NULL) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    pool->count = settings->connections;
    pool->epoll = -1;
    code = take_address(pool, settings);
    if (code == 0) code = take_keys(pool);
    if (code == 0 &&
        (curl_global_init(CURL_GLOBAL_DEFAULT) || !open_all(pool, settings->timeout_ms)))
        code = bench_fail(BENCH_ENVIRONMENT, "cannot set up libcurl");
    if (code == 0)
        *out = pool;
    else
        bench_s3_pool_close(pool);
    return code;
}

void bench_s3_pool_close(struct bench_s3_pool *pool)
{
    if (pool == NULL) return;
    for (size_t i = 0; i < pool->count; i++) {
        curl_easy_cleanup(pool->connections[i].curl);
        free(pool->connections[i].text);
    }
    curl_multi_cleanup(pool->multi);
    curl_slist_free_all(pool->headers);
    if (pool->epoll >= 0) close(pool->epoll);
    curl_global_cleanup();
    free(pool);
}

/* ---- Running ---- */

static int start_next(struct bench_s3_pool *pool, const struct bench_s3_load *load, size_t index)
{
    struct connection *c = &pool->connections[index];
    struct bench_s3_request *r = &c->request;
    char url[BASE_MAX + BENCH_S3_TARGET_MAX], range[48];

    *r = (struct bench_s3_request){0};
    if (!load->next(load->context, index, r)) return 0;
    c->compared = c->text_size = 0;
    c->started_ns = bench_now_ns();
    snprintf(url, sizeof(url), "%s%s", pool->base, r->target);
    bench_s3_sign(&pool->signer, r->is_put ? "PUT" : "GET", url + pool->path_at, &c->signature);
    if (r->is_put) { /* As a POST by another name, a small body leaves together with its headers. */
        curl_easy_setopt(c->curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)r->size);
        curl_easy_setopt(c->curl, CURLOPT_POSTFIELDS, r->bytes ? (const void *)r->bytes : "");
    } else {
        curl_easy_setopt(c->curl, CURLOPT_HTTPGET, 1L);
    }
    snprintf(range, sizeof(range), "%zu-%zu", r->first, r->first + r->size - 1);
    if (curl_easy_setopt(c->curl, CURLOPT_CUSTOMREQUEST, r->is_put ? "PUT" : NULL) ||
        curl_easy_setopt(c->curl, CURLOPT_RANGE, r->is_range ? range : NULL) ||
        curl_easy_setopt(c->curl, CURLOPT_URL, url) || curl_multi_add_handle(pool->multi, c->curl))
        return bench_fail(BENCH_ENVIRONMENT, "libcurl does not take the request");
    pool->in_flight++;
    return 0;
}

static int fail_request(const struct bench_s3_pool *pool, const struct connection *c, int code,
                        const char *why)
{
    return bench_fail(code, "%s %s%.100s: %s", c->request.is_put ? "PUT" : "GET", pool->base,
                      c->request.target, why);
}

static int fail_status(const struct bench_s3_pool *pool, const struct connection *c,
                       const char *text)
{
    const char *tag = strstr(text, "<Code>");
    char why[96], name[64] = "";

    if (tag != NULL) sscanf(tag, "<Code>%63[A-Za-z0-9]", name);
    snprintf(why, sizeof(why), "status %ld %s", status_of(c), name);
    return fail_request(pool, c, BENCH_FAILED, why);
}

static int finish(struct bench_s3_pool *pool, const struct bench_s3_load *load,
                  struct connection *c, CURLcode result)
{
    const struct bench_s3_request *r = &c->request;
    struct bench_s3_reply reply = {.is_missing =
                                       r->may_be_missing && status_of(c) == STATUS_MISSING,
                                   .text = c->text_size > 0 ? c->text : "",
                                   .ns = bench_now_ns() - c->started_ns};
    size_t index = (size_t)(c - pool->connections);
    bool is_unreached = result == CURLE_COULDNT_CONNECT || result == CURLE_COULDNT_RESOLVE_HOST;
    const char *wrong;

    if (result != CURLE_OK)
        return fail_request(pool, c, is_unreached ? BENCH_ENVIRONMENT : BENCH_FAILED,
                            curl_easy_strerror(result));
    if (!has_succeeded(c) && !reply.is_missing) return fail_status(pool, c, reply.text);
    if (is_compared(r) && (c->differs || c->compared != r->size))
        return fail_request(pool, c, BENCH_FAILED, "these are not the bytes that were stored");
    wrong = load->take(load->context, index, &reply);
    if (wrong != NULL) return fail_request(pool, c, BENCH_FAILED, wrong);
    curl_multi_remove_handle(pool->multi, c->curl);
    pool->in_flight--;
    return start_next(pool, load, index);
}

static int finish_all(struct bench_s3_pool *pool, const struct bench_s3_load *load)
{
    const CURLMsg *message;
    int code = 0, left;

    while (code == 0 && (message = curl_multi_info_read(pool->multi, &left)) != NULL) {
        void *connection = NULL;
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &connection);
        code = finish(pool, load, connection, message->data.result);
    }
    return code;
}

static int wait_ms(const struct bench_s3_pool *pool)
{
    uint64_t now = bench_now_ns();

    if (pool->timer_ns == 0) return IDLE_WAIT_MS;
    return pool->timer_ns <= now ? 0 : (int)((pool->timer_ns - now) / 1000000) + 1;
}

static int serve_sockets(struct bench_s3_pool *pool)
{
    struct epoll_event events[EVENTS_MAX];
    int count = epoll_wait(pool->epoll, events, EVENTS_MAX, wait_ms(pool)), running;
    CURLMcode result = CURLM_OK;

    if (count < 0 && errno != EINTR)
        return bench_fail(BENCH_ENVIRONMENT, "cannot wait: %s", strerror(errno));
    for (int i = 0; i < count && result == CURLM_OK; i++) {
        int ready = (events[i].events & EPOLLIN ? CURL_CSELECT_IN : 0) |
                    (events[i].events & EPOLLOUT ? CURL_CSELECT_OUT : 0);
        result = curl_multi_socket_action(pool->multi, events[i].data.fd, ready, &running);
    }
    if (result == CURLM_OK && (count == 0 || wait_ms(pool) == 0))
        result = curl_multi_socket_action(pool->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    return result ? bench_fail(BENCH_ENVIRONMENT, "libcurl: %s", curl_multi_strerror(result)) : 0;
}

int bench_s3_pool_run(struct bench_s3_pool *pool, const struct bench_s3_load *load)
{
    int code = 0;

    for (size_t i = 0; i < pool->count && code == 0; i++)
        code = start_next(pool, load, i);
    while (code == 0 && pool->in_flight > 0) {
        code = serve_sockets(pool);
        if (code == 0) code = finish_all(pool, load);
    }
    return code;
}
