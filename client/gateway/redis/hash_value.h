/* hash_value.h - a Redis hash in memory, and its stored form.
 *
 * A hash is stored as one value: the byte 1, which is the format, and then each field in the order
 * of its creation. A field is its name and its value, each behind its size in 4 bytes, the lowest
 * first. There is at least one field, and no name occurs twice. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_HASH_VALUE_H
#define SHERD_CLIENT_GATEWAY_REDIS_HASH_VALUE_H

#include "client/gateway/core/buffer.h"

/* It borrows its bytes. */
struct redis_field {
    struct sherd_bytes name, value;
    bool is_deleted;
};

struct redis_hash {
    struct redis_field *fields; /* with the deleted ones */
    size_t field_count;
    size_t length; /* without them */

    /* For hash_value.c: open addressing; a slot has 1 + the index of a field, or 0. */
    uint32_t *slots;
    size_t slot_count;
};

/* Reads a stored hash, or makes an empty one if `stored` is NULL, with room to add `more` fields.
 * Returns 0, -EBADMSG or -ENOMEM; only after 0 is there anything to free. */
int redis_hash_init(struct redis_hash *hash, const struct sherd_bytes *stored, size_t more);
void redis_hash_fini(struct redis_hash *hash);

/* Returns NULL if there is no such field. */
const struct redis_field *redis_hash_find(const struct redis_hash *hash, struct sherd_bytes name);

/* Returns whether the field is new. */
bool redis_hash_set(struct redis_hash *hash, struct sherd_bytes name, struct sherd_bytes value);

/* Returns whether there was such a field. */
bool redis_hash_delete(struct redis_hash *hash, struct sherd_bytes name);

/* Appends the stored form of a hash that is not empty. */
void redis_hash_encode(const struct redis_hash *hash, struct gateway_buffer *out);

#endif
