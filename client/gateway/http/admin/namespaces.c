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
    if (outcome == SHERD_OK && name[0] == '\0')
        *out = sherd_ns_list_json(all, count);
    else if (outcome == SHERD_OK && i < count)
        *out = describe_one(client, &all[i]);
    else if (outcome == SHERD_OK)
        outcome = SHERD_NO_NAMESPACE;
    free(all);
    return outcome;
}

static enum sherd_outcome describe(struct http_call *call, struct sherd_client *client)
{
    return http_namespace_describe(client, call->request->ns_name, &call->json);
}

static void run(struct http_request *r)
{
    struct http_call *call = r->state;

    call->work = describe;
    http_call_start(r, call);
}

const struct http_handler http_get_namespaces = {.state_size = sizeof(struct http_call),
                                                 .run = run};
