#include "server/store/lmdb/shard.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "server/store/lmdb/fault.h"

enum {
    STEP_BYTES = 128 << 10,    /* of one advice: Linux may ignore what is beyond */
    PREFETCH_BYTES_MIN = 4096, /* of a shard: a smaller one mostly lies in one page */
    FEW_FREE_BYTES = 32 << 20, /* so many free pages are soon looked through, or used up */
    /* Processor time that a search may take: more than a fast disk needs for pages that lie apart.
       But not by the page alone: all other requests wait for it. */
    BEARABLE_US_A_PAGE = 50,
    BEARABLE_US_MAX = 12500,
    EXCESS_US_MAX = 50000, /* beyond that, in sum: one long search among short ones is no reason */
    SEGMENTS_A_US = 1,     /* of that excess: so trying again costs little beside them */
};

_Static_assert(SHERD_MESSAGE_BYTES_MAX / SHERD_LMDB_SEGMENT_BYTES < UINT16_MAX,
               "an index is a u16");

/* The key of what begins at this offset of a shard; a view of `bytes`. */
static MDB_val key_at(const struct sherd_lmdb_shard *s, size_t at,
                      uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES])
{
    uint16_t segment = (uint16_t)(at / SHERD_LMDB_SEGMENT_BYTES);

    return (MDB_val){sherd_stored_segment_key(s->id, s->name, segment, bytes), bytes};
}

static uint64_t pages_of(const struct sherd_lmdb_shard *s)
{
    return howmany(s->size, SHERD_LMDB_SEGMENT_BYTES);
}

static size_t segment_size(const struct sherd_lmdb_shard *s, size_t at)
{
    return MIN(s->size - at, SHERD_LMDB_SEGMENT_BYTES);
}

/* Reading */

/* The whole shard, or the segment at this offset. One of another size is MDB_NOTFOUND. */
static int get_at(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s, size_t at,
                  MDB_val *out)
{
    uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES];
    MDB_val key = key_at(s, at, bytes);
    int rc = mdb_get(db->env->txn, db->env->shards, &key, out);

    if (rc != 0 || (at == 0 && out->mv_size == s->size)) return rc;
    return out->mv_size == segment_size(s, at) ? 0 : MDB_NOTFOUND;
}

static void prefetch_value(MDB_val value)
{
    size_t before = (uintptr_t)value.mv_data % (size_t)sysconf(_SC_PAGESIZE);
    size_t size = before + value.mv_size;
    uint8_t *first = (uint8_t *)value.mv_data - before;

    for (size_t at = 0; at < size; at += STEP_BYTES)
        madvise(first + at, MIN(size - at, STEP_BYTES), MADV_WILLNEED);
}

/* `value`: the first one of the shard. */
static int prefetch_all(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s,
                        MDB_val value)
{
    int rc = 0;

    for (size_t end = value.mv_size; rc == 0; end += value.mv_size) {
        prefetch_value(value);
        if (end == s->size) break;
        rc = get_at(db, s, end, &value);
    }
    return rc;
}

int sherd_lmdb_shard_prefetch(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s)
{
    MDB_val first = {0};
    int rc = get_at(db, s, 0, &first);

    return rc == 0 ? prefetch_all(db, s, first) : rc;
}

int sherd_lmdb_shard_copy(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s, void *out)
{
    MDB_val value = {0};
    int rc = get_at(db, s, 0, &value);

    if (rc == 0 && s->size >= PREFETCH_BYTES_MIN) rc = prefetch_all(db, s, value);
    for (size_t at = 0; rc == 0; rc = get_at(db, s, at, &value)) {
        if (!sherd_lmdb_try_copy((uint8_t *)out + at, value.mv_data, value.mv_size)) return -EIO;
        at += value.mv_size;
        if (at == s->size) break;
    }
    return rc;
}

/* Changing */

static int append_at(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s, size_t at,
                     MDB_val *value, unsigned flags)
{
    uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES];
    MDB_val key = key_at(s, at, bytes);

    return mdb_put(db->env->txn, db->env->shards, &key, value, MDB_APPEND | flags);
}

static int put_segments(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s,
                        const uint8_t *data)
{
    int rc = 0;

    for (size_t at = 0; rc == 0 && at < s->size; at += SHERD_LMDB_SEGMENT_BYTES) {
        MDB_val value = sherd_lmdb_val(data + at, segment_size(s, at));
        rc = append_at(db, s, at, &value, 0);
    }
    db->search.segments_due -= MIN(db->search.segments_due, pages_of(s));
    return rc;
}

static void count_search(struct sherd_lmdb_search *search, uint64_t us, uint64_t pages)
{
    uint64_t bearable_us = MIN(pages * BEARABLE_US_A_PAGE, BEARABLE_US_MAX);

    search->excess_us += us;
    search->excess_us -= MIN(search->excess_us, bearable_us);
    if (search->excess_us > EXCESS_US_MAX)
        *search = (struct sherd_lmdb_search){.segments_due = search->excess_us * SEGMENTS_A_US};
}

/* LMDB tells neither how its free pages lie nor how many it has looked at: so its time is taken. */
static int put_whole_and_time(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s,
                              const void *data)
{
    MDB_val value = {s->size, NULL};
    uint64_t began_us = sherd_clock_thread_us();
    int rc = append_at(db, s, 0, &value, MDB_RESERVE); /* the copy is not to count */

    count_search(&db->search, sherd_clock_thread_us() - began_us, pages_of(s));
    if (rc == 0) memcpy(value.mv_data, data, s->size);
    return rc;
}

/* A search has ended in ENOSPC, for all of its turn, and the next one would too. */
static bool lacks_rows(const struct sherd_lmdb_space *space)
{
    return space->useless_bytes > 0 && space->system_free_bytes < space->put_bytes + FEW_FREE_BYTES;
}

bool sherd_lmdb_shard_may_be_split(const struct sherd_lmdb_shards *db)
{
    return db->space->freed_bytes > FEW_FREE_BYTES;
}

int sherd_lmdb_shard_put(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s,
                         const void *data)
{
    MDB_val value = sherd_lmdb_val(data, s->size);

    if (!sherd_lmdb_shard_may_be_split(db)) {
        db->search = (struct sherd_lmdb_search){0}; /* it was about other pages */
    } else if (pages_of(s) > 1) {
        bool as_segments = db->search.segments_due > 0 || lacks_rows(db->space);
        return as_segments ? put_segments(db, s, data) : put_whole_and_time(db, s, data);
    }
    return append_at(db, s, 0, &value, 0);
}

static int delete_at(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s, size_t at)
{
    uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES];
    MDB_val key = key_at(s, at, bytes);
    int rc = mdb_del(db->env->txn, db->env->shards, &key, NULL);

    return rc == MDB_NOTFOUND ? 0 : rc;
}

static int delete_segments(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s)
{
    int rc = sherd_lmdb_shard_prefetch(db, s); /* LMDB reads the head of each */

    if (rc == MDB_NOTFOUND) rc = 0;
    for (size_t at = 0; rc == 0 && at < s->size; at += SHERD_LMDB_SEGMENT_BYTES)
        rc = delete_at(db, s, at);
    return rc;
}

int sherd_lmdb_shard_delete(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s)
{
    MDB_val first = {0};
    int rc;

    if (pages_of(s) == 1) return delete_at(db, s, 0);
    rc = get_at(db, s, 0, &first);
    if (rc == 0 && first.mv_size == s->size) return delete_at(db, s, 0);
    return rc == 0 || rc == MDB_NOTFOUND ? delete_segments(db, s) : rc;
}
