/* assignments.h - makes the cluster map and the users' records say what the books say.
 *
 * Nodes learn from the map which tenant pays for a namespace, and from a user's record where that
 * user may write. The books come first and these follow, so each function can be repeated, and a
 * new accountant completes what the last one began. All of them wait for the keeper. */
#ifndef SHERD_SERVER_ACCOUNTS_ASSIGNMENTS_H
#define SHERD_SERVER_ACCOUNTS_ASSIGNMENTS_H

#include <sherd/sherd.h>

#include "coord/ledger/books.h"
#include "server/accounts/job.h"

/* Creates the ledger's namespace, as a store with the code of `default`. */
enum sherd_outcome sherd_assignments_create_ledger(struct sherd_client *c);

/* Gives each namespace the tenant that pays for it. With NULL for `books`, none has a tenant. */
enum sherd_outcome sherd_assignments_update_map(struct sherd_client *c,
                                                const struct sherd_books *books);

/* Limits the users of every tenant to its namespaces. */
enum sherd_outcome sherd_assignments_update_users(struct sherd_client *c,
                                                  const struct sherd_books *books);

/* Call it before the block that leads from `before` to `after` is stored. It checks the users who
 * join the tenant, and takes its namespaces from those who leave, because the books forget them.
 * After false the job says why. */
bool sherd_assignments_prepare_users(struct sherd_client *c, const struct sherd_books *before,
                                     const struct sherd_books *after, uint16_t tenant,
                                     struct sherd_account_job *job);

#endif
