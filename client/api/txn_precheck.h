/* txn_precheck.h - finds out, before any value is sent, that a commit would fail.
 *
 * A commit sends all values at once, and servers evict from caches to make space for them. That is
 * not undone if the commit fails. Safety does not depend on this check: the commit repeats it. */
#ifndef SHERD_CLIENT_API_TXN_PRECHECK_H
#define SHERD_CLIENT_API_TXN_PRECHECK_H

#include "client/api/txn_keys.h"

/* All keys must have the numbers of their namespaces. *out is SHERD_OK unless the commit would
 * fail. Takes half of `operation_ms` at most. 0, or negative errno. */
int sherd_txn_precheck(struct sherd_client *c, const struct sherd_txn_keys *keys,
                       uint32_t operation_ms, struct sherd_txn_verdict *out);

#endif
