/* user.c - the rules for a single user record (sherd/users.h). */
#include <sherd/users.h>
#include <sodium.h>
#include <string.h>

#include "coord/map/namespace.h"

_Static_assert(SHERD_PASSWORD_HASH_SIZE == crypto_hash_sha256_BYTES, "it is a SHA-256 hash");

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
    return namespaces_fault(user);
}

bool sherd_user_may(const struct sherd_user *user, enum sherd_role role, const char *ns)
{
    if (user->role == SHERD_ROLE_NONE || user->role < role) return false;
    for (size_t i = 0; i < user->ns_count; i++)
        if (strcmp(user->ns[i], ns && ns[0] ? ns : "default") == 0) return true;
    return user->ns_count == 0;
}

void sherd_password_hash(struct sherd_bytes password, uint8_t out[SHERD_PASSWORD_HASH_SIZE])
{
    crypto_hash_sha256(out, password.size != 0 ? password.data : "", password.size);
}
