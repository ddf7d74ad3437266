/* POST /v1/tenants/NAME/credit, /v1/tenants/NAME/settle and /v1/settle. */
#include "client/gateway/http/accounts/question.h"
#include "client/gateway/http/admin/change.h"
#include "client/gateway/http/routes.h"

enum { AMOUNT_SIZE = 32, REFERENCE_SIZE = 256 };

struct payment {
    struct http_account_question base;
    uint64_t amount;
    const char *reference; /* NULL, or reference_text */
    char reference_text[REFERENCE_SIZE];
};

static enum sherd_outcome pay(struct http_call *call, struct sherd_client *client)
{
    struct payment *p = (struct payment *)call;

    return http_account_take(&p->base, sherd_credit_add(client, p->base.tenant, p->amount,
                                                        p->reference, &p->base.result));
}

static bool read_amount(struct http_request *r, uint64_t *amount)
{
    char digits[AMOUNT_SIZE];
    const char *given = "";

    if (!http_change_read_member(r, "amount", digits, sizeof(digits), &given)) return false;
    return (http_parse_number(http_text(given), amount) && *amount != 0) ||
           http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                     "the amount must be a whole number above 0, with digits only");
}

static void add_credit(struct http_request *r)
{
    struct payment *p = r->state;
    struct http_problem problem;

    p->base.call.work = pay;
    if (!http_json_has_only(r->json, "amount reference", &problem))
        http_fail_problem(r, &problem);
    else if (http_account_read_tenant(r, &p->base) && read_amount(r, &p->amount) &&
             http_change_read_member(r, "reference", p->reference_text, REFERENCE_SIZE,
                                     &p->reference))
        http_change_start(r, &p->base.call);
}

static enum sherd_outcome settle(struct http_call *call, struct sherd_client *client)
{
    struct http_account_question *q = (struct http_account_question *)call;

    return http_account_take(
        q, sherd_settle(client, q->tenant[0] != '\0' ? q->tenant : NULL, &q->result));
}

static void begin_settling(struct http_request *r)
{
    struct http_account_question *q = r->state;

    q->call.work = settle;
    if (http_account_read_tenant(r, q)) http_change_start(r, &q->call);
}

const struct http_handler http_add_credit = {
    .state_size = sizeof(struct payment), .takes_json = true, .run = add_credit};
const struct http_handler http_settle = {.state_size = sizeof(struct http_account_question),
                                         .run = begin_settling};
