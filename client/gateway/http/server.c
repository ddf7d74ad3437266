/* One libmicrohttpd daemon for each thread. It has no listening socket and no thread of its own:
 * the loop watches its epoll descriptor, and hands it the accepted sockets. */
#include "client/gateway/http/server.h"

#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/log.h"
#include "client/gateway/core/lobby.h"
#include "client/gateway/core/tls.h"
#include "client/gateway/http/helper.h"
#include "client/gateway/http/http.h"
#include "client/gateway/http/routes.h"
#include "client/gateway/http/transactions.h"

enum {
    CONNECTION_BYTES = 32 << 10,   /* for the heads of a request and its reply */
    DISCARDED_BYTES_MAX = 8 << 20, /* a refused body up to this size is read before the reply */
};

struct daemon {
    struct gateway_task task;
    struct gateway_watcher watcher;
    struct http_server server;
    struct MHD_Daemon *mhd;
    uint64_t due_ms;
    size_t in_flight; /* requests whose head has arrived */
    bool is_encrypted;
    bool has_adopted; /* the socket that is being added */
};

/* A request, from its first line until its reply is sent. */
struct exchange {
    struct http_request request;
    enum { PHASE_NEW, PHASE_ROUTED, PHASE_BEGUN, PHASE_BODY, PHASE_REPLY } phase;
    bool is_late; /* it began after SIGTERM */
    char target[];
};

/* Only the main thread starts and stops servers. */
static struct http_shared shared;
static unsigned server_count;

/* Requests */

/* Only here is the target still encoded. */
static void *on_target(void *context, const char *target, struct MHD_Connection *connection)
{
    struct daemon *d = context;
    size_t size = target ? strlen(target) : 0;
    struct exchange *e = calloc(1, sizeof(*e) + size + 1);

    if (!e) return NULL;
    if (target) memcpy(e->target, target, size + 1);
    e->request.server = &d->server;
    e->request.connection = connection;
    e->request.began_us = gateway_loop_stamp_us(d->server.thread->loop);
    e->is_late = d->server.is_draining;
    return e;
}

static void on_completed(void *context, struct MHD_Connection *connection, void **exchange,
                         enum MHD_RequestTerminationCode why)
{
    struct daemon *d = context;
    struct exchange *e = *exchange;

    (void)connection;
    if (!e) return;
    if (why == MHD_REQUEST_TERMINATED_TIMEOUT_REACHED) {
        log_warn("closing an HTTP connection: the limit for a pause is %d s",
                 GATEWAY_STALL_MS / 1000);
        gateway_count(&d->server.gateway->counters.closed_for_limit, 1);
    }
    d->in_flight -= e->phase != PHASE_NEW;
    http_request_fini(&e->request);
    free(e);
    *exchange = NULL;
}

static enum MHD_Result send_reply(struct http_request *r)
{
    if (r->server->is_draining) http_reply_header(r, MHD_HTTP_HEADER_CONNECTION, "close");
    return r->response ? MHD_queue_response(r->connection, r->status, r->response) : MHD_NO;
}

static bool check_json_size(struct http_request *r, uint64_t size)
{
    return size <= GATEWAY_REQUEST_BYTES_MAX ||
           http_fail(r, MHD_HTTP_CONTENT_TOO_LARGE, "TOO_BIG",
                     "the limit for a JSON body is %d MiB", GATEWAY_REQUEST_BYTES_MAX >> 20);
}

static void begin(struct http_request *r)
{
    if (r->handler->takes_json && r->length != HTTP_LENGTH_UNKNOWN) check_json_size(r, r->length);
    if (r->status == 0 && r->handler->begin) r->handler->begin(r);
}

/* libmicrohttpd waits for edges, and misses a hangup that came together with the last bytes. The
 * request would keep its memory until the timeout. A shutdown makes a new edge. */
static void reveal_hangup(const struct http_request *r)
{
    int fd = http_request_socket(r);
    char byte = 0;

    if (r->received != r->length && recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 0)
        shutdown(fd, SHUT_RD);
}

static void leave_lobby(const struct http_request *r)
{
    struct gateway_guest *guest =
        MHD_get_connection_info(r->connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;

    if (guest && (!r->server->gateway->users || r->pass.login.name[0] != '\0'))
        gateway_lobby_leave(guest);
}

static enum MHD_Result take_head(struct daemon *d, struct exchange *e, const char *method)
{
    struct http_request *r = &e->request;

    if (e->phase == PHASE_NEW) {
        e->phase = PHASE_ROUTED;
        d->in_flight++;
        if (e->is_late)
            http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE, "STOPPING", "the gateway is stopping");
        else
            http_route(r, method, e->target);
    }
    if (e->phase == PHASE_ROUTED && !r->is_waiting) {
        e->phase = PHASE_BEGUN;
        leave_lobby(r);
        if (r->status == 0) begin(r);
    }
    if (r->is_waiting) return MHD_YES;
    e->phase = PHASE_BODY;
    /* A reply at this point closes the connection, and a client that is still sending may miss it.
     * So it is given only to a client that waits for it, or in place of reading a large body. */
    if (r->status != 0 &&
        (r->length > DISCARDED_BYTES_MAX || http_request_header(r, MHD_HTTP_HEADER_EXPECT)))
        return send_reply(r);
    reveal_hangup(r);
    return MHD_YES;
}

/* libmicrohttpd cannot reply within a body, so after an error the rest is discarded. */
static enum MHD_Result take_body(struct http_request *r, const char *data, size_t *size)
{
    struct sherd_bytes part = {data, *size};

    if (r->status == 0 && r->handler->receive) {
        if (!r->handler->receive(r, part) && r->is_waiting) return MHD_YES;
    } else if (r->status == 0 && r->handler->takes_json) {
        if (check_json_size(r, r->received + part.size)) http_request_collect(r, part);
    }
    if (r->status != 0) http_request_drop_body(r);
    r->received += part.size;
    *size = 0;
    reveal_hangup(r);
    return r->received <= 2 * (uint64_t)SHERD_LARGE_MAX ? MHD_YES : MHD_NO;
}

static void run(struct http_request *r)
{
    struct http_problem problem;

    if (r->handler->takes_json) {
        r->json =
            http_json_load(r->body.size != 0 ? http_view(&r->body) : http_text("{}"), &problem);
        gateway_buffer_fini(&r->body); /* it stays counted, for what the handler copies from it */
        if (!r->json) http_fail_problem(r, &problem);
    }
    if (r->status == 0) r->handler->run(r);
    json_decref(r->json);
    r->json = NULL;
}

/* It is called for the head, for each part of the body, and at the end. After a wait the call that
 * began the wait is repeated. */
/* NOLINTNEXTLINE(readability-function-size): libmicrohttpd dictates the parameters. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection, const char *url,
                                  const char *method, const char *version, const char *data,
                                  size_t *size, void **exchange)
{
    struct exchange *e = *exchange;

    (void)connection, (void)url, (void)version;
    if (!e) return MHD_NO;

    struct http_request *r = &e->request;
    if (r->is_waiting) return MHD_YES;
    if (e->phase < PHASE_BODY) return take_head(context, e, method);
    if (*size != 0) return take_body(r, data, size);
    if (e->phase == PHASE_BODY && r->status == 0) run(r);
    e->phase = PHASE_REPLY;
    return r->is_waiting ? MHD_YES : send_reply(r);
}

/* Connections */

static struct gateway_guest *enter_lobby(struct daemon *d, struct MHD_Connection *connection)
{
    struct gateway_guest *guest = calloc(1, sizeof(*guest));
    int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;

    if (guest) gateway_lobby_enter(d->server.thread->lobby, guest, fd);
    return guest;
}

static void on_connection(void *context, struct MHD_Connection *connection, void **guest,
                          enum MHD_ConnectionNotificationCode what)
{
    struct daemon *d = context;

    if (what == MHD_CONNECTION_NOTIFY_STARTED) {
        d->has_adopted = true;
        *guest = d->is_encrypted || d->server.gateway->users ? enter_lobby(d, connection) : NULL;
        return;
    }
    if (*guest) gateway_lobby_leave(*guest);
    free(*guest);
    gateway_count(&d->server.gateway->counters.connections, -1);
}

static void accept_socket(struct gateway_thread *thread, void *state, int fd)
{
    struct daemon *d = state;
    struct sockaddr_storage peer;
    socklen_t size = sizeof(peer);

    (void)thread;
    d->has_adopted = false;
    if (getpeername(fd, (struct sockaddr *)&peer, &size) == 0)
        MHD_add_connection(d->mhd, fd, (struct sockaddr *)&peer, size); /* closes it if it fails */
    else
        close(fd);
    if (!d->has_adopted) gateway_count(&d->server.gateway->counters.connections, -1);
    d->server.must_run = true;
}

/* The loop */

static void on_events(struct gateway_watcher *w, uint32_t events)
{
    struct daemon *d = (struct daemon *)((char *)w - offsetof(struct daemon, watcher));

    (void)events;
    d->server.must_run = true;
}

static int turn(struct gateway_task *task)
{
    struct daemon *d = (struct daemon *)task;
    uint64_t now_ms = gateway_now_ms();

    http_helpers_poll(&d->server);
    if (d->server.must_run || now_ms >= d->due_ms) {
        MHD_UNSIGNED_LONG_LONG timeout_ms = 0;

        d->server.must_run = false;
        MHD_run(d->mhd);
        d->due_ms = http_transactions_expire(shared.transactions, now_ms);
        if (MHD_get_timeout(d->mhd, &timeout_ms) == MHD_YES)
            d->due_ms = MIN(d->due_ms, now_ms + timeout_ms);
    }
    if (d->server.must_run) return 0;
    return d->due_ms == UINT64_MAX ? -1 : (int)(d->due_ms - now_ms);
}

static bool drain(struct gateway_task *task)
{
    struct daemon *d = (struct daemon *)task;

    if (!d->server.is_draining) MHD_run(d->mhd); /* a request may have arrived unread */
    d->server.is_draining = true;
    http_helpers_stop(&d->server);
    return d->in_flight == 0 && LIST_EMPTY(&d->server.helpers);
}

static void stop(void *state)
{
    struct daemon *d = state;

    gateway_loop_watch(d->server.thread->loop, &d->watcher, 0);
    if (d->mhd) MHD_stop_daemon(d->mhd);
    if (--server_count == 0) http_transactions_free(shared.transactions);
    free(d);
}

static bool start_daemon(struct daemon *d)
{
    unsigned flags = MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME;

    /* Without TLS, the list of options ends before the last two. */
    d->mhd = MHD_start_daemon(
        flags | (d->is_encrypted ? MHD_USE_TLS : 0), 0, NULL, NULL, on_request, d,
        MHD_OPTION_URI_LOG_CALLBACK, on_target, d, MHD_OPTION_NOTIFY_COMPLETED, on_completed, d,
        MHD_OPTION_NOTIFY_CONNECTION, on_connection, d, MHD_OPTION_CONNECTION_LIMIT,
        d->server.gateway->connections_max + 1, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        (size_t)CONNECTION_BYTES, MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)GATEWAY_STALL_MS / 1000,
        d->is_encrypted ? MHD_OPTION_HTTPS_CERT_CALLBACK : MHD_OPTION_END,
        gateway_tls_pick_certificate, MHD_OPTION_HTTPS_PRIORITIES, GATEWAY_TLS_PRIORITIES,
        MHD_OPTION_END);
    if (!d->mhd) return false;
    d->watcher.fd = MHD_get_daemon_info(d->mhd, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    d->watcher.on_events = on_events;
    return gateway_loop_watch(d->server.thread->loop, &d->watcher, EPOLLIN) == 0;
}

static void *start_server(struct gateway_thread *thread, bool is_encrypted)
{
    struct daemon *d = calloc(1, sizeof(*d));

    if (!d) return NULL;
    d->is_encrypted = is_encrypted;
    d->server = (struct http_server){.thread = thread,
                                     .gateway = gateway_loop_gateway(thread->loop),
                                     .client = gateway_loop_client(thread->loop),
                                     .shared = &shared};
    if (server_count++ == 0) {
        json_object_seed(0);
        shared.transactions = http_transactions_new(&d->server.gateway->counters);
    }
    if (!shared.transactions || !start_daemon(d)) {
        log_error("cannot start the HTTP server");
        stop(d);
        return NULL;
    }
    d->task = (struct gateway_task){.turn = turn, .drain = drain};
    gateway_loop_add_task(thread->loop, &d->task);
    return d;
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
    .accept = accept_socket,
};
