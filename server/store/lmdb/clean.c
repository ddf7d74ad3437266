#include "server/store/lmdb/clean.h"

#include <string.h>

#include "server/store/lmdb/metadata.h"

enum { CLEAN_BYTES = 16 << 20 }; /* of shards, deleted in one turn */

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

/* Looks at the next shard, or segment of a dropped one. A shard is one chore: its segments share
 * leaves. MDB_NOTFOUND: there is none. */
static int clean_shard(struct sherd_lmdb_cleaner *c, MDB_cursor *cursor, unsigned *left,
                       size_t *deleted_bytes)
{
    struct sherd_stored_name name = {0};
    uint8_t bytes[SHERD_STORED_NUMBERED_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes}, value;
    uint64_t id = 0;
    uint16_t segment = 0;
    int rc;

    sherd_stored_numbered_key(c->totals->dirt_id, name, bytes);
    rc = mdb_cursor_get(cursor, &key, &value, MDB_SET_RANGE);
    if (rc != 0) return rc;
    if (sherd_stored_split_segment(sherd_lmdb_bytes(key), &id, &name, &segment) < 0)
        return MDB_CORRUPTED;
    if (segment == 0) --*left;
    c->totals->dirt_id = id + 1;
    if (!sherd_lmdb_is_dropped(c->totals, name)) return 0;
    c->totals->dirt_id = id; /* it may have more segments */
    c->env->changed = true;
    *deleted_bytes += value.mv_size;
    return mdb_cursor_del(cursor, 0);
}

/* Shards lie in the order in which they came: those of all partitions are looked at. */
static int clean_shards(struct sherd_lmdb_cleaner *c, unsigned left)
{
    MDB_cursor *cursor = NULL;
    size_t bytes = 0;
    int rc = mdb_cursor_open(c->env->txn, c->env->shards, &cursor);

    if (rc != 0) return rc;
    while (rc == 0 && left > 0 && bytes < CLEAN_BYTES && sherd_lmdb_shift_take(&c->shift))
        rc = clean_shard(c, cursor, &left, &bytes);
    mdb_cursor_close(cursor);
    if (rc != 0 && rc != MDB_NOTFOUND) return rc;
    if (c->totals->again_id != 0 &&
        (rc == MDB_NOTFOUND || c->totals->dirt_id >= c->totals->again_id)) {
        c->totals->dirt_id = 1;
        c->totals->again_id = 0;
    } else if (rc == MDB_NOTFOUND) {
        c->totals->dirt_id = 0;
    }
    return 0;
}

/* A pass that began anew with each drop might never get beyond the oldest shards, and one that went
 * on to the newest might never end. */
static void want_shard_pass(struct sherd_lmdb_cleaner *c)
{
    if (c->totals->dirt_id <= 1)
        c->totals->dirt_id = 1;
    else if (c->totals->again_id == 0)
        c->totals->again_id = c->totals->next_id;
}

void sherd_lmdb_cleaner_add(struct sherd_lmdb_cleaner *c, uint16_t partition, bool had_shards)
{
    if (had_shards) want_shard_pass(c);
    c->dirt[partition] = true;
}

void sherd_lmdb_cleaner_restart(struct sherd_lmdb_cleaner *c)
{
    memset(c->dirt, true, sizeof(c->dirt));
}

int sherd_lmdb_cleaner_step(struct sherd_lmdb_cleaner *c, unsigned left)
{
    /* This runs in every sync, and memchr() is far quicker than the loop at finding nothing. */
    bool has_dirt = memchr(c->dirt, true, sizeof(c->dirt)) != NULL;
    int rc = 0;

    sherd_lmdb_shift_begin(&c->shift);
    for (uint16_t p = 0; has_dirt && rc == 0 && p < SHERD_PARTITIONS && left > 0; p++)
        if (c->dirt[p]) rc = clean_records(c, p, &left);
    return rc == 0 && c->totals->dirt_id != 0 ? clean_shards(c, left) : rc;
}
