/* /pools and /pools/{name}: what `sherd pool` does, with the same JSON. */
#include <sherd/pools.h>
#include <stdlib.h>

#include "client/gateway/http/admin/change.h"
#include "client/gateway/http/routes.h"

enum { TEXT_SIZE = 2048 };

struct question {
    struct http_call call;
    char name[SHERD_NS_NAME_SIZE]; /* empty: all pools */
    char nodes[TEXT_SIZE], policy[TEXT_SIZE];
    struct sherd_pool_spec spec;
    struct sherd_member_result result;
};

static enum sherd_outcome describe(struct http_call *call, struct sherd_client *client)
{
    const struct question *q = (const struct question *)call;
    enum sherd_outcome outcome;
    char *text;

    if (sherd_pool_describe(client, q->name[0] != '\0' ? q->name : NULL, &outcome, &text) < 0)
        return SHERD_NO_MEMORY;
    if (outcome == SHERD_NOT_FOUND) call->why = "there is no such pool";
    if (text) call->json = json_loads(text, 0, NULL);
    free(text);
    return outcome;
}

static enum sherd_outcome change(struct http_call *call, struct sherd_client *client)
{
    struct question *q = (struct question *)call;
    const struct http_handler *handler = call->request->handler;
    int rc = handler == &http_create_pool ? sherd_pool_create(client, q->name, &q->spec, &q->result)
             : handler == &http_set_pool  ? sherd_pool_set(client, q->name, &q->spec, &q->result)
                                          : sherd_pool_remove(client, q->name, &q->result);
    enum sherd_outcome outcome = http_change_outcome(call, rc, &q->result);

    if (outcome != SHERD_OK) return outcome;
    if (handler != &http_remove_pool) return describe(call, client);
    call->json = json_pack("{ss}", "removed", q->name);
    return SHERD_OK;
}

static bool read_spec(struct http_request *r, struct question *q)
{
    struct http_problem problem;

    if (!http_json_has_only(r->json, "nodes policy", &problem))
        return http_fail_problem(r, &problem);
    return http_change_read_member(r, "nodes", q->nodes, TEXT_SIZE, &q->spec.nodes) &&
           http_change_read_member(r, "policy", q->policy, TEXT_SIZE, &q->spec.policy);
}

static void run(struct http_request *r)
{
    struct question *q = r->state;

    q->call.work = r->handler == &http_get_pools ? describe : change;
    if (!http_change_read_name(r, q->name, sizeof(q->name),
                               "the name of a pool has 1 to 31 of a-z, 0-9, '.', '_' and '-'"))
        return;
    if (r->handler == &http_get_pools)
        http_call_start(r, &q->call);
    else if (!r->handler->takes_json || read_spec(r, q))
        http_change_start(r, &q->call);
}

const struct http_handler http_get_pools = {.state_size = sizeof(struct question), .run = run};
const struct http_handler http_remove_pool = {.state_size = sizeof(struct question), .run = run};
const struct http_handler http_create_pool = {
    .state_size = sizeof(struct question), .takes_json = true, .run = run};
const struct http_handler http_set_pool = {
    .state_size = sizeof(struct question), .takes_json = true, .run = run};
