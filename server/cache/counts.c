#include "server/cache/counts.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum {
    BYTES_MIN = 16 << 10,
    BYTES_MAX = 16 << 20,
    COUNT_BITS = 2,
    COUNTS_A_BYTE = 4,
    WITHIN_SHIFT = 8, /* the bits below choose the partition */
    BYTE_SHIFT = 10,
};

void sherd_counts_fini(struct sherd_counts *counts)
{
    free(counts->bytes);
    *counts = (struct sherd_counts){0};
}

void sherd_counts_fit(struct sherd_counts *counts, uint64_t keys)
{
    while (counts->size < BYTES_MAX && (counts->size == 0 || counts->size < keys)) {
        size_t size = counts->size ? 2 * counts->size : BYTES_MIN;
        uint8_t *bytes = realloc(counts->bytes, size);

        if (!bytes) return;
        /* One more bit of each hash is used now, so its count may be in either half. */
        if (counts->size == 0)
            memset(bytes, 0, size);
        else
            memcpy(bytes + counts->size, bytes, counts->size);
        *counts = (struct sherd_counts){bytes, size};
    }
}

static uint8_t *byte_of(const struct sherd_counts *counts, uint64_t hash)
{
    return &counts->bytes[(hash >> BYTE_SHIFT) & (counts->size - 1)];
}

static unsigned shift_of(uint64_t hash)
{
    return (unsigned)((hash >> WITHIN_SHIFT) % COUNTS_A_BYTE) * COUNT_BITS;
}

unsigned sherd_counts_get(const struct sherd_counts *counts, uint64_t hash)
{
    return counts->size ? ((unsigned)*byte_of(counts, hash) >> shift_of(hash)) & SHERD_COUNT_MAX
                        : 0;
}

void sherd_counts_set(struct sherd_counts *counts, uint64_t hash, unsigned count)
{
    if (counts->size == 0) return;

    uint8_t *byte = byte_of(counts, hash);
    unsigned others = *byte & ~((unsigned)SHERD_COUNT_MAX << shift_of(hash));

    *byte = (uint8_t)(others | MIN(count, SHERD_COUNT_MAX) << shift_of(hash));
}
