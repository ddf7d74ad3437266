/* GET /v1/accounting and /v1/namespaces/NS/quote: the prices, and what they come to. */
#include <string.h>

#include "client/base/conf.h"
#include "client/gateway/http/accounts/question.h"
#include "client/gateway/http/admin/change.h"
#include "client/gateway/http/routes.h"

enum { TEXT_SIZE = 32, SECOND_MS = 1000 };

struct state_question {
    struct http_account_question base;
    bool is_admin;
};

struct quote {
    struct http_account_question base;
    struct sherd_quote_spec spec;
    char code[TEXT_SIZE];
};

static enum sherd_outcome describe(struct http_call *call, struct sherd_client *client)
{
    struct state_question *q = (struct state_question *)call;
    enum sherd_outcome outcome =
        http_account_take(&q->base, sherd_accounting_describe(client, &q->base.result));

    if (!q->is_admin) {
        json_object_del(call->json, "paid_in");
        json_object_del(call->json, "operator");
    }
    return outcome;
}

static void get_accounting(struct http_request *r)
{
    struct state_question *q = r->state;

    q->base.call.work = describe;
    q->is_admin = http_is_admin(r);
    http_call_start(r, &q->base.call);
}

static enum sherd_outcome quote(struct http_call *call, struct sherd_client *client)
{
    struct quote *q = (struct quote *)call;
    enum sherd_outcome outcome = SHERD_OK;

    if (sherd_ns_find(client, call->request->ns_name, &q->spec.ns, &outcome) < 0)
        return SHERD_NO_MEMORY;
    if (outcome != SHERD_OK) return outcome;
    return http_account_take(&q->base, sherd_cost_quote(client, &q->spec, &q->base.result));
}

/* `out` is empty without such a parameter. */
static bool read_text(struct http_request *r, const char *name, char out[TEXT_SIZE])
{
    struct gateway_buffer text = {0};
    bool is_read = http_request_parameter(r, name, &text) &&
                   (http_change_copy_text(http_view(&text), out, TEXT_SIZE) ||
                    http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                              "'%s' must be a text of fewer than %d bytes", name, TEXT_SIZE));

    gateway_buffer_fini(&text);
    return is_read;
}

static bool read_spec(struct http_request *r, struct quote *q)
{
    char size[TEXT_SIZE], ttl[TEXT_SIZE];

    if (!read_text(r, "size", size) || !read_text(r, "ttl", ttl) || !read_text(r, "code", q->code))
        return false;
    if (sherd_parse_size(size, &q->spec.size) < 0)
        return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                         "'size' must be a size such as 4096 or 1MiB");
    if (ttl[0] != '\0' && sherd_parse_duration(ttl, SECOND_MS, &q->spec.ttl_ms) < 0)
        return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                         "'ttl' must be a time such as 3600 or 1h");

    char *space = strchr(q->code, ' '); /* a query's "4+2" is decoded as "4 2" */

    if (space) *space = '+';
    if (q->code[0] != '\0') q->spec.code = q->code;
    return true;
}

static void get_quote(struct http_request *r)
{
    struct quote *q = r->state;

    q->base.call.work = quote;
    if (read_spec(r, q)) http_call_start(r, &q->base.call);
}

const struct http_handler http_get_accounting = {.state_size = sizeof(struct state_question),
                                                 .run = get_accounting};
const struct http_handler http_get_quote = {.state_size = sizeof(struct quote), .run = get_quote};
