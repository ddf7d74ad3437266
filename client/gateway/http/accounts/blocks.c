/* GET /v1/ledger/blocks: blocks as `sherd ledger show --json` prints them. */
#include <stdlib.h>

#include "client/gateway/http/accounts/question.h"
#include "client/gateway/http/routes.h"
#include "client/report/ledger/json.h"

enum { BLOCKS_DEFAULT = 20, BLOCKS_MAX = 100 };

struct question {
    struct http_account_question base;
    uint64_t from, limit;
};

static json_t *json_of_blocks(struct sherd_bytes rest)
{
    json_t *blocks = json_array();

    while (rest.size != 0) {
        struct sherd_block block;

        if (json_array_append_new(blocks, sherd_ledger_block_json(rest)) != 0) {
            json_decref(blocks);
            return NULL;
        }
        if (!sherd_block_next(&rest, &block)) break; /* it was shown as not intact */
    }
    return blocks;
}

static enum sherd_outcome read_blocks(struct http_call *call, struct sherd_client *client)
{
    struct question *q = (struct question *)call;
    struct sherd_ledger_blocks blocks = {0};
    enum sherd_outcome outcome = http_account_take(
        &q->base, sherd_ledger_read(client, q->from, (uint32_t)q->limit, &blocks, &q->base.result));

    if (outcome == SHERD_OK)
        call->json = json_pack("{so, sI}", "blocks",
                               json_of_blocks((struct sherd_bytes){blocks.data, blocks.size}),
                               "next", (json_int_t)q->from + (json_int_t)blocks.count);
    free(blocks.data);
    return outcome;
}

static void run(struct http_request *r)
{
    struct question *q = r->state;

    q->base.call.work = read_blocks;
    q->limit = BLOCKS_DEFAULT;
    if (http_request_number(r, "from", 0, INT64_MAX, &q->from) &&
        http_request_number(r, "limit", 1, BLOCKS_MAX, &q->limit))
        http_call_start(r, &q->base.call);
}

const struct http_handler http_get_blocks = {.state_size = sizeof(struct question), .run = run};
