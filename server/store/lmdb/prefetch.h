/* prefetch.h - has the disk read what a durable store will need, many pages at once.
 *
 * LMDB reads by page faults, and the file is mapped without read-ahead (MDB_NORDAHEAD): left alone,
 * the one thread would wait for each page before it asks for the next. All of this is advice to the
 * kernel: it changes no record and no view. */
#ifndef SHERD_SERVER_STORE_LMDB_PREFETCH_H
#define SHERD_SERVER_STORE_LMDB_PREFETCH_H

#include <lmdb.h>

#include "server/store/store.h"

struct sherd_lmdb;

struct sherd_lmdb_prefetch {
    bool is_cold;    /* the keys of the last sample needed the disk */
    size_t keys;     /* of this sample, so far */
    uint64_t blocks; /* that this thread had read when this sample began */

    /* The shards that were read ahead last: of these hashes, both included. */
    uint16_t partition;
    uint64_t first, last;
};

/* From any disk, by this thread so far; of 512 bytes. */
uint64_t sherd_lmdb_blocks_read(void);

/* A value that LMDB gave, as a whole. */
void sherd_lmdb_prefetch_value(MDB_val value);

/* The next two need a transaction, and may wait for the disk. They do nothing while the store is
 * not cold, as they look each key up a second time. The result is LMDB's: where it has met a
 * damaged page its transaction is of no more use. */

/* As expect() of store.h. */
int sherd_lmdb_prefetch_keys(struct sherd_lmdb *m, const struct sherd_store_key *keys,
                             const bool *with_shards, size_t count);

/* The shards of some records after the cursor, unless that was done just now. */
int sherd_lmdb_prefetch_after(struct sherd_lmdb *m, uint16_t partition,
                              const struct sherd_store_key *cursor);

#endif
