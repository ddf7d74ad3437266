#include "client/cli/access/certificates.h"

#include <arpa/inet.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/access/keyfile.h"

enum { SERIAL_SIZE = 16, KEY_ID_SIZE = 64, CLOCK_SKEW_S = 24 * 60 * 60 };

struct pair {
    gnutls_x509_crt_t certificate;
    gnutls_x509_privkey_t key;
};

struct cli_authority {
    struct pair own;
};

static void pair_fini(struct pair *pair)
{
    if (pair->certificate != NULL) gnutls_x509_crt_deinit(pair->certificate);
    if (pair->key != NULL) gnutls_x509_privkey_deinit(pair->key);
}

/* Makes a key and an unsigned certificate for it. The caller finishes *pair in every case.
 * It has no common name, because etcd's JSON gateway refuses one once etcd has users. */
static bool pair_init(struct pair *pair, const char *name)
{
    uint8_t serial[SERIAL_SIZE], id[KEY_ID_SIZE];
    size_t id_size = sizeof(id);

    if (gnutls_x509_privkey_init(&pair->key) < 0 || gnutls_x509_crt_init(&pair->certificate) < 0 ||
        gnutls_x509_privkey_generate(pair->key, GNUTLS_PK_ECDSA,
                                     GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0) < 0 ||
        gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof(serial)) < 0)
        return false;
    serial[0] = (serial[0] & 0x3f) | 0x40; /* DER wants it positive, with no leading zero */

    gnutls_x509_crt_t c = pair->certificate;
    return gnutls_x509_crt_set_version(c, 3) >= 0 && gnutls_x509_crt_set_key(c, pair->key) >= 0 &&
           gnutls_x509_crt_set_serial(c, serial, sizeof(serial)) >= 0 &&
           gnutls_x509_crt_set_activation_time(c, time(NULL) - CLOCK_SKEW_S) >= 0 &&
           gnutls_x509_crt_set_expiration_time(c, (time_t)-1) >= 0 &&
           gnutls_x509_crt_set_dn_by_oid(c, GNUTLS_OID_X520_ORGANIZATION_NAME, 0, name,
                                         (unsigned)strlen(name)) >= 0 &&
           gnutls_x509_crt_get_key_id(c, 0, id, &id_size) >= 0 &&
           gnutls_x509_crt_set_subject_key_id(c, id, id_size) >= 0;
}

static bool sign(const struct pair *issuer, gnutls_x509_crt_t c, unsigned usage)
{
    bool is_authority = c == issuer->certificate;

    return gnutls_x509_crt_set_basic_constraints(c, is_authority, is_authority ? 0 : -1) >= 0 &&
           gnutls_x509_crt_set_key_usage(c, usage) >= 0 &&
           gnutls_x509_crt_sign2(c, issuer->certificate, issuer->key, GNUTLS_DIG_SHA256, 0) >= 0;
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
        return gnutls_x509_crt_set_subject_alt_name(c, GNUTLS_SAN_IPADDRESS, address, size,
                                                    GNUTLS_FSAN_APPEND) >= 0;
    return gnutls_x509_crt_set_subject_alt_name(c, GNUTLS_SAN_DNSNAME, host, (unsigned)strlen(host),
                                                GNUTLS_FSAN_APPEND) >= 0;
}

/* etcd checks a peer's certificate against the address that the peer connects from. Between members
 * on one machine, that can be 127.0.0.1. */
static bool make_server(gnutls_x509_crt_t c, const char *host)
{
    return gnutls_x509_crt_set_key_purpose_oid(c, GNUTLS_KP_TLS_WWW_SERVER, 0) >= 0 &&
           add_host(c, host) && (strcmp(host, "127.0.0.1") == 0 || add_host(c, "127.0.0.1"));
}

static int write_part(const struct pair *pair, const char *dir, const char *name, bool is_key)
{
    char path[PATH_MAX];
    gnutls_datum_t text;
    int rc = is_key ? gnutls_x509_privkey_export2_pkcs8(pair->key, GNUTLS_X509_FMT_PEM, NULL,
                                                        GNUTLS_PKCS_PLAIN, &text)
                    : gnutls_x509_crt_export2(pair->certificate, GNUTLS_X509_FMT_PEM, &text);

    if (rc < 0) return -ENOMEM;
    (void)snprintf(path, sizeof(path), "%s/%s.%s", dir, name, is_key ? "key" : "pem");
    rc = cli_private_file_write(path, (struct sherd_bytes){text.data, text.size});
    gnutls_memset(text.data, 0, text.size);
    gnutls_free(text.data);
    return rc;
}

int cli_authority_new(struct cli_authority **out)
{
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
        gnutls_x509_crt_set_key_purpose_oid(pair.certificate, GNUTLS_KP_TLS_WWW_CLIENT, 0) >= 0 &&
        (host == NULL || make_server(pair.certificate, host)) &&
        sign(&authority->own, pair.certificate, GNUTLS_KEY_DIGITAL_SIGNATURE);
    int rc = is_made ? write_part(&pair, dir, name, false) : -EIO;

    if (rc == 0) rc = write_part(&pair, dir, name, true);
    pair_fini(&pair);
    return rc;
}
