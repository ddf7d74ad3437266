/* check.h - what a durable store counts, and the look at all of it before it is opened.
 *
 * Beside its records a store keeps notes (record.h has the CRC that ends each):
 *
 *   'f'                    u32 SHERD_LMDB_FORMAT
 *   's'                    u64 number of the LMDB transaction, u64 address for the next shard,
 *                          for each saved note the u32 CRC of all of it: no piece is an old one;
 *                          then, but not in format 4, the u64 address of the tail (shard.h)
 *   'p' u16 partition      u32 generation, u64 keys, u64 digest, u8 damaged; none: all zero
 *                          (big-endian number)
 *   'n' u8 note, u16 piece what was saved, in pieces, so that one page that is lost is a small one:
 *                          u32 size of the whole, bytes (big-endian number)
 *   'c' ...                a copy of it: without these nothing else is worth anything
 *
 * The number of the transaction and the digests are written XOR the store's identity, a random
 * number that is kept beside the file. The files of two nodes can be alike but for their shards: so
 * a page of another one does not add up.
 *
 * Dropping a partition raises its generation; what has a lower one is no longer there, and deleted
 * by and by. The digest is the XOR of XXH3_64 of each database key that has records, followed by
 * the CRC at the end of its value (journal.h says which that is): a key that was lost or
 * is of another time changes it. A shard that is missing is met like one that
 * does not fit its CRC. */
#ifndef SHERD_SERVER_STORE_LMDB_FORMAT_CHECK_H
#define SHERD_SERVER_STORE_LMDB_FORMAT_CHECK_H

#include "server/store/lmdb/format/record.h"
#include "server/store/store.h"
#include "server/store/undecided.h"

/* The databases of the file. */
#define SHERD_LMDB_DB_RECORDS "records"
#define SHERD_LMDB_DB_SHARDS  "shards"
#define SHERD_LMDB_DB_NOTES   "notes"
#define SHERD_LMDB_DB_JOURNAL "journal"

enum {
    SHERD_LMDB_FORMAT = 7,
    SHERD_LMDB_FORMAT_LENIENT = 6, /* its entries lack the flag STRICT, and need no conversion */
    SHERD_LMDB_FORMAT_OLDEST = 4,  /* has no segments; it is upgraded when it is opened */
    SHERD_LMDB_NOTE_KEY_BYTES_MAX = 4,
    SHERD_LMDB_PART_KEY_BYTES = 3,
    SHERD_LMDB_PIECE_BYTES = 2000,
    SHERD_LMDB_PIECES_MAX = 32768, /* the largest map has half as many */
    SHERD_LMDB_PART_BYTES = 21,
    SHERD_LMDB_STATE_BYTES = 24 + 4 * SHERD_NOTES,
};

struct sherd_lmdb_part {
    uint32_t generation;
    bool
        damaged; /* what there was of it could not be kept: it has no record, until it is dropped */
    uint64_t digest;
    uint64_t segment_bytes;         /* the part of stats.bytes that is in segments */
    struct sherd_store_stats stats; /* without bytes_max */
    struct sherd_summary summary;
};

struct sherd_lmdb_totals {
    struct sherd_store_undecided undecided;
    uint32_t note_crcs[SHERD_NOTES];
    uint64_t next_id; /* the address of the next shard */
    uint64_t tail_id; /* the bytes from here to there are in the database, and not in a segment */
    bool has_older_format;
    uint16_t part_count; /* the parts from here on are all zero, and no loop need visit them */
    struct sherd_lmdb_part parts[SHERD_PARTITIONS];
};

/* Returns a part that is about to be changed. */
static inline struct sherd_lmdb_part *sherd_lmdb_use_part(struct sherd_lmdb_totals *totals,
                                                          uint16_t partition)
{
    if (partition >= totals->part_count) totals->part_count = (uint16_t)(partition + 1);
    return &totals->parts[partition];
}

/* Copies only the parts that either of them uses. `to` is valid, or all zero. */
void sherd_lmdb_copy_totals(struct sherd_lmdb_totals *to, const struct sherd_lmdb_totals *from);

/* Adds a record, and takes one away again (`times` -1). */
void sherd_lmdb_count(struct sherd_lmdb_totals *totals, uint16_t partition,
                      const struct sherd_stored_record *r, int times);

/* Adds the records of one hash to the digest, and takes them away again. */
void sherd_lmdb_digest(struct sherd_lmdb_part *part, struct sherd_stored_name name,
                       struct sherd_bytes records);

/* Returns the address that a key of `shards` names, or 0 unless `size` bytes there are of the tail.
 */
uint64_t sherd_lmdb_tail_address(const struct sherd_lmdb_totals *totals, struct sherd_bytes key,
                                 size_t size);

/* How many pieces a note of this size has: one at least. */
static inline uint32_t sherd_lmdb_pieces(uint32_t size)
{
    return size == 0 ? 1 : (size - 1) / SHERD_LMDB_PIECE_BYTES + 1;
}

static inline uint32_t sherd_lmdb_piece_bytes(uint32_t size, uint32_t piece)
{
    uint32_t left = size - piece * SHERD_LMDB_PIECE_BYTES;

    return left < SHERD_LMDB_PIECE_BYTES ? left : SHERD_LMDB_PIECE_BYTES;
}

/* The key of a piece of a note, or of its copy. */
static inline void sherd_lmdb_piece_key(char kind, uint8_t note, uint32_t piece,
                                        uint8_t out[SHERD_LMDB_NOTE_KEY_BYTES_MAX])
{
    out[0] = (uint8_t)kind;
    out[1] = note;
    out[2] = (uint8_t)(piece >> 8);
    out[3] = (uint8_t)piece;
}

/* Reads the whole file but the values of `shards` that have pages of their own. 0: *out
 * counts all of it. -EUCLEAN: it is damaged; -EPROTONOSUPPORT: it is of another format; or negative
 * errno (-ENOMEM, of reading). */
int sherd_lmdb_check(int fd, uint64_t identity, struct sherd_lmdb_totals *out);

/* Where something is damaged: the partitions of which everything is there after all. Who has not
 * been told which they are looks before he reads. */
struct sherd_lmdb_rest;

/* Which partitions are whole; the others are marked as damaged in *out, which counts the rest. 0,
 * -EUCLEAN: nothing can be saved (it is not even known which memory this was), or other negative
 * errno. *rest is the caller's, for sherd_lmdb_rest_free(). Borrows the descriptor until then. */
int sherd_lmdb_rest_find(int fd, uint64_t identity, struct sherd_lmdb_totals *out,
                         struct sherd_lmdb_rest **rest);
void sherd_lmdb_rest_free(struct sherd_lmdb_rest *rest);

/* Calls `each` for every node of a database that is to be kept: all records (from the journal, too)
 * and shards of whole partitions, and what was saved as notes, or the copy, or both. A negative
 * result ends it. */
enum sherd_lmdb_database { SHERD_LMDB_RECORDS, SHERD_LMDB_SHARDS, SHERD_LMDB_NOTES };
int sherd_lmdb_rest_each(struct sherd_lmdb_rest *rest, enum sherd_lmdb_database database,
                         int (*each)(void *context, struct sherd_bytes key,
                                     struct sherd_bytes value),
                         void *context);

/* Whether the disk has refused a read of sherd_lmdb_rest_each(). */
bool sherd_lmdb_rest_met_bad_disk(const struct sherd_lmdb_rest *rest);

#endif
