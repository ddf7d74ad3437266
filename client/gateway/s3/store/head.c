#include "client/gateway/s3/store/head.h"

#include <string.h>

#include "client/gateway/s3/store/fields.h"

enum { ENTRY_BYTES = 16, FLAG_MULTIPART = 1 };

void s3_manifest_add(struct gateway_buffer *manifest, struct s3_blob blob)
{
    s3_field_add_number(manifest, blob.id, 8);
    s3_field_add_number(manifest, blob.size, 8);
}

size_t s3_head_blob_count(const struct s3_head *head) { return head->manifest.size / ENTRY_BYTES; }

struct s3_blob s3_head_blob(const struct s3_head *head, size_t index)
{
    struct s3_fields in = {.rest = head->manifest};
    struct s3_blob blob;

    s3_field_take_bytes(&in, index * ENTRY_BYTES);
    blob.id = s3_field_take_number(&in, 8);
    blob.size = s3_field_take_number(&in, 8);
    return blob;
}

bool s3_head_has_group(const struct s3_head *head, struct s3_group group)
{
    return head->manifest.size > 0 && memcmp(&head->group, &group, sizeof group) == 0;
}

bool s3_head_names(const struct s3_head *head, struct s3_group group, uint64_t blob)
{
    if (!s3_head_has_group(head, group)) return false;
    for (size_t i = 0; i < s3_head_blob_count(head); i++)
        if (s3_head_blob(head, i).id == blob) return true;
    return false;
}

void s3_head_encode(const struct s3_head *head, struct gateway_buffer *out)
{
    s3_field_add_number(out, S3_FORMAT, 1);
    s3_field_add_number(out, head->is_multipart ? FLAG_MULTIPART : 0, 1);
    s3_field_add_number(out, head->size, 8);
    s3_field_add_number(out, head->modified_ms, 8);
    s3_field_add_text(out, head->etag);
    s3_field_add_text(out, head->checksum_name);
    s3_field_add_text(out, head->checksum);
    s3_field_add_number(out, head->headers.size, 4);
    gateway_buffer_add(out, head->headers.data, head->headers.size);
    s3_field_add_number(out, s3_head_blob_count(head), 2);
    if (head->manifest.size > 0) {
        gateway_buffer_add(out, head->group.bytes, sizeof head->group.bytes);
        gateway_buffer_add(out, head->manifest.data, head->manifest.size);
    } else {
        gateway_buffer_add(out, head->bytes.data, head->bytes.size);
    }
}

static bool are_pairs(struct sherd_bytes headers)
{
    struct s3_fields in = {.rest = headers};

    while (in.rest.size > 0 && !in.has_failed) {
        s3_field_take_text(&in);
        s3_field_take_text(&in);
    }
    return !in.has_failed;
}

static bool has_its_size(const struct s3_head *head)
{
    uint64_t sum = head->bytes.size;

    for (size_t i = 0; i < s3_head_blob_count(head); i++) {
        struct s3_blob blob = s3_head_blob(head, i);

        if (blob.id == S3_BLOB_ALL || blob.size > S3_OBJECT_MAX) return false;
        sum += blob.size;
    }
    return sum == head->size;
}

bool s3_head_decode(struct sherd_bytes value, struct s3_head *out)
{
    struct s3_fields in = {.rest = value};
    uint64_t format = s3_field_take_number(&in, 1);
    uint64_t flags = s3_field_take_number(&in, 1);

    *out = (struct s3_head){.is_multipart = flags == FLAG_MULTIPART};
    if (format != S3_FORMAT || flags > FLAG_MULTIPART) return false;
    out->size = s3_field_take_number(&in, 8);
    out->modified_ms = s3_field_take_number(&in, 8);
    out->etag = s3_field_take_text(&in);
    out->checksum_name = s3_field_take_text(&in);
    out->checksum = s3_field_take_text(&in);
    out->headers = s3_field_take_bytes(&in, s3_field_take_number(&in, 4));

    size_t count = s3_field_take_number(&in, 2);
    if (count > 0) {
        s3_field_take_copy(&in, out->group.bytes, sizeof out->group.bytes);
        out->manifest = s3_field_take_bytes(&in, count * ENTRY_BYTES);
    } else {
        out->bytes = s3_field_take_bytes(&in, in.rest.size);
    }
    return s3_fields_are_done(&in) && are_pairs(out->headers) && has_its_size(out);
}
