/* text.h - small steps of parsing that the files of this folder share. */
#ifndef SHERD_CLIENT_GATEWAY_S3_AUTH_TEXT_H
#define SHERD_CLIENT_GATEWAY_S3_AUTH_TEXT_H

#include <sherd/base.h>

struct sherd_bytes s3_span_of(const char *text);
bool s3_span_is(struct sherd_bytes span, const char *text);
bool s3_span_is_in_any_case(struct sherd_bytes span, const char *text);

/* Without spaces and tabs at its ends. */
struct sherd_bytes s3_span_trim(struct sherd_bytes span);

/* Returns what precedes the first `separator`, or everything, and leaves what follows in *rest. */
struct sherd_bytes s3_span_cut(struct sherd_bytes *rest, char separator);

/* Removes the prefix, if it is there. */
bool s3_span_skip(struct sherd_bytes *span, const char *prefix);

/* Only digits of the base, which is 10 or 16, and a value below 2^63. */
bool s3_span_to_number(struct sherd_bytes span, unsigned base, uint64_t *out);

/* Exactly 2 * `size` hexadecimal digits. */
bool s3_span_to_binary(struct sherd_bytes span, uint8_t *out, size_t size);

/* Takes one byte from a part of a URL, which is not empty, and undoes its escaping. A `+` stands
 * for a space only in a query. */
uint8_t s3_span_unescape_next(struct sherd_bytes *span, bool is_query);

#endif
