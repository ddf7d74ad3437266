#include "server/store/memory/table.h"

#include <errno.h>
#include <malloc.h>
#include <sherd/ecc.h>
#include <stdlib.h>
#include <string.h>

#include "coord/base/assert.h"
#include "coord/base/prefetch.h"
#include "server/store/store.h"

enum {
    CAPACITY_MIN = 8,
    SLACK_MIN = 4,
    PARTS = 16, /* one of them stays free */
    GROW_MIN = 8,
    GROW_PART = 8,       /* grows by an eighth */
    SPARSE = 4,          /* shrink below a quarter */
    PROBED_BYTES = 192,  /* of slots, by most searches */
    HEAD_BYTES = 128,    /* of a cell: its head and its key */
    FETCHED_BYTES = 384, /* ... and a small shard */
    WALK_AHEAD = 4,      /* slots */
    NEAR_SLOTS = 32,     /* are searched one by one; a power of two */
};

#define CAPACITY_MAX (UINT32_C(1) << 30)

/* From the high bits: the low ones are the partition's, the same for all keys here. */
static uint32_t home_of(uint32_t hash_upper, uint32_t capacity)
{
    return (uint32_t)(((uint64_t)hash_upper * capacity) >> 32);
}

static uint32_t upper_half(uint64_t hash) { return (uint32_t)(hash >> 32); }

static bool is_used(const struct sherd_store_slot *slot)
{
    return (slot->chain_lower | slot->chain_upper) != 0;
}

static inline struct sherd_bytes key_of(const struct sherd_store_slot *slot)
{
    return sherd_store_cell_key(sherd_store_chain_first(sherd_store_slot_chain(slot)));
}

static int compare(const struct sherd_store_table *t, const struct sherd_store_slot *slot,
                   uint64_t hash, struct sherd_bytes key)
{
    uint32_t upper = upper_half(hash);
    int order;

    if (slot->hash_upper != upper) return slot->hash_upper < upper ? -1 : 1;
    order = sherd_store_compare_keys(key_of(slot), key);
    if (order == 0) return 0;
    uint64_t other = sherd_store_table_hash(t, slot);
    if (other != hash) return other < hash ? -1 : 1;
    return order;
}

/* From the home of `upper` on, this holds up to some slot and for none behind it. */
static bool is_below(const struct sherd_store_table *t, uint32_t i, uint32_t upper)
{
    return i < t->length && is_used(&t->slots[i]) && t->slots[i].hash_upper < upper;
}

/* The first slot from `i` on that is not below: by exponential search (Bentley and Yao, 1976). */
static uint32_t search_far(const struct sherd_store_table *t, uint32_t i, uint32_t upper)
{
    uint32_t step = NEAR_SLOTS;

    for (; is_below(t, i + step - 1, upper); step *= 2)
        i += step;
    for (step /= 2; step > 0; step /= 2)
        if (is_below(t, i + step - 1, upper)) i += step;
    return i;
}

/* The first slot, from the home on, that is empty or whose half of the hash is not below. */
static uint32_t lower_bound_of(const struct sherd_store_table *t, uint32_t upper)
{
    uint32_t i = home_of(upper, t->capacity);

    for (uint32_t far = i + NEAR_SLOTS; i < far; i++)
        if (!is_below(t, i, upper)) return i;
    return search_far(t, i, upper);
}

/* ... that is empty or not before the key; t->length: none. */
static uint32_t lower_bound(const struct sherd_store_table *t, uint64_t hash,
                            struct sherd_bytes key)
{
    uint32_t i = lower_bound_of(t, upper_half(hash));

    while (i < t->length && is_used(&t->slots[i]) && compare(t, &t->slots[i], hash, key) < 0)
        i++;
    return i;
}

uint64_t sherd_store_table_hash(const struct sherd_store_table *t,
                                const struct sherd_store_slot *slot)
{
    struct sherd_bytes key = key_of(slot);

    return sherd_hash_key(t->seed, key.data, key.size);
}

struct sherd_store_slot *sherd_store_table_find(const struct sherd_store_table *t, uint64_t hash,
                                                struct sherd_bytes key)
{
    uint32_t upper = upper_half(hash);

    for (uint32_t i = lower_bound_of(t, upper); i < t->length; i++) {
        struct sherd_store_slot *slot = &t->slots[i];
        if (!is_used(slot) || slot->hash_upper != upper) break;
        if (sherd_store_compare_keys(key_of(slot), key) == 0) return slot;
    }
    return NULL;
}

void sherd_store_table_fetch_slot(const struct sherd_store_table *t, uint64_t hash)
{
    if (t->count > 0)
        sherd_prefetch(&t->slots[home_of(upper_half(hash), t->capacity)], PROBED_BYTES);
}

void sherd_store_table_fetch_cell(const struct sherd_store_table *t, uint64_t hash)
{
    uint32_t i = lower_bound_of(t, upper_half(hash));
    struct sherd_store_chain chain;
    const struct sherd_store_block *block;

    if (i == t->length || !is_used(&t->slots[i])) return;
    chain = sherd_store_slot_chain(&t->slots[i]);
    block = sherd_store_chain_block(chain);
    if (!block) sherd_prefetch(chain.at, FETCHED_BYTES);
    for (uint8_t cell = 0; block && cell < block->count; cell++)
        sherd_prefetch(block->cells[cell], HEAD_BYTES);
}

struct sherd_store_slot *sherd_store_table_walk(const struct sherd_store_table *t,
                                                struct sherd_store_slot *slot)
{
    for (; t->count > 0 && slot < t->slots + t->length; slot++)
        if (is_used(slot)) return slot;
    return NULL;
}

struct sherd_store_slot *sherd_store_table_after(const struct sherd_store_table *t, uint64_t hash,
                                                 struct sherd_bytes key)
{
    struct sherd_store_slot *slot = NULL;

    if (t->count == 0) return NULL;
    slot = sherd_store_table_walk(t, t->slots + lower_bound(t, hash, key));
    if (slot && compare(t, slot, hash, key) == 0) slot = sherd_store_table_walk(t, slot + 1);
    if (slot && t->slots + t->length - slot > WALK_AHEAD)
        sherd_prefetch(sherd_store_slot_chain(&slot[WALK_AHEAD]).at, FETCHED_BYTES);
    return slot;
}

/* Lays the slots out for another capacity, into `to` unless it is NULL. How many slots it takes. */
static uint32_t lay_out(const struct sherd_store_table *t, uint32_t capacity,
                        struct sherd_store_slot *to)
{
    uint32_t end = 0;

    for (uint32_t i = 0; i < t->length; i++) {
        if (!is_used(&t->slots[i])) continue;
        uint32_t home = home_of(t->slots[i].hash_upper, capacity);
        if (home > end) end = home;
        if (to) to[end] = t->slots[i];
        end++;
    }
    return end;
}

static int resize(struct sherd_store_table *t, uint32_t capacity)
{
    uint32_t end = lay_out(t, capacity, NULL);
    uint32_t beyond = end > capacity ? end - capacity : 0;
    uint32_t length = capacity + beyond + beyond / 4 + SLACK_MIN;
    struct sherd_store_slot *slots = calloc(length, sizeof(*slots));

    if (!slots) return -ENOMEM;
    lay_out(t, capacity, slots);
    free(t->slots);
    t->slots = slots;
    t->capacity = capacity;
    t->length = length;
    return 0;
}

int sherd_store_table_reserve(struct sherd_store_table *t, uint64_t seed)
{
    SHERD_ASSERT(t->count == 0 || t->seed == seed);
    t->seed = seed;
    if (t->capacity == 0) return resize(t, CAPACITY_MIN);
    if (((uint64_t)t->count + 1) * PARTS > (uint64_t)t->capacity * (PARTS - 1)) {
        uint32_t more = t->capacity / GROW_PART;
        if (t->capacity > CAPACITY_MAX) return -ENOMEM;
        return resize(t, t->capacity + (more < GROW_MIN ? GROW_MIN : more));
    }
    if (is_used(&t->slots[t->length - 1])) return resize(t, t->capacity); /* the slack is used up */
    return 0;
}

void sherd_store_table_insert(struct sherd_store_table *t, uint64_t hash,
                              struct sherd_store_chain chain)
{
    uint32_t at = lower_bound(t, hash, sherd_store_cell_key(sherd_store_chain_first(chain)));
    uint32_t end = at;

    while (end < t->length && is_used(&t->slots[end]))
        end++;
    SHERD_ASSERT(end < t->length);
    memmove(&t->slots[at + 1], &t->slots[at], (end - at) * sizeof(t->slots[0]));
    t->slots[at].hash_upper = upper_half(hash);
    sherd_store_slot_set_chain(&t->slots[at], chain);
    t->count++;
}

void sherd_store_table_remove(struct sherd_store_table *t, struct sherd_store_slot *slot)
{
    uint32_t at = (uint32_t)(slot - t->slots);
    uint32_t end = at + 1;

    while (end < t->length && is_used(&t->slots[end]) &&
           home_of(t->slots[end].hash_upper, t->capacity) < end)
        end++;
    memmove(&t->slots[at], &t->slots[at + 1], (end - at - 1) * sizeof(t->slots[0]));
    t->slots[end - 1] = (struct sherd_store_slot){0};
    t->count--;
    if (t->count == 0)
        sherd_store_table_fini(t);
    else if (t->capacity > CAPACITY_MIN && t->count < t->capacity / SPARSE)
        (void)resize(t, t->count + t->count / 2 + CAPACITY_MIN); /* no memory: stays sparse */
}

void sherd_store_table_fini(struct sherd_store_table *t)
{
    free(t->slots);
    *t = (struct sherd_store_table){0};
}

uint64_t sherd_store_table_bytes(const struct sherd_store_table *t)
{
    return t->slots ? malloc_usable_size(t->slots) + SHERD_CELL_MALLOC_BYTES : 0;
}
