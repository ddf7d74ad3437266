#include "server/store/memory/chain.h"

#include <errno.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "coord/base/assert.h"
#include "server/store/memory/poison.h"

enum { SPARE_CELLS = 2 };

static size_t block_size(uint8_t room)
{
    return sizeof(struct sherd_store_block) + room * sizeof(struct sherd_store_cell *);
}

/* NULL: no memory. */
static struct sherd_store_block *take_block(struct sherd_store_spares *spares, uint8_t room)
{
    struct sherd_store_block *block;

    if (room == SPARE_CELLS && spares->count > 0) {
        block = spares->at[--spares->count];
        ASAN_UNPOISON_MEMORY_REGION(block, block_size(room));
        return block;
    }
    block = malloc(block_size(room));
    if (!block) return NULL;
    block->room = room;
    block->bytes = (uint16_t)(malloc_usable_size(block) + SHERD_CELL_MALLOC_BYTES);
    return block;
}

int sherd_store_chain_reserve(struct sherd_store_spares *spares, struct sherd_store_chain c,
                              uint8_t count, struct sherd_store_block **out)
{
    const struct sherd_store_block *block = sherd_store_chain_block(c);

    SHERD_ASSERT(count <= SHERD_CHAIN_CELLS_MAX);
    *out = NULL;
    if (count <= (block ? block->room : 1)) return 0;
    *out = take_block(spares, count);
    return *out ? 0 : -ENOMEM;
}

struct sherd_store_chain sherd_store_chain_replace(struct sherd_store_spares *spares,
                                                   struct sherd_store_chain old,
                                                   const struct sherd_store_cells *cells,
                                                   struct sherd_store_block *block)
{
    SHERD_ASSERT(cells->count > 0);
    if (block || cells->count == 1) sherd_store_chain_fini(spares, old);
    if (cells->count == 1) return (struct sherd_store_chain){cells->at[0]};
    if (!block) block = sherd_store_chain_block(old);
    SHERD_ASSERT(block && cells->count <= block->room);
    block->count = cells->count;
    memcpy(block->cells, cells->at, cells->count * sizeof(cells->at[0]));
    return (struct sherd_store_chain){(char *)block + 1};
}

struct sherd_store_chain sherd_store_chain_exchange(struct sherd_store_chain c,
                                                    const struct sherd_store_cell *cell,
                                                    struct sherd_store_cell *by)
{
    struct sherd_store_block *block = sherd_store_chain_block(c);
    uint8_t i = 0;

    if (!block) return (struct sherd_store_chain){by};
    while (i < block->count && block->cells[i] != cell)
        i++;
    SHERD_ASSERT(i < block->count);
    block->cells[i] = by;
    return c;
}

void sherd_store_chain_fini(struct sherd_store_spares *spares, struct sherd_store_chain c)
{
    struct sherd_store_block *block = sherd_store_chain_block(c);

    if (!block) return;
    if (block->room == SPARE_CELLS && spares->count < SHERD_SPARES_MAX) {
        spares->at[spares->count++] = block;
        ASAN_POISON_MEMORY_REGION(block, block_size(SPARE_CELLS));
    } else {
        free(block);
    }
}

void sherd_store_spares_fini(struct sherd_store_spares *spares)
{
    while (spares->count > 0)
        free(spares->at[--spares->count]);
}

uint64_t sherd_store_chain_bytes(struct sherd_store_chain c)
{
    struct sherd_store_block *block = sherd_store_chain_block(c);

    return block ? block->bytes : 0;
}
