#include "server/accounts/audit/sample.h"

#include <bsd/stdlib.h>
#include <string.h>

/* Counts more bytes, and returns the places of the sample that they take over, as bits. */
static unsigned draw(struct sherd_key_sample *s, double bytes)
{
    uint32_t random[SHERD_SAMPLE_KEYS];
    unsigned places = 0;

    s->bytes += bytes;
    arc4random_buf(random, sizeof(random));
    for (unsigned i = 0; i < SHERD_SAMPLE_KEYS; i++)
        if (random[i] * 0x1p-32 * s->bytes < bytes) places |= 1U << i;
    return places;
}

void sherd_key_sample_add(struct sherd_key_sample *s, struct sherd_bytes key, uint64_t bytes)
{
    unsigned places = draw(s, (double)bytes);

    for (unsigned i = 0; i < SHERD_SAMPLE_KEYS; i++) {
        if (!(places & 1U << i)) continue;
        s->keys[i].size = (uint16_t)key.size;
        memcpy(s->keys[i].data, key.data, key.size);
    }
}

void sherd_key_sample_merge(struct sherd_key_sample *s, const struct sherd_key_sample *other,
                            double scale)
{
    unsigned places = draw(s, other->bytes * scale);

    for (unsigned i = 0; i < SHERD_SAMPLE_KEYS; i++)
        if (places & 1U << i) s->keys[i] = other->keys[i];
}
