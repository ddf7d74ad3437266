#include "client/gateway/s3/auth/signature.h"

#include <sodium/utils.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/auth/canonical.h"
#include "client/gateway/s3/auth/text.h"

enum { CACHE_SLOTS = 64, BLOCK_BYTES = 64, HEX_SIZE = 2 * S3_SHA256_SIZE + 1 };

/* The secret is a part of what is looked up, so no entry can outlive a rotation. */
struct cached_key {
    char secret[S3_CREDENTIAL_SIZE], scope[S3_CREDENTIAL_SIZE];
    struct s3_hmac key;
};

struct s3_verifier {
    struct s3_canonical canonical;
    struct cached_key cache[CACHE_SLOTS];
};

struct s3_verifier *s3_verifier_new(void) { return calloc(1, sizeof(struct s3_verifier)); }

void s3_verifier_free(struct s3_verifier *verifier)
{
    if (!verifier) return;
    s3_canonical_fini(&verifier->canonical);
    sodium_memzero(verifier->cache, sizeof(verifier->cache));
    free(verifier);
}

/* HMAC */

static void absorb_key(struct s3_hash *hash, struct sherd_bytes key, uint8_t pad)
{
    uint8_t block[BLOCK_BYTES];

    memset(block, pad, sizeof(block));
    for (size_t i = 0; i < key.size; i++)
        block[i] ^= ((const uint8_t *)key.data)[i];
    s3_hash_init(hash, S3_SHA256);
    s3_hash_add(hash, block, sizeof(block));
}

static void hmac_init(struct s3_hmac *hmac, struct sherd_bytes key)
{
    struct s3_checksum shortened;

    if (key.size > BLOCK_BYTES) {
        shortened = s3_checksum_of(S3_SHA256, key.data, key.size);
        key = (struct sherd_bytes){shortened.digest, S3_SHA256_SIZE};
    }
    absorb_key(&hmac->inner, key, 0x36);
    absorb_key(&hmac->outer, key, 0x5c);
}

static struct s3_checksum hmac_end(struct s3_hmac *hmac)
{
    struct s3_checksum inner = s3_hash_end(&hmac->inner);

    s3_hash_add(&hmac->outer, inner.digest, S3_SHA256_SIZE);
    return s3_hash_end(&hmac->outer);
}

/* Signing keys */

static void derive_key(struct cached_key *entry)
{
    char first[sizeof("AWS4") + S3_CREDENTIAL_SIZE];

    stpcpy(stpcpy(first, "AWS4"), entry->secret);
    hmac_init(&entry->key, s3_span_of(first));
    for (struct sherd_bytes rest = s3_span_of(entry->scope); rest.size != 0;) {
        struct sherd_bytes part = s3_span_cut(&rest, '/');

        s3_hash_add(&entry->key.inner, part.data, part.size);

        struct s3_checksum next = hmac_end(&entry->key);
        hmac_init(&entry->key, (struct sherd_bytes){next.digest, S3_SHA256_SIZE});
    }
}

static uint32_t mix(uint32_t hash, const char *text)
{
    for (; *text != '\0'; text++)
        hash = hash * 31 + (uint8_t)*text;
    return hash;
}

static const struct s3_hmac *key_of(struct s3_verifier *verifier,
                                    const struct s3_signature *signature, const char *secret)
{
    uint32_t slot = mix(mix(0, signature->access_key), signature->scope) % CACHE_SLOTS;
    struct cached_key *entry = &verifier->cache[slot];
    size_t size = strlen(secret) + 1;

    if (strcmp(entry->scope, signature->scope) != 0 ||
        sodium_memcmp(entry->secret, secret, size) != 0) {
        memcpy(entry->secret, secret, size);
        memcpy(entry->scope, signature->scope, sizeof(entry->scope));
        derive_key(entry);
    }
    return &entry->key;
}

/* Verifying */

/* Whether `value` signs the lines `kind`, time, scope and `hashes`. */
static bool is_signed(const struct s3_signature *signature, const char *kind,
                      const uint8_t *const *hashes, size_t count, const uint8_t *value)
{
    const char *lines[] = {kind, "\n", signature->time, "\n", signature->scope};
    struct s3_hmac hmac = signature->key;

    for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++)
        s3_hash_add(&hmac.inner, lines[i], strlen(lines[i]));
    for (size_t i = 0; i < count; i++) {
        char line[1 + HEX_SIZE] = "\n";

        sodium_bin2hex(line + 1, HEX_SIZE, hashes[i], S3_SHA256_SIZE);
        s3_hash_add(&hmac.inner, line, sizeof(line) - 1);
    }

    struct s3_checksum expected = hmac_end(&hmac);
    return sodium_memcmp(expected.digest, value, S3_SHA256_SIZE) == 0;
}

const struct s3_refusal *s3_signature_verify(struct s3_signature *signature,
                                             const struct s3_message *message, const char *secret,
                                             struct s3_verifier *verifier)
{
    if (!secret || secret[0] == '\0' || strlen(secret) >= S3_CREDENTIAL_SIZE)
        S3_REFUSE(403, "InvalidAccessKeyId",
                  "No user has this access key. It may have been rotated or revoked.");
    signature->key = *key_of(verifier, signature, secret);
    for (enum s3_path_form form = S3_PATH_AS_SENT; form <= S3_PATH_ESCAPED_ANEW; form++) {
        struct s3_checksum hash;
        const uint8_t *hashes[] = {hash.digest};
        const struct s3_refusal *refusal =
            s3_canonical_hash(&verifier->canonical, message, signature, form, &hash);

        if (refusal) return refusal;
        if (is_signed(signature, "AWS4-HMAC-SHA256", hashes, 1, signature->value)) return NULL;
    }
    S3_REFUSE(403, "SignatureDoesNotMatch",
              "The signature does not match the request. Check the secret key, and that no proxy "
              "changes the path or the Host header.");
}

bool s3_signature_chain(struct s3_signature *signature, bool is_trailer,
                        const uint8_t hash[S3_SHA256_SIZE], const uint8_t value[S3_SHA256_SIZE])
{
    struct s3_checksum empty = s3_checksum_of(S3_SHA256, "", 0);
    const uint8_t *of_chunk[] = {signature->value, empty.digest, hash};
    const uint8_t *of_trailer[] = {signature->value, hash};

    if (is_trailer ? !is_signed(signature, "AWS4-HMAC-SHA256-TRAILER", of_trailer, 2, value)
                   : !is_signed(signature, "AWS4-HMAC-SHA256-PAYLOAD", of_chunk, 3, value))
        return false;
    memcpy(signature->value, value, S3_SHA256_SIZE);
    return true;
}
