#include "server/store/memory/slabs.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "coord/base/assert.h"
#include "coord/base/prefetch.h"
#include "server/store/memory/poison.h"

/* Holes are poisoned for all but the functions with this. */
#define SEES_POISON __attribute__((no_sanitize_address))

enum {
    GROWTH_SHARE = 16, /* a class grows by such a part: no more than that is unused */
    SLAB_BYTES_MAX = 256 << 10,
    DISCARDED_BYTES_MIN = SLAB_BYTES_MAX / 2,
    FETCHED_BYTES = 384, /* of the hole that will be filled next */
    HOLE_LABEL = UINT16_MAX,
};

struct sherd_slab {
    struct sherd_slab *below;
    uint32_t bytes, used; /* of `pieces`; holes count as used */
    _Alignas(SHERD_SLABS_STEP) unsigned char pieces[];
};

struct sherd_slabs_hole {
    uint16_t label;
    struct sherd_slabs_hole *next, *previous;
} __attribute__((packed, aligned(SHERD_SLABS_STEP)));

static uint64_t bit_of(size_t index) { return UINT64_C(1) << index % 64; }

SEES_POISON static void *take_hole(struct sherd_slabs *s, size_t index,
                                   struct sherd_slabs_hole *hole)
{
    struct sherd_slabs_class *c = &s->classes[index];

    /* The first hole's `previous` is stale: to clear it would wait for memory in each write. */
    if (hole == c->holes) {
        c->holes = hole->next;
    } else {
        hole->previous->next = hole->next;
        if (hole->next) hole->next->previous = hole->previous;
    }
    if (!c->holes) s->with_holes[index / 64] &= ~bit_of(index);
    s->hole_bytes -= index * SHERD_SLABS_STEP;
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

/* The slabs of classes that grew together alternate in the heap. The gaps that one class leaves may
 * be too small for large shards, and would stay resident without being of use. */
static void discard_pages(struct sherd_slab *slab)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE), head = -(uintptr_t)slab->pieces % page;

    if (slab->bytes >= DISCARDED_BYTES_MIN && slab->bytes > head)
        (void)madvise(slab->pieces + head, (slab->bytes - head) / page * page, MADV_DONTNEED);
}

static void pop_slab(struct sherd_slabs_class *c)
{
    struct sherd_slab *slab = c->top;

    c->top = slab->below;
    c->bytes -= slab->bytes;
    discard_pages(slab);
    free(slab);
}

static void *push_piece(struct sherd_slabs_class *c, size_t bytes)
{
    struct sherd_slab *slab = c->top && c->top->used < c->top->bytes ? c->top : push_slab(c, bytes);

    if (!slab) return NULL;
    slab->used += (uint32_t)bytes;
    return slab->pieces + slab->used - bytes;
}

/* By how many classes the best hole for this class is too large; 0 if there is none. */
static size_t find_slack(const struct sherd_slabs *s, size_t index)
{
    for (size_t slack = 0; slack < SHERD_SLABS_SLACKS; slack++)
        if (s->classes[index + slack].holes) return slack;
    return 0;
}

SEES_POISON void *sherd_slabs_alloc(struct sherd_slabs *s, size_t size, uint16_t tag)
{
    SHERD_ASSERT(size <= SHERD_SLABS_SIZE_MAX && tag < SHERD_SLABS_TAGS);

    size_t slack = find_slack(s, sherd_slabs_class_for(size));
    size_t index = sherd_slabs_class_for(size) + slack;
    struct sherd_slabs_class *c = &s->classes[index];
    uint16_t *label =
        c->holes ? take_hole(s, index, c->holes) : push_piece(c, index * SHERD_SLABS_STEP);

    if (!label) return NULL;
    /* Where sizes vary, the next hole of this class would leave the cache before its turn. */
    if (c->holes && index == s->last_class) sherd_prefetch(c->holes, FETCHED_BYTES);
    s->last_class = index;
    *label = (uint16_t)((size_t)tag * SHERD_SLABS_SLACKS + slack);
    ASAN_UNPOISON_MEMORY_REGION(label, SHERD_SLABS_LABEL_BYTES + size);
    return label + 1;
}

SEES_POISON void sherd_slabs_free(struct sherd_slabs *s, void *piece, size_t size)
{
    size_t bytes = sherd_slabs_bytes(piece, size), index = bytes / SHERD_SLABS_STEP;
    struct sherd_slabs_class *c = &s->classes[index];
    struct sherd_slabs_hole *hole = (void *)((uint16_t *)piece - 1);

    hole->label = HOLE_LABEL;
    hole->next = c->holes;
    if (hole->next) hole->next->previous = hole;
    c->holes = hole;
    s->with_holes[index / 64] |= bit_of(index);
    s->hole_bytes += bytes;
    ASAN_POISON_MEMORY_REGION(hole, bytes);
}

/* The topmost piece goes: it is a hole itself, or fills one. */
SEES_POISON static void close_hole(struct sherd_slabs *s, size_t index, sherd_slabs_mover *move,
                                   void *context)
{
    struct sherd_slabs_class *c = &s->classes[index];
    size_t bytes = index * SHERD_SLABS_STEP;
    uint16_t *last = (void *)(c->top->pieces + c->top->used - bytes);
    uint16_t *hole = take_hole(s, index, *last == HOLE_LABEL ? (void *)last : c->holes);

    if (hole != last) {
        *hole = *last;
        ASAN_UNPOISON_MEMORY_REGION(hole, bytes);
        move(context, *last / SHERD_SLABS_SLACKS, last + 1, hole + 1);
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

    for (size_t i = SHERD_SLABS_CLASSES / 64; i-- > 0;)
        while (s->with_holes[i] && s->hole_bytes > left)
            close_hole(s, i * 64 + 63 - (size_t)__builtin_clzll(s->with_holes[i]), move, context);
}

void sherd_slabs_fini(struct sherd_slabs *s)
{
    for (size_t i = 0; i < SHERD_SLABS_CLASSES; i++) {
        while (s->classes[i].top)
            pop_slab(&s->classes[i]);
        s->classes[i].holes = NULL;
        s->with_holes[i / 64] = 0;
    }
    s->hole_bytes = 0;
}
