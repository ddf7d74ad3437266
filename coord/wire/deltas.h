/* deltas.h - numbers that are coded against those of the record before, for this folder alone.
 *
 * A group is a mask byte and up to eight numbers. A number that is the same as last time takes no
 * space. Any other has its bit set in the mask, and its difference follows as a zigzag varint, as
 * in Protocol Buffers. Writer and reader must visit the same numbers in the same order.
 *
 * There is one encoding: the reader refuses a difference of zero, a varint that is longer than it
 * must be, and the bit of a number that it did not visit. */
#ifndef SHERD_COORD_WIRE_DELTAS_H
#define SHERD_COORD_WIRE_DELTAS_H

#include "coord/base/bytes.h"

enum { VARINT_MORE = 128, VARINT_BITS = 7 };

struct delta_writer {
    uint64_t *last; /* the group's numbers, as they were last written */
    uint8_t *start; /* the place of the mask */
    uint8_t *at;
    unsigned mask;
};

struct delta_reader {
    uint64_t *last;
    struct sherd_bytes_reader *in;
    unsigned mask; /* the bits that were not visited yet */
};

static inline struct delta_writer begin_put_deltas(uint8_t *at, uint64_t *last)
{
    return (struct delta_writer){last, at, at + 1, 0};
}

static inline void put_delta(struct delta_writer *w, unsigned index, uint64_t value)
{
    uint64_t delta = value - w->last[index];

    if (delta == 0) return;
    w->last[index] = value;
    w->mask |= 1U << index;

    uint64_t zigzag = (delta << 1) ^ (0 - (delta >> 63));
    for (; zigzag >= VARINT_MORE; zigzag >>= VARINT_BITS)
        *w->at++ = (uint8_t)(zigzag | VARINT_MORE);
    *w->at++ = (uint8_t)zigzag;
}

/* Returns the end of the group. */
static inline uint8_t *end_put_deltas(const struct delta_writer *w)
{
    *w->start = (uint8_t)w->mask;
    return w->at;
}

static inline struct delta_reader begin_take_deltas(struct sherd_bytes_reader *in, uint64_t *last)
{
    return (struct delta_reader){last, in, sherd_bytes_take_u8(in)};
}

/* A last byte of zero is refused, which rules out both padding and the number zero. */
static inline uint64_t take_nonzero_varint(struct sherd_bytes_reader *in)
{
    uint64_t value = 0;

    for (unsigned shift = 0; shift < 64; shift += VARINT_BITS) {
        uint8_t byte = sherd_bytes_take_u8(in);

        value |= (uint64_t)(byte & (VARINT_MORE - 1)) << shift;
        if (byte >= VARINT_MORE) continue;
        sherd_bytes_require(in, byte != 0 && (shift < 63 || byte == 1));
        return value;
    }
    sherd_bytes_require(in, false);
    return 0;
}

/* Never returns more than `max`, which must be the same whenever this number is visited. */
__attribute__((always_inline)) static inline uint64_t take_delta(struct delta_reader *r,
                                                                 unsigned index, uint64_t max)
{
    if ((r->mask & 1U << index) == 0) return r->last[index];

    uint64_t zigzag = take_nonzero_varint(r->in);
    uint64_t value = r->last[index] + ((zigzag >> 1) ^ (0 - (zigzag & 1)));

    r->mask &= ~(1U << index);
    sherd_bytes_require(r->in, value <= max);
    if (value <= max) r->last[index] = value;
    return r->last[index];
}

static inline void end_take_deltas(const struct delta_reader *r)
{
    sherd_bytes_require(r->in, r->mask == 0);
}

#endif
