#include "client/cli/access/keyfile.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zmq.h>

#include "client/base/write_all.h"

enum { SECRET_BYTES = 32, Z85_KEY_SIZE = 41 };

int cli_secret_text_make(char out[CLI_SECRET_TEXT_SIZE])
{
    uint8_t bytes[SECRET_BYTES];

    if (sodium_init() < 0) return -EIO;
    do { /* other programs would take a leading '-' for an option */
        randombytes_buf(bytes, sizeof(bytes));
        sodium_bin2base64(out, CLI_SECRET_TEXT_SIZE, bytes, sizeof(bytes),
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    } while (out[0] == '-');
    sodium_memzero(bytes, sizeof(bytes));
    return 0;
}

int cli_s3_secret_make(struct sherd_user *user)
{
    static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    if (sodium_init() < 0) return -EIO;
    for (size_t i = 0; i < SHERD_S3_SECRET_SIZE - 1; i++)
        user->s3_secret[i] = alphabet[randombytes_uniform(sizeof(alphabet) - 1)];
    user->s3_secret[SHERD_S3_SECRET_SIZE - 1] = '\0';
    return 0;
}

int cli_secrets_make(struct cli_secrets *out)
{
    if (!zmq_has("curve")) return -ENOTSUP;
    /* ZeroMQ's CURVE keys are those of crypto_box. */
    if (sodium_init() < 0 || crypto_box_keypair(out->public_key, out->secret_key) != 0) return -EIO;
    return cli_secret_text_make(out->password);
}

void cli_secrets_apply(const struct cli_secrets *secrets, struct sherd_user *user)
{
    struct sherd_bytes password = {secrets->password, strlen(secrets->password)};

    memset(user->public_key, 0, sizeof(user->public_key));
    memset(user->password_hash, 0, sizeof(user->password_hash));
    if (user->prefix[0] == '\0')
        memcpy(user->public_key, secrets->public_key, sizeof(user->public_key));
    if (password.size > 0) sherd_password_hash(password, user->password_hash);
}

void cli_secrets_wipe(struct cli_secrets *secrets) { sodium_memzero(secrets, sizeof(*secrets)); }

static int sync_folder_of(const char *path)
{
    char *copy = strdup(path);
    int fd, rc = 0;

    if (copy == NULL) return -ENOMEM;
    fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0) { /* a folder may be writable without being readable */
        if (fsync(fd) != 0 && errno != EINVAL) rc = -errno;
        close(fd);
    }
    free(copy);
    return rc;
}

int cli_private_file_write(const char *path, struct sherd_bytes content)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600), rc;

    if (fd < 0) return -errno;
    rc = sherd_write_all(fd, content.data, content.size);
    if (rc == 0 && fsync(fd) != 0) rc = -errno;
    if (close(fd) != 0 && rc == 0) rc = -errno;
    if (rc == 0) rc = sync_folder_of(path);
    if (rc != 0) unlink(path);
    return rc;
}

static void print_field(FILE *out, const char *name, const char *value)
{
    if (value != NULL && value[0] != '\0') (void)fprintf(out, "    %s = \"%s\"\n", name, value);
}

static void print_key(FILE *out, const char *name, const uint8_t *key)
{
    char text[Z85_KEY_SIZE];

    if (key == NULL) return;
    print_field(out, name, zmq_z85_encode(text, key, SHERD_CURVE_KEY_SIZE));
    sodium_memzero(text, sizeof(text));
}

static int print_users(FILE *out, struct sherd_bytes users)
{
    size_t size = sodium_base64_encoded_len(users.size, sodium_base64_VARIANT_ORIGINAL);
    char *text;

    if (users.size == 0) return 0;
    text = malloc(size);
    if (text == NULL) return -ENOMEM;
    sodium_bin2base64(text, size, users.data, users.size, sodium_base64_VARIANT_ORIGINAL);
    print_field(out, "users", text);
    free(text);
    return 0;
}

/* zcert_save() would overwrite a file, and does not report a write that fails. */
static int print_keyfile(FILE *out, const struct cli_keyfile *keyfile)
{
    int rc;

    (void)fputs("# A credential of sherd. Keep this file secret.\nmetadata\n", out);
    print_field(out, "user", keyfile->user);
    print_key(out, "cluster-key", keyfile->cluster_key);
    print_field(out, "seeds", keyfile->seeds);
    print_field(out, "password", keyfile->secrets->password);
    print_key(out, "cluster-secret", keyfile->cluster_secret);
    rc = print_users(out, keyfile->users);
    if (keyfile->cluster_key != NULL) {
        (void)fputs("curve\n", out);
        print_key(out, "public-key", keyfile->secrets->public_key);
        print_key(out, "secret-key", keyfile->secrets->secret_key);
    }
    return ferror(out) ? -ENOMEM : rc;
}

int cli_keyfile_write(const char *path, const struct cli_keyfile *keyfile)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    int rc;

    if (out == NULL) return -ENOMEM;
    rc = print_keyfile(out, keyfile);
    if (fclose(out) != 0) rc = -ENOMEM;
    if (rc == 0) rc = cli_private_file_write(path, (struct sherd_bytes){text, size});
    if (text != NULL) sodium_memzero(text, size);
    free(text);
    return rc;
}
