/* scan_page.h - the memory of one page of a scan. A zeroed struct is an empty page. */
#ifndef SHERD_CLIENT_API_SCAN_PAGE_H
#define SHERD_CLIENT_API_SCAN_PAGE_H

#include <sherd/sherd.h>

struct sherd_page_buffer {
    size_t count, capacity;
    struct sherd_scanned *keys;     /* they point to their bytes only after it is sealed */
    struct sherd_version *versions; /* one for each key */
    uint8_t *bytes;                 /* of all keys, one behind the other */
    size_t size, bytes_capacity;
};

void sherd_page_buffer_fini(struct sherd_page_buffer *b);

static inline void sherd_page_buffer_clear(struct sherd_page_buffer *b) { b->count = b->size = 0; }

/* Copies the key. 0 or -ENOMEM. */
int sherd_page_buffer_add(struct sherd_page_buffer *b, const struct sherd_scanned *key,
                          struct sherd_version version);

/* Call it after the last key was added. */
void sherd_page_buffer_seal(struct sherd_page_buffer *b);

#endif
