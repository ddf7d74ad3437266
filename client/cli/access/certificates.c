#include "client/cli/access/certificates.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <gnutls/x509.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/access/keyfile.h"

enum { SERIAL_SIZE = 16, KEY_ID_SIZE = 64, PEM_SIZE = 4096, CLOCK_SKEW_S = 24 * 60 * 60 };

/* GnuTLS is loaded only when certificates are made. Linking it would make every command wait for
 * it and for the seven libraries that it needs. */
#define X509_FUNCTION_MAP(X)     \
    X(crt_deinit)                \
    X(crt_export)                \
    X(crt_get_key_id)            \
    X(crt_init)                  \
    X(crt_set_activation_time)   \
    X(crt_set_basic_constraints) \
    X(crt_set_dn_by_oid)         \
    X(crt_set_expiration_time)   \
    X(crt_set_key)               \
    X(crt_set_key_purpose_oid)   \
    X(crt_set_key_usage)         \
    X(crt_set_serial)            \
    X(crt_set_subject_alt_name)  \
    X(crt_set_subject_key_id)    \
    X(crt_set_version)           \
    X(crt_sign2)                 \
    X(privkey_deinit)            \
    X(privkey_export_pkcs8)      \
    X(privkey_generate)          \
    X(privkey_init)

static struct {
#define X(name) typeof(gnutls_x509_##name) *(name);
    X509_FUNCTION_MAP(X)
#undef X
} x509;

static void *find(void *library, const char *name, bool *has_all)
{
    void *function = dlsym(library, name);

    if (function == NULL) *has_all = false;
    return function;
}

static bool load_gnutls(void)
{
    void *library = dlopen("libgnutls.so.30", RTLD_LAZY);
    bool has_all = true;

    if (library == NULL) return false;
#define X(name) *(void **)&x509.name = find(library, "gnutls_x509_" #name, &has_all);
    X509_FUNCTION_MAP(X)
#undef X
    return has_all;
}

struct pair {
    gnutls_x509_crt_t certificate;
    gnutls_x509_privkey_t key;
};

struct cli_authority {
    struct pair own;
};

static void pair_fini(struct pair *pair)
{
    if (pair->certificate != NULL) x509.crt_deinit(pair->certificate);
    if (pair->key != NULL) x509.privkey_deinit(pair->key);
}

/* Makes a key and an unsigned certificate for it. The caller finishes *pair in every case.
 * It has no common name, because etcd's JSON gateway refuses one once etcd has users. */
static bool pair_init(struct pair *pair, const char *name)
{
    uint8_t serial[SERIAL_SIZE], id[KEY_ID_SIZE];
    size_t id_size = sizeof(id);

    if (x509.privkey_init(&pair->key) < 0 || x509.crt_init(&pair->certificate) < 0 ||
        x509.privkey_generate(pair->key, GNUTLS_PK_ECDSA,
                              GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0) < 0)
        return false;
    randombytes_buf(serial, sizeof(serial));
    serial[0] = (serial[0] & 0x3f) | 0x40; /* DER wants it positive, with no leading zero */

    gnutls_x509_crt_t c = pair->certificate;
    return x509.crt_set_version(c, 3) >= 0 && x509.crt_set_key(c, pair->key) >= 0 &&
           x509.crt_set_serial(c, serial, sizeof(serial)) >= 0 &&
           x509.crt_set_activation_time(c, time(NULL) - CLOCK_SKEW_S) >= 0 &&
           x509.crt_set_expiration_time(c, (time_t)-1) >= 0 &&
           x509.crt_set_dn_by_oid(c, GNUTLS_OID_X520_ORGANIZATION_NAME, 0, name,
                                  (unsigned)strlen(name)) >= 0 &&
           x509.crt_get_key_id(c, 0, id, &id_size) >= 0 &&
           x509.crt_set_subject_key_id(c, id, id_size) >= 0;
}

static bool sign(const struct pair *issuer, gnutls_x509_crt_t c, unsigned usage)
{
    bool is_authority = c == issuer->certificate;

    return x509.crt_set_basic_constraints(c, is_authority, is_authority ? 0 : -1) >= 0 &&
           x509.crt_set_key_usage(c, usage) >= 0 &&
           x509.crt_sign2(c, issuer->certificate, issuer->key, GNUTLS_DIG_SHA256, 0) >= 0;
}

static bool add_host(gnutls_x509_crt_t c, const char *host)
{
    char bare[INET6_ADDRSTRLEN] = "";
    uint8_t address[sizeof(struct in6_addr)];
    unsigned size = 0;

    if (inet_pton(AF_INET, host, address) == 1) size = sizeof(struct in_addr);
    if (sscanf(host, "[%45[^]]", bare) == 1 && inet_pton(AF_INET6, bare, address) == 1)
        size = sizeof(struct in6_addr);
    if (size != 0)
        return x509.crt_set_subject_alt_name(c, GNUTLS_SAN_IPADDRESS, address, size,
                                             GNUTLS_FSAN_APPEND) >= 0;
    return x509.crt_set_subject_alt_name(c, GNUTLS_SAN_DNSNAME, host, (unsigned)strlen(host),
                                         GNUTLS_FSAN_APPEND) >= 0;
}

/* etcd checks a peer's certificate against the address that the peer connects from. Between members
 * on one machine, that can be 127.0.0.1. */
static bool make_server(gnutls_x509_crt_t c, const char *host)
{
    return x509.crt_set_key_purpose_oid(c, GNUTLS_KP_TLS_WWW_SERVER, 0) >= 0 && add_host(c, host) &&
           (strcmp(host, "127.0.0.1") == 0 || add_host(c, "127.0.0.1"));
}

static int write_part(const struct pair *pair, const char *dir, const char *name, bool is_key)
{
    char path[PATH_MAX];
    char text[PEM_SIZE];
    size_t size = sizeof(text);
    int rc = is_key ? x509.privkey_export_pkcs8(pair->key, GNUTLS_X509_FMT_PEM, NULL,
                                                GNUTLS_PKCS_PLAIN, text, &size)
                    : x509.crt_export(pair->certificate, GNUTLS_X509_FMT_PEM, text, &size);

    if (rc < 0) return -ENOMEM;
    (void)snprintf(path, sizeof(path), "%s/%s.%s", dir, name, is_key ? "key" : "pem");
    rc = cli_private_file_write(path, (struct sherd_bytes){text, strnlen(text, size)});
    sodium_memzero(text, sizeof(text));
    return rc;
}

int cli_authority_new(struct cli_authority **out)
{
    if (!load_gnutls()) return -ELIBACC;
    if (sodium_init() < 0) return -EIO;

    struct cli_authority *authority = calloc(1, sizeof(*authority));

    if (authority == NULL) return -ENOMEM;
    if (!pair_init(&authority->own, "sherd etcd authority") ||
        !sign(&authority->own, authority->own.certificate, GNUTLS_KEY_KEY_CERT_SIGN)) {
        cli_authority_free(authority);
        return -EIO;
    }
    *out = authority;
    return 0;
}

void cli_authority_free(struct cli_authority *authority)
{
    if (authority != NULL) pair_fini(&authority->own);
    free(authority);
}

int cli_authority_write(const struct cli_authority *authority, const char *dir, bool has_key)
{
    int rc = write_part(&authority->own, dir, "etcd-ca", false);

    return rc == 0 && has_key ? write_part(&authority->own, dir, "etcd-ca", true) : rc;
}

int cli_authority_issue(const struct cli_authority *authority, const char *dir, const char *name,
                        const char *host)
{
    struct pair pair = {0};
    bool is_made =
        pair_init(&pair, name) &&
        x509.crt_set_key_purpose_oid(pair.certificate, GNUTLS_KP_TLS_WWW_CLIENT, 0) >= 0 &&
        (host == NULL || make_server(pair.certificate, host)) &&
        sign(&authority->own, pair.certificate, GNUTLS_KEY_DIGITAL_SIGNATURE);
    int rc = is_made ? write_part(&pair, dir, name, false) : -EIO;

    if (rc == 0) rc = write_part(&pair, dir, name, true);
    pair_fini(&pair);
    return rc;
}
