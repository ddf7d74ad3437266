#include "client/gateway/core/connection.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client/base/log.h"
#include "client/gateway/core/lobby.h"
#include "client/gateway/core/socket.h"
#include "client/gateway/core/tls.h"

enum {
    READ_BYTES = 64 << 10,
    RUNNING_BYTES_MAX = 16 << 20, /* of requests, or of expected replies, that run at once */
    STALL_CHECK_MS = 1000,
    LINGER_MS = 1000,
    DESERTED_MS = 2000,
};

struct gateway_connection {
    struct gateway_watcher watcher; /* fd is -1 once the socket is closed */
    struct gateway_thread *thread;
    const struct gateway_stream *stream;
    void *state;
    struct gateway_tls_session *tls; /* NULL: it is not encrypted */
    struct gateway_guest guest;
    struct gateway_sender sender;
    struct gateway_buffer input, output;
    size_t fed, sent; /* of `input` and `output` */
    STAILQ_HEAD(, gateway_reply) replies;
    unsigned reply_count;
    size_t reply_bytes;   /* of their requests, and of those that have ended */
    size_t typical_reply; /* a decaying maximum */
    int64_t held, counted;
    uint64_t progress_ms;
    int queued; /* bytes in the kernel, when the socket was last found blocked */
    bool is_paused, is_blocked, is_incomplete, has_eof, is_ending, is_lingering, is_dirty;
    bool is_left_noted;
    LIST_ENTRY(gateway_connection) link;
    TAILQ_ENTRY(gateway_connection) dirty_link;
    alignas(max_align_t) char session[];
};

struct gateway_connections {
    struct gateway_task task;
    struct gateway_loop *loop;
    LIST_HEAD(, gateway_connection) all;
    TAILQ_HEAD(, gateway_connection) dirty;
    uint64_t check_ms;
    bool is_draining;
    char scratch[READ_BYTES];
};

struct placed_reply {
    struct gateway_reply reply;
    alignas(max_align_t) char request[];
};

void *gateway_connection_session(struct gateway_connection *c) { return c->session; }

void *gateway_connection_state(const struct gateway_connection *c) { return c->state; }

struct gateway_thread *gateway_connection_thread(const struct gateway_connection *c)
{
    return c->thread;
}

struct gateway_sender *gateway_connection_sender(struct gateway_connection *c)
{
    return &c->sender;
}

bool gateway_connection_is_idle(const struct gateway_connection *c) { return c->reply_count == 0; }

bool gateway_connection_is_deserted(const struct gateway_connection *c)
{
    return c->watcher.fd < 0 || (c->has_eof && gateway_now_ms() - c->progress_ms >= DESERTED_MS);
}

void gateway_connection_pause(struct gateway_connection *c) { c->is_paused = true; }

void gateway_connection_admit(struct gateway_connection *c) { gateway_lobby_leave(&c->guest); }

static struct gateway_counters *counters_of(const struct gateway_connection *c)
{
    return &gateway_loop_gateway(c->thread->loop)->counters;
}

/* Sockets are written once for each turn of the loop, however many replies end in it. */
static void mark_dirty(struct gateway_connection *c)
{
    if (!c->is_dirty) TAILQ_INSERT_TAIL(&c->thread->connections->dirty, c, dirty_link);
    c->is_dirty = true;
}

void gateway_connection_end(struct gateway_connection *c)
{
    c->is_ending = true;
    mark_dirty(c);
}

static bool is_memory_short(const struct gateway_connection *c, int64_t more)
{
    return (int64_t)atomic_load(&counters_of(c)->buffered_bytes) + more >
           GATEWAY_BUFFERED_BYTES_MAX;
}

bool gateway_connection_hold(struct gateway_connection *c, int64_t bytes)
{
    if (bytes > 0 && is_memory_short(c, c->held + bytes)) return false;
    c->held += bytes;
    mark_dirty(c);
    return true;
}

static size_t unsent(const struct gateway_connection *c) { return c->output.size - c->sent; }

static void note_leaving(struct gateway_connection *c)
{
    if (c->is_left_noted) return; /* the sender may have found out by itself */
    c->is_left_noted = true;
    gateway_sender_leave(&c->sender);
    if (c->reply_count != 0) gateway_jobs_review(c->thread->jobs);
}

/* The requests that run go on, but their replies are dropped. */
static void close_socket(struct gateway_connection *c)
{
    if (c->watcher.fd < 0) return;
    note_leaving(c);
    gateway_loop_watch(c->thread->loop, &c->watcher, 0);
    gateway_lobby_leave(&c->guest);
    gateway_tls_session_free(c->tls);
    c->tls = NULL;
    close(c->watcher.fd);
    c->watcher.fd = -1;
    gateway_count(&counters_of(c)->connections, -1);
    gateway_connection_end(c);
}

static void note_limit(struct gateway_connection *c, const char *why)
{
    gateway_count(&counters_of(c)->closed_for_limit, 1);
    log_warn("a connection is closed: %s", why);
}

/* Replies */

struct gateway_reply *gateway_reply_new(struct gateway_connection *c, size_t request_size)
{
    struct placed_reply *placed = calloc(1, sizeof(*placed) + request_size);

    if (!placed) {
        note_limit(c, "there is no memory for its request");
        gateway_connection_end(c);
        return NULL;
    }
    placed->reply.connection = c;
    placed->reply.request_bytes = request_size;
    placed->reply.began_us = gateway_loop_stamp_us(c->thread->loop);
    STAILQ_INSERT_TAIL(&c->replies, &placed->reply, link);
    c->reply_count++;
    c->reply_bytes += request_size;
    return &placed->reply;
}

void *gateway_reply_request(struct gateway_reply *reply)
{
    return ((struct placed_reply *)reply)->request;
}

void gateway_reply_count(const struct gateway_reply *reply, const char *protocol,
                         enum sherd_outcome outcome)
{
    struct gateway_loop *loop = reply->connection->thread->loop;
    struct gateway_labels labels = {protocol, reply->kind, gateway_loop_gateway(loop)->ns};

    gateway_loop_count(loop, labels, outcome, reply->began_us);
}

static void queue_output(struct gateway_connection *c, struct gateway_buffer *bytes)
{
    if (unsent(c) == 0) c->progress_ms = gateway_now_ms();
    if (!c->output.data) {
        c->output = *bytes;
    } else {
        gateway_buffer_add(&c->output, bytes->data, bytes->size);
        c->output.has_failed |= bytes->has_failed;
        gateway_buffer_fini(bytes);
    }
    if (c->output.has_failed && c->watcher.fd >= 0) {
        note_limit(c, "there is no memory for its reply");
        close_socket(c);
    }
}

void gateway_reply_end(struct gateway_reply *reply)
{
    struct gateway_connection *c = reply->connection;

    reply->is_ended = true;
    c->reply_bytes += reply->bytes.size;
    c->typical_reply = MAX(reply->bytes.size, c->typical_reply - c->typical_reply / 8);
    while ((reply = STAILQ_FIRST(&c->replies)) != NULL && reply->is_ended) {
        STAILQ_REMOVE_HEAD(&c->replies, link);
        c->reply_count--;
        c->reply_bytes -= reply->request_bytes + reply->bytes.size;
        queue_output(c, &reply->bytes);
        free(reply);
    }
    mark_dirty(c);
}

static void refuse(struct gateway_connection *c, const char *why)
{
    struct gateway_reply *reply = gateway_reply_new(c, 0);

    note_limit(c, why);
    gateway_connection_end(c);
    if (!reply) return;
    c->stream->refuse(c, &reply->bytes, why);
    gateway_reply_end(reply);
}

/* Requests */

static bool may_feed(struct gateway_connection *c)
{
    if (c->reply_count == 0) c->is_paused = false;
    return !c->is_paused && !c->is_ending && c->reply_count < GATEWAY_PIPELINE_MAX &&
           c->reply_bytes + c->reply_count * c->typical_reply < RUNNING_BYTES_MAX &&
           unsent(c) < GATEWAY_QUEUED_BYTES_PAUSE;
}

/* Returns how many bytes were taken. */
static size_t feed(struct gateway_connection *c, const char *bytes, size_t size)
{
    size_t at = 0;

    while (at < size && !c->is_incomplete && may_feed(c)) {
        size_t taken = c->stream->feed(c, (struct sherd_bytes){bytes + at, size - at});

        c->is_incomplete = taken == 0 && !c->is_paused;
        at += taken;
    }
    return at;
}

static void feed_buffered(struct gateway_connection *c)
{
    if (!c->input.data) return;
    c->fed += feed(c, c->input.data + c->fed, c->input.size - c->fed);
    if (c->fed == c->input.size || c->is_ending) {
        gateway_buffer_fini(&c->input);
        c->fed = 0;
    } else if (c->is_incomplete && c->fed != 0) {
        c->input.size -= c->fed;
        memmove(c->input.data, c->input.data + c->fed, c->input.size);
        c->fed = 0;
    }
}

static void receive(struct gateway_connection *c)
{
    char *scratch = c->thread->connections->scratch;
    ssize_t size = c->tls && !c->is_lingering ? gateway_tls_receive(c->tls, scratch, READ_BYTES)
                                              : recv(c->watcher.fd, scratch, READ_BYTES, 0);
    size_t taken = 0;

    if (size < 0 && errno != EAGAIN && errno != EINTR) close_socket(c);
    if (size == 0) c->has_eof = true;
    if (size <= 0 || c->is_ending) return;
    if (!gateway_loop_gateway(c->thread->loop)->users) gateway_connection_admit(c);
    if (unsent(c) == 0) c->progress_ms = gateway_now_ms();
    c->is_incomplete = false;
    if (!c->input.data) taken = feed(c, scratch, (size_t)size);
    gateway_buffer_add(&c->input, scratch + taken, (size_t)size - taken);
    if (c->input.size > GATEWAY_REQUEST_BYTES_MAX + READ_BYTES)
        refuse(c, "request too large: the limit is 64 MiB");
    else if (c->input.has_failed || (c->input.size > READ_BYTES && is_memory_short(c, 0)))
        refuse(c, "out of memory: all clients together may have 1 GiB of requests and replies");
}

static void transmit(struct gateway_connection *c)
{
    if (c->watcher.fd >= 0 && unsent(c) != 0 && !c->is_blocked) {
        const char *bytes = c->output.data + c->sent;
        ssize_t size = c->tls ? gateway_tls_send(c->tls, bytes, unsent(c))
                              : send(c->watcher.fd, bytes, unsent(c), MSG_NOSIGNAL);

        if (size < 0 && errno != EAGAIN && errno != EINTR) close_socket(c);
        if (size > 0) {
            c->sent += (size_t)size;
            c->progress_ms = gateway_now_ms();
        }
        c->is_blocked = unsent(c) != 0;
    }
    if (unsent(c) == 0 || c->watcher.fd < 0) {
        gateway_buffer_fini(&c->output);
        c->sent = 0;
    } else if (c->sent > unsent(c)) {
        memmove(c->output.data, c->output.data + c->sent, unsent(c));
        c->output.size -= c->sent;
        c->sent = 0;
    }
}

static void on_events(struct gateway_watcher *w, uint32_t events)
{
    struct gateway_connection *c = (struct gateway_connection *)w;

    if (events & EPOLLRDHUP) note_leaving(c);
    if (events & EPOLLOUT) c->is_blocked = false;
    if ((events & EPOLLIN) || gateway_tls_is_blocked(c->tls))
        receive(c);
    else if (events & (EPOLLERR | EPOLLHUP))
        close_socket(c);
    mark_dirty(c);
}

/* Life cycle */

void gateway_connection_open(struct gateway_thread *thread, const struct gateway_stream *stream,
                             void *state, int fd)
{
    struct gateway_connection *c = calloc(1, sizeof(*c) + stream->session_size);
    struct gateway *gateway = gateway_loop_gateway(thread->loop);

    if (!c || (gateway_tls_covers(gateway->tls, fd) &&
               (c->tls = gateway_tls_session_new(gateway->tls, fd)) == NULL)) {
        free(c);
        close(fd);
        gateway_count(&gateway->counters.connections, -1);
        return;
    }
    if (gateway->users || c->tls) gateway_lobby_enter(thread->lobby, &c->guest, fd);
    c->watcher = (struct gateway_watcher){.fd = fd, .on_events = on_events};
    c->sender.fd = fd;
    c->thread = thread;
    c->stream = stream;
    c->state = state;
    c->typical_reply = RUNNING_BYTES_MAX / (GATEWAY_PIPELINE_MAX / 4); /* until some are known */
    STAILQ_INIT(&c->replies);
    LIST_INSERT_HEAD(&thread->connections->all, c, link);
    mark_dirty(c);
}

static void count_memory(struct gateway_connection *c, int64_t bytes)
{
    if (bytes != c->counted) gateway_count(&counters_of(c)->buffered_bytes, bytes - c->counted);
    c->counted = bytes;
}

static void free_connection(struct gateway_connection *c)
{
    if (c->stream->close) c->stream->close(c);
    if (c->is_dirty) TAILQ_REMOVE(&c->thread->connections->dirty, c, dirty_link);
    count_memory(c, 0);
    LIST_REMOVE(c, link);
    gateway_sender_fini(&c->sender);
    gateway_buffer_fini(&c->input);
    gateway_buffer_fini(&c->output);
    free(c);
}

/* To close a socket with unread input would reset it, and could destroy the last replies. So the
 * gateway ends its own side, and drops what still comes for a moment. */
static void finish(struct gateway_connection *c)
{
    if (c->tls && !c->is_lingering) gateway_tls_end(c->tls);
    if (c->has_eof) {
        close_socket(c);
    } else if (!c->is_lingering) {
        shutdown(c->watcher.fd, SHUT_WR);
        c->is_lingering = true;
        c->progress_ms = gateway_now_ms();
    }
}

static void enforce_output_limits(struct gateway_connection *c)
{
    if (unsent(c) + c->reply_bytes > GATEWAY_QUEUED_BYTES_MAX)
        note_limit(c, "more than 320 MiB of replies are queued for it");
    else if (c->is_blocked && unsent(c) > READ_BYTES && is_memory_short(c, 0))
        note_limit(c, "it does not take its replies, and all clients together hold 1 GiB");
    else
        return;
    close_socket(c);
}

/* Does all that can be done for it now. May free it. */
static void serve(struct gateway_connection *c)
{
    if (c->output.size >= GATEWAY_QUEUED_BYTES_PAUSE) transmit(c);
    feed_buffered(c);
    bool has_requests = c->input.data && !c->is_incomplete;
    bool is_last = c->has_eof || c->thread->connections->is_draining;

    if (is_last && !has_requests && (c->has_eof || !c->input.data)) c->is_ending = true;
    transmit(c);
    if (c->watcher.fd >= 0) enforce_output_limits(c);
    if (c->watcher.fd >= 0 && c->is_ending && c->reply_count == 0 && unsent(c) == 0) finish(c);
    if (c->watcher.fd < 0 && c->reply_count == 0) {
        free_connection(c);
        return;
    }
    count_memory(c, c->held + (int64_t)(c->input.capacity + c->output.capacity + c->reply_bytes));
    if (c->watcher.fd < 0) return;
    if (has_requests && may_feed(c)) mark_dirty(c);

    bool reads = !c->has_eof && (c->is_ending || !has_requests);
    bool writes = c->is_blocked || gateway_tls_is_blocked(c->tls);
    /* EPOLLERR keeps it registered while it waits for nothing else. */
    uint32_t events = EPOLLERR | (reads ? EPOLLIN : 0U) | (writes ? EPOLLOUT : 0U) |
                      (c->sender.has_left ? 0U : EPOLLRDHUP);
    if (gateway_loop_watch(c->thread->loop, &c->watcher, events) < 0) close_socket(c);
}

static void close_unwanted(struct gateway_connections *all, uint64_t now_ms)
{
    struct gateway_connection *c;

    LIST_FOREACH(c, &all->all, link)
    {
        if (c->watcher.fd < 0) continue;
        if (c->is_blocked && gateway_socket_has_moved(c->watcher.fd, &c->queued))
            c->progress_ms = now_ms;

        uint64_t silent_ms = now_ms - c->progress_ms;
        if (gateway_users_has_lapsed(gateway_loop_gateway(all->loop), c->stream->login_of(c)))
            close_socket(c);
        if (c->is_lingering && silent_ms >= (all->is_draining ? 0 : LINGER_MS)) close_socket(c);
        if (c->watcher.fd < 0 || silent_ms < GATEWAY_STALL_MS) continue;
        if (c->is_blocked) {
            note_limit(c, "it has not taken its replies for 60 s");
            close_socket(c);
        } else if (c->input.data && c->is_incomplete && !c->is_ending) {
            refuse(c, "timeout: a request was left incomplete for 60 s");
        }
    }
}

static struct gateway_connection *take_dirty(struct gateway_connections *all)
{
    struct gateway_connection *c = TAILQ_FIRST(&all->dirty);

    if (!c) return NULL;
    TAILQ_REMOVE(&all->dirty, c, dirty_link);
    c->is_dirty = false;
    return c;
}

static int turn(struct gateway_task *task)
{
    struct gateway_connections *all = (struct gateway_connections *)task;
    uint64_t now_ms = gateway_now_ms();
    struct gateway_connection *c;

    if (now_ms >= all->check_ms) {
        close_unwanted(all, now_ms);
        all->check_ms = now_ms + STALL_CHECK_MS;
    }
    while ((c = take_dirty(all)) != NULL)
        serve(c);
    return STALL_CHECK_MS;
}

static bool drain(struct gateway_task *task)
{
    struct gateway_connections *all = (struct gateway_connections *)task;
    struct gateway_connection *c;

    LIST_FOREACH(c, &all->all, link)
    if (!all->is_draining) mark_dirty(c);
    all->is_draining = true;
    all->check_ms = 0;
    return LIST_EMPTY(&all->all);
}

struct gateway_connections *gateway_connections_new(struct gateway_loop *loop)
{
    struct gateway_connections *all = calloc(1, sizeof(*all));

    if (!all) return NULL;
    all->task = (struct gateway_task){.turn = turn, .drain = drain};
    all->loop = loop;
    TAILQ_INIT(&all->dirty);
    gateway_loop_add_task(loop, &all->task);
    return all;
}

void gateway_connections_free(struct gateway_connections *all) { free(all); }
