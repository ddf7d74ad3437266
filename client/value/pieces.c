#include "client/value/pieces.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/value/coded.h"
#include "client/value/packed.h"
#include "coord/base/prefetch.h"
#include "coord/base/quorum.h"
#include "coord/wire/wire.h"

enum { FIRST_PIECES = 8, FIRST_COPIES = 4096, BYTES_KEPT = 16 << 10 };

/* ---- in ---- */

void sherd_pieces_reset(struct sherd_pieces *p)
{
    for (size_t i = 0; i < p->count; i++)
        if (p->list[i].has_frame) zmq_msg_close(&p->list[i].frame);
    p->count = 0;
    p->copies_size = 0;
    if (p->copies_capacity > BYTES_KEPT) {
        free(p->copies);
        p->copies = NULL;
        p->copies_capacity = 0;
    }
}

void sherd_pieces_fini(struct sherd_pieces *p)
{
    sherd_pieces_reset(p);
    free(p->list);
    free(p->copies);
    *p = (struct sherd_pieces){0};
}

bool sherd_piece_is_intact(const struct sherd_entry *entry, unsigned k)
{
    return entry->has_shard && entry->shard.data &&
           sherd_shard_fits(&entry->meta, k, entry->shard.size) &&
           sherd_crc32c(entry->shard.data, entry->shard.size) == entry->crc;
}

static const struct sherd_piece *find(const struct sherd_pieces *p, uint8_t slot,
                                      const struct sherd_entry *entry)
{
    for (size_t i = 0; i < p->count; i++)
        if (p->list[i].slot == slot && sherd_piece_is_of(&p->list[i], entry->version, &entry->meta))
            return &p->list[i];
    return NULL;
}

static int grow_list(struct sherd_pieces *p)
{
    size_t capacity = p->capacity ? p->capacity * 2 : FIRST_PIECES;
    struct sherd_piece *list = malloc(capacity * sizeof(*list));

    if (!list) return -ENOMEM;
    for (size_t i = 0; i < p->count; i++) {
        list[i] = p->list[i];
        if (!list[i].has_frame) continue;
        zmq_msg_init(&list[i].frame); /* may only be moved by its own function */
        zmq_msg_move(&list[i].frame, &p->list[i].frame);
        zmq_msg_close(&p->list[i].frame);
    }
    free(p->list);
    p->list = list;
    p->capacity = capacity;
    return 0;
}

static int copy_shard(struct sherd_pieces *p, struct sherd_bytes shard)
{
    size_t capacity = p->copies_capacity ? p->copies_capacity : FIRST_COPIES;

    if (shard.size == 0) return 0;
    if (p->copies_size + shard.size > p->copies_capacity) {
        while (capacity < p->copies_size + shard.size)
            capacity *= 2;
        uint8_t *copies = realloc(p->copies, capacity);
        if (!copies) return -ENOMEM;
        p->copies = copies;
        p->copies_capacity = capacity;
    }
    memcpy(p->copies + p->copies_size, shard.data, shard.size);
    p->copies_size += shard.size;
    return 0;
}

int sherd_pieces_add(struct sherd_pieces *p, uint8_t slot, const struct sherd_entry *entry,
                     zmq_msg_t *frame)
{
    struct sherd_piece *piece;
    int rc = 0;

    if (find(p, slot, entry)) return 0;
    if (p->count == SHERD_PIECES_MAX) return -ENOMEM;
    if (p->count == p->capacity) rc = grow_list(p);
    if (rc < 0) return rc;
    piece = &p->list[p->count];
    piece->version = entry->version;
    piece->slot = slot;
    piece->k = entry->meta.k;
    piece->has_frame = frame != NULL;
    piece->size = entry->shard.size;
    piece->offset = p->copies_size;
    if (frame) {
        piece->data = entry->shard.data;
        zmq_msg_init(&piece->frame);
        zmq_msg_move(&piece->frame, frame);
    } else if ((rc = copy_shard(p, entry->shard)) < 0) {
        return rc;
    }
    p->count++;
    return 0;
}

static const void *bytes_of(const struct sherd_pieces *p, struct sherd_piece *piece)
{
    static const uint8_t nothing[1]; /* a shard of 0 bytes must not be NULL */

    if (piece->has_frame) return piece->data;
    return p->copies ? p->copies + piece->offset : nothing;
}

/* Those of this version and size, by slot. */
static void gather(struct sherd_pieces *p, const struct sherd_ecc *ecc, struct sherd_ballot version,
                   const struct sherd_meta *meta, size_t size, const void *shards[SHERD_SLOTS_MAX])
{
    unsigned n = sherd_ecc_k(ecc) + sherd_ecc_m(ecc);

    for (size_t i = 0; i < p->count; i++) {
        struct sherd_piece *piece = &p->list[i];
        if (piece->slot < n && piece->size == size && sherd_piece_is_of(piece, version, meta))
            shards[piece->slot] = bytes_of(p, piece);
    }
}

static int join_packed(struct sherd_ecc *ecc, const void *const shards[], size_t size,
                       const struct sherd_meta *meta, struct sherd_joined *out)
{
    int rc;

    if (size == 0) return -ENODATA;
    free(out->packed);
    out->packed_size = sherd_ecc_k(ecc) * size;
    out->packed = malloc(out->packed_size);
    if (!out->packed) return -ENOMEM;
    rc = sherd_ecc_join(ecc, shards, out->packed_size, out->packed);
    if (rc < 0) return rc;
    return sherd_unpack(out->packed, &out->packed_size, meta, out->value);
}

int sherd_shards_join(struct sherd_ecc *ecc, const void *const shards[], size_t size,
                      const struct sherd_meta *meta, struct sherd_joined *out)
{
    int rc;

    if (meta->flags & SHERD_META_PACKED) return join_packed(ecc, shards, size, meta, out);
    rc = sherd_ecc_join(ecc, shards, sherd_meta_coded_size(meta), out->value);
    if (rc < 0) return rc;
    return sherd_coded_is_intact(meta, out->value) ? 0 : -EBADMSG;
}

/* Each of the k shards that were used is left out in turn, for the next one at hand. */
static int join_without_one(struct sherd_ecc *ecc, const void *shards[], size_t size,
                            const struct sherd_meta *meta, struct sherd_joined *out)
{
    int rc = -EBADMSG;

    for (unsigned slot = 0, tried = 0; rc == -EBADMSG && tried < sherd_ecc_k(ecc); slot++) {
        const void *left_out = shards[slot];

        if (!left_out) continue;
        shards[slot] = NULL;
        rc = sherd_shards_join(ecc, shards, size, meta, out);
        shards[slot] = left_out;
        if (rc == 0) out->left_out = sherd_slot((uint8_t)slot);
        tried++;
    }
    return rc == -ENODATA ? -EBADMSG : rc;
}

/* Of the first piece of this version that has not the size `other`; 0: there is none. */
static size_t size_at_hand(const struct sherd_pieces *p, struct sherd_ballot version,
                           const struct sherd_meta *meta, size_t other)
{
    for (size_t i = 0; i < p->count; i++)
        if (sherd_piece_is_of(&p->list[i], version, meta) && p->list[i].size != other)
            return p->list[i].size;
    return 0;
}

static int join_of_size(struct sherd_pieces *p, struct sherd_ecc *ecc, struct sherd_ballot version,
                        size_t size, const struct sherd_meta *meta, struct sherd_joined *out)
{
    const void *shards[SHERD_SLOTS_MAX] = {NULL};
    int rc;

    out->left_out = 0;
    gather(p, ecc, version, meta, size, shards);
    rc = sherd_shards_join(ecc, shards, size, meta, out);
    return rc == -EBADMSG ? join_without_one(ecc, shards, size, meta, out) : rc;
}

int sherd_pieces_join(struct sherd_pieces *p, struct sherd_ecc *ecc, struct sherd_ballot version,
                      const struct sherd_meta *meta, struct sherd_joined *out)
{
    size_t size = sherd_ecc_shard_size(sherd_ecc_k(ecc), sherd_meta_coded_size(meta));
    int rc, second_rc;

    if (!(meta->flags & SHERD_META_PACKED)) return join_of_size(p, ecc, version, size, meta, out);
    /* Only its pieces tell their size, and the first may be the one that is wrong. */
    size = size_at_hand(p, version, meta, 0);
    rc = join_of_size(p, ecc, version, size, meta, out);
    if (rc == 0 || rc == -ENOMEM) return rc;
    second_rc = join_of_size(p, ecc, version, size_at_hand(p, version, meta, size), meta, out);
    return second_rc == -ENODATA ? rc : second_rc;
}

bool sherd_pieces_take_data(struct sherd_pieces *p, unsigned k, struct sherd_ballot version,
                            const struct sherd_meta *meta, struct sherd_data_shards *out)
{
    struct sherd_piece *found[SHERD_SLOTS_MAX] = {};
    const void *data[SHERD_SLOTS_MAX];

    if ((meta->flags & (SHERD_META_PACKED | SHERD_META_LARGE)) || meta->attributes_size != 0)
        return false;
    for (struct sherd_piece *piece = p->list; piece < p->list + p->count; piece++)
        if (piece->has_frame && sherd_piece_is_of(piece, version, meta) &&
            piece->size == sherd_ecc_shard_size(k, meta->size))
            found[k == 1 ? 0 : piece->slot] = piece; /* at k = 1, each is a copy */
    for (unsigned i = 0; i < k; i++) {
        if (!found[i]) return false;
        data[i] = found[i]->data;
    }
    if (sherd_checksum_of_pieces(k, data, meta->size) != meta->checksum) return false;
    for (; out->count < k; out->count++) {
        out->shards[out->count] = (struct sherd_bytes){data[out->count], found[0]->size};
        zmq_msg_init(&out->frames[out->count]);
        zmq_msg_move(&out->frames[out->count], &found[out->count]->frame);
    }
    sherd_pieces_reset(p);
    return true;
}

/* ---- out ---- */

/* Of each large shard: copied, encoded and added to its CRC while they are in the cache. */
enum { PART_BYTES = 4096 };
_Static_assert((int)PART_BYTES >= (int)SHERD_COPY_AHEAD_MIN, "a part is copied with prefetches");

static void drop_frames(struct sherd_shards *s)
{
    while (s->frame_count > 0)
        zmq_msg_close(&s->frames[--s->frame_count]);
    free(s->frames);
    s->frames = NULL;
    s->data[0] = NULL;
}

void sherd_shards_reset(struct sherd_shards *s)
{
    drop_frames(s);
    if (s->capacity > BYTES_KEPT) {
        free(s->buffer);
        s->buffer = NULL;
        s->capacity = 0;
    }
}

void sherd_shards_fini(struct sherd_shards *s)
{
    sherd_shards_reset(s);
    free(s->buffer);
    *s = (struct sherd_shards){0};
}

static int reserve(struct sherd_shards *s, size_t size)
{
    if (size == 0) size = 1; /* shards of 0 bytes must not be NULL */
    if (size <= s->capacity) return 0;
    free(s->buffer);
    s->buffer = malloc(size);
    s->capacity = s->buffer ? size : 0;
    return s->buffer ? 0 : -ENOMEM;
}

/* Makes the next `size` bytes of the parity shards, and adds those of all shards to their CRCs. */
static void encode_parts(struct sherd_shards *s, const struct sherd_ecc *ecc, const void *data[],
                         void *const parity[], size_t size)
{
    unsigned k = sherd_ecc_k(ecc);

    if (s->count > k) sherd_ecc_encode(ecc, size, data, parity);
    for (unsigned i = 0; i < s->count; i++)
        s->crc[i] = sherd_crc32c_extend(s->crc[i], i < k ? data[i] : parity[i - k], size);
}

static int encode_small(struct sherd_shards *s, const struct sherd_ecc *ecc,
                        struct sherd_bytes value)
{
    unsigned k = sherd_ecc_k(ecc), m = s->count - k;
    size_t scratch = sherd_ecc_scratch_size(k, value.size);
    void *parity[SHERD_SLOTS_MAX];
    int rc = reserve(s, scratch + m * s->size);

    if (rc < 0) return rc;
    sherd_ecc_split(k, value.data, value.size, s->buffer, s->data);
    for (unsigned i = 0; i < m; i++)
        s->data[k + i] = parity[i] = s->buffer + scratch + i * s->size;
    encode_parts(s, ecc, s->data, parity, s->size);
    return 0;
}

static int make_frames(struct sherd_shards *s)
{
    s->frames = malloc(s->count * sizeof(*s->frames));
    if (!s->frames) return -ENOMEM;
    for (; s->frame_count < s->count; s->frame_count++)
        if (zmq_msg_init_size(&s->frames[s->frame_count], s->size) < 0) return -ENOMEM;
    for (unsigned i = 0; i < s->count; i++)
        s->data[i] = zmq_msg_data(&s->frames[i]);
    return 0;
}

/* `size` bytes of the value from `at` on; zeros beyond its end. */
static void copy_padded(uint8_t *to, struct sherd_bytes value, size_t at, size_t size)
{
    size_t there = at < value.size ? MIN(size, value.size - at) : 0;

    if (there > 0) sherd_copy_uncached(to, (const uint8_t *)value.data + at, there);
    memset(to + there, 0, size - there);
}

/* ZeroMQ sends from frames when the caller's value may be gone already; and a node that is slow to
 * take its shard keeps no other one in memory. */
static int encode_large(struct sherd_shards *s, const struct sherd_ecc *ecc,
                        struct sherd_bytes value)
{
    unsigned k = sherd_ecc_k(ecc);
    int rc = make_frames(s);

    if (rc < 0) return rc;
    for (size_t at = 0; at < s->size; at += PART_BYTES) {
        size_t size = MIN(PART_BYTES, s->size - at);
        const void *data[SHERD_SLOTS_MAX];
        void *parts[SHERD_SLOTS_MAX];

        for (unsigned i = 0; i < s->count; i++) {
            data[i] = parts[i] = (uint8_t *)zmq_msg_data(&s->frames[i]) + at;
            if (i < k) copy_padded(parts[i], value, i * s->size + at, size);
        }
        encode_parts(s, ecc, data, parts + k, size);
    }
    return 0;
}

int sherd_shards_encode(struct sherd_shards *s, const struct sherd_ecc *ecc,
                        struct sherd_bytes value)
{
    unsigned k = sherd_ecc_k(ecc);

    drop_frames(s);
    s->size = sherd_ecc_shard_size(k, value.size);
    s->count = k == 1 ? 1 : k + sherd_ecc_m(ecc); /* copies: one stands for all */
    memset(s->crc, 0, s->count * sizeof(s->crc[0]));
    return sherd_wire_is_framed(s->size) ? encode_large(s, ecc, value)
                                         : encode_small(s, ecc, value);
}

bool sherd_shards_fill(const struct sherd_shards *s, uint8_t slot, struct sherd_request *r,
                       zmq_msg_t *frame)
{
    if (!s->data[0]) return false; /* none were made: of a value that has expired */
    if (s->count == 1) slot = 0;
    r->crc = s->crc[slot];
    r->shard = (struct sherd_bytes){s->data[slot], s->size};
    if (!s->frames) return false;
    zmq_msg_init(frame);
    return zmq_msg_copy(frame, &s->frames[slot]) == 0; /* shared, not copied */
}
