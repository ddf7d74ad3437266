/* store_lmdb_prefetch.h - has the disk read what a durable store will need, many pages at once.
 *
 * LMDB reads by page faults, and the file is mapped without read-ahead (MDB_NORDAHEAD): left alone,
 * the one thread would wait for each page before it asks for the next. All of this is advice to the
 * kernel: it changes no result and no view, and what fails of it costs only time. */
#ifndef SHERD_SERVER_STORE_LMDB_PREFETCH_H
#define SHERD_SERVER_STORE_LMDB_PREFETCH_H

#include <lmdb.h>

#include "server/store.h"

struct sherd_lmdb;

struct sherd_lmdb_prefetch {
    bool is_cold;    /* the keys of the last sample needed the disk */
    size_t keys;     /* of this sample, so far */
    uint64_t blocks; /* that this thread had read when it began */

    /* The shards that were read ahead last: of these hashes, both included. */
    uint16_t partition;
    uint64_t first, last;
};

/* A value that LMDB gave, as a whole. */
void sherd_lmdb_prefetch_value(MDB_val value);

/* The next two do nothing while the store is not cold: they look each key up a second time. */

/* As expect() of store.h. */
void sherd_lmdb_prefetch_keys(struct sherd_lmdb *m, const struct sherd_store_key *keys,
                              const bool *with_shards, size_t count);

/* The shards of some records from this hash on, unless that was done just now. */
void sherd_lmdb_prefetch_from(struct sherd_lmdb *m, uint16_t partition, uint64_t hash);

#endif
