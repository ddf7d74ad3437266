/* POST /v1/namespaces/{ns}/refresh/{key}: has the key fetched from the origin again. */
#include <sherd/origin.h>

#include "client/gateway/http/routes.h"

static void on_refreshed(struct sherd_op *op)
{
    struct http_request *r = op->context;

    if (op->outcome == SHERD_OK)
        http_reply_empty(r, MHD_HTTP_NO_CONTENT);
    else if (op->outcome == SHERD_UNSUPPORTED)
        http_fail(r, MHD_HTTP_BAD_REQUEST, "UNSUPPORTED", "the namespace has no origin");
    else
        http_fail_outcome(r, op->outcome);
}

static void run(struct http_request *r)
{
    struct sherd_op *op = r->state;

    *op = (struct sherd_op){
        .ns = r->ns, .key = http_view(&r->key), .done = on_refreshed, .context = r};
    http_request_await(r, sherd_refresh_submit(r->server->client, op));
}

const struct http_handler http_refresh = {.state_size = sizeof(struct sherd_op), .run = run};
