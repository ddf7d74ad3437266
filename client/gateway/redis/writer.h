/* writer.h - writes replies in RESP2 or RESP3.
 *
 * A type that only RESP3 has is written in RESP2 as Redis writes it there. Errors are remembered,
 * so a command writes its whole reply without checks. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_WRITER_H
#define SHERD_CLIENT_GATEWAY_REDIS_WRITER_H

#include "client/gateway/core/buffer.h"

enum { REDIS_REPLY_BYTES_MAX = 128 << 20 };

struct redis_writer {
    struct gateway_buffer *bytes;
    bool is_resp3;
    bool is_too_large; /* a string was left out because of REDIS_REPLY_BYTES_MAX */
};

void redis_write_ok(struct redis_writer *w);
/* Line breaks in a status or an error become spaces. An error begins with its code, as "ERR ". */
void redis_write_status(struct redis_writer *w, const char *text);
void redis_write_error(struct redis_writer *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

void redis_write_integer(struct redis_writer *w, int64_t number);
void redis_write_bulk(struct redis_writer *w, struct sherd_bytes bytes);
void redis_write_text(struct redis_writer *w, const char *text);            /* as a bulk string */
void redis_write_verbatim(struct redis_writer *w, struct sherd_bytes text); /* of the format txt */
void redis_write_null(struct redis_writer *w);
void redis_write_null_array(struct redis_writer *w);

/* Headers, which the elements follow. A map has two for each pair. */
void redis_write_array(struct redis_writer *w, size_t count);
void redis_write_set(struct redis_writer *w, size_t count);
void redis_write_map(struct redis_writer *w, size_t pairs);

#endif
