/* canonical.h - the canonical request, which is the form of a request that SigV4 signs. */
#ifndef SHERD_CLIENT_GATEWAY_S3_AUTH_CANONICAL_H
#define SHERD_CLIENT_GATEWAY_S3_AUTH_CANONICAL_H

#include "client/gateway/core/buffer.h"
#include "client/gateway/s3/auth/signature.h"

enum { S3_CANONICAL_PARAMETERS_MAX = 128, S3_CANONICAL_HEADERS_MAX = 512 };

/* Clients disagree on which characters of a path they escape. Some sign the path as they send it,
 * and others escape it anew. Both forms name the same key. */
enum s3_path_form { S3_PATH_AS_SENT, S3_PATH_ESCAPED_ANEW };

/* Working memory. It begins all zero, and can serve one request after another. */
struct s3_canonical {
    struct gateway_buffer text, parts;
};

void s3_canonical_fini(struct s3_canonical *canonical);

/* Gives the SHA-256 of the canonical request. It refuses a request with a header that must be
 * signed and is not. */
const struct s3_refusal *s3_canonical_hash(struct s3_canonical *canonical,
                                           const struct s3_message *message,
                                           const struct s3_signature *signature,
                                           enum s3_path_form form, struct s3_checksum *out);

#endif
