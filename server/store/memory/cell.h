/* cell.h - one entry of a key, or the key's bounds, in one piece of memory.
 *
 * Nodes hold very many small shards, so a cell has no field that it can do without: an entry under
 * its first ballot, with no expiry, of a value and an epoch below 65536, costs 38 bytes beside key
 * and shard. Every cell has the key, so that any of a key's cells may be the only one; what holds
 * several together is chain.h. Cells lie in slabs, tagged with their partition. */
#ifndef SHERD_SERVER_STORE_MEMORY_CELL_H
#define SHERD_SERVER_STORE_MEMORY_CELL_H

#include <zmq.h>

#include "coord/base/meta_extension.h"
#include "server/store/memory/slabs.h"

enum sherd_store_cell_flags {
    SHERD_CELL_COMMITTED = 1,
    SHERD_CELL_SHARD = 2,      /* the entry's shard is here: inline, or in the frame */
    SHERD_CELL_FRAMED = 4,     /* there is a frame instead of inline bytes */
    SHERD_CELL_EXPIRES = 8,    /* there is an expiry */
    SHERD_CELL_VERSIONED = 16, /* there is a version; else it equals the ballot */
    SHERD_CELL_BOUNDS = 32,    /* no entry: ballot is `promised`, version is `refused` */
    SHERD_CELL_SHOWN = 64,     /* a reader was told of the undecided entry */
    SHERD_CELL_WIDE = 128,     /* `upper` is there; else all of it is zero */
};

/* The upper half of a cell's small numbers. */
struct sherd_store_cell_upper {
    uint16_t epoch, value_size, shard_size;
};

struct sherd_store_cell {
    uint64_t clock, client; /* of the ballot, with `epoch` */
    uint64_t checksum;
    uint32_t crc;
    uint16_t epoch, value_size, shard_size; /* the lower half */
    uint16_t key_size : 12;
    uint16_t is_extended : 1;      /* there is an extension (meta_extension.h) */
    uint16_t is_expired : 1;       /* by the store's expire() */
    uint16_t meta_flags_upper : 2; /* the two highest of the value's flags */
    uint8_t meta_flags;            /* the others, and above them SHERD_CELL_HEAT */
    uint8_t flags;
    /* Those that there are of: frame, expiry, extension, version, upper, key, shard. */
    unsigned char tail[];
};

enum {
    SHERD_CELL_FRAME_AT = 2, /* in the tail: keeps the frame aligned */
    SHERD_CELL_FRAME_BYTES = SHERD_CELL_FRAME_AT + sizeof(zmq_msg_t),
    SHERD_CELL_HEAT_SHIFT = 6, /* two bits; so many flags are beside it */
    SHERD_CELL_META_FLAGS = 63,
    SHERD_CELL_KEY_MASK = 0xfff,
    SHERD_CELL_EXPIRY_BYTES = 8,
    SHERD_CELL_BALLOT_BYTES = 20,
    SHERD_CELL_UPPER_BYTES = sizeof(struct sherd_store_cell_upper),
    SHERD_CELL_HEADER_BYTES_MAX = offsetof(struct sherd_store_cell, tail) + SHERD_CELL_FRAME_BYTES +
                                  SHERD_CELL_EXPIRY_BYTES + SHERD_CELL_BALLOT_BYTES +
                                  SHERD_CELL_UPPER_BYTES + SHERD_META_EXTENSION_BYTES_MAX,
    SHERD_CELL_MALLOC_BYTES = 8, /* what the allocator keeps beside each piece */
    SHERD_CELL_ZMQ_BYTES = 128,  /* what ZeroMQ keeps beside the bytes of a frame, about */
};

static inline size_t sherd_store_cell_extension_size(const struct sherd_store_cell *c)
{
    return c->is_extended ? sherd_meta_extension_size_for(c->meta_flags) : 0;
}

static inline struct sherd_bytes sherd_store_cell_key(const struct sherd_store_cell *c)
{
    size_t at = ((c->flags & SHERD_CELL_FRAMED) ? SHERD_CELL_FRAME_BYTES : 0u) +
                ((c->flags & SHERD_CELL_EXPIRES) ? SHERD_CELL_EXPIRY_BYTES : 0u) +
                sherd_store_cell_extension_size(c) +
                ((c->flags & SHERD_CELL_VERSIONED) ? SHERD_CELL_BALLOT_BYTES : 0u) +
                ((c->flags & SHERD_CELL_WIDE) ? SHERD_CELL_UPPER_BYTES : 0u);

    return (struct sherd_bytes){c->tail + at, c->key_size};
}

/* A cell for `e`. Shard bytes are copied; if `framed`, or if it is no small shard, there is an
 * empty frame instead, for sherd_store_cell_take or _copy. NULL: no memory. */
struct sherd_store_cell *sherd_store_cell_of_entry(struct sherd_slabs *slabs, uint16_t partition,
                                                   struct sherd_bytes key,
                                                   const struct sherd_entry *e, bool framed);

/* Moves from `frame`, which holds exactly the shard. Cannot fail. */
void sherd_store_cell_take(struct sherd_store_cell *c, zmq_msg_t *frame);

/* For a shard that came in no frame of its own. 0 or -ENOMEM. */
int sherd_store_cell_copy(struct sherd_store_cell *c, struct sherd_bytes shard);

struct sherd_store_cell *sherd_store_cell_of_bounds(struct sherd_slabs *slabs, uint16_t partition,
                                                    struct sherd_bytes key);
void sherd_store_cell_set_bounds(struct sherd_store_cell *c, struct sherd_ballot promised,
                                 struct sherd_ballot refused);

void sherd_store_cell_free(struct sherd_slabs *slabs, struct sherd_store_cell *c);

/* Writes every field of *out; its views borrow from the cell. */
void sherd_store_cell_entry(struct sherd_store_cell *c, struct sherd_entry *out);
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
