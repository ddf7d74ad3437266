/* txn_committer.h - commits a set of keys: runs the tasks that coord/operation/transaction.h asks
 * for, and tries again after a conflict while there is time.
 *
 * The outcome is known before all nodes have heard of it. The committer tells them in later polls
 * of the client, so it and its keys have to outlive the call that commits. */
#ifndef SHERD_CLIENT_API_TXN_COMMITTER_H
#define SHERD_CLIENT_API_TXN_COMMITTER_H

#include "client/api/txn/txn_deadline.h"
#include "client/api/txn/txn_keys.h"

struct sherd_committer;

/* Borrows `keys`, to which nothing may be added any more. NULL: no memory. */
struct sherd_committer *sherd_committer_new(struct sherd_client *client,
                                            struct sherd_txn_keys *keys,
                                            struct sherd_txn_deadline deadline);

/* Only when it is idle, or after the client's engine was closed. NULL is ignored. */
void sherd_committer_free(struct sherd_committer *c);

/* Begins the commit. Call it once, when the client has a map. `done` is called from a later poll,
 * as soon as the outcome is known. */
void sherd_committer_start(struct sherd_committer *c, sherd_txn_verdict_fn *done, void *context);

/* Makes the present try the last one, and lets it commit only if it has locked all keys. */
void sherd_committer_withdraw(struct sherd_committer *c);

/* How many writes of the last attempt met a competing writer. */
uint16_t sherd_committer_conflicts(const struct sherd_committer *c);

/* Calls `idle` as soon as nothing is under way, which may be at once. `idle` may free the
 * committer and the keys. */
void sherd_committer_when_idle(struct sherd_committer *c, void (*idle)(void *context),
                               void *context);

#endif
