#include "server/store/lmdb/journal.h"

#include <errno.h>
#include <sys/param.h>

#include "client/base/clock.h"

enum {
    RUN_KEYS = 256,    /* neighbours that are merged together */
    STEPS_EACH = 3,    /* for an entry that came; it takes two: to be merged, and to be removed */
    QUIET_US = 100000, /* without a change; then some steps are taken anyway */
    ENTRIES_MAX = 1 << 17,    /* bounds the index, where entries are small */
    STORE_PART = 48,          /* of what the store holds it takes no more than one in so many ... */
    RECORDS_PART = 4,         /* ... or of `records` ... */
    BYTES_MIN = 512 << 10,    /* ... or this */
    ROOM_PART = 8,            /* of the room that is left it takes no more than one in so many */
    ROOM_BYTES_MIN = 8 << 20, /* with less, each turn merges what it brings */
    SPARED_BYTES = 1 << 20,   /* for deletes: merging takes pages before it gives any */
};

void sherd_lmdb_journal_init(struct sherd_lmdb_journal *j, struct sherd_lmdb_env *env,
                             struct sherd_lmdb_metadata *metadata, struct sherd_lmdb_space *space)
{
    *j = (struct sherd_lmdb_journal){.env = env,
                                     .metadata = metadata,
                                     .totals = &metadata->now,
                                     .space = space,
                                     .bytes_max = SHERD_LMDB_JOURNAL_BYTES};
}

/* Reading */

static int get_entry(struct sherd_lmdb_journal *j, struct sherd_stored_name name, uint64_t number,
                     MDB_val *value)
{
    uint8_t bytes[SHERD_STORED_NUMBERED_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes};
    int rc;

    sherd_stored_numbered_key(number, name, bytes);
    rc = mdb_get(j->env->txn, j->env->journal, &key, value);
    return rc == MDB_NOTFOUND ? -EUCLEAN : rc;
}

static int check(struct sherd_stored_name name, MDB_val value, struct sherd_bytes *out)
{
    return sherd_stored_check_named(name, sherd_lmdb_bytes(value), out) < 0 ? -EUCLEAN : 0;
}

int sherd_lmdb_journal_get(struct sherd_lmdb_journal *j, uint16_t partition, uint64_t hash,
                           struct sherd_bytes *out)
{
    struct sherd_stored_name name = sherd_lmdb_name(j->totals, partition, hash);
    uint64_t number = sherd_lmdb_index_find(&j->index[partition], hash);
    uint8_t bytes[SHERD_STORED_DB_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes}, value;
    int rc;

    *out = (struct sherd_bytes){"", 0};
    sherd_stored_db_key(name, bytes);
    rc = number ? get_entry(j, name, number, &value)
                : mdb_get(j->env->txn, j->env->records, &key, &value);
    if (rc == MDB_NOTFOUND) return 0;
    return rc != 0 ? rc : check(name, value, out);
}

/* LMDB looks into the leaf where a cursor is before it asks the branches. So each partition gets a
 * new one: a damaged key in that leaf would hide all partitions up to the one that it names. */
static int open_cursor(struct sherd_lmdb_journal *j, uint16_t partition)
{
    if (j->cursor && j->cursor_partition == partition) return 0;
    sherd_lmdb_journal_end_seeking(j);
    j->cursor_partition = partition;
    return mdb_cursor_open(j->env->txn, j->env->records, &j->cursor);
}

/* The first of `records` from *name on, in its partition and generation. */
static int seek_merged(struct sherd_lmdb_journal *j, struct sherd_stored_name *name, MDB_val *value)
{
    uint8_t bytes[SHERD_STORED_DB_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes};
    struct sherd_stored_name found;
    int rc = open_cursor(j, name->partition);

    if (rc != 0) return rc;
    sherd_stored_db_key(*name, bytes);
    rc = mdb_cursor_get(j->cursor, &key, value, MDB_SET_RANGE);
    if (rc != 0) return rc;
    if (sherd_stored_split(sherd_lmdb_bytes(key), &found) < 0) return MDB_CORRUPTED;
    if (found.partition != name->partition || found.generation != name->generation)
        return MDB_NOTFOUND;
    *name = found;
    return 0;
}

int sherd_lmdb_journal_seek(struct sherd_lmdb_journal *j, uint16_t partition, uint64_t *hash,
                            struct sherd_bytes *out)
{
    const struct sherd_lmdb_index *index = &j->index[partition];
    struct sherd_stored_name name = sherd_lmdb_name(j->totals, partition, *hash);
    uint32_t at = sherd_lmdb_index_seek(index, *hash);
    MDB_val value;
    int rc = seek_merged(j, &name, &value);

    if (rc != 0 && rc != MDB_NOTFOUND) return rc;
    if (at < index->count && (rc == MDB_NOTFOUND || index->items[at].hash <= name.hash)) {
        name.hash = index->items[at].hash;
        rc = get_entry(j, name, index->items[at].number, &value);
    }
    *hash = name.hash;
    return rc != 0 ? rc : check(name, value, out);
}

void sherd_lmdb_journal_end_seeking(struct sherd_lmdb_journal *j)
{
    if (j->cursor) mdb_cursor_close(j->cursor);
    j->cursor = NULL;
}

int sherd_lmdb_journal_each(struct sherd_lmdb_journal *j,
                            int (*visit)(void *context, struct sherd_stored_name name,
                                         struct sherd_bytes records),
                            void *context)
{
    int rc = 0;

    for (uint16_t p = 0; rc == 0 && p < j->totals->part_count; p++) {
        struct sherd_stored_name name = sherd_lmdb_name(j->totals, p, 0);
        struct sherd_bytes records;
        if (j->totals->parts[p].stats.keys == 0) continue;
        do {
            rc = sherd_lmdb_journal_seek(j, p, &name.hash, &records);
            if (rc == 0 && records.size != 0) rc = visit(context, name, records);
        } while (rc == 0 && name.hash++ != UINT64_MAX);
        if (rc == MDB_NOTFOUND) rc = 0;
    }
    sherd_lmdb_journal_end_seeking(j);
    return rc;
}

/* The index */

void sherd_lmdb_journal_fini(struct sherd_lmdb_journal *j)
{
    for (unsigned p = 0; p < SHERD_PARTITIONS; p++)
        sherd_lmdb_index_fini(&j->index[p]);
    j->is_indexed = false;
}

/* Of an entry that is damaged it is not known whose older value would be read in its place. */
static int index_entry(struct sherd_lmdb_journal *j, MDB_val key, MDB_val value)
{
    struct sherd_stored_name name;
    struct sherd_bytes bytes;
    uint64_t number = 0;

    if (sherd_stored_split_numbered(sherd_lmdb_bytes(key), &number, &name) < 0 ||
        check(name, value, &bytes) < 0)
        return MDB_CORRUPTED;
    if (j->next == j->oldest) j->next = j->oldest = number;
    if (number != j->next) return MDB_CORRUPTED;
    j->next++;
    if (sherd_lmdb_is_dropped(j->totals, name)) return 0;
    if (sherd_lmdb_index_reserve(&j->index[name.partition]) < 0) return -ENOMEM;
    sherd_lmdb_use_part(&j->metadata->now, name.partition); /* its entries may all be deletes */
    sherd_lmdb_index_set(&j->index[name.partition], name.hash, number);
    return 0;
}

int sherd_lmdb_journal_index(struct sherd_lmdb_journal *j)
{
    MDB_cursor *cursor = NULL;
    MDB_val key, value;
    MDB_stat stat;
    int rc = mdb_stat(j->env->txn, j->env->journal, &stat);

    if (rc == 0) rc = mdb_cursor_open(j->env->txn, j->env->journal, &cursor);
    if (rc != 0) return rc;
    sherd_lmdb_journal_fini(j);
    j->next = j->oldest = 1;
    for (size_t i = 0; rc == 0 && i < stat.ms_entries; i++) {
        rc = mdb_cursor_get(cursor, &key, &value, MDB_NEXT);
        if (rc == 0) rc = index_entry(j, key, value);
    }
    mdb_cursor_close(cursor);
    j->is_indexed = rc == 0;
    return rc;
}

/* Changing */

int sherd_lmdb_journal_replace(struct sherd_lmdb_journal *j, uint16_t partition, uint64_t hash,
                               struct sherd_bytes before, size_t size)
{
    const struct sherd_stored_name name = sherd_lmdb_name(j->totals, partition, hash);
    const struct sherd_bytes after = {j->env->value, size};
    uint8_t bytes[SHERD_STORED_NUMBERED_KEY_BYTES];
    const struct sherd_bytes db_key = {bytes + sizeof(uint64_t), SHERD_STORED_DB_KEY_BYTES};
    MDB_val key = {sizeof(bytes), bytes}, data = {size + SHERD_STORED_CRC_BYTES, j->env->value};

    sherd_stored_numbered_key(j->next, name, bytes);
    sherd_bytes_put_u32(j->env->value + size, sherd_stored_crc(db_key, after));
    sherd_lmdb_digest(sherd_lmdb_use_part(&j->metadata->now, partition), name, before);
    sherd_lmdb_digest(sherd_lmdb_use_part(&j->metadata->now, partition), name, after);
    j->env->changed = j->metadata->touched[partition] = true;
    j->space->put_bytes += 2 * (key.mv_size + data.mv_size) + SHERD_LMDB_CHANGE_BYTES;
    j->space->copy_bytes += SHERD_LMDB_CHANGE_BYTES;
    sherd_lmdb_index_set(&j->index[partition], hash, j->next++);
    j->appended++;
    return mdb_put(j->env->txn, j->env->journal, &key, &data, MDB_APPEND);
}

/* A value that is damaged is merged as it is: who reads it will know. */
static int merge_entry(struct sherd_lmdb_journal *j, uint16_t partition,
                       struct sherd_lmdb_index_item item)
{
    struct sherd_stored_name name = sherd_lmdb_name(j->totals, partition, item.hash);
    uint8_t bytes[SHERD_STORED_DB_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes}, value;
    struct sherd_bytes records;
    int rc = get_entry(j, name, item.number, &value);

    if (rc != 0) return rc;
    sherd_stored_db_key(name, bytes);
    if (value.mv_size == SHERD_STORED_CRC_BYTES && check(name, value, &records) == 0) {
        rc = mdb_del(j->env->txn, j->env->records, &key, NULL);
        return rc == MDB_NOTFOUND ? 0 : rc;
    }
    rc = sherd_lmdb_env_reserve(j->env, value.mv_size);
    if (rc < 0) return rc;
    value.mv_data = memcpy(j->env->value, value.mv_data, value.mv_size); /* a put may move pages */
    return mdb_put(j->env->txn, j->env->records, &key, &value, 0);
}

/* What a sync may merge. */
struct quota {
    uint64_t steps;
    struct sherd_lmdb_shift *shift; /* NULL: it has to keep up with what is appended */
};

static bool take_time(const struct quota *q)
{
    return !q->shift || sherd_lmdb_shift_take(q->shift);
}

/* Merges a key and its neighbours, a step each: the index is cut into runs of equal length, and
 * this is the one that has the key. */
static int merge_run(struct sherd_lmdb_journal *j, struct sherd_stored_name name, struct quota *q)
{
    struct sherd_lmdb_index *index = &j->index[name.partition];
    uint32_t most = q->steps < RUN_KEYS ? (uint32_t)q->steps : RUN_KEYS;
    uint32_t first = sherd_lmdb_index_seek(index, name.hash) / most * most;
    uint32_t count = index->count - first < most ? index->count - first : most;
    uint32_t done = 0;

    do {
        int rc = merge_entry(j, name.partition, index->items[first + done]);
        if (rc != 0) return rc;
    } while (++done < count && take_time(q));
    sherd_lmdb_index_remove(index, first, done);
    q->steps -= done;
    return 0;
}

/* Whether any key has its value in the entry of this number. Slow. */
static bool is_needed(const struct sherd_lmdb_journal *j, uint64_t number)
{
    for (unsigned p = 0; p < j->totals->part_count; p++)
        for (uint32_t i = 0; i < j->index[p].count; i++)
            if (j->index[p].items[i].number == number) return true;
    return false;
}

/* Merges the oldest entry, or removes it when it is not needed. MDB_NOTFOUND: there is none. */
static int take_oldest(struct sherd_lmdb_journal *j, MDB_cursor *cursor, struct quota *q)
{
    struct sherd_stored_name name;
    struct sherd_bytes records;
    uint64_t number = 0;
    MDB_val key, value;
    int rc = mdb_cursor_get(cursor, &key, &value, MDB_FIRST);

    if (rc != 0) return rc;
    if (sherd_stored_split_numbered(sherd_lmdb_bytes(key), &number, &name) < 0)
        return MDB_CORRUPTED;
    j->env->changed = true;
    if (sherd_lmdb_index_find(&j->index[name.partition], name.hash) == number)
        return merge_run(j, name, q);
    /* It may only seem to be done with, because its key is damaged. */
    if (number != j->oldest) return MDB_CORRUPTED;
    if (check(name, value, &records) < 0 && is_needed(j, number)) return MDB_CORRUPTED;
    j->oldest++;
    q->steps--;
    return mdb_cursor_del(cursor, 0);
}

/* The longer it is, the more neighbours share a leaf. But what is deleted gives room only when it
 * is merged: so it shrinks when the disk fills. The file keeps the pages that it ever took, so in a
 * small store it is short, unless the shards are so small that most of the store is in `records`.
 */
static bool is_long(const struct sherd_lmdb_journal *j, uint64_t room)
{
    MDB_stat stat;
    uint64_t bytes, most = MAX(j->space->record_bytes / RECORDS_PART, BYTES_MIN);

    if (mdb_stat(j->env->txn, j->env->journal, &stat) != 0) return false;
    bytes = (uint64_t)(stat.ms_leaf_pages + stat.ms_overflow_pages) * stat.ms_psize;
    if (j->space->record_bytes > j->space->segment_bytes)
        most = MAX(most, 2 * (j->space->record_bytes - j->space->segment_bytes));
    most = MIN(MAX(most, j->space->segment_bytes / STORE_PART), j->bytes_max);
    return bytes > most || bytes > room / ROOM_PART || stat.ms_entries > ENTRIES_MAX;
}

/* The steps that make up for what was appended; they are saved up for a whole run. */
static uint64_t take_steps(struct sherd_lmdb_journal *j)
{
    uint64_t room = sherd_lmdb_space_left(j->space), steps = j->appended * STEPS_EACH;

    if (room >= ROOM_BYTES_MIN && steps < RUN_KEYS) return 0;
    j->appended = 0;
    return room < ROOM_BYTES_MIN || is_long(j, room) ? steps : 0;
}

int sherd_lmdb_journal_merge(struct sherd_lmdb_journal *j, uint64_t committed_us)
{
    MDB_cursor *cursor = NULL;
    struct quota q = {.shift = j->env->changed ? NULL : &j->merging};
    int rc;

    if (j->oldest == j->next) return 0;
    /* A page of it that is lost takes many partitions along: in pauses it is emptied. */
    if (j->env->changed)
        q.steps = take_steps(j);
    else if (sherd_clock_now_us() - committed_us >= QUIET_US &&
             sherd_lmdb_space_left(j->space) > SPARED_BYTES + sherd_lmdb_space_for_map(j->space))
        q.steps = sherd_lmdb_space_chores(j->space);
    if (q.steps == 0) return 0;
    sherd_lmdb_shift_begin(&j->merging);
    rc = mdb_cursor_open(j->env->txn, j->env->journal, &cursor);
    if (rc != 0) return rc;
    while (rc == 0 && q.steps > 0 && take_time(&q))
        rc = take_oldest(j, cursor, &q);
    mdb_cursor_close(cursor);
    return rc == MDB_NOTFOUND ? 0 : rc;
}
