/* links.h - the connections of one engine: one ROUTER socket and one monitor for all of them,
 * watched by an epoll. That takes four descriptors, and one more for each connection.
 *
 * A lost connection is made again by sherd_link_reconnect(), not by ZeroMQ. ZeroMQ would never
 * try again after a violation of its protocol; and otherwise for ever, also for a client that
 * nobody polls, in whose monitor the news of each attempt would stay. Where the host is a name,
 * each attempt begins with its look-up (lookup.h).
 *
 * Each attempt has a routing id of its own, so nothing that was sent to an earlier one, or came
 * from it, is taken for the next. The monitor names a connection only by its address, so no two
 * links spell theirs alike.
 *
 * A link that is lost or closed stays in the socket until sherd_links_tidy(). In libzmq 4.3 that
 * must wait for two reasons. If a connection that may have input is removed while a message of
 * another one is being received, the socket loses its place and aborts the process (fq.cpp). And
 * ZeroMQ remembers a connection that it has ended itself by a stale pointer, which a new one may
 * reuse, so no attempt begins before the lost ones are removed. */
#ifndef SHERD_CLIENT_NET_LINKS_H
#define SHERD_CLIENT_NET_LINKS_H

#include <bsd/sys/queue.h>

#include "client/base/keys.h"
#include "client/net/greeting.h"
#include "client/net/refusal.h"
#include "client/net/transport.h"
#include "coord/base/limits.h"

enum {
    /* Between two attempts. It doubles up to the maximum; a random 0 to 50 ms is added. */
    SHERD_LINK_PAUSE_US = 50000,
    SHERD_LINK_PAUSE_MAX_US = 500000,
};

enum sherd_link_news {
    SHERD_LINK_NO_NEWS,
    SHERD_LINK_CONNECTED,
    /* A connection, or an attempt at one. After this even a success is told as LOST, until the next
     * attempt. A late word of an earlier attempt may make the present one count as lost. */
    SHERD_LINK_LOST,
};

/* The connection to one endpoint. */
struct sherd_link {
    LIST_ENTRY(sherd_link) entry;
    struct sherd_links *all;
    void *owner; /* NULL once it is closed */
    const char *endpoint;
    char address[SHERD_ENDPOINT_BYTES_MAX]; /* as ZeroMQ knows it; empty: not in the socket */
    struct sherd_route route;
    bool is_local;              /* inproc: there is no connection to watch */
    bool is_connected, is_lost; /* neither: an attempt is under way */
    bool is_hurried;

    bool has_news; /* sherd_link_take_news() is to be called */
    bool saw_success, saw_loss;
    enum sherd_refusal_cause refusal; /* of a handshake; the owner clears it when it has seen it */
    unsigned hang_ups;                /* handshakes that the server ended without a reason */
    int greeting;                     /* asked for after the last of them; negative: none */
    bool has_spoken;                  /* on that descriptor */
    enum sherd_greeting greeted;      /* what it has brought since the last hang-up */
    int lookup;                       /* its descriptor; negative: none */
    unsigned next_address;            /* the addresses of a name are tried in turn */
    uint64_t pause_us, paused_until_us; /* after the last attempt began */
};

/* It must not be moved, because the epoll's events point into it. */
struct sherd_links {
    void *context, *socket, *monitor;
    bool is_context_shared;
    bool had_local;
    bool has_keys;
    bool is_cluster_key_proven; /* some server has shown that it has the secret of it */
    int epoll;
    LIST_HEAD(, sherd_link) list;
    uint64_t attempts;
    bool may_have_input; /* any use of the socket may swallow the signal of its descriptor */
    bool may_have_news;
    bool is_untidy;
};

/* Opens a zeroed one. Without a `zmq_context` it takes a shared one (contexts.h). Returns 0 or a
 * negative errno. Close it also after a failure. */
int sherd_links_open(struct sherd_links *all, void *zmq_context);

/* Makes all later connections use CURVE. Returns 0, or -ENOTSUP. */
int sherd_links_use_keys(struct sherd_links *all, const struct sherd_keys *keys);

/* Closes all links too. What was sent on a connection may still leave for 200 ms. In a shared
 * context this waits for that; in another one, zmq_ctx_term() does. */
void sherd_links_close(struct sherd_links *all);

/* Sleeps until there may be input or news, at most `wait_ms`. Returns 0 or a negative errno. */
int sherd_links_wait(struct sherd_links *all, int wait_ms);

/* Receives one message, with the results of sherd_incoming_receive(). *from is the owner of its
 * link, or NULL if that is gone. */
int sherd_links_receive(struct sherd_links *all, struct sherd_incoming *in, void **from);

/* Reads the monitor and the look-ups, and sets `has_news` of the links concerned. */
void sherd_links_gather_news(struct sherd_links *all);

/* Removes lost and closed links from the socket, with what is queued for the lost ones. Call it
 * right after sherd_links_receive() has found nothing more. */
void sherd_links_tidy(struct sherd_links *all);

/* Connects; to a name the first sherd_link_reconnect() does, as look-ups would take the descriptors
 * of the links opened next. `endpoint` is borrowed until the link is closed, and `owner` is not
 * NULL. Returns 0, -EINVAL (not an endpoint) or -ENOMEM. */
int sherd_link_open(struct sherd_links *all, const char *endpoint, void *owner,
                    struct sherd_link **out);

/* On a connection, what was sent may still leave for 200 ms. NULL is allowed. */
void sherd_link_close(struct sherd_link *l);

/* Call it until it returns NO_NEWS. */
enum sherd_link_news sherd_link_take_news(struct sherd_link *l);

/* As if the connection were lost, but without news of that. */
void sherd_link_give_up(struct sherd_link *l);

/* When to reconnect. UINT64_MAX: there is a connection, or an attempt under way. */
static inline uint64_t sherd_link_due_us(const struct sherd_link *l)
{
    return l->is_lost ? l->paused_until_us : UINT64_MAX;
}

/* Begins the next attempt. Returns false if that is not due, or the links are not tidy. */
bool sherd_link_reconnect(struct sherd_link *l, uint64_t now_us);

/* Ends the pause, and gives later attempts 3 s for their handshake instead of 30: the kernel
 * accepts for a process that is frozen. Not for all: a link with round trips of seconds needs
 * longer. */
void sherd_link_hurry(struct sherd_link *l);

#endif
