/* signature.h - AWS Signature Version 4, in the Authorization header or in a presigned URL.
 *
 * The caller parses the signature, looks up the secret of its access key, and verifies it. Any
 * region is accepted. The Host header and every x-amz-* header must be signed. The body is not
 * covered until body.h has checked it. Nothing here does I/O or reads a clock. */
#ifndef SHERD_CLIENT_GATEWAY_S3_AUTH_SIGNATURE_H
#define SHERD_CLIENT_GATEWAY_S3_AUTH_SIGNATURE_H

#include "client/gateway/s3/auth/hash.h"
#include "client/gateway/s3/auth/message.h"

enum {
    S3_CLOCK_SKEW_MAX_S = 15 * 60,
    S3_EXPIRES_MAX_S = 7 * 24 * 3600,
    S3_CREDENTIAL_SIZE = 129, /* of an access key, a secret or a scope, with the closing zero */
    S3_TIME_SIZE = 17,
};

/* HMAC-SHA256 with its key already absorbed. */
struct s3_hmac {
    struct s3_hash inner, outer;
};

struct s3_signature {
    char access_key[S3_CREDENTIAL_SIZE];
    bool is_presigned;

    /* The rest is for this folder. */
    char time[S3_TIME_SIZE];           /* 20130524T000000Z */
    char scope[S3_CREDENTIAL_SIZE];    /* 20130524/us-east-1/s3/aws4_request */
    struct sherd_bytes signed_headers; /* borrowed from the message; escaped if presigned */
    uint8_t value[S3_SHA256_SIZE];
    struct s3_hmac key; /* once it is verified */
};

/* One thread's cache of signing keys, and its working memory. NULL: there is no memory. */
struct s3_verifier *s3_verifier_new(void);
void s3_verifier_free(struct s3_verifier *verifier);

/* Also checks the time of the request against `now_s`, which counts from 1970. */
const struct s3_refusal *s3_signature_parse(const struct s3_message *message, int64_t now_s,
                                            struct s3_signature *out);

/* `secret` is NULL if the access key is unknown, which gives InvalidAccessKeyId. */
const struct s3_refusal *s3_signature_verify(struct s3_signature *signature,
                                             const struct s3_message *message, const char *secret,
                                             struct s3_verifier *verifier);

/* Whether `value` signs the next chunk, or the trailer, whose SHA-256 is `hash`. If so, it becomes
 * the signature that the next one is chained to. */
bool s3_signature_chain(struct s3_signature *signature, bool is_trailer,
                        const uint8_t hash[S3_SHA256_SIZE], const uint8_t value[S3_SHA256_SIZE]);

#endif
