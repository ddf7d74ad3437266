/* upload_record.h - the ids of multipart uploads, and the records of uploads and of their parts.
 *
 * An upload's record never changes. It exists until a transaction completes or aborts the upload,
 * and claims its group. The servers then delete the records of the parts. */
#ifndef SHERD_CLIENT_GATEWAY_S3_API_UPLOAD_RECORD_H
#define SHERD_CLIENT_GATEWAY_S3_API_UPLOAD_RECORD_H

#include "client/gateway/s3/auth/hash.h"
#include "client/gateway/s3/store/head.h"

enum {
    S3_UPLOAD_ID_SIZE = 2 * S3_GROUP_BYTES + 1,
    S3_PART_MIN = 5 << 20,
};

#define S3_PART_MAX (UINT64_C(5) << 30)

struct s3_upload {
    uint64_t created_ms;
    enum s3_algorithm algorithm;
    bool is_full_object;        /* the type of its checksum; otherwise it is composite */
    struct sherd_bytes headers; /* borrowed; as in struct s3_head */
};

struct s3_part {
    uint16_t number;
    struct s3_blob blob;
    uint64_t modified_ms;
    uint8_t md5[S3_MD5_SIZE];
    struct s3_checksum checksum;
};

/* Groups of uploads sort by their time, and no delimiter that is UTF-8 can match within them. */
struct s3_group s3_upload_new_group(uint64_t now_ms);

void s3_upload_id_format(struct s3_group group, char out[S3_UPLOAD_ID_SIZE]);
bool s3_upload_id_parse(struct sherd_bytes text, struct s3_group *out);

/* Parsing and decoding accept any bytes, and return false if they are not of this format. */

void s3_upload_encode(const struct s3_upload *upload, struct gateway_buffer *out);
bool s3_upload_decode(struct sherd_bytes value, struct s3_upload *out);

void s3_part_encode(const struct s3_part *part, struct gateway_buffer *out);
bool s3_part_decode(struct sherd_bytes value, struct s3_part *out);

#endif
