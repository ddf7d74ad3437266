#include "server/common/address.h"

#include <bsd/string.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <zmq.h>

#include "client/base/log.h"
#include "client/base/loopback.h"
#include "client/net/tcp.h"

enum { FOLLOW_MS = 3000, ANSWER_MS = 50 }; /* between two look-ups, and two looks for an answer */

/* Binding and connecting */

static int bind_one(void *socket, const char *endpoint, const char *address)
{
    sherd_tcp_set_options(socket, address);
    /* Without IPv6 in the kernel, ZeroMQ takes the address for the name of an interface. */
    if (zmq_bind(socket, address) < 0)
        return errno == ENODEV || errno == EAFNOSUPPORT ? -EADDRNOTAVAIL : -errno;
    /* Logged, as a name may stand for a loopback address: on Debian the machine's own does. */
    log_info("%s is %s", endpoint, address);
    return 0;
}

static int bind_name(void *socket, const char *endpoint)
{
    struct sherd_addresses found;
    int rc = sherd_lookup_all(endpoint, &found);
    bool is_bound = false;

    if (rc < 0) return rc;
    for (unsigned i = 0; i < found.count; i++) {
        rc = bind_one(socket, endpoint, found.list[i]);
        if (rc < 0 && rc != -EADDRNOTAVAIL) return rc;
        if (rc == 0) is_bound = true;
    }
    return is_bound ? 0 : -EADDRNOTAVAIL;
}

int sherd_address_bind(void *socket, const char *endpoint)
{
    if (sherd_lookup_is_name(endpoint)) return bind_name(socket, endpoint);
    return zmq_bind(socket, endpoint) < 0 ? -errno : 0;
}

static bool connect_one(void *socket, const char *address)
{
    sherd_tcp_set_options(socket, address);
    return zmq_connect(socket, address) == 0;
}

unsigned sherd_address_connect_all(void *socket, const struct sherd_addresses *addresses)
{
    unsigned count = 0;

    for (unsigned i = 0; i < addresses->count; i++)
        count += connect_one(socket, addresses->list[i]);
    return count;
}

unsigned sherd_address_connect(void *socket, const char *endpoint)
{
    struct sherd_addresses found;

    if (!sherd_lookup_is_name(endpoint)) return connect_one(socket, endpoint);
    return sherd_lookup_all(endpoint, &found) < 0 ? 0 : sherd_address_connect_all(socket, &found);
}

/* Checking */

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

static int check_numeric(const char *endpoint)
{
    struct addrinfo *parsed = NULL;
    int rc = parse_numeric(endpoint, &parsed);

    if (rc < 0) return rc;
    if (!sherd_is_loopback(parsed->ai_addr)) rc = -EPERM;
    freeaddrinfo(parsed);
    return rc;
}

int sherd_address_check_loopback(const char *endpoint)
{
    struct sherd_addresses found;

    if (!sherd_lookup_is_name(endpoint)) return check_numeric(endpoint);

    int rc = sherd_lookup_all(endpoint, &found);
    for (unsigned i = 0; rc == 0 && i < found.count; i++)
        rc = check_numeric(found.list[i]);
    return rc;
}

const char *sherd_address_strerror(int rc)
{
    return rc == -ENXIO ? "no address was found for the name" : zmq_strerror(-rc);
}

/* Following a name */

void sherd_address_follower_init(struct sherd_address_follower *f, void *socket,
                                 const char *endpoint, const struct sherd_conf *conf)
{
    *f = (struct sherd_address_follower){
        .socket = sherd_lookup_is_name(endpoint) ? socket : NULL,
        .needs_loopback = conf->credential[0] == '\0' && !conf->is_security_none,
        .lookup = -1,
    };
    strlcpy(f->endpoint, endpoint, sizeof(f->endpoint));
}

static void end_lookup(struct sherd_address_follower *f)
{
    if (f->lookup >= 0) close(f->lookup);
    f->lookup = -1;
}

void sherd_address_follower_fini(struct sherd_address_follower *f)
{
    if (f->socket) end_lookup(f);
}

/* A bind fails where the socket listens already, and where the address is another machine's. */
static void bind_new(struct sherd_address_follower *f, const char *address)
{
    int rc = f->needs_loopback ? check_numeric(address) : 0;

    if (rc == 0) bind_one(f->socket, f->endpoint, address);
    if (rc != -EPERM || f->has_warned) return;
    log_warn("%s has become %s, which is not on loopback; a server without keys does not listen "
             "there",
             f->endpoint, address);
    f->has_warned = true;
}

bool sherd_address_follow(struct sherd_address_follower *f, uint64_t now_ms)
{
    struct sherd_addresses found;

    if (!f->socket || now_ms < f->due_ms) return false;
    if (f->lookup < 0) f->lookup = sherd_lookup_begin(f->endpoint);

    int rc = f->lookup < 0 ? -ENXIO : sherd_lookup_take(f->lookup, &found);

    f->due_ms = now_ms + (rc == -EAGAIN ? ANSWER_MS : FOLLOW_MS);
    if (rc != -EAGAIN) end_lookup(f);
    for (unsigned i = 0; rc == 0 && i < found.count; i++)
        bind_new(f, found.list[i]);
    return rc == 0;
}
