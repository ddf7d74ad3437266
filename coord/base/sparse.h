/* sparse.h - tables that have space for every partition there can be, and mostly hold few.
 *
 * A page that is never written takes no memory. So such a table is not filled or copied as a whole,
 * and its loops end at the number of partitions in use. */
#ifndef SHERD_COORD_BASE_SPARSE_H
#define SHERD_COORD_BASE_SPARSE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Like memset() with 0, but it does not write where all is zero already. */
static inline void sherd_sparse_zero(void *table, size_t size)
{
    enum { STEP_BYTES = 1024 };

    for (size_t done = 0; done < size; done += STEP_BYTES) {
        uint8_t *at = (uint8_t *)table + done;
        size_t step = size - done < STEP_BYTES ? size - done : STEP_BYTES;

        if (at[0] != 0 || memcmp(at, at + 1, step - 1) != 0) memset(at, 0, step);
    }
}

#endif
