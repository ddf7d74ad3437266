/* body.h - decodes and verifies the body of an S3 request as it streams by, without copying it.
 *
 * The header x-amz-content-sha256 tells the framing: plain, signed chunks, or aws-chunked with a
 * trailer. The bytes that s3_body_read() yields are not verified yet. A caller may store them, but
 * must not let them take effect unless s3_body_end() succeeds. After a refusal, drop the body.
 *
 *     while (input.size != 0 && !(refusal = s3_body_read(body, &input, &data)))
 *         store(data);
 */
#ifndef SHERD_CLIENT_GATEWAY_S3_AUTH_BODY_H
#define SHERD_CLIENT_GATEWAY_S3_AUTH_BODY_H

#include "client/gateway/s3/auth/chain.h"

#define S3_SIZE_UNKNOWN UINT64_MAX

enum { S3_BODY_LINE_MAX = 256 };

enum s3_body_flags {
    /* The x-amz-checksum-* headers describe something else, as in CompleteMultipartUpload. */
    S3_BODY_IGNORES_CHECKSUM = 1,
};

/* What comes next in a body. */
enum s3_body_state {
    S3_BODY_PLAIN,
    S3_BODY_CHUNK_SIZE,
    S3_BODY_CHUNK_DATA,
    S3_BODY_CHUNK_END,
    S3_BODY_TRAILER,
    S3_BODY_TRAILER_SIGNATURE,
    S3_BODY_DONE,
};

/* It holds no resources, so it needs no clean-up. */
struct s3_body {
    /* After s3_body_init(): the decoded size that the headers promise, or S3_SIZE_UNKNOWN. A body
     * of another size is refused. After s3_body_end(): the size. */
    uint64_t size;
    /* After s3_body_init(): the algorithm that the client chose, or S3_ALGORITHM_NONE. After
     * s3_body_end(): the digest too. */
    struct s3_checksum checksum;
    uint8_t md5[S3_MD5_SIZE]; /* after s3_body_end() */
    bool has_content_md5;

    /* The rest is private. */
    bool has_signed_chunks, has_trailer, has_sha256, has_checksum;
    enum s3_body_state state;
    unsigned blank_lines;
    uint64_t received, chunk_left;
    struct s3_hash md5_hash, payload_hash, checksum_hash;
    uint8_t sha256[S3_SHA256_SIZE]; /* the expected hash, or the signature of the chunk */
    struct s3_signature signature;
    struct s3_chain *chain; /* not NULL: the chunks are hashed elsewhere */
    size_t line_size;
    char line[S3_BODY_LINE_MAX];
};

/* `signature` has been verified. `flags` are s3_body_flags. */
const struct s3_refusal *s3_body_init(struct s3_body *body, const struct s3_message *message,
                                      const struct s3_signature *signature, unsigned flags);

/* Computes this checksum if the client has chosen none. Call it before the first read. Returns
 * false if the client has chosen another. */
bool s3_body_want_checksum(struct s3_body *body, enum s3_algorithm algorithm);

/* For a caller that hashes the payload itself. It takes the hashes before the first read, and gives
 * them back before the end. The signatures of chunks then go through `chain`, which must stay. */
void s3_body_lend_hashes(struct s3_body *body, struct s3_hashes *out, struct s3_chain *chain);
void s3_body_return_hashes(struct s3_body *body, const struct s3_hashes *hashes);

/* Consumes at least one byte from the front of *input, which is not empty. *data is set to the
 * payload among the consumed bytes, and may be empty. */
const struct s3_refusal *s3_body_read(struct s3_body *body, struct sherd_bytes *input,
                                      struct sherd_bytes *data);

/* Checks that the body is complete, and that all its signatures and checksums hold. */
const struct s3_refusal *s3_body_end(struct s3_body *body);

#endif
