#include "client/access/credential.h"

#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

enum { FILE_BYTES_MAX = 1 << 20, Z85_KEY_LENGTH = 40 };

enum field {
    USER,
    CLUSTER_KEY,
    SEEDS,
    CLUSTER_SECRET,
    USERS,
    PASSWORD,
    PUBLIC_KEY,
    SECRET_KEY,
    FIELDS
};

static const struct {
    const char *section, *name;
    bool is_required;
} fields[FIELDS] = {
    [USER] = {"metadata", "user",           true },
    [CLUSTER_KEY] = {"metadata", "cluster-key",    true },
    [SEEDS] = {"metadata", "seeds",          false},
    [CLUSTER_SECRET] = {"metadata", "cluster-secret", false},
    [USERS] = {"metadata", "users",          false},
    [PASSWORD] = {"metadata", "password",       false},
    [PUBLIC_KEY] = {"curve",    "public-key",     true },
    [SECRET_KEY] = {"curve",    "secret-key",     true },
};

/* `section` and `values` point into the text, which is cut into strings in place. */
struct reader {
    const char *path;
    char *error;
    size_t error_size;
    unsigned line;
    const char *section;
    const char *values[FIELDS];
};

__attribute__((format(printf, 3, 4))) static int fail(const struct reader *r, int rc,
                                                      const char *format, ...)
{
    char reason[512];
    va_list args;

    va_start(args, format);
    vsnprintf(reason, sizeof(reason), format, args);
    va_end(args);
    snprintf(r->error, r->error_size, "credential %s: %s", r->path, reason);
    return rc;
}

/* ---- the lines (ZPL, https://rfc.zeromq.org/spec/4/) ---- */

static char *skip_spaces(char *text) { return text + strspn(text, " \t\r"); }

static bool is_line_end(const char *text) { return *text == '\0' || *text == '#'; }

/* Returns the value that `text` begins with, or NULL if its quotes are wrong. */
static const char *cut_value(char *text)
{
    char *end;

    if (*text == '"' || *text == '\'') {
        end = strchr(text + 1, *text);
        if (!end || !is_line_end(skip_spaces(end + 1))) return NULL;
        *end = '\0';
        return text + 1;
    }
    end = text + strcspn(text, "#");
    while (end > text && strchr(" \t\r", end[-1]))
        end--;
    *end = '\0';
    return text;
}

/* Unknown fields are skipped: some are for other readers. */
static int keep_value(struct reader *r, const char *name, const char *value)
{
    for (int i = 0; i < FIELDS; i++) {
        if (strcmp(r->section, fields[i].section) != 0 || strcmp(name, fields[i].name) != 0)
            continue;
        if (r->values[i]) return fail(r, -EINVAL, "line %u repeats %s", r->line, fields[i].name);
        r->values[i] = value;
    }
    return 0;
}

static int read_line(struct reader *r, char *line)
{
    char *name = skip_spaces(line), *name_end = name + strcspn(name, " \t\r=#");
    char *rest = skip_spaces(name_end);
    const char *value = "";

    if (is_line_end(name)) return 0;
    if (!is_line_end(rest)) value = *rest == '=' ? cut_value(skip_spaces(rest + 1)) : NULL;
    if (!value) return fail(r, -EINVAL, "line %u is not of the form name = \"value\"", r->line);
    *name_end = '\0';
    if (name != line) return keep_value(r, name, value);
    r->section = name;
    return 0;
}

static int read_lines(struct reader *r, char *text, size_t size)
{
    static const char byte_order_mark[] = "\xef\xbb\xbf";
    int rc = 0;

    if (strlen(text) != size) return fail(r, -EINVAL, "it is not UTF-8 text");
    if (strncmp(text, byte_order_mark, strlen(byte_order_mark)) == 0)
        text += strlen(byte_order_mark);
    for (r->line = 1; text && rc == 0; r->line++)
        rc = read_line(r, strsep(&text, "\n"));
    return rc;
}

static int check_keys_are_there(const struct reader *r)
{
    int rc = 0;

    if (r->values[PASSWORD] && !r->values[CLUSTER_KEY])
        return fail(
            r, -EINVAL,
            "it holds only a password, so its user can sign in at gateways but cannot connect "
            "to the servers (only gateways enforce a prefix)");
    for (int i = 0; i < FIELDS && rc == 0; i++)
        if (fields[i].is_required && !r->values[i])
            rc = fail(r, -EINVAL,
                      "it has no %s in the section %s; use a file that `sherd cluster init` or "
                      "`sherd user add` wrote",
                      fields[i].name, fields[i].section);
    return rc;
}

/* ---- the values ---- */

static int take_key(const struct reader *r, enum field field, uint8_t *key)
{
    const char *text = r->values[field];

    if (text && strlen(text) == Z85_KEY_LENGTH && zmq_z85_decode(key, text)) return 0;
    return fail(r, -EINVAL, "%s is not a key of %d Z85 characters", fields[field].name,
                Z85_KEY_LENGTH);
}

/* With halves that do not match, every handshake would fail, and nothing would say why. */
static int take_pair(const struct reader *r, enum field public_field, uint8_t *public_key,
                     enum field secret_field, uint8_t *secret_key)
{
    uint8_t derived[SHERD_CURVE_KEY_SIZE];
    int rc = take_key(r, public_field, public_key);

    if (rc < 0 || !r->values[secret_field]) return rc;
    rc = take_key(r, secret_field, secret_key);
    if (rc < 0) return rc;
    if (crypto_scalarmult_base(derived, secret_key) == 0 &&
        memcmp(derived, public_key, sizeof(derived)) == 0)
        return 0;
    return fail(r, -EINVAL, "%s does not belong to %s", fields[secret_field].name,
                fields[public_field].name);
}

static int take_user(const struct reader *r, char user[SHERD_USER_NAME_SIZE])
{
    const char *name = r->values[USER] ? r->values[USER] : "";
    bool is_valid =
        *name != '\0' && strlcpy(user, name, SHERD_USER_NAME_SIZE) < SHERD_USER_NAME_SIZE;

    for (; *name != '\0'; name++)
        is_valid = is_valid && *name > ' ' && *name <= '~';
    return is_valid ? 0 : fail(r, -EINVAL, "user is not a valid name");
}

static int take_seeds(const struct reader *r, struct sherd_credential *out)
{
    if (!r->values[SEEDS] || r->values[SEEDS][0] == '\0') return 0;
    out->seeds = strdup(r->values[SEEDS]);
    return out->seeds ? 0 : fail(r, -ENOMEM, "out of memory");
}

static int take_users(const struct reader *r, struct sherd_credential *out)
{
    size_t length = r->values[USERS] ? strlen(r->values[USERS]) : 0;

    if (length == 0) return 0;
    out->users = malloc(length);
    if (!out->users) return fail(r, -ENOMEM, "out of memory");
    if (sodium_base642bin(out->users, length, r->values[USERS], length, NULL, &out->users_size,
                          NULL, sodium_base64_VARIANT_ORIGINAL) != 0)
        return fail(r, -EINVAL, "users is not valid base64");
    return 0;
}

int sherd_credential_parse(char *text, size_t size, const char *path, struct sherd_credential *out,
                           char *error, size_t error_size)
{
    struct reader r = {.path = path, .error_size = error_size, .section = ""};
    struct sherd_keys *keys = &out->keys;
    int rc;

    r.error = error;
    *out = (struct sherd_credential){0};
    rc = read_lines(&r, text, size);
    if (rc == 0) rc = check_keys_are_there(&r);
    if (rc == 0) rc = take_user(&r, out->user);
    if (rc == 0) rc = take_pair(&r, PUBLIC_KEY, keys->public_key, SECRET_KEY, keys->secret_key);
    if (rc == 0)
        rc = take_pair(&r, CLUSTER_KEY, keys->cluster_key, CLUSTER_SECRET, out->cluster_secret);
    if (rc == 0) rc = take_seeds(&r, out);
    if (rc == 0) rc = take_users(&r, out);
    out->is_node = r.values[CLUSTER_SECRET] != NULL;
    if (rc < 0) sherd_credential_fini(out);
    return rc;
}

/* ---- the file ---- */

static int fail_with_errno(const struct reader *r)
{
    int cause = errno;
    bool is_reported = cause == ENOENT || cause == EACCES || cause == ENOMEM || cause == EMFILE;

    return fail(r, is_reported ? -cause : -EINVAL, "%s", strerror(cause));
}

/* `text` has space for FILE_BYTES_MAX bytes and one more. */
static int read_text(const struct reader *r, int fd, char *text, size_t *size)
{
    struct stat status;
    ssize_t got;

    if (fstat(fd, &status) < 0) return fail_with_errno(r);
    if (S_ISREG(status.st_mode) && (status.st_mode & (S_IROTH | S_IWOTH)))
        return fail(r, -EACCES, "every user of this machine has access to it; run `chmod 600 %s`",
                    r->path);
    while ((got = read(fd, text + *size, FILE_BYTES_MAX + 1 - *size)) != 0) {
        if (got < 0 && errno != EINTR) return fail_with_errno(r);
        if (got > 0) *size += (size_t)got;
        if (*size > FILE_BYTES_MAX) return fail(r, -EINVAL, "it is too large to be a credential");
    }
    text[*size] = '\0';
    return 0;
}

/* *text is the caller's, for freezero(), also after a failure. */
static int read_file(const struct reader *r, char **text, size_t *size)
{
    int fd = open(r->path, O_RDONLY | O_CLOEXEC), rc;

    if (fd < 0) return fail_with_errno(r);
    *text = malloc(FILE_BYTES_MAX + 1);
    rc = *text ? read_text(r, fd, *text, size) : fail(r, -ENOMEM, "out of memory");
    close(fd);
    return rc;
}

int sherd_credential_load(const char *path, struct sherd_credential *out, char *error,
                          size_t error_size)
{
    const struct reader r = {.path = path, .error = error, .error_size = error_size};
    size_t size = 0;
    char *text = NULL;
    int rc = read_file(&r, &text, &size);

    *out = (struct sherd_credential){0};
    if (rc == 0 && text) rc = sherd_credential_parse(text, size, path, out, error, error_size);
    freezero(text, size);
    return rc;
}

static int take_password(const struct reader *r, struct sherd_login *out)
{
    if (!r->values[PASSWORD] || r->values[PASSWORD][0] == '\0')
        return fail(r, -EINVAL, "it has no password, which a gateway asks for");
    if (strlcpy(out->password, r->values[PASSWORD], sizeof(out->password)) < sizeof(out->password))
        return 0;
    return fail(r, -EINVAL, "its password is too long");
}

int sherd_credential_load_login(const char *path, struct sherd_login *out, char *error,
                                size_t error_size)
{
    struct reader r = {.path = path, .error_size = error_size, .section = ""};
    size_t size = 0;
    char *text = NULL;

    r.error = error;

    int rc = read_file(&r, &text, &size);

    if (rc == 0 && text) rc = read_lines(&r, text, size);
    if (rc == 0) rc = take_user(&r, out->user);
    if (rc == 0) rc = take_password(&r, out);
    freezero(text, size);
    return rc;
}

void sherd_credential_fini(struct sherd_credential *credential)
{
    free(credential->seeds);
    freezero(credential->users, credential->users_size);
    explicit_bzero(credential, sizeof(*credential));
}
