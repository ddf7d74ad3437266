#include "client/gateway/tokens/jwks.h"

#include <jansson.h>
#include <limits.h>
#include <sodium/utils.h>
#include <string.h>

#include "client/base/log.h"
#include "client/gateway/tokens/members.h"

enum { RSA_BITS_MIN = 2048, RSA_BITS_MAX = 8192 };

/* Returns the significant bits of a number in base64url, or 0 if it is malformed or too long. */
static size_t count_bits(const json_t *number)
{
    unsigned char bytes[RSA_BITS_MAX / CHAR_BIT + 1];
    const char *text = json_string_value(number);
    size_t size = 0, first = 0, digits = text ? strcspn(text, "=") : 0;

    if (digits == 0 || text[digits + strspn(text + digits, "=")] != '\0' ||
        sodium_base642bin(bytes, sizeof(bytes), text, digits, NULL, &size, NULL,
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0)
        return 0;
    while (first < size && bytes[first] == 0)
        first++;
    if (first == size) return 0;

    size_t bits = (size - first - 1) * CHAR_BIT;
    for (unsigned top = bytes[first]; top != 0; top >>= 1)
        bits++;
    return bits;
}

static const char *algorithm_of(const json_t *key)
{
    const json_t *type = json_object_get(key, "kty");

    if (jose_is(type, "RSA")) return "RS256";
    return jose_is(type, "EC") && jose_is(json_object_get(key, "crv"), "P-256") ? "ES256" : NULL;
}

static bool has_private_part(const json_t *key)
{
    static const char *const names[] = {"d", "p", "q", "dp", "dq", "qi"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (json_object_get(key, names[i])) return true;
    return false;
}

/* cjose aborts on some malformed base64url, so every number that it would decode is checked here.
 */
static const char *fault_of(const json_t *key)
{
    const json_t *use = json_object_get(key, "use"), *uses = json_object_get(key, "key_ops");
    const json_t *named = json_object_get(key, "alg");
    const char *algorithm = algorithm_of(key);

    if ((use && !jose_is(use, "sig")) || (uses && !jose_has(uses, "verify")))
        return "it is not meant for signatures";
    if (!algorithm || (named && !jose_is(named, algorithm)))
        return "it is for neither RS256 nor ES256";
    if (has_private_part(key)) return "it includes its private part";
    if (strcmp(algorithm, "ES256") == 0) {
        bool is_whole = count_bits(json_object_get(key, "x")) != 0 &&
                        count_bits(json_object_get(key, "y")) != 0;

        return is_whole ? NULL : "it is malformed";
    }

    size_t bits = count_bits(json_object_get(key, "n"));
    if (bits < RSA_BITS_MIN || bits > RSA_BITS_MAX) return "an RSA key needs 2048 to 8192 bits";
    return count_bits(json_object_get(key, "e")) < 2 ? "its exponent is too small" : NULL;
}

static const char *add_key(struct jwks *set, json_t *key)
{
    const char *fault = fault_of(key);

    if (fault) return fault;
    if (set->count == JWKS_KEYS_MAX) return "the set has too many keys";

    cjose_jwk_t *jwk = cjose_jwk_import_json((cjose_header_t *)key, NULL);
    if (!jwk) return "it is malformed";
    set->keys[set->count++] = (struct jwks_key){algorithm_of(key), jwk};
    return NULL;
}

bool jwks_parse(struct jwks *set, struct sherd_bytes text)
{
    json_t *document = jose_load(text);
    const json_t *keys = json_object_get(document, "keys");
    bool is_set = json_is_array(keys);
    size_t ignored = 0;

    for (size_t i = 0; i < json_array_size(keys); i++) {
        const char *fault = add_key(set, json_array_get(keys, i));

        if (fault && ignored++ < JWKS_KEYS_MAX)
            log_warn("ignoring keys[%zu] of the key set for tokens: %s", i, fault);
    }
    json_decref(document);
    return is_set;
}

bool jwks_from_secret(struct jwks *set, const char *secret)
{
    cjose_jwk_t *jwk = cjose_jwk_create_oct_spec((const uint8_t *)secret, strlen(secret), NULL);

    if (jwk) set->keys[set->count++] = (struct jwks_key){"HS256", jwk};
    return jwk != NULL;
}

void jwks_fini(struct jwks *set)
{
    while (set->count > 0)
        cjose_jwk_release(set->keys[--set->count].jwk);
}
