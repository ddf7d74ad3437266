/* parser.h - cuts a client's bytes into requests. It is pure, and allocates nothing.
 *
 * The first byte of a connection chooses between the binary protocol and lines, which may be text
 * and meta commands in any mix. A value is never read as commands, even if its request is refused,
 * as long as its size can be read. */
#ifndef SHERD_CLIENT_GATEWAY_MEMCACHED_PARSER_H
#define SHERD_CLIENT_GATEWAY_MEMCACHED_PARSER_H

#include "client/gateway/memcached/text.h"

/* All zero for a new connection. */
struct memcached_parser {
    bool has_begun, is_binary;
    size_t searched;  /* bytes in which the line does not end */
    size_t needed;    /* bytes that the request is known to have */
    uint64_t to_skip; /* bytes of a refused value that are still to come */
    size_t line_left; /* bytes of a retrieval's line, while its keys are handed out */
    struct memcached_retrieval retrieval;
};

/* Fills *r with the first request of `input`, which is not empty, and returns its size. Returns 0
 * if it is incomplete: call again with the same bytes and more. */
size_t memcached_parse(struct memcached_parser *p, struct sherd_bytes input,
                       struct memcached_request *r);

/* Appends the reply in the protocol of the request, unless the client asked for none. */
void memcached_write_reply(const struct memcached_request *r, const struct memcached_result *result,
                           struct gateway_buffer *out);

#endif
