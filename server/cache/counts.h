/* counts.h - how often the values of the caches on disk were used lately.
 *
 * The counts are kept in memory, so a read costs no write to the disk. Each has two bits and is
 * found by the hash of its key alone. Keys that share one only make each other look warmer or
 * colder. After a restart all counts are zero, so the old values are the first to be evicted. */
#ifndef SHERD_SERVER_CACHE_COUNTS_H
#define SHERD_SERVER_CACHE_COUNTS_H

#include <stddef.h>
#include <stdint.h>

enum { SHERD_COUNT_MAX = 3 };

/* Zero it before first use. Until it has been fitted, every count is zero. */
struct sherd_counts {
    uint8_t *bytes;
    size_t size; /* a power of two */
};

void sherd_counts_fini(struct sherd_counts *counts);

/* Grows to one or two bytes for each of so many keys, and to 16 MiB at most. The counts are kept.
 * Without memory it stays as it is. */
void sherd_counts_fit(struct sherd_counts *counts, uint64_t keys);

unsigned sherd_counts_get(const struct sherd_counts *counts, uint64_t hash);

/* A count above SHERD_COUNT_MAX is stored as that. */
void sherd_counts_set(struct sherd_counts *counts, uint64_t hash, unsigned count);

#endif
