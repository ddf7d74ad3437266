#include "client/gateway/s3/store/fields.h"

#include <string.h>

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
