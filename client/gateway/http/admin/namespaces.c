/* The rules of namespaces, as `sherd ns list --json` and `sherd ns show --json` print them. */
#include "client/gateway/http/admin/namespaces.h"

#include <sherd/origin.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/ns_json.h"
#include "client/gateway/http/admin/call.h"
#include "client/gateway/http/routes.h"

static json_t *describe_one(struct sherd_client *client, const struct sherd_ns *ns)
{
    enum sherd_outcome outcome = SHERD_OK;
    uint64_t unwritten = 0;
    uint32_t number = 0;
    bool is_known =
        !sherd_ns_may_have_journal(ns) ||
        (sherd_ns_find(client, ns->name, &number, &outcome) == 0 && outcome == SHERD_OK &&
         sherd_count_unwritten(client, number, &unwritten, &outcome) == 0 && outcome == SHERD_OK);

    return sherd_ns_json_with_unwritten(ns, is_known ? &unwritten : NULL);
}

enum sherd_outcome http_namespace_describe(struct sherd_client *client, const char *name,
                                           json_t **out)
{
    struct sherd_ns *all = calloc(SHERD_NS_MAX, sizeof(*all));
    enum sherd_outcome outcome = SHERD_OK;
    size_t count = 0, i = 0;

    if (!all || sherd_ns_list(client, all, &count, &outcome) < 0) outcome = SHERD_NO_MEMORY;
    while (outcome == SHERD_OK && i < count && strcmp(all[i].name, name) != 0)
        i++;
    if (outcome == SHERD_OK && i < count)
        *out = describe_one(client, &all[i]);
    else if (outcome == SHERD_OK)
        outcome = SHERD_NO_NAMESPACE;
    free(all);
    return outcome;
}

struct question {
    struct http_call call;
    struct sherd_user user;
};

static enum sherd_outcome describe(struct http_call *call, struct sherd_client *client)
{
    return http_namespace_describe(client, call->request->ns_name, &call->json);
}

/* Only those that the user may read. */
static enum sherd_outcome list(struct http_call *call, struct sherd_client *client)
{
    const struct question *q = (const struct question *)call;
    struct sherd_ns *all = calloc(SHERD_NS_MAX, sizeof(*all));
    enum sherd_outcome outcome = SHERD_OK;
    size_t count = 0, kept = 0;

    if (!all || sherd_ns_list(client, all, &count, &outcome) < 0) outcome = SHERD_NO_MEMORY;
    for (size_t i = 0; outcome == SHERD_OK && i < count; i++)
        if (sherd_user_may(&q->user, SHERD_ROLE_READER, all[i].name)) all[kept++] = all[i];
    if (outcome == SHERD_OK) call->json = sherd_ns_list_json(all, kept);
    free(all);
    return outcome;
}

static void run(struct http_request *r)
{
    struct question *q = r->state;

    q->call.work = r->ns_name[0] != '\0' ? describe : list;
    if (gateway_users_describe(r->server->gateway, &r->pass.login, &q->user))
        http_call_start(r, &q->call);
    else if (http_check_role(r, SHERD_ROLE_READER))
        http_fail_outcome(r, SHERD_DENIED);
}

const struct http_handler http_get_namespaces = {.state_size = sizeof(struct question), .run = run};
