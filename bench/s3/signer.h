/* signer.h - Signature Version 4 for the benchmark's requests.
 *
 * libcurl can sign, but derives the day's key anew for each request, which makes a client that
 * shares its processors with the server slow. */
#ifndef SHERD_BENCH_S3_SIGNER_H
#define SHERD_BENCH_S3_SIGNER_H

#include <sha2.h>
#include <time.h>

#define BENCH_S3_PAYLOAD "UNSIGNED-PAYLOAD"

enum { BENCH_S3_NAME_MAX = 256 }; /* of a key, a secret and a region */

/* The caller sets the strings, and zeroes the rest. */
struct bench_s3_signer {
    const char *access_key, *secret, *region, *host;
    const char *token; /* or NULL */
    time_t second;     /* for which the following hold */
    char stamp[sizeof("20270105T120000Z")];
    char scope[BENCH_S3_NAME_MAX + 32];
    unsigned char key[SHA256_DIGEST_LENGTH];
};

/* Lines of a request, which must also have Host, x-amz-content-sha256 and any token. */
struct bench_s3_signature {
    char date[32], authorization[2 * BENCH_S3_NAME_MAX + 256];
};

/* `target` is the path and the query in canonical form. */
void bench_s3_sign(struct bench_s3_signer *signer, const char *method, const char *target,
                   struct bench_s3_signature *out);

#endif
