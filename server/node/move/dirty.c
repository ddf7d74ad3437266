#include "server/node/move/dirty.h"

#include <stdlib.h>

enum { FIRST_CAPACITY = 64 };

void sherd_dirty_fini(struct sherd_dirty *dirty)
{
    free(dirty->hashes);
    *dirty = (struct sherd_dirty){0};
}

static int compare_hashes(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

void sherd_dirty_compact(struct sherd_dirty *dirty)
{
    uint32_t kept = 1;

    if (dirty->count < 2) return;
    qsort(dirty->hashes, dirty->count, sizeof(*dirty->hashes), compare_hashes);
    for (uint32_t i = 1; i < dirty->count; i++)
        if (dirty->hashes[i] != dirty->hashes[kept - 1]) dirty->hashes[kept++] = dirty->hashes[i];
    dirty->count = kept;
}

/* Frees half of the log at least, so that it is seldom sorted. */
static bool make_space(struct sherd_dirty *dirty)
{
    uint32_t capacity = dirty->capacity ? 2 * dirty->capacity : FIRST_CAPACITY;
    uint64_t *hashes;

    sherd_dirty_compact(dirty);
    if (dirty->count < dirty->capacity / 2) return true;
    if (capacity > SHERD_DIRTY_MAX) return false;
    hashes = realloc(dirty->hashes, capacity * sizeof(*hashes));
    if (!hashes) return false;
    dirty->hashes = hashes;
    dirty->capacity = capacity;
    return true;
}

void sherd_dirty_add(struct sherd_dirty *dirty, uint64_t hash)
{
    if (dirty->run == 0 || hash > dirty->reached) return;
    if (dirty->count < dirty->capacity || make_space(dirty))
        dirty->hashes[dirty->count++] = hash;
    else
        sherd_dirty_fini(dirty);
}

bool sherd_dirty_pop(struct sherd_dirty *dirty, uint64_t *hash)
{
    if (dirty->count == 0) return false;
    *hash = dirty->hashes[--dirty->count];
    return true;
}
