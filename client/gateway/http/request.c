#include "client/gateway/http/request.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum { SHORT_REPLY_BYTES = 1024 }; /* such a reply is sent even beyond the limit for memory */

int http_request_socket(const struct http_request *r) { return web_request_socket(&r->web); }

const char *http_request_header(const struct http_request *r, const char *name)
{
    return web_request_header(&r->web, name);
}

bool http_request_parameter(struct http_request *r, const char *name, struct gateway_buffer *out)
{
    struct sherd_bytes value;

    if (http_query_find(r->query, name, &value) && !http_percent_decode(value, true, out))
        return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                         "'%s' is not correctly percent-encoded", name);
    return !out->has_failed || http_fail_outcome(r, SHERD_NO_MEMORY);
}

bool http_request_number(struct http_request *r, const char *name, uint64_t min, uint64_t max,
                         uint64_t *out)
{
    struct sherd_bytes value;

    if (!http_query_find(r->query, name, &value)) return true;
    if (http_parse_number(value, out) && *out >= min && *out <= max) return true;
    return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                     "'%s' must be a whole number from %" PRIu64 " to %" PRIu64, name, min, max);
}

bool http_request_hold(struct http_request *r, size_t bytes)
{
    return web_request_hold(&r->web, bytes) ||
           http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE, "BUSY",
                     "the limit for requests and replies in memory is %d MiB",
                     GATEWAY_BUFFERED_BYTES_MAX >> 20);
}

bool http_request_collect(struct http_request *r, struct sherd_bytes part)
{
    if (!http_request_hold(r, part.size)) return false;
    gateway_buffer_add(&r->body, part.data, part.size);
    return !r->body.has_failed || http_fail_outcome(r, SHERD_NO_MEMORY);
}

void http_request_drop_body(struct http_request *r)
{
    web_request_count_bytes(&r->web, -(int64_t)r->body.size);
    gateway_buffer_fini(&r->body);
}

bool http_request_begin_transfer(struct http_request *r)
{
    r->is_transfer =
        r->is_transfer || http_take_slot(&r->server->shared->transfers, HTTP_TRANSFERS_MAX);
    return r->is_transfer ||
           http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE, "BUSY",
                     "the limit for transfers of large values is %d at once", HTTP_TRANSFERS_MAX);
}

bool http_request_check_client(struct http_request *r)
{
    return !gateway_sender_check(&r->web.sender) ||
           http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                     "the client has ended its side of the connection; nothing changed");
}

void http_request_wait(struct http_request *r) { web_request_wait(&r->web); }

void http_request_resume(struct http_request *r) { web_request_resume(&r->web); }

void http_request_await(struct http_request *r, int rc)
{
    if (rc == 0)
        http_request_wait(r);
    else if (rc == -ENOMEM)
        http_fail_outcome(r, SHERD_NO_MEMORY);
    else
        http_fail_outcome(r, rc == -EMSGSIZE ? SHERD_TOO_BIG : SHERD_BAD_ARGUMENT);
}

void http_request_submit(struct http_request *r, struct sherd_op *op,
                         void (*done)(struct sherd_op *op))
{
    op->ns = r->ns;
    op->key = http_view(&r->key);
    op->done = done;
    op->context = r;
    http_request_await(r, sherd_submit(r->server->client, op));
}

void http_request_count(struct http_request *r, enum sherd_outcome outcome, bool is_write)
{
    struct gateway_counters *counters = &r->server->gateway->counters;

    gateway_count(&counters->requests, 1);
    if (outcome == SHERD_OK)
        gateway_count(is_write ? &counters->writes : &counters->hits, 1);
    else if (outcome != SHERD_NOT_FOUND && outcome != SHERD_CONFLICT)
        gateway_count(&counters->failures, 1);
    else if (!is_write)
        gateway_count(&counters->misses, 1);
}

void http_request_fini(struct http_request *r)
{
    if (r->state && r->handler->fini) r->handler->fini(r);
    if (r->is_transfer) atomic_fetch_sub(&r->server->shared->transfers, 1);
    gateway_buffer_fini(&r->authorization);
    gateway_buffer_fini(&r->key);
    gateway_buffer_fini(&r->body);
    free(r->state);
}

/* A name from the path becomes a label only if the cluster has such a namespace. */
static void count_request(const struct http_request *r)
{
    struct gateway_labels labels = {"http", r->kind ? r->kind : GATEWAY_KIND_UNKNOWN,
                                    r->known_ns ? r->known_ns : ""};

    gateway_loop_count(r->server->thread->loop, labels,
                       r->failure != SHERD_OK ? r->failure : web_outcome_of(r->web.status),
                       r->web.began_us);
}

void http_reply(struct http_request *r, unsigned status, struct MHD_Response *response)
{
    if (!web_reply(&r->web, status, response)) return;
    count_request(r);
    /* Anybody can store a web page as a value. It must not run with the gateway's origin. */
    http_reply_header(r, "X-Content-Type-Options", "nosniff");
    http_reply_header(r, "Content-Security-Policy", "%s",
                      r->policy ? r->policy : "sandbox; default-src 'none'");
    http_reply_header(r, "Cross-Origin-Resource-Policy", "same-origin");
    http_reply_header(r, MHD_HTTP_HEADER_CACHE_CONTROL, "no-cache");
}

void http_reply_empty(struct http_request *r, unsigned status)
{
    http_reply(r, status, MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT));
}

static int add_text(const char *text, size_t size, void *buffer)
{
    gateway_buffer_add(buffer, text, size);
    return 0;
}

/* Takes over the JSON. The text is empty if there was no memory. */
static struct gateway_buffer dump(json_t *json)
{
    struct gateway_buffer text = {0};
    bool is_dumped = json && json_dump_callback(json, add_text, &text, JSON_REAL_PRECISION(6)) == 0;

    json_decref(json);
    gateway_buffer_add_text(&text, "\n");
    if (!is_dumped || text.has_failed) gateway_buffer_fini(&text);
    return text;
}

static void reply_text(struct http_request *r, unsigned status, struct gateway_buffer text)
{
    struct MHD_Response *response = NULL;

    if (r->web.status == 0 && text.size != 0)
        response = MHD_create_response_from_buffer(text.size, text.data, MHD_RESPMEM_MUST_FREE);
    http_reply(r, status, response);
    if (response)
        http_reply_header(r, MHD_HTTP_HEADER_CONTENT_TYPE, "application/json");
    else
        gateway_buffer_fini(&text);
}

void http_reply_json(struct http_request *r, unsigned status, json_t *json)
{
    struct gateway_buffer text = dump(json);

    if (r->has_written || text.size <= SHORT_REPLY_BYTES) {
        web_request_count_bytes(&r->web, (int64_t)text.size);
    } else if (!http_request_hold(r, text.size)) {
        gateway_buffer_fini(&text);
        return;
    }
    reply_text(r, status, text);
}

void http_reply_header(struct http_request *r, const char *name, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    web_reply_vheader(&r->web, name, format, arguments);
    va_end(arguments);
}

bool http_fail(struct http_request *r, unsigned status, const char *code, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    json_t *message = json_vsprintf(format, arguments);
    va_end(arguments);
    reply_text(r, status, dump(json_pack("{s{ssso}}", "error", "code", code, "message", message)));
    if (status == MHD_HTTP_SERVICE_UNAVAILABLE)
        http_reply_header(r, MHD_HTTP_HEADER_RETRY_AFTER, "1");
    return false;
}

/* 503 promises that nothing changed, and 504 stands for UNCERTAIN alone. */
static unsigned status_of(enum sherd_outcome outcome)
{
    switch (outcome) {
    case SHERD_BAD_ARGUMENT:
    case SHERD_DISABLED:
    case SHERD_UNSUPPORTED: return MHD_HTTP_BAD_REQUEST;
    case SHERD_NO_CREDIT: return MHD_HTTP_PAYMENT_REQUIRED;
    case SHERD_DENIED: return MHD_HTTP_FORBIDDEN;
    case SHERD_NOT_FOUND:
    case SHERD_NO_NAMESPACE: return MHD_HTTP_NOT_FOUND;
    case SHERD_CONFLICT: return MHD_HTTP_CONFLICT;
    case SHERD_TOO_BIG: return MHD_HTTP_CONTENT_TOO_LARGE;
    case SHERD_LOST: return MHD_HTTP_INTERNAL_SERVER_ERROR;
    case SHERD_ORIGIN_FAILED: return MHD_HTTP_BAD_GATEWAY;
    case SHERD_UNCERTAIN: return MHD_HTTP_GATEWAY_TIMEOUT;
    case SHERD_FULL: return MHD_HTTP_INSUFFICIENT_STORAGE;
    default: return MHD_HTTP_SERVICE_UNAVAILABLE;
    }
}

bool http_fail_problem(struct http_request *r, const struct http_problem *problem)
{
    r->failure = problem->outcome;
    return http_fail(r, status_of(problem->outcome), sherd_outcome_name(problem->outcome), "%s",
                     problem->text);
}

bool http_fail_outcome(struct http_request *r, enum sherd_outcome outcome)
{
    r->failure = outcome;
    return http_fail(r, status_of(outcome), sherd_outcome_name(outcome), "%s",
                     gateway_write_text(r->server->client, r->ns, outcome));
}
