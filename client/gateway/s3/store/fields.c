#include "client/gateway/s3/store/fields.h"

#include <string.h>

void s3_field_store(uint8_t *out, uint64_t number, size_t size)
{
    for (size_t i = size; i > 0; i--, number >>= 8)
        out[i - 1] = (uint8_t)number;
}

void s3_field_add_number(struct gateway_buffer *out, uint64_t number, size_t size)
{
    uint8_t bytes[sizeof number];

    s3_field_store(bytes, number, size);
    gateway_buffer_add(out, bytes, size);
}

void s3_field_add_text(struct gateway_buffer *out, const char *text)
{
    gateway_buffer_add(out, text ? text : "", text ? strlen(text) + 1 : 1);
}

struct sherd_bytes s3_field_take_bytes(struct s3_fields *in, size_t size)
{
    struct sherd_bytes taken = {in->rest.data, size};

    if (size > in->rest.size) in->has_failed = true;
    if (in->has_failed || size == 0) return (struct sherd_bytes){0};
    in->rest = (struct sherd_bytes){(const char *)taken.data + size, in->rest.size - size};
    return taken;
}

uint64_t s3_field_take_number(struct s3_fields *in, size_t size)
{
    struct sherd_bytes taken = s3_field_take_bytes(in, size);
    uint64_t number = 0;

    for (size_t i = 0; i < taken.size; i++)
        number = number << 8 | ((const uint8_t *)taken.data)[i];
    return number;
}

void s3_field_take_copy(struct s3_fields *in, void *out, size_t size)
{
    struct sherd_bytes taken = s3_field_take_bytes(in, size);

    if (taken.size > 0)
        memcpy(out, taken.data, size);
    else
        memset(out, 0, size);
}

const char *s3_field_take_text(struct s3_fields *in)
{
    size_t length = in->rest.size > 0 ? strnlen(in->rest.data, in->rest.size) : 0;
    struct sherd_bytes taken = s3_field_take_bytes(in, length + 1);

    return taken.size > 0 ? taken.data : "";
}
