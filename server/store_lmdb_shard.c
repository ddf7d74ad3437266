#include "server/store_lmdb_shard.h"

#include <sys/param.h>

#include "client/clock.h"
#include "server/store_lmdb_fault.h"
#include "server/store_lmdb_parts.h"

enum {
    PREFETCH_BYTES_MIN = 4096, /* of a shard: a smaller one mostly lies in one page */
    FEW_FREE_BYTES = 32 << 20, /* of the file: so many pages are soon looked through */
    /* Of the processor, for a search: more than a fast disk takes for a page that lies apart. */
    BEARABLE_US_A_PAGE = 50,
    EXCESS_US_MAX = 50000, /* beyond that, in sum: one long search among short ones is no reason */
};

/* Of the value that begins at this offset of a shard; a view of `bytes`. */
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
static int get_at(struct sherd_lmdb *m, const struct sherd_lmdb_shard *s, size_t at, MDB_val *out)
{
    uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES];
    MDB_val key = key_at(s, at, bytes);
    int rc = mdb_get(m->txn, m->shards, &key, out);

    if (rc != 0 || (at == 0 && out->mv_size == s->size)) return rc;
    return out->mv_size == segment_size(s, at) ? 0 : MDB_NOTFOUND;
}

int sherd_lmdb_shard_prefetch(struct sherd_lmdb *m, const struct sherd_lmdb_shard *s)
{
    MDB_val value;

    for (size_t at = 0; at < s->size; at += value.mv_size) {
        int rc = get_at(m, s, at, &value);
        if (rc != 0) return rc;
        sherd_lmdb_prefetch_value(value);
    }
    return 0;
}

int sherd_lmdb_shard_copy(struct sherd_lmdb *m, const struct sherd_lmdb_shard *s, void *out)
{
    MDB_val value;
    int rc = s->size >= PREFETCH_BYTES_MIN ? sherd_lmdb_shard_prefetch(m, s) : 0;

    if (rc != 0) return rc;
    for (size_t at = 0; at < s->size; at += value.mv_size) {
        rc = get_at(m, s, at, &value);
        if (rc != 0) return rc;
        if (!sherd_lmdb_try_copy((uint8_t *)out + at, value.mv_data, value.mv_size))
            return MDB_NOTFOUND;
    }
    return 0;
}

/* Changing */

static int append_at(struct sherd_lmdb *m, const struct sherd_lmdb_shard *s, size_t at,
                     MDB_val *value, unsigned flags)
{
    uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES];
    MDB_val key = key_at(s, at, bytes);

    return mdb_put(m->txn, m->shards, &key, value, MDB_APPEND | flags);
}

static int put_segments(struct sherd_lmdb *m, const struct sherd_lmdb_shard *s, const uint8_t *data)
{
    int rc = sherd_lmdb_put_format(m); /* the store may be of the one before, which had none */

    for (size_t at = 0; rc == 0 && at < s->size; at += SHERD_LMDB_SEGMENT_BYTES) {
        MDB_val value = sherd_lmdb_val(data + at, segment_size(s, at));
        rc = append_at(m, s, at, &value, 0);
    }
    m->search.segments_due -= MIN(m->search.segments_due, pages_of(s));
    return rc;
}

/* A segment for each microsecond: so the searches that try again cost little beside them. */
static void count_search(struct sherd_lmdb_search *search, uint64_t us, uint64_t pages)
{
    search->excess_us += us;
    search->excess_us -= MIN(search->excess_us, pages * BEARABLE_US_A_PAGE);
    if (search->excess_us > EXCESS_US_MAX)
        *search = (struct sherd_lmdb_search){.segments_due = search->excess_us};
}

/* LMDB tells neither how its free pages lie nor how many it has looked at: so its time is taken. */
static int put_whole_and_time(struct sherd_lmdb *m, const struct sherd_lmdb_shard *s,
                              const void *data)
{
    MDB_val value = {s->size, NULL};
    uint64_t began_us = sherd_clock_thread_us();
    int rc = append_at(m, s, 0, &value, MDB_RESERVE); /* the copy is not to count */

    count_search(&m->search, sherd_clock_thread_us() - began_us, pages_of(s));
    if (rc == 0) memcpy(value.mv_data, data, s->size);
    return rc;
}

int sherd_lmdb_shard_put(struct sherd_lmdb *m, const struct sherd_lmdb_shard *s, const void *data)
{
    MDB_val value = sherd_lmdb_val(data, s->size);
    bool has_many_free = m->room.file_free_bytes > FEW_FREE_BYTES;

    if (!has_many_free) m->search = (struct sherd_lmdb_search){0};
    if (!has_many_free || pages_of(s) == 1) return append_at(m, s, 0, &value, 0);
    return m->search.segments_due > 0 ? put_segments(m, s, data) : put_whole_and_time(m, s, data);
}

static int delete_at(struct sherd_lmdb *m, const struct sherd_lmdb_shard *s, size_t at)
{
    uint8_t bytes[SHERD_STORED_SEGMENT_KEY_BYTES];
    MDB_val key = key_at(s, at, bytes);
    int rc = mdb_del(m->txn, m->shards, &key, NULL);

    return rc == MDB_NOTFOUND ? 0 : rc;
}

static int delete_segments(struct sherd_lmdb *m, const struct sherd_lmdb_shard *s)
{
    int rc = sherd_lmdb_shard_prefetch(m, s); /* LMDB reads the head of each */

    if (rc == MDB_NOTFOUND) rc = 0;
    for (size_t at = 0; rc == 0 && at < s->size; at += SHERD_LMDB_SEGMENT_BYTES)
        rc = delete_at(m, s, at);
    return rc;
}

int sherd_lmdb_shard_delete(struct sherd_lmdb *m, const struct sherd_lmdb_shard *s)
{
    MDB_val first = {s->size, NULL};
    int rc = pages_of(s) > 1 ? get_at(m, s, 0, &first) : 0;

    if (rc == 0 && first.mv_size == s->size) return delete_at(m, s, 0);
    return rc == 0 || rc == MDB_NOTFOUND ? delete_segments(m, s) : rc;
}
