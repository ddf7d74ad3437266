/* keyfile.h - makes the secrets of a user, and writes them to a credential file.
 *
 * The file is a secret certificate of czmq, with the fields that client/access/credential.h lists.
 * It is private from its first byte, never replaces another file, and is either whole and on the
 * disk or not there at all. */
#ifndef SHERD_CLIENT_CLI_ACCESS_KEYFILE_H
#define SHERD_CLIENT_CLI_ACCESS_KEYFILE_H

#include <sherd/users.h>

#include "client/base/keys.h"

enum { CLI_SECRET_TEXT_SIZE = 44 }; /* 32 bytes in base64url, with the closing zero */

struct cli_secrets {
    uint8_t public_key[SHERD_CURVE_KEY_SIZE], secret_key[SHERD_CURVE_KEY_SIZE];
    char password[CLI_SECRET_TEXT_SIZE];
};

/* Makes a key pair and a password. Returns 0 or a negative errno. */
int cli_secrets_make(struct cli_secrets *out);

/* Sets the record's password hash, and its public key unless it has a prefix. */
void cli_secrets_apply(const struct cli_secrets *secrets, struct sherd_user *user);

void cli_secrets_wipe(struct cli_secrets *secrets);

/* Makes 32 random bytes as text, as for a password or a jwt_secret. Returns 0 or -EIO. */
int cli_secret_text_make(char out[CLI_SECRET_TEXT_SIZE]);

/* Gives the record a new S3 secret. Returns 0 or -EIO. */
int cli_s3_secret_make(struct sherd_user *user);

struct cli_keyfile {
    const char *user;
    const struct cli_secrets *secrets; /* an empty password is left out */
    /* NULL for a user who can use only gateways: the file then has no keys, only the password. */
    const uint8_t *cluster_key;
    const char *seeds; /* NULL: none */

    /* For nodes only; otherwise NULL and empty. */
    const uint8_t *cluster_secret;
    struct sherd_bytes users; /* an encoded roster */
};

/* Returns 0 or a negative errno; -EEXIST if something has that name. */
int cli_keyfile_write(const char *path, const struct cli_keyfile *keyfile);

/* Writes any other file that holds a secret, with the same guarantees. */
int cli_private_file_write(const char *path, struct sherd_bytes content);

#endif
