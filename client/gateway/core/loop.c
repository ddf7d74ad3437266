#include "client/gateway/core/loop.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "client/base/clock.h"

enum { EVENTS_MAX = 256, DRAIN_TURN_MS = 10, LOOKS_MAX = 3 };

struct gateway_loop {
    struct gateway *gateway;
    struct sherd_client *client;
    struct gateway_meter *meter; /* NULL: no metrics are served */
    int epoll;
    struct gateway_watcher cluster, wake;
    _Atomic bool must_stop;
    TAILQ_HEAD(, gateway_task) tasks;
    pthread_mutex_t lock; /* over the inbox */
    STAILQ_HEAD(, gateway_errand) inbox;
    size_t errands_out;
    int event_count;
    struct epoll_event events[EVENTS_MAX];
};

uint64_t gateway_now_ms(void) { return sherd_clock_now_us() / 1000; }

uint64_t gateway_thread_time_us(void) { return sherd_clock_thread_us(); }

struct gateway *gateway_loop_gateway(const struct gateway_loop *loop) { return loop->gateway; }

struct sherd_client *gateway_loop_client(const struct gateway_loop *loop) { return loop->client; }

uint64_t gateway_loop_stamp_us(const struct gateway_loop *loop)
{
    return loop->meter ? sherd_clock_now_us() : 0;
}

void gateway_loop_count(struct gateway_loop *loop, struct gateway_labels labels,
                        enum sherd_outcome outcome, uint64_t began_us)
{
    if (loop->meter)
        gateway_meter_count(loop->meter, labels, outcome, sherd_clock_now_us() - began_us);
}

int gateway_loop_watch(struct gateway_loop *loop, struct gateway_watcher *w, uint32_t events)
{
    struct epoll_event event = {.events = events, .data.ptr = w};
    int change = w->events == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;

    if (events == w->events) return 0;
    if (events == 0) {
        change = EPOLL_CTL_DEL;
        for (int i = 0; i < loop->event_count; i++)
            if (loop->events[i].data.ptr == w) loop->events[i].data.ptr = NULL;
    }
    if (epoll_ctl(loop->epoll, change, w->fd, &event) < 0) return -errno;
    w->events = events;
    return 0;
}

void gateway_loop_add_task(struct gateway_loop *loop, struct gateway_task *task)
{
    if (task->is_last)
        TAILQ_INSERT_TAIL(&loop->tasks, task, link);
    else
        TAILQ_INSERT_HEAD(&loop->tasks, task, link);
}

void gateway_loop_wake(struct gateway_loop *loop) { eventfd_write(loop->wake.fd, 1); }

void gateway_loop_stop(struct gateway_loop *loop)
{
    atomic_store(&loop->must_stop, true);
    gateway_loop_wake(loop);
}

void gateway_errand_leave(struct gateway_errand *errand, struct gateway_loop *home)
{
    errand->home = home;
    home->errands_out++;
}

/* It wakes under the lock, since a loop that has got its last errand back may be freed. */
void gateway_loop_post(struct gateway_loop *loop, struct gateway_errand *errand)
{
    pthread_mutex_lock(&loop->lock);
    if (STAILQ_EMPTY(&loop->inbox)) gateway_loop_wake(loop);
    STAILQ_INSERT_TAIL(&loop->inbox, errand, link);
    pthread_mutex_unlock(&loop->lock);
}

void gateway_errand_return(struct gateway_errand *errand)
{
    gateway_loop_post(errand->home, errand);
}

static void take_errands(struct gateway_loop *loop)
{
    pthread_mutex_lock(&loop->lock);

    struct gateway_errand *errand = STAILQ_FIRST(&loop->inbox), *next;

    STAILQ_INIT(&loop->inbox);
    pthread_mutex_unlock(&loop->lock);
    for (; errand; errand = next) {
        next = STAILQ_NEXT(errand, link);
        if (errand->home != loop) {
            errand->run(errand, loop->client);
            continue;
        }
        loop->errands_out--;
        errand->done(errand);
    }
}

static void on_wake(struct gateway_watcher *w, uint32_t events)
{
    eventfd_t count;

    (void)events;
    eventfd_read(w->fd, &count);
}

static int open_descriptors(struct gateway_loop *loop)
{
    loop->epoll = epoll_create1(EPOLL_CLOEXEC);
    loop->wake.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (loop->epoll < 0 || loop->wake.fd < 0) return -errno;
    loop->wake.on_events = on_wake;
    loop->cluster.fd = sherd_fd(loop->client); /* it has no handler: each turn polls the client */

    int rc = gateway_loop_watch(loop, &loop->wake, EPOLLIN);
    return rc < 0 ? rc : gateway_loop_watch(loop, &loop->cluster, EPOLLIN);
}

static int new_loop(struct gateway *gateway, bool serves, struct gateway_loop **out, char *error,
                    size_t error_size)
{
    struct gateway_loop *loop = calloc(1, sizeof(*loop));
    int rc = -ENOMEM;

    *out = NULL;
    snprintf(error, error_size, "%s", strerror(ENOMEM));
    if (!loop) return rc;
    loop->gateway = gateway;
    loop->meter = serves && gateway->meters ? gateway_meters_take(gateway->meters) : NULL;
    loop->epoll = loop->wake.fd = -1;
    TAILQ_INIT(&loop->tasks);
    STAILQ_INIT(&loop->inbox);
    pthread_mutex_init(&loop->lock, NULL);
    rc = sherd_open(&gateway->cluster, &loop->client, error, error_size);
    if (rc == 0) {
        if (serves && gateway->near.bytes != 0)
            rc = sherd_near_enable(loop->client, &gateway->near);
        if (rc == 0) rc = open_descriptors(loop);
        snprintf(error, error_size, "cannot make an event loop: %s", strerror(-rc));
    }
    if (rc < 0)
        gateway_loop_free(loop);
    else
        *out = loop;
    return rc;
}

int gateway_loop_new(struct gateway *gateway, struct gateway_loop **out, char *error,
                     size_t error_size)
{
    return new_loop(gateway, true, out, error, error_size);
}

int gateway_loop_new_helper(struct gateway *gateway, struct gateway_loop **out, char *error,
                            size_t error_size)
{
    return new_loop(gateway, false, out, error, error_size);
}

void gateway_loop_free(struct gateway_loop *loop)
{
    if (!loop) return;
    sherd_close(loop->client);
    if (loop->epoll >= 0) close(loop->epoll);
    if (loop->wake.fd >= 0) close(loop->wake.fd);
    pthread_mutex_destroy(&loop->lock);
    free(loop);
}

/* -1 is the latest. */
static int sooner(int a_ms, int b_ms) { return (unsigned)a_ms < (unsigned)b_ms ? a_ms : b_ms; }

/* Returns whether what it has heard is still fresh. */
static bool hear(struct gateway_loop *loop, int timeout_ms)
{
    uint64_t began_ms = gateway_now_ms();

    if (loop->meter) gateway_meter_set_busy(loop->meter, 0);
    loop->event_count = epoll_wait(loop->epoll, loop->events, EVENTS_MAX, timeout_ms);
    if (loop->meter) gateway_meter_set_busy(loop->meter, gateway_now_ms());
    for (int i = 0; i < loop->event_count; i++) {
        struct gateway_watcher *w = loop->events[i].data.ptr;

        if (w && w->on_events) w->on_events(w, loop->events[i].events);
    }
    loop->event_count = 0;
    return gateway_now_ms() <= began_ms + GATEWAY_FRESH_MS;
}

static void turn(struct gateway_loop *loop, int timeout_ms)
{
    struct gateway_task *task;

    take_errands(loop);
    sherd_poll(loop->client, 0);
    TAILQ_FOREACH(task, &loop->tasks, link)
    timeout_ms = sooner(timeout_ms, task->turn(task));
    timeout_ms = sooner(timeout_ms, sherd_next_timeout_ms(loop->client));
    /* The next poll begins writes, so it must be known which of their clients have left. */
    for (int looks = 1; !hear(loop, timeout_ms) && looks < LOOKS_MAX; looks++)
        timeout_ms = 0;
}

static bool is_drained(struct gateway_loop *loop)
{
    struct gateway_task *task;
    bool drained = true;

    TAILQ_FOREACH(task, &loop->tasks, link)
    if (task->drain && !task->drain(task)) drained = false;
    return drained && loop->errands_out == 0;
}

bool gateway_loop_run(struct gateway_loop *loop)
{
    while (!atomic_load(&loop->must_stop))
        turn(loop, -1);

    uint64_t end_ms = gateway_now_ms() + GATEWAY_DRAIN_MS;
    while (!is_drained(loop)) {
        if (gateway_now_ms() >= end_ms) return false;
        turn(loop, DRAIN_TURN_MS);
    }
    return true;
}
