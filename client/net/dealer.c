#include "client/net/dealer.h"

#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <zmq.h>

#include "client/net/lookup.h"
#include "client/net/tcp.h"
#include "client/net/transport.h"
#include "coord/base/limits.h"

enum {
    LINGER_MS = 200,
    /* ZeroMQ's: so long that we come first. With -1 it would not report every failed attempt. */
    OWN_RETRY_MS = 24 * 3600 * 1000,
    /* How long an attempt may go unanswered. TCP would go on for two minutes, at the end with a
     * minute between its tries: so long a node would stay away after the network is back. */
    CONNECT_MAX_MS = 3000,
    SILENCE_MAX_MS = 10000, /* of an established connection, before TCP gives it up */
};

static int descriptor_of(void *socket)
{
    size_t size = sizeof(int);
    int fd;

    return zmq_getsockopt(socket, ZMQ_FD, &fd, &size) < 0 ? -errno : fd;
}

/* `fd` may be the error of the call that was to give it. */
static int watch(int epoll, int fd, struct sherd_watch *w)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = w};

    if (fd < 0) return fd;
    return epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) < 0 ? -errno : 0;
}

static void unwatch(int epoll, int fd)
{
    if (fd >= 0) epoll_ctl(epoll, EPOLL_CTL_DEL, fd, NULL);
}

/* No heartbeats of ZeroMQ's own and no limits on its queues: libzmq 4.3.4 aborts the process when
 * both meet a slow reader, also if the heartbeat is the other end's. PINGs and the window are ours.
 * Not IMMEDIATE: with it, a lost connection takes away the rest of a message that is being
 * received, and libzmq aborts too. What is queued after a loss goes with zmq_disconnect(). */
static void *open_socket(void *context, const char *endpoint)
{
    static const struct {
        int option, value;
    } options[] = {
        {ZMQ_SNDHWM,          0             },
        {ZMQ_RCVHWM,          0             },
        {ZMQ_LINGER,          0             },
        {ZMQ_RECONNECT_IVL,   OWN_RETRY_MS  },
        {ZMQ_CONNECT_TIMEOUT, CONNECT_MAX_MS},
        {ZMQ_TCP_MAXRT,       SILENCE_MAX_MS},
    };
    const int64_t frame_bytes_max = SHERD_MESSAGE_BYTES_MAX;
    void *socket = zmq_socket(context, ZMQ_DEALER);

    if (!socket) return NULL;
    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++)
        zmq_setsockopt(socket, options[i].option, &options[i].value, sizeof(int));
    zmq_setsockopt(socket, ZMQ_MAXMSGSIZE, &frame_bytes_max, sizeof(frame_bytes_max));
    sherd_tcp_set_options(socket, endpoint);
    return socket;
}

static int open_monitor(struct sherd_dealer *d, void *context)
{
    const int zero = 0;
    const int events =
        ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CONNECT_RETRIED;
    uint64_t name[2];
    char address[64];

    arc4random_buf(name, sizeof(name));
    snprintf(address, sizeof(address), "inproc://sherd-%016" PRIx64 "%016" PRIx64, name[0],
             name[1]);
    if (zmq_socket_monitor(d->socket, address, events) < 0) return -errno;
    d->monitor = zmq_socket(context, ZMQ_PAIR);
    if (!d->monitor) return -errno;
    zmq_setsockopt(d->monitor, ZMQ_LINGER, &zero, sizeof(zero));
    zmq_setsockopt(d->monitor, ZMQ_RCVHWM, &zero, sizeof(zero));
    return zmq_connect(d->monitor, address) < 0 ? -errno : 0;
}

static void end_lookup(struct sherd_dealer *d)
{
    if (!d->is_looking_up) return;
    unwatch(d->epoll, d->lookup);
    close(d->lookup);
    d->is_looking_up = false;
}

static bool begin_lookup(struct sherd_dealer *d)
{
    d->lookup = sherd_lookup_begin(d->endpoint);
    d->is_looking_up = d->lookup >= 0;
    if (watch(d->epoll, d->lookup, &d->watches[1]) < 0) end_lookup(d);
    return d->is_looking_up;
}

/* 0, or negative errno of ZeroMQ. A look-up that lacks a thread or a descriptor is a lost attempt,
 * and no error: those of the other nodes will give theirs back. */
static int begin_attempt(struct sherd_dealer *d)
{
    if (sherd_lookup_is_name(d->endpoint)) {
        d->is_lost = !begin_lookup(d);
        return 0;
    }
    strlcpy(d->address, d->endpoint, sizeof(d->address));
    d->is_lost = zmq_connect(d->socket, d->address) < 0;
    return d->is_lost ? -errno : 0;
}

static int try_to_open(struct sherd_dealer *d, void *zmq_context, int epoll, const char *endpoint,
                       void *owner)
{
    bool local = strncmp(endpoint, "inproc://", strlen("inproc://")) == 0;
    int rc;

    d->epoll = epoll;
    d->endpoint = endpoint;
    d->is_connected = local;
    d->watches[0] = (struct sherd_watch){owner, false};
    d->watches[1] = (struct sherd_watch){owner, true};
    d->socket = open_socket(zmq_context, endpoint);
    if (!d->socket) return -errno;
    rc = watch(epoll, descriptor_of(d->socket), &d->watches[0]);
    if (rc == 0 && !local) rc = open_monitor(d, zmq_context);
    if (rc == 0 && d->monitor) rc = watch(epoll, descriptor_of(d->monitor), &d->watches[1]);
    if (rc < 0) return rc;
    d->is_lost = sherd_lookup_is_name(endpoint);
    if (d->is_lost) return 0;
    rc = begin_attempt(d);
    if (rc == 0 || rc == -EINTR) return rc;
    return -EINVAL; /* ZeroMQ has numbers of its own for bad endpoints */
}

int sherd_dealer_open(struct sherd_dealer *d, void *zmq_context, int epoll, const char *endpoint,
                      void *owner)
{
    int rc;

    /* To bind and to connect look for what the IO thread has to say: a signal interrupts that. */
    while ((rc = try_to_open(d, zmq_context, epoll, endpoint, owner)) == -EINTR)
        sherd_dealer_close(d);
    return rc;
}

void sherd_dealer_close(struct sherd_dealer *d)
{
    end_lookup(d);
    if (d->monitor) {
        unwatch(d->epoll, descriptor_of(d->monitor));
        zmq_socket_monitor(d->socket, NULL, 0);
        zmq_close(d->monitor);
    }
    if (d->socket) {
        /* Else it would also wait for a node that has stopped before its handshake. */
        if (d->is_connected) zmq_setsockopt(d->socket, ZMQ_LINGER, &(int){LINGER_MS}, sizeof(int));
        unwatch(d->epoll, descriptor_of(d->socket));
        zmq_close(d->socket);
    }
    *d = (struct sherd_dealer){0};
}

static enum sherd_dealer_news take_lookup(struct sherd_dealer *d)
{
    uint16_t event;
    int rc;

    while (sherd_monitor_receive(d->monitor, &event) == 0) /* of attempts that were given up */
        continue;
    rc = sherd_lookup_take(d->lookup, d->address);
    if (rc == -EAGAIN) return SHERD_DEALER_NO_NEWS;
    end_lookup(d);
    d->is_lost = rc < 0 || zmq_connect(d->socket, d->address) < 0;
    return d->is_lost ? SHERD_DEALER_LOST : SHERD_DEALER_NO_NEWS;
}

enum sherd_dealer_news sherd_dealer_take_news(struct sherd_dealer *d)
{
    uint16_t event;

    if (d->is_looking_up) return take_lookup(d);
    if (!d->monitor || sherd_monitor_receive(d->monitor, &event) < 0) return SHERD_DEALER_NO_NEWS;
    /* An attempt that was given up does not end at once, and may succeed after the next one has
     * failed. It then ends without a word: whoever believed it would never connect again. */
    d->is_lost |= event != ZMQ_EVENT_HANDSHAKE_SUCCEEDED;
    d->is_connected = !d->is_lost;
    if (d->is_lost) return SHERD_DEALER_LOST;
    d->pause_us = 0;
    return SHERD_DEALER_CONNECTED;
}

bool sherd_dealer_reconnect(struct sherd_dealer *d, uint64_t now_us)
{
    if (now_us < sherd_dealer_due_us(d)) return false;
    d->pause_us =
        d->pause_us ? MIN(2 * d->pause_us, SHERD_DEALER_PAUSE_MAX_US) : SHERD_DEALER_PAUSE_US;
    d->paused_until_us = now_us + d->pause_us + arc4random_uniform(SHERD_DEALER_PAUSE_US);
    /* If a signal interrupts either, it stays lost and is tried again. To connect without the
     * disconnect would succeed, and do nothing. */
    if (d->address[0] == '\0' || zmq_disconnect(d->socket, d->address) == 0 || errno == ENOENT)
        begin_attempt(d);
    return true;
}

void sherd_dealer_hurry(struct sherd_dealer *d)
{
    d->paused_until_us = 0;
    zmq_setsockopt(d->socket, ZMQ_HANDSHAKE_IVL, &(int){CONNECT_MAX_MS}, sizeof(int));
}

void *sherd_dealer_owner(const struct epoll_event *event)
{
    return ((const struct sherd_watch *)event->data.ptr)->owner;
}

bool sherd_dealer_is_monitor(const struct epoll_event *event)
{
    return ((const struct sherd_watch *)event->data.ptr)->is_monitor;
}
