#include "client/gateway/web/daemon.h"

#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/log.h"
#include "client/gateway/core/lobby.h"
#include "client/gateway/core/tls.h"

enum {
    DISCARDED_BYTES_MAX = 8 << 20, /* a refused body up to this size is read before the reply */
    POLL_MS = 5,
};

/* Requests */

/* Only here is the target still encoded. */
static void *on_target(void *context, const char *target, struct MHD_Connection *connection)
{
    struct web_daemon *d = context;
    size_t size = target ? strlen(target) : 0;
    struct web_request *r = calloc(1, d->service->request_size + size + 1);

    if (!r) return NULL;

    char *copy = (char *)r + d->service->request_size;
    if (target) memcpy(copy, target, size + 1);
    r->target = copy;
    r->daemon = d;
    r->connection = connection;
    r->began_us = gateway_loop_stamp_us(d->thread->loop);
    r->is_late = d->is_draining;
    return r;
}

static void on_completed(void *context, struct MHD_Connection *connection, void **request,
                         enum MHD_RequestTerminationCode why)
{
    struct web_daemon *d = context;
    struct web_request *r = *request;

    (void)connection;
    if (!r) return;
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
    free(r);
    *request = NULL;
}

static enum MHD_Result send_reply(struct web_request *r)
{
    if (!r->response) return MHD_NO;
    if (r->daemon->is_draining)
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
    struct gateway_guest *guest =
        MHD_get_connection_info(r->connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;

    if (guest && (!r->daemon->needs_sign_in || r->daemon->service->has_signed_in(r)))
        gateway_lobby_leave(guest);
}

static enum MHD_Result take_head(struct web_request *r, const char *method)
{
    const struct web_service *service = r->daemon->service;

    if (r->phase == WEB_NEW) {
        r->phase = WEB_ROUTED;
        r->method = method;
        r->daemon->in_flight++;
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

static struct gateway_guest *enter_lobby(struct web_daemon *d, struct MHD_Connection *connection)
{
    struct gateway_guest *guest = calloc(1, sizeof(*guest));
    int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;

    if (guest) gateway_lobby_enter(d->thread->lobby, guest, fd);
    return guest;
}

static void on_connection(void *context, struct MHD_Connection *connection, void **guest,
                          enum MHD_ConnectionNotificationCode what)
{
    struct web_daemon *d = context;

    if (what == MHD_CONNECTION_NOTIFY_STARTED) {
        d->has_adopted = true;
        *guest = d->is_encrypted || d->needs_sign_in ? enter_lobby(d, connection) : NULL;
        return;
    }
    if (*guest) gateway_lobby_leave(*guest);
    free(*guest);
    gateway_count(&d->gateway->counters.connections, -1);
}

void web_daemon_accept(struct gateway_thread *thread, void *state, int fd)
{
    struct web_daemon *d = state;
    struct sockaddr_storage peer;
    socklen_t size = sizeof(peer);

    (void)thread;
    d->has_adopted = false;
    if (getpeername(fd, (struct sockaddr *)&peer, &size) == 0)
        MHD_add_connection(d->mhd, fd, (struct sockaddr *)&peer, size); /* closes it if it fails */
    else
        close(fd);
    if (!d->has_adopted) gateway_count(&d->gateway->counters.connections, -1);
    d->must_run = true;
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
    if (d->must_run || now_ms >= d->due_ms) {
        MHD_UNSIGNED_LONG_LONG timeout_ms = 0;

        d->must_run = false;
        MHD_run(d->mhd);
        d->due_ms = d->service->expire ? d->service->expire(d, now_ms) : UINT64_MAX;
        if (MHD_get_timeout(d->mhd, &timeout_ms) == MHD_YES)
            d->due_ms = MIN(d->due_ms, now_ms + timeout_ms);
    }
    if (d->must_run) return 0;
    if (!LIST_EMPTY(&d->polling)) return (int)MIN(d->due_ms - now_ms, POLL_MS);
    return d->due_ms == UINT64_MAX ? -1 : (int)(d->due_ms - now_ms);
}

static bool drain(struct gateway_task *task)
{
    struct web_daemon *d = daemon_of(task);

    if (!d->is_draining) MHD_run(d->mhd); /* a request may have arrived unread */
    d->is_draining = true;
    return (!d->service->drain || d->service->drain(d)) && d->in_flight == 0;
}

bool web_daemon_start(struct web_daemon *d)
{
    unsigned flags = MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME;

    d->gateway = gateway_loop_gateway(d->thread->loop);
    /* Without TLS, the list of options ends before the last two. */
    d->mhd =
        MHD_start_daemon(flags | (d->is_encrypted ? MHD_USE_TLS : 0), 0, NULL, NULL, on_request, d,
                         MHD_OPTION_URI_LOG_CALLBACK, on_target, d, MHD_OPTION_NOTIFY_COMPLETED,
                         on_completed, d, MHD_OPTION_NOTIFY_CONNECTION, on_connection, d,
                         MHD_OPTION_CONNECTION_LIMIT, d->gateway->connections_max + 1,
                         MHD_OPTION_CONNECTION_MEMORY_LIMIT, d->service->connection_bytes,
                         MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)GATEWAY_STALL_MS / 1000,
                         d->is_encrypted ? MHD_OPTION_HTTPS_CERT_CALLBACK : MHD_OPTION_END,
                         gateway_tls_pick_certificate, MHD_OPTION_HTTPS_PRIORITIES,
                         GATEWAY_TLS_PRIORITIES, MHD_OPTION_END);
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
