#include "server/store/disk/upgrade/index.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "coord/base/assert.h"

enum { FIRST_ITEMS = 16 };

uint32_t sherd_lmdb_index_seek(const struct sherd_lmdb_index *index, uint64_t hash)
{
    uint32_t low = 0, high = index->count;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (index->items[middle].hash < hash)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

uint64_t sherd_lmdb_index_find(const struct sherd_lmdb_index *index, uint64_t hash)
{
    uint32_t at = sherd_lmdb_index_seek(index, hash);

    return at < index->count && index->items[at].hash == hash ? index->items[at].number : 0;
}

int sherd_lmdb_index_reserve(struct sherd_lmdb_index *index)
{
    uint32_t capacity = index->capacity ? index->capacity * 2 : FIRST_ITEMS;
    struct sherd_lmdb_index_item *items = NULL;

    if (index->count < index->capacity) return 0;
    items = reallocarray(index->items, capacity, sizeof(*items));
    if (!items) return -ENOMEM;
    index->items = items;
    index->capacity = capacity;
    return 0;
}

void sherd_lmdb_index_set(struct sherd_lmdb_index *index, uint64_t hash, uint64_t number)
{
    uint32_t at = sherd_lmdb_index_seek(index, hash);
    struct sherd_lmdb_index_item *item = &index->items[at];

    SHERD_ASSERT(index->count < index->capacity);
    if (at == index->count || item->hash != hash) {
        memmove(item + 1, item, (index->count - at) * sizeof(*item));
        index->count++;
    }
    *item = (struct sherd_lmdb_index_item){hash, number};
}

void sherd_lmdb_index_fini(struct sherd_lmdb_index *index)
{
    if (!index->items) return; /* the pages of unused partitions stay unwritten */
    free(index->items);
    *index = (struct sherd_lmdb_index){0};
}
