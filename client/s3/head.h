/* head.h - the record of an object. It holds the bytes of a small object, and names the blobs of
 * any other. An object exists exactly as long as its head does. */
#ifndef SHERD_CLIENT_S3_HEAD_H
#define SHERD_CLIENT_S3_HEAD_H

#include "client/s3/keys.h"

enum { S3_INLINE_MAX = 64 << 10, S3_BLOBS_MAX = 10000 };
enum { S3_MANIFEST_ENTRY_BYTES = 16 };
enum { S3_HEAD_MULTIPART = 1, S3_HEAD_COPY = 2 }; /* flags */

struct s3_blob {
    uint64_t id, size;
};

/* It borrows all that it points to. To encode, a text may be NULL for an empty one. */
struct s3_head {
    uint64_t size, modified_ms;
    bool is_multipart;          /* its blobs are its parts */
    const char *etag;           /* without quotes */
    const char *checksum_name;  /* of its header, as "x-amz-checksum-crc32"; empty if it has none */
    const char *checksum;       /* base64; a composite one ends in "-N" */
    struct sherd_bytes headers; /* a name and a value for each, as texts of fields.h */

    /* Of a copy that shares its group: the key of the head for which that was written. */
    struct sherd_bytes original;

    struct sherd_bytes manifest; /* its blobs; empty if the object is inline */
    struct s3_group group;       /* with a manifest */
    struct sherd_bytes bytes;    /* without one */
};

static inline size_t s3_head_blob_count(const struct s3_head *head)
{
    return head->manifest.size / S3_MANIFEST_ENTRY_BYTES;
}

static inline struct s3_blob s3_head_blob(const struct s3_head *head, size_t index)
{
    struct s3_fields in = {.rest = head->manifest};
    struct s3_blob blob;

    s3_field_take_bytes(&in, index * S3_MANIFEST_ENTRY_BYTES);
    blob.id = s3_field_take_number(&in, 8);
    blob.size = s3_field_take_number(&in, 8);
    return blob;
}

static inline bool s3_head_has_group(const struct s3_head *head, struct s3_group group)
{
    return head->manifest.size > 0 && memcmp(&head->group, &group, sizeof group) == 0;
}

static inline bool s3_head_names(const struct s3_head *head, struct s3_group group, uint64_t blob)
{
    if (!s3_head_has_group(head, group)) return false;
    for (size_t i = 0; i < s3_head_blob_count(head); i++)
        if (s3_head_blob(head, i).id == blob) return true;
    return false;
}

static inline bool s3_head_are_pairs(struct sherd_bytes headers)
{
    struct s3_fields in = {.rest = headers};

    while (in.rest.size > 0 && !in.has_failed) {
        s3_field_take_text(&in);
        s3_field_take_text(&in);
    }
    return !in.has_failed;
}

static inline bool s3_head_has_its_size(const struct s3_head *head)
{
    uint64_t sum = head->bytes.size;

    for (size_t i = 0; i < s3_head_blob_count(head); i++) {
        struct s3_blob blob = s3_head_blob(head, i);

        if (blob.id == S3_BLOB_ALL || blob.size > SHERD_LARGE_MAX) return false;
        sum += blob.size;
    }
    return sum == head->size;
}

/* Accepts any bytes. Returns false if they are no head of this format. */
static inline bool s3_head_decode(struct sherd_bytes value, struct s3_head *out)
{
    struct s3_fields in = {.rest = value};
    uint64_t format = s3_field_take_number(&in, 1);
    uint64_t flags = s3_field_take_number(&in, 1);

    *out = (struct s3_head){.is_multipart = (flags & S3_HEAD_MULTIPART) != 0};
    if (format != S3_FORMAT || flags > (S3_HEAD_MULTIPART | S3_HEAD_COPY)) return false;
    out->size = s3_field_take_number(&in, 8);
    out->modified_ms = s3_field_take_number(&in, 8);
    out->etag = s3_field_take_text(&in);
    out->checksum_name = s3_field_take_text(&in);
    out->checksum = s3_field_take_text(&in);
    out->headers = s3_field_take_bytes(&in, s3_field_take_number(&in, 4));
    if (flags & S3_HEAD_COPY) {
        struct sherd_bytes key;
        uint64_t bucket;

        out->original = s3_field_take_bytes(&in, s3_field_take_number(&in, 2));
        if (!s3_key_parse_head(out->original, &bucket, &key)) return false;
    }

    size_t count = s3_field_take_number(&in, 2);
    if (count > 0) {
        s3_field_take_copy(&in, out->group.bytes, sizeof out->group.bytes);
        out->manifest = s3_field_take_bytes(&in, count * S3_MANIFEST_ENTRY_BYTES);
    } else {
        out->bytes = s3_field_take_bytes(&in, in.rest.size);
    }
    return s3_fields_are_done(&in) && s3_head_are_pairs(out->headers) && s3_head_has_its_size(out);
}

/* Where the group is in a head that has a manifest, and was decoded from `value`. */
static inline size_t s3_head_group_offset(const struct s3_head *head, struct sherd_bytes value)
{
    return value.size - head->manifest.size - S3_GROUP_BYTES;
}

#endif
