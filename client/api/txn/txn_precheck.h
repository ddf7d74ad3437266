/* txn_precheck.h - finds out, before any value is sent, that a commit would fail.
 *
 * A commit sends all values at once, and servers evict from caches to make space for them. That is
 * not undone if the commit fails. Safety does not depend on this check: the commit repeats it. */
#ifndef SHERD_CLIENT_API_TXN_PRECHECK_H
#define SHERD_CLIENT_API_TXN_PRECHECK_H

#include "client/api/client.h"
#include "client/api/txn/txn_keys.h"

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_txn_precheck {
    struct sherd_client *client;
    const struct sherd_txn_keys *keys; /* all have the numbers of their namespaces */
    sherd_txn_verdict_fn *done;
    void *context;

    struct sherd_wait wait;
    uint32_t timeout_ms;
    uint16_t pending; /* stats that are under way */
    struct sherd_txn_verdict verdict;
};

/* Calls `done`, at once if there is nothing to check. The verdict is SHERD_OK unless the commit
 * would fail. Takes half of `operation_ms` at most. */
void sherd_txn_precheck_start(struct sherd_txn_precheck *p, uint32_t operation_ms);

#endif
