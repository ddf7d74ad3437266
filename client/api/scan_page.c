#include "client/api/scan_page.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { FIRST_KEYS = 64 };

void sherd_page_buffer_fini(struct sherd_page_buffer *b)
{
    free(b->keys);
    free(b->versions);
    free(b->bytes);
}

static bool reserve_key(struct sherd_page_buffer *b)
{
    size_t capacity = b->capacity != 0 ? b->capacity * 2 : FIRST_KEYS;

    if (b->count < b->capacity) return true;

    struct sherd_scanned *keys = reallocarray(b->keys, capacity, sizeof(*keys));

    if (!keys) return false;
    b->keys = keys;

    struct sherd_version *versions = reallocarray(b->versions, capacity, sizeof(*versions));

    if (!versions) return false;
    b->versions = versions;
    b->capacity = capacity;
    return true;
}

static bool reserve_bytes(struct sherd_page_buffer *b, size_t more)
{
    size_t capacity = b->size * 2 + SHERD_KEY_MAX + more;

    if (b->size + more <= b->bytes_capacity) return true;

    uint8_t *bytes = realloc(b->bytes, capacity);

    if (!bytes) return false;
    b->bytes = bytes;
    b->bytes_capacity = capacity;
    return true;
}

int sherd_page_buffer_add(struct sherd_page_buffer *b, const struct sherd_scanned *key,
                          struct sherd_version version)
{
    if (!reserve_key(b) || !reserve_bytes(b, key->key.size)) return -ENOMEM;
    memcpy(b->bytes + b->size, key->key.data, key->key.size);
    b->size += key->key.size;
    b->versions[b->count] = version;
    b->keys[b->count++] = *key;
    return 0;
}

void sherd_page_buffer_seal(struct sherd_page_buffer *b)
{
    size_t at = 0;

    for (size_t i = 0; i < b->count; i++) {
        b->keys[i].key.data = b->bytes + at;
        at += b->keys[i].key.size;
    }
}
