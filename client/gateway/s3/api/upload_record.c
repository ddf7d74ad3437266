#include "client/gateway/s3/api/upload_record.h"

#include <sodium.h>

#include "client/gateway/s3/store/fields.h"

enum { TIME_BYTES = 7 };

/* 42 bits of time come first, then 54 random bits. */
struct s3_group s3_upload_new_group(uint64_t now_ms)
{
    struct s3_group group = s3_group_random();

    for (size_t i = 0; i < TIME_BYTES; i++)
        group.bytes[i] = (uint8_t)(now_ms >> (S3_UPLOAD_GROUP_BITS * (TIME_BYTES - 1 - i)));
    for (size_t i = 0; i < S3_GROUP_BYTES; i++)
        group.bytes[i] = s3_upload_group_byte(group.bytes[i]);
    return group;
}

void s3_upload_id_format(struct s3_group group, char out[S3_UPLOAD_ID_SIZE])
{
    sodium_bin2hex(out, S3_UPLOAD_ID_SIZE, group.bytes, sizeof group.bytes);
}

bool s3_upload_id_parse(struct sherd_bytes text, struct s3_group *out)
{
    return text.size == S3_UPLOAD_ID_SIZE - 1 &&
           sodium_hex2bin(out->bytes, S3_GROUP_BYTES, text.data, text.size, NULL, NULL, NULL) == 0;
}

static enum s3_algorithm take_algorithm(struct s3_fields *in)
{
    uint64_t number = s3_field_take_number(in, 1);

    if (number < S3_MD5) return (enum s3_algorithm)number;
    in->has_failed = true;
    return S3_ALGORITHM_NONE;
}

void s3_upload_encode(const struct s3_upload *upload, struct gateway_buffer *out)
{
    s3_field_add_number(out, S3_FORMAT, 1);
    s3_field_add_number(out, upload->created_ms, 8);
    s3_field_add_number(out, upload->algorithm, 1);
    s3_field_add_number(out, upload->is_full_object, 1);
    gateway_buffer_add(out, upload->headers.data, upload->headers.size);
}

bool s3_upload_decode(struct sherd_bytes value, struct s3_upload *out)
{
    struct s3_fields in = {.rest = value};
    uint64_t type;

    if (s3_field_take_number(&in, 1) != S3_FORMAT) return false;
    out->created_ms = s3_field_take_number(&in, 8);
    out->algorithm = take_algorithm(&in);
    type = s3_field_take_number(&in, 1);
    out->is_full_object = type == 1;
    out->headers = in.rest;
    return !in.has_failed && (type == 0 || (type == 1 && s3_algorithm_is_crc(out->algorithm)));
}

void s3_part_encode(const struct s3_part *part, struct gateway_buffer *out)
{
    s3_field_add_number(out, S3_FORMAT, 1);
    s3_field_add_number(out, part->number, 2);
    s3_field_add_number(out, part->blob.id, 8);
    s3_field_add_number(out, part->blob.size, 8);
    s3_field_add_number(out, part->modified_ms, 8);
    gateway_buffer_add(out, part->md5, sizeof part->md5);
    s3_field_add_number(out, part->checksum.algorithm, 1);
    gateway_buffer_add(out, part->checksum.digest, s3_algorithm_size(part->checksum.algorithm));
}

bool s3_part_decode(struct sherd_bytes value, struct s3_part *out)
{
    struct s3_fields in = {.rest = value};

    *out = (struct s3_part){0};
    if (s3_field_take_number(&in, 1) != S3_FORMAT) return false;
    out->number = (uint16_t)s3_field_take_number(&in, 2);
    out->blob.id = s3_field_take_number(&in, 8);
    out->blob.size = s3_field_take_number(&in, 8);
    out->modified_ms = s3_field_take_number(&in, 8);
    s3_field_take_copy(&in, out->md5, sizeof out->md5);
    out->checksum.algorithm = take_algorithm(&in);
    s3_field_take_copy(&in, out->checksum.digest, s3_algorithm_size(out->checksum.algorithm));
    return s3_fields_are_done(&in) && out->blob.id != S3_BLOB_ALL && out->blob.size <= S3_PART_MAX;
}
