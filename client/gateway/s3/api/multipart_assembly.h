/* multipart_assembly.h - checks the parts that CompleteMultipartUpload names against those that are
 * stored, and works out the object's manifest, ETag and checksum. It does no I/O. */
#ifndef SHERD_CLIENT_GATEWAY_S3_API_MULTIPART_ASSEMBLY_H
#define SHERD_CLIENT_GATEWAY_S3_API_MULTIPART_ASSEMBLY_H

#include "client/gateway/s3/api/object.h"
#include "client/gateway/s3/api/upload_record.h"
#include "client/gateway/s3/xml.h"

enum { S3_COUNT_SUFFIX_MAX = sizeof "-10000" - 1 };

struct s3_assembly {
    /* After parsing. */
    size_t count;
    char etag[S3_ETAG_SIZE + S3_COUNT_SUFFIX_MAX];

    /* After the end. */
    uint64_t size;
    struct gateway_buffer manifest;
    char checksum[S3_CHECKSUM_TEXT_SIZE + S3_COUNT_SUFFIX_MAX]; /* empty without an algorithm */

    /* The rest is private. */
    struct s3_part *named; /* with only a number, an MD5 and perhaps a checksum */
    size_t matched;
    bool is_full_object, has_small_part;
    struct s3_checksum whole;
    struct s3_hash composite;
};

/* `root` may be NULL. The assembly needs s3_assembly_fini() after a failure too. */
enum s3_error s3_assembly_parse(struct s3_assembly *a, const struct s3_xml *root);
void s3_assembly_fini(struct s3_assembly *a);

/* Chooses the object's checksum. A full-object one must be a CRC. */
void s3_assembly_begin(struct s3_assembly *a, enum s3_algorithm algorithm, bool is_full_object);

/* Takes the stored parts in ascending order, and ignores those that are not named. */
void s3_assembly_offer(struct s3_assembly *a, const struct s3_part *stored);

enum s3_error s3_assembly_end(struct s3_assembly *a);

#endif
