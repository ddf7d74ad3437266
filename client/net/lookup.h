/* lookup.h - the addresses of an endpoint's host name. Any thread.
 *
 * ZeroMQ would look a name up at each attempt to connect, in the thread that moves the messages of
 * all sockets: with one node down, a silent name server would stop them all. It would also try only
 * one address, of one family. So it is given addresses only, and a name is looked up by a thread of
 * its own, which nobody ever waits for. */
#ifndef SHERD_CLIENT_NET_LOOKUP_H
#define SHERD_CLIENT_NET_LOOKUP_H

#include <stdbool.h>

#include "coord/base/limits.h"

enum { SHERD_ADDRESSES_MAX = 16, SHERD_ADDRESS_BYTES_MAX = 64 };

/* An endpoint with each of its addresses in the place of its name. None comes twice, and those of
 * IPv4 come first. Link-local ones of IPv6 are left out, as they mean nothing to other hosts. */
struct sherd_addresses {
    unsigned count; /* at least 1 */
    char list[SHERD_ADDRESSES_MAX][SHERD_ADDRESS_BYTES_MAX];
};

/* Whether the endpoint is tcp://name:port. The functions below take only such. */
bool sherd_lookup_is_name(const char *endpoint);

/* Blocks. 0, -ENOMEM; -ENXIO: no address was found. */
int sherd_lookup_all(const char *endpoint, struct sherd_addresses *out);

/* Returns a descriptor that becomes readable when the answer is there; the caller closes it, at any
 * time. Or negative errno: -EMFILE, -ENOMEM; -EAGAIN: no thread is to be had. */
int sherd_lookup_begin(const char *endpoint);

/* The answer, once. 0; -EAGAIN: not yet; -ENXIO: no address was found. */
int sherd_lookup_take(int lookup, struct sherd_addresses *out);

#endif
