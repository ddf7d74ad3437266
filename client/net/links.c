#include "client/net/links.h"

#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/net/contexts.h"
#include "client/net/curve.h"
#include "client/net/frame.h"
#include "client/net/lookup.h"
#include "client/net/tcp.h"

enum {
    LINGER_MS = 200,
    /* ZeroMQ's: so long that we come first. With -1 it would not report every failed attempt. */
    OWN_RETRY_MS = 24 * 3600 * 1000,
    /* How long an attempt may go unanswered. TCP would go on for two minutes, at the end with a
     * minute between its tries: so long a node would stay away after the network is back. */
    CONNECT_MAX_MS = 3000,
    HANDSHAKE_MAX_MS = 30000,
    SILENCE_MAX_MS = 10000, /* of an established connection, before TCP gives it up */
    EVENTS_MAX = 64,
    HANG_UPS_MAX = 3,
    HANDSHAKE_FAILURES = ZMQ_EVENT_HANDSHAKE_FAILED_AUTH | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |
                         ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL,
    ZAP_REFUSED = 400, /* the status with which a server refuses a key (ZeroMQ RFC 27) */
};

/* ---- descriptors and options ---- */

static void set_option(void *socket, int option, int value)
{
    zmq_setsockopt(socket, option, &value, sizeof(value));
}

static int descriptor_of(void *socket)
{
    size_t size = sizeof(int);
    int fd;

    return zmq_getsockopt(socket, ZMQ_FD, &fd, &size) < 0 ? -errno : fd;
}

/* The flag is set when the descriptor is readable. `fd` may be the error of the call that was to
 * give it. */
static int watch(const struct sherd_links *all, int fd, bool *flag)
{
    struct epoll_event event = {.events = EPOLLIN};

    if (fd < 0) return fd;
    event.data.ptr = flag;
    return epoll_ctl(all->epoll, EPOLL_CTL_ADD, fd, &event) < 0 ? -errno : 0;
}

int sherd_links_wait(struct sherd_links *all, int wait_ms)
{
    struct epoll_event events[EVENTS_MAX];
    int count = epoll_wait(all->epoll, events, EVENTS_MAX, wait_ms);

    for (int i = 0; i < count; i++)
        *(bool *)events[i].data.ptr = true;
    return count < 0 ? -errno : 0;
}

/* ---- attempts ---- */

static struct sherd_link *link_at(const struct sherd_links *all, const char *address)
{
    for (struct sherd_link *l = LIST_FIRST(&all->list); l; l = LIST_NEXT(l, entry))
        if (l->address[0] != '\0' && strcmp(l->address, address) == 0) return l;
    return NULL;
}

/* Two names may lead to one address. The later one gets zeros in front of its port. Returns false
 * if there is no space for them. */
static bool spell_uniquely(const struct sherd_links *all, char address[SHERD_ENDPOINT_BYTES_MAX])
{
    while (link_at(all, address)) {
        char *port = strrchr(address, ':') + 1;

        if (strlen(address) + 1 == SHERD_ENDPOINT_BYTES_MAX) return false;
        memmove(port + 1, port, strlen(port) + 1);
        *port = '0';
    }
    return true;
}

/* ZeroMQ copies the socket's options for each connection. Returns 0, or its negative errno. */
static int connect_to(struct sherd_link *l, const char *numeric)
{
    struct sherd_links *all = l->all;
    char address[SHERD_ENDPOINT_BYTES_MAX];
    int rc;

    strlcpy(address, numeric, sizeof(address));
    if (!spell_uniquely(all, address)) return -EINVAL;
    sherd_tcp_set_options(all->socket, address);
    set_option(all->socket, ZMQ_HANDSHAKE_IVL, l->is_hurried ? CONNECT_MAX_MS : HANDSHAKE_MAX_MS);
    snprintf(l->route.id, sizeof(l->route.id), "%016" PRIx64, ++all->attempts);
    zmq_setsockopt(all->socket, ZMQ_CONNECT_ROUTING_ID, l->route.id, SHERD_ROUTE_ID_BYTES);
    all->may_have_input = true;
    do /* it looks for what the IO thread has to say, and a signal interrupts that */
        rc = zmq_connect(all->socket, address);
    while (rc < 0 && errno == EINTR);
    if (rc < 0) return -errno;
    strlcpy(l->address, address, sizeof(l->address));
    return 0;
}

static void end_greeting(struct sherd_link *l)
{
    if (l->greeting < 0) return;
    epoll_ctl(l->all->epoll, EPOLL_CTL_DEL, l->greeting, NULL);
    close(l->greeting);
    l->greeting = -1;
}

static void begin_greeting(struct sherd_link *l)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLET};

    event.data.ptr = &l->all->may_have_news;
    l->has_spoken = false;
    l->greeting = sherd_greeting_ask(l->address);
    if (l->greeting >= 0 && epoll_ctl(l->all->epoll, EPOLL_CTL_ADD, l->greeting, &event) < 0)
        end_greeting(l);
}

static void take_greeting(struct sherd_link *l)
{
    if (l->greeting < 0) return;
    l->greeted = sherd_greeting_advance(l->greeting, &l->has_spoken);
    if (l->greeted != SHERD_GREETING_NONE) end_greeting(l);
}

static void end_lookup(struct sherd_link *l)
{
    if (l->lookup < 0) return;
    epoll_ctl(l->all->epoll, EPOLL_CTL_DEL, l->lookup, NULL);
    close(l->lookup);
    l->lookup = -1;
}

/* One that lacks a thread or a descriptor is a lost attempt, and no error: those of the other nodes
 * will give theirs back. */
static bool begin_lookup(struct sherd_link *l)
{
    l->lookup = sherd_lookup_begin(l->endpoint);
    if (watch(l->all, l->lookup, &l->all->may_have_news) < 0) end_lookup(l);
    return l->lookup >= 0;
}

static void take_lookup(struct sherd_link *l)
{
    struct sherd_addresses found;
    int rc = sherd_lookup_take(l->lookup, &found);

    if (rc == -EAGAIN) return;
    end_lookup(l);
    l->saw_loss = rc < 0 || connect_to(l, found.list[l->next_address++ % found.count]) < 0;
    l->has_news = true;
}

int sherd_link_open(struct sherd_links *all, const char *endpoint, void *owner,
                    struct sherd_link **out)
{
    struct sherd_link *l = calloc(1, sizeof(*l));

    if (!l) return -ENOMEM;
    l->all = all;
    l->owner = owner;
    l->endpoint = endpoint;
    l->route.socket = all->socket;
    l->lookup = l->greeting = -1;
    l->has_news = true;
    l->is_connected = l->is_local = strncmp(endpoint, "inproc://", strlen("inproc://")) == 0;
    l->is_lost = !l->is_local && (sherd_lookup_is_name(endpoint) || all->is_untidy);
    if (!l->is_lost && connect_to(l, endpoint) < 0) {
        free(l);
        return -EINVAL; /* ZeroMQ has numbers of its own for bad endpoints */
    }
    all->had_local |= l->is_local;
    LIST_INSERT_HEAD(&all->list, l, entry);
    *out = l;
    return 0;
}

bool sherd_link_reconnect(struct sherd_link *l, uint64_t now_us)
{
    if (now_us < sherd_link_due_us(l) || l->all->is_untidy) return false;
    l->pause_us = l->pause_us ? MIN(2 * l->pause_us, SHERD_LINK_PAUSE_MAX_US) : SHERD_LINK_PAUSE_US;
    l->paused_until_us = now_us + l->pause_us + arc4random_uniform(SHERD_LINK_PAUSE_US);
    if (sherd_lookup_is_name(l->endpoint))
        l->is_lost = !begin_lookup(l);
    else
        l->is_lost = connect_to(l, l->endpoint) < 0;
    return true;
}

void sherd_link_hurry(struct sherd_link *l)
{
    l->paused_until_us = 0;
    l->is_hurried = true;
}

/* ---- losses ---- */

void sherd_link_give_up(struct sherd_link *l)
{
    l->is_connected = false;
    l->is_lost = true;
    if (l->address[0] != '\0') l->all->is_untidy = true;
}

void sherd_link_close(struct sherd_link *l)
{
    if (!l) return;
    end_lookup(l);
    end_greeting(l);
    l->owner = NULL;
    l->endpoint = NULL;
    l->all->is_untidy = true;
}

static void disconnect(struct sherd_link *l)
{
    void *socket = l->all->socket;

    /* Without a connection, it would also wait for a node that has stopped before its handshake. */
    set_option(socket, ZMQ_LINGER, l->is_connected ? LINGER_MS : 0);
    while (zmq_disconnect(socket, l->address) < 0 && errno == EINTR)
        continue;
    l->address[0] = '\0';
    l->all->may_have_input = true;
}

void sherd_links_tidy(struct sherd_links *all)
{
    struct sherd_link *next;

    for (struct sherd_link *l = LIST_FIRST(&all->list); l; l = next) {
        next = LIST_NEXT(l, entry);
        if (l->address[0] != '\0' && (l->is_lost || !l->owner)) disconnect(l);
        if (l->owner) continue;
        LIST_REMOVE(l, entry);
        free(l);
    }
    all->is_untidy = false;
}

/* ---- input and news ---- */

static void *owner_of(const struct sherd_links *all, zmq_msg_t *id)
{
    if (zmq_msg_size(id) != SHERD_ROUTE_ID_BYTES) return NULL;
    for (const struct sherd_link *l = LIST_FIRST(&all->list); l; l = LIST_NEXT(l, entry))
        if (memcmp(l->route.id, zmq_msg_data(id), SHERD_ROUTE_ID_BYTES) == 0) return l->owner;
    return NULL;
}

int sherd_links_receive(struct sherd_links *all, struct sherd_incoming *in, void **from)
{
    zmq_msg_t id;
    int rc;

    zmq_msg_init(&id);
    rc = sherd_frame_receive(&id, all->socket) < 0 ? -errno : 0;
    all->may_have_input = rc == 0;
    *from = rc == 0 ? owner_of(all, &id) : NULL;
    zmq_msg_close(&id);
    return rc < 0 ? rc : sherd_incoming_receive(in, all->socket);
}

/* A server with another cluster key cannot read our first command, and just closes the connection.
 * So does a proxy whose server is down, so a hang-up counts only if a server has greeted at that
 * address since the one before. An overloaded server closes it too. All servers of a cluster have
 * the same key, so this counts as a refusal only while none has proven to have ours. If only one
 * side has keys, libzmq reports either the mismatch or such a hang-up, and the greeting tells. */
static void note_hang_up(struct sherd_link *l)
{
    take_greeting(l);

    enum sherd_greeting greeting = l->greeted;

    l->greeted = SHERD_GREETING_NONE;
    end_greeting(l);
    if (l->all->is_cluster_key_proven) return;
    begin_greeting(l);
    l->hang_ups = greeting != SHERD_GREETING_NONE ? MIN(l->hang_ups + 1, HANG_UPS_MAX) : 0;
    if (greeting == SHERD_GREETING_WITH_KEYS && !l->all->has_keys)
        l->refusal = SHERD_REFUSAL_NEEDS_KEY;
    else if (greeting == SHERD_GREETING_WITHOUT_KEYS && l->all->has_keys)
        l->refusal = SHERD_REFUSAL_NO_KEYS;
    else if (greeting == SHERD_GREETING_WITH_KEYS && l->hang_ups == HANG_UPS_MAX)
        l->refusal = SHERD_REFUSAL_STRANGER;
}

/* The loss of the connection follows as an event of its own. */
static void note_failed_handshake(struct sherd_link *l, const struct sherd_monitor_event *event)
{
    if (event->kind == ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL) {
        if (event->value == EPIPE || event->value == ECONNRESET) note_hang_up(l);
        return;
    }
    l->hang_ups = 0;
    end_greeting(l);
    if (event->kind == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) {
        l->all->is_cluster_key_proven = true;
        if (event->value == ZAP_REFUSED) l->refusal = SHERD_REFUSAL_KEY;
    } else if (event->value == ZMQ_PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH) {
        l->refusal = l->all->has_keys ? SHERD_REFUSAL_NO_KEYS : SHERD_REFUSAL_NEEDS_KEY;
    }
}

static void note_event(struct sherd_link *l, uint16_t event)
{
    /* An attempt that was given up does not end at once, and may succeed after the next one has
     * failed. It then ends without a word: whoever believed it would never connect again. */
    if (event == ZMQ_EVENT_HANDSHAKE_SUCCEEDED && !l->is_lost && !l->saw_loss) {
        l->saw_success = l->all->is_cluster_key_proven = true;
        end_greeting(l);
    } else {
        l->saw_loss = true;
        l->all->is_untidy = true;
    }
    l->has_news = true;
}

void sherd_links_gather_news(struct sherd_links *all)
{
    struct sherd_monitor_event event;

    while (sherd_monitor_receive(all->monitor, &event) == 0) {
        struct sherd_link *l = link_at(all, event.address);

        if (!l) continue;
        if (event.kind & HANDSHAKE_FAILURES)
            note_failed_handshake(l, &event);
        else
            note_event(l, event.kind);
    }
    all->may_have_news = all->is_untidy; /* then the look-ups have to wait */
    for (struct sherd_link *l = LIST_FIRST(&all->list); l; l = LIST_NEXT(l, entry)) {
        if (l->lookup >= 0 && !all->is_untidy) take_lookup(l);
        take_greeting(l);
    }
}

enum sherd_link_news sherd_link_take_news(struct sherd_link *l)
{
    if (l->saw_success) {
        l->saw_success = false;
        l->is_connected = true;
        l->pause_us = 0;
        if (l->next_address > 0) l->next_address--; /* the one that has worked is tried first */
        return SHERD_LINK_CONNECTED;
    }
    if (l->saw_loss) {
        l->saw_loss = false;
        sherd_link_give_up(l);
        return SHERD_LINK_LOST;
    }
    l->has_news = false;
    return SHERD_LINK_NO_NEWS;
}

/* ---- opening and closing ---- */

/* No heartbeats of ZeroMQ's own and no limits on its queues: libzmq 4.3.4 aborts the process when
 * both meet a slow reader, also if the heartbeat is the other end's. PINGs and the window are ours.
 * Not IMMEDIATE: with it, a lost connection takes away the rest of a message that is being
 * received, and libzmq aborts too. What is queued after a loss goes with zmq_disconnect(). */
static int open_socket(struct sherd_links *all)
{
    static const struct {
        int option, value;
    } options[] = {
        {ZMQ_SNDHWM,           0             },
        {ZMQ_RCVHWM,           0             },
        {ZMQ_LINGER,           0             },
        {ZMQ_ROUTER_MANDATORY, 1             },
        {ZMQ_RECONNECT_IVL,    OWN_RETRY_MS  },
        {ZMQ_CONNECT_TIMEOUT,  CONNECT_MAX_MS},
        {ZMQ_TCP_MAXRT,        SILENCE_MAX_MS},
    };
    const int64_t frame_bytes_max = SHERD_MESSAGE_BYTES_MAX;

    all->socket = zmq_socket(all->context, ZMQ_ROUTER);
    if (!all->socket) return -errno;
    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++)
        set_option(all->socket, options[i].option, options[i].value);
    zmq_setsockopt(all->socket, ZMQ_MAXMSGSIZE, &frame_bytes_max, sizeof(frame_bytes_max));
    return watch(all, descriptor_of(all->socket), &all->may_have_input);
}

static int try_to_open_monitor(struct sherd_links *all)
{
    const int events = ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED |
                       ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_MONITOR_STOPPED | HANDSHAKE_FAILURES;
    uint64_t name[2];
    char address[64];
    int rc;

    arc4random_buf(name, sizeof(name));
    snprintf(address, sizeof(address), "inproc://sherd-%016" PRIx64 "%016" PRIx64, name[0],
             name[1]);
    if (zmq_socket_monitor(all->socket, address, events) < 0) return -errno;
    do
        rc = zmq_connect(all->monitor, address);
    while (rc < 0 && errno == EINTR);
    return rc < 0 ? -errno : 0;
}

/* The reader is made first, because a monitor without one blocks when it is stopped. */
static int open_monitor(struct sherd_links *all)
{
    int rc;

    all->monitor = zmq_socket(all->context, ZMQ_PAIR);
    if (!all->monitor) return -errno;
    set_option(all->monitor, ZMQ_LINGER, 0);
    set_option(all->monitor, ZMQ_RCVHWM, 0);
    do
        rc = try_to_open_monitor(all);
    while (rc == -EINTR);
    all->may_have_news = true;
    return rc < 0 ? rc : watch(all, descriptor_of(all->monitor), &all->may_have_news);
}

int sherd_links_open(struct sherd_links *all, void *zmq_context)
{
    int rc = 0;

    all->context = zmq_context;
    all->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (all->epoll < 0) return -errno;
    if (!zmq_context) rc = sherd_contexts_acquire(&all->context);
    all->is_context_shared = !zmq_context && rc == 0;
    if (rc == 0) rc = open_socket(all);
    return rc < 0 ? rc : open_monitor(all);
}

int sherd_links_use_keys(struct sherd_links *all, const struct sherd_keys *keys)
{
    all->has_keys = true;
    return sherd_curve_set_client(all->socket, keys);
}

/* The monitor stops when the socket is gone, which is after its connections have lingered. */
static void await_end_of_socket(struct sherd_links *all)
{
    zmq_pollitem_t item = {.socket = all->monitor, .events = ZMQ_POLLIN};
    struct sherd_monitor_event event = {0};

    while (event.kind != ZMQ_EVENT_MONITOR_STOPPED)
        if (sherd_monitor_receive(all->monitor, &event) < 0 && zmq_poll(&item, 1, -1) < 0 &&
            errno != EINTR)
            return;
}

void sherd_links_close(struct sherd_links *all)
{
    /* With an inproc link the socket ends only when the other side lets it. */
    bool must_wait = all->is_context_shared && all->attempts > 0 && !all->had_local;

    for (struct sherd_link *l = LIST_FIRST(&all->list); l; l = LIST_NEXT(l, entry))
        sherd_link_close(l);
    sherd_links_tidy(all);
    if (all->epoll >= 0) close(all->epoll);
    /* libzmq does not wipe the options of a socket. */
    if (all->has_keys) sherd_curve_set_client(all->socket, &(struct sherd_keys){0});
    if (all->socket && !must_wait) zmq_socket_monitor(all->socket, NULL, 0);
    if (all->socket) zmq_close(all->socket);
    if (must_wait) await_end_of_socket(all);
    if (all->monitor) zmq_close(all->monitor);
    if (all->is_context_shared) sherd_contexts_release(all->context);
}
