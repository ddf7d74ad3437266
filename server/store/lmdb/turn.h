/* turn.h - makes all changes of a turn durable together, or undoes them together.
 *
 * A turn is one LMDB transaction. This module begins and ends it, and keeps what the other modules
 * hold in memory in step with the file. After a write error it refuses changes, and tries a small
 * write every second. Functions return 0 or a negative errno, unless they say otherwise. */
#ifndef SHERD_SERVER_STORE_LMDB_TURN_H
#define SHERD_SERVER_STORE_LMDB_TURN_H

#include "server/store/lmdb/clean.h"
#include "server/store/lmdb/compact.h"
#include "server/store/lmdb/env.h"
#include "server/store/lmdb/journal.h"
#include "server/store/lmdb/metadata.h"
#include "server/store/lmdb/space.h"

/* Ready for use once the pointers are set and the rest is zero. */
struct sherd_lmdb_turn {
    struct sherd_lmdb_env *env;
    struct sherd_lmdb_metadata *metadata;
    struct sherd_lmdb_space *space;
    struct sherd_lmdb_journal *journal;
    struct sherd_lmdb_shards *shards;
    struct sherd_lmdb_cleaner *cleaner;
    struct sherd_lmdb_compactor *compactor;

    int undone;            /* 0, or the error with which the next sync reports lost changes */
    uint64_t committed_us; /* when a sync last had something to commit */
    uint64_t written_us;   /* when a request last changed or dropped a record */
    uint64_t shrink_us;    /* when to look next whether the data file should shrink */
    uint64_t retry_us;     /* during a fault, when to try the next write */
};

/* Begins a transaction, unless there is one. */
int sherd_lmdb_turn_begin(struct sherd_lmdb_turn *t);

/* Ends the transaction without committing it. */
void sherd_lmdb_turn_end(struct sherd_lmdb_turn *t);

/* Commits the transaction together with the totals. The result is LMDB's. */
int sherd_lmdb_turn_commit(struct sherd_lmdb_turn *t);

/* Whether no request has changed a record for a second. */
bool sherd_lmdb_turn_is_idle(const struct sherd_lmdb_turn *t);

/* Makes delayed commits durable. A failure sets `broken`. */
int sherd_lmdb_turn_flush(struct sherd_lmdb_turn *t);

/* Cleans, compacts, merges and commits. This is sync() of store.h. */
int sherd_lmdb_turn_sync(struct sherd_lmdb_turn *t);

/* Undoes everything since the last sync, and refuses changes from now on. `rc` is the result of the
 * write that failed, LMDB's or a negative errno. Returns it as a negative errno. */
int sherd_lmdb_turn_fail(struct sherd_lmdb_turn *t, int rc);

/* Returns the negative errno for a read that failed. If LMDB found the file damaged, that is -EIO,
 * the turn is undone, and nothing more can be read. */
int sherd_lmdb_turn_read_error(struct sherd_lmdb_turn *t, int rc);

#endif
