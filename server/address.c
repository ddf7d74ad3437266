#include "server/address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include "client/log.h"
#include "client/tcp.h"
#include "coord/limits.h"

static const char scheme[] = "tcp://";

static int bind_one(void *socket, const char *endpoint, const struct addrinfo *a)
{
    const struct sockaddr_in *address = (const void *)a->ai_addr;
    char host[INET_ADDRSTRLEN], numeric[SHERD_ENDPOINT_BYTES_MAX];

    inet_ntop(AF_INET, &address->sin_addr, host, sizeof(host));
    snprintf(numeric, sizeof(numeric), "%s%s%s", scheme, host, strrchr(endpoint, ':'));
    if (zmq_bind(socket, numeric) < 0) return -errno;
    /* Logged, as a name may stand for a loopback address: on Debian the machine's own does. */
    if (strcmp(numeric, endpoint) != 0) log_info("%s is %s", endpoint, host);
    return 0;
}

/* The hosts file may name an address twice. */
static bool is_repeated(const struct addrinfo *list, const struct addrinfo *a)
{
    for (; list != a; list = list->ai_next)
        if (memcmp(list->ai_addr, a->ai_addr, a->ai_addrlen) == 0) return true;
    return false;
}

static int bind_all(void *socket, const char *endpoint, const struct addrinfo *list)
{
    bool is_bound = false;

    for (const struct addrinfo *a = list; a; a = a->ai_next) {
        int rc;

        if (is_repeated(list, a)) continue;
        rc = bind_one(socket, endpoint, a);
        if (rc < 0 && rc != -EADDRNOTAVAIL) return rc;
        if (rc == 0) is_bound = true;
    }
    return is_bound ? 0 : -EADDRNOTAVAIL;
}

static int bind_name(void *socket, const char *endpoint)
{
    const struct addrinfo wanted = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    const char *begin = endpoint + strlen(scheme);
    char host[SHERD_ENDPOINT_BYTES_MAX];
    struct addrinfo *list = NULL;
    int rc;

    snprintf(host, sizeof(host), "%.*s", (int)strcspn(begin, ":"), begin);
    rc = getaddrinfo(host, NULL, &wanted, &list);
    if (rc != 0) return rc == EAI_MEMORY ? -ENOMEM : -ENXIO;
    rc = bind_all(socket, endpoint, list);
    freeaddrinfo(list);
    return rc;
}

int sherd_address_bind(void *socket, const char *endpoint)
{
    if (strncmp(endpoint, scheme, strlen(scheme)) == 0 && !sherd_tcp_is_ipv6(endpoint))
        return bind_name(socket, endpoint);
    return zmq_bind(socket, endpoint) < 0 ? -errno : 0;
}
