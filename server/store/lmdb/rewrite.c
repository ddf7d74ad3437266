#include "server/store/lmdb/rewrite.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "server/store/lmdb/fault.h"

enum {
    BATCH_BYTES = 16 << 20,
    WASTE_BYTES_MIN = 2 << 20,
    RUNNING_BYTES_MAX = 32 << 20, /* of live records, that a running node may copy */
    LOOK_US = 500000,
    FAILED_REST_US = 60000000,
    LOST_ADDRESS = 1,  /* of a shard that the old file lacks: segments begin above it */
    FIRST_ADDRESS = 2, /* of an upgraded store */
};

struct rewrite {
    struct sherd_lmdb_turn *from;
    struct sherd_lmdb_env to;
    bool is_upgrade;
    size_t bytes;                  /* since the last commit */
    struct sherd_stored_name name; /* of the records in hand */
};

/* The shards of format 4 */

/* A shard is one value, or else pieces of a page each. Returns MDB_NOTFOUND if some of it is
 * missing. A read error ends the upgrade, because it may pass and other nodes may share its cause.
 */
static int read_old_shard(const struct rewrite *r, uint64_t id, size_t size, uint8_t *out)
{
    const struct sherd_lmdb_env *env = r->from->env;
    uint8_t bytes[SHERD_STORED_PIECE_KEY_BYTES];
    MDB_val key = {0, bytes}, value = {0};

    for (size_t at = 0; at < size; at += value.mv_size) {
        uint16_t piece = (uint16_t)(at / SHERD_LMDB_PAGE_VALUE_BYTES);
        key.mv_size = sherd_stored_piece_key(id, r->name, piece, bytes);
        int rc = mdb_get(env->txn, env->shards, &key, &value);
        if (rc != 0) return rc;
        if (value.mv_size != size - at && value.mv_size != SHERD_LMDB_PAGE_VALUE_BYTES)
            return MDB_NOTFOUND;
        if (value.mv_size > size - at) return MDB_NOTFOUND;
        size_t before = (uintptr_t)value.mv_data % (size_t)sysconf(_SC_PAGESIZE);
        madvise((uint8_t *)value.mv_data - before, before + value.mv_size, MADV_WILLNEED);
        if (!sherd_lmdb_try_copy(out + at, value.mv_data, value.mv_size)) return -EIO;
    }
    return 0;
}

static int sync_segment(struct sherd_lmdb_shards *shards)
{
    int rc = sherd_lmdb_shards_write_tail(shards);

    if (rc == 0) rc = sherd_segments_sync(&shards->segments);
    if (rc == 0) sherd_lmdb_shards_keep(shards); /* which begins the next one in time */
    return rc;
}

/* Appends the shard with the id in *address to the segments. */
static int move_old_shard(void *context, size_t size, uint64_t *address)
{
    const struct rewrite *r = context;
    struct sherd_lmdb_shards *shards = r->from->shards;
    struct sherd_lmdb_shard shard = {r->name, shards->totals->next_id, size};
    int rc = sherd_lmdb_env_reserve(shards->env, size);

    if (rc == 0) rc = read_old_shard(r, *address, size, shards->env->value);
    *address = rc == 0 ? shard.address : LOST_ADDRESS;
    if (rc == 0) rc = sherd_segments_reserve(&shards->segments, r->name.partition);
    if (rc == 0) rc = sherd_lmdb_shard_put(shards, &shard, shards->env->value);
    if (rc == 0 && shards->totals->next_id - shards->committed_end >= BATCH_BYTES / 4)
        rc = sync_segment(shards);
    return rc == MDB_NOTFOUND ? 0 : rc;
}

/* Copying */

static int put(struct rewrite *r, MDB_dbi database, MDB_val key, MDB_val value)
{
    int rc = r->to.txn ? 0 : sherd_lmdb_env_begin(&r->to, 0);

    if (rc == 0) rc = mdb_put(r->to.txn, database, &key, &value, MDB_APPEND);
    r->bytes += value.mv_size;
    if (rc != 0 || r->bytes < BATCH_BYTES) return rc;
    r->bytes = 0;
    rc = sherd_lmdb_env_commit(&r->to);
    if (rc == 0) sherd_lmdb_env_grow(&r->to);
    return rc;
}

static int copy_records(void *context, struct sherd_stored_name name, struct sherd_bytes records)
{
    struct rewrite *r = context;
    uint8_t key[SHERD_STORED_DB_KEY_BYTES];
    int rc = sherd_lmdb_env_reserve(&r->to, records.size + SHERD_STORED_CRC_BYTES);
    const struct sherd_bytes copy = {r->to.value, records.size};

    if (rc < 0) return rc;
    r->name = name;
    if (r->is_upgrade) {
        struct sherd_lmdb_part *part = &r->from->metadata->now.parts[name.partition];
        rc = sherd_stored_relocate(records, r->to.value, move_old_shard, r);
        if (rc != 0) return rc;
        sherd_lmdb_digest(part, name, records);
        sherd_lmdb_digest(part, name, copy);
    } else {
        sherd_bytes_put(r->to.value, records);
    }
    sherd_stored_db_key(name, key);
    sherd_bytes_put_u32(r->to.value + copy.size,
                        sherd_stored_crc((struct sherd_bytes){key, sizeof(key)}, copy));
    return put(r, r->to.records, (MDB_val){sizeof(key), key},
               (MDB_val){copy.size + SHERD_STORED_CRC_BYTES, r->to.value});
}

static int copy_database(struct rewrite *r, MDB_dbi from, MDB_dbi to)
{
    MDB_cursor *cursor = NULL;
    MDB_val key, value;
    int rc = mdb_cursor_open(r->from->env->txn, from, &cursor);

    if (rc != 0) return rc;
    while (rc == 0 && (rc = mdb_cursor_get(cursor, &key, &value, MDB_NEXT)) == 0)
        rc = put(r, to, key, value);
    mdb_cursor_close(cursor);
    return rc == MDB_NOTFOUND ? 0 : rc;
}

/* Twice, so that each of LMDB's two metas is of a commit with totals. */
static int commit_totals(struct rewrite *r)
{
    struct sherd_lmdb_metadata *metadata = r->from->metadata;
    int rc = 0;

    metadata->env = &r->to;
    metadata->now.has_older_format = false;
    for (int i = 0; rc == 0 && i < 2; i++) {
        if (!r->to.txn) rc = sherd_lmdb_env_begin(&r->to, 0);
        if (rc == 0) rc = sherd_lmdb_metadata_put_totals(metadata);
        if (rc == 0) rc = sherd_lmdb_env_commit(&r->to);
    }
    metadata->env = r->from->env;
    return rc;
}

static int check_copy(const struct rewrite *r)
{
    struct sherd_lmdb_metadata *metadata = r->from->metadata;
    int fd = -1, rc = mdb_env_get_fd(r->to.mdb, &fd);

    /* With nothing to undo, `synced` is free to take the totals that the check finds. */
    if (rc == 0) rc = sherd_lmdb_check(fd, r->to.folder->identity, &metadata->synced);
    sherd_lmdb_copy_totals(&metadata->synced, &metadata->now);
    return rc;
}

static int fill(struct rewrite *r)
{
    const struct sherd_lmdb_env *from = r->from->env;
    int rc = sherd_lmdb_journal_each(r->from->journal, copy_records, r);

    if (rc == 0 && r->is_upgrade) rc = sync_segment(r->from->shards);
    if (rc == 0 && !r->is_upgrade) rc = copy_database(r, from->shards, r->to.shards);
    if (rc == 0) rc = copy_database(r, from->notes, r->to.notes);
    if (rc == 0) rc = commit_totals(r);
    return rc == 0 ? check_copy(r) : rc;
}

/* Leaves the complete copy under the name SHERD_LMDB_NEW, or nothing. `bytes` is about its size. */
static int make_copy(struct sherd_lmdb_turn *t, bool is_upgrade, uint64_t bytes)
{
    const struct sherd_lmdb_folder *folder = t->env->folder;
    struct rewrite r = {.from = t, .is_upgrade = is_upgrade};
    int rc = sherd_lmdb_folder_remove_new(folder);

    sherd_lmdb_env_init(&r.to, folder, 0);
    r.to.map_bytes = roundup(2 * bytes + UINT64_C(4) * BATCH_BYTES, (uint64_t)BATCH_BYTES);
    if (rc == 0) rc = sherd_lmdb_turn_begin(t);
    if (rc == 0) rc = sherd_lmdb_env_open(&r.to, SHERD_LMDB_NEW, true);
    if (rc == 0) rc = sherd_lmdb_errno(fill(&r));
    /* LMDB says EIO when only a part of what it wrote found room. */
    if (rc == -EIO && sherd_lmdb_space_is_exhausted(t->space, 0)) rc = -ENOSPC;
    sherd_lmdb_env_fini(&r.to);
    sherd_lmdb_turn_end(t);
    if (rc < 0) sherd_lmdb_folder_remove_new(folder);
    return rc;
}

static int install(struct sherd_lmdb_turn *t)
{
    sherd_lmdb_env_close(t->env);
    t->journal->is_indexed = false;
    t->space->allocated_to = t->space->asked_us = 0;
    return sherd_lmdb_folder_install_new(t->env->folder);
}

/* Shrinking */

/* Returns about how many bytes the pages of the live records take. */
static uint64_t record_bytes(const struct sherd_lmdb_turn *t)
{
    uint64_t bytes = 0;

    for (unsigned p = 0; p < t->metadata->now.part_count; p++)
        bytes += t->metadata->now.parts[p].stats.bytes - t->metadata->now.parts[p].segment_bytes;
    return bytes;
}

void sherd_lmdb_shrink_if_due(struct sherd_lmdb_turn *t, bool is_starting)
{
    const uint64_t now_us = sherd_clock_now_us();

    if (!t->env->mdb || t->env->fault || *t->space->is_deleted || now_us < t->shrink_us) return;
    const uint64_t live = record_bytes(t), copy = live + t->space->other_bytes;

    t->shrink_us = now_us + LOOK_US;
    if (sherd_lmdb_env_end_of_pages(t->env) < 2 * copy + WASTE_BYTES_MIN) return;
    if (!is_starting && live > RUNNING_BYTES_MAX) return;
    /* The new file must get its headroom too. */
    if (!sherd_lmdb_space_can_move(t->space, copy + SHERD_LMDB_HEADROOM_BYTES)) return;
    if (make_copy(t, false, copy) < 0) {
        t->shrink_us = now_us + FAILED_REST_US;
        return;
    }
    /* It is not known which file a crash would leave, so nothing more may be committed. */
    if (install(t) < 0) {
        t->env->broken = t->env->fault = -EIO;
        return;
    }
    if (sherd_lmdb_env_open(t->env, SHERD_LMDB_DATA, false) < 0)
        t->env->broken = t->env->fault = -EIO;
    else
        sherd_lmdb_space_committed(t->space);
}

/* Upgrading */

int sherd_lmdb_upgrade(struct sherd_lmdb_turn *t)
{
    struct sherd_lmdb_totals *totals = &t->metadata->now;
    const char *directory = t->env->folder->path;
    int rc = sherd_segments_remove_all(directory); /* those of an attempt that was killed */
    uint64_t bytes = 0;

    for (unsigned p = 0; p < totals->part_count; p++)
        bytes += totals->parts[p].stats.bytes;
    if (rc == 0) rc = sherd_lmdb_folder_remove_new(t->env->folder);
    /* To try anyway would fill the disk for all who share it. */
    if (rc == 0 && sherd_lmdb_space_is_exhausted(t->space, bytes)) return -ENOSPC;
    sherd_lmdb_catch_faults();
    totals->next_id = totals->tail_id = FIRST_ADDRESS;
    if (rc == 0) rc = sherd_lmdb_shards_open(t->shards);
    t->shards->is_stale = false; /* the tail is empty, and the database has the old shards */
    memset(t->metadata->touched, true, totals->part_count);
    if (rc == 0) rc = make_copy(t, true, record_bytes(t));
    memset(t->metadata->touched, false, totals->part_count);
    sherd_segments_fini(&t->shards->segments);
    if (rc == 0) return install(t);
    sherd_segments_remove_all(directory);
    return rc == -EUCLEAN ? -EIO : rc; /* the old file has passed its check, and is not set aside */
}
