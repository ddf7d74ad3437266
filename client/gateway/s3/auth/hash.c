/* OpenSSL's newer interface allocates for each hash and can fail. This one runs the same code. */
#define OPENSSL_SUPPRESS_DEPRECATED

#include "client/gateway/s3/auth/hash.h"

#include <isa-l/crc.h>
#include <sodium/utils.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "client/gateway/s3/auth/crc.h"

enum { ISAL_BYTES_MAX = 1 << 30 }; /* crc32_iscsi() takes an int */

static const struct {
    size_t size;
    const char *name, *header, *element;
    const struct s3_crc_model *crc;
} algorithms[] = {
    [S3_ALGORITHM_NONE] = {0,  "",          "",                         "",                  NULL            },
    [S3_CRC32] = {4,  "CRC32",     "x-amz-checksum-crc32",     "ChecksumCRC32",     &s3_crc32_model },
    [S3_CRC32C] = {4,  "CRC32C",    "x-amz-checksum-crc32c",    "ChecksumCRC32C",    &s3_crc32c_model},
    [S3_CRC64NVME] = {8,  "CRC64NVME", "x-amz-checksum-crc64nvme", "ChecksumCRC64NVME",
                           &s3_crc64nvme_model                                                               },
    [S3_SHA1] = {20, "SHA1",      "x-amz-checksum-sha1",      "ChecksumSHA1",      NULL            },
    [S3_SHA256] = {32, "SHA256",    "x-amz-checksum-sha256",    "ChecksumSHA256",    NULL            },
    [S3_MD5] = {16, "MD5",       "content-md5",              "",                  NULL            },
};

size_t s3_algorithm_size(enum s3_algorithm algorithm) { return algorithms[algorithm].size; }
const char *s3_algorithm_name(enum s3_algorithm algorithm) { return algorithms[algorithm].name; }
const char *s3_algorithm_header(enum s3_algorithm algorithm)
{
    return algorithms[algorithm].header;
}
const char *s3_algorithm_element(enum s3_algorithm algorithm)
{
    return algorithms[algorithm].element;
}
bool s3_algorithm_is_crc(enum s3_algorithm algorithm) { return algorithms[algorithm].crc != NULL; }

enum s3_algorithm s3_algorithm_parse(const char *name)
{
    for (enum s3_algorithm algorithm = S3_CRC32; algorithm < S3_MD5; algorithm++)
        if (strcasecmp(name, algorithms[algorithm].name) == 0) return algorithm;
    return S3_ALGORITHM_NONE;
}

static struct s3_checksum checksum_of_crc(enum s3_algorithm algorithm, uint64_t crc)
{
    struct s3_checksum out = {.algorithm = algorithm};

    for (size_t i = algorithms[algorithm].size; i > 0; i--, crc >>= 8)
        out.digest[i - 1] = (uint8_t)crc;
    return out;
}

static uint64_t crc_of(const struct s3_checksum *checksum)
{
    uint64_t crc = 0;

    for (size_t i = 0; i < algorithms[checksum->algorithm].size; i++)
        crc = crc << 8 | checksum->digest[i];
    return crc;
}

static uint32_t add_crc32c(uint32_t crc, const void *data, size_t size)
{
    union {
        const void *given;
        unsigned char *taken; /* ISA-L only reads it */
    } bytes = {data};

    for (size_t done = 0; done < size; done += ISAL_BYTES_MAX)
        crc = ~crc32_iscsi(bytes.taken + done, (int)MIN(size - done, ISAL_BYTES_MAX), ~crc);
    return crc;
}

void s3_hash_init(struct s3_hash *hash, enum s3_algorithm algorithm)
{
    hash->algorithm = algorithm;
    switch (algorithm) {
    case S3_SHA1: SHA1_Init(&hash->sha1); break;
    case S3_SHA256: SHA256_Init(&hash->sha256); break;
    case S3_MD5: MD5_Init(&hash->md5); break;
    default: hash->crc = 0;
    }
}

void s3_hash_add(struct s3_hash *hash, const void *data, size_t size)
{
    if (size == 0) return;
    switch (hash->algorithm) {
    case S3_ALGORITHM_NONE: break;
    case S3_CRC32: hash->crc = crc32_gzip_refl((uint32_t)hash->crc, data, size); break;
    case S3_CRC32C: hash->crc = add_crc32c((uint32_t)hash->crc, data, size); break;
    case S3_CRC64NVME: hash->crc = s3_crc64nvme(hash->crc, data, size); break;
    case S3_SHA1: SHA1_Update(&hash->sha1, data, size); break;
    case S3_SHA256: SHA256_Update(&hash->sha256, data, size); break;
    case S3_MD5: MD5_Update(&hash->md5, data, size); break;
    }
}

struct s3_checksum s3_hash_end(struct s3_hash *hash)
{
    struct s3_checksum out = {.algorithm = hash->algorithm};

    switch (hash->algorithm) {
    case S3_SHA1: SHA1_Final(out.digest, &hash->sha1); break;
    case S3_SHA256: SHA256_Final(out.digest, &hash->sha256); break;
    case S3_MD5: MD5_Final(out.digest, &hash->md5); break;
    default: out = checksum_of_crc(hash->algorithm, hash->crc);
    }
    return out;
}

struct s3_checksum s3_checksum_of(enum s3_algorithm algorithm, const void *data, size_t size)
{
    struct s3_hash hash;

    s3_hash_init(&hash, algorithm);
    s3_hash_add(&hash, data, size);
    return s3_hash_end(&hash);
}

bool s3_checksum_is_equal(const struct s3_checksum *a, const struct s3_checksum *b)
{
    return a->algorithm == b->algorithm &&
           memcmp(a->digest, b->digest, algorithms[a->algorithm].size) == 0;
}

void s3_checksum_format(const struct s3_checksum *checksum, char out[S3_CHECKSUM_TEXT_SIZE])
{
    sodium_bin2base64(out, S3_CHECKSUM_TEXT_SIZE, checksum->digest,
                      algorithms[checksum->algorithm].size, sodium_base64_VARIANT_ORIGINAL);
}

bool s3_checksum_parse(enum s3_algorithm algorithm, struct sherd_bytes text,
                       struct s3_checksum *out)
{
    size_t size = 0;

    *out = (struct s3_checksum){.algorithm = algorithm};
    return text.size != 0 &&
           sodium_base642bin(out->digest, sizeof(out->digest), text.data, text.size, NULL, &size,
                             NULL, sodium_base64_VARIANT_ORIGINAL) == 0 &&
           size == algorithms[algorithm].size;
}

void s3_checksum_append(struct s3_checksum *whole, const struct s3_checksum *part,
                        uint64_t part_size)
{
    const struct s3_crc_model *model = algorithms[part->algorithm].crc;

    *whole = checksum_of_crc(part->algorithm,
                             s3_crc_combine(model, crc_of(whole), crc_of(part), part_size));
}
