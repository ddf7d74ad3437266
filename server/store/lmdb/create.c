#include "server/store/lmdb/create.h"

#include <errno.h>
#include <string.h>

enum { BATCH_BYTES = 16 << 20 };

struct copy {
    struct sherd_lmdb_turn *to;
    MDB_dbi database;
    size_t bytes; /* since the last commit */
};

/* Begins a transaction if there is none. */
static int put_format(struct sherd_lmdb_turn *t)
{
    int rc = sherd_lmdb_turn_begin(t);

    return rc < 0 ? rc : sherd_lmdb_errno(sherd_lmdb_metadata_put_format(t->metadata));
}

static int make(struct sherd_lmdb_turn *t, int (*fill)(struct sherd_lmdb_turn *t, void *context),
                void *context)
{
    uint32_t sync_ms = t->env->sync_ms;
    int rc = sherd_lmdb_folder_remove_new(t->env->folder);

    if (rc < 0) return rc;
    t->env->sync_ms = 0;
    rc = sherd_lmdb_env_open(t->env, SHERD_LMDB_NEW, true);
    if (rc == 0) rc = fill(t, context);
    if (rc == 0) rc = sherd_lmdb_errno(mdb_env_sync(t->env->mdb, 1));
    sherd_lmdb_env_close(t->env);
    t->env->sync_ms = sync_ms;
    if (rc < 0) {
        sherd_lmdb_folder_remove_new(t->env->folder); /* or its bytes would be missed elsewhere */
        return rc;
    }
    return sherd_lmdb_folder_install_new(t->env->folder);
}

/* An empty file */

/* Two commits, so that each of LMDB's two metas is of one. */
static int fill_new(struct sherd_lmdb_turn *t, void *context)
{
    int rc = 0;

    (void)context;
    t->metadata->now.next_id = t->metadata->now.tail_id = 1;
    for (int i = 0; rc == 0 && i < 2; i++) {
        rc = put_format(t);
        if (rc == 0) rc = sherd_lmdb_errno(sherd_lmdb_turn_commit(t));
    }
    return rc;
}

int sherd_lmdb_create_empty(struct sherd_lmdb_turn *t) { return make(t, fill_new, NULL); }

/* A salvaged file */

static int commit(struct copy *c)
{
    c->bytes = 0;
    return sherd_lmdb_errno(sherd_lmdb_turn_commit(c->to));
}

/* Unless it appends, LMDB leaves each page with one node less than fits: half empty, where two fit.
 * But the journal's keys come after those of the records, and damage may put others out of order.
 */
static int append_or_put(const struct copy *c, MDB_val *key, MDB_val *value)
{
    int rc = mdb_put(c->to->env->txn, c->database, key, value, MDB_APPEND);

    return rc == MDB_KEYEXIST ? mdb_put(c->to->env->txn, c->database, key, value, 0) : rc;
}

static int put(void *context, struct sherd_bytes key, struct sherd_bytes value)
{
    struct copy *c = context;
    MDB_val name = sherd_lmdb_val(key.data, key.size),
            bytes = sherd_lmdb_val(value.data, value.size);
    int rc = sherd_lmdb_turn_begin(c->to);

    if (rc == 0) rc = sherd_lmdb_errno(append_or_put(c, &name, &bytes));
    if (rc < 0) return rc == -EUCLEAN ? -EIO : rc; /* it is not the old one that is damaged */
    c->bytes += value.size;
    return c->bytes < BATCH_BYTES ? 0 : commit(c);
}

static int put_piece(void *context, struct sherd_bytes key, struct sherd_bytes value)
{
    struct copy *c = context;
    struct sherd_bytes bytes;
    int rc = sherd_lmdb_turn_begin(c->to);

    if (rc == 0) rc = sherd_stored_check(key, value, &bytes) < 0 ? -EUCLEAN : 0;
    if (rc < 0) return rc;
    const uint8_t *name = key.data;
    return sherd_lmdb_errno(sherd_lmdb_metadata_put_piece(c->to->metadata, name[1],
                                                          (uint32_t)name[2] << 8 | name[3], bytes));
}

/* Before the copy takes the old file's place. A walk skips what it cannot read: that may be what
 * was found whole a moment ago, and will be again at the next start. */
static int check_copy(struct sherd_lmdb_turn *t, const struct sherd_lmdb_rest *rest)
{
    int fd = -1, rc = sherd_lmdb_errno(mdb_env_get_fd(t->env->mdb, &fd));

    if (rc == 0) rc = sherd_lmdb_check(fd, t->env->folder->identity, &t->metadata->now);
    return rc == -EUCLEAN && sherd_lmdb_rest_met_bad_disk(rest) ? -EIO : rc;
}

/* In the end all counts, and twice, so that each of LMDB's two metas is of a commit. */
static int copy_rest(struct sherd_lmdb_turn *t, void *context)
{
    struct sherd_lmdb_rest *rest = context;
    struct copy c = {.to = t};
    int rc;

    c.database = t->env->records;
    rc = sherd_lmdb_rest_each(rest, SHERD_LMDB_RECORDS, put, &c);
    c.database = t->env->shards;
    if (rc == 0) rc = sherd_lmdb_rest_each(rest, SHERD_LMDB_SHARDS, put, &c);
    if (rc == 0) rc = sherd_lmdb_rest_each(rest, SHERD_LMDB_NOTES, put_piece, &c);
    for (int i = 0; rc == 0 && i < 2; i++) {
        memset(t->metadata->touched, true, t->metadata->now.part_count);
        rc = put_format(t);
        if (rc == 0) rc = commit(&c);
    }
    return rc < 0 ? rc : check_copy(t, rest);
}

int sherd_lmdb_create_salvaged(struct sherd_lmdb_turn *t, int fd)
{
    struct sherd_lmdb_rest *rest = NULL;
    int rc = sherd_lmdb_rest_find(fd, t->env->folder->identity, &t->metadata->now, &rest);

    if (rc == 0) rc = make(t, copy_rest, rest);
    sherd_lmdb_rest_free(rest);
    return rc;
}
