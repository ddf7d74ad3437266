/* key_set.h - the keys that a backup has to copy again, each once. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_KEY_SET_H
#define SHERD_CLIENT_API_SNAPSHOT_KEY_SET_H

#include "coord/wire/pause.h"

/* Zero it before first use. */
struct sherd_key_set {
    size_t count;
    uint8_t *bytes; /* the keys in a row, for sherd_written_take() */
    size_t size, capacity;
    size_t *table; /* by hash: one more than a place in `bytes`, or 0 */
    size_t table_size;
    uint64_t seed;
};

/* Of a key that is there, the larger size is kept. 0, or -ENOMEM. */
int sherd_key_set_add(struct sherd_key_set *s, struct sherd_written written);

/* Leaves an empty set. */
void sherd_key_set_clear(struct sherd_key_set *s);

#endif
