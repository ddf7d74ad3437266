/* lookup.h - the IPv4 addresses (tcp.h) of an endpoint's host name. Any thread.
 *
 * ZeroMQ would look a name up at each attempt to connect, in the thread that moves the messages of
 * all sockets: with one node down, a silent name server would stop them all. So it is given
 * addresses only, and a name is looked up by a thread of its own, which nobody ever waits for. */
#ifndef SHERD_CLIENT_NET_LOOKUP_H
#define SHERD_CLIENT_NET_LOOKUP_H

#include <netdb.h>
#include <stdbool.h>

#include "coord/base/limits.h"

/* Whether the endpoint is tcp://name:port. The functions below take only such. */
bool sherd_lookup_is_name(const char *endpoint);

/* Blocks. *out is for freeaddrinfo(). 0, -ENOMEM; -ENXIO: no address was found. */
int sherd_lookup_now(const char *endpoint, struct addrinfo **out);

/* The endpoint with this address in the place of its name. */
void sherd_lookup_spell(const char *endpoint, const struct addrinfo *address,
                        char out[SHERD_ENDPOINT_BYTES_MAX]);

/* Returns a descriptor that becomes readable when the answer is there; the caller closes it, at any
 * time. Or negative errno: -EMFILE, -ENOMEM; -EAGAIN: no thread is to be had. */
int sherd_lookup_begin(const char *endpoint);

/* The endpoint with its first address, once. 0; -EAGAIN: not yet; -ENXIO: none was found. */
int sherd_lookup_take(int lookup, char out[SHERD_ENDPOINT_BYTES_MAX]);

#endif
