#include "server/store/lmdb/turn.h"

#include <errno.h>

#include "client/base/clock.h"

enum {
    RETRY_US = 1000000, /* between attempts to write during a fault */
    IDLE_US = 1000000,
};

void sherd_lmdb_turn_end(struct sherd_lmdb_turn *t)
{
    sherd_lmdb_journal_end_seeking(t->journal);
    sherd_lmdb_env_abort(t->env);
}

/* Failures */

static void undo(struct sherd_lmdb_turn *t)
{
    sherd_lmdb_turn_end(t);
    sherd_lmdb_metadata_undo(t->metadata);
    sherd_lmdb_shards_undo(t->shards);
    sherd_lmdb_compactor_undo(t->compactor);
    sherd_lmdb_cleaner_restart(t->cleaner);
    t->journal->is_indexed = false;
}

/* The file as a whole is damaged. Nothing more is read, and the next start checks all of it. */
static int give_up(struct sherd_lmdb_turn *t)
{
    undo(t);
    return t->env->broken = t->env->fault = t->undone = -EIO;
}

int sherd_lmdb_turn_read_error(struct sherd_lmdb_turn *t, int rc)
{
    rc = sherd_lmdb_errno(rc);
    return rc == -EUCLEAN ? give_up(t) : rc;
}

int sherd_lmdb_turn_fail(struct sherd_lmdb_turn *t, int rc)
{
    rc = sherd_lmdb_errno(rc);
    if (rc == -EUCLEAN) return give_up(t);
    /* LMDB says EIO when only a part of what it wrote found room. */
    if (rc == -EIO && sherd_lmdb_space_is_exhausted(t->space, 0)) rc = -ENOSPC;
    undo(t);
    if (!t->env->fault) t->env->expected = t->env->transaction;
    t->env->fault = t->undone = rc;
    sherd_lmdb_space_failed(t->space);
    t->retry_us = sherd_clock_now_us() + RETRY_US;
    /* After a commit that failed an environment takes nothing any more. */
    sherd_lmdb_env_close(t->env);
    sherd_lmdb_env_open(t->env, SHERD_LMDB_DATA, false); /* else the next transaction tries */
    return rc;
}

/* Transactions */

int sherd_lmdb_turn_begin(struct sherd_lmdb_turn *t)
{
    int rc = t->env->broken;

    if (rc < 0 || t->env->txn) return rc;
    rc = sherd_lmdb_env_begin(t->env, t->env->fault ? MDB_RDONLY : 0);
    if (rc < 0) return rc;
    /* LMDB chooses a meta for each: damage to a number would have it pass over the last commit. */
    if (mdb_txn_id(t->env->txn) != t->env->transaction + !t->env->fault) return give_up(t);
    sherd_lmdb_space_measure(t->space);
    if (!t->journal->is_indexed) rc = sherd_lmdb_journal_index(t->journal);
    if (rc == 0) rc = sherd_lmdb_shards_load(t->shards);
    if (rc == 0) return 0;
    sherd_lmdb_turn_end(t);
    return sherd_lmdb_turn_read_error(t, rc);
}

int sherd_lmdb_turn_commit(struct sherd_lmdb_turn *t)
{
    int rc = sherd_lmdb_env_mark_unclean(t->env);

    if (rc == 0) rc = sherd_lmdb_metadata_put_totals(t->metadata);
    if (rc != 0) return rc;
    sherd_lmdb_journal_end_seeking(t->journal);
    return sherd_lmdb_env_commit(t->env);
}

bool sherd_lmdb_turn_is_idle(const struct sherd_lmdb_turn *t)
{
    return sherd_clock_now_us() - t->written_us >= IDLE_US;
}

int sherd_lmdb_turn_flush(struct sherd_lmdb_turn *t)
{
    return sherd_lmdb_env_flush(t->env, sherd_segments_sync(&t->shards->segments));
}

/* A small write that must reach the disk. When it does the fault is over. */
static void try_again(struct sherd_lmdb_turn *t)
{
    uint64_t now_us = sherd_clock_now_us();
    int rc = 0;

    if (now_us < t->retry_us) return;
    t->retry_us = now_us + RETRY_US;
    rc = sherd_lmdb_env_begin(t->env, 0);
    if (rc == 0) rc = sherd_lmdb_turn_commit(t);
    if (rc == 0 && t->env->unflushed) rc = sherd_lmdb_turn_flush(t);
    if (rc == 0) {
        t->env->fault = 0;
        sherd_lmdb_shards_trim(t->shards);
        return;
    }
    sherd_lmdb_env_close(t->env);
    sherd_lmdb_env_open(t->env, SHERD_LMDB_DATA, false);
}

int sherd_lmdb_turn_sync(struct sherd_lmdb_turn *t)
{
    int rc = t->env->broken ? -ENOTRECOVERABLE : t->undone;

    t->undone = 0;
    /* Before this turn's changes are committed: if it fails, those at least can be undone. */
    if (!t->env->broken && sherd_lmdb_env_is_flush_due(t->env) && sherd_lmdb_turn_flush(t) != 0)
        return -ENOTRECOVERABLE;
    if (rc < 0 || t->env->fault) {
        sherd_lmdb_turn_end(t);
        if (rc == 0) try_again(t);
        return rc;
    }
    /* Else LMDB would move that cursor along with each change of `records`, for nobody. */
    sherd_lmdb_journal_end_seeking(t->journal);
    rc = sherd_lmdb_turn_begin(t);
    if (rc == 0) sherd_lmdb_space_measure(t->space);
    if (rc == 0) rc = sherd_lmdb_cleaner_step(t->cleaner, sherd_lmdb_space_chores(t->space));
    if (rc == 0) rc = sherd_lmdb_compactor_step(t->compactor, sherd_lmdb_turn_is_idle(t));
    if (rc == 0) rc = sherd_lmdb_journal_merge(t->journal, t->committed_us);
    if (rc == 0 && t->env->changed) {
        rc = sherd_lmdb_shards_prepare(t->shards);
        if (rc == 0) rc = sherd_lmdb_turn_commit(t);
        if (rc == 0) {
            t->committed_us = sherd_clock_now_us();
            sherd_lmdb_metadata_keep(t->metadata);
            sherd_lmdb_space_committed(t->space);
            sherd_lmdb_env_grow(t->env);
        }
    }
    if (rc == 0) {
        sherd_lmdb_turn_end(t);
        sherd_lmdb_shards_keep(t->shards);
        sherd_lmdb_compactor_release(t->compactor);
        return 0;
    }
    rc = sherd_lmdb_turn_fail(t, rc);
    t->undone = 0; /* said now */
    return t->env->lost ? -ENOTRECOVERABLE : rc;
}
