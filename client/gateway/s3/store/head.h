/* head.h - the record of an object. It holds the bytes of a small object, and names the blobs of
 * any other. An object exists exactly as long as its head does. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_HEAD_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_HEAD_H

#include "client/gateway/core/buffer.h"
#include "client/gateway/s3/store/keys.h"

enum { S3_INLINE_MAX = 64 << 10, S3_BLOBS_MAX = 10000 };

#define S3_OBJECT_MAX (UINT64_C(1) << 40)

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

    struct sherd_bytes manifest; /* by s3_manifest_add(); empty if the object is inline */
    struct s3_group group;       /* with a manifest */
    struct sherd_bytes bytes;    /* without one */
};

void s3_manifest_add(struct gateway_buffer *manifest, struct s3_blob blob);

void s3_head_encode(const struct s3_head *head, struct gateway_buffer *out);
/* Accepts any bytes. Returns false if they are no head of this format. */
bool s3_head_decode(struct sherd_bytes value, struct s3_head *out);

size_t s3_head_blob_count(const struct s3_head *head);
struct s3_blob s3_head_blob(const struct s3_head *head, size_t index);
bool s3_head_has_group(const struct s3_head *head, struct s3_group group);
bool s3_head_names(const struct s3_head *head, struct s3_group group, uint64_t blob);

#endif
