#include "server/origin/backend/link.h"

#include <errno.h>
#include <limits.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client/base/clock.h"

void *sherd_origin_link_open(const struct sherd_driver_target *target)
{
    struct sherd_origin_link *link = calloc(1, sizeof(*link));

    if (!link) return NULL;
    link->target = target;
    link->fd = -1;
    return link;
}

static void disconnect(struct sherd_origin_link *link)
{
    if (link->fd >= 0) close(link->fd);
    link->fd = -1;
}

void sherd_origin_link_close(void *state)
{
    disconnect(state);
    free(state);
}

static bool fail(const struct sherd_origin_link *link, const char *why)
{
    return sherd_driver_end(link->call, SHERD_BACKEND_FAILED,
                            "the connection to the origin failed: %s", why);
}

static bool wait_for(const struct sherd_origin_link *link, short events)
{
    struct pollfd item = {.fd = link->fd, .events = events};

    while (sherd_driver_has_time(link->call)) {
        uint32_t ms = sherd_clock_ms_until(link->call->deadline_us);
        int count = poll(&item, 1, ms < INT_MAX ? (int)ms : INT_MAX);

        if (count > 0) return true;
        if (count < 0 && errno != EINTR) return fail(link, strerror(errno));
    }
    return false;
}

/* Returns 0 or an errno. */
static int connect_to(struct sherd_origin_link *link, const struct addrinfo *address)
{
    int error = 0;
    socklen_t size = sizeof(error);

    disconnect(link);
    link->fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (link->fd < 0) return errno;
    setsockopt(link->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (connect(link->fd, address->ai_addr, address->ai_addrlen) == 0) return 0;
    if (errno != EINPROGRESS) return errno;
    if (!wait_for(link, POLLOUT)) return ETIMEDOUT;
    return getsockopt(link->fd, SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

bool sherd_origin_link_begin(struct sherd_origin_link *link, struct sherd_driver_call *call)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *addresses = NULL;
    char port[8];

    link->call = call;
    /* An idle connection that has anything to read was closed by the server. */
    link->is_new = link->fd < 0 || poll(&(struct pollfd){link->fd, POLLIN, 0}, 1, 0) != 0;
    if (!link->is_new) return true;
    (void)snprintf(port, sizeof(port), "%u", link->target->url.port);

    int rc = getaddrinfo(link->target->url.host, port, &hints, &addresses), error = ENOENT;

    if (rc != 0) return fail(link, gai_strerror(rc));
    for (const struct addrinfo *a = addresses;
         a && error != 0 && call->result.status == SHERD_BACKEND_OK; a = a->ai_next)
        error = connect_to(link, a);
    freeaddrinfo(addresses);
    return call->result.status == SHERD_BACKEND_OK && (error == 0 || fail(link, strerror(error)));
}

static bool send_all(const struct sherd_origin_link *link, const char *data, size_t size, int flags)
{
    while (size > 0) {
        if (!wait_for(link, POLLOUT)) return false;

        ssize_t done = send(link->fd, data, size, flags | MSG_NOSIGNAL);

        if (done < 0 && (errno == EAGAIN || errno == EINTR)) continue;
        if (done < 0) return fail(link, strerror(errno));
        data += done;
        size -= (size_t)done;
    }
    return true;
}

bool sherd_origin_link_send(struct sherd_origin_link *link, const void *data, size_t size)
{
    return send_all(link, data, size, MSG_MORE);
}

bool sherd_origin_link_send_source(struct sherd_origin_link *link)
{
    for (uint64_t left = link->call->source.size; left > 0;) {
        size_t size = left < sizeof(link->piece) ? (size_t)left : sizeof(link->piece);

        if (!sherd_driver_take(link->call, link->piece, size) ||
            !sherd_origin_link_send(link, link->piece, size))
            return false;
        left -= size;
    }
    return true;
}

bool sherd_origin_link_end_request(struct sherd_origin_link *link)
{
    return send_all(link, "\r\n", 2, 0);
}

size_t sherd_origin_link_receive(struct sherd_origin_link *link, void *buffer, size_t size)
{
    while (wait_for(link, POLLIN)) {
        ssize_t done = recv(link->fd, buffer, size, 0);

        if (done > 0) return (size_t)done;
        if (done < 0 && (errno == EAGAIN || errno == EINTR)) continue;
        fail(link, done < 0 ? strerror(errno) : "it was closed");
        break;
    }
    return 0;
}
