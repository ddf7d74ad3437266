/* keys.h - where S3's records lie in the reserved key space (docs/formats.md).
 *
 *   B name                       a bucket; in the reserved space of `default`
 *   o bucket key                 the head of an object (head.h)
 *   d group blob index           a piece of a blob
 *   c group [blob]               a claim on a group, or on one blob of it (claim.h)
 *   r group bucket key           a reference: this object is a copy that shares the group
 *   u bucket key 0 group         a multipart upload
 *   p group number               a part of it
 *   R [name]                     a restore of the namespace, or of this bucket, has not ended
 *
 * Numbers are big-endian, so that keys sort by them. A blob is the body of one PutObject or
 * UploadPart. A group holds the blobs of one object or upload.
 *
 * The gateway, the library and the servers' collector share this folder, which has only headers so
 * that the library gets no symbols without its prefix. coord/map/claim.h knows B, R and c too. */
#ifndef SHERD_CLIENT_S3_KEYS_H
#define SHERD_CLIENT_S3_KEYS_H

#include <assert.h>
#include <sherd/blob.h>

#include "client/s3/fields.h"

enum s3_record_kind {
    S3_RECORD_BUCKET = 'B',
    S3_RECORD_RESTORE = 'R',
    S3_RECORD_CLAIM = 'c',
    S3_RECORD_PIECE = 'd',
    S3_RECORD_HEAD = 'o',
    S3_RECORD_PART = 'p',
    S3_RECORD_REFERENCE = 'r',
    S3_RECORD_UPLOAD = 'u',
};

enum {
    S3_FORMAT = 1, /* the first byte of each record's value, except for pieces */
    S3_OBJECT_KEY_MAX = 1024,
    S3_KEY_BUCKET_BYTES = 9, /* before the object's key, in the key of a head or an upload */
    S3_GROUP_BYTES = 16,
    S3_PLAIN_PIECE_BYTES = 1 << 20, /* of a plain blob */
};

#define S3_BLOB_ALL 0 /* in place of a blob's id: the whole group. No blob has this id */

/* A blob with an odd id is plain: its pieces have no checks. Only earlier releases wrote those. */
static inline bool s3_blob_is_plain(uint64_t id) { return id % 2 != 0; }

static inline size_t s3_blob_piece_bytes(uint64_t id)
{
    return s3_blob_is_plain(id) ? S3_PLAIN_PIECE_BYTES : (size_t)SHERD_PIECE_BYTES;
}

struct s3_group {
    uint8_t bytes[S3_GROUP_BYTES];
};

struct s3_key {
    size_t size;
    uint8_t data[SHERD_RESERVED_KEY_MAX];
};

static inline struct sherd_bytes s3_key_view(const struct s3_key *key)
{
    return (struct sherd_bytes){key->data, key->size};
}

static inline struct sherd_bytes s3_key_add(struct s3_key *key, const void *data, size_t size)
{
    assert(size <= sizeof key->data - key->size);
    if (size > 0) memcpy(key->data + key->size, data, size);
    key->size += size;
    return s3_key_view(key);
}

static inline struct sherd_bytes s3_key_add_number(struct s3_key *key, uint64_t number, size_t size)
{
    uint8_t bytes[sizeof number];

    s3_field_store(bytes, number, size);
    return s3_key_add(key, bytes, size);
}

static inline void s3_key_begin(struct s3_key *key, enum s3_record_kind kind)
{
    key->data[0] = (uint8_t)kind;
    key->size = 1;
}

static inline struct sherd_bytes s3_key_in_bucket(struct s3_key *out, enum s3_record_kind kind,
                                                  uint64_t bucket, struct sherd_bytes key)
{
    s3_key_begin(out, kind);
    s3_key_add_number(out, bucket, 8);
    return s3_key_add(out, key.data, key.size);
}

static inline struct sherd_bytes s3_key_in_group(struct s3_key *out, enum s3_record_kind kind,
                                                 struct s3_group group, uint64_t blob)
{
    s3_key_begin(out, kind);
    s3_key_add(out, group.bytes, sizeof group.bytes);
    return s3_key_add_number(out, blob, blob == S3_BLOB_ALL ? 0 : 8);
}

/* Each of the following fills *out and returns a view of it. */

static inline struct sherd_bytes s3_key_bucket(struct s3_key *out, const char *name)
{
    s3_key_begin(out, S3_RECORD_BUCKET);
    return s3_key_add(out, name, strlen(name));
}

static inline struct sherd_bytes s3_key_restore(struct s3_key *out, const char *name)
{
    s3_key_begin(out, S3_RECORD_RESTORE);
    return s3_key_add(out, name, strlen(name));
}

/* With a prefix of object keys as `key`, it gives the prefix of their heads. */
static inline struct sherd_bytes s3_key_head(struct s3_key *out, uint64_t bucket,
                                             struct sherd_bytes key)
{
    return s3_key_in_bucket(out, S3_RECORD_HEAD, bucket, key);
}

static inline struct sherd_bytes s3_key_claim(struct s3_key *out, struct s3_group group,
                                              uint64_t blob)
{
    return s3_key_in_group(out, S3_RECORD_CLAIM, group, blob);
}

/* The prefix of all pieces of a blob, or of S3_BLOB_ALL. */
static inline struct sherd_bytes s3_key_pieces(struct s3_key *out, struct s3_group group,
                                               uint64_t blob)
{
    return s3_key_in_group(out, S3_RECORD_PIECE, group, blob);
}

static inline struct sherd_bytes s3_key_piece(struct s3_key *out, struct s3_group group,
                                              uint64_t blob, uint32_t index)
{
    s3_key_pieces(out, group, blob);
    return s3_key_add_number(out, index, 4);
}

/* It is followed by the key of the head, and is the prefix of all references without that. */
static inline struct sherd_bytes s3_key_references(struct s3_key *out, struct s3_group group)
{
    return s3_key_in_group(out, S3_RECORD_REFERENCE, group, S3_BLOB_ALL);
}

static inline struct sherd_bytes s3_key_reference(struct s3_key *out, struct s3_group group,
                                                  struct sherd_bytes head_key)
{
    s3_key_references(out, group);
    return s3_key_add(out, head_key.data, head_key.size);
}

/* The key of the head that a reference names, or nothing. */
static inline struct sherd_bytes s3_key_referrer(struct sherd_bytes reference)
{
    struct s3_fields in = {.rest = reference};

    s3_field_take_bytes(&in, 1 + S3_GROUP_BYTES);
    return in.has_failed ? (struct sherd_bytes){0} : in.rest;
}

/* The prefix of the uploads whose object keys begin with `prefix`. */
static inline struct sherd_bytes s3_key_uploads(struct s3_key *out, uint64_t bucket,
                                                struct sherd_bytes prefix)
{
    return s3_key_in_bucket(out, S3_RECORD_UPLOAD, bucket, prefix);
}

static inline struct sherd_bytes s3_key_upload(struct s3_key *out, uint64_t bucket,
                                               struct sherd_bytes key, struct s3_group group)
{
    s3_key_uploads(out, bucket, key);
    s3_key_add_number(out, 0, 1);
    return s3_key_add(out, group.bytes, sizeof group.bytes);
}

static inline struct sherd_bytes s3_key_parts(struct s3_key *out, struct s3_group group)
{
    return s3_key_in_group(out, S3_RECORD_PART, group, S3_BLOB_ALL);
}

static inline struct sherd_bytes s3_key_part(struct s3_key *out, struct s3_group group,
                                             uint16_t number)
{
    s3_key_parts(out, group);
    return s3_key_add_number(out, number, 2);
}

/* Reads the group and the blob from the key of a claim or a piece. False: it is neither. */
static inline bool s3_key_parse_blob(struct sherd_bytes key, struct s3_group *group, uint64_t *blob)
{
    struct s3_fields in = {.rest = key};
    uint64_t kind = s3_field_take_number(&in, 1);

    s3_field_take_copy(&in, group->bytes, sizeof group->bytes);
    *blob =
        kind == S3_RECORD_CLAIM && in.rest.size == 0 ? S3_BLOB_ALL : s3_field_take_number(&in, 8);
    if (kind == S3_RECORD_PIECE) s3_field_take_number(&in, 4);
    return (kind == S3_RECORD_CLAIM || kind == S3_RECORD_PIECE) && s3_fields_are_done(&in);
}

/* Each byte of an upload's group is a continuation byte of UTF-8, so that no delimiter matches in
 * it. This makes one of the lowest bits. */
enum { S3_UPLOAD_GROUP_BITS = 6 };

static inline uint8_t s3_upload_group_byte(uint64_t bits)
{
    return (uint8_t)(0x80 | (bits & ((1U << S3_UPLOAD_GROUP_BITS) - 1)));
}

/* If not, the group has no parts. */
static inline bool s3_group_may_be_of_upload(struct s3_group group)
{
    for (size_t i = 0; i < S3_GROUP_BYTES; i++)
        if (group.bytes[i] != s3_upload_group_byte(group.bytes[i])) return false;
    return true;
}

/* *object_key points into `key`. False: it is not the key of an upload. */
static inline bool s3_upload_parse_key(struct sherd_bytes key, uint64_t *bucket,
                                       struct sherd_bytes *object_key, struct s3_group *group)
{
    const size_t frame = S3_KEY_BUCKET_BYTES + 1 + S3_GROUP_BYTES;
    struct s3_fields in = {.rest = key};

    if (key.size <= frame || key.size - frame > S3_OBJECT_KEY_MAX) return false;
    if (s3_field_take_number(&in, 1) != S3_RECORD_UPLOAD) return false;
    *bucket = s3_field_take_number(&in, 8);
    *object_key = s3_field_take_bytes(&in, key.size - frame);
    if (s3_field_take_number(&in, 1) != 0) return false;
    s3_field_take_copy(&in, group->bytes, sizeof group->bytes);
    return true;
}

/* The same for the key of a head. */
static inline bool s3_key_parse_head(struct sherd_bytes key, uint64_t *bucket,
                                     struct sherd_bytes *object_key)
{
    struct s3_fields in = {.rest = key};
    uint64_t kind = s3_field_take_number(&in, 1);

    *bucket = s3_field_take_number(&in, 8);
    *object_key = in.rest;
    return kind == S3_RECORD_HEAD && !in.has_failed && in.rest.size > 0 &&
           in.rest.size <= S3_OBJECT_KEY_MAX;
}

static inline bool s3_key_is(struct sherd_bytes key, enum s3_record_kind kind)
{
    return key.size > 0 && *(const uint8_t *)key.data == kind;
}

#endif
