/* GET /v1/tenants, /v1/tenants/NAME and its statement.
 *
 * The gateway's own credential may read every account, so it is this file that keeps a user who is
 * no administrator to the tenant that it belongs to. */
#include <bsd/string.h>

#include "client/gateway/http/accounts/question.h"
#include "client/gateway/http/routes.h"

enum { ENTRIES_DEFAULT = 100, ENTRIES_MAX = 1000 };

struct question {
    struct http_account_question base;
    bool is_admin;
    char user[SHERD_USER_NAME_SIZE];
    uint64_t before, limit;
};

static bool may_see(const struct question *q, const json_t *tenant)
{
    const json_t *users = json_object_get(tenant, "users");

    for (size_t i = 0; i < json_array_size(users); i++) {
        const char *name = json_string_value(json_array_get(users, i));

        if (name && strcmp(name, q->user) == 0) return true;
    }
    return q->is_admin;
}

static enum sherd_outcome list(struct http_call *call, struct sherd_client *client)
{
    struct question *q = (struct question *)call;
    enum sherd_outcome outcome =
        http_account_take(&q->base, sherd_tenant_describe(client, NULL, &q->base.result));
    json_t *tenants = json_object_get(call->json, "tenants");

    for (size_t i = json_array_size(tenants); i > 0; i--)
        if (!may_see(q, json_array_get(tenants, i - 1))) json_array_remove(tenants, i - 1);
    return outcome;
}

/* A refusal does not tell whether the tenant exists. */
static enum sherd_outcome show(struct http_call *call, struct sherd_client *client)
{
    struct question *q = (struct question *)call;
    enum sherd_outcome outcome =
        http_account_take(&q->base, sherd_tenant_describe(client, q->base.tenant, &q->base.result));

    if (outcome == SHERD_OK && !call->json) return SHERD_NO_MEMORY;
    if ((outcome != SHERD_OK && outcome != SHERD_NOT_FOUND) || may_see(q, call->json))
        return outcome;
    call->why = "only an administrator and the tenant's own users may see its account";
    return SHERD_DENIED;
}

static enum sherd_outcome show_statement(struct http_call *call, struct sherd_client *client)
{
    struct question *q = (struct question *)call;
    enum sherd_outcome outcome = q->is_admin ? SHERD_OK : show(call, client);

    if (outcome != SHERD_OK) return outcome;
    return http_account_take(&q->base, sherd_tenant_statement(client, q->base.tenant, q->before,
                                                              (uint32_t)q->limit, &q->base.result));
}

static void run(struct http_request *r)
{
    struct question *q = r->state;

    q->base.call.work = r->handler == &http_list_tenants ? list
                        : r->handler == &http_get_tenant ? show
                                                         : show_statement;
    q->is_admin = http_is_admin(r);
    strlcpy(q->user, r->pass.login.name, sizeof(q->user));
    q->limit = ENTRIES_DEFAULT;
    if (http_account_read_tenant(r, &q->base) &&
        http_request_number(r, "before", 1, INT64_MAX, &q->before) &&
        http_request_number(r, "limit", 1, ENTRIES_MAX, &q->limit))
        http_call_start(r, &q->base.call);
}

const struct http_handler http_list_tenants = {.state_size = sizeof(struct question), .run = run};
const struct http_handler http_get_tenant = {.state_size = sizeof(struct question), .run = run};
const struct http_handler http_get_statement = {.state_size = sizeof(struct question), .run = run};
