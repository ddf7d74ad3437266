/* /pools and /pools/{name}: what `sherd pool` does, with the same JSON. */
#include <sherd/pools.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/admin/call.h"
#include "client/gateway/http/routes.h"

enum { CHANGE_MS = 10000, TEXT_SIZE = 2048 };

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

    if (rc < 0) return SHERD_UNCERTAIN;
    if (q->result.why[0] != '\0') call->why = q->result.why;
    if (q->result.outcome == SHERD_DENIED)
        call->why = "only a gateway with an administrator's credential can change pools";
    if (q->result.outcome != SHERD_OK) return q->result.outcome;
    if (handler != &http_remove_pool) return describe(call, client);
    call->json = json_pack("{ss}", "removed", q->name);
    return SHERD_OK;
}

static bool copy_text(struct sherd_bytes text, char *out, size_t size)
{
    if (text.size >= size || (text.size != 0 && memchr(text.data, '\0', text.size))) return false;
    if (text.size != 0) memcpy(out, text.data, text.size);
    return true;
}

/* The body is gone when the helper runs, so its strings are copied. */
static bool read_member(struct http_request *r, const char *name, char room[TEXT_SIZE],
                        const char **out)
{
    const json_t *member = http_json_get(r->json, name);
    struct sherd_bytes text = {json_string_value(member), json_string_length(member)};

    if (!member) return true;
    *out = room;
    return (json_is_string(member) && copy_text(text, room, TEXT_SIZE)) ||
           http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                     "%s must be a string of fewer than %d bytes", name, TEXT_SIZE);
}

static bool read_spec(struct http_request *r, struct question *q)
{
    struct http_problem problem;

    if (!http_json_has_only(r->json, "nodes policy", &problem))
        return http_fail_problem(r, &problem);
    return read_member(r, "nodes", q->nodes, &q->spec.nodes) &&
           read_member(r, "policy", q->policy, &q->spec.policy);
}

static void run(struct http_request *r)
{
    struct question *q = r->state;

    q->call.work = r->handler == &http_get_pools ? describe : change;
    q->call.timeout_ms = r->handler == &http_get_pools ? 0 : CHANGE_MS;
    if (!copy_text(http_view(&r->key), q->name, sizeof(q->name)))
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                  "the name of a pool has 1 to 31 of a-z, 0-9, '.', '_' and '-'");
    else if (!r->handler->takes_json || read_spec(r, q))
        http_call_start(r, &q->call);
}

const struct http_handler http_get_pools = {.state_size = sizeof(struct question), .run = run};
const struct http_handler http_remove_pool = {.state_size = sizeof(struct question), .run = run};
const struct http_handler http_create_pool = {
    .state_size = sizeof(struct question), .takes_json = true, .run = run};
const struct http_handler http_set_pool = {
    .state_size = sizeof(struct question), .takes_json = true, .run = run};
