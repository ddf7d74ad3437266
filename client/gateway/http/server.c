#include "client/gateway/http/server.h"

#include <stdlib.h>

#include "client/base/log.h"
#include "client/gateway/http/helper.h"
#include "client/gateway/http/http.h"
#include "client/gateway/http/routes.h"
#include "client/gateway/http/sessions.h"
#include "client/gateway/http/transactions.h"

/* Only the main thread starts and stops servers. */
static struct http_shared shared;
static unsigned server_count;

/* Requests */

static void route(struct web_request *web)
{
    struct http_request *r = (struct http_request *)web;

    r->server = (struct http_server *)web->daemon;
    if (web->is_late)
        http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE, "STOPPING", "the gateway is stopping");
    else
        http_route(r);
}

static const struct gateway_login *login_of(const struct web_request *web)
{
    return &((const struct http_request *)web)->pass.login;
}

static bool check_json_size(struct http_request *r, uint64_t size)
{
    return size <= GATEWAY_REQUEST_BYTES_MAX ||
           http_fail(r, MHD_HTTP_CONTENT_TOO_LARGE, "TOO_BIG",
                     "the limit for a JSON body is %d MiB", GATEWAY_REQUEST_BYTES_MAX >> 20);
}

static void begin(struct web_request *web)
{
    struct http_request *r = (struct http_request *)web;

    if (r->handler->takes_json && r->web.length != WEB_LENGTH_UNKNOWN)
        check_json_size(r, r->web.length);
    if (r->web.status == 0 && r->handler->begin) r->handler->begin(r);
}

static size_t receive(struct web_request *web, struct sherd_bytes part)
{
    struct http_request *r = (struct http_request *)web;

    if (r->handler->receive) {
        if (!r->handler->receive(r, part) && web->is_waiting) return 0;
    } else if (r->handler->takes_json) {
        if (check_json_size(r, web->received + part.size)) http_request_collect(r, part);
    }
    if (web->status != 0) http_request_drop_body(r);
    return part.size;
}

static void run(struct web_request *web)
{
    struct http_request *r = (struct http_request *)web;
    struct http_problem problem;

    if (r->handler->takes_json) {
        r->json =
            http_json_load(r->body.size != 0 ? http_view(&r->body) : http_text("{}"), &problem);
        gateway_buffer_fini(&r->body); /* it stays counted, for what the handler copies from it */
        if (!r->json) http_fail_problem(r, &problem);
    }
    if (r->web.status == 0) r->handler->run(r);
    json_decref(r->json);
    r->json = NULL;
}

static void tick(struct web_request *web, bool is_taking_reply)
{
    struct http_request *r = (struct http_request *)web;

    if (is_taking_reply && r->state && r->handler->on_progress) r->handler->on_progress(r);
}

static void fini(struct web_request *web) { http_request_fini((struct http_request *)web); }

/* The server */

static void poll_helpers(struct web_daemon *d) { http_helpers_poll((struct http_server *)d); }

static uint64_t expire(struct web_daemon *d, uint64_t now_ms)
{
    (void)d;
    return http_transactions_expire(shared.transactions, now_ms);
}

static bool drain(struct web_daemon *d)
{
    struct http_server *server = (struct http_server *)d;

    http_helpers_stop(server);
    return LIST_EMPTY(&server->helpers);
}

static const struct web_service service = {
    .request_size = sizeof(struct http_request),
    .connection_bytes = 32 << 10,
    .body_max = 2 * (uint64_t)SHERD_LARGE_MAX,
    .route = route,
    .login_of = login_of,
    .begin = begin,
    .receive = receive,
    .run = run,
    .fini = fini,
    .tick = tick,
    .poll = poll_helpers,
    .expire = expire,
    .drain = drain,
};

static void stop(void *state)
{
    struct http_server *server = state;

    web_daemon_stop(&server->daemon);
    if (--server_count == 0) {
        http_transactions_free(shared.transactions);
        http_sessions_free(shared.sessions);
    }
    free(server);
}

static void *start_server(struct gateway_thread *thread, bool is_encrypted)
{
    struct gateway *gateway = gateway_loop_gateway(thread->loop);
    struct http_server *server = malloc(sizeof(*server));

    if (!server) return NULL;
    *server = (struct http_server){
        .daemon = {.service = &service,
                   .thread = thread,
                   .is_encrypted = is_encrypted,
                   .needs_sign_in = gateway->users != NULL},
        .thread = thread,
        .gateway = gateway,
        .client = gateway_loop_client(thread->loop),
        .shared = &shared
    };
    if (server_count++ == 0) {
        json_object_seed(0);
        shared.transactions = http_transactions_new(&gateway->counters);
        shared.sessions = http_sessions_new();
    }
    if (shared.transactions && shared.sessions && web_daemon_start(&server->daemon)) return server;
    log_error("cannot start the HTTP server");
    stop(server);
    return NULL;
}

static void *start(struct gateway_thread *thread) { return start_server(thread, false); }

static void *start_tls(struct gateway_thread *thread) { return start_server(thread, true); }

const struct gateway_protocol http_protocol = {
    .name = "http",
    .refusal = "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nRetry-After: 1\r\n"
               "Content-Type: application/json\r\nContent-Length: 99\r\n\r\n"
               "{\"error\": {\"code\": \"BUSY\", \"message\": "
               "\"the limit for connections (--max-connections) is reached\"}}\n",
    .start = start,
    .start_tls = start_tls,
    .stop = stop,
    .accept = web_daemon_accept,
};
