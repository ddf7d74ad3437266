#include "client/gateway/redis/hash_value.h"

#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

enum { FORMAT = 1 };

/* The seed is secret, so that a client cannot choose names that collide. */
static uint64_t hash_of(struct sherd_bytes name)
{
    static thread_local uint64_t seed;

    if (seed == 0) arc4random_buf(&seed, sizeof(seed));
    return XXH3_64bits_withSeed(name.data, name.size, seed);
}

/* The slot of the field with this name, or the free one where it belongs. */
static uint32_t *slot_of(const struct redis_hash *hash, struct sherd_bytes name)
{
    for (uint64_t at = hash_of(name);; at++) {
        uint32_t *slot = &hash->slots[at & (hash->slot_count - 1)];

        if (*slot == 0) return slot;

        const struct redis_field *field = &hash->fields[*slot - 1];
        if (!field->is_deleted && field->name.size == name.size &&
            (name.size == 0 || memcmp(field->name.data, name.data, name.size) == 0))
            return slot;
    }
}

const struct redis_field *redis_hash_find(const struct redis_hash *hash, struct sherd_bytes name)
{
    uint32_t slot = *slot_of(hash, name);

    return slot != 0 ? &hash->fields[slot - 1] : NULL;
}

bool redis_hash_set(struct redis_hash *hash, struct sherd_bytes name, struct sherd_bytes value)
{
    uint32_t *slot = slot_of(hash, name);
    bool is_new = *slot == 0;

    if (is_new) *slot = (uint32_t)++hash->field_count;
    hash->length += is_new;
    hash->fields[*slot - 1] = (struct redis_field){.name = name, .value = value};
    return is_new;
}

bool redis_hash_delete(struct redis_hash *hash, struct sherd_bytes name)
{
    uint32_t slot = *slot_of(hash, name);

    if (slot == 0) return false;
    hash->fields[slot - 1].is_deleted = true;
    hash->length--;
    return true;
}

static bool take_string(struct sherd_bytes *rest, struct sherd_bytes *out)
{
    uint32_t size;

    if (rest->size < sizeof(size)) return false;
    memcpy(&size, rest->data, sizeof(size));
    *out = (struct sherd_bytes){(const char *)rest->data + sizeof(size), le32toh(size)};
    if (out->size > rest->size - sizeof(size)) return false;
    rest->data = (const char *)out->data + out->size;
    rest->size -= sizeof(size) + out->size;
    return true;
}

static bool take_field(struct sherd_bytes *rest, struct redis_field *out)
{
    return take_string(rest, &out->name) && take_string(rest, &out->value);
}

int redis_hash_init(struct redis_hash *hash, const struct sherd_bytes *stored, size_t more)
{
    struct sherd_bytes fields = {0};
    struct redis_field field;
    size_t capacity = more;

    if (stored) {
        const char *bytes = stored->data;

        if (stored->size < 2 || bytes[0] != FORMAT) return -EBADMSG;
        fields = (struct sherd_bytes){bytes + 1, stored->size - 1};
    }
    for (struct sherd_bytes rest = fields; rest.size != 0; capacity++)
        if (!take_field(&rest, &field)) return -EBADMSG;

    *hash = (struct redis_hash){.slot_count = 1};
    while (hash->slot_count < 2 * capacity)
        hash->slot_count *= 2;
    hash->slots = calloc(hash->slot_count, sizeof(hash->slots[0]));
    hash->fields = calloc(capacity + 1, sizeof(field));

    int rc = hash->slots && hash->fields ? 0 : -ENOMEM;
    while (rc == 0 && take_field(&fields, &field))
        if (!redis_hash_set(hash, field.name, field.value)) rc = -EBADMSG;
    if (rc < 0) redis_hash_fini(hash);
    return rc;
}

void redis_hash_fini(struct redis_hash *hash)
{
    free(hash->slots);
    free(hash->fields);
}

static void add_string(struct gateway_buffer *out, struct sherd_bytes string)
{
    uint32_t size = htole32((uint32_t)string.size);

    gateway_buffer_add(out, &size, sizeof(size));
    gateway_buffer_add(out, string.data, string.size);
}

void redis_hash_encode(const struct redis_hash *hash, struct gateway_buffer *out)
{
    gateway_buffer_add(out, &(char){FORMAT}, 1);
    for (size_t i = 0; i < hash->field_count; i++) {
        if (hash->fields[i].is_deleted) continue;
        add_string(out, hash->fields[i].name);
        add_string(out, hash->fields[i].value);
    }
}
