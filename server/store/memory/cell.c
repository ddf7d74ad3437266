#include "server/store/memory/cell.h"

#include <errno.h>
#include <string.h>

#include "coord/base/assert.h"
#include "coord/base/prefetch.h"

#define CLOCK_LOWER_MASK ((UINT64_C(1) << SHERD_WRITER_CLOCK_BITS) - 1)

enum { INLINE_SIZE_MASK = 0x7fff, NIBBLE = 0xf };

_Static_assert(SHERD_CELL_HEADER_BYTES_MAX + SHERD_KEY_BYTES_MAX + SHERD_SHARD_SMALL_MAX <=
                   SHERD_SLABS_SIZE_MAX,
               "every cell fits into a slab");
_Static_assert(sizeof(struct sherd_store_cell) == 24, "the header has no holes");
_Static_assert(SHERD_KEY_BYTES_MAX >> 8 <= UINT16_MAX >> SHERD_CELL_KEY_SHIFT,
               "the size of every key fits");
_Static_assert((int)SHERD_SHARD_SMALL_MAX <= (int)INLINE_SIZE_MASK, "and of every small shard");
_Static_assert((int)SHERD_PARTITIONS <= (int)SHERD_SLABS_TAGS, "every partition has a tag");

/* Where the parts behind the key begin, as offsets into the tail, and where the tail ends. */
struct layout {
    size_t expiry, extension, version, value_size, writer, shard, end;
};

/* The options and the meta are given for a cell that is being made, because it has no tail yet. */
static inline struct layout layout_with(const struct sherd_store_cell *c, unsigned options,
                                        const struct sherd_meta *meta)
{
    size_t key_size = (options >> SHERD_CELL_KEY_SHIFT) << 8 | c->key_size_lower;
    struct layout at;

    at.expiry = (options ? SHERD_CELL_OPTIONS_BYTES : 0U) + key_size;
    at.extension = at.expiry + (c->has_expiry ? SHERD_CELL_EXPIRY_BYTES : 0U);
    at.version = at.extension;
    if (c->is_extended)
        at.version += meta ? sherd_meta_extension_size(meta)
                           : sherd_meta_extension_size_at(c->tail + at.extension, options);
    at.value_size = at.version + ((options & SHERD_CELL_VERSIONED) ? SHERD_CELL_BALLOT_BYTES : 0U);
    at.writer = at.value_size + ((options & SHERD_CELL_SIZED) ? SHERD_CELL_SIZE_BYTES : 0U);
    at.shard = at.writer + (c->writer == SHERD_NO_WRITER ? sizeof(struct sherd_writer) : 0U);
    at.end = at.shard + ((options & SHERD_CELL_FRAMED) ? SHERD_CELL_FRAME_BYTES : 0U) +
             (size_t)c->inline_size;
    return at;
}

static inline struct layout layout_of(const struct sherd_store_cell *c)
{
    return layout_with(c, sherd_store_cell_options(c), nullptr);
}

/* True if it has no optional part, which is worth a path of its own. */
static inline bool is_plain(const struct sherd_store_cell *c)
{
    return !(c->has_options | c->has_expiry | c->is_extended) && c->writer != SHERD_NO_WRITER;
}

static inline size_t size_of(const struct sherd_store_cell *c)
{
    if (is_plain(c)) return sizeof(*c) + (size_t)c->key_size_lower + (size_t)c->inline_size;
    return sizeof(*c) + layout_of(c).end;
}

static bool is_framed(const struct sherd_store_cell *c)
{
    return (sherd_store_cell_options(c) & SHERD_CELL_FRAMED) != 0;
}

static void write_ballot(unsigned char *at, struct sherd_ballot b)
{
    memcpy(at, &b.clock, 8);
    memcpy(at + 8, &b.client, 8);
    memcpy(at + 16, &b.epoch, 4);
}

static struct sherd_ballot read_ballot(const unsigned char *at)
{
    struct sherd_ballot b = SHERD_BALLOT_ZERO;

    memcpy(&b.clock, at, 8);
    memcpy(&b.client, at + 8, 8);
    memcpy(&b.epoch, at + 16, 4);
    return b;
}

static uint32_t read_size(const unsigned char *at)
{
    uint32_t size;

    memcpy(&size, at, sizeof(size));
    return size;
}

/* For a cell with SHERD_NO_WRITER. */
static void write_own_writer(struct sherd_store_cell *c, struct sherd_ballot b)
{
    struct sherd_writer writer = sherd_writer_of(b);

    memcpy(c->tail + layout_of(c).writer, &writer, sizeof(writer));
}

static struct sherd_writer read_own_writer(const struct sherd_store_cell *c)
{
    struct sherd_writer writer;

    memcpy(&writer, c->tail + layout_of(c).writer, sizeof(writer));
    return writer;
}

size_t sherd_store_cell_shard_size(const struct sherd_store_cell *c)
{
    return is_framed(c) ? read_size(c->tail + layout_of(c).shard) : (size_t)c->inline_size;
}

zmq_msg_t *sherd_store_cell_frame(struct sherd_store_cell *c)
{
    if (!is_framed(c)) return NULL;

    unsigned char *at = c->tail + layout_of(c).shard + SHERD_CELL_SIZE_BYTES;

    return (void *)(at + -(uintptr_t)at % _Alignof(zmq_msg_t));
}

/* A cell with this head, these options and the key. The rest of its tail is the caller's. */
static inline struct sherd_store_cell *new_cell(struct sherd_slabs *slabs, uint16_t partition,
                                                struct sherd_store_cell *head, unsigned options,
                                                const struct sherd_meta *meta,
                                                struct sherd_bytes key)
{
    uint16_t all = (uint16_t)(options | (key.size >> 8) << SHERD_CELL_KEY_SHIFT);

    SHERD_ASSERT(key.size > 0 && key.size <= SHERD_KEY_BYTES_MAX);
    head->key_size_lower = (uint8_t)key.size;
    head->has_options = all != 0;

    struct layout at = layout_with(head, all, meta);
    struct sherd_store_cell *c = sherd_slabs_alloc(slabs, sizeof(*c) + at.end, partition);

    if (!c) return NULL;
    *c = *head;
    if (all) memcpy(c->tail, &all, sizeof(all));
    memcpy(c->tail + at.expiry - key.size, key.data, key.size);
    return c;
}

/* Expresses the value's size by that of its inline shard. Returns false if that cannot be done, as
 * for a compressed value. */
static bool imply_size(struct sherd_store_cell *head, const struct sherd_meta *meta)
{
    uint32_t coded = meta->size + meta->attributes_size, unit = head->inline_size;

    if (coded == 0 || unit == 0) return coded == unit;

    uint32_t pieces = (coded - 1) / unit, padding = unit - 1 - (coded - 1) % unit;

    head->pieces = pieces & NIBBLE;
    head->padding = padding & NIBBLE;
    return pieces <= NIBBLE && padding <= NIBBLE;
}

/* Of the value and its attributes. */
static uint32_t implied_size(const struct sherd_store_cell *c)
{
    return ((uint32_t)c->pieces + 1) * (uint32_t)c->inline_size - (uint32_t)c->padding;
}

static void write_parts(struct sherd_store_cell *c, const struct sherd_entry *e)
{
    unsigned options = sherd_store_cell_options(c);
    struct layout at = layout_with(c, options, &e->meta);

    if (c->has_expiry) memcpy(c->tail + at.expiry, &e->meta.expires_ms, SHERD_CELL_EXPIRY_BYTES);
    sherd_meta_put_extension(c->tail + at.extension, &e->meta);
    if (options & SHERD_CELL_VERSIONED) write_ballot(c->tail + at.version, e->version);
    if (options & SHERD_CELL_SIZED)
        memcpy(c->tail + at.value_size, &e->meta.size, SHERD_CELL_SIZE_BYTES);
    if (c->writer == SHERD_NO_WRITER) write_own_writer(c, e->ballot);
    if (options & SHERD_CELL_FRAMED) {
        memcpy(c->tail + at.shard, &(uint32_t){(uint32_t)e->shard.size}, SHERD_CELL_SIZE_BYTES);
        zmq_msg_init(sherd_store_cell_frame(c));
    } else {
        sherd_copy_uncached(c->tail + at.shard, e->shard.data, c->inline_size);
    }
}

struct sherd_store_cell *sherd_store_cell_of_entry(struct sherd_store_heap *heap,
                                                   uint16_t partition, struct sherd_bytes key,
                                                   const struct sherd_entry *e, bool framed)
{
    bool is_inline = e->has_shard && !framed && e->shard.size <= SHERD_SHARD_SMALL_MAX;
    unsigned writer = sherd_writers_acquire(&heap->writers, sherd_writer_of(e->ballot));
    unsigned options = e->meta.flags & SHERD_CELL_META_FLAGS;
    struct sherd_store_cell head = {
        .checksum = e->meta.checksum,
        .clock_lower = e->ballot.clock & CLOCK_LOWER_MASK,
        .writer = writer & (SHERD_WRITERS_MAX - 1),
        .is_committed = e->committed,
        .is_shown = e->shown,
        .has_expiry = e->meta.expires_ms != 0,
        .crc = e->crc,
        .inline_size = (is_inline ? e->shard.size : 0) & INLINE_SIZE_MASK,
        .is_extended = sherd_meta_is_extended(&e->meta),
    };

    SHERD_ASSERT(e->shard.size <= UINT32_MAX);
    if (!is_inline) options |= e->has_shard ? SHERD_CELL_FRAMED : SHERD_CELL_NO_SHARD;
    if (!sherd_ballot_equal(e->ballot, e->version)) options |= SHERD_CELL_VERSIONED;
    if (!imply_size(&head, &e->meta)) options |= SHERD_CELL_SIZED;

    struct sherd_store_cell *c = new_cell(&heap->slabs, partition, &head, options, &e->meta, key);

    if (!c)
        sherd_writers_release(&heap->writers, writer);
    else if (is_plain(&head))
        sherd_copy_uncached(c->tail + key.size, e->shard.data, e->shard.size);
    else
        write_parts(c, e);
    return c;
}

void sherd_store_cell_take(struct sherd_store_cell *c, zmq_msg_t *frame)
{
    SHERD_ASSERT(zmq_msg_size(frame) == sherd_store_cell_shard_size(c));
    zmq_msg_move(sherd_store_cell_frame(c), frame);
}

int sherd_store_cell_copy(struct sherd_store_cell *c, struct sherd_bytes shard)
{
    zmq_msg_t frame;

    if (zmq_msg_init_size(&frame, shard.size) < 0) return -ENOMEM;
    sherd_copy_uncached(zmq_msg_data(&frame), shard.data, shard.size);
    sherd_store_cell_take(c, &frame);
    zmq_msg_close(&frame);
    return 0;
}

/* Bounds change in place, which must not fail, so they share no writer. */
struct sherd_store_cell *sherd_store_cell_of_bounds(struct sherd_store_heap *heap,
                                                    uint16_t partition, struct sherd_bytes key)
{
    const unsigned options = SHERD_CELL_BOUNDS | SHERD_CELL_NO_SHARD | SHERD_CELL_VERSIONED;
    struct sherd_store_cell head = {.writer = SHERD_NO_WRITER};
    struct sherd_store_cell *c = new_cell(&heap->slabs, partition, &head, options, nullptr, key);

    if (c) sherd_store_cell_set_bounds(c, SHERD_BALLOT_ZERO, SHERD_BALLOT_ZERO);
    return c;
}

void sherd_store_cell_set_bounds(struct sherd_store_cell *c, struct sherd_ballot promised,
                                 struct sherd_ballot refused)
{
    c->clock_lower = promised.clock & CLOCK_LOWER_MASK;
    write_own_writer(c, promised);
    write_ballot(c->tail + layout_of(c).version, refused);
}

void sherd_store_cell_bounds(const struct sherd_store_cell *c, struct sherd_ballot *promised,
                             struct sherd_ballot *refused)
{
    *promised = sherd_writer_ballot(read_own_writer(c), c->clock_lower);
    *refused = read_ballot(c->tail + layout_of(c).version);
}

void sherd_store_cell_free(struct sherd_store_heap *heap, struct sherd_store_cell *c)
{
    zmq_msg_t *frame = sherd_store_cell_frame(c);

    if (frame) zmq_msg_close(frame);
    sherd_writers_release(&heap->writers, c->writer);
    sherd_slabs_free(&heap->slabs, c, size_of(c));
}

/* Corrects an entry that was read as if its cell were plain. */
static void read_parts(struct sherd_store_cell *c, struct sherd_entry *out)
{
    unsigned options = sherd_store_cell_options(c);
    struct layout at = layout_with(c, options, nullptr);
    struct sherd_bytes_reader extension =
        sherd_bytes_read((struct sherd_bytes){c->tail + at.extension, at.version - at.extension});

    if (c->writer == SHERD_NO_WRITER)
        out->version = out->ballot = sherd_writer_ballot(read_own_writer(c), c->clock_lower);
    if (options & SHERD_CELL_VERSIONED) out->version = read_ballot(c->tail + at.version);
    if (c->has_expiry) memcpy(&out->meta.expires_ms, c->tail + at.expiry, SHERD_CELL_EXPIRY_BYTES);
    out->meta.flags = (uint8_t)(options & SHERD_CELL_META_FLAGS);
    sherd_meta_take_extension(&extension, c->is_extended, &out->meta);
    out->meta.size -= out->meta.attributes_size;
    if (options & SHERD_CELL_SIZED) out->meta.size = read_size(c->tail + at.value_size);
    out->has_shard = (options & SHERD_CELL_NO_SHARD) == 0;
    out->shard.data = out->has_shard ? c->tail + at.shard : NULL;
    if (options & SHERD_CELL_FRAMED)
        out->shard = (struct sherd_bytes){zmq_msg_data(sherd_store_cell_frame(c)),
                                          read_size(c->tail + at.shard)};
}

void sherd_store_cell_entry(const struct sherd_store_heap *heap, struct sherd_store_cell *c,
                            struct sherd_entry *out)
{
    const struct sherd_store_cell head = *c; /* a copy, which writing to *out cannot change */
    struct sherd_writer writer = sherd_writers_get(&heap->writers, head.writer);

    out->ballot = sherd_writer_ballot(writer, head.clock_lower);
    /* To read back what was just written in parts is slow. */
    out->version = sherd_writer_ballot(writer, head.clock_lower);
    out->meta = (struct sherd_meta){.checksum = head.checksum, .size = implied_size(&head)};
    out->committed = head.is_committed;
    out->shown = head.is_shown;
    out->has_shard = true;
    out->shed = false;
    out->crc = head.crc;
    out->shard = (struct sherd_bytes){c->tail + head.key_size_lower, head.inline_size};
    out->handle = c;
    if (!is_plain(&head)) read_parts(c, out);
}

void sherd_store_cell_move(struct sherd_store_cell *from, struct sherd_store_cell *to)
{
    zmq_msg_t *frame = sherd_store_cell_frame(from);

    memcpy(to, from, size_of(from));
    if (!frame) return;
    zmq_msg_init(sherd_store_cell_frame(to)); /* may only be moved by its own function */
    sherd_store_cell_take(to, frame);
    zmq_msg_close(frame);
}

uint64_t sherd_store_cell_bytes(struct sherd_store_cell *c)
{
    zmq_msg_t *frame = sherd_store_cell_frame(c);
    uint64_t bytes = sherd_slabs_bytes(c, size_of(c));

    return frame ? bytes + zmq_msg_size(frame) + SHERD_CELL_ZMQ_BYTES : bytes;
}
