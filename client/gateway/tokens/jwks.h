/* jwks.h - a set of keys that verify tokens (RFC 7517). Each key serves exactly one algorithm,
 * which follows from its type. All zero is an empty set. */
#ifndef SHERD_CLIENT_GATEWAY_TOKENS_JWKS_H
#define SHERD_CLIENT_GATEWAY_TOKENS_JWKS_H

#include <cjose/jwk.h>
#include <sherd/base.h>

enum { JWKS_KEYS_MAX = 32, JWKS_BYTES_MAX = 256 << 10 };

struct jwks_key {
    const char *algorithm; /* static */
    cjose_jwk_t *jwk;
};

struct jwks {
    size_t count;
    struct jwks_key keys[JWKS_KEYS_MAX];
};

/* Fills an empty set with the RS256 and ES256 keys of a document, and logs each key that it
 * ignores. Returns false if the text is no key set. */
bool jwks_parse(struct jwks *set, struct sherd_bytes text);

/* Fills an empty set with one HS256 key. Returns false if there is no memory. */
bool jwks_from_secret(struct jwks *set, const char *secret);

/* Leaves an empty set. */
void jwks_fini(struct jwks *set);

#endif
