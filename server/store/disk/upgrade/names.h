/* names.h - the keys in the LMDB file of formats 4 and 6, and the CRC of their values. Pure.
 *
 * A database key is partition `u16`, generation `u32` and hash `u64`, big-endian: memcmp orders it.
 * Its value is all the records with that hash (record.h), then a `u32`: the CRC32C of those bytes
 * XOR that of the database key.
 *
 * A numbered key is a big-endian `u64` above 0, then a database key. In `journal` it has the number
 * of the entry, and a value as above, which may have no record.
 *
 * Format 4 has ids in the place of addresses. Its database `shards` has each shard under a numbered
 * key with the id, whole or as pieces of a page. The keys of further pieces have their index behind
 * that, a big-endian `u16` above 0. */
#ifndef SHERD_SERVER_STORE_DISK_UPGRADE_NAMES_H
#define SHERD_SERVER_STORE_DISK_UPGRADE_NAMES_H

#include "server/store/disk/record.h"

enum {
    SHERD_STORED_DB_KEY_BYTES = 14,
    SHERD_STORED_NUMBERED_KEY_BYTES = 8 + SHERD_STORED_DB_KEY_BYTES,
    SHERD_STORED_PIECE_KEY_BYTES = SHERD_STORED_NUMBERED_KEY_BYTES + 2, /* at most */
    SHERD_STORED_CRC_BYTES = 4,
};

/* What a database key says. */
struct sherd_stored_name {
    uint16_t partition;
    uint32_t generation;
    uint64_t hash;
};

void sherd_stored_db_key(struct sherd_stored_name name, uint8_t out[SHERD_STORED_DB_KEY_BYTES]);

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

#endif
