/* parser.h - splits a Redis client's bytes into the arguments of its commands.
 *
 * It reads both forms of a request: an array of bulk strings, and an inline command, which is one
 * line of words. It does no I/O. A request may arrive in any pieces, and the time for it stays
 * linear in its size. It allocates only for bytes that have arrived. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_PARSER_H
#define SHERD_CLIENT_GATEWAY_REDIS_PARSER_H

#include "client/gateway/core/buffer.h"

enum {
    REDIS_ARGUMENTS_MAX = 1 << 20,
    REDIS_INLINE_BYTES_MAX = 64 << 10,
    REDIS_PARSER_ERROR_SIZE = 96,
};

/* How far an incomplete request has been checked. All zero at the beginning of a request. */
struct redis_parser {
    size_t at;
    uint32_t left; /* bulk strings */
};

/* The result of a parse. Zero it first; it can be used for many requests, of any connections. */
struct redis_parsed {
    size_t size; /* of the request in the input */
    /* They borrow from the input or from this struct. An empty request has none, and no reply. */
    struct sherd_bytes *args;
    size_t count;
    char error[REDIS_PARSER_ERROR_SIZE]; /* the text of an error reply, without its prefix */

    /* For parser.c. */
    struct gateway_buffer list, words;
};

enum redis_parse_result {
    REDIS_PARSE_MORE,  /* call again with the same bytes and more, at any address */
    REDIS_PARSE_DONE,  /* the parser is ready for the next request */
    REDIS_PARSE_ERROR, /* the stream cannot be read any further */
};

/* Parses the first request in `input`. */
enum redis_parse_result redis_parse(struct redis_parser *parser, struct sherd_bytes input,
                                    struct redis_parsed *out);

void redis_parsed_fini(struct redis_parsed *parsed);

#endif
