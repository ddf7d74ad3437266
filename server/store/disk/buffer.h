/* buffer.h - bytes on the heap that grow at their end. */
#ifndef SHERD_SERVER_STORE_DISK_BUFFER_H
#define SHERD_SERVER_STORE_DISK_BUFFER_H

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "coord/base/bytes.h"

/* All zero is empty. */
struct sherd_disk_buffer {
    uint8_t *data;
    size_t size, capacity;
};

/* Makes space for so many bytes behind `size`. Returns 0 or -ENOMEM. */
[[nodiscard]] static inline int sherd_disk_buffer_reserve(struct sherd_disk_buffer *b, size_t more)
{
    if (b->data && b->capacity - b->size >= more) return 0;

    size_t capacity = MAX(MAX(b->size + more, b->capacity + b->capacity / 2), 1);
    uint8_t *data = realloc(b->data, capacity);

    if (!data) return -ENOMEM;
    b->data = data;
    b->capacity = capacity;
    return 0;
}

/* Replaces the content, unless that fails. */
[[nodiscard]] static inline int sherd_disk_buffer_set(struct sherd_disk_buffer *b,
                                                      struct sherd_bytes bytes)
{
    int rc = sherd_disk_buffer_reserve(b, bytes.size - MIN(b->size, bytes.size));

    if (rc == 0) b->size = (size_t)(sherd_bytes_put(b->data, bytes) - b->data);
    return rc;
}

static inline struct sherd_bytes sherd_disk_buffer_view(const struct sherd_disk_buffer *b)
{
    return (struct sherd_bytes){b->data ? b->data : (const uint8_t *)"", b->size};
}

static inline void sherd_disk_buffer_fini(struct sherd_disk_buffer *b)
{
    free(b->data);
    *b = (struct sherd_disk_buffer){};
}

#endif
