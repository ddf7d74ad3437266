#include "client/gateway/http/accounts/question.h"

#include <stdlib.h>

#include "client/gateway/http/admin/change.h"

bool http_account_read_tenant(struct http_request *r, struct http_account_question *q)
{
    return http_change_read_name(r, q->tenant, sizeof(q->tenant), "no tenant can have this name");
}

enum sherd_outcome http_account_take(struct http_account_question *q, int rc)
{
    if (rc < 0) return q->call.is_change ? SHERD_UNCERTAIN : SHERD_NO_MEMORY;
    json_decref(q->call.json);
    q->call.json = q->result.json ? json_loads(q->result.json, 0, NULL) : NULL;
    free(q->result.json);
    q->result.json = NULL;
    q->call.why = q->result.why[0] != '\0' ? q->result.why : NULL;
    return q->result.outcome;
}
