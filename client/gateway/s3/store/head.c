#include "client/gateway/s3/store/head.h"

#include "client/gateway/s3/store/fields.h"

void s3_manifest_add(struct gateway_buffer *manifest, struct s3_blob blob)
{
    s3_field_add_number(manifest, blob.id, 8);
    s3_field_add_number(manifest, blob.size, 8);
}

void s3_head_encode(const struct s3_head *head, struct gateway_buffer *out)
{
    s3_field_add_number(out, S3_FORMAT, 1);
    s3_field_add_number(out,
                        (head->is_multipart ? S3_HEAD_MULTIPART : 0U) |
                            (head->original.size > 0 ? S3_HEAD_COPY : 0U),
                        1);
    s3_field_add_number(out, head->size, 8);
    s3_field_add_number(out, head->modified_ms, 8);
    s3_field_add_text(out, head->etag);
    s3_field_add_text(out, head->checksum_name);
    s3_field_add_text(out, head->checksum);
    s3_field_add_number(out, head->headers.size, 4);
    gateway_buffer_add(out, head->headers.data, head->headers.size);
    if (head->original.size > 0) {
        s3_field_add_number(out, head->original.size, 2);
        gateway_buffer_add(out, head->original.data, head->original.size);
    }
    s3_field_add_number(out, s3_head_blob_count(head), 2);
    if (head->manifest.size > 0) {
        gateway_buffer_add(out, head->group.bytes, sizeof head->group.bytes);
        gateway_buffer_add(out, head->manifest.data, head->manifest.size);
    } else {
        gateway_buffer_add(out, head->bytes.data, head->bytes.size);
    }
}
