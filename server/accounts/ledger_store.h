/* ledger_store.h - the ledger's records, as reserved keys of its namespace.
 *
 *   block/HEIGHT    a block; HEIGHT has 16 hexadecimal digits
 *   checkpoint      the books after some recent block
 *   authority       the seed of the authority's key
 *   reference/ID    the height at which a payment with a reference was last attempted
 *
 * Every call waits for the cluster, for a few seconds at most. A stop ends it at once. */
#ifndef SHERD_SERVER_ACCOUNTS_LEDGER_STORE_H
#define SHERD_SERVER_ACCOUNTS_LEDGER_STORE_H

#include <stdatomic.h>

#include "client/engine/engine.h"

enum { SHERD_LEDGER_BATCH = 32 }; /* blocks that are read at once */

struct sherd_ledger_store {
    struct sherd_engine *engine; /* without a namespace of its own */
    const atomic_bool *is_stopping;
    uint16_t ns; /* the id of the ledger's namespace */
};

/* Runs an operation on the record with this name. The caller frees op->result. */
enum sherd_outcome sherd_ledger_store_run(const struct sherd_ledger_store *store, const char *name,
                                          struct sherd_op *op);

/* Stores a block. CONFLICT: the ledger already has one of this height. */
enum sherd_outcome sherd_ledger_store_append(const struct sherd_ledger_store *store,
                                             uint64_t height, struct sherd_bytes block);

struct sherd_ledger_batch {
    struct sherd_value blocks[SHERD_LEDGER_BATCH]; /* a missing block has no data */
    bool has_lost; /* a block is missing because too many of its shards are lost */
};

/* Reads `count` blocks from the height `first` on. Call sherd_ledger_batch_fini() in every case. */
enum sherd_outcome sherd_ledger_store_read(const struct sherd_ledger_store *store, uint64_t first,
                                           size_t count, struct sherd_ledger_batch *out);
void sherd_ledger_batch_fini(struct sherd_ledger_batch *batch);

static inline struct sherd_bytes sherd_ledger_batch_block(const struct sherd_ledger_batch *batch,
                                                          size_t index)
{
    return (struct sherd_bytes){batch->blocks[index].data, batch->blocks[index].size};
}

#endif
