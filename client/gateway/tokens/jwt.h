/* jwt.h - checks the signature and the claims of a JSON Web Token (RFC 7519).
 *
 * The functions are pure, and accept any bytes. Each returns NULL for a good token, and otherwise a
 * static sentence that quotes nothing from the token. */
#ifndef SHERD_CLIENT_GATEWAY_TOKENS_JWT_H
#define SHERD_CLIENT_GATEWAY_TOKENS_JWT_H

#include <sherd/users.h>

enum { JWT_BYTES_MAX = 16 << 10 };

struct jwks;

struct jwt_rules {
    const struct jwks *secret, *public_keys;
    const char *issuer;   /* of tokens that a public key verifies; "": any */
    const char *audience; /* "": a token must name none */
};

struct jwt_claims {
    char subject[SHERD_USER_NAME_SIZE];
    uint64_t from_ms, until_ms; /* since 1970, with the leeway for clocks that differ */
    uint64_t issued_ms;         /* likewise; UINT64_MAX: the token does not say */
    uint64_t generation;        /* the `changed_ms` that the user must have; 0: any */
};

/* The faults that newer public keys may cure. Compare their addresses. */
extern const char jwt_unknown_key[], jwt_wrong_signature[];

/* Checks all that does not depend on the time. */
const char *jwt_verify(const struct jwt_rules *rules, struct sherd_bytes token,
                       struct jwt_claims *out);

const char *jwt_check_time(const struct jwt_claims *claims, uint64_t now_ms);

/* Checks that the token is not older than its user, whose record has this `changed_ms`. */
const char *jwt_check_user(const struct jwt_claims *claims, uint64_t changed_ms);

#endif
