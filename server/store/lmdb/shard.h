/* shard.h - the shards that lie outside of their records, in the database `shards`.
 *
 * LMDB gives a large value pages in a row. Where many single pages are free it looks through all of
 * them for such a row, in each transaction anew, and the file never gets better
 * (docs/performance.md). So where these searches take long, or fail on a full disk, shards are put
 * as segments of one page each, which need none. But only there: a whole shard is cheaper to read,
 * to delete and to check, and segments that take the place of segments lie ever further apart.
 *
 * Its record does not say which a shard is; the size of its first value does. The keys are in
 * format/record.h. All functions need a transaction; their results are LMDB's, or negative
 * errno. */
#ifndef SHERD_SERVER_STORE_LMDB_SHARD_H
#define SHERD_SERVER_STORE_LMDB_SHARD_H

#include "server/store/lmdb/env.h"
#include "server/store/lmdb/format/record.h"
#include "server/store/lmdb/space.h"

enum { SHERD_LMDB_LEAF_SHARD_BYTES_MAX = 2000 }; /* LMDB gives a larger value pages of its own */

/* How LMDB's searches for pages in a row have gone. */
struct sherd_lmdb_search {
    uint64_t excess_us;    /* what the last ones took more than is bearable */
    uint64_t segments_due; /* before a shard is tried whole again */
};

/* Ready for use once `env` and `space` are set and the rest is zero. */
struct sherd_lmdb_shards {
    struct sherd_lmdb_env *env;
    const struct sherd_lmdb_space *space;
    struct sherd_lmdb_search search;
};

struct sherd_lmdb_shard {
    struct sherd_stored_name name;
    uint64_t id;
    size_t size;
};

/* That of entry `i`; id 0: it has none here. */
static inline struct sherd_lmdb_shard
sherd_lmdb_shard_of(struct sherd_stored_name name, const struct sherd_stored_record *r, uint8_t i)
{
    return (struct sherd_lmdb_shard){name, r->shard_ids[i], r->record.entries[i].shard.size};
}

/* Whether a shard that is put now can use free pages that lie apart. Needs no transaction. */
bool sherd_lmdb_shard_may_be_split(const struct sherd_lmdb_shards *db);

/* Its id is above all that there are. */
int sherd_lmdb_shard_put(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s,
                         const void *data);

/* As much of it as is there: some may have gone with a damaged page. */
int sherd_lmdb_shard_delete(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s);

/* Asks the disk for all its pages at once. MDB_NOTFOUND: some of it is missing. */
int sherd_lmdb_shard_prefetch(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s);

/* MDB_NOTFOUND: some of it is missing; -EIO: the disk does not give it. */
int sherd_lmdb_shard_copy(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s,
                          void *out);

#endif
