/* sparse.h - allocates the large tables of coord/base/sparse.h. */
#ifndef SHERD_CLIENT_BASE_SPARSE_H
#define SHERD_CLIENT_BASE_SPARSE_H

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* Returns zeroed memory for free(), or NULL. calloc() would write every page of a block that the
 * heap has used before, and so make all of it resident. */
static inline void *sherd_sparse_alloc(size_t size)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    uint8_t *block = malloc(size);

    if (!block) return NULL;

    size_t head = (page - (uintptr_t)block % page) % page;
    size_t whole = size > head ? (size - head) / page * page : 0;

    if (whole == 0 || madvise(block + head, whole, MADV_DONTNEED) < 0)
        return memset(block, 0, size);
    memset(block, 0, head);
    memset(block + head + whole, 0, size - head - whole);
    return block;
}

#endif
