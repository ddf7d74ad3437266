/* heap.h - the malloc settings of sherd's own programs. The library never changes them, because
 * they belong to the program that it is linked into. */
#ifndef SHERD_CLIENT_BASE_HEAP_H
#define SHERD_CLIENT_BASE_HEAP_H

#include <malloc.h>

/* For main(). By default glibc returns large freed blocks to the kernel, and the next value has to
 * fault its pages in again. That made gets of 64 KiB five times as slow. See mallopt(3). */
static inline void sherd_heap_keep_freed_memory(void)
{
    mallopt(M_MMAP_THRESHOLD, 32 << 20);
    mallopt(M_TRIM_THRESHOLD, 64 << 20);
}

#endif
