/* position.h - a place between two keys, in the order of their bytes. Keys are as nodes know them.
 */
#ifndef SHERD_CLIENT_API_LIST_POSITION_H
#define SHERD_CLIENT_API_LIST_POSITION_H

#include <string.h>

#include "coord/base/bytes.h"
#include "coord/wire/ordered.h"

struct sherd_position {
    enum sherd_ordered_start start; /* where it is, relative to the key */
    size_t size;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

static inline int sherd_position_compare_keys(struct sherd_bytes a, struct sherd_bytes b)
{
    size_t common = a.size < b.size ? a.size : b.size;
    int order = common == 0 ? 0 : memcmp(a.data, b.data, common);

    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

static inline struct sherd_bytes sherd_position_key(const struct sherd_position *p)
{
    return (struct sherd_bytes){p->key, p->size};
}

/* `key` may be a view of the position's own. */
static inline void sherd_position_set(struct sherd_position *p, enum sherd_ordered_start start,
                                      struct sherd_bytes key)
{
    p->start = start;
    p->size = key.size;
    if (key.size != 0) memmove(p->key, key.data, key.size);
}

static inline bool sherd_position_is_before(const struct sherd_position *p, struct sherd_bytes key)
{
    int order = sherd_position_compare_keys(sherd_position_key(p), key);

    if (p->start == SHERD_ORDERED_AT) return order <= 0;
    return order < 0 &&
           (p->start == SHERD_ORDERED_AFTER || !sherd_bytes_has_prefix(key, sherd_position_key(p)));
}

#endif
