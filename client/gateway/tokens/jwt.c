#include "client/gateway/tokens/jwt.h"

#include <cjose/jws.h>
#include <math.h>

#include "client/gateway/tokens/jwks.h"
#include "client/gateway/tokens/members.h"

enum { EARLY_LEEWAY_MS = 10000, LATE_LEEWAY_MS = 2000 };

const char jwt_unknown_key[] = "the gateway has no key for the token's 'alg' and 'kid'";
const char jwt_wrong_signature[] = "the token's signature is wrong";
static const char malformed[] = "the token is no signed JWT";

/* Whether there are three parts in base64url, none of them empty. cjose is less strict. */
static bool is_compact(struct sherd_bytes token)
{
    const char *c = token.data;
    size_t dots = 0, part_size = 0;

    for (size_t i = 0; i < token.size; i++) {
        if (c[i] == '.' && part_size != 0) {
            dots++;
            part_size = 0;
        } else if ((c[i] >= 'a' && c[i] <= 'z') || (c[i] >= 'A' && c[i] <= 'Z') ||
                   (c[i] >= '0' && c[i] <= '9') || c[i] == '-' || c[i] == '_') {
            part_size++;
        } else {
            return false;
        }
    }
    return dots == 2 && part_size != 0;
}

/* The header only selects among our keys. Keys that it brings or points to are never used. */
static const char *check_signature(cjose_jws_t *jws, const json_t *header, const struct jwks *set)
{
    const json_t *wanted = json_object_get(header, "kid");
    const char *fault = jwt_unknown_key;

    for (size_t i = 0; i < set->count; i++) {
        const struct jwks_key *key = &set->keys[i];
        const char *id = cjose_jwk_get_kid(key->jwk, NULL);

        if (!jose_is(json_object_get(header, "alg"), key->algorithm)) continue;
        if (wanted && id && !jose_is(wanted, id)) continue;
        if (cjose_jws_verify(jws, key->jwk, NULL)) return NULL;
        fault = jwt_wrong_signature;
    }
    return fault;
}

static uint64_t time_ms(const json_t *seconds, double shift_ms)
{
    return (uint64_t)fmin(fmax(json_number_value(seconds) * 1000 + shift_ms, 0), (double)INT64_MAX);
}

static const char *read_claims(const json_t *claims, struct jwt_claims *out)
{
    const json_t *subject = json_object_get(claims, "sub");
    const json_t *from = json_object_get(claims, "nbf"), *until = json_object_get(claims, "exp");
    const json_t *issued = json_object_get(claims, "iat");
    size_t size = json_string_length(subject);

    if (size == 0 || size >= sizeof(out->subject)) return "the token's 'sub' is no user's name";
    if (!json_is_number(until)) return "the token needs a number as 'exp'";
    if (from && !json_is_number(from)) return "the token's 'nbf' is no number";
    if (issued && !json_is_number(issued)) return "the token's 'iat' is no number";
    memcpy(out->subject, json_string_value(subject), size + 1);
    out->from_ms = time_ms(from, -EARLY_LEEWAY_MS);
    out->until_ms = time_ms(until, LATE_LEEWAY_MS);
    out->issued_ms = issued ? time_ms(issued, LATE_LEEWAY_MS) : UINT64_MAX;
    return NULL;
}

static const char *check_claims(const struct jwt_rules *rules, const json_t *claims, bool is_hmac,
                                struct jwt_claims *out)
{
    const json_t *audience = json_object_get(claims, "aud");
    const json_t *generation = is_hmac ? json_object_get(claims, "gen") : NULL;
    bool has_audience = *rules->audience != '\0';

    if (!json_is_object(claims)) return malformed;
    if (generation && json_integer_value(generation) <= 0) return "the token's 'gen' is malformed";
    out->generation = (uint64_t)json_integer_value(generation);
    if (!is_hmac && *rules->issuer != '\0' &&
        !jose_is(json_object_get(claims, "iss"), rules->issuer))
        return "the token's 'iss' is not the gateway's oidc_issuer";

    /* A token with a generation was made for a user of this cluster, so it needs no audience. */
    bool is_for_us = audience ? has_audience && jose_has(audience, rules->audience)
                              : !has_audience || generation;
    if (!is_for_us) return "the token's 'aud' is not the gateway's jwt_audience";
    return read_claims(claims, out);
}

static const char *check(const struct jwt_rules *rules, cjose_jws_t *jws, struct jwt_claims *out)
{
    const json_t *header = (const json_t *)cjose_jws_get_protected(jws);
    bool is_hmac = jose_is(json_object_get(header, "alg"), "HS256");
    uint8_t *text = NULL;
    size_t size = 0;

    if (json_object_get(header, "crit")) return "the token needs an extension ('crit')";

    const char *fault = check_signature(jws, header, is_hmac ? rules->secret : rules->public_keys);
    if (fault) return fault;
    if (!cjose_jws_get_plaintext(jws, &text, &size, NULL)) return malformed;

    json_t *claims = jose_load((struct sherd_bytes){text, size});
    fault = check_claims(rules, claims, is_hmac, out);
    json_decref(claims);
    return fault;
}

const char *jwt_verify(const struct jwt_rules *rules, struct sherd_bytes token,
                       struct jwt_claims *out)
{
    if (token.size > JWT_BYTES_MAX) return "the limit for a token is 16 KiB";

    cjose_jws_t *jws = is_compact(token) ? cjose_jws_import(token.data, token.size, NULL) : NULL;
    if (!jws) return malformed;

    const char *fault = check(rules, jws, out);
    cjose_jws_release(jws);
    return fault;
}

const char *jwt_check_time(const struct jwt_claims *claims, uint64_t now_ms)
{
    if (now_ms >= claims->until_ms) return "the token has expired";
    return now_ms < claims->from_ms ? "the token is not valid yet" : NULL;
}

const char *jwt_check_user(const struct jwt_claims *claims, uint64_t changed_ms)
{
    if (claims->generation != 0 && claims->generation != changed_ms)
        return "the token's user was rotated after the token was made";
    if (claims->generation == 0 && claims->issued_ms < changed_ms)
        return "the token's 'iat' is before its user was added or rotated";
    return NULL;
}
