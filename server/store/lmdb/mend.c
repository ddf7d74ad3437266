/* mend.c - makes a store anew, of what is whole of a damaged one. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "server/store/lmdb/lmdb_parts.h"

enum { BATCH_BYTES = 16 << 20 };

struct copy {
    struct sherd_lmdb *to;
    MDB_dbi database;
    size_t bytes; /* since the last commit */
};

static int commit(struct copy *c)
{
    c->bytes = 0;
    return sherd_lmdb_errno(sherd_lmdb_commit(c->to));
}

/* Unless it appends, LMDB leaves each page with one node less than fits: half empty, where two fit.
 * But the journal's keys come after those of the records, and damage may put others out of order.
 */
static int append_or_put(const struct copy *c, MDB_val *key, MDB_val *value)
{
    int rc = mdb_put(c->to->txn, c->database, key, value, MDB_APPEND);

    return rc == MDB_KEYEXIST ? mdb_put(c->to->txn, c->database, key, value, 0) : rc;
}

static int put(void *context, struct sherd_bytes key, struct sherd_bytes value)
{
    struct copy *c = context;
    MDB_val name = sherd_lmdb_val(key.data, key.size),
            bytes = sherd_lmdb_val(value.data, value.size);
    int rc = sherd_lmdb_begin(c->to);

    if (rc == 0) rc = sherd_lmdb_errno(append_or_put(c, &name, &bytes));
    if (rc < 0) return rc == -EUCLEAN ? -EIO : rc; /* it is not the old one that is damaged */
    c->bytes += value.size;
    return c->bytes < BATCH_BYTES ? 0 : commit(c);
}

static int put_piece(void *context, struct sherd_bytes key, struct sherd_bytes value)
{
    struct copy *c = context;
    struct sherd_bytes bytes;
    int rc = sherd_lmdb_begin(c->to);

    if (rc == 0) rc = sherd_stored_check(key, value, &bytes) < 0 ? -EUCLEAN : 0;
    if (rc < 0) return rc;
    const uint8_t *name = key.data;
    return sherd_lmdb_errno(
        sherd_lmdb_put_piece(c->to, name[1], (uint32_t)name[2] << 8 | name[3], bytes));
}

/* Before the copy takes the old file's place. A walk skips what it cannot read: that may be what
 * was found whole a moment ago, and will be again at the next start. */
static int check_copy(struct sherd_lmdb *m, const struct sherd_lmdb_rest *rest)
{
    int fd = -1, rc = sherd_lmdb_errno(mdb_env_get_fd(m->env, &fd));

    if (rc == 0) rc = sherd_lmdb_check(fd, m->identity, &m->now);
    return rc == -EUCLEAN && sherd_lmdb_rest_met_bad_disk(rest) ? -EIO : rc;
}

/* In the end all counts, and twice, so that each of LMDB's two metas is of a commit. */
static int copy_rest(struct sherd_lmdb *m, void *context)
{
    struct sherd_lmdb_rest *rest = context;
    struct copy c = {.to = m};
    int rc;

    c.database = m->records;
    rc = sherd_lmdb_rest_each(rest, SHERD_LMDB_RECORDS, put, &c);
    c.database = m->shards;
    if (rc == 0) rc = sherd_lmdb_rest_each(rest, SHERD_LMDB_SHARDS, put, &c);
    if (rc == 0) rc = sherd_lmdb_rest_each(rest, SHERD_LMDB_NOTES, put_piece, &c);
    for (int i = 0; rc == 0 && i < 2; i++) {
        memset(m->touched, true, sizeof(m->touched));
        rc = sherd_lmdb_put_format(m);
        if (rc == 0) rc = commit(&c);
    }
    return rc < 0 ? rc : check_copy(m, rest);
}

int sherd_lmdb_mend(struct sherd_lmdb *m, int fd)
{
    struct sherd_lmdb_rest *rest = NULL;
    int rc = sherd_lmdb_rest_find(fd, m->identity, &m->now, &rest);

    if (rc == 0) rc = sherd_lmdb_make(m, copy_rest, rest);
    sherd_lmdb_rest_free(rest);
    return rc;
}
