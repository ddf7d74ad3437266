/* pieces.h - the bytes of one operation: shards that came in, shards that go out, values between.
 * The client's bridge to ecc/.
 *
 * struct sherd_pieces keeps received shards by slot, version and code: small ones are copied, of
 * others the frame that they came in. struct sherd_shards is one value cut into shards. Both keep
 * small buffers from one operation to the next. */
#ifndef SHERD_CLIENT_VALUE_PIECES_H
#define SHERD_CLIENT_VALUE_PIECES_H

#include <sherd/ecc.h>
#include <zmq.h>

#include "coord/wire/message.h"

enum { SHERD_PIECES_MAX = SHERD_SLOTS_MAX * SHERD_ENTRIES_MAX };

/* Zero it before first use. */
struct sherd_pieces {
    struct sherd_piece {
        struct sherd_ballot version;
        uint8_t slot, k; /* as in its meta */
        bool has_frame;
        size_t size;
        size_t offset;    /* of the copy in `copies`, without a frame */
        const void *data; /* in the frame */
        zmq_msg_t frame;
    } * list;
    size_t count, capacity;
    uint8_t *copies;
    size_t copies_size, copies_capacity;
};

void sherd_pieces_reset(struct sherd_pieces *p);
void sherd_pieces_fini(struct sherd_pieces *p);

/* Whether shards of this size can be those of a value, in a partition whose code has `k`. */
static inline bool sherd_shard_fits(const struct sherd_meta *meta, unsigned k, size_t size)
{
    size_t whole =
        sherd_ecc_shard_size(sherd_meta_k(meta, (uint8_t)k), sherd_meta_coded_size(meta));

    return (meta->flags & SHERD_META_PACKED) ? size > 0 && size <= whole : size == whole;
}

/* Whether `entry` carries the shard it should: of the right size, with the right CRC. */
bool sherd_piece_is_intact(const struct sherd_entry *entry, unsigned k);

/* Keeps the entry's shard; moves from *frame, which has it, when that is not NULL. A piece of the
 * same slot, version and code stays as it is. 0, or -ENOMEM: also when there are more than honest
 * nodes send. */
int sherd_pieces_add(struct sherd_pieces *p, uint8_t slot, const struct sherd_entry *entry,
                     zmq_msg_t *frame);

/* A value that is put together. */
struct sherd_joined {
    uint8_t *value; /* the caller gives room for sherd_meta_coded_size() bytes */
    /* What a PACKED value's shards were cut from. NULL at first;
     * the caller frees it, also after an error. */
    uint8_t *packed;
    size_t packed_size;
    uint32_t left_out; /* sherd_pieces_join: the slot (a bit) whose piece was wrong; 0: none */
};

static inline bool sherd_piece_is_of(const struct sherd_piece *piece, struct sherd_ballot version,
                                     const struct sherd_meta *meta)
{
    return piece->k == meta->k && sherd_ballot_equal(piece->version, version);
}

/* Makes the value from the lowest k of `shards` (by slot; NULL: not at hand), of `size` bytes each,
 * and compares its checksum. -ENODATA: fewer than k; -ENOMEM; -EBADMSG: the checksum is wrong. */
int sherd_shards_join(struct sherd_ecc *ecc, const void *const shards[], size_t size,
                      const struct sherd_meta *meta, struct sherd_joined *out);

/* Likewise from the pieces of `version`. Of more than k, one may be wrong. */
int sherd_pieces_join(struct sherd_pieces *p, struct sherd_ecc *ecc, struct sherd_ballot version,
                      const struct sherd_meta *meta, struct sherd_joined *out);

/* A value as it has arrived. Zero it before first use. */
struct sherd_data_shards {
    unsigned count;
    struct sherd_bytes shards[SHERD_SLOTS_MAX];
    zmq_msg_t frames[SHERD_SLOTS_MAX]; /* that they lie in */
};

/* Moves the k data shards of `version` to *out, which must be empty. Returns false, and moves
 * nothing, unless they are all at hand as frames, hold just the value, and have its checksum. */
bool sherd_pieces_take_data(struct sherd_pieces *p, unsigned k, struct sherd_ballot version,
                            const struct sherd_meta *meta, struct sherd_data_shards *out);

/* Zero it before first use. */
struct sherd_shards {
    unsigned count; /* that differ */
    size_t size;    /* of each */
    const void *data[SHERD_SLOTS_MAX];
    uint32_t crc[SHERD_SLOTS_MAX];
    uint8_t *buffer; /* padding and parity of a small value */
    size_t capacity;
    zmq_msg_t *frames; /* one for each shard of a large one; NULL: of a small one */
    unsigned frame_count;
};

/* Cuts a value. A small value's data shards point into it: it must stay as long as they are used.
 * 0 or -ENOMEM. */
int sherd_shards_encode(struct sherd_shards *s, const struct sherd_ecc *ecc,
                        struct sherd_bytes value);

/* Fills in crc and shard of a request to `slot`. True: *frame is the shard's own frame, to be moved
 * from. False: the shard is to be copied. */
bool sherd_shards_fill(const struct sherd_shards *s, uint8_t slot, struct sherd_request *r,
                       zmq_msg_t *frame);
void sherd_shards_reset(struct sherd_shards *s);
void sherd_shards_fini(struct sherd_shards *s);

#endif
