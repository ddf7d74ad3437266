/* record.h - the bytes of records and notes in the database of a durable store. Pure.
 *
 * A database key is partition `u16`, generation `u32` and hash `u64`, big-endian: memcmp orders it.
 * Its value is all the records with that hash, ascending by key (nearly always there is one), then
 * a `u32`: the CRC32C of those bytes XOR that of the database key. Little-endian. A record:
 *
 *   u16 size of the key, key, u8 flags, u8 count, [promised] [refused], entries
 *
 * and an entry, with what its flags say it has:
 *
 *   u8 flags, u8 flags of the meta, ballot, [version], u64 checksum, [u64 expiry], u32 size,
 *   [extension], u32 CRC, [u32 size of the shard, then its bytes or its u64 address (shard.h)]
 *
 * A ballot is u32 epoch, u64 clock, u64 client. What is zero, or a version that equals the ballot,
 * is left out. A record has one encoding: what was decoded encodes to the same bytes.
 *
 * A numbered key is a big-endian `u64` above 0, then a database key. In `journal` it has the number
 * of the entry, and a value as above, which may have no record.
 *
 * Format 4 has ids in the place of addresses. Its database `shards` has each shard under a numbered
 * key with the id, whole or as pieces of a page. The keys of further pieces have their index behind
 * that, a big-endian `u16` above 0. */
#ifndef SHERD_SERVER_STORE_LMDB_FORMAT_RECORD_H
#define SHERD_SERVER_STORE_LMDB_FORMAT_RECORD_H

#include "coord/base/meta_extension.h"

enum {
    /* A shard in its record is written three times: by PREPARE, by COMMIT, and when it is merged. A
       larger one is better off alone. */
    SHERD_STORED_INLINE_MAX = 256,
    SHERD_STORED_DB_KEY_BYTES = 14,
    SHERD_STORED_NUMBERED_KEY_BYTES = 8 + SHERD_STORED_DB_KEY_BYTES,
    SHERD_STORED_PIECE_KEY_BYTES = SHERD_STORED_NUMBERED_KEY_BYTES + 2, /* at most */
    SHERD_STORED_CRC_BYTES = 4,
    SHERD_STORED_HEADER_BYTES = 18, /* of a shard in a segment: size, partition, hash, check */
    SHERD_STORED_BALLOT_BYTES = 20,
    SHERD_STORED_ENTRY_BYTES_MAX = 2 + 2 * SHERD_STORED_BALLOT_BYTES + 8 + 8 + 4 + 4 + 4 +
                                   SHERD_META_EXTENSION_BYTES_MAX + SHERD_STORED_INLINE_MAX,
    SHERD_STORED_RECORD_BYTES_MAX = 2 + SHERD_KEY_BYTES_MAX + 2 + 2 * SHERD_STORED_BALLOT_BYTES +
                                    SHERD_ENTRIES_MAX * SHERD_STORED_ENTRY_BYTES_MAX,
};

enum { SHERD_LMDB_PAGE_VALUE_BYTES = 4080 }; /* a page, less its head */

struct sherd_stored_record {
    struct sherd_bytes key;
    struct sherd_record record;            /* its views borrow; data of a shard elsewhere is NULL */
    uint64_t shard_ids[SHERD_ENTRIES_MAX]; /* addresses; 0: inline, or there is no shard */
};

/* What a database key says. */
struct sherd_stored_name {
    uint16_t partition;
    uint32_t generation;
    uint64_t hash;
};

void sherd_stored_db_key(struct sherd_stored_name name, uint8_t out[SHERD_STORED_DB_KEY_BYTES]);
void sherd_stored_numbered_key(uint64_t number, struct sherd_stored_name name,
                               uint8_t out[SHERD_STORED_NUMBERED_KEY_BYTES]);
/* Returns its size. */
size_t sherd_stored_piece_key(uint64_t id, struct sherd_stored_name name, uint16_t piece,
                              uint8_t out[SHERD_STORED_PIECE_KEY_BYTES]);

/* And back. -EBADMSG: it is not of that size, of no partition, or of a number that cannot be. */
int sherd_stored_split(struct sherd_bytes db_key, struct sherd_stored_name *name);
int sherd_stored_split_numbered(struct sherd_bytes key, uint64_t *number,
                                struct sherd_stored_name *name);
int sherd_stored_split_piece(struct sherd_bytes key, uint64_t *id, struct sherd_stored_name *name,
                             uint16_t *piece);

/* What stands at the end of a value: of the bytes before it, and of the database key. */
uint32_t sherd_stored_crc(struct sherd_bytes db_key, struct sherd_bytes bytes);

/* Takes the CRC off. -EBADMSG: it is wrong. */
int sherd_stored_check(struct sherd_bytes db_key, struct sherd_bytes value,
                       struct sherd_bytes *bytes);
int sherd_stored_check_named(struct sherd_stored_name name, struct sherd_bytes value,
                             struct sherd_bytes *bytes);

/* The next record of a value without its CRC; its entries are in out->record, without handles.
 * 1; 0: there is none; -EBADMSG. Only the fields in use are written. */
int sherd_stored_next(struct sherd_bytes_reader *in, struct sherd_stored_record *out);

/* Whether there is anything to keep. */
bool sherd_stored_is_any(const struct sherd_record *r);

/* Encodes a record: of the size that the first says. */
size_t sherd_stored_bytes(const struct sherd_stored_record *r);
uint8_t *sherd_stored_put(uint8_t *at, const struct sherd_stored_record *r);

/* Copies the records of a value without its CRC to `out`, which has the same size. `move` is called
 * for each shard that is not inline, and may change its address. Returns 0, the first result of
 * `move` that is not 0, or -EBADMSG. */
int sherd_stored_relocate(struct sherd_bytes records, uint8_t *out,
                          int (*move)(void *context, size_t size, uint64_t *address),
                          void *context);

#endif
