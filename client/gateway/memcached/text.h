/* text.h - the lines of memcached's classic text protocol, and their replies. */
#ifndef SHERD_CLIENT_GATEWAY_MEMCACHED_TEXT_H
#define SHERD_CLIENT_GATEWAY_MEMCACHED_TEXT_H

#include "client/gateway/memcached/request.h"

/* What all keys of one get, gets, gat or gats have in common. */
struct memcached_retrieval {
    bool wants_cas, has_exptime, has_begun;
    int64_t exptime;
};

/* Parses a line without its end into a zeroed request. For a retrieval it only checks the line,
 * sets r->text.is_retrieval, fills *retrieval, and leaves the keys in *line. */
void memcached_text_parse(struct sherd_bytes *line, struct memcached_retrieval *retrieval,
                          struct memcached_request *r);

/* Makes the request for the first of a retrieval's `keys`, and returns how many bytes it took. */
size_t memcached_text_next_key(struct memcached_retrieval *retrieval, struct sherd_bytes keys,
                               struct memcached_request *r);

void memcached_text_write(const struct memcached_request *r, const struct memcached_result *result,
                          struct gateway_buffer *out);

#endif
