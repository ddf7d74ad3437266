/* http.c - see http.h. */
#include "server/etcd/http.h"

#include <curl/curl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { RESPONSE_BYTES_MAX = 256 << 20, IDLE_CONNECTIONS_MAX = 128, URL_SIZE = 512 };

struct sherd_etcd_http {
    CURLM *multi;
    const struct sherd_conf_etcd *settings;
};

struct sherd_etcd_exchange {
    CURLM *multi;
    CURL *curl;
    struct curl_slist *headers;
    bool is_https, is_repeatable, was_sent, has_ended;
    CURLcode code;
    char *body;
    size_t size, capacity;
    char failure[CURL_ERROR_SIZE];
};

struct sherd_etcd_http *sherd_etcd_http_new(const struct sherd_conf_etcd *settings)
{
    struct sherd_etcd_http *http = calloc(1, sizeof(*http));

    if (!http || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(http);
        return NULL;
    }
    http->settings = settings;
    http->multi = curl_multi_init();
    if (!http->multi) {
        sherd_etcd_http_free(http);
        return NULL;
    }
    curl_multi_setopt(http->multi, CURLMOPT_MAXCONNECTS, (long)IDLE_CONNECTIONS_MAX);
    return http;
}

void sherd_etcd_http_free(struct sherd_etcd_http *http)
{
    if (!http) return;
    curl_multi_cleanup(http->multi);
    curl_global_cleanup();
    free(http);
}

void sherd_etcd_http_advance(struct sherd_etcd_http *http)
{
    int count;

    curl_multi_perform(http->multi, &count);
    for (const CURLMsg *message; (message = curl_multi_info_read(http->multi, &count));) {
        char *owner = NULL;

        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &owner);

        struct sherd_etcd_exchange *exchange = (void *)owner;

        exchange->has_ended = true;
        exchange->code = message->data.result;
    }
}

void sherd_etcd_http_wait(struct sherd_etcd_http *http, uint32_t wait_ms)
{
    curl_multi_poll(http->multi, NULL, 0, wait_ms < INT_MAX ? (int)wait_ms : INT_MAX, NULL);
}

void sherd_etcd_http_wake(struct sherd_etcd_http *http) { curl_multi_wakeup(http->multi); }

static size_t on_data(const char *data, size_t unit, size_t count, void *context)
{
    struct sherd_etcd_exchange *exchange = context;
    size_t size = unit * count, needed = exchange->size + size;

    if (size == 0 || needed > RESPONSE_BYTES_MAX) return 0;
    if (needed > exchange->capacity) {
        char *larger = realloc(exchange->body, 2 * needed);

        if (!larger) return 0;
        exchange->body = larger;
        exchange->capacity = 2 * needed;
    }
    memcpy(exchange->body + exchange->size, data, size);
    exchange->size = needed;
    return size;
}

/* If a reused connection breaks before the response begins, libcurl sends the request again on a
 * new one, although the member may have executed it. This is where that can be prevented. */
/* NOLINTNEXTLINE(readability-non-const-parameter): the type is libcurl's */
static int before_sending(void *context, char *peer, char *local, int peer_port, int local_port)
{
    struct sherd_etcd_exchange *exchange = context;

    (void)peer, (void)local, (void)peer_port, (void)local_port;
    if (exchange->was_sent && !exchange->is_repeatable) return CURL_PREREQFUNC_ABORT;
    exchange->was_sent = true;
    return CURL_PREREQFUNC_OK;
}

static bool add_header(struct sherd_etcd_exchange *exchange, const char *line)
{
    struct curl_slist *longer = curl_slist_append(exchange->headers, line);

    if (longer) exchange->headers = longer;
    return longer != NULL;
}

static bool add_token(struct sherd_etcd_exchange *exchange, const char *token)
{
    size_t size = sizeof("Authorization: ") + strlen(token);
    char *line = malloc(size);

    if (!line) return false;
    snprintf(line, size, "Authorization: %s", token);

    bool is_added = add_header(exchange, line);

    free(line);
    return is_added;
}

/* With `hasleader`, a member that is cut off from the others refuses at once instead of waiting. */
static bool set_headers(struct sherd_etcd_exchange *exchange, const char *token)
{
    return add_header(exchange, "Content-Type: application/json") &&
           add_header(exchange, "Expect:") &&
           add_header(exchange, "Grpc-Metadata-hasleader: true") &&
           (*token == '\0' || add_token(exchange, token)) &&
           curl_easy_setopt(exchange->curl, CURLOPT_HTTPHEADER, exchange->headers) == CURLE_OK;
}

static bool set_path(CURL *curl, CURLoption option, const char *path)
{
    return *path == '\0' || curl_easy_setopt(curl, option, path) == CURLE_OK;
}

static bool set_tls(CURL *curl, const struct sherd_conf_etcd *settings)
{
    /* An authority that is named replaces those of the system. */
    if (*settings->ca_path != '\0') curl_easy_setopt(curl, CURLOPT_CAPATH, (char *)NULL);
    curl_easy_setopt(curl, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    return set_path(curl, CURLOPT_CAINFO, settings->ca_path) &&
           set_path(curl, CURLOPT_SSLCERT, settings->cert_path) &&
           set_path(curl, CURLOPT_SSLKEY, settings->key_path);
}

static bool set_request(struct sherd_etcd_exchange *exchange, const struct sherd_etcd_post *post)
{
    CURL *curl = exchange->curl;
    bool is_path = post->method[0] == '/';
    char url[URL_SIZE];

    snprintf(url, sizeof(url), "%s://%s%s%s", post->member->is_https ? "https" : "http",
             post->member->address, is_path ? "" : "/v3/", post->method);
    curl_easy_setopt(curl, CURLOPT_PRIVATE, exchange);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L); /* never wait for a name lookup that hangs */
    curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)post->connect_ms);
    if (!is_path) curl_easy_setopt(curl, CURLOPT_POSTFIELDS, post->body);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, exchange->failure);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_data);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, exchange);
    curl_easy_setopt(curl, CURLOPT_PREREQDATA, exchange);
    return curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, before_sending) == CURLE_OK &&
           curl_easy_setopt(curl, CURLOPT_PROXY, "") == CURLE_OK &&
           curl_easy_setopt(curl, CURLOPT_URL, url) == CURLE_OK;
}

struct sherd_etcd_exchange *sherd_etcd_exchange_new(struct sherd_etcd_http *http,
                                                    const struct sherd_etcd_post *post)
{
    struct sherd_etcd_exchange *exchange = calloc(1, sizeof(*exchange));

    if (!exchange) return NULL;
    exchange->is_https = post->member->is_https;
    exchange->is_repeatable = post->is_repeatable;
    exchange->curl = curl_easy_init();
    if (!exchange->curl || !set_request(exchange, post) || !set_headers(exchange, post->token) ||
        !set_tls(exchange->curl, http->settings) ||
        curl_multi_add_handle(http->multi, exchange->curl) != CURLM_OK) {
        sherd_etcd_exchange_free(exchange);
        return NULL;
    }
    exchange->multi = http->multi;
    return exchange;
}

void sherd_etcd_exchange_free(struct sherd_etcd_exchange *exchange)
{
    if (!exchange) return;
    if (exchange->multi) curl_multi_remove_handle(exchange->multi, exchange->curl);
    curl_easy_cleanup(exchange->curl);
    curl_slist_free_all(exchange->headers);
    free(exchange->body);
    free(exchange);
}

static const char *failure_of(const struct sherd_etcd_exchange *exchange)
{
    if (exchange->code == CURLE_OK) return NULL;
    if (exchange->code == CURLE_ABORTED_BY_CALLBACK) return "the connection broke";
    if (exchange->code == CURLE_COULDNT_CONNECT) return "cannot connect";
    /* Under TLS 1.3, a refused certificate shows only as a connection that ends at once. */
    if (exchange->is_https &&
        (exchange->code == CURLE_SEND_ERROR || exchange->code == CURLE_RECV_ERROR))
        return "the connection broke; if that goes on, check that etcd accepts etcd_cert_path";
    return *exchange->failure != '\0' ? exchange->failure : curl_easy_strerror(exchange->code);
}

struct sherd_etcd_response sherd_etcd_exchange_response(const struct sherd_etcd_exchange *exchange)
{
    struct sherd_etcd_response response = {
        .has_ended = exchange->has_ended,
        .was_sent = exchange->was_sent,
        .failure = failure_of(exchange),
        .body = {exchange->body ? exchange->body : "", exchange->size},
    };

    if (exchange->has_ended)
        curl_easy_getinfo(exchange->curl, CURLINFO_RESPONSE_CODE, &response.status);
    return response;
}
