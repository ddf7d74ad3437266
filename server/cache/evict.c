#include "server/cache/evict.h"

#include <stdlib.h>

enum { FIRST_ITEMS = 256, FRESH_PART = 10, SHRINK_PART = 4 };

/* ---- queues ---- */

static uint64_t *item_at(const struct sherd_evict_queue *q, size_t behind)
{
    return &q->items[(q->first + behind) & (q->capacity - 1)];
}

/* Into new memory of this capacity, a power of two, without holes. `hand` stays where it is. */
static bool rebuild(struct sherd_evict_queue *q, size_t capacity, size_t *hand)
{
    uint64_t *items = malloc(capacity * sizeof(*items));
    size_t count = 0, moved = 0;

    if (!items) return false;
    for (size_t i = 0; i < q->count; i++) {
        if (i == *hand) moved = count;
        if (*item_at(q, i) != 0) items[count++] = *item_at(q, i);
    }
    *hand = moved;
    free(q->items);
    *q = (struct sherd_evict_queue){.items = items, .count = count, .capacity = capacity};
    return true;
}

static bool push(struct sherd_evict_queue *q, uint64_t hash, size_t *hand)
{
    size_t capacity = q->capacity ? q->capacity : FIRST_ITEMS / 2;

    if (q->count == q->capacity &&
        !rebuild(q, q->holes > q->count / 4 ? capacity : 2 * capacity, hand))
        return false;
    q->count++;
    *item_at(q, q->count - 1) = hash;
    return true;
}

/* What a cache once held must not keep others from the room. */
static void shrink(struct sherd_evict_queue *q, size_t *hand)
{
    if (q->capacity > FIRST_ITEMS && q->count - q->holes < q->capacity / SHRINK_PART)
        rebuild(q, q->capacity / 2, hand);
}

static uint64_t pop(struct sherd_evict_queue *q)
{
    uint64_t hash = *item_at(q, 0);

    q->first = (q->first + 1) & (q->capacity - 1);
    q->count--;
    return hash;
}

/* ---- the memory of s3fifo: as many places as there are keys ---- */

static size_t most_capacity(const struct sherd_evict *e)
{
    return e->kept.capacity > e->fresh.capacity ? e->kept.capacity : e->fresh.capacity;
}

static void fit_ghosts(struct sherd_evict *e)
{
    size_t count = most_capacity(e);
    uint32_t *ghosts = NULL;

    if (e->ghost_count >= count && e->ghost_count <= SHRINK_PART * count) return;
    ghosts = calloc(count, sizeof(*ghosts)); /* what was remembered is little */
    if (!ghosts) return;
    free(e->ghosts);
    e->ghosts = ghosts;
    e->ghost_count = count;
}

static uint32_t *ghost_of(const struct sherd_evict *e, uint64_t hash)
{
    return e->ghost_count ? &e->ghosts[hash & (e->ghost_count - 1)] : NULL;
}

static uint32_t mark_of(uint64_t hash) { return (uint32_t)(hash >> 32) | 1; }

static bool was_here(const struct sherd_evict *e, uint64_t hash)
{
    const uint32_t *ghost = ghost_of(e, hash);

    return ghost && *ghost == mark_of(hash);
}

/* ---- keys that are queued twice ---- */

/* Keeps what `met` does not know, and notes it there. `hand` stays where it is. */
static void keep_unmet(struct sherd_evict_queue *q, uint32_t *met, size_t places, size_t *hand)
{
    size_t count = 0, moved = 0;

    for (size_t i = 0; i < q->count; i++) {
        uint64_t hash = *item_at(q, i);
        /* The lowest bits choose the partition, and a queue has the keys of few. */
        uint32_t *mark = &met[hash / SHERD_DEFAULT_PARTITIONS & (places - 1)];

        if (i == *hand) moved = count;
        if (hash == 0 || *mark == mark_of(hash)) continue;
        *mark = mark_of(hash);
        *item_at(q, count++) = hash;
    }
    *hand = moved;
    q->count = count;
    q->holes = 0;
}

/* Most of them: keys that share a place hide each other's twins. Without memory, none. */
static void drop_twins(struct sherd_evict *e)
{
    size_t places = most_capacity(e), none = 0;
    uint32_t *met = calloc(places, sizeof(*met));

    if (!met) return;
    keep_unmet(&e->kept, met, places, &e->hand);
    keep_unmet(&e->fresh, met, places, &none);
    free(met);
}

/* ---- the policies ---- */

void sherd_evict_fini(struct sherd_evict *e)
{
    free(e->fresh.items);
    free(e->kept.items);
    free(e->ghosts);
    *e = (struct sherd_evict){.policy = e->policy};
}

bool sherd_evict_add(struct sherd_evict *e, uint64_t hash)
{
    size_t none = 0;

    if (hash == 0) return true; /* the one key with this hash never goes */
    if (e->policy != SHERD_EVICT_S3FIFO) return push(&e->kept, hash, &e->hand);
    fit_ghosts(e);
    return push(was_here(e, hash) ? &e->kept : &e->fresh, hash, &none);
}

static bool copy_queue(struct sherd_evict *e, const struct sherd_evict_queue *from)
{
    for (size_t i = 0; i < from->count; i++) /* holes are 0, which add() passes over */
        if (!sherd_evict_add(e, *item_at(from, i))) return false;
    return true;
}

bool sherd_evict_copy(struct sherd_evict *e, const struct sherd_evict *from)
{
    return copy_queue(e, &from->fresh) && copy_queue(e, &from->kept);
}

size_t sherd_evict_count(const struct sherd_evict *e)
{
    return e->fresh.count + e->kept.count - e->kept.holes;
}

static bool is_fresh_next(const struct sherd_evict *e)
{
    return e->fresh.count * FRESH_PART >= e->fresh.count + e->kept.count && e->fresh.count > 0;
}

/* The hand goes over holes, and from the end to the beginning. */
static bool move_hand(struct sherd_evict *e)
{
    struct sherd_evict_queue *q = &e->kept;

    if (q->count == q->holes) return false;
    while (*item_at(q, 0) == 0) { /* holes at the beginning are none */
        pop(q);
        q->holes--;
        if (e->hand > 0) e->hand--;
    }
    while (e->hand >= q->count || *item_at(q, e->hand) == 0)
        e->hand = e->hand + 1 >= q->count ? 0 : e->hand + 1;
    return true;
}

void sherd_evict_sample(struct sherd_evict *e, const struct sherd_frequency *frequency)
{
    struct sherd_evict_queue *q = &e->kept;
    size_t count = q->count < SHERD_EVICT_SAMPLE ? q->count : SHERD_EVICT_SAMPLE, none = 0;

    if (e->policy != SHERD_EVICT_LFU) return;
    for (size_t i = 1; i < count; i++) {
        uint64_t first = pop(q), second = *item_at(q, 0);
        bool is_first_rarer =
            sherd_frequency_of(frequency, first) <= sherd_frequency_of(frequency, second);

        if (is_first_rarer) *item_at(q, 0) = first;
        push(q, is_first_rarer ? second : first, &none); /* pop() has made the space */
    }
}

bool sherd_evict_peek(struct sherd_evict *e, uint64_t *hash)
{
    const struct sherd_evict_queue *q = is_fresh_next(e) ? &e->fresh : &e->kept;

    if (e->policy == SHERD_EVICT_SIEVE && !move_hand(e)) return false;
    if (q->count == 0) return false;
    *hash = *item_at(q, e->policy == SHERD_EVICT_SIEVE ? e->hand : 0);
    return true;
}

static enum sherd_heat judge_fresh(struct sherd_evict *e, enum sherd_heat heat)
{
    uint64_t hash = pop(&e->fresh);
    size_t none = 0;

    if (heat == SHERD_HEAT_HOT && push(&e->kept, hash, &none)) return SHERD_HEAT_COLD;
    if (heat != SHERD_HEAT_NONE && e->ghost_count) *ghost_of(e, hash) = mark_of(hash);
    return SHERD_HEAT_NONE;
}

/* Who was read has another round; of s3fifo, as many as it was read. */
static enum sherd_heat judge_first(struct sherd_evict *e, enum sherd_heat heat)
{
    uint64_t hash = pop(&e->kept);
    size_t none = 0;

    if (heat <= SHERD_HEAT_COLD || !push(&e->kept, hash, &none)) return SHERD_HEAT_NONE;
    return e->policy == SHERD_EVICT_S3FIFO ? heat - 1 : SHERD_HEAT_COLD;
}

static enum sherd_heat judge_at_hand(struct sherd_evict *e, enum sherd_heat heat)
{
    if (heat <= SHERD_HEAT_COLD) {
        *item_at(&e->kept, e->hand) = 0;
        e->kept.holes++;
    }
    e->hand++;
    return heat <= SHERD_HEAT_COLD ? SHERD_HEAT_NONE : SHERD_HEAT_COLD;
}

enum sherd_heat sherd_evict_judge(struct sherd_evict *e, enum sherd_heat heat)
{
    size_t none = 0;

    if (e->policy == SHERD_EVICT_SIEVE)
        heat = judge_at_hand(e, heat);
    else if (e->policy == SHERD_EVICT_LFU || e->policy == SHERD_EVICT_FIFO)
        heat = judge_first(e, SHERD_HEAT_COLD);
    else
        heat = is_fresh_next(e) ? judge_fresh(e, heat) : judge_first(e, heat);
    shrink(&e->fresh, &none);
    shrink(&e->kept, &e->hand);
    if (e->policy == SHERD_EVICT_S3FIFO) fit_ghosts(e);
    return heat;
}

void sherd_evict_spare(struct sherd_evict *e)
{
    size_t none = 0;

    if (e->policy == SHERD_EVICT_SIEVE)
        e->hand++;
    else /* one that finds no memory is queued again by and by */
        push(&e->kept, pop(is_fresh_next(e) ? &e->fresh : &e->kept), &none);
}

void sherd_evict_tidy(struct sherd_evict *e)
{
    sherd_evict_spare(e);
    if (++e->spared <= sherd_evict_count(e)) return;
    e->spared = 0;
    drop_twins(e);
}
