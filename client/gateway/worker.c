#include "client/gateway/worker.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client/base/log.h"
#include "client/gateway/core/bulk.h"
#include "client/gateway/core/connection.h"
#include "client/gateway/core/lobby.h"
#include "client/gateway/core/tls.h"
#include "client/gateway/mqtt/mqtt.h"

enum {
    ACCEPTS_A_TURN = 8, /* few, so that the threads share a burst of connections */
    PAUSE_MS = 100,
    ERROR_SIZE = 256,
};

struct acceptor {
    struct gateway_watcher watcher;
    struct gateway_worker *worker;
    const struct gateway_protocol *protocol;
    void *state;
};

struct gateway_worker {
    struct gateway_task task;
    struct gateway_thread thread;
    pthread_t id;
    uint64_t paused_until_ms;
    bool is_drained;
    size_t count;
    struct acceptor acceptors[];
};

static void listen_all(struct gateway_worker *worker, bool listens)
{
    for (size_t i = 0; i < worker->count; i++)
        gateway_loop_watch(worker->thread.loop, &worker->acceptors[i].watcher,
                           listens ? EPOLLIN | EPOLLEXCLUSIVE : 0);
}

static void admit(struct acceptor *a, int fd)
{
    struct gateway *gateway = gateway_loop_gateway(a->worker->thread.loop);
    struct gateway_counters *counters = &gateway->counters;

    if (atomic_fetch_add(&counters->connections, 1) < gateway->connections_max) {
        gateway_count(&counters->connections_total, 1);
        a->protocol->accept(&a->worker->thread, a->state, fd);
        return;
    }
    gateway_count(&counters->connections, -1);
    if (atomic_fetch_add(&counters->refused_connections, 1) == 0)
        log_warn("connections are refused: the limit is %u (--max-connections)",
                 gateway->connections_max);
    if (!gateway_tls_covers(gateway->tls, fd))
        send(fd, a->protocol->refusal, strlen(a->protocol->refusal), MSG_NOSIGNAL);
    shutdown(fd, SHUT_WR);
    close(fd);
}

static void on_connection(struct gateway_watcher *w, uint32_t events)
{
    struct acceptor *a = (struct acceptor *)w;

    (void)events;
    for (int i = 0; i < ACCEPTS_A_TURN; i++) {
        int fd = accept4(w->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd >= 0) {
            admit(a, fd);
            continue;
        }
        if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) {
            listen_all(a->worker, false); /* the listener would stay readable */
            a->worker->paused_until_ms = gateway_now_ms() + PAUSE_MS;
        }
        break;
    }
    /* The kernel wakes the thread that has listened for longest. The next turn listens anew. */
    if (gateway_loop_gateway(a->worker->thread.loop)->threads > 1) listen_all(a->worker, false);
}

static int turn(struct gateway_task *task)
{
    struct gateway_worker *worker = (struct gateway_worker *)task;

    if (gateway_now_ms() < worker->paused_until_ms) return PAUSE_MS;
    listen_all(worker, true);
    return -1;
}

static bool drain(struct gateway_task *task)
{
    struct gateway_worker *worker = (struct gateway_worker *)task;

    listen_all(worker, false);
    worker->paused_until_ms = UINT64_MAX;
    return true;
}

static void *run(void *argument)
{
    struct gateway_worker *worker = argument;

    worker->is_drained = gateway_loop_run(worker->thread.loop);
    return NULL;
}

static void free_worker(struct gateway_worker *worker)
{
    for (struct acceptor *a = worker->acceptors; a < worker->acceptors + worker->count; a++)
        if (a->state) a->protocol->stop(a->state);
    gateway_connections_free(worker->thread.connections);
    gateway_lobby_free(worker->thread.lobby);
    gateway_jobs_free(worker->thread.jobs);
    gateway_loop_free(worker->thread.loop);
    free(worker);
}

static int start_protocol(struct acceptor *a)
{
    struct gateway_thread *thread = &a->worker->thread;
    void *(*start)(struct gateway_thread *) = a->protocol->start;

    if (a->protocol->start_tls &&
        gateway_tls_covers(gateway_loop_gateway(thread->loop)->tls, a->watcher.fd))
        start = a->protocol->start_tls;
    if (!start) return 0;
    a->state = start(thread);
    return a->state ? 0 : -ENOMEM;
}

static int set_up(struct gateway_worker *worker, const struct gateway_endpoint *endpoints,
                  size_t count, struct gateway_mqtt *mqtt)
{
    struct gateway_thread *thread = &worker->thread;

    thread->jobs = gateway_jobs_new(thread->loop);
    thread->connections = gateway_connections_new(thread->loop);
    thread->lobby = gateway_lobby_new(thread->loop);
    if (!thread->jobs || !thread->connections || !thread->lobby) return -ENOMEM;
    for (size_t i = 0; i < count; i++) {
        struct acceptor *a = &worker->acceptors[worker->count++];

        a->watcher.fd = endpoints[i].listener.fd;
        a->watcher.on_events = on_connection;
        a->worker = worker;
        a->protocol = endpoints[i].protocol;
        if (start_protocol(a) < 0) return -ENOMEM;
    }
    worker->task = (struct gateway_task){.turn = turn, .drain = drain};
    gateway_loop_add_task(thread->loop, &worker->task);
    if (mqtt) gateway_mqtt_attach(mqtt, thread->loop);
    return -pthread_create(&worker->id, NULL, run, worker);
}

int gateway_worker_start(struct gateway *gateway, const struct gateway_endpoint *endpoints,
                         size_t count, struct gateway_mqtt *mqtt, struct gateway_worker **out)
{
    struct gateway_worker *worker = calloc(1, sizeof(*worker) + count * sizeof(struct acceptor));
    char error[ERROR_SIZE] = "no memory";
    int rc =
        worker ? gateway_loop_new(gateway, &worker->thread.loop, error, sizeof(error)) : -ENOMEM;

    if (rc == 0) gateway_bulk_attach(worker->thread.loop);
    if (rc < 0) {
        log_error("%s", error);
    } else if ((rc = set_up(worker, endpoints, count, mqtt)) < 0) {
        log_error("cannot start a thread: %s", strerror(-rc));
    }
    if (rc < 0 && worker) free_worker(worker);
    *out = rc < 0 ? NULL : worker;
    return rc;
}

void gateway_worker_stop(struct gateway_worker *worker) { gateway_loop_stop(worker->thread.loop); }

bool gateway_worker_join(struct gateway_worker *worker)
{
    pthread_join(worker->id, NULL);
    if (!worker->is_drained) return false;
    free_worker(worker);
    return true;
}
