/* keys.h - where S3's records lie in the reserved key space (docs/formats.md).
 *
 *   B name                       a bucket; in the reserved space of `default`
 *   o bucket key                 the head of an object (head.h)
 *   d group blob index           a piece of a blob
 *   c group [blob]               a claim on a group, or on one blob of it (claim.h)
 *   u bucket key 0 group         a multipart upload
 *   p group number               a part of it
 *
 * Numbers are big-endian, so that keys sort by them. A blob is the body of one PutObject or
 * UploadPart. A group holds the blobs of one object or upload, and is never shared.
 *
 * A restore knows the letters c and u, and writes those records last (snapshot/loader.h). The
 * servers know c, for which they ask no credit (server/meter/usage.c). */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_KEYS_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_KEYS_H

#include <sherd/sherd.h>

enum s3_record_kind {
    S3_RECORD_BUCKET = 'B',
    S3_RECORD_CLAIM = 'c',
    S3_RECORD_PIECE = 'd',
    S3_RECORD_HEAD = 'o',
    S3_RECORD_PART = 'p',
    S3_RECORD_UPLOAD = 'u',
};

enum {
    S3_FORMAT = 1, /* the first byte of each record's value, except for pieces */
    S3_OBJECT_KEY_MAX = 1024,
    S3_KEY_BUCKET_BYTES = 9, /* before the object's key, in the key of a head or an upload */
    S3_GROUP_BYTES = 16,
    S3_PIECE_BYTES = 1 << 20,
};

#define S3_BLOB_ALL 0 /* in place of a blob's id: the whole group. No blob has this id */

struct s3_group {
    uint8_t bytes[S3_GROUP_BYTES];
};

/* An object's name, and the way to it. */
struct s3_place {
    struct sherd_client *client;
    uint32_t ns;            /* with SHERD_NS_RESERVED */
    uint64_t bucket;        /* its random id */
    struct sherd_bytes key; /* at most S3_OBJECT_KEY_MAX bytes */
};

struct s3_key {
    size_t size;
    uint8_t data[SHERD_RESERVED_KEY_MAX];
};

struct s3_group s3_group_random(void);
uint64_t s3_blob_random_id(void);

static inline struct sherd_bytes s3_key_view(const struct s3_key *key)
{
    return (struct sherd_bytes){key->data, key->size};
}

/* Each of these fills *out and returns a view of it. */
struct sherd_bytes s3_key_bucket(struct s3_key *out, const char *name);
/* With a prefix of object keys as `key`, it gives the prefix of their heads. */
struct sherd_bytes s3_key_head(struct s3_key *out, uint64_t bucket, struct sherd_bytes key);
struct sherd_bytes s3_key_claim(struct s3_key *out, struct s3_group group, uint64_t blob);
struct sherd_bytes s3_key_piece(struct s3_key *out, struct s3_group group, uint64_t blob,
                                uint32_t index);
/* The prefix of all pieces of a blob, or of S3_BLOB_ALL. */
struct sherd_bytes s3_key_pieces(struct s3_key *out, struct s3_group group, uint64_t blob);
struct sherd_bytes s3_key_upload(struct s3_key *out, uint64_t bucket, struct sherd_bytes key,
                                 struct s3_group group);
/* The prefix of the uploads whose object keys begin with `prefix`. */
struct sherd_bytes s3_key_uploads(struct s3_key *out, uint64_t bucket, struct sherd_bytes prefix);
struct sherd_bytes s3_key_part(struct s3_key *out, struct s3_group group, uint16_t number);
struct sherd_bytes s3_key_parts(struct s3_key *out, struct s3_group group);

/* Reads the group and the blob from the key of a claim or a piece. False: it is neither. */
bool s3_key_parse_blob(struct sherd_bytes key, struct s3_group *group, uint64_t *blob);

#endif
