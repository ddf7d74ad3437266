/* The encoding of attributes: for each, the size of its name (1 byte), the size of its value (2
 * bytes, little-endian), the name, and the value. */
#include <errno.h>
#include <sherd/attributes.h>
#include <string.h>
#include <sys/param.h>

enum { HEADER_SIZE = 3 };

bool sherd_attributes_next(struct sherd_bytes *rest, struct sherd_bytes *name,
                           struct sherd_bytes *value)
{
    const uint8_t *at = rest->data;

    if (rest->size < HEADER_SIZE) return false;

    size_t name_size = at[0], value_size = at[1] | (size_t)at[2] << 8;
    size_t size = HEADER_SIZE + name_size + value_size;
    if (size > rest->size) return false;
    *name = (struct sherd_bytes){at + HEADER_SIZE, name_size};
    *value = (struct sherd_bytes){at + HEADER_SIZE + name_size, value_size};
    *rest = (struct sherd_bytes){at + size, rest->size - size};
    return true;
}

bool sherd_attributes_find(struct sherd_bytes attributes, const char *name,
                           struct sherd_bytes *value)
{
    struct sherd_bytes found_name, found_value;

    while (sherd_attributes_next(&attributes, &found_name, &found_value)) {
        if (found_name.size != strlen(name) || memcmp(found_name.data, name, found_name.size) != 0)
            continue;
        *value = found_value;
        return true;
    }
    return false;
}

int sherd_attributes_add(void *buffer, size_t capacity, size_t *size, const char *name,
                         struct sherd_bytes value)
{
    size_t name_size = strnlen(name, UINT8_MAX + 1);
    uint8_t *at = (uint8_t *)buffer + *size;
    struct sherd_bytes other;

    if (name_size == 0 || name_size > UINT8_MAX) return -EINVAL;
    if (sherd_attributes_find((struct sherd_bytes){buffer, *size}, name, &other)) return -EEXIST;
    if (value.size > SHERD_ATTRIBUTES_MAX ||
        *size + HEADER_SIZE + name_size + value.size > MIN(capacity, SHERD_ATTRIBUTES_MAX))
        return -EMSGSIZE;
    at[0] = (uint8_t)name_size;
    at[1] = (uint8_t)value.size;
    at[2] = (uint8_t)(value.size >> 8);
    memcpy(at + HEADER_SIZE, name, name_size);
    if (value.size != 0) memcpy(at + HEADER_SIZE + name_size, value.data, value.size);
    *size += HEADER_SIZE + name_size + value.size;
    return 0;
}
