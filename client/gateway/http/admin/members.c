/* The routes that drain a node and take it back, and that pause and resume the rebalance. */
#include <sherd/rebalance.h>

#include "client/gateway/http/admin/change.h"
#include "client/gateway/http/routes.h"
#include "client/report/member.h"

struct question {
    struct http_call call;
    uint16_t node;
    struct sherd_member_result result;
};

static enum sherd_outcome change_node(struct http_call *call, struct sherd_client *client)
{
    struct question *q = (struct question *)call;
    struct sherd_member_spec spec = {.ends_drain = true};
    struct sherd_member_info info = {0};
    int rc = call->request->handler == &http_drain_node
                 ? sherd_member_drain(client, q->node, &q->result)
                 : sherd_member_set(client, q->node, &spec, &q->result);
    enum sherd_outcome outcome = http_change_outcome(call, rc, &q->result);

    if (outcome != SHERD_OK) return outcome;
    sherd_member_describe(client, q->node, &info);
    call->json = report_member_json(q->node, &info);
    return SHERD_OK;
}

static void run_node(struct http_request *r)
{
    struct question *q = r->state;

    q->call.work = change_node;
    if (http_change_read_node(r, &q->node)) http_change_start(r, &q->call);
}

static enum sherd_outcome change_rebalance(struct http_call *call, struct sherd_client *client)
{
    bool is_paused = call->request->handler == &http_pause_rebalance;
    enum sherd_outcome outcome = SHERD_OK;

    if (sherd_rebalance_pause(client, is_paused, &outcome) < 0) return SHERD_UNCERTAIN;
    call->json = json_pack("{sb}", "paused", is_paused);
    return outcome;
}

static void run_rebalance(struct http_request *r)
{
    struct http_call *call = r->state;

    call->work = change_rebalance;
    http_change_start(r, call);
}

const struct http_handler http_drain_node = {.state_size = sizeof(struct question),
                                             .run = run_node};
const struct http_handler http_activate_node = {.state_size = sizeof(struct question),
                                                .run = run_node};
const struct http_handler http_pause_rebalance = {.state_size = sizeof(struct http_call),
                                                  .run = run_rebalance};
const struct http_handler http_resume_rebalance = {.state_size = sizeof(struct http_call),
                                                   .run = run_rebalance};
