/* frequency.h - estimates how often each key was used lately, from its hash alone.
 *
 * It is a count-min sketch with counters of one byte, so it also remembers keys that are not held.
 * Keys that share all their counters only make each other look more popular. The counters are
 * halved one after the other, each once in about 16 uses a key, so old popularity fades and no call
 * takes long. */
#ifndef SHERD_SERVER_STORE_FREQUENCY_H
#define SHERD_SERVER_STORE_FREQUENCY_H

#include <stddef.h>
#include <stdint.h>

/* Zero it before first use. Until it has been fitted, every estimate is zero. */
struct sherd_frequency {
    uint8_t *counters;
    size_t size; /* a power of two */
    uint64_t uses;
};

void sherd_frequency_fini(struct sherd_frequency *f);

/* Grows to between four and eight bytes for each of so many keys, and to 16 MiB at most. The
 * estimates are kept. Without memory it stays as it is. */
void sherd_frequency_fit(struct sherd_frequency *f, uint64_t keys);

void sherd_frequency_note(struct sherd_frequency *f, uint64_t hash);
unsigned sherd_frequency_of(const struct sherd_frequency *f, uint64_t hash);

#endif
