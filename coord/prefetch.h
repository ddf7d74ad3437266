/* prefetch.h - has the processor fetch memory that will be needed in a moment. */
#ifndef SHERD_COORD_PREFETCH_H
#define SHERD_COORD_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

/* Only a hint: the bytes need not exist. Always inlined, or gcc drops calls as without effect. */
__attribute__((always_inline)) static inline void sherd_prefetch(const void *data, size_t size)
{
    enum { LINE_BYTES = 64 };

    for (uintptr_t at = 0; at < size; at += LINE_BYTES)
        __builtin_prefetch((const void *)((uintptr_t)data + at));
}

#endif
