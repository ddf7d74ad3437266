/* user.c - the rules for a single user record (sherd/users.h). */
#include <sherd/users.h>
#include <sodium.h>
#include <string.h>

#include "coord/map/namespace.h"
#include "coord/wire/account.h"

static_assert(SHERD_PASSWORD_HASH_SIZE == crypto_hash_sha256_BYTES, "it is a SHA-256 hash");

const char *sherd_role_name(enum sherd_role role)
{
    static const char *const names[] = {
        [SHERD_ROLE_NONE] = "revoked",  [SHERD_ROLE_READER] = "reader",
        [SHERD_ROLE_WRITER] = "writer", [SHERD_ROLE_GATEWAY] = "gateway",
        [SHERD_ROLE_ADMIN] = "admin",   [SHERD_ROLE_NODE] = "node",
    };

    return (unsigned)role <= SHERD_ROLE_NODE ? names[role] : "unknown";
}

static bool is_user_name(const char name[SHERD_USER_NAME_SIZE])
{
    size_t size = strnlen(name, SHERD_USER_NAME_SIZE);

    return size != 0 && size < SHERD_USER_NAME_SIZE &&
           strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789._-@") == size;
}

static const char *namespaces_fault(const struct sherd_user *user)
{
    if (user->ns_count > SHERD_USER_NS_MAX) return "a user can be limited to at most 16 namespaces";
    for (size_t i = 0; i < user->ns_count; i++)
        if (!memchr(user->ns[i], '\0', SHERD_NS_NAME_SIZE) || !sherd_namespace_is_name(user->ns[i]))
            return "a namespace's name has 1 to 31 of a-z, 0-9, '.', '_' and '-', and begins with "
                   "a letter or a digit";
    return NULL;
}

static bool is_s3_secret(const char secret[SHERD_S3_SECRET_SIZE])
{
    return secret[SHERD_S3_SECRET_SIZE - 1] == '\0' &&
           strspn(secret, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789") ==
               SHERD_S3_SECRET_SIZE - 1;
}

const char *sherd_user_fault(const struct sherd_user *user)
{
    bool has_prefix = user->prefix[0] != '\0';

    if (!is_user_name(user->name))
        return "a user's name has 1 to 63 of a-z, 0-9, '.', '_', '-' and '@'";
    if ((unsigned)user->role > SHERD_ROLE_NODE) return "there is no such role";
    if (!memchr(user->prefix, '\0', sizeof(user->prefix))) return "a prefix has at most 255 bytes";
    if (user->role > SHERD_ROLE_WRITER && (has_prefix || user->ns_count != 0))
        return "only readers and writers can be limited to namespaces or to a prefix";
    if (has_prefix && !sodium_is_zero(user->public_key, sizeof(user->public_key)))
        return "a user with a prefix cannot have a public key, because only gateways enforce "
               "prefixes";
    if (user->s3_secret[0] != '\0' && !is_s3_secret(user->s3_secret))
        return "an S3 secret has 40 letters and digits";
    return namespaces_fault(user);
}

bool sherd_user_may(const struct sherd_user *user, enum sherd_role role, const char *ns)
{
    if (user->role == SHERD_ROLE_NONE || user->role < role) return false;
    if (ns && strcmp(ns, SHERD_LEDGER_NAMESPACE) == 0) return user->role >= SHERD_ROLE_ADMIN;
    for (size_t i = 0; i < user->ns_count; i++)
        if (strcmp(user->ns[i], ns && ns[0] ? ns : "default") == 0) return true;
    return user->ns_count == 0;
}

void sherd_password_hash(struct sherd_bytes password, uint8_t out[SHERD_PASSWORD_HASH_SIZE])
{
    crypto_hash_sha256(out, password.size != 0 ? password.data : "", password.size);
}

/* The name is hashed too, so that two users with one secret have different keys. */
bool sherd_user_access_key(const struct sherd_user *user, char out[SHERD_S3_ACCESS_KEY_SIZE])
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_state state;

    memset(out, 0, SHERD_S3_ACCESS_KEY_SIZE);
    if (user->role == SHERD_ROLE_NONE || user->s3_secret[0] == '\0') return false;
    crypto_hash_sha256_init(&state);
    crypto_hash_sha256_update(&state, (const uint8_t *)user->name, strlen(user->name) + 1);
    crypto_hash_sha256_update(&state, (const uint8_t *)user->s3_secret, SHERD_S3_SECRET_SIZE - 1);
    crypto_hash_sha256_final(&state, hash);
    out[0] = 'S';
    out[1] = 'H';
    for (size_t i = 2; i < SHERD_S3_ACCESS_KEY_SIZE - 1; i++)
        out[i] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"[hash[i - 2] % 32];
    return true;
}
