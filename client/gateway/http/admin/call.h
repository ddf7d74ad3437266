/* call.h - answers a request with the JSON that a blocking call of the library gives.
 *
 * The call runs in a helper thread with a client of its own. The process has a limit for such
 * calls, and a request beyond it gets 503. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_ADMIN_CALL_H
#define SHERD_CLIENT_GATEWAY_HTTP_ADMIN_CALL_H

#include "client/gateway/http/helper.h"
#include "client/gateway/http/request.h"

/* It is the handler's state, or the first member of that. */
struct http_call {
    struct http_helper helper;
    struct http_request *request;
    /* Runs in the helper's thread, and may read the request's `ns_name`, `key` and `state`. With OK
     * it sets `json`, which is the reply; NULL means no memory. Another outcome is the error. */
    enum sherd_outcome (*work)(struct http_call *call, struct sherd_client *client);
    uint32_t timeout_ms; /* of the client; 0: the gateway's */
    bool is_change;      /* see change.h */
    enum sherd_outcome outcome;
    json_t *json;
    const char *why; /* `work` may set it, as the message of the error */
};

/* For a handler's `run`, which has set `work`. It leads to a reply. */
void http_call_start(struct http_request *r, struct http_call *call);

#endif
