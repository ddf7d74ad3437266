/* cell.h - one entry of a key, or the key's bounds, in one piece of memory.
 *
 * Nodes hold very many small shards, so a cell has no field that it can do without: a plain value
 * under its first ballot costs 24 bytes beside key and shard, of which 12 are checksums. Whatever
 * else an entry has is an optional part. Every cell has the key, so that any of a key's cells may
 * be the only one; what holds several together is chain.h. Cells lie in slabs, tagged with their
 * partition. */
#ifndef SHERD_SERVER_STORE_MEMORY_CELL_H
#define SHERD_SERVER_STORE_MEMORY_CELL_H

#include <zmq.h>

#include "coord/base/meta_extension.h"
#include "server/store/memory/slabs.h"
#include "server/store/memory/writers.h"

/* Where cells come from. Zero it before first use. */
struct sherd_store_heap {
    struct sherd_slabs slabs;
    struct sherd_writers writers;
};

/* The options are 16 bits that most cells lack, because all are zero. The lowest eight are the
 * value's lowest flags, and the highest three are the upper bits of the key's size. */
enum sherd_store_cell_options {
    SHERD_CELL_META_FLAGS = 0xff,
    SHERD_CELL_NO_SHARD = 1 << 8,
    SHERD_CELL_FRAMED = 1 << 9,     /* the shard is in a frame instead of inline */
    SHERD_CELL_VERSIONED = 1 << 10, /* there is a version; else it equals the ballot */
    SHERD_CELL_SIZED = 1 << 11,     /* there is a size of the value; else see `pieces` */
    SHERD_CELL_BOUNDS = 1 << 12,    /* no entry: ballot is `promised`, version is `refused` */
    SHERD_CELL_KEY_SHIFT = 13,
};

struct sherd_store_cell {
    uint64_t checksum;
    uint64_t clock_lower : SHERD_WRITER_CLOCK_BITS; /* of the ballot */
    uint64_t writer : SHERD_WRITER_BITS; /* has the rest of it; SHERD_NO_WRITER: the tail has */
    uint64_t is_committed : 1;
    uint64_t is_shown : 1;   /* a reader was told of the undecided entry */
    uint64_t is_expired : 1; /* by the store's expire() */
    uint64_t heat : 2;       /* enum sherd_heat */
    uint64_t has_expiry : 1;
    uint64_t has_options : 1;
    uint32_t crc;
    uint32_t key_size_lower : 8;
    uint32_t inline_size : 15; /* of a shard that is inline */
    uint32_t is_extended : 1;  /* there is an extension (meta_extension.h) */
    /* The value and its attributes are as long as `pieces` + 1 such shards, less `padding`. */
    uint32_t pieces : 4, padding : 4;
    /* Those that there are of: options, key, expiry, extension, version, value's size, writer, and
     * the shard or its frame. */
    unsigned char tail[];
} __attribute__((packed, aligned(SHERD_SLABS_STEP)));

enum {
    SHERD_CELL_OPTIONS_BYTES = sizeof(uint16_t),
    SHERD_CELL_EXPIRY_BYTES = sizeof(uint64_t),
    SHERD_CELL_BALLOT_BYTES = 20,
    SHERD_CELL_SIZE_BYTES = sizeof(uint32_t),
    /* The shard's size, and a frame wherever it is aligned. */
    SHERD_CELL_FRAME_BYTES = SHERD_CELL_SIZE_BYTES + _Alignof(zmq_msg_t) - 1 + sizeof(zmq_msg_t),
    SHERD_CELL_HEADER_BYTES_MAX = sizeof(struct sherd_store_cell) + SHERD_CELL_OPTIONS_BYTES +
                                  SHERD_CELL_EXPIRY_BYTES + SHERD_META_EXTENSION_BYTES_MAX +
                                  SHERD_CELL_BALLOT_BYTES + SHERD_CELL_SIZE_BYTES +
                                  sizeof(struct sherd_writer) + SHERD_CELL_FRAME_BYTES,
    SHERD_CELL_MALLOC_BYTES = 8, /* what the allocator keeps beside each piece */
    SHERD_CELL_ZMQ_BYTES = 128,  /* what ZeroMQ keeps beside the bytes of a frame, about */
};

static inline unsigned sherd_store_cell_options(const struct sherd_store_cell *c)
{
    uint16_t options = 0;

    if (c->has_options) memcpy(&options, c->tail, sizeof(options));
    return options;
}

static inline bool sherd_store_cell_is_bounds(const struct sherd_store_cell *c)
{
    return (sherd_store_cell_options(c) & SHERD_CELL_BOUNDS) != 0;
}

static inline bool sherd_store_cell_has_shard(const struct sherd_store_cell *c)
{
    return (sherd_store_cell_options(c) & SHERD_CELL_NO_SHARD) == 0;
}

static inline uint8_t sherd_store_cell_meta_flags(const struct sherd_store_cell *c)
{
    return (uint8_t)(sherd_store_cell_options(c) & SHERD_CELL_META_FLAGS);
}

static inline struct sherd_bytes sherd_store_cell_key(const struct sherd_store_cell *c)
{
    size_t upper = sherd_store_cell_options(c) >> SHERD_CELL_KEY_SHIFT;

    return (struct sherd_bytes){c->tail + (c->has_options ? SHERD_CELL_OPTIONS_BYTES : 0),
                                upper << 8 | c->key_size_lower};
}

/* A cell for `e`. Shard bytes are copied; if `framed`, or if it is no small shard, there is an
 * empty frame instead, for sherd_store_cell_take or _copy. NULL: no memory. */
struct sherd_store_cell *sherd_store_cell_of_entry(struct sherd_store_heap *heap,
                                                   uint16_t partition, struct sherd_bytes key,
                                                   const struct sherd_entry *e, bool framed);

/* Moves from `frame`, which holds exactly the shard. Cannot fail. */
void sherd_store_cell_take(struct sherd_store_cell *c, zmq_msg_t *frame);

/* For a shard that came in no frame of its own. 0 or -ENOMEM. */
int sherd_store_cell_copy(struct sherd_store_cell *c, struct sherd_bytes shard);

struct sherd_store_cell *sherd_store_cell_of_bounds(struct sherd_store_heap *heap,
                                                    uint16_t partition, struct sherd_bytes key);
void sherd_store_cell_set_bounds(struct sherd_store_cell *c, struct sherd_ballot promised,
                                 struct sherd_ballot refused);

void sherd_store_cell_free(struct sherd_store_heap *heap, struct sherd_store_cell *c);

/* Writes every field of *out; its views borrow from the cell. */
void sherd_store_cell_entry(const struct sherd_store_heap *heap, struct sherd_store_cell *c,
                            struct sherd_entry *out);
void sherd_store_cell_bounds(const struct sherd_store_cell *c, struct sherd_ballot *promised,
                             struct sherd_ballot *refused);

/* Bytes of the entry's shard; 0 if it is not here. */
size_t sherd_store_cell_shard_size(const struct sherd_store_cell *c);

/* NULL if the cell has none. */
zmq_msg_t *sherd_store_cell_frame(struct sherd_store_cell *c);

/* For a sherd_slabs_mover: `from` is no cell afterwards. */
void sherd_store_cell_move(struct sherd_store_cell *from, struct sherd_store_cell *to);

/* What the cell takes, the allocator's rounding and the frame included. */
uint64_t sherd_store_cell_bytes(struct sherd_store_cell *c);

#endif
