/* prefetch.h - has the processor fetch memory that will be needed in a moment, also in a copy. */
#ifndef SHERD_COORD_BASE_PREFETCH_H
#define SHERD_COORD_BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

enum {
    SHERD_LINE_BYTES = 64,
    SHERD_AHEAD_BYTES = 2048,
    SHERD_COPY_AHEAD_MIN = 2 * SHERD_AHEAD_BYTES, /* less is left to memcpy */
};

/* Only a hint: the bytes need not exist. Always inlined, or gcc drops calls as without effect. */
__attribute__((always_inline)) static inline void sherd_prefetch(const void *data, size_t size)
{
    for (uintptr_t at = 0; at < size; at += SHERD_LINE_BYTES)
        __builtin_prefetch((const void *)((uintptr_t)data + at));
}

/* memcpy for shards, of which one side is seldom in the cache; slower where both are. A processor's
 * own prefetching stops at each page (Drepper, "What Every Programmer Should Know About Memory",
 * 6.3.1). With a size of 0 either may be NULL. */
static inline void sherd_copy_uncached(uint8_t *to, const uint8_t *from, size_t size)
{
    size_t at = 0;

    if (size >= SHERD_COPY_AHEAD_MIN) {
        sherd_prefetch(to, SHERD_AHEAD_BYTES);
        sherd_prefetch(from, SHERD_AHEAD_BYTES);
        for (; size - at > SHERD_AHEAD_BYTES; at += SHERD_LINE_BYTES) {
            __builtin_prefetch(to + at + SHERD_AHEAD_BYTES);
            __builtin_prefetch(from + at + SHERD_AHEAD_BYTES);
            memcpy(to + at, from + at, SHERD_LINE_BYTES);
        }
    }
    if (at < size) memcpy(to + at, from + at, size - at);
}

#endif
