/* meta.h - the lines of memcached's meta protocol (mg, ms, md, ma, mn, me), and their replies. */
#ifndef SHERD_CLIENT_GATEWAY_MEMCACHED_META_H
#define SHERD_CLIENT_GATEWAY_MEMCACHED_META_H

#include "client/gateway/memcached/request.h"

/* Parses a line without its end into a zeroed request. Returns false, and leaves the request as it
 * is, if the line is no meta command. */
bool memcached_meta_parse(struct sherd_bytes line, struct memcached_request *r);

void memcached_meta_write(const struct memcached_request *r, const struct memcached_result *result,
                          struct gateway_buffer *out);

#endif
