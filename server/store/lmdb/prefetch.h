/* prefetch.h - has the disk read what a durable store will need, many pages at once.
 *
 * LMDB reads by page faults, and the file is mapped without read-ahead (MDB_NORDAHEAD): left alone,
 * the one thread would wait for each page before it asks for the next. All of this is advice to the
 * kernel: it changes no record and no view. */
#ifndef SHERD_SERVER_STORE_LMDB_PREFETCH_H
#define SHERD_SERVER_STORE_LMDB_PREFETCH_H

#include <lmdb.h>

#include "server/store/lmdb/journal.h"
#include "server/store/lmdb/shard.h"
#include "server/store/store.h"

/* Ready for use once the three pointers are set and the rest is zero. */
struct sherd_lmdb_prefetch {
    const struct sherd_lmdb_env *env;
    struct sherd_lmdb_journal *journal;
    struct sherd_lmdb_shards *shards;

    bool is_cold;    /* the keys of the last sample needed the disk */
    size_t keys;     /* of this sample, so far */
    uint64_t blocks; /* that this thread had read when this sample began */

    /* The shards that were read ahead last: of these hashes, both included. */
    uint16_t partition;
    uint64_t first, last;
};

/* The next two need a transaction, and may wait for the disk. They do nothing while the store is
 * not cold, as they look each key up a second time. The result is LMDB's: where it has met a
 * damaged page its transaction is of no more use. */

/* As expect() of store.h. */
int sherd_lmdb_prefetch_keys(struct sherd_lmdb_prefetch *p, const struct sherd_store_key *keys,
                             const bool *with_shards, size_t count);

/* The shards of some records after the cursor, unless that was done just now. */
int sherd_lmdb_prefetch_after(struct sherd_lmdb_prefetch *p, uint16_t partition,
                              const struct sherd_store_key *cursor);

#endif
