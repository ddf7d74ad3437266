/* record.h - the bytes of records, on disk and in a memory image. Pure.
 *
 * A value of the index is all the records with one hash, ascending by key (nearly always there is
 * one). Little-endian. A record:
 *
 *   u16 size of the key, key, u8 flags, u8 count, [promised] [refused], entries
 *
 * and an entry, with what its flags say it has:
 *
 *   u8 flags, u8 flags of the meta, ballot, [version], u64 checksum, [u64 expiry], u32 size,
 *   [extension], u32 CRC, [u32 size of the shard, then its bytes or its u64 address (item.h)]
 *
 * A ballot is u32 epoch, u64 clock, u64 client. What is zero, or a version that equals the ballot,
 * is left out. A record has one encoding: what was decoded encodes to the same bytes. */
#ifndef SHERD_SERVER_STORE_DISK_RECORD_H
#define SHERD_SERVER_STORE_DISK_RECORD_H

#include "coord/base/meta_extension.h"

enum {
    SHERD_STORED_INLINE_MAX = 256,
    SHERD_STORED_BALLOT_BYTES = 20,
    SHERD_STORED_ENTRY_BYTES_MAX = 2 + 2 * SHERD_STORED_BALLOT_BYTES + 8 + 8 + 4 + 4 + 4 +
                                   SHERD_META_EXTENSION_BYTES_MAX + SHERD_STORED_INLINE_MAX,
    SHERD_STORED_RECORD_BYTES_MAX = 2 + SHERD_KEY_BYTES_MAX + 2 + 2 * SHERD_STORED_BALLOT_BYTES +
                                    SHERD_ENTRIES_MAX * SHERD_STORED_ENTRY_BYTES_MAX,
};

struct sherd_stored_record {
    struct sherd_bytes key;
    struct sherd_record record;            /* its views borrow; data of a shard elsewhere is NULL */
    uint64_t shard_ids[SHERD_ENTRIES_MAX]; /* addresses; 0: inline, or there is no shard */
};

/* The next record of a value; its entries are in out->record, without handles.
 * 1; 0: there is none; -EBADMSG. Only the fields in use are written. */
int sherd_stored_next(struct sherd_bytes_reader *in, struct sherd_stored_record *out);

/* Whether there is anything to keep. */
bool sherd_stored_is_any(const struct sherd_record *r);

/* When the first of a value's committed entries expires, if it is no tombstone yet; or 0. */
uint64_t sherd_stored_expiry(struct sherd_bytes records);

/* Encodes a record: of the size that the first says. */
size_t sherd_stored_bytes(const struct sherd_stored_record *r);
uint8_t *sherd_stored_put(uint8_t *at, const struct sherd_stored_record *r);

/* Copies the records of a value to `out`, which has the same size. `move` is called
 * for each shard that is not inline, and may change its address. Returns 0, the first result of
 * `move` that is not 0, or -EBADMSG. */
int sherd_stored_relocate(struct sherd_bytes records, uint8_t *out,
                          int (*move)(void *context, size_t size, uint64_t *address),
                          void *context);

#endif
