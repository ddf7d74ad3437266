/* GET /v1/namespaces/{ns}/where/{key} and /alloc/{key}. */
#include "client/base/location_json.h"
#include "client/gateway/http/routes.h"

static void on_explained(struct sherd_op *op)
{
    struct http_request *r = op->context;
    bool is_write = r->handler == &http_get_alloc;
    struct sherd_location location;
    enum sherd_outcome outcome =
        is_write ? sherd_alloc_of(op, &location) : sherd_where_of(op, &location);

    sherd_value_fini(&op->result);
    if (outcome == SHERD_OK)
        http_reply_json(r, MHD_HTTP_OK, sherd_location_json(&location, is_write));
    else
        http_fail_outcome(r, outcome);
}

static void run(struct http_request *r)
{
    struct sherd_op *op = r->state;

    op->kind = SHERD_OP_EXPLAIN;
    http_request_submit(r, op, on_explained);
}

const struct http_handler http_get_where = {.state_size = sizeof(struct sherd_op), .run = run};
const struct http_handler http_get_alloc = {.state_size = sizeof(struct sherd_op), .run = run};
