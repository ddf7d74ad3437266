#include "client/gateway/listener.h"

#include <arpa/inet.h>
#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "client/base/log.h"
#include "client/base/loopback.h"
#include "client/gateway/core/socket.h"

enum { BACKLOG = 4096 };

static int listen_on(struct gateway_listener *listener, const struct sockaddr *address,
                     socklen_t size)
{
    const int on = 1;

    listener->fd = socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (listener->fd < 0) return -errno;
    if (!listener->is_unix) { /* accepted sockets inherit these */
        setsockopt(listener->fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
        setsockopt(listener->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
        gateway_socket_probe_idle(listener->fd);
    }
    if (bind(listener->fd, address, size) == 0 && listen(listener->fd, BACKLOG) == 0) return 0;

    int rc = -errno;
    close(listener->fd);
    listener->fd = -1;
    return rc;
}

/* A gateway that was killed leaves its socket's file behind. */
static void remove_if_stale(const struct sockaddr_un *address)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    struct stat file;

    if (fd < 0) return;
    if (lstat(address->sun_path, &file) == 0 && S_ISSOCK(file.st_mode) &&
        connect(fd, (const struct sockaddr *)address, sizeof(*address)) < 0 &&
        errno == ECONNREFUSED)
        unlink(address->sun_path);
    close(fd);
}

static int open_unix(struct gateway_listener *listener, const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    if (*path == '\0' ||
        strlcpy(address.sun_path, path, sizeof(address.sun_path)) >= sizeof(address.sun_path))
        return -ENAMETOOLONG;
    listener->is_unix = true;
    strlcpy(listener->address, path, sizeof(listener->address));
    remove_if_stale(&address);

    mode_t mask = umask(S_IRWXG | S_IRWXO); /* only its owner may connect */
    int rc = listen_on(listener, (const struct sockaddr *)&address, sizeof(address));
    umask(mask);
    return rc;
}

static void note_bound_address(struct gateway_listener *listener)
{
    struct sockaddr_storage bound = {0};
    socklen_t size = sizeof(bound);
    char host[INET6_ADDRSTRLEN] = "", port[8] = "";

    getsockname(listener->fd, (struct sockaddr *)&bound, &size);
    getnameinfo((struct sockaddr *)&bound, size, host, sizeof(host), port, sizeof(port),
                NI_NUMERICHOST | NI_NUMERICSERV);
    snprintf(listener->address, sizeof(listener->address),
             bound.ss_family == AF_INET6 ? "[%s]:%s" : "%s:%s", host, port);
}

/* Returns the port, or NULL if the text is no HOST:PORT. */
static const char *split(const char *text, char host[GATEWAY_ADDRESS_SIZE])
{
    const char *colon = strrchr(text, ':'), *port = colon ? colon + 1 : text, *problem = NULL;
    int size = colon ? (int)(colon - text) : 0;

    if (size >= 2 && text[0] == '[' && colon[-1] == ']') {
        text++;
        size -= 2;
    }
    snprintf(host, GATEWAY_ADDRESS_SIZE, "%.*s", size, text);
    if (size == 0 || strcasecmp(host, "localhost") == 0)
        strlcpy(host, "127.0.0.1", GATEWAY_ADDRESS_SIZE);
    strtonum(port, 0, UINT16_MAX, &problem);
    return problem ? NULL : port;
}

static int open_tcp(struct gateway_listener *listener, const char *text, bool is_exposed)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    char host[GATEWAY_ADDRESS_SIZE];
    const char *port = split(text, host);
    int rc = -EINVAL;

    if (!port || getaddrinfo(host, port, &hints, &found) != 0)
        log_error("'%s' is no address: write 127.0.0.1:PORT, or the path of a Unix socket", text);
    else if (!is_exposed && !sherd_is_loopback(found->ai_addr))
        log_error(
            "%s is not a loopback address. To listen there, the gateway needs a credential "
            "('sherd cluster init' makes one) and TLS (tls_cert_path and tls_key_path); see "
            "docs/security.md. On a network whose members are all trusted, give --security none",
            text);
    else
        rc = listen_on(listener, found->ai_addr, found->ai_addrlen);
    if (rc == 0) note_bound_address(listener);
    if (found) freeaddrinfo(found);
    return rc;
}

int gateway_listener_open(struct gateway_listener *listener, const char *address, bool is_exposed)
{
    static const char prefix[] = "unix:";
    int rc;

    *listener = (struct gateway_listener){.fd = -1};
    if (strncmp(address, prefix, strlen(prefix)) == 0)
        rc = open_unix(listener, address + strlen(prefix));
    else if (strchr(address, '/') && !strstr(address, "://"))
        rc = open_unix(listener, address);
    else
        rc = open_tcp(listener, address, is_exposed);
    if (rc < 0 && rc != -EINVAL) log_error("cannot listen on %s: %s", address, strerror(-rc));
    return rc;
}

void gateway_listener_close(struct gateway_listener *listener)
{
    if (listener->fd < 0) return;
    close(listener->fd);
    listener->fd = -1;
    if (listener->is_unix) unlink(listener->address);
}
