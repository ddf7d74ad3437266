/* tls.h - the gateway's certificate, and TLS for the connections of connection.h.
 *
 * It uses GnuTLS, because libmicrohttpd does. A process has one certificate, since the library's
 * callback for it takes no argument of ours. Only the main thread opens, reloads and closes it. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_TLS_H
#define SHERD_CLIENT_GATEWAY_CORE_TLS_H

#include <gnutls/abstract.h>
#include <sys/types.h>

#define GATEWAY_TLS_PRIORITIES "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-RSA:-SHA1"

struct gateway_tls;
struct gateway_tls_session;

/* The paths are borrowed. Returns NULL after it has logged the reason. */
struct gateway_tls *gateway_tls_open(const char *cert_path, const char *key_path);
void gateway_tls_close(struct gateway_tls *tls);

/* Reads the files again, for new connections. If they are bad, the certificate in use stays. */
void gateway_tls_reload(struct gateway_tls *tls);

/* Whether this socket is to be encrypted: `tls` is not NULL, and it is no Unix socket. */
bool gateway_tls_covers(const struct gateway_tls *tls, int fd);

gnutls_certificate_retrieve_function2 gateway_tls_pick_certificate;

/* Neither closes the socket. NULL: no memory. */
struct gateway_tls_session *gateway_tls_session_new(const struct gateway_tls *tls, int fd);
void gateway_tls_session_free(struct gateway_tls_session *session);

/* As recv() and send() on a non-blocking socket. Receiving does the handshake, and leaves nothing
 * buffered if `size` is at least 16 KiB. After a short send, the next must begin with the rest. */
ssize_t gateway_tls_receive(struct gateway_tls_session *session, char *data, size_t size);
ssize_t gateway_tls_send(struct gateway_tls_session *session, const char *data, size_t size);

/* Whether the handshake waits for the socket to become writable. NULL is allowed. */
bool gateway_tls_is_blocked(const struct gateway_tls_session *session);

/* Tells the client that nothing more will be sent. */
void gateway_tls_end(struct gateway_tls_session *session);

#endif
