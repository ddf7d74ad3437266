/* web.c - a web server or an S3 bucket as an origin, by GET, PUT and DELETE over libcurl. */
#include <ctype.h>
#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/clock.h"
#include "client/base/utf8.h"
#include "server/origin/backend/driver.h"
#include "server/origin/backend/labels.h"

enum {
    URL_SIZE = 3 * SHERD_ORIGIN_BYTES_MAX + 3 * SHERD_DRIVER_NAME_SIZE,
    REPLAY_BYTES = 256 << 10,
    ERROR_BYTES = 1024,
    S3_NAME_BYTES_MAX = 1024,
};

enum method { GET, HEAD, PUT, DELETE };

struct web {
    const struct sherd_driver_target *target;
    bool is_s3;
    CURL *curl;
    struct curl_slist *headers;

    /* Of the request under way. */
    struct sherd_driver_call *call;
    enum method method;
    bool was_sent, has_labels;
    uint64_t sent_bytes;
    size_t error_size;
    char url[URL_SIZE], failure[CURL_ERROR_SIZE];
    char error[ERROR_BYTES]; /* the beginning of a body that is no value */
    /* A small value, so that it can be sent again if a kept connection turns out to be closed. A
     * larger one gets a new connection. */
    uint8_t replay[REPLAY_BYTES];
};

static long status_of(const struct web *web)
{
    long status = 0;

    curl_easy_getinfo(web->curl, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

static void read_labels(struct web *web)
{
    if (!web->has_labels) sherd_origin_read_labels(web->curl, web->is_s3, web->call->sink.labels);
    web->has_labels = true;
}

static size_t on_data(const char *data, size_t unit, size_t count, void *context)
{
    struct web *web = context;
    size_t size = unit * count, room = sizeof(web->error) - 1 - web->error_size;
    size_t kept = size < room ? size : room;

    if (web->method == GET && status_of(web) == 200) {
        read_labels(web);
        return sherd_driver_deliver(web->call, data, size) ? size : 0;
    }
    memcpy(web->error + web->error_size, data, kept);
    web->error_size += kept;
    web->error[web->error_size] = '\0';
    return size;
}

static size_t on_room(char *buffer, size_t unit, size_t count, void *context)
{
    struct web *web = context;
    uint64_t left = web->call->source.size - web->sent_bytes;
    size_t size = left < unit * count ? (size_t)left : unit * count;

    if (web->call->source.size <= REPLAY_BYTES)
        memcpy(buffer, web->replay + web->sent_bytes, size);
    else if (!sherd_driver_take(web->call, buffer, size) || !sherd_driver_has_time(web->call))
        return CURL_READFUNC_ABORT;
    web->sent_bytes += size;
    return size;
}

static int on_rewind(void *context, curl_off_t offset, int whence)
{
    struct web *web = context;

    if (offset != 0 || whence != SEEK_SET ||
        (web->sent_bytes > 0 && web->call->source.size > REPLAY_BYTES))
        return CURL_SEEKFUNC_FAIL;
    web->sent_bytes = 0;
    return CURL_SEEKFUNC_OK;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the type is libcurl's */
static int before_sending(void *context, char *peer, char *local, int peer_port, int local_port)
{
    struct web *web = context;

    (void)peer, (void)local, (void)peer_port, (void)local_port;
    web->was_sent = true;
    return CURL_PREREQFUNC_OK;
}

static bool add_header(struct web *web, const char *start, const char *value)
{
    char *line = NULL;

    if (!value) return true;
    if (asprintf(&line, "%s%s", start, value) < 0) return false;

    struct curl_slist *longer = curl_slist_append(web->headers, line);

    free(line);
    if (longer) web->headers = longer;
    return longer != NULL;
}

static bool set_text(const struct web *web, CURLoption option, const char *text)
{
    return !text || curl_easy_setopt(web->curl, option, text) == CURLE_OK;
}

static bool set_credentials(struct web *web)
{
    const struct sherd_origin_credentials *c = &web->target->credentials;
    char signer[128];

    /* An authority that is named replaces those of the system. */
    if (c->ca_path) curl_easy_setopt(web->curl, CURLOPT_CAPATH, (char *)NULL);
    if (!set_text(web, CURLOPT_CAINFO, c->ca_path)) return false;
    if (!c->access_key)
        return set_text(web, CURLOPT_USERNAME, c->password && !c->user ? "" : c->user) &&
               set_text(web, CURLOPT_PASSWORD, c->password) &&
               add_header(web, "Authorization: Bearer ", c->token);
    (void)snprintf(signer, sizeof(signer), "aws:amz:%s:s3", c->region);
    return set_text(web, CURLOPT_AWS_SIGV4, signer) &&
           set_text(web, CURLOPT_USERNAME, c->access_key) &&
           set_text(web, CURLOPT_PASSWORD, c->secret_key) &&
           add_header(web, "x-amz-content-sha256: ", "UNSIGNED-PAYLOAD") &&
           add_header(web, "x-amz-security-token: ", c->session_token);
}

static bool configure(struct web *web)
{
    CURL *curl = web->curl;

    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L); /* never wait for a name lookup that hangs */
    curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(curl, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, (long)REPLAY_BYTES);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, web->failure);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_data);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, web);
    curl_easy_setopt(curl, CURLOPT_READFUNCTION, on_room);
    curl_easy_setopt(curl, CURLOPT_READDATA, web);
    curl_easy_setopt(curl, CURLOPT_SEEKFUNCTION, on_rewind);
    curl_easy_setopt(curl, CURLOPT_SEEKDATA, web);
    curl_easy_setopt(curl, CURLOPT_PREREQDATA, web);
    /* libcurl 7.88 would sign the header "Expect:" that turns this wait off, and not send it. */
    curl_easy_setopt(curl, CURLOPT_EXPECT_100_TIMEOUT_MS, 1L);
    return curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, before_sending) == CURLE_OK &&
           set_text(web, CURLOPT_PROXY, "") && set_text(web, CURLOPT_USERAGENT, "sherd") &&
           (web->is_s3 || add_header(web, "Expect:", "")) && set_credentials(web) &&
           curl_easy_setopt(curl, CURLOPT_HTTPHEADER, web->headers) == CURLE_OK;
}

static void close_web(void *state)
{
    struct web *web = state;

    curl_easy_cleanup(web->curl);
    curl_slist_free_all(web->headers);
    curl_global_cleanup();
    free(web);
}

static void *open_web(const struct sherd_driver_target *target)
{
    struct web *web = calloc(1, sizeof(*web));

    if (!web || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(web);
        return NULL;
    }
    web->target = target;
    web->is_s3 = target->url.scheme == SHERD_SCHEME_S3;
    web->curl = curl_easy_init();
    if (web->curl && configure(web)) return web;
    close_web(web);
    return NULL;
}

/* The escaping is the canonical one of Signature Version 4. */
static void write_url(struct web *web)
{
    const struct sherd_origin_url *origin = &web->target->url;
    const struct sherd_origin_url *server =
        web->is_s3 ? &web->target->credentials.endpoint_url : origin;
    bool is_ipv6 = strchr(server->host, ':') != NULL;
    char *at = web->url;

    at += sprintf(at, "http%s://%s%s%s:%u/", server->scheme == SHERD_SCHEME_HTTPS ? "s" : "",
                  is_ipv6 ? "[" : "", server->host, is_ipv6 ? "]" : "", server->port);
    if (web->is_s3) at += sprintf(at, "%s/", origin->host);
    for (const unsigned char *c = web->call->name.data; *c != '\0'; c++) {
        bool is_plain = (*c < 0x80 && isalnum(*c)) || strchr("-._~/", *c);

        at += sprintf(at, is_plain ? "%c" : "%%%02X", *c);
    }
}

static void set_method(const struct web *web)
{
    uint64_t size = web->call->source.size;

    curl_easy_setopt(web->curl, CURLOPT_HTTPGET, 1L); /* undoes the previous request's */
    curl_easy_setopt(web->curl, CURLOPT_CUSTOMREQUEST, (char *)NULL);
    curl_easy_setopt(web->curl, CURLOPT_FRESH_CONNECT, (long)(size > REPLAY_BYTES));
    curl_easy_setopt(web->curl, CURLOPT_INFILESIZE_LARGE, (curl_off_t)size);
    if (web->method == HEAD) curl_easy_setopt(web->curl, CURLOPT_NOBODY, 1L);
    if (web->method == PUT) curl_easy_setopt(web->curl, CURLOPT_UPLOAD, 1L);
}

/* Returns the response's status, or 0 if the call has ended without one. */
static long request(struct web *web, struct sherd_driver_call *call, enum method method)
{
    CURLcode code = CURLE_OUT_OF_MEMORY;

    if (!sherd_driver_has_time(call)) return 0;
    web->call = call;
    web->method = method;
    web->was_sent = web->has_labels = false;
    web->sent_bytes = web->error_size = 0;
    web->error[0] = web->failure[0] = '\0';
    write_url(web);
    set_method(web);
    curl_easy_setopt(web->curl, CURLOPT_TIMEOUT_MS, (long)sherd_clock_ms_until(call->deadline_us));
    /* With this option libcurl decodes any Content-Encoding that it knows, and fails on others. */
    if (set_text(web, CURLOPT_URL, web->url) &&
        set_text(web, CURLOPT_ACCEPT_ENCODING, "identity") &&
        set_text(web, CURLOPT_CUSTOMREQUEST, method == DELETE ? "DELETE" : NULL))
        code = curl_easy_perform(web->curl);
    if (call->result.status != SHERD_BACKEND_OK) return 0; /* a callback has ended it */
    call->result.is_uncertain = web->was_sent && (method == PUT || method == DELETE);
    if (code == CURLE_OK && status_of(web) != 0) return status_of(web);
    sherd_driver_end(
        call, code == CURLE_OPERATION_TIMEDOUT ? SHERD_BACKEND_TIMEOUT : SHERD_BACKEND_FAILED,
        "the request to the origin failed: %s",
        web->failure[0] != '\0' ? web->failure : curl_easy_strerror(code));
    return 0;
}

/* Web servers answer for a folder by a redirect to the same path with a closing slash. */
static bool is_folder(const struct web *web, long status)
{
    char *location = NULL;

    if (web->is_s3 || status / 100 != 3 ||
        curl_easy_getinfo(web->curl, CURLINFO_REDIRECT_URL, &location) != CURLE_OK || !location)
        return false;

    const char *host = strstr(location, "://"), *path = host ? strchr(host + 3, '/') : NULL;
    int size = 0;
    char *name = path ? curl_easy_unescape(web->curl, path + 1, 0, &size) : NULL;
    struct sherd_bytes own = web->call->name;
    bool is_same = name && (size_t)size == own.size + 1 && memcmp(name, own.data, own.size) == 0 &&
                   name[own.size] == '/';

    curl_free(name);
    return is_same;
}

/* S3 says 404 also of a bucket, which is no answer about the key. */
static bool is_absent(const struct web *web, long status)
{
    if (web->is_s3) return status == 404 && strstr(web->error, "<Code>NoSuchKey</Code>");
    return status == 404 || status == 410 || is_folder(web, status);
}

/* Whether the error is about this key or value, and not about the origin or its credentials. S3
 * tells them apart only by the code. */
static bool is_refusal(const struct web *web, long status, const char *code)
{
    static const char *const codes[] = {"AccessDenied<", "EntityTooLarge<", "KeyTooLong",
                                        "InvalidArgument<", "InvalidRequest<"};

    if (web->method != PUT && web->method != DELETE) return false;
    if (status == 413 || status == 414) return true;
    for (size_t i = 0; i < sizeof(codes) / sizeof(*codes); i++)
        if (strncmp(code, codes[i], strlen(codes[i])) == 0) return true;
    return !web->is_s3 && status / 100 == 4 && status != 401 && status != 407 && status != 408 &&
           status != 423 && status != 425 && status != 429;
}

static void end_with_status(const struct web *web, long status)
{
    const char *code = web->is_s3 ? strstr(web->error, "<Code>") : NULL;

    code = code ? code + strlen("<Code>") : "";

    bool is_refused = is_refusal(web, status, code);

    if (status / 100 == 3) code = "(redirects are not followed)";
    if (status / 100 == 3 || status / 100 == 4) web->call->result.is_uncertain = false;
    sherd_driver_end(web->call, is_refused ? SHERD_BACKEND_REFUSED : SHERD_BACKEND_FAILED,
                     "the origin answered with status %ld%s%.*s", status, *code ? " " : "",
                     (int)strcspn(code, "<"), code);
}

static bool is_success(long status) { return status >= 200 && status <= 204; }

static void get(void *state, struct sherd_driver_call *call)
{
    long status = request(state, call, GET);

    if (status == 200) read_labels(state);
    if (status == 0 || status == 200) return;
    if (is_absent(state, status))
        call->result.status = SHERD_BACKEND_ABSENT;
    else
        end_with_status(state, status);
}

static void put(void *state, struct sherd_driver_call *call)
{
    struct web *web = state;

    if (call->source.size <= REPLAY_BYTES &&
        !sherd_driver_take(call, web->replay, (size_t)call->source.size))
        return;

    long status = request(web, call, PUT);

    if (status != 0 && !is_success(status)) end_with_status(web, status);
}

static void remove_object(void *state, struct sherd_driver_call *call)
{
    long status = request(state, call, DELETE);

    if (status != 0 && !is_success(status) && !is_absent(state, status))
        end_with_status(state, status);
}

/* WebDAV deletes a folder with all that is in it, which would be other keys. */
static void remove_unless_folder(void *state, struct sherd_driver_call *call)
{
    long status = request(state, call, HEAD);

    if (status != 0 && !is_folder(state, status)) remove_object(state, call);
}

static const char *check_s3_name(struct sherd_bytes name)
{
    if (name.size > S3_NAME_BYTES_MAX || !sherd_is_utf8(name))
        return "S3 needs a key of up to 1024 bytes of UTF-8, with the origin's path";
    return sherd_driver_check_path(name);
}

const struct sherd_driver sherd_driver_http = {
    .value_bytes_max = INT64_MAX,
    .check_name = sherd_driver_check_path,
    .open = open_web,
    .close = close_web,
    .get = get,
    .put = put,
    .remove = remove_unless_folder,
};

const struct sherd_driver sherd_driver_s3 = {
    .value_bytes_max = UINT64_C(5) << 30,
    .check_name = check_s3_name,
    .open = open_web,
    .close = close_web,
    .get = get,
    .put = put,
    .remove = remove_object,
};
