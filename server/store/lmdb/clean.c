#include "server/store/lmdb/clean.h"

#include <string.h>

#include "server/store/lmdb/metadata.h"

/* The oldest record of a partition, if that is dropped; else MDB_NOTFOUND. */
static int clean_record(struct sherd_lmdb_cleaner *c, MDB_cursor *cursor, uint16_t partition)
{
    struct sherd_stored_name name = {.partition = partition};
    uint8_t bytes[SHERD_STORED_DB_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes}, value;
    int rc;

    sherd_stored_db_key(name, bytes);
    rc = mdb_cursor_get(cursor, &key, &value, MDB_SET_RANGE);
    if (rc != 0) return rc;
    if (sherd_stored_split(sherd_lmdb_bytes(key), &name) < 0) return MDB_CORRUPTED;
    if (name.partition != partition || !sherd_lmdb_is_dropped(c->totals, name)) return MDB_NOTFOUND;
    c->env->changed = true;
    return mdb_cursor_del(cursor, 0);
}

static int clean_records(struct sherd_lmdb_cleaner *c, uint16_t partition, unsigned *left)
{
    MDB_cursor *cursor = NULL;
    int rc = mdb_cursor_open(c->env->txn, c->env->records, &cursor);

    if (rc != 0) return rc;
    while (*left > 0 && sherd_lmdb_shift_take(&c->shift) &&
           (rc = clean_record(c, cursor, partition)) == 0)
        --*left;
    mdb_cursor_close(cursor);
    if (rc != MDB_NOTFOUND) return rc;
    c->dirt[partition] = false;
    return 0;
}

void sherd_lmdb_cleaner_add(struct sherd_lmdb_cleaner *c, uint16_t partition)
{
    c->dirt[partition] = true;
}

void sherd_lmdb_cleaner_restart(struct sherd_lmdb_cleaner *c)
{
    memset(c->dirt, true, c->totals->part_count);
}

int sherd_lmdb_cleaner_step(struct sherd_lmdb_cleaner *c, unsigned left)
{
    /* This runs in every sync, and memchr() is far quicker than the loop at finding nothing. */
    bool has_dirt = memchr(c->dirt, true, c->totals->part_count) != NULL;
    int rc = 0;

    sherd_lmdb_shift_begin(&c->shift);
    for (uint16_t p = 0; has_dirt && rc == 0 && p < c->totals->part_count && left > 0; p++)
        if (c->dirt[p]) rc = clean_records(c, p, &left);
    return rc;
}
