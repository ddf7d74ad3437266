/* token_secret.h - the secret of HS256 tokens, which the command line and the gateway must find in
 * the same places. */
#ifndef SHERD_CLIENT_BASE_TOKEN_SECRET_H
#define SHERD_CLIENT_BASE_TOKEN_SECRET_H

#include <stdlib.h>

#include "client/base/conf.h"

enum { SHERD_TOKEN_SECRET_BYTES_MIN = 32 };

#define SHERD_TOKEN_SECRET_TOO_SHORT \
    "the secret for tokens needs at least 32 bytes; 'openssl rand -hex 32' makes one"

/* The environment overrides the configuration. Returns "" if neither has a secret. */
static inline const char *sherd_token_secret(const struct sherd_conf_gateway *settings)
{
    const char *secret = getenv("SHERD_JWT_SECRET");

    return secret && *secret != '\0' ? secret : settings->jwt_secret;
}

#endif
