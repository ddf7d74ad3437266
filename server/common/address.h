/* address.h - binds or connects a socket to an endpoint whose host may be a name. When ZeroMQ
 * binds, it takes a name for that of a network interface (see also client/net/lookup.h). */
#ifndef SHERD_SERVER_COMMON_ADDRESS_H
#define SHERD_SERVER_COMMON_ADDRESS_H

#include <stdint.h>

#include "client/base/conf.h"
#include "client/net/lookup.h"

/* All addresses of a name that this machine has are bound. Blocks while the name is looked up. 0,
 * or negative errno of the bind; -EADDRNOTAVAIL: it has none of them; -ENXIO: none was found. */
int sherd_address_bind(void *socket, const char *endpoint);

/* Connects a DEALER to each of the addresses. Returns how many attempts have begun. */
unsigned sherd_address_connect_all(void *socket, const struct sherd_addresses *addresses);

/* The same for any endpoint. It blocks while a name is looked up. */
unsigned sherd_address_connect(void *socket, const char *endpoint);

/* Returns 0 if every address of a TCP endpoint is on loopback, and -EPERM if not. It looks a name
 * up like sherd_address_bind(), and may return -ENXIO or -ENOMEM. */
int sherd_address_check_loopback(const char *endpoint);

/* The text for an error of these functions. */
const char *sherd_address_strerror(int rc);

/* Makes a bound socket listen on the addresses that its name is given later, too. It keeps the
 * earlier ones, and so their connections. All zero, it does nothing. */
struct sherd_address_follower {
    void *socket; /* NULL: there is no name to follow */
    char endpoint[SHERD_ENDPOINT_BYTES_MAX];
    bool needs_loopback; /* the server has no keys, and is not told that it needs none */
    bool has_warned;
    int lookup; /* its descriptor; negative: none */
    uint64_t due_ms;
};

void sherd_address_follower_init(struct sherd_address_follower *f, void *socket,
                                 const char *endpoint, const struct sherd_conf *conf);
void sherd_address_follower_fini(struct sherd_address_follower *f);

/* For each turn of the socket's thread; it never blocks. Returns whether it has used the socket,
 * which may swallow the news of a message. */
bool sherd_address_follow(struct sherd_address_follower *f, uint64_t now_ms);

#endif
