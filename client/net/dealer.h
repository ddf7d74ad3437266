/* dealer.h - one DEALER socket and the monitor of its connection, both watched by an epoll.
 *
 * A lost connection is made again by sherd_dealer_reconnect(), not by ZeroMQ. ZeroMQ would never
 * try again after a violation of its protocol; and otherwise for ever, also for a client that
 * nobody polls, in whose monitor the news of each attempt would stay.
 *
 * Where the host is a name, each attempt begins with its look-up (lookup.h), whose end shows in the
 * epoll as news of the monitor. */
#ifndef SHERD_CLIENT_NET_DEALER_H
#define SHERD_CLIENT_NET_DEALER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/epoll.h>

#include "coord/base/limits.h"

enum {
    /* Between two attempts. It doubles up to the maximum; a random 0 to 50 ms is added. */
    SHERD_DEALER_PAUSE_US = 50000,
    SHERD_DEALER_PAUSE_MAX_US = 500000,
};

enum sherd_dealer_news {
    SHERD_DEALER_NO_NEWS,
    SHERD_DEALER_CONNECTED,
    /* A connection, or an attempt at one. Of a connection it is told twice: if the next attempt
     * began in between, that counts as lost too. After this even a success is told as LOST, until
     * the next attempt. */
    SHERD_DEALER_LOST,
};

struct sherd_dealer {
    int epoll;
    const char *endpoint;
    char address[SHERD_ENDPOINT_BYTES_MAX]; /* what ZeroMQ was told last; empty: nothing */
    void *socket;
    void *monitor; /* NULL of an inproc endpoint, which has no connection to watch */
    struct sherd_watch {
        void *owner;
        bool is_monitor;
    } watches[2];               /* what the epoll's events point to: a dealer must not be moved */
    bool is_connected, is_lost; /* neither: an attempt is under way */
    bool is_looking_up;
    int lookup;                         /* its descriptor */
    uint64_t pause_us, paused_until_us; /* after the last attempt began */
};

/* Connects; to a name the first sherd_dealer_reconnect() does, as look-ups would take the
 * descriptors of the dealers opened next. `endpoint` is borrowed until the end; `owner` comes back
 * with every event. 0, or negative errno: -EINVAL: not an endpoint; -EMFILE; -ENOMEM. Close it also
 * after a failure. */
int sherd_dealer_open(struct sherd_dealer *d, void *zmq_context, int epoll, const char *endpoint,
                      void *owner);

/* On a connection, what was sent may still leave for 200 ms. A zeroed one is allowed. */
void sherd_dealer_close(struct sherd_dealer *d);

/* The monitor's descriptor is silent until this has said NO_NEWS. */
enum sherd_dealer_news sherd_dealer_take_news(struct sherd_dealer *d);

/* As if the connection were lost, but without news of that. */
static inline void sherd_dealer_give_up(struct sherd_dealer *d)
{
    d->is_connected = false;
    d->is_lost = true;
}

/* When to reconnect. UINT64_MAX: there is a connection, or an attempt under way. */
static inline uint64_t sherd_dealer_due_us(const struct sherd_dealer *d)
{
    return d->is_lost ? d->paused_until_us : UINT64_MAX;
}

/* Drops what is still queued, in both directions. False: it is not due. Like sending, it may
 * swallow the news that a message has arrived. */
bool sherd_dealer_reconnect(struct sherd_dealer *d, uint64_t now_us);

/* Ends the pause, and gives later attempts 3 s for their handshake instead of 30: the kernel
 * accepts for a process that is frozen. Not for all: a link with round trips of seconds needs
 * longer. */
void sherd_dealer_hurry(struct sherd_dealer *d);

void *sherd_dealer_owner(const struct epoll_event *event);
bool sherd_dealer_is_monitor(const struct epoll_event *event);

#endif
