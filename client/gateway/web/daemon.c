#include "client/gateway/web/daemon.h"

#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/log.h"
#include "client/gateway/core/lobby.h"
#include "client/gateway/core/socket.h"
#include "client/gateway/core/tls.h"

enum {
    DISCARDED_BYTES_MAX = 8 << 20, /* a refused body up to this size is read before the reply */
    POLL_MS = 5,
    TICK_MS = 500,
};

static constexpr unsigned STALL_S = GATEWAY_STALL_MS / 1000;

struct web_connection {
    int fd;
    int queued; /* bytes in the kernel, at the last tick */
    struct gateway_guest guest;
    struct gateway_login login;  /* of the last request that has signed in */
    struct web_request *request; /* once its head has arrived */
    LIST_ENTRY(web_connection) link;
};

/* NULL if there was no memory. Such a connection gets no request. */
static struct web_connection *state_of(struct MHD_Connection *connection)
{
    return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

/* Requests */

/* Only here is the target still encoded. */
static void *on_target(void *context, const char *target, struct MHD_Connection *connection)
{
    struct web_daemon *d = context;
    const char *given = target ? target : "", *path = http_skip_origin(given);
    const char *root = path != given && *path != '/' ? "/" : "";
    size_t size = d->service->request_size + strlen(root) + strlen(path) + 1;
    struct web_request *r = state_of(connection) ? calloc(1, size) : nullptr;

    if (!r) return NULL;

    char *copy = (char *)r + d->service->request_size;
    memcpy(stpcpy(copy, root), path, strlen(path) + 1);
    r->target = copy;
    r->daemon = d;
    r->connection = connection;
    r->sender.fd = state_of(connection)->fd;
    r->began_us = gateway_loop_stamp_us(d->thread->loop);
    r->is_late = d->is_draining;
    return r;
}

static void on_completed(void *context, struct MHD_Connection *connection, void **request,
                         enum MHD_RequestTerminationCode why)
{
    struct web_daemon *d = context;
    struct web_request *r = *request;

    if (!r) return;
    state_of(connection)->request = nullptr;
    gateway_loop_watch(d->thread->loop, &r->hangup.watcher, 0);
    if (why == MHD_REQUEST_TERMINATED_TIMEOUT_REACHED) {
        log_warn("closing an HTTP connection: the limit for a pause is %d s",
                 GATEWAY_STALL_MS / 1000);
        gateway_count(&d->gateway->counters.closed_for_limit, 1);
    }
    if (r->phase != WEB_NEW) {
        d->in_flight--;
        d->service->fini(r);
    }
    if (r->response) MHD_destroy_response(r->response);
    web_request_count_bytes(r, -(int64_t)r->held_bytes);
    gateway_sender_fini(&r->sender);
    free(r);
    *request = NULL;
}

/* libmicrohttpd 1.0 sends no 100 Continue for an empty body. botocore then misreads the next reply
 * on the same connection, and waits until its timeout. */
static bool may_lack_continue(const struct web_request *r)
{
    return r->length == 0 && web_request_header(r, MHD_HTTP_HEADER_EXPECT);
}

static enum MHD_Result send_reply(struct web_request *r)
{
    if (!r->response) return MHD_NO;
    if (r->daemon->is_draining || may_lack_continue(r))
        MHD_add_response_header(r->response, MHD_HTTP_HEADER_CONNECTION, "close");
    return MHD_queue_response(r->connection, r->status, r->response);
}

/* libmicrohttpd waits for edges, and misses a hangup that came together with the last bytes. The
 * request would keep its memory until the timeout. A shutdown makes a new edge. */
static void reveal_hangup(const struct web_request *r)
{
    int fd = web_request_socket(r);
    char byte = 0;

    if (r->received != r->length && recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 0)
        shutdown(fd, SHUT_RD);
}

static void leave_lobby(const struct web_request *r)
{
    struct web_connection *c = state_of(r->connection);
    const struct gateway_login *login = r->daemon->service->login_of(r);

    if (r->daemon->needs_sign_in && login->name[0] == '\0') return;
    c->login = *login;
    gateway_lobby_leave(&c->guest);
}

static enum MHD_Result take_head(struct web_request *r, const char *method)
{
    const struct web_service *service = r->daemon->service;

    if (r->phase == WEB_NEW) {
        r->phase = WEB_ROUTED;
        r->method = method;
        r->daemon->in_flight++;
        state_of(r->connection)->request = r;
        service->route(r);
    }
    if (r->phase == WEB_ROUTED && !r->is_waiting) {
        r->phase = WEB_BEGUN;
        leave_lobby(r);
        if (r->status == 0) service->begin(r);
    }
    if (r->is_waiting) return MHD_YES;
    r->phase = WEB_BODY;
    /* A reply at this point closes the connection, and a client that is still sending may miss it.
     * So it is given only to a client that waits for it, or in place of reading a large body. */
    if (r->status != 0 &&
        (r->length > DISCARDED_BYTES_MAX || web_request_header(r, MHD_HTTP_HEADER_EXPECT)))
        return send_reply(r);
    reveal_hangup(r);
    return MHD_YES;
}

/* libmicrohttpd cannot reply within a body, so after an error the rest is discarded. */
static enum MHD_Result take_body(struct web_request *r, const char *data, size_t *size)
{
    const struct web_service *service = r->daemon->service;
    size_t taken = r->status == 0 ? service->receive(r, (struct sherd_bytes){data, *size}) : 0;

    if (r->status != 0) taken = *size;
    r->received += taken;
    *size -= taken;
    if (*size == 0) reveal_hangup(r);
    return r->is_waiting || r->received <= service->body_max ? MHD_YES : MHD_NO;
}

/* It is called for the head, for each part of the body, and at the end. After a wait the call that
 * began the wait is repeated. */
/* NOLINTNEXTLINE(readability-function-size): libmicrohttpd dictates the parameters. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection, const char *url,
                                  const char *method, const char *version, const char *data,
                                  size_t *size, void **request)
{
    struct web_request *r = *request;

    (void)context, (void)connection, (void)url, (void)version;
    if (!r) return MHD_NO;
    if (r->is_waiting) return MHD_YES;
    if (r->phase < WEB_BODY) return take_head(r, method);
    if (*size != 0) return take_body(r, data, size);

    bool is_due = r->phase == WEB_BODY && r->status == 0;
    r->phase = WEB_REPLY;
    if (is_due) r->daemon->service->run(r);
    return r->is_waiting ? MHD_YES : send_reply(r);
}

/* Connections */

static struct web_connection *start_connection(struct web_daemon *d, struct MHD_Connection *mhd)
{
    struct web_connection *c = calloc(1, sizeof(*c));

    if (!c) return nullptr;
    c->fd = MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    LIST_INSERT_HEAD(&d->connections, c, link);
    if (d->is_encrypted || d->needs_sign_in)
        gateway_lobby_enter(d->thread->lobby, &c->guest, c->fd);
    return c;
}

static void on_connection(void *context, struct MHD_Connection *connection, void **state,
                          enum MHD_ConnectionNotificationCode what)
{
    struct web_daemon *d = context;
    struct web_connection *c = *state;

    if (what == MHD_CONNECTION_NOTIFY_STARTED) {
        d->unstarted--;
        *state = start_connection(d, connection);
        return;
    }
    gateway_count(&d->gateway->counters.connections, -1);
    if (!c) return;
    gateway_lobby_leave(&c->guest);
    LIST_REMOVE(c, link);
    free(c);
}

void web_daemon_accept(struct gateway_thread *thread, void *state, int fd)
{
    struct web_daemon *d = state;
    struct sockaddr_storage peer;
    socklen_t size = sizeof(peer);

    (void)thread;
    d->unstarted++;
    if (getpeername(fd, (struct sockaddr *)&peer, &size) == 0)
        MHD_add_connection(d->mhd, fd, (struct sockaddr *)&peer, size); /* closes it if it fails */
    else
        close(fd);
    d->must_run = true;
}

/* libmicrohttpd 0.9 starts a connection as it is added, and 1.0 does so in the next run. A socket
 * that is not started by then has been closed. */
static void run_library(struct web_daemon *d)
{
    MHD_run(d->mhd);
    gateway_count(&d->gateway->counters.connections, -(int64_t)d->unstarted);
    d->unstarted = 0;
}

/* libmicrohttpd counts a pause from its last send. A timeout that is set anew starts over. */
static void restart_timeout(struct MHD_Connection *connection)
{
    MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, 0U);
    MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, STALL_S);
}

static void tick(struct web_daemon *d, struct web_connection *c)
{
    struct web_request *r = c->request;

    if (gateway_users_has_lapsed(d->gateway, &c->login)) {
        c->login = (struct gateway_login){};
        gateway_lobby_leave(&c->guest);
        gateway_lobby_enter(d->thread->lobby, &c->guest, c->fd);
    }
    if (!r) return;

    bool is_taking_reply =
        r->status != 0 && !r->is_waiting && gateway_socket_has_moved(c->fd, &c->queued);
    if (is_taking_reply) restart_timeout(r->connection);
    d->service->tick(r, is_taking_reply);
}

static void tick_all(struct web_daemon *d, uint64_t now_ms)
{
    struct web_connection *c;

    d->tick_ms = now_ms + TICK_MS;
    LIST_FOREACH(c, &d->connections, link)
    tick(d, c);
}

/* The loop */

static void on_events(struct gateway_watcher *w, uint32_t events)
{
    struct web_daemon *d = (struct web_daemon *)((char *)w - offsetof(struct web_daemon, watcher));

    (void)events;
    d->must_run = true;
}

static struct web_daemon *daemon_of(struct gateway_task *task)
{
    return (struct web_daemon *)((char *)task - offsetof(struct web_daemon, task));
}

static void poll_requests(struct web_daemon *d, uint64_t now_ms)
{
    struct web_request *r, *next;

    LIST_FOREACH_SAFE(r, &d->polling, poll.link, next)
    {
        if (!r->poll.is_ready(r) && now_ms < r->poll.due_ms) continue;
        LIST_REMOVE(r, poll.link);
        web_request_resume(r);
        r->poll.again(r);
    }
}

static int turn(struct gateway_task *task)
{
    struct web_daemon *d = daemon_of(task);
    uint64_t now_ms = gateway_now_ms();

    if (d->service->poll) d->service->poll(d);
    poll_requests(d, now_ms);
    if (now_ms >= d->tick_ms) tick_all(d, now_ms);
    if (d->must_run || now_ms >= d->due_ms) {
        MHD_UNSIGNED_LONG_LONG timeout_ms = 0;

        d->must_run = false;
        run_library(d);
        d->due_ms = d->service->expire ? d->service->expire(d, now_ms) : UINT64_MAX;
        if (MHD_get_timeout(d->mhd, &timeout_ms) == MHD_YES)
            d->due_ms = MIN(d->due_ms, now_ms + timeout_ms);
    }
    if (d->must_run) return 0;
    if (!LIST_EMPTY(&d->polling)) return (int)MIN(d->due_ms - now_ms, POLL_MS);
    if (!LIST_EMPTY(&d->connections)) return (int)(MIN(d->due_ms, d->tick_ms) - now_ms);
    return d->due_ms == UINT64_MAX ? -1 : (int)(d->due_ms - now_ms);
}

static bool drain(struct gateway_task *task)
{
    struct web_daemon *d = daemon_of(task);

    if (!d->is_draining) run_library(d); /* a request may have arrived unread */
    d->is_draining = true;
    return (!d->service->drain || d->service->drain(d)) && d->in_flight == 0;
}

bool web_daemon_start(struct web_daemon *d)
{
    unsigned flags = MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME;

    d->gateway = gateway_loop_gateway(d->thread->loop);
    /* Without TLS, the list of options ends before the last two. */
    d->mhd = MHD_start_daemon(
        flags | (d->is_encrypted ? MHD_USE_TLS : 0), 0, NULL, NULL, on_request, d,
        MHD_OPTION_URI_LOG_CALLBACK, on_target, d, MHD_OPTION_NOTIFY_COMPLETED, on_completed, d,
        MHD_OPTION_NOTIFY_CONNECTION, on_connection, d, MHD_OPTION_CONNECTION_LIMIT,
        d->gateway->connections_max + 1, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        d->service->connection_bytes, MHD_OPTION_CONNECTION_TIMEOUT, STALL_S,
        d->is_encrypted ? MHD_OPTION_HTTPS_CERT_CALLBACK : MHD_OPTION_END,
        gateway_tls_pick_certificate, MHD_OPTION_HTTPS_PRIORITIES, GATEWAY_TLS_PRIORITIES,
        MHD_OPTION_END);
    if (!d->mhd) return false;
    d->watcher.fd = MHD_get_daemon_info(d->mhd, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    d->watcher.on_events = on_events;
    if (gateway_loop_watch(d->thread->loop, &d->watcher, EPOLLIN) < 0) return false;
    d->task = (struct gateway_task){.turn = turn, .drain = drain};
    gateway_loop_add_task(d->thread->loop, &d->task);
    return true;
}

void web_daemon_stop(struct web_daemon *d)
{
    gateway_loop_watch(d->thread->loop, &d->watcher, 0);
    if (d->mhd) MHD_stop_daemon(d->mhd);
}
