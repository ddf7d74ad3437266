/* fields.h - the fields that S3's records are made of: big-endian numbers, bytes, and texts that
 * end with a zero. Taking more than there is sets `has_failed`, and gives zeros or nothing. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_FIELDS_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_FIELDS_H

#include "client/gateway/core/buffer.h"

struct s3_fields {
    struct sherd_bytes rest;
    bool has_failed;
};

/* Numbers have a `size` of up to 8 bytes. */
void s3_field_store(uint8_t *out, uint64_t number, size_t size);
void s3_field_add_number(struct gateway_buffer *out, uint64_t number, size_t size);
void s3_field_add_text(struct gateway_buffer *out, const char *text); /* NULL: an empty one */

uint64_t s3_field_take_number(struct s3_fields *in, size_t size);
struct sherd_bytes s3_field_take_bytes(struct s3_fields *in, size_t size);
void s3_field_take_copy(struct s3_fields *in, void *out, size_t size);
const char *s3_field_take_text(struct s3_fields *in);

static inline bool s3_fields_are_done(const struct s3_fields *in)
{
    return !in->has_failed && in->rest.size == 0;
}

#endif
