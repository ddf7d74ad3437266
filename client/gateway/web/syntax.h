/* syntax.h - parsers for the parts of a request's head that libmicrohttpd leaves to its user.
 *
 * They are pure functions, and accept any bytes. */
#ifndef SHERD_CLIENT_GATEWAY_WEB_SYNTAX_H
#define SHERD_CLIENT_GATEWAY_WEB_SYNTAX_H

#include "client/gateway/core/buffer.h"

struct sherd_bytes http_text(const char *text);
bool http_bytes_equal(struct sherd_bytes a, struct sherd_bytes b);
bool http_text_is(struct sherd_bytes bytes, const char *text);

static inline struct sherd_bytes http_view(const struct gateway_buffer *b)
{
    return (struct sherd_bytes){b->data, b->size};
}

/* Takes what comes before the first `separator` off *rest, together with the separator. */
struct sherd_bytes http_split(struct sherd_bytes *rest, char separator);

/* Accepts decimal digits only. A number beyond UINT64_MAX counts as that. */
bool http_parse_number(struct sherd_bytes text, uint64_t *out);

/* Appends the decoded bytes. A plus sign stands for a space only in a query. Returns false if a
 * percent sign is not followed by two hexadecimal digits. */
bool http_percent_decode(struct sherd_bytes text, bool is_query, struct gateway_buffer *out);

/* What follows the scheme and the host of a target that is a whole URL, or else the target. */
const char *http_skip_origin(const char *target);

/* Matches a path against a pattern, in which "{ns}" stands for one segment and "{key}" for all the
 * rest. "{id}" is one segment that is not empty, and is returned as the key. Both results are still
 * encoded. */
bool http_path_matches(const char *pattern, struct sherd_bytes path, struct sherd_bytes *ns,
                       struct sherd_bytes *key);

/* Finds a parameter of a query. Its value is still encoded. */
bool http_query_find(struct sherd_bytes query, const char *name, struct sherd_bytes *value);

/* Whether each parameter is one of `names`, which are separated by spaces, and comes only once. */
bool http_query_has_only(struct sherd_bytes query, const char *names);

enum http_range {
    HTTP_RANGE_WHOLE, /* the header is to be ignored: it is malformed, or names several ranges */
    HTTP_RANGE_PART,
    HTTP_RANGE_OUTSIDE,
};

/* Applies a Range header to a value of `size` bytes. Sets the results only for HTTP_RANGE_PART. */
enum http_range http_parse_range(const char *header, uint64_t size, uint64_t *first,
                                 uint64_t *length);

enum http_match { HTTP_MATCH_MALFORMED, HTTP_MATCH_NO, HTTP_MATCH_YES };

/* Whether a list of entity tags, or "*", names `tag`. That has no quotes, and is NULL if there is
 * no value. A weak tag matches only with `allows_weak`. */
enum http_match http_match_tags(const char *list, const char *tag, bool allows_weak);

/* Whether sherd allows this key. */
bool http_is_key(struct sherd_bytes key);

/* Whether a Host header names this machine in a way that DNS cannot change. */
bool http_host_is_loopback(const char *host);

/* Whether these bytes can be sent as the name, or as the value, of a header. */
bool http_is_header_name(struct sherd_bytes name);
bool http_is_header_value(struct sherd_bytes value);

#endif
