/* fields.h - appends the fields of client/s3/fields.h to a buffer. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_FIELDS_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_FIELDS_H

#include "client/gateway/core/buffer.h"
#include "client/s3/fields.h"

void s3_field_add_number(struct gateway_buffer *out, uint64_t number, size_t size);
void s3_field_add_text(struct gateway_buffer *out, const char *text); /* NULL: an empty one */

#endif
