/* address.h - binds a socket to an endpoint whose host may be a name. ZeroMQ looks names up only
 * when it connects: when it binds it takes one for that of a network interface. */
#ifndef SHERD_SERVER_COMMON_ADDRESS_H
#define SHERD_SERVER_COMMON_ADDRESS_H

/* A name stands for its IPv4 addresses (client/net/tcp.h); all that this machine has are bound.
 * Blocks while the name is looked up. 0, or negative errno of the bind; -EADDRNOTAVAIL: it has none
 * of them; -ENXIO: no address was found. */
int sherd_address_bind(void *socket, const char *endpoint);

/* Returns 0 if every address of a TCP endpoint is on loopback, and -EPERM if not. It looks a name
 * up like sherd_address_bind(), and may return -ENXIO or -ENOMEM. */
int sherd_address_check_loopback(const char *endpoint);

/* The text for an error of these functions. */
const char *sherd_address_strerror(int rc);

#endif
