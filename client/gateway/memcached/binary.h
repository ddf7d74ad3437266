/* binary.h - the packets of memcached's binary protocol, and their replies. */
#ifndef SHERD_CLIENT_GATEWAY_MEMCACHED_BINARY_H
#define SHERD_CLIENT_GATEWAY_MEMCACHED_BINARY_H

#include "client/gateway/memcached/request.h"

enum { MEMCACHED_BINARY_MAGIC = 0x80 };

/* Parses a packet up to its value into a zeroed request, and returns the size of that part, or 0 if
 * it is incomplete. */
size_t memcached_binary_parse(struct sherd_bytes input, struct memcached_request *r);

void memcached_binary_write(const struct memcached_request *r,
                            const struct memcached_result *result, struct gateway_buffer *out);

#endif
