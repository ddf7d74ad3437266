#include "server/store/frequency.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum {
    BYTES_MIN = 16 << 10,
    BYTES_MAX = 16 << 20,
    BYTES_A_KEY = 4,
    PROBES = 3,
    USES_A_HALVING = 4,
    WITHIN_SHIFT = 8, /* the bits below choose the partition */
    STEP_SHIFT = 36,
};

void sherd_frequency_fini(struct sherd_frequency *f)
{
    free(f->counters);
    *f = (struct sherd_frequency){0};
}

void sherd_frequency_fit(struct sherd_frequency *f, uint64_t keys)
{
    while (f->size < BYTES_MAX && (f->size == 0 || f->size / BYTES_A_KEY < keys)) {
        size_t size = f->size ? 2 * f->size : BYTES_MIN;
        uint8_t *counters = realloc(f->counters, size);

        if (!counters) return;
        /* One more bit of each hash is used now, so its counters may be in either half. */
        if (f->size == 0)
            memset(counters, 0, size);
        else
            memcpy(counters + f->size, counters, f->size);
        f->counters = counters;
        f->size = size;
    }
}

static uint8_t *counter_of(const struct sherd_frequency *f, uint64_t hash, unsigned probe)
{
    return &f->counters[((hash >> WITHIN_SHIFT) + probe * (hash >> STEP_SHIFT | 1)) &
                        (f->size - 1)];
}

unsigned sherd_frequency_of(const struct sherd_frequency *f, uint64_t hash)
{
    unsigned least = UINT8_MAX;

    if (f->size == 0) return 0;
    for (unsigned i = 0; i < PROBES; i++)
        least = MIN(least, *counter_of(f, hash, i));
    return least;
}

/* Only the lowest counters rise, since the others already count the uses of other keys. */
void sherd_frequency_note(struct sherd_frequency *f, uint64_t hash)
{
    unsigned least = sherd_frequency_of(f, hash);

    if (f->size == 0) return;
    for (unsigned i = 0; i < PROBES && least < UINT8_MAX; i++)
        if (*counter_of(f, hash, i) == least) ++*counter_of(f, hash, i);
    if (++f->uses % USES_A_HALVING == 0) f->counters[f->uses / USES_A_HALVING & (f->size - 1)] /= 2;
}
