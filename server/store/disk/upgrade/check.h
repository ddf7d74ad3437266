/* check.h - finds what is intact in the LMDB file of formats 4 and 6, and reads that.
 *
 * Beside its records a store keeps notes (names.h has the CRC that ends each):
 *
 *   'f'                    u32 SHERD_LMDB_FORMAT
 *   's'                    u64 number of the LMDB transaction, u64 address for the next shard,
 *                          for each saved note the u32 CRC of all of it: no piece is an old one;
 *                          then, but not in format 4, the u64 address of the tail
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
 * the CRC at the end of its value, which is that of its newest entry in `journal` if it has one. A
 * key that was lost or is of another time changes it. */
#ifndef SHERD_SERVER_STORE_DISK_UPGRADE_CHECK_H
#define SHERD_SERVER_STORE_DISK_UPGRADE_CHECK_H

#include "server/store/disk/upgrade/names.h"

/* The databases of the file. */
#define SHERD_LMDB_DB_RECORDS "records"
#define SHERD_LMDB_DB_SHARDS  "shards"
#define SHERD_LMDB_DB_NOTES   "notes"
#define SHERD_LMDB_DB_JOURNAL "journal"

enum {
    SHERD_LMDB_FORMAT = 6,
    SHERD_LMDB_FORMAT_OLDEST = 4, /* has no segments */
    SHERD_LMDB_NOTES_KEPT = 2,    /* the node state and the map */
    SHERD_LMDB_NOTE_KEY_BYTES_MAX = 4,
    SHERD_LMDB_PART_KEY_BYTES = 3,
    SHERD_LMDB_PIECE_BYTES = 2000,
    SHERD_LMDB_PIECES_MAX = 32768, /* the largest map has half as many */
};

struct sherd_lmdb_part {
    uint32_t generation;
    bool
        damaged; /* what there was of it could not be kept: it has no record, until it is dropped */
    uint64_t digest, keys;
};

struct sherd_lmdb_totals {
    uint32_t note_crcs[SHERD_LMDB_NOTES_KEPT];
    uint64_t next_id; /* the address of the next shard */
    uint64_t tail_id; /* the bytes from here to there are in the database, and not in a segment */
    uint64_t shard_bytes;
    bool has_older_format;
    struct sherd_lmdb_part parts[SHERD_PARTITIONS];
};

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

/* The partitions of which everything is there. */
struct sherd_lmdb_rest;

/* Which partitions are whole; the others are marked as damaged in *out, which counts the rest. 0,
 * -EUCLEAN: nothing can be saved (it is not even known which memory this was),
 * -EPROTONOSUPPORT: it is of another format, or other negative errno. *rest is the caller's, for sherd_lmdb_rest_free(). Borrows the descriptor until then. */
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
