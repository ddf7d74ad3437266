/* headers.h - the headers that describe a stored value: attributes, ETag and preconditions.
 *
 * The header Sherd-Meta-NAME stands for the attribute NAME, in lower case. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_HEADERS_H
#define SHERD_CLIENT_GATEWAY_HTTP_HEADERS_H

#include "client/gateway/http/request.h"

/* Appends the attributes that the request's headers give, or replies with an error. */
bool http_headers_get_attributes(struct http_request *r, struct gateway_buffer *out);

/* Adds headers to the reply. An attribute that no header can hold is left out. */
void http_headers_put_attributes(struct http_request *r, struct sherd_bytes attributes);
void http_headers_put_etag(struct http_request *r, struct sherd_version version);

enum http_verdict {
    HTTP_VERDICT_GO_ON,
    HTTP_VERDICT_NOT_MODIFIED,
    HTTP_VERDICT_FAILED, /* the error has been replied */
};

/* Evaluates If-Match and If-None-Match. `version` is NULL if the key has no value. */
enum http_verdict http_headers_judge(struct http_request *r, const struct sherd_version *version,
                                     bool is_write);

/* Whether Range applies: there is no If-Range, or it names this version. */
bool http_headers_allow_range(const struct http_request *r, struct sherd_version version);

bool http_fail_precondition(struct http_request *r);

#endif
