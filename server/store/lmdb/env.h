/* env.h - the LMDB environment: the mapped file, its databases and its one transaction.
 *
 * The environment knows how far the disk has got, and whether it has failed. It knows nothing of
 * what the databases hold. Other modules read and write them through `txn`, and set `changed` when
 * they write. Functions return 0 or a negative errno, unless they say that the result is LMDB's. */
#ifndef SHERD_SERVER_STORE_LMDB_ENV_H
#define SHERD_SERVER_STORE_LMDB_ENV_H

#include <lmdb.h>

#include "coord/base/bytes.h"
#include "server/store/lmdb/folder.h"

enum { SHERD_LMDB_DATABASES = 4 };

struct sherd_lmdb_env {
    const struct sherd_lmdb_folder *folder;
    uint32_t sync_ms; /* 0: every commit is durable; else the interval between flushes */

    MDB_env *mdb; /* NULL: it could not be reopened after a fault, and that is tried again */
    MDB_dbi main, records, shards, notes, journal;
    uint64_t map_bytes;

    MDB_txn *txn;         /* NULL: there is none; it is read-only during a fault */
    bool changed;         /* txn has something to commit */
    uint64_t transaction; /* the number of the last one that was committed */

    bool unclean;             /* the file `unclean` exists */
    bool unflushed;           /* the disk lacks something that was committed */
    bool lost;                /* it always will, so the file `unclean` must stay */
    uint64_t flushed_us;      /* the time of the last flush */
    uint64_t unflushed_bytes; /* of the shards that were put since then */

    int fault;         /* 0, or why changes are refused */
    int broken;        /* 0, or why nothing can be read any more */
    uint64_t expected; /* during a fault, what `transaction` must be when the file is reopened */

    uint8_t *value; /* scratch space for the value that is about to be put */
    size_t value_capacity;
};

void sherd_lmdb_env_init(struct sherd_lmdb_env *env, const struct sherd_lmdb_folder *folder,
                         uint32_t sync_ms);
void sherd_lmdb_env_fini(struct sherd_lmdb_env *env);

/* Opens the file of this name in the folder. With `create`, it makes the file and its databases. */
int sherd_lmdb_env_open(struct sherd_lmdb_env *env, const char *name, bool create);

/* Closes the file. It can be opened again, and the fault state stays. */
void sherd_lmdb_env_close(struct sherd_lmdb_env *env);

/* Begins a transaction, after opening the data file if that is closed. */
int sherd_lmdb_env_begin(struct sherd_lmdb_env *env, unsigned flags);

/* Ends the transaction, if there is one. Its cursors must be closed before this and a commit. */
void sherd_lmdb_env_abort(struct sherd_lmdb_env *env);

/* Ends the transaction, also if it fails. The result is LMDB's. */
int sherd_lmdb_env_commit(struct sherd_lmdb_env *env);

/* Where syncs are delayed, the file `unclean` must exist before the first commit. It is removed at
 * the end only if all commits have reached the disk. */
int sherd_lmdb_env_mark_unclean(struct sherd_lmdb_env *env);
void sherd_lmdb_env_mark_clean(struct sherd_lmdb_env *env);

/* Makes delayed commits durable. `segments_rc` is the result of doing that for their segments. The
 * result is that one or LMDB's, and a failure sets `broken`. */
int sherd_lmdb_env_flush(struct sherd_lmdb_env *env, int segments_rc);
bool sherd_lmdb_env_is_flush_due(const struct sherd_lmdb_env *env);

/* Returns the offset in the file behind its last page, or 0 if that is not known. */
uint64_t sherd_lmdb_env_end_of_pages(const struct sherd_lmdb_env *env);

/* Doubles the mapping before the file fills it. There must be no transaction. */
void sherd_lmdb_env_grow(struct sherd_lmdb_env *env);
bool sherd_lmdb_env_can_grow(const struct sherd_lmdb_env *env);

/* Makes `value` at least this large. */
int sherd_lmdb_env_reserve(struct sherd_lmdb_env *env, size_t size);

/* Turns a result of LMDB into 0 or a negative errno. */
int sherd_lmdb_errno(int rc);

static inline MDB_val sherd_lmdb_val(const void *data, size_t size)
{
    union {
        const void *in;
        void *out;
    } bytes = {.in = data}; /* LMDB only reads it, but does not say so */

    return (MDB_val){size, bytes.out};
}

static inline struct sherd_bytes sherd_lmdb_bytes(MDB_val v)
{
    return (struct sherd_bytes){v.mv_data, v.mv_size};
}

#endif
