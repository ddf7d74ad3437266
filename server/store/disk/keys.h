/* keys.h - the keys of a store's index. Their numbers are big-endian, so that memcmp orders them.
 * docs/formats.md describes their values. */
#ifndef SHERD_SERVER_STORE_DISK_KEYS_H
#define SHERD_SERVER_STORE_DISK_KEYS_H

#include "coord/base/bytes.h"
#include "coord/base/limits.h"

/* The first byte of a key. */
enum sherd_disk_kind : uint8_t {
    SHERD_DISK_DAMAGE = 'd',    /* partition and generation: a salvage could not keep its records */
    SHERD_DISK_EXPIRY = 'e',    /* a time, then the name of records that expire then */
    SHERD_DISK_NOTE = 'n',      /* the number of a piece of node metadata */
    SHERD_DISK_ORDERED = 'o',   /* a key of the ordered index */
    SHERD_DISK_PARTITION = 'p', /* only in the log: a partition's totals, as a drop changes them */
    SHERD_DISK_RECORDS = 'r',   /* the name of all records with one hash */
    SHERD_DISK_STATE = 's',     /* what a checkpoint says of the whole store */
    SHERD_DISK_TRACE = 't',     /* only in the log: what the group before has changed (item.h) */
};

enum {
    SHERD_DISK_GENERATION_PREFIX = 1 + 2 + 4,
    SHERD_DISK_NAME_BYTES = SHERD_DISK_GENERATION_PREFIX + 8,
    SHERD_DISK_EXPIRY_BYTES = SHERD_DISK_NAME_BYTES + 8,
    SHERD_DISK_KEY_BYTES_MAX = 1 + SHERD_KEY_BYTES_MAX + 1, /* a position may lie behind a key */
};

/* Dropping a partition raises its generation. Records of an older one count as deleted. */
struct sherd_disk_name {
    uint16_t partition;
    uint32_t generation;
    uint64_t hash;
};

static inline uint8_t *sherd_disk_put_name(uint8_t *at, struct sherd_disk_name name)
{
    at = sherd_bytes_put_u16(at, __builtin_bswap16(name.partition));
    at = sherd_bytes_put_u32(at, __builtin_bswap32(name.generation));
    return sherd_bytes_put_u64(at, __builtin_bswap64(name.hash));
}

static inline struct sherd_disk_name sherd_disk_take_name(struct sherd_bytes_reader *in)
{
    struct sherd_disk_name name = {.partition = __builtin_bswap16(sherd_bytes_take_u16(in))};

    name.generation = __builtin_bswap32(sherd_bytes_take_u32(in));
    name.hash = __builtin_bswap64(sherd_bytes_take_u64(in));
    sherd_bytes_require(in, name.partition < SHERD_PARTITIONS);
    return name;
}

static inline struct sherd_bytes sherd_disk_key(enum sherd_disk_kind kind,
                                                struct sherd_disk_name name,
                                                uint8_t out[SHERD_DISK_NAME_BYTES])
{
    sherd_disk_put_name(sherd_bytes_put_u8(out, kind), name);
    return (struct sherd_bytes){out, SHERD_DISK_NAME_BYTES};
}

/* The name in a key that sherd_disk_key() has made. */
static inline struct sherd_disk_name sherd_disk_name_of(struct sherd_bytes key)
{
    struct sherd_bytes_reader in = sherd_bytes_read(key);

    sherd_bytes_take_u8(&in);
    return sherd_disk_take_name(&in);
}

static inline struct sherd_bytes sherd_disk_expiry_key(uint64_t expires_ms,
                                                       struct sherd_disk_name name,
                                                       uint8_t out[SHERD_DISK_EXPIRY_BYTES])
{
    uint8_t *at = sherd_bytes_put_u8(out, SHERD_DISK_EXPIRY);

    sherd_disk_put_name(sherd_bytes_put_u64(at, __builtin_bswap64(expires_ms)), name);
    return (struct sherd_bytes){out, SHERD_DISK_EXPIRY_BYTES};
}

static inline enum sherd_disk_kind sherd_disk_kind_of(struct sherd_bytes key)
{
    return *(const uint8_t *)key.data;
}

/* Keys form ranges, which no seek leaves: a generation's records, or all keys of another kind.
 * Returns the size of the prefix that they share. */
static inline size_t sherd_disk_range_prefix(struct sherd_bytes key)
{
    return sherd_disk_kind_of(key) == SHERD_DISK_RECORDS ? SHERD_DISK_GENERATION_PREFIX : 1;
}

#endif
