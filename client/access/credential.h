/* credential.h - reads the file with which a user or a node proves who it is.
 *
 * It is a secret certificate of czmq (zcert), which the tools write. The library has its own reader
 * because czmq installs signal handlers and prints. docs/formats.md lists the fields:
 *
 *   metadata
 *       user = "alice"
 *       cluster-key = "..."      the public key that all servers of the cluster present, in Z85
 *       seeds = "tcp://...,..."  optional, so that this file alone reaches the cluster
 *       password = "..."         optional, for gateways
 *       cluster-secret = "..."   nodes only: the secret key of cluster-key, in Z85
 *       users = "..."            nodes only: the roster that a node starts with, in base64
 *   curve
 *       public-key = "..."
 *       secret-key = "..."
 */
#ifndef SHERD_CLIENT_ACCESS_CREDENTIAL_H
#define SHERD_CLIENT_ACCESS_CREDENTIAL_H

#include <sherd/users.h>

#include "client/base/keys.h"

struct sherd_credential {
    char user[SHERD_USER_NAME_SIZE];
    char *seeds; /* NULL if the file has none */
    struct sherd_keys keys;

    bool is_node;
    uint8_t cluster_secret[SHERD_CURVE_KEY_SIZE];
    void *users; /* encoded (roster.h) */
    size_t users_size;
};

/* Returns 0; or -ENOENT, -EACCES, -EINVAL, -EMFILE or -ENOMEM with one line in `error`, which never
 * quotes the file's contents. A file that every user of the machine may read or write is refused.
 * After a failure *out is zeroed. */
int sherd_credential_load(const char *path, struct sherd_credential *out, char *error,
                          size_t error_size);

/* The same for the `size` bytes of a file's text, which are followed by a zero and are modified.
 * `path` is only named in errors. */
int sherd_credential_parse(char *text, size_t size, const char *path, struct sherd_credential *out,
                           char *error, size_t error_size);

/* What a user signs in with at a gateway. */
struct sherd_login {
    char user[SHERD_USER_NAME_SIZE], password[256];
};

/* As sherd_credential_load(), but the file needs a password and no keys. The caller wipes *out. */
int sherd_credential_load_login(const char *path, struct sherd_login *out, char *error,
                                size_t error_size);

/* Wipes the secrets. A zeroed one is allowed. */
void sherd_credential_fini(struct sherd_credential *credential);

#endif
