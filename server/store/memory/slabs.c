#include "server/store/memory/slabs.h"

#include <stdlib.h>

#include "coord/base/assert.h"
#include "coord/base/prefetch.h"
#include "server/store/memory/poison.h"

/* Holes and tags are poisoned for all but the functions with this. */
#define SEES_POISON __attribute__((no_sanitize_address))

enum {
    GROWTH_SHARE = 16, /* a class grows by such a part: no more than that is unused */
    SLAB_BYTES_MAX = 256 << 10,
    FETCHED_BYTES = 384, /* of the hole that will be filled next */
    HOLE_TAG = UINT16_MAX,
};

struct sherd_slab {
    struct sherd_slab *below;
    uint32_t bytes, used; /* of `pieces`; holes count as used */
    _Alignas(SHERD_SLABS_STEP) unsigned char pieces[];
};

struct sherd_slabs_hole {
    struct sherd_slabs_hole *next, **link; /* link: what points at this one */
};

static struct sherd_slabs_class *class_of(struct sherd_slabs *s, size_t bytes)
{
    size_t index = bytes / SHERD_SLABS_STEP;

    SHERD_ASSERT(index < SHERD_SLABS_CLASSES);
    return &s->classes[index];
}

static uint16_t *tag_of(void *piece, size_t bytes)
{
    return (uint16_t *)piece + bytes / sizeof(uint16_t) - 1;
}

SEES_POISON static void *take_hole(struct sherd_slabs *s, struct sherd_slabs_hole *hole,
                                   size_t bytes)
{
    *hole->link = hole->next;
    if (hole->next) hole->next->link = hole->link;
    s->hole_bytes -= bytes;
    return hole;
}

static struct sherd_slab *push_slab(struct sherd_slabs_class *c, size_t piece_bytes)
{
    size_t share = c->bytes / GROWTH_SHARE;
    size_t bytes =
        ((share < SLAB_BYTES_MAX ? share : SLAB_BYTES_MAX) / piece_bytes + 1) * piece_bytes;
    struct sherd_slab *slab = malloc(sizeof(*slab) + bytes);

    if (!slab) return NULL;
    *slab = (struct sherd_slab){.below = c->top, .bytes = (uint32_t)bytes};
    ASAN_POISON_MEMORY_REGION(slab->pieces, bytes);
    c->top = slab;
    c->bytes += bytes;
    return slab;
}

static void pop_slab(struct sherd_slabs_class *c)
{
    struct sherd_slab *slab = c->top;

    c->top = slab->below;
    c->bytes -= slab->bytes;
    free(slab);
}

static void *push_piece(struct sherd_slabs_class *c, size_t bytes)
{
    struct sherd_slab *slab = c->top && c->top->used < c->top->bytes ? c->top : push_slab(c, bytes);

    if (!slab) return NULL;
    slab->used += (uint32_t)bytes;
    return slab->pieces + slab->used - bytes;
}

SEES_POISON void *sherd_slabs_alloc(struct sherd_slabs *s, size_t size, uint16_t tag)
{
    size_t bytes = sherd_slabs_bytes(size);
    struct sherd_slabs_class *c = class_of(s, bytes);
    void *piece = c->holes ? take_hole(s, c->holes, bytes) : push_piece(c, bytes);

    if (!piece) return NULL;
    if (c->holes) sherd_prefetch(c->holes, FETCHED_BYTES);
    *tag_of(piece, bytes) = tag;
    ASAN_UNPOISON_MEMORY_REGION(piece, size);
    return piece;
}

SEES_POISON void sherd_slabs_free(struct sherd_slabs *s, void *piece, size_t size)
{
    size_t bytes = sherd_slabs_bytes(size);
    struct sherd_slabs_class *c = class_of(s, bytes);
    struct sherd_slabs_hole *hole = piece;

    *tag_of(piece, bytes) = HOLE_TAG;
    hole->next = c->holes;
    hole->link = &c->holes;
    if (hole->next) hole->next->link = &hole->next;
    c->holes = hole;
    s->hole_bytes += bytes;
    ASAN_POISON_MEMORY_REGION(piece, bytes);
}

/* The topmost piece goes: it is a hole itself, or fills one. */
SEES_POISON static void close_hole(struct sherd_slabs *s, size_t bytes, sherd_slabs_mover *move,
                                   void *context)
{
    struct sherd_slabs_class *c = &s->classes[bytes / SHERD_SLABS_STEP];
    void *last = c->top->pieces + c->top->used - bytes;
    uint16_t tag = *tag_of(last, bytes);
    void *hole = take_hole(s, tag == HOLE_TAG ? last : c->holes, bytes);

    if (hole != last) {
        *tag_of(hole, bytes) = tag;
        ASAN_UNPOISON_MEMORY_REGION(hole, bytes - sizeof(tag));
        move(context, tag, last, hole);
    }
    ASAN_POISON_MEMORY_REGION(last, bytes);
    c->top->used -= (uint32_t)bytes;
    if (c->top->used == 0) pop_slab(c);
}

/* The largest first: a move gains most there. */
void sherd_slabs_compact(struct sherd_slabs *s, uint64_t bytes, sherd_slabs_mover *move,
                         void *context)
{
    uint64_t left = s->hole_bytes > bytes ? s->hole_bytes - bytes : 0;

    for (size_t i = SHERD_SLABS_CLASSES; i-- > 0;)
        while (s->classes[i].holes && s->hole_bytes > left)
            close_hole(s, i * SHERD_SLABS_STEP, move, context);
}

void sherd_slabs_fini(struct sherd_slabs *s)
{
    for (size_t i = 0; i < SHERD_SLABS_CLASSES; i++) {
        while (s->classes[i].top)
            pop_slab(&s->classes[i]);
        s->classes[i].holes = NULL;
    }
    s->hole_bytes = 0;
}
