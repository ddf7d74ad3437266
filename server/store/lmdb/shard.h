/* shard.h - the shards that lie outside of their records: they are appended to segments.
 *
 * A record names such a shard by its address (segments.h). There it has a header, which lets a
 * compaction find the record, and then its bytes, whose CRC is in the record.
 *
 * A segment must be durable before a commit names its bytes, which would cost each turn a further
 * sync. So the newest bytes, the *tail*, are not in their file yet. They are in memory, and the
 * turn's own transaction puts them into the database `shards`. A turn that brings many bytes, or
 * finds the tail long, writes the tail to the file, syncs that and empties the database.
 *
 * Functions that use the database need a transaction. Results are LMDB's or a negative errno. */
#ifndef SHERD_SERVER_STORE_LMDB_SHARD_H
#define SHERD_SERVER_STORE_LMDB_SHARD_H

#include "server/store/lmdb/env.h"
#include "server/store/lmdb/format/check.h"
#include "server/store/lmdb/segments.h"

enum {
    SHERD_LMDB_TAIL_BYTES_MAX = 256 << 10, /* at a commit */
    SHERD_LMDB_BUFFER_BYTES = 2 * SHERD_LMDB_TAIL_BYTES_MAX,
};

struct sherd_lmdb_shards {
    struct sherd_lmdb_env *env;
    struct sherd_lmdb_totals
        *totals; /* has the two ends of the tail, which are undone with a turn */
    struct sherd_segments segments;

    uint64_t committed_end, committed_tail; /* those ends as of the last commit */
    bool is_stale;                          /* `tail` must be read from the database */
    bool is_tail_incomplete;                /* the database lacked some of it */
    bool must_end_segment;                  /* as soon as possible, however short it is */
    uint8_t tail[SHERD_LMDB_BUFFER_BYTES];
};

struct sherd_lmdb_shard {
    struct sherd_stored_name name; /* its generation does not matter */
    uint64_t address;
    size_t size;
};

/* Returns that of entry `i`. Its address is 0 if the shard is inline, or there is none. */
static inline struct sherd_lmdb_shard
sherd_lmdb_shard_of(struct sherd_stored_name name, const struct sherd_stored_record *r, uint8_t i)
{
    return (struct sherd_lmdb_shard){name, r->shard_ids[i], r->record.entries[i].shard.size};
}

/* Returns the bytes that it takes in its segment. */
static inline uint64_t sherd_lmdb_shard_bytes(const struct sherd_lmdb_shard *s)
{
    return SHERD_STORED_HEADER_BYTES + s->size;
}

void sherd_lmdb_shards_init(struct sherd_lmdb_shards *db, struct sherd_lmdb_env *env,
                            struct sherd_lmdb_totals *totals);

/* Finds the segments, once the totals are known. No bytes count as live yet. */
int sherd_lmdb_shards_open(struct sherd_lmdb_shards *db);

/* Reads the tail from the database if it is stale. */
int sherd_lmdb_shards_load(struct sherd_lmdb_shards *db);

/* One shard */

/* Counts a shard that a record names at the start. Returns -ENOENT if it may be missing. */
int sherd_lmdb_shard_count(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s);

/* Appends a shard, whose address must be `next_id` of the totals. This and the next function need
 * sherd_segments_reserve() first. */
int sherd_lmdb_shard_put(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s,
                         const void *data);

/* Notes that no record names it any more. */
void sherd_lmdb_shard_release(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s);

/* Asks the disk for it without waiting. */
void sherd_lmdb_shard_prefetch(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s);

/* The results are those of sherd_segments_read(). It is -ENOENT as well if the header is wrong. */
int sherd_lmdb_shard_copy(struct sherd_lmdb_shards *db, const struct sherd_lmdb_shard *s,
                          void *out);

/* Decodes the header that was read at this address. Returns false if there is none. */
bool sherd_lmdb_shard_parse(const struct sherd_lmdb_shards *db, uint64_t address,
                            const uint8_t header[SHERD_STORED_HEADER_BYTES],
                            struct sherd_lmdb_shard *out);

/* The end of a turn */

/* Writes the tail to its file, without a sync. */
int sherd_lmdb_shards_write_tail(struct sherd_lmdb_shards *db);

/* Before a commit, sees to it that all shards are durable with it, or with the next flush. */
int sherd_lmdb_shards_prepare(struct sherd_lmdb_shards *db);

/* After a commit or a flush: counts the changes, and ends the open segment if that is due. */
void sherd_lmdb_shards_keep(struct sherd_lmdb_shards *db);

/* After the totals were undone. The file keeps what the turn wrote, because a commit that failed
 * may be there at the next start. */
void sherd_lmdb_shards_undo(struct sherd_lmdb_shards *db);

/* Takes that out of the file, once a later commit has succeeded. */
void sherd_lmdb_shards_trim(struct sherd_lmdb_shards *db);

#endif
