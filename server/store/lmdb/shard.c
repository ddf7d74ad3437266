#include "server/store/lmdb/shard.h"

#include <errno.h>
#include <sherd/ecc.h>
#include <string.h>
#include <sys/param.h>

#include "coord/base/assert.h"

enum {
    TURN_BYTES_MAX = 96 << 10, /* that go into the database; more are not worth writing twice */
    /* Segments are small enough for a small store to give space back, and else few. */
    SEGMENTS_WANTED = 32,
    SEGMENT_BYTES_MIN = 2 << 20,
    DELAYED_SEGMENT_BYTES_MIN = 16 << 20, /* where syncs are delayed, since its end takes one */
    SEGMENT_BYTES_MAX = 32 << 20,
};

void sherd_lmdb_shards_init(struct sherd_lmdb_shards *db, struct sherd_lmdb_env *env,
                            struct sherd_lmdb_totals *totals)
{
    db->env = env;
    db->totals = totals;
    sherd_segments_init(&db->segments, env->folder);
}

static size_t tail_bytes(const struct sherd_lmdb_shards *db)
{
    return db->totals->next_id - db->totals->tail_id;
}

static void set_end(struct sherd_lmdb_shards *db, uint64_t end)
{
    struct sherd_segment *last = sherd_segments_last(&db->segments);

    db->totals->next_id = end;
    last->size = end - last->start;
}

int sherd_lmdb_shards_open(struct sherd_lmdb_shards *db)
{
    int rc = 0;

    if (tail_bytes(db) > SHERD_LMDB_TAIL_BYTES_MAX) return -EUCLEAN;
    sherd_segments_fini(&db->segments);
    rc = sherd_segments_open(&db->segments, db->totals->tail_id);
    if (rc < 0) return rc;
    db->committed_end = db->totals->next_id;
    db->committed_tail = db->totals->tail_id;
    sherd_lmdb_shards_undo(db);
    return 0;
}

int sherd_lmdb_shards_load(struct sherd_lmdb_shards *db)
{
    MDB_cursor *cursor = NULL;
    MDB_val key, value;
    size_t found = 0;
    int rc = 0;

    if (!db->is_stale) return 0;
    rc = mdb_cursor_open(db->env->txn, db->env->shards, &cursor);
    if (rc != 0) return rc;
    memset(db->tail, 0, tail_bytes(db));
    while ((rc = mdb_cursor_get(cursor, &key, &value, MDB_NEXT)) == 0) {
        uint64_t address =
            sherd_lmdb_tail_address(db->totals, sherd_lmdb_bytes(key), value.mv_size);
        if (address == 0) continue;
        memcpy(db->tail + (address - db->totals->tail_id), value.mv_data, value.mv_size);
        found += value.mv_size;
    }
    mdb_cursor_close(cursor);
    if (rc != MDB_NOTFOUND) return rc;
    db->is_tail_incomplete = found != tail_bytes(db);
    db->is_stale = false;
    return 0;
}

/* Headers */

/* The address and the identity are part of the check. So neither a header within a user's value nor
 * one from another place or store is taken for a header here. */
static void put_header(const struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s,
                       uint8_t out[SHERD_STORED_HEADER_BYTES])
{
    uint8_t checked[SHERD_STORED_HEADER_BYTES - sizeof(uint32_t) + 2 * sizeof(uint64_t)];
    uint8_t *at = sherd_bytes_put_u32(checked, (uint32_t)s->size);

    at = sherd_bytes_put_u64(sherd_bytes_put_u16(at, s->name.partition), s->name.hash);
    out = sherd_bytes_put(out, (struct sherd_bytes){checked, (size_t)(at - checked)});
    sherd_bytes_put_u64(sherd_bytes_put_u64(at, s->address), db->env->folder->identity);
    sherd_bytes_put_u32(out, (uint32_t)sherd_checksum(checked, sizeof(checked)));
}

static bool is_header_of(const struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s,
                         const uint8_t header[SHERD_STORED_HEADER_BYTES])
{
    uint8_t expected[SHERD_STORED_HEADER_BYTES];

    put_header(db, s, expected);
    return memcmp(header, expected, sizeof(expected)) == 0;
}

bool sherd_lmdb_shard_parse(const struct sherd_lmdb_shards *db, uint64_t address,
                            const uint8_t header[SHERD_STORED_HEADER_BYTES],
                            struct sherd_lmdb_shard *out)
{
    struct sherd_bytes_reader in =
        sherd_bytes_read((struct sherd_bytes){header, SHERD_STORED_HEADER_BYTES});

    *out = (struct sherd_lmdb_shard){.address = address, .size = sherd_bytes_take_u32(&in)};
    if (out->size <= SHERD_STORED_INLINE_MAX || out->size > SHERD_MESSAGE_BYTES_MAX) return false;
    out->name.partition = sherd_bytes_take_u16(&in);
    out->name.hash = sherd_bytes_take_u64(&in);
    return out->name.partition < SHERD_PARTITIONS && is_header_of(db, out, header);
}

/* One shard */

static struct sherd_segment_change change_of(const struct sherd_lmdb_shard *s, int times)
{
    return (struct sherd_segment_change){s->address, times * (int32_t)sherd_lmdb_shard_bytes(s),
                                         s->name.partition};
}

int sherd_lmdb_shard_count(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s)
{
    int rc = sherd_segments_count(&db->segments, change_of(s, 1));

    return rc == 0 && db->is_tail_incomplete && s->address >= db->totals->tail_id ? -ENOENT : rc;
}

void sherd_lmdb_shard_release(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s)
{
    sherd_segments_note(&db->segments, change_of(s, -1));
}

int sherd_lmdb_shards_write_tail(struct sherd_lmdb_shards *db)
{
    int rc = sherd_segments_write(&db->segments, db->totals->tail_id,
                                  (struct sherd_bytes){db->tail, tail_bytes(db)});

    if (rc == 0) db->totals->tail_id = db->totals->next_id;
    return rc;
}

/* A shard is either all in the tail or all in the file. */
int sherd_lmdb_shard_put(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s,
                         const void *data)
{
    const uint64_t bytes = sherd_lmdb_shard_bytes(s), end = s->address + bytes;
    bool fits = tail_bytes(db) + bytes + SHERD_STORED_HEADER_BYTES <= sizeof(db->tail);
    uint8_t *header = db->tail + tail_bytes(db); /* there is always room for one more */
    int rc = 0;

    SHERD_ASSERT(s->address == db->totals->next_id && !db->is_stale);
    put_header(db, s, header);
    if (fits) {
        memcpy(header + SHERD_STORED_HEADER_BYTES, data, s->size);
    } else {
        set_end(db, s->address + SHERD_STORED_HEADER_BYTES);
        rc = sherd_lmdb_shards_write_tail(db);
        if (rc == 0)
            rc = sherd_segments_write(&db->segments, db->totals->next_id,
                                      (struct sherd_bytes){data, s->size});
        db->totals->tail_id = end;
    }
    set_end(db, end);
    sherd_segments_note(&db->segments, change_of(s, 1));
    db->env->unflushed_bytes += s->size;
    return rc;
}

void sherd_lmdb_shard_prefetch(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s)
{
    if (s->address < db->totals->tail_id)
        sherd_segments_prefetch(&db->segments, s->address, sherd_lmdb_shard_bytes(s));
}

int sherd_lmdb_shard_copy(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s, void *out)
{
    uint8_t header[SHERD_STORED_HEADER_BYTES];
    const struct iovec parts[] = {
        {header, sizeof(header)},
        {out,    s->size       }
    };

    if (s->address < db->totals->tail_id) {
        int rc = sherd_segments_read(&db->segments, s->address, parts, 2);
        if (rc < 0) return rc;
    } else {
        uint64_t offset = s->address - db->totals->tail_id;
        if (offset > tail_bytes(db) || sherd_lmdb_shard_bytes(s) > tail_bytes(db) - offset)
            return -ENOENT;
        memcpy(header, db->tail + offset, sizeof(header));
        memcpy(out, db->tail + offset + sizeof(header), s->size);
    }
    /* Without its header no compaction could move it. The repair gives it a new one. */
    return is_header_of(db, s, header) ? 0 : -ENOENT;
}

/* The end of a turn */

/* In pieces of at most a page, for which LMDB never has to search. */
static int put_new_tail(struct sherd_lmdb_shards *db)
{
    const uint64_t end = db->totals->next_id;
    int rc = 0;

    for (uint64_t at = db->committed_end; rc == 0 && at < end; at += SHERD_LMDB_PAGE_VALUE_BYTES) {
        uint64_t address = htobe64(at);
        MDB_val key = {sizeof(address), &address};
        MDB_val value = {MIN(end - at, SHERD_LMDB_PAGE_VALUE_BYTES),
                         db->tail + (at - db->totals->tail_id)};
        rc = mdb_put(db->env->txn, db->env->shards, &key, &value, MDB_APPEND);
    }
    return rc;
}

static bool is_segment_complete(const struct sherd_lmdb_shards *db)
{
    uint64_t size = sherd_segments_last(&db->segments)->size;
    uint64_t least = db->env->sync_ms == 0 ? SEGMENT_BYTES_MIN : DELAYED_SEGMENT_BYTES_MIN;
    uint64_t wanted = MAX(db->segments.live_bytes / SEGMENTS_WANTED, least);

    return size > 0 && (db->must_end_segment || size >= MIN(wanted, SEGMENT_BYTES_MAX));
}

/* Where syncs are delayed, a segment is synced only at its end. If that fails, shards are lost that
 * were acknowledged, as in a flush that fails. */
static int sync_segment(struct sherd_lmdb_shards *db)
{
    int rc = 0;

    if (db->env->sync_ms == 0) return sherd_segments_sync(&db->segments);
    if (is_segment_complete(db)) rc = sherd_segments_sync(&db->segments);
    return rc == 0 ? 0 : sherd_lmdb_env_flush(db->env, rc);
}

int sherd_lmdb_shards_prepare(struct sherd_lmdb_shards *db)
{
    const uint64_t turn_bytes = db->totals->next_id - db->committed_end;
    int rc = 0;

    /* A turn that only deletes leaves the file alone, because the disk may be full. */
    if (turn_bytes == 0 && !db->must_end_segment) return 0;
    if (db->totals->tail_id == db->committed_tail && turn_bytes <= TURN_BYTES_MAX &&
        tail_bytes(db) <= SHERD_LMDB_TAIL_BYTES_MAX && !db->must_end_segment)
        return put_new_tail(db);
    rc = sherd_lmdb_shards_write_tail(db);
    if (rc == 0) rc = sync_segment(db);
    if (rc == 0 && db->committed_end != db->committed_tail)
        rc = mdb_drop(db->env->txn, db->env->shards, 0);
    return rc;
}

void sherd_lmdb_shards_keep(struct sherd_lmdb_shards *db)
{
    db->committed_end = db->totals->next_id;
    db->committed_tail = db->totals->tail_id;
    sherd_segments_keep(&db->segments);
    if (tail_bytes(db) != 0 || db->segments.is_unsynced) return;
    if (!is_segment_complete(db) || sherd_segments_begin_next(&db->segments) == 0)
        db->must_end_segment = false;
}

void sherd_lmdb_shards_undo(struct sherd_lmdb_shards *db)
{
    if (db->segments.count == 0) return; /* the store is not open yet */
    sherd_segments_undo(&db->segments);
    db->totals->tail_id = db->committed_tail;
    set_end(db, db->committed_end);
    db->is_stale = true;
    db->must_end_segment = false;
}

void sherd_lmdb_shards_trim(struct sherd_lmdb_shards *db)
{
    sherd_segments_truncate(&db->segments, db->committed_tail);
}
