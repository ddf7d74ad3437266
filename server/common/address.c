#include "server/common/address.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <zmq.h>

#include "client/base/log.h"
#include "client/base/loopback.h"
#include "client/net/lookup.h"

static int bind_one(void *socket, const char *endpoint, const struct addrinfo *a)
{
    char numeric[SHERD_ENDPOINT_BYTES_MAX];

    sherd_lookup_spell(endpoint, a, numeric);
    if (zmq_bind(socket, numeric) < 0) return -errno;
    /* Logged, as a name may stand for a loopback address: on Debian the machine's own does. */
    log_info("%s is %s", endpoint, numeric);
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
    struct addrinfo *list = NULL;
    int rc = sherd_lookup_now(endpoint, &list);

    if (rc < 0) return rc;
    rc = bind_all(socket, endpoint, list);
    freeaddrinfo(list);
    return rc;
}

int sherd_address_bind(void *socket, const char *endpoint)
{
    if (sherd_lookup_is_name(endpoint)) return bind_name(socket, endpoint);
    return zmq_bind(socket, endpoint) < 0 ? -errno : 0;
}

static int parse_numeric(const char *endpoint, struct addrinfo **out)
{
    const struct addrinfo wanted = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    const char *begin = endpoint + strlen("tcp://"), *end = strrchr(endpoint, ':');
    char host[SHERD_ENDPOINT_BYTES_MAX];

    if (*begin == '[') {
        begin++;
        end--;
    }
    snprintf(host, sizeof(host), "%.*s", (int)(end - begin), begin);

    int rc = getaddrinfo(host, NULL, &wanted, out);

    if (rc == EAI_MEMORY) return -ENOMEM;
    return rc == 0 ? 0 : -EINVAL;
}

int sherd_address_check_loopback(const char *endpoint)
{
    struct addrinfo *list = NULL;
    int rc = sherd_lookup_is_name(endpoint) ? sherd_lookup_now(endpoint, &list)
                                            : parse_numeric(endpoint, &list);

    if (rc < 0) return rc;
    for (const struct addrinfo *a = list; a; a = a->ai_next)
        if (!sherd_is_loopback(a->ai_addr)) rc = -EPERM;
    freeaddrinfo(list);
    return rc;
}

const char *sherd_address_strerror(int rc)
{
    return rc == -ENXIO ? "no IPv4 address was found for the name" : zmq_strerror(-rc);
}
