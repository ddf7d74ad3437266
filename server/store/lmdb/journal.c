#include "server/store/lmdb/journal.h"

#include <errno.h>

#include "client/base/clock.h"
#include "server/store/lmdb/lmdb_parts.h"

enum {
    RUN_KEYS = 256,    /* neighbours that are merged together */
    STEPS_EACH = 3,    /* for an entry that came; it takes two: to be merged, and to be removed */
    QUIET_US = 100000, /* without a change; then some steps are taken anyway */
    ENTRIES_MAX = 1 << 17,    /* bounds the index, where entries are small */
    ROOM_PART = 8,            /* of the room that is left it takes no more than one in so many */
    ROOM_BYTES_MIN = 8 << 20, /* with less, each turn merges what it brings */
    SPARED_BYTES = 1 << 20,   /* for deletes: merging takes pages before it gives any */
};

/* Reading */

static int get_entry(struct sherd_lmdb *m, struct sherd_stored_name name, uint64_t number,
                     MDB_val *value)
{
    uint8_t bytes[SHERD_STORED_NUMBERED_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes};
    int rc;

    sherd_stored_numbered_key(number, name, bytes);
    rc = mdb_get(m->txn, m->journal, &key, value);
    return rc == MDB_NOTFOUND ? -EUCLEAN : rc;
}

static int check(struct sherd_stored_name name, MDB_val value, struct sherd_bytes *out)
{
    return sherd_stored_check_named(name, sherd_lmdb_bytes(value), out) < 0 ? -EUCLEAN : 0;
}

int sherd_lmdb_journal_get(struct sherd_lmdb *m, uint16_t partition, uint64_t hash,
                           struct sherd_bytes *out)
{
    struct sherd_stored_name name = sherd_lmdb_name(m, partition, hash);
    uint64_t number = sherd_lmdb_index_find(&m->pending.index[partition], hash);
    uint8_t bytes[SHERD_STORED_DB_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes}, value;
    int rc;

    *out = (struct sherd_bytes){"", 0};
    sherd_stored_db_key(name, bytes);
    rc = number ? get_entry(m, name, number, &value) : mdb_get(m->txn, m->records, &key, &value);
    if (rc == MDB_NOTFOUND) return 0;
    return rc != 0 ? rc : check(name, value, out);
}

/* LMDB looks into the leaf where a cursor is before it asks the branches. So each partition gets a
 * new one: a damaged key in that leaf would hide all partitions up to the one that it names. */
static int open_cursor(struct sherd_lmdb *m, uint16_t partition)
{
    struct sherd_lmdb_journal *j = &m->pending;

    if (j->cursor && j->cursor_partition == partition) return 0;
    sherd_lmdb_journal_end_seeking(j);
    j->cursor_partition = partition;
    return mdb_cursor_open(m->txn, m->records, &j->cursor);
}

/* The first of `records` from *name on, in its partition and generation. */
static int seek_merged(struct sherd_lmdb *m, struct sherd_stored_name *name, MDB_val *value)
{
    uint8_t bytes[SHERD_STORED_DB_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes};
    struct sherd_stored_name found;
    int rc = open_cursor(m, name->partition);

    if (rc != 0) return rc;
    sherd_stored_db_key(*name, bytes);
    rc = mdb_cursor_get(m->pending.cursor, &key, value, MDB_SET_RANGE);
    if (rc != 0) return rc;
    if (sherd_stored_split(sherd_lmdb_bytes(key), &found) < 0) return MDB_CORRUPTED;
    if (found.partition != name->partition || found.generation != name->generation)
        return MDB_NOTFOUND;
    *name = found;
    return 0;
}

int sherd_lmdb_journal_seek(struct sherd_lmdb *m, uint16_t partition, uint64_t *hash,
                            struct sherd_bytes *out)
{
    const struct sherd_lmdb_index *index = &m->pending.index[partition];
    struct sherd_stored_name name = sherd_lmdb_name(m, partition, *hash);
    uint32_t at = sherd_lmdb_index_seek(index, *hash);
    MDB_val value;
    int rc = seek_merged(m, &name, &value);

    if (rc != 0 && rc != MDB_NOTFOUND) return rc;
    if (at < index->count && (rc == MDB_NOTFOUND || index->items[at].hash <= name.hash)) {
        name.hash = index->items[at].hash;
        rc = get_entry(m, name, index->items[at].number, &value);
    }
    *hash = name.hash;
    return rc != 0 ? rc : check(name, value, out);
}

void sherd_lmdb_journal_end_seeking(struct sherd_lmdb_journal *j)
{
    if (j->cursor) mdb_cursor_close(j->cursor);
    j->cursor = NULL;
}

/* The index */

void sherd_lmdb_journal_fini(struct sherd_lmdb_journal *j)
{
    for (unsigned p = 0; p < SHERD_PARTITIONS; p++)
        sherd_lmdb_index_fini(&j->index[p]);
    j->is_indexed = false;
}

/* Of an entry that is damaged it is not known whose older value would be read in its place. */
static int index_entry(struct sherd_lmdb *m, MDB_val key, MDB_val value)
{
    struct sherd_lmdb_journal *j = &m->pending;
    struct sherd_stored_name name;
    struct sherd_bytes bytes;
    uint64_t number = 0;

    if (sherd_stored_split_numbered(sherd_lmdb_bytes(key), &number, &name) < 0 ||
        check(name, value, &bytes) < 0)
        return MDB_CORRUPTED;
    if (j->next == j->oldest) j->next = j->oldest = number;
    if (number != j->next) return MDB_CORRUPTED;
    j->next++;
    if (sherd_lmdb_is_dropped(m, name)) return 0;
    if (sherd_lmdb_index_reserve(&j->index[name.partition]) < 0) return -ENOMEM;
    sherd_lmdb_index_set(&j->index[name.partition], name.hash, number);
    return 0;
}

int sherd_lmdb_journal_index(struct sherd_lmdb *m)
{
    MDB_cursor *cursor = NULL;
    MDB_val key, value;
    MDB_stat stat;
    int rc = mdb_stat(m->txn, m->journal, &stat);

    if (rc == 0) rc = mdb_cursor_open(m->txn, m->journal, &cursor);
    if (rc != 0) return rc;
    sherd_lmdb_journal_fini(&m->pending);
    m->pending.next = m->pending.oldest = 1;
    for (size_t i = 0; rc == 0 && i < stat.ms_entries; i++) {
        rc = mdb_cursor_get(cursor, &key, &value, MDB_NEXT);
        if (rc == 0) rc = index_entry(m, key, value);
    }
    mdb_cursor_close(cursor);
    m->pending.is_indexed = rc == 0;
    return rc;
}

/* Changing */

int sherd_lmdb_journal_append(struct sherd_lmdb *m, uint16_t partition, uint64_t hash,
                              struct sherd_bytes value)
{
    struct sherd_lmdb_journal *j = &m->pending;
    uint8_t bytes[SHERD_STORED_NUMBERED_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes}, data = sherd_lmdb_val(value.data, value.size);

    sherd_stored_numbered_key(j->next, sherd_lmdb_name(m, partition, hash), bytes);
    sherd_lmdb_index_set(&j->index[partition], hash, j->next++);
    j->appended++;
    return mdb_put(m->txn, m->journal, &key, &data, MDB_APPEND);
}

/* A value that is damaged is merged as it is: who reads it will know. */
static int merge_entry(struct sherd_lmdb *m, uint16_t partition, struct sherd_lmdb_index_item item)
{
    struct sherd_stored_name name = sherd_lmdb_name(m, partition, item.hash);
    uint8_t bytes[SHERD_STORED_DB_KEY_BYTES];
    MDB_val key = {sizeof(bytes), bytes}, value;
    struct sherd_bytes records;
    int rc = get_entry(m, name, item.number, &value);

    if (rc != 0) return rc;
    sherd_stored_db_key(name, bytes);
    if (value.mv_size == SHERD_STORED_CRC_BYTES && check(name, value, &records) == 0) {
        rc = mdb_del(m->txn, m->records, &key, NULL);
        return rc == MDB_NOTFOUND ? 0 : rc;
    }
    rc = sherd_lmdb_reserve(m, value.mv_size);
    if (rc < 0) return rc;
    value.mv_data = memcpy(m->value, value.mv_data, value.mv_size); /* a put may move pages */
    return mdb_put(m->txn, m->records, &key, &value, 0);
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
static int merge_run(struct sherd_lmdb *m, struct sherd_stored_name name, struct quota *q)
{
    struct sherd_lmdb_index *index = &m->pending.index[name.partition];
    uint32_t most = q->steps < RUN_KEYS ? (uint32_t)q->steps : RUN_KEYS;
    uint32_t first = sherd_lmdb_index_seek(index, name.hash) / most * most;
    uint32_t count = index->count - first < most ? index->count - first : most;
    uint32_t done = 0;

    do {
        int rc = merge_entry(m, name.partition, index->items[first + done]);
        if (rc != 0) return rc;
    } while (++done < count && take_time(q));
    sherd_lmdb_index_remove(index, first, done);
    q->steps -= done;
    return 0;
}

/* Whether any key has its value in the entry of this number. Slow. */
static bool is_needed(const struct sherd_lmdb_journal *j, uint64_t number)
{
    for (unsigned p = 0; p < SHERD_PARTITIONS; p++)
        for (uint32_t i = 0; i < j->index[p].count; i++)
            if (j->index[p].items[i].number == number) return true;
    return false;
}

/* Merges the oldest entry, or removes it when it is not needed. MDB_NOTFOUND: there is none. */
static int take_oldest(struct sherd_lmdb *m, MDB_cursor *cursor, struct quota *q)
{
    struct sherd_stored_name name;
    struct sherd_bytes records;
    uint64_t number = 0;
    MDB_val key, value;
    int rc = mdb_cursor_get(cursor, &key, &value, MDB_FIRST);

    if (rc != 0) return rc;
    if (sherd_stored_split_numbered(sherd_lmdb_bytes(key), &number, &name) < 0)
        return MDB_CORRUPTED;
    m->changed = true;
    if (sherd_lmdb_index_find(&m->pending.index[name.partition], name.hash) == number)
        return merge_run(m, name, q);
    /* It may only seem to be done with, because its key is damaged. */
    if (number != m->pending.oldest) return MDB_CORRUPTED;
    if (check(name, value, &records) < 0 && is_needed(&m->pending, number)) return MDB_CORRUPTED;
    m->pending.oldest++;
    q->steps--;
    return mdb_cursor_del(cursor, 0);
}

/* The longer it is, the more neighbours share a leaf. But what is deleted gives room only when it
 * is merged: so it shrinks when the disk fills. */
static bool is_long(const struct sherd_lmdb *m, uint64_t room)
{
    MDB_stat stat;
    uint64_t bytes;

    if (mdb_stat(m->txn, m->journal, &stat) != 0) return false;
    bytes = (uint64_t)(stat.ms_leaf_pages + stat.ms_overflow_pages) * stat.ms_psize;
    return bytes > m->pending.bytes_max || bytes > room / ROOM_PART ||
           stat.ms_entries > ENTRIES_MAX;
}

/* The steps that make up for what was appended; they are saved up for a whole run. */
static uint64_t take_steps(struct sherd_lmdb *m)
{
    uint64_t room = sherd_lmdb_room(m, true), steps = m->pending.appended * STEPS_EACH;

    if (room >= ROOM_BYTES_MIN && steps < RUN_KEYS) return 0;
    m->pending.appended = 0;
    return room < ROOM_BYTES_MIN || is_long(m, room) ? steps : 0;
}

int sherd_lmdb_journal_merge(struct sherd_lmdb *m)
{
    MDB_cursor *cursor = NULL;
    struct quota q = {.shift = m->changed ? NULL : &m->merging};
    int rc;

    if (m->pending.oldest == m->pending.next) return 0;
    /* A page of it that is lost takes many partitions along: in pauses it is emptied. */
    if (m->changed)
        q.steps = take_steps(m);
    else if (sherd_clock_now_us() - m->committed_us >= QUIET_US &&
             sherd_lmdb_room(m, true) > SPARED_BYTES + sherd_lmdb_room_for_map(m))
        q.steps = sherd_lmdb_chores(m);
    if (q.steps == 0) return 0;
    sherd_lmdb_shift_begin(&m->merging);
    rc = mdb_cursor_open(m->txn, m->journal, &cursor);
    if (rc != 0) return rc;
    while (rc == 0 && q.steps > 0 && take_time(&q))
        rc = take_oldest(m, cursor, &q);
    mdb_cursor_close(cursor);
    return rc == MDB_NOTFOUND ? 0 : rc;
}
