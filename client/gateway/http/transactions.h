/* transactions.h - the transactions that HTTP clients have started and not yet ended.
 *
 * Each is a plan: a condition for each key that it has read, and its writes. The cluster learns of
 * it only at the commit. Any thread may call these functions, because the requests of one
 * transaction may come over different connections. Where a function returns false, *problem is
 * filled; NOT_FOUND there means that no such transaction is open. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_TRANSACTIONS_H
#define SHERD_CLIENT_GATEWAY_HTTP_TRANSACTIONS_H

#include "client/gateway/core/limits.h"
#include "client/gateway/core/users.h"
#include "client/gateway/http/plan.h"

enum {
    HTTP_TRANSACTIONS_MAX = 1024,
    HTTP_TRANSACTION_ID_SIZE = 33,
};

struct http_transactions;

/* Their memory is counted in `counters`. Returns NULL if there is no memory. */
struct http_transactions *http_transactions_new(struct gateway_counters *counters);
void http_transactions_free(struct http_transactions *all);

/* Drops those whose time is over. Returns when the next one's is, or UINT64_MAX. */
uint64_t http_transactions_expire(struct http_transactions *all, uint64_t now_ms);

/* It ends once its owner has not used it for `idle_ms`. Returns false if too many are open, or
 * there is no memory. */
bool http_transactions_start(struct http_transactions *all, uint32_t idle_ms,
                             const struct gateway_login *owner, char id[HTTP_TRANSACTION_ID_SIZE]);

/* Each request calls this first. The transaction of another login counts as one that is not open.
 */
bool http_transactions_use(struct http_transactions *all, struct sherd_bytes id,
                           const struct gateway_login *login, struct http_problem *problem);

/* Adds a PUT, or the CHECK for what was read, and may take over the step's bytes. CONFLICT: the key
 * was read before, and has changed since. */
bool http_transactions_add(struct http_transactions *all, struct sherd_bytes id,
                           struct http_step *step, struct http_problem *problem);

/* Sets *is_written if the transaction has written this key, and then appends the value. */
bool http_transactions_read(struct http_transactions *all, struct sherd_bytes id,
                            struct http_step *step, bool *is_written, struct http_problem *problem);

/* Ends the transaction, and hands its plan to the caller. */
bool http_transactions_take(struct http_transactions *all, struct sherd_bytes id,
                            struct http_plan *out, struct http_problem *problem);

#endif
