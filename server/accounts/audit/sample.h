/* sample.h - a few keys drawn at random from a stream, each with a chance in proportion to its
 * bytes. The share of the drawn keys that pass a check therefore estimates a share of the bytes.
 * The draws are independent, so one key may be drawn several times. */
#ifndef SHERD_SERVER_ACCOUNTS_AUDIT_SAMPLE_H
#define SHERD_SERVER_ACCOUNTS_AUDIT_SAMPLE_H

#include <sherd/base.h>

#include "coord/base/limits.h"

enum { SHERD_SAMPLE_KEYS = 8 };

/* All zero is empty. The keys are valid once `bytes` is above 0. */
struct sherd_key_sample {
    double bytes; /* of the whole stream */
    struct sherd_drawn_key {
        uint16_t size;
        uint8_t data[SHERD_KEY_BYTES_MAX];
    } keys[SHERD_SAMPLE_KEYS];
};

void sherd_key_sample_add(struct sherd_key_sample *s, struct sherd_bytes key, uint64_t bytes);

/* Adds another stream, each byte of which stands for `scale` bytes. */
void sherd_key_sample_merge(struct sherd_key_sample *s, const struct sherd_key_sample *other,
                            double scale);

#endif
