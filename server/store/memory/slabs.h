/* slabs.h - memory for very many small pieces, which are moved together when others have
 * gone.
 *
 * malloc cannot move anything: one piece in ten that stays keeps all pages, and values of another
 * size need new ones (Rumble, Kejriwal and Ousterhout, "Log-structured Memory for DRAM-based
 * Storage", FAST 2014, section 2). Here the pieces of one size class lie in a stack of slabs
 * (Bonwick, USENIX 1994). A freed piece is a hole for the next of its class. Compaction moves the
 * topmost piece into a hole, and frees the slabs that this empties.
 *
 * The classes are two bytes apart, so that hardly anything is lost to rounding. So many classes
 * would each keep holes of their own, and therefore a piece also takes a slightly larger hole.
 *
 * All calls belong to one thread. */
#ifndef SHERD_SERVER_STORE_MEMORY_SLABS_H
#define SHERD_SERVER_STORE_MEMORY_SLABS_H

#include <stddef.h>
#include <stdint.h>

enum {
    SHERD_SLABS_STEP = 2, /* bytes from one class to the next; pieces are aligned to it */
    SHERD_SLABS_CLASSES = (18 << 10) / SHERD_SLABS_STEP,
    /* Before each piece is a label: its tag, and by how many classes its place is too large. */
    SHERD_SLABS_LABEL_BYTES = sizeof(uint16_t),
    SHERD_SLABS_SLACKS = 4,
    SHERD_SLABS_TAGS = UINT16_MAX / SHERD_SLABS_SLACKS,
    SHERD_SLABS_SIZE_MAX =
        (SHERD_SLABS_CLASSES - SHERD_SLABS_SLACKS) * SHERD_SLABS_STEP - SHERD_SLABS_LABEL_BYTES,
};

struct sherd_slabs_class {
    struct sherd_slab *top;
    struct sherd_slabs_hole *holes;
    size_t bytes; /* of its slabs */
};

/* Zero it before first use. */
struct sherd_slabs {
    uint64_t hole_bytes;
    size_t last_class;                             /* of the last allocation */
    uint64_t with_holes[SHERD_SLABS_CLASSES / 64]; /* a bit for each class */
    struct sherd_slabs_class classes[SHERD_SLABS_CLASSES];
};

/* The smallest class for a piece of `size` bytes. */
static inline size_t sherd_slabs_class_for(size_t size)
{
    return (SHERD_SLABS_LABEL_BYTES + size + SHERD_SLABS_STEP - 1) / SHERD_SLABS_STEP;
}

/* What a piece takes, with its label. `size` as it was asked for. */
static inline size_t sherd_slabs_bytes(const void *piece, size_t size)
{
    size_t slack = ((const uint16_t *)piece)[-1] % SHERD_SLABS_SLACKS;

    return (sherd_slabs_class_for(size) + slack) * SHERD_SLABS_STEP;
}

/* `size` is from that of two pointers to SHERD_SLABS_SIZE_MAX. `tag`, below SHERD_SLABS_TAGS, is
 * told again when the piece is to move. NULL: no memory. */
void *sherd_slabs_alloc(struct sherd_slabs *s, size_t size, uint16_t tag);

/* `size` as it was asked for. */
void sherd_slabs_free(struct sherd_slabs *s, void *piece, size_t size);

/* Copies the piece, and changes what points to it. Neither allocates nor frees. */
typedef void sherd_slabs_mover(void *context, uint16_t tag, void *from, void *to);

/* Closes holes: all, or about so many bytes of them. Needs no memory. */
void sherd_slabs_compact(struct sherd_slabs *s, uint64_t bytes, sherd_slabs_mover *move,
                         void *context);

/* After all pieces were freed. */
void sherd_slabs_fini(struct sherd_slabs *s);

#endif
