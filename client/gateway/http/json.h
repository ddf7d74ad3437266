/* json.h - JSON bodies with limits, and any bytes within JSON.
 *
 * JSON strings hold only UTF-8. A member NAME that stands for bytes therefore has a second form,
 * NAME_base64. Replies use that only where the bytes are not UTF-8, and NAME is then null. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_JSON_H
#define SHERD_CLIENT_GATEWAY_HTTP_JSON_H

#include <jansson.h>
#include <sherd/sherd.h>

#include "client/gateway/core/buffer.h"

enum {
    HTTP_JSON_DEPTH_MAX = 8,
    HTTP_JSON_ELEMENTS_MAX = 65536, /* each takes far more memory than its text */
    HTTP_PROBLEM_SIZE = 256,
};

/* Why a request is refused. */
struct http_problem {
    enum sherd_outcome outcome;
    char text[HTTP_PROBLEM_SIZE];
};

/* Fills *problem, and returns false. */
bool http_problem_set(struct http_problem *problem, enum sherd_outcome outcome, const char *format,
                      ...) __attribute__((format(printf, 3, 4)));

/* Parses an object. Returns NULL if there is a problem. */
json_t *http_json_load(struct sherd_bytes text, struct http_problem *problem);

/* A member that is null counts as missing. */
json_t *http_json_get(const json_t *object, const char *name);

/* Checks that this is an object, and has no members but `names`, which are separated by spaces. */
bool http_json_has_only(json_t *object, const char *names, struct http_problem *problem);

/* Appends the bytes of the member `name`, which must be there in exactly one of its forms. */
bool http_json_get_bytes(const json_t *object, const char *name, struct gateway_buffer *out,
                         struct http_problem *problem);

/* These two return false if there is no memory. */
bool http_json_set_bytes(json_t *object, const char *name, struct sherd_bytes bytes);
bool http_json_set_version(json_t *object, struct sherd_version version);

/* Both append. The form for URLs has its own alphabet, and no padding. */
void http_base64_encode(struct sherd_bytes bytes, bool is_for_url, struct gateway_buffer *out);
bool http_base64_decode(struct sherd_bytes text, bool is_for_url, struct gateway_buffer *out);

#endif
