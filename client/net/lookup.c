#include "client/net/lookup.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client/base/conf_values.h"
#include "client/base/host.h"
#include "client/net/tcp.h"

static const char scheme[] = "tcp://";

static void copy_host(const char *endpoint, char out[SHERD_ENDPOINT_BYTES_MAX])
{
    const char *host = endpoint + strlen(scheme);

    snprintf(out, SHERD_ENDPOINT_BYTES_MAX, "%.*s", (int)strcspn(host, ":"), host);
}

bool sherd_lookup_is_name(const char *endpoint)
{
    char host[SHERD_ENDPOINT_BYTES_MAX];
    struct in_addr address;

    if (!sherd_conf_is_endpoint(endpoint) || sherd_tcp_is_ipv6(endpoint)) return false;
    copy_host(endpoint, host);
    return inet_pton(AF_INET, host, &address) != 1;
}

/* Returns false for an address that is left out. */
static bool spell(const char *endpoint, const struct sockaddr *address,
                  char out[SHERD_ADDRESS_BYTES_MAX])
{
    const struct sockaddr_in *v4 = (const void *)address;
    const struct sockaddr_in6 *v6 = (const void *)address;
    bool is_ipv6 = address->sa_family == AF_INET6;
    char host[INET6_ADDRSTRLEN];

    if (is_ipv6 && IN6_IS_ADDR_LINKLOCAL(&v6->sin6_addr)) return false;
    inet_ntop(address->sa_family, is_ipv6 ? (const void *)&v6->sin6_addr : &v4->sin_addr, host,
              sizeof(host));
    return snprintf(out, SHERD_ADDRESS_BYTES_MAX, is_ipv6 ? "%s[%s]%s" : "%s%s%s", scheme, host,
                    strrchr(endpoint, ':')) < SHERD_ADDRESS_BYTES_MAX;
}

/* The hosts file may name an address twice. */
static bool has(const struct sherd_addresses *addresses, const char *address)
{
    for (unsigned i = 0; i < addresses->count; i++)
        if (strcmp(addresses->list[i], address) == 0) return true;
    return false;
}

static void add_family(const char *endpoint, const struct addrinfo *list, int family,
                       struct sherd_addresses *out)
{
    for (const struct addrinfo *a = list; a && out->count < SHERD_ADDRESSES_MAX; a = a->ai_next) {
        char *next = out->list[out->count];

        if (a->ai_family == family && spell(endpoint, a->ai_addr, next) && !has(out, next))
            out->count++;
    }
}

int sherd_lookup_all(const char *endpoint, struct sherd_addresses *out)
{
    const struct addrinfo wanted = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    char host[SHERD_ENDPOINT_BYTES_MAX];
    struct addrinfo *list = NULL;
    int rc;

    *out = (struct sherd_addresses){0};
    copy_host(endpoint, host);
    rc = getaddrinfo(host, NULL, &wanted, &list);
    if (rc != 0) return rc == EAI_MEMORY ? -ENOMEM : -ENXIO;
    add_family(endpoint, list, AF_INET, out);
    add_family(endpoint, list, AF_INET6, out);
    freeaddrinfo(list);
    return out->count > 0 ? 0 : -ENXIO;
}

/* Question and answer go through a pair of sockets: the thread shares no memory with its caller,
 * who may be gone. "None" is said too, as a forked child may keep this end open. */
static void *answer(void *descriptor)
{
    int end = (int)(intptr_t)descriptor;
    char endpoint[SHERD_ENDPOINT_BYTES_MAX] = "";
    struct sherd_addresses found = {0};

    if (recv(end, endpoint, sizeof(endpoint) - 1, 0) > 0) sherd_lookup_all(endpoint, &found);
    send(end, &found, sizeof(found), MSG_NOSIGNAL);
    close(end);
    return NULL;
}

int sherd_lookup_begin(const char *endpoint)
{
    pthread_t thread;
    int ends[2], rc;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) < 0)
        return -errno;
    rc = send(ends[0], endpoint, strlen(endpoint), MSG_NOSIGNAL) < 0 ? -errno : 0;
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): it is never followed */
    if (rc == 0) rc = sherd_host_start_thread(&thread, answer, (void *)(intptr_t)ends[1]);
    if (rc < 0) {
        close(ends[0]);
        close(ends[1]);
        return rc;
    }
    pthread_detach(thread);
    return ends[0];
}

int sherd_lookup_take(int lookup, struct sherd_addresses *out)
{
    ssize_t size = recv(lookup, out, sizeof(*out), 0);

    if (size < 0 && errno == EAGAIN) return -EAGAIN;
    return size == sizeof(*out) && out->count > 0 ? 0 : -ENXIO;
}
