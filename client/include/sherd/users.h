/* users.h - the users of a cluster, and what each may do. See docs/security.md.
 *
 * A cluster stores public keys, password hashes and S3 secrets. The caller makes the secrets, and
 * hands them to the user. The functions that take a client wait like sherd_run(). */
#ifndef SHERD_USERS_H
#define SHERD_USERS_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

enum {
    SHERD_USERS_MAX = 4096,       /* revoked ones included */
    SHERD_USER_NAME_SIZE = 64,    /* with the closing zero */
    SHERD_USER_NS_MAX = 16,       /* that one user can be limited to */
    SHERD_USER_PREFIX_SIZE = 256, /* with the closing zero */
    SHERD_CURVE_KEY_SIZE = 32,    /* in binary */
    SHERD_PASSWORD_HASH_SIZE = 32,
    SHERD_S3_ACCESS_KEY_SIZE = 21, /* with the closing zero */
    SHERD_S3_SECRET_SIZE = 41,     /* with the closing zero */
};

/* Each role may do all that those before it may. The numbers are stored, and sent. */
enum sherd_role {
    SHERD_ROLE_NONE,    /* of a user who was revoked */
    SHERD_ROLE_READER,  /* reads, scans and watches */
    SHERD_ROLE_WRITER,  /* changes values */
    SHERD_ROLE_GATEWAY, /* lists all users, in order to check their passwords */
    SHERD_ROLE_ADMIN,   /* changes namespaces and users, and accepts a loss */
    SHERD_ROLE_NODE,    /* a server */
};

struct sherd_user {
    char name[SHERD_USER_NAME_SIZE]; /* 1 to 63 of a-z, 0-9, '.', '_', '-' and '@' */
    enum sherd_role role;
    /* Only readers and writers can be limited. A namespace need not exist yet. */
    uint8_t ns_count; /* 0: all namespaces */
    char ns[SHERD_USER_NS_MAX][SHERD_NS_NAME_SIZE];
    char prefix[SHERD_USER_PREFIX_SIZE];      /* of its keys; such a user has no public key */
    uint8_t public_key[SHERD_CURVE_KEY_SIZE]; /* all zero: it can use only gateways */
    uint8_t password_hash[SHERD_PASSWORD_HASH_SIZE]; /* all zero: it has no password */
    /* Empty, or 40 random letters and digits. S3's signatures cannot be checked against a hash. */
    char s3_secret[SHERD_S3_SECRET_SIZE];
    /* When the record was last changed. The cluster sets it, and it grows with each change. */
    uint64_t changed_ms;
};

/* "reader" and so on, and "revoked" for SHERD_ROLE_NONE. */
SHERD_API const char *sherd_role_name(enum sherd_role role);

/* NULL if the record is valid; otherwise a static sentence that says what is wrong with it. */
SHERD_API const char *sherd_user_fault(const struct sherd_user *user);

/* Whether the user has at least this role in that namespace. The prefix is not considered. */
SHERD_API bool sherd_user_may(const struct sherd_user *user, enum sherd_role role, const char *ns);

/* Passwords are long random strings, so this hash is a fast one. */
SHERD_API void sherd_password_hash(struct sherd_bytes password,
                                   uint8_t out[SHERD_PASSWORD_HASH_SIZE]);

/* The access key that goes with the user's S3 secret, from which it is derived. Returns false, with
 * an empty key, if the user has no such secret or is revoked. */
SHERD_API bool sherd_user_access_key(const struct sherd_user *user,
                                     char out[SHERD_S3_ACCESS_KEY_SIZE]);

struct sherd_user_list {
    struct sherd_user *users; /* in order of name; malloc'ed, and the caller's */
    size_t count;
    uint64_t digest; /* equal for equal lists, and never 0 once a node has answered */
};

/* Brings *list, which begins all zero, up to date. It asks the nodes and not the keeper, and costs
 * little while nothing changes. A record never goes back to an older state. Roles below
 * SHERD_ROLE_GATEWAY get only their own record. */
SHERD_API int sherd_user_list_update(struct sherd_client *c, struct sherd_user_list *list,
                                     enum sherd_outcome *outcome);

/* Stores the record through the keeper, if the user's present `changed_ms` is that of *user, or if
 * that is 0 and there is no such user. CONFLICT otherwise, and for a public key that another user
 * has. FULL: there are too many users. On success `changed_ms` is the new one. To revoke a user,
 * store it with SHERD_ROLE_NONE. */
SHERD_API int sherd_user_store(struct sherd_client *c, struct sherd_user *user,
                               enum sherd_outcome *outcome);

/* Waits until every node knows this record or a later one, for at most `timeout_ms`. Sets
 * is_behind[node] for the nodes below `count` that do not, or did not answer. */
SHERD_API int sherd_user_await(struct sherd_client *c, const struct sherd_user *user,
                               uint32_t timeout_ms, bool *is_behind, size_t count);

#ifdef __cplusplus
}
#endif

#endif
