/* meters.h - reads the nodes' meters, and grants them the tenants' budgets.
 *
 * A node that is slow delays a round only briefly, and its answer counts whenever it comes. A node
 * that has not answered for ten seconds counts as having lost its shards until it answers again. */
#ifndef SHERD_SERVER_ACCOUNTS_METERS_H
#define SHERD_SERVER_ACCOUNTS_METERS_H

#include <stdatomic.h>

#include "client/engine/engine.h"
#include "server/accounts/charges.h"

struct sherd_meters;

/* The engine must have a map, and outlive the result. Returns 0 or -ENOMEM. */
int sherd_meters_new(struct sherd_engine *engine, const atomic_bool *is_stopping,
                     struct sherd_meters **out);
void sherd_meters_free(struct sherd_meters *m);

/* Asks every node for its readings, and waits up to `patience_ms` for those that are reachable.
 * `books` say which nodes are to be audited. */
void sherd_meters_read(struct sherd_meters *m, const struct sherd_books *books,
                       uint32_t patience_ms);

/* The newest readings. They are valid until the engine is polled. */
struct sherd_cluster_use sherd_meters_use(const struct sherd_meters *m);

/* Sends every node its budgets, and waits likewise. `books` must include the newest readings. */
void sherd_meters_grant(struct sherd_meters *m, const struct sherd_books *books,
                        uint32_t patience_ms);

/* Call it when a block with the readings is stored. */
void sherd_meters_note_entered(struct sherd_meters *m);

/* Drops all readings. Call it when the books are loaded, because they may have newer ones. */
void sherd_meters_forget(struct sherd_meters *m);

#endif
