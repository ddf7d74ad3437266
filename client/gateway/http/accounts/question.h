/* question.h - what the routes of accounting share: a call of sherd/accounts.h, and its reply. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_ACCOUNTS_QUESTION_H
#define SHERD_CLIENT_GATEWAY_HTTP_ACCOUNTS_QUESTION_H

#include <sherd/accounts.h>

#include "client/gateway/http/admin/call.h"
#include "coord/ledger/entry.h"

/* It is the handler's state, or the first member of that. */
struct http_account_question {
    struct http_call call;
    struct sherd_account_result result;
    char tenant[SHERD_LEDGER_NAME_BYTES];
};

/* Copies the name in the path to `tenant`. Has replied with an error if it returns false. */
bool http_account_read_tenant(struct http_request *r, struct http_account_question *q);

/* For `work`: takes over `result` from a call that returned `rc`, and returns its outcome. The JSON
 * of the result becomes the reply, in place of any earlier one. */
enum sherd_outcome http_account_take(struct http_account_question *q, int rc);

#endif
