/* tokens.h - the gateway's verifier of bearer tokens.
 *
 * It owns the keys, and remembers the tokens that it has verified. A thread of its own keeps the
 * keys of `jwks_path` or `oidc_issuer` up to date, and a refresh that fails leaves the old keys in
 * use. Any thread may verify and reload, and neither waits for I/O. */
#ifndef SHERD_CLIENT_GATEWAY_TOKENS_TOKENS_H
#define SHERD_CLIENT_GATEWAY_TOKENS_TOKENS_H

#include "client/base/conf.h"
#include "client/gateway/tokens/jwt.h"

struct gateway_tokens;

/* Sets *out to NULL if neither the settings nor the environment name a key. It waits briefly for an
 * issuer's keys. `settings` must outlast *out. Returns 0, or a negative errno, logged. */
int gateway_tokens_start(const struct sherd_conf_gateway *settings, struct gateway_tokens **out);

/* These two accept NULL. A reload makes the thread read the public keys again. */
void gateway_tokens_stop(struct gateway_tokens *tokens);
void gateway_tokens_reload(struct gateway_tokens *tokens);

/* Whether the public keys are being read again, or are about to be. */
bool gateway_tokens_is_refreshing(struct gateway_tokens *tokens);

/* Whether the last reading of the public keys has succeeded, and no other is under way. If not, a
 * token with an unknown key may be valid, and its client is told of an outage in these words. */
bool gateway_tokens_are_current(struct gateway_tokens *tokens);
#define GATEWAY_KEYS_UNAVAILABLE "the gateway cannot get the keys of the token's issuer"

/* Returns NULL if the token is valid now, and otherwise a static sentence that says why not. */
const char *gateway_tokens_verify(struct gateway_tokens *tokens, struct sherd_bytes token,
                                  struct jwt_claims *out);

#endif
