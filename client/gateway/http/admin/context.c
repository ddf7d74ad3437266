/* GET /context: what the servers measure, as `sherd context --json` prints it. */
#include <sherd/context.h>
#include <stdlib.h>

#include "client/gateway/http/admin/call.h"
#include "client/gateway/http/routes.h"

enum { NODE_TIMEOUT_MS = 1000, ALL_NODES = UINT16_MAX };

struct question {
    struct http_call call;
    uint64_t node, last_s;
};

static enum sherd_outcome ask(struct http_call *call, struct sherd_client *client)
{
    const struct question *q = (const struct question *)call;
    int node = q->node == ALL_NODES ? SHERD_CONTEXT_ALL_NODES : (int)q->node;
    enum sherd_outcome outcome;
    char *text;

    if (sherd_context_read(client, node, q->last_s * 1000, &outcome, &text) < 0)
        return SHERD_NO_MEMORY;
    if (text) call->json = json_loads(text, 0, NULL);
    free(text);
    return outcome;
}

static void run(struct http_request *r)
{
    struct question *q = r->state;

    *q = (struct question){
        .call = {.work = ask, .timeout_ms = NODE_TIMEOUT_MS},
          .node = ALL_NODES
    };
    if (http_request_number(r, "node", 0, SHERD_NODES_MAX - 1, &q->node) &&
        http_request_number(r, "last", 0, SHERD_CONTEXT_LAST_MS_MAX / 1000, &q->last_s))
        http_call_start(r, &q->call);
}

const struct http_handler http_get_context = {.state_size = sizeof(struct question), .run = run};
