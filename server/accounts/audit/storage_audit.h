/* storage_audit.h - checks that nodes really hold the bytes for which they are to be paid.
 *
 * The audit works in passes. A pass counts the shard bytes that a node lists and that its peers
 * confirm (stock.h), draws some of those shards at random, and has the node produce them
 * (challenge.h). It runs from the alarms of an engine, so its owner only has to poll that engine.
 * It never blocks, limits its own rate, and does nothing while nobody asks about a node. */
#ifndef SHERD_SERVER_ACCOUNTS_AUDIT_STORAGE_AUDIT_H
#define SHERD_SERVER_ACCOUNTS_AUDIT_STORAGE_AUDIT_H

#include "client/engine/engine.h"

enum { SHERD_AUDIT_WHOLE = 1000000 }; /* shares are in millionths */

struct sherd_storage_audit;

/* The engine must have a node's rights, and no namespace of its own. Returns 0 or -ENOMEM. */
int sherd_storage_audit_new(struct sherd_engine *engine, struct sherd_storage_audit **out);

/* Call it before the engine is closed. `a` may be NULL. */
void sherd_storage_audit_free(struct sherd_storage_audit *a);

/* The share of its claim that a node has proved, from 0 to SHERD_AUDIT_WHOLE. `claimed_bytes` are
 * the shard bytes that it reports for all namespaces together. The share is that of the sampled
 * shards which it produced in the last pass, and less if it claims more than its peers confirm. It
 * is 0 until a pass has ended. Asking keeps the node under audit for the next minute, so ask about
 * each contributed node whenever its reading arrives. */
uint32_t sherd_storage_audit_share(struct sherd_storage_audit *a, uint16_t node,
                                   uint64_t claimed_bytes);

#endif
