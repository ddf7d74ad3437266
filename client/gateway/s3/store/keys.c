#include "client/gateway/s3/store/keys.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "client/gateway/s3/store/fields.h"

struct s3_group s3_group_random(void)
{
    struct s3_group group;

    randombytes_buf(group.bytes, sizeof group.bytes);
    return group;
}

uint64_t s3_blob_random_id(void)
{
    uint64_t id;

    randombytes_buf(&id, sizeof id);
    return id | 1;
}

static struct sherd_bytes add(struct s3_key *key, const void *data, size_t size)
{
    assert(size <= sizeof key->data - key->size);
    if (size > 0) memcpy(key->data + key->size, data, size);
    key->size += size;
    return s3_key_view(key);
}

static struct sherd_bytes add_number(struct s3_key *key, uint64_t number, size_t size)
{
    uint8_t bytes[sizeof number];

    s3_field_store(bytes, number, size);
    return add(key, bytes, size);
}

static void begin(struct s3_key *key, enum s3_record_kind kind)
{
    key->data[0] = (uint8_t)kind;
    key->size = 1;
}

static struct sherd_bytes in_bucket(struct s3_key *out, enum s3_record_kind kind, uint64_t bucket,
                                    struct sherd_bytes key)
{
    begin(out, kind);
    add_number(out, bucket, 8);
    return add(out, key.data, key.size);
}

static struct sherd_bytes in_group(struct s3_key *out, enum s3_record_kind kind,
                                   struct s3_group group, uint64_t blob)
{
    begin(out, kind);
    add(out, group.bytes, sizeof group.bytes);
    return add_number(out, blob, blob == S3_BLOB_ALL ? 0 : 8);
}

struct sherd_bytes s3_key_bucket(struct s3_key *out, const char *name)
{
    begin(out, S3_RECORD_BUCKET);
    return add(out, name, strlen(name));
}

struct sherd_bytes s3_key_head(struct s3_key *out, uint64_t bucket, struct sherd_bytes key)
{
    return in_bucket(out, S3_RECORD_HEAD, bucket, key);
}

struct sherd_bytes s3_key_claim(struct s3_key *out, struct s3_group group, uint64_t blob)
{
    return in_group(out, S3_RECORD_CLAIM, group, blob);
}

struct sherd_bytes s3_key_piece(struct s3_key *out, struct s3_group group, uint64_t blob,
                                uint32_t index)
{
    s3_key_pieces(out, group, blob);
    return add_number(out, index, 4);
}

struct sherd_bytes s3_key_pieces(struct s3_key *out, struct s3_group group, uint64_t blob)
{
    return in_group(out, S3_RECORD_PIECE, group, blob);
}

struct sherd_bytes s3_key_upload(struct s3_key *out, uint64_t bucket, struct sherd_bytes key,
                                 struct s3_group group)
{
    s3_key_uploads(out, bucket, key);
    add_number(out, 0, 1);
    return add(out, group.bytes, sizeof group.bytes);
}

struct sherd_bytes s3_key_uploads(struct s3_key *out, uint64_t bucket, struct sherd_bytes prefix)
{
    return in_bucket(out, S3_RECORD_UPLOAD, bucket, prefix);
}

struct sherd_bytes s3_key_part(struct s3_key *out, struct s3_group group, uint16_t number)
{
    s3_key_parts(out, group);
    return add_number(out, number, 2);
}

struct sherd_bytes s3_key_parts(struct s3_key *out, struct s3_group group)
{
    return in_group(out, S3_RECORD_PART, group, S3_BLOB_ALL);
}

bool s3_key_parse_blob(struct sherd_bytes key, struct s3_group *group, uint64_t *blob)
{
    struct s3_fields in = {.rest = key};
    uint64_t kind = s3_field_take_number(&in, 1);

    s3_field_take_copy(&in, group->bytes, sizeof group->bytes);
    *blob =
        kind == S3_RECORD_CLAIM && in.rest.size == 0 ? S3_BLOB_ALL : s3_field_take_number(&in, 8);
    if (kind == S3_RECORD_PIECE) s3_field_take_number(&in, 4);
    return (kind == S3_RECORD_CLAIM || kind == S3_RECORD_PIECE) && s3_fields_are_done(&in);
}
