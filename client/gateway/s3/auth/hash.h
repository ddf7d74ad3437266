/* hash.h - the hashes and checksums of S3. A state is plain memory: it may be copied or dropped,
 * and no function here allocates or fails. Digests are big-endian, as S3 sends them. */
#ifndef SHERD_CLIENT_GATEWAY_S3_AUTH_HASH_H
#define SHERD_CLIENT_GATEWAY_S3_AUTH_HASH_H

#include <openssl/md5.h>
#include <openssl/sha.h>
#include <sherd/base.h>

enum {
    S3_MD5_SIZE = 16,
    S3_SHA256_SIZE = 32,
    S3_DIGEST_MAX = 32,
    S3_CHECKSUM_TEXT_SIZE = 45, /* base64, with the closing zero */
};

/* The numbers are stored. */
enum s3_algorithm {
    S3_ALGORITHM_NONE,
    S3_CRC32,
    S3_CRC32C,
    S3_CRC64NVME,
    S3_SHA1,
    S3_SHA256,
    S3_MD5, /* for ETags; those before it are the ones that a client can choose */
};

struct s3_checksum {
    enum s3_algorithm algorithm;
    uint8_t digest[S3_DIGEST_MAX]; /* zero beyond the algorithm's size */
};

struct s3_hash {
    enum s3_algorithm algorithm;
    union {
        uint64_t crc;
        MD5_CTX md5;
        SHA_CTX sha1;
        SHA256_CTX sha256;
    };
};

/* All that a body is hashed with. Those of S3_ALGORITHM_NONE are not wanted. */
enum { S3_HASH_ETAG, S3_HASH_CHECKSUM, S3_HASH_PAYLOAD, S3_HASHES };
struct s3_hashes {
    struct s3_hash of[S3_HASHES];
};

size_t s3_algorithm_size(enum s3_algorithm algorithm);
const char *s3_algorithm_name(enum s3_algorithm algorithm);    /* "CRC32" */
const char *s3_algorithm_header(enum s3_algorithm algorithm);  /* "x-amz-checksum-crc32" */
const char *s3_algorithm_element(enum s3_algorithm algorithm); /* "ChecksumCRC32" */
bool s3_algorithm_is_crc(enum s3_algorithm algorithm);

/* By name, in any letter case. S3_ALGORITHM_NONE if a client cannot choose it. */
enum s3_algorithm s3_algorithm_parse(const char *name);

/* S3_ALGORITHM_NONE is allowed, and costs nothing. */
void s3_hash_init(struct s3_hash *hash, enum s3_algorithm algorithm);
void s3_hash_add(struct s3_hash *hash, const void *data, size_t size);
struct s3_checksum s3_hash_end(struct s3_hash *hash);

/* The three steps in one. */
struct s3_checksum s3_checksum_of(enum s3_algorithm algorithm, const void *data, size_t size);

bool s3_checksum_is_equal(const struct s3_checksum *a, const struct s3_checksum *b);

/* To and from base64. Parsing returns false unless the text is a digest of that algorithm. */
void s3_checksum_format(const struct s3_checksum *checksum, char out[S3_CHECKSUM_TEXT_SIZE]);
bool s3_checksum_parse(enum s3_algorithm algorithm, struct sherd_bytes text,
                       struct s3_checksum *out);

/* Makes *whole the CRC of its bytes followed by the `part_size` bytes whose CRC is *part. Both have
 * the same CRC algorithm. The CRC of no bytes is zero. This gives S3's FULL_OBJECT checksum; the
 * COMPOSITE one is the hash of the parts' digests. */
void s3_checksum_append(struct s3_checksum *whole, const struct s3_checksum *part,
                        uint64_t part_size);

#endif
