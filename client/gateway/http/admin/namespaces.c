/* The rules of namespaces, as `sherd ns list --json` and `sherd ns show --json` print them. */
#include <sherd/origin.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/ns_json.h"
#include "client/gateway/http/admin/call.h"
#include "client/gateway/http/routes.h"

static enum sherd_outcome describe_one(struct http_call *call, struct sherd_client *client,
                                       const struct sherd_ns *all, size_t count)
{
    const struct sherd_ns *ns = all;
    enum sherd_outcome outcome = SHERD_OK;
    uint64_t unwritten = 0;

    while (ns < all + count && strcmp(ns->name, call->request->ns_name) != 0)
        ns++;
    if (ns == all + count) return SHERD_NO_NAMESPACE;

    bool is_known = !sherd_ns_may_have_journal(ns) ||
                    (sherd_count_unwritten(client, call->request->ns, &unwritten, &outcome) == 0 &&
                     outcome == SHERD_OK);

    call->json = sherd_ns_json_with_unwritten(ns, is_known ? &unwritten : NULL);
    return SHERD_OK;
}

static enum sherd_outcome describe(struct http_call *call, struct sherd_client *client)
{
    struct sherd_ns *all = calloc(SHERD_NS_MAX, sizeof(*all));
    enum sherd_outcome outcome = SHERD_OK;
    size_t count = 0;

    if (!all || sherd_ns_list(client, all, &count, &outcome) < 0) outcome = SHERD_NO_MEMORY;
    if (outcome == SHERD_OK && call->request->ns_name[0] != '\0')
        outcome = describe_one(call, client, all, count);
    else if (outcome == SHERD_OK)
        call->json = sherd_ns_list_json(all, count);
    free(all);
    return outcome;
}

static void run(struct http_request *r)
{
    struct http_call *call = r->state;

    call->work = describe;
    http_call_start(r, call);
}

const struct http_handler http_get_namespaces = {.state_size = sizeof(struct http_call),
                                                 .run = run};
