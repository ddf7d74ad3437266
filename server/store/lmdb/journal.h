/* journal.h - the values of `records`, as the journal has changed them.
 *
 * Keys lie by their hashes, so each change of `records` would have LMDB write a leaf and a branch
 * of its own, anywhere in the file: to share a sync would save little. So a new value is appended
 * to another database, `journal`, where those of one turn share a few pages; later, neighbours are
 * merged into `records` together (a differential file: Severance and Lohman, ACM TODS 1976). Both
 * are changed in the turn's one transaction, so there is nothing to replay after a crash.
 *
 * The value of a key is that of its newest entry, and that in `records` only if it has none. An
 * entry without a record says that the key is gone. Entries leave oldest first, once they are
 * merged or replaced: so one that is merged a second time, after a restart, changes nothing.
 *
 * All of this needs a transaction. Results are LMDB's, or negative errno; -EUCLEAN from reading:
 * the partition is damaged. Views are valid until a database changes. */
#ifndef SHERD_SERVER_STORE_LMDB_JOURNAL_H
#define SHERD_SERVER_STORE_LMDB_JOURNAL_H

#include <lmdb.h>

#include "server/store/lmdb/env.h"
#include "server/store/lmdb/format/index.h"
#include "server/store/lmdb/shift.h"
#include "server/store/lmdb/space.h"

enum { SHERD_LMDB_JOURNAL_BYTES = 16 << 20 };

struct sherd_lmdb_journal {
    struct sherd_lmdb_env *env;
    struct sherd_lmdb_metadata *metadata;
    const struct sherd_lmdb_totals *totals; /* its present ones */
    struct sherd_lmdb_space *space;

    struct sherd_lmdb_index index[SHERD_PARTITIONS];
    bool is_indexed;       /* else it and the numbers are to be made anew */
    uint64_t oldest, next; /* its entries have the numbers from the one to before the other */
    uint64_t bytes_max;    /* above this it is merged faster than it grows */
    uint64_t appended;     /* entries that no merging has made up for yet */
    MDB_cursor *cursor;    /* of seeking, or NULL: the next key is mostly in the same leaf */
    uint16_t cursor_partition;
    struct sherd_lmdb_shift merging;
};

void sherd_lmdb_journal_init(struct sherd_lmdb_journal *j, struct sherd_lmdb_env *env,
                             struct sherd_lmdb_metadata *metadata, struct sherd_lmdb_space *space);

/* Makes the index of what the journal has. */
int sherd_lmdb_journal_index(struct sherd_lmdb_journal *j);

/* Frees the index. */
void sherd_lmdb_journal_fini(struct sherd_lmdb_journal *j);

/* The records with this hash, checked and without their CRC; size 0: there are none. */
int sherd_lmdb_journal_get(struct sherd_lmdb_journal *j, uint16_t partition, uint64_t hash,
                           struct sherd_bytes *out);

/* The same for the lowest hash from *hash on of which anything is kept; if it is only that they are
 * gone, the size is 0. MDB_NOTFOUND: the partition ends before. */
int sherd_lmdb_journal_seek(struct sherd_lmdb_journal *j, uint16_t partition, uint64_t *hash,
                            struct sherd_bytes *out);

/* Before the transaction ends, and before seeking goes back. */
void sherd_lmdb_journal_end_seeking(struct sherd_lmdb_journal *j);

/* Calls `visit` for the records of each hash, in the order of `records`, until a result is not 0.
 * Partitions that are marked as damaged have none. */
int sherd_lmdb_journal_each(struct sherd_lmdb_journal *j,
                            int (*visit)(void *context, struct sherd_stored_name name,
                                         struct sherd_bytes records),
                            void *context);

/* Replaces the records `before` by the `size` bytes in the environment's `value`, which has room
 * for a CRC behind them, and keeps the digest. The partition's index must have room. */
int sherd_lmdb_journal_replace(struct sherd_lmdb_journal *j, uint16_t partition, uint64_t hash,
                               struct sherd_bytes before, size_t size);

/* Merges as much as is due, at the end of a turn. `committed_us` is when a sync last had
 * something to commit. */
int sherd_lmdb_journal_merge(struct sherd_lmdb_journal *j, uint64_t committed_us);

#endif
