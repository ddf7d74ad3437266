#include "client/gateway/core/tls.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "client/base/log.h"
#include "client/base/refusals.h"

enum { CHAIN_MAX = 16, RECORD_BYTES_MAX = 16 << 10 };

/* One that is replaced stays until the end, because a handshake may still use it. */
struct certificate {
    gnutls_pcert_st chain[CHAIN_MAX];
    unsigned length;
    gnutls_privkey_t key;
    struct certificate *replaced;
};

struct gateway_tls {
    const char *cert_path, *key_path;
    gnutls_certificate_credentials_t credentials;
    gnutls_priority_t priorities;
};

struct gateway_tls_session {
    gnutls_session_t gnutls;
    int fd;
    bool is_established, is_blocked, has_eof;
};

static struct certificate *_Atomic current;

/* The certificate */

static void free_certificate(struct certificate *c)
{
    for (unsigned i = 0; i < c->length; i++)
        gnutls_pcert_deinit(&c->chain[i]);
    if (c->key) gnutls_privkey_deinit(c->key);
    free(c);
}

static int copy_chain(gnutls_certificate_credentials_t from, struct certificate *c)
{
    gnutls_x509_crt_t *chain = NULL;
    unsigned length = 0;
    int rc = gnutls_certificate_get_x509_crt(from, 0, &chain, &length);

    if (rc < 0) return rc;
    for (unsigned i = 0; i < length; i++) {
        if (i == CHAIN_MAX) rc = GNUTLS_E_CONSTRAINT_ERROR;
        if (rc >= 0) rc = gnutls_pcert_import_x509(&c->chain[i], chain[i], 0);
        if (rc >= 0) c->length++;
        gnutls_x509_crt_deinit(chain[i]);
    }
    gnutls_free(chain);
    return rc;
}

static int copy_key(gnutls_certificate_credentials_t from, struct certificate *c)
{
    gnutls_x509_privkey_t key = NULL;
    int rc = gnutls_certificate_get_x509_key(from, 0, &key);

    if (rc < 0) return rc;
    rc = gnutls_privkey_init(&c->key);
    if (rc >= 0) rc = gnutls_privkey_import_x509(c->key, key, GNUTLS_PRIVKEY_IMPORT_COPY);
    gnutls_x509_privkey_deinit(key);
    return rc;
}

/* The files are read into credentials of their own, which checks that key and certificate match. */
static bool load(const struct gateway_tls *tls)
{
    struct certificate *c = calloc(1, sizeof(*c));
    gnutls_certificate_credentials_t read = NULL;
    int rc = c ? gnutls_certificate_allocate_credentials(&read) : GNUTLS_E_MEMORY_ERROR;

    if (rc >= 0)
        rc = gnutls_certificate_set_x509_key_file(read, tls->cert_path, tls->key_path,
                                                  GNUTLS_X509_FMT_PEM);
    if (rc >= 0) rc = copy_chain(read, c);
    if (rc >= 0) rc = copy_key(read, c);
    if (read) gnutls_certificate_free_credentials(read);
    if (rc < 0 || !c) {
        log_error("cannot use the certificate %s with the key %s: %s", tls->cert_path,
                  tls->key_path, gnutls_strerror(rc));
        if (c) free_certificate(c);
        return false;
    }
    c->replaced = current;
    current = c;
    return true;
}

/* NOLINTNEXTLINE(readability-function-size): GnuTLS dictates the parameters. */
int gateway_tls_pick_certificate(gnutls_session_t session, const gnutls_datum_t *authorities,
                                 int authority_count, const gnutls_pk_algorithm_t *algorithms,
                                 int algorithm_count, gnutls_pcert_st **chain, unsigned *length,
                                 gnutls_privkey_t *key)
{
    struct certificate *c = current;

    (void)session, (void)authorities, (void)authority_count;
    (void)algorithms, (void)algorithm_count;
    *chain = c->chain;
    *length = c->length;
    *key = c->key;
    return 0;
}

struct gateway_tls *gateway_tls_open(const char *cert_path, const char *key_path)
{
    struct gateway_tls *tls = calloc(1, sizeof(*tls));
    int rc =
        tls ? gnutls_certificate_allocate_credentials(&tls->credentials) : GNUTLS_E_MEMORY_ERROR;

    if (rc >= 0) rc = gnutls_priority_init(&tls->priorities, GATEWAY_TLS_PRIORITIES, NULL);
    if (rc < 0 || !tls) {
        log_error("cannot set up TLS: %s", gnutls_strerror(rc));
    } else {
        gnutls_certificate_set_retrieve_function2(tls->credentials, gateway_tls_pick_certificate);
        tls->cert_path = cert_path;
        tls->key_path = key_path;
        if (load(tls)) return tls;
    }
    gateway_tls_close(tls);
    return NULL;
}

void gateway_tls_reload(struct gateway_tls *tls)
{
    if (load(tls))
        log_info("new connections get the certificate that is now in %s", tls->cert_path);
    else
        log_warn("the previous certificate stays in use");
}

void gateway_tls_close(struct gateway_tls *tls)
{
    if (!tls) return;
    while (current) {
        struct certificate *c = current;

        current = c->replaced;
        free_certificate(c);
    }
    if (tls->priorities) gnutls_priority_deinit(tls->priorities);
    if (tls->credentials) gnutls_certificate_free_credentials(tls->credentials);
    free(tls);
}

bool gateway_tls_covers(const struct gateway_tls *tls, int fd)
{
    int domain = AF_INET;
    socklen_t size = sizeof(domain);

    if (!tls) return false;
    getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &size);
    return domain != AF_UNIX;
}

/* Sessions */

/* Many clients shut their socket down without ending the session. GnuTLS must not see that, because
 * it would then refuse to send their replies. The protocols know an incomplete request anyway. */
static ssize_t pull(gnutls_transport_ptr_t context, void *data, size_t size)
{
    struct gateway_tls_session *s = context;
    ssize_t got = recv(s->fd, data, size, 0);

    if (got != 0) return got;
    s->has_eof = true;
    errno = EAGAIN;
    return -1;
}

struct gateway_tls_session *gateway_tls_session_new(const struct gateway_tls *tls, int fd)
{
    struct gateway_tls_session *s = calloc(1, sizeof(*s));

    if (!s || gnutls_init(&s->gnutls, GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL) < 0) {
        free(s);
        return NULL;
    }
    if (gnutls_priority_set(s->gnutls, tls->priorities) < 0 ||
        gnutls_credentials_set(s->gnutls, GNUTLS_CRD_CERTIFICATE, tls->credentials) < 0) {
        gateway_tls_session_free(s);
        return NULL;
    }
    s->fd = fd;
    gnutls_transport_set_int(s->gnutls, fd);
    gnutls_transport_set_ptr2(s->gnutls, s, gnutls_transport_get_ptr(s->gnutls));
    gnutls_transport_set_pull_function(s->gnutls, pull);
    return s;
}

void gateway_tls_session_free(struct gateway_tls_session *s)
{
    if (!s) return;
    gnutls_deinit(s->gnutls);
    free(s);
}

/* Turns a result of GnuTLS that is not positive into one of a system call. */
static ssize_t result_of(ssize_t rc)
{
    if (rc == 0) return 0;
    errno = rc == GNUTLS_E_AGAIN || rc == GNUTLS_E_INTERRUPTED ? EAGAIN : EPROTO;
    return -1;
}

static int shake_hands(struct gateway_tls_session *s)
{
    static struct sherd_refusals refusals;
    int rc = gnutls_handshake(s->gnutls);

    s->is_established = rc == 0;
    s->is_blocked = rc == GNUTLS_E_AGAIN && gnutls_record_get_direction(s->gnutls) == 1;
    if (gnutls_error_is_fatal(rc)) {
        gnutls_alert_send_appropriate(s->gnutls, rc);
        sherd_refusals_add(&refusals, "a TLS handshake failed: %s", gnutls_strerror(rc));
    }
    return rc;
}

ssize_t gateway_tls_receive(struct gateway_tls_session *s, char *data, size_t size)
{
    ssize_t rc = s->is_established ? 0 : shake_hands(s);
    size_t got = 0;

    if (rc < 0) return s->has_eof ? 0 : result_of(rc);
    do {
        rc = gnutls_record_recv(s->gnutls, data + got, size - got);
        if (rc > 0) got += (size_t)rc;
    } while (rc == RECORD_BYTES_MAX && size - got >= RECORD_BYTES_MAX);
    return got != 0 || s->has_eof ? (ssize_t)got : result_of(rc);
}

ssize_t gateway_tls_send(struct gateway_tls_session *s, const char *data, size_t size)
{
    size_t sent = 0;
    ssize_t rc = 0;

    while (sent < size && (rc = gnutls_record_send(s->gnutls, data + sent, size - sent)) > 0)
        sent += (size_t)rc;
    return sent != 0 ? (ssize_t)sent : result_of(rc);
}

bool gateway_tls_is_blocked(const struct gateway_tls_session *s) { return s && s->is_blocked; }

void gateway_tls_end(struct gateway_tls_session *s)
{
    if (s->is_established) gnutls_bye(s->gnutls, GNUTLS_SHUT_WR);
    s->is_blocked = false;
}
