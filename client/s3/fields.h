/* fields.h - the fields that S3's records are made of: big-endian numbers, bytes, and texts that
 * end with a zero. Taking more than there is sets `has_failed`, and gives zeros or nothing. */
#ifndef SHERD_CLIENT_S3_FIELDS_H
#define SHERD_CLIENT_S3_FIELDS_H

#include <sherd/base.h>
#include <string.h>

struct s3_fields {
    struct sherd_bytes rest;
    bool has_failed;
};

/* Numbers have a `size` of up to 8 bytes. */
static inline void s3_field_store(uint8_t *out, uint64_t number, size_t size)
{
    for (size_t i = size; i > 0; i--, number >>= 8)
        out[i - 1] = (uint8_t)number;
}

static inline struct sherd_bytes s3_field_take_bytes(struct s3_fields *in, size_t size)
{
    struct sherd_bytes taken = {in->rest.data, size};

    if (size > in->rest.size) in->has_failed = true;
    if (in->has_failed || size == 0) return (struct sherd_bytes){0};
    in->rest = (struct sherd_bytes){(const char *)taken.data + size, in->rest.size - size};
    return taken;
}

static inline uint64_t s3_field_take_number(struct s3_fields *in, size_t size)
{
    struct sherd_bytes taken = s3_field_take_bytes(in, size);
    uint64_t number = 0;

    for (size_t i = 0; i < taken.size; i++)
        number = number << 8 | ((const uint8_t *)taken.data)[i];
    return number;
}

static inline void s3_field_take_copy(struct s3_fields *in, void *out, size_t size)
{
    struct sherd_bytes taken = s3_field_take_bytes(in, size);

    if (taken.size > 0)
        memcpy(out, taken.data, size);
    else
        memset(out, 0, size);
}

static inline const char *s3_field_take_text(struct s3_fields *in)
{
    size_t length = in->rest.size > 0 ? strnlen(in->rest.data, in->rest.size) : 0;
    struct sherd_bytes taken = s3_field_take_bytes(in, length + 1);

    return taken.size > 0 ? taken.data : "";
}

static inline bool s3_fields_are_done(const struct s3_fields *in)
{
    return !in->has_failed && in->rest.size == 0;
}

#endif
