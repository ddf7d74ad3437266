/* fuzz_gateway_tokens - the gateway's readers of tokens and key sets. Each input is taken as a key
 * set, as a token, and as the claims of a token that is correctly signed. */
#include <cjose/cjose.h>

#include "client/base/log.h"
#include "client/gateway/tokens/jwks.h"
#include "client/gateway/tokens/jwt.h"
#include "tests/fuzz/fuzz.h"

static void check_as_claims(const struct jwt_rules *rules, struct sherd_bytes input)
{
    cjose_header_t *header = cjose_header_new(NULL);
    struct jwt_claims claims;
    const char *text = NULL;

    SHERD_ASSERT(cjose_header_set(header, CJOSE_HDR_ALG, CJOSE_HDR_ALG_HS256, NULL));

    cjose_jws_t *jws =
        cjose_jws_sign(rules->secret->keys[0].jwk, header, input.data, input.size, NULL);
    SHERD_ASSERT(jws && cjose_jws_export(jws, &text, NULL));

    struct sherd_bytes token = {text, strlen(text)};
    const char *fault = jwt_verify(rules, token, &claims);
    SHERD_ASSERT(fault != jwt_unknown_key && fault != jwt_wrong_signature);
    if (!fault) {
        SHERD_ASSERT(claims.subject[0] != '\0' &&
                     memchr(claims.subject, 0, sizeof(claims.subject)));
        SHERD_ASSERT(jwt_check_time(&claims, UINT64_MAX) != NULL);
    }
    token.size--;
    SHERD_ASSERT(jwt_verify(rules, token, &claims) != NULL);
    cjose_jws_release(jws);
    cjose_header_release(header);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sherd_bytes input = {data, size};
    struct jwks secret = {0}, public_keys = {0};
    struct jwt_rules rules = {&secret, &public_keys, "https://issuer.invalid", "sherd"};
    struct jwt_claims claims;

    log_init("fuzz", SHERD_LOG_ERROR);
    SHERD_ASSERT(jwks_from_secret(&secret, "no token of the corpus has this secret"));
    SHERD_ASSERT(jwks_parse(&public_keys, input) || public_keys.count == 0);
    for (size_t i = 0; i < public_keys.count; i++)
        SHERD_ASSERT(cjose_jwk_get_kty(public_keys.keys[i].jwk, NULL) != CJOSE_JWK_KTY_OCT);
    SHERD_ASSERT(jwt_verify(&rules, input, &claims) != NULL);
    if (size != 0) check_as_claims(&rules, input);
    jwks_fini(&public_keys);
    jwks_fini(&secret);
    return 0;
}
