/* certificates.h - a certificate authority for one cluster's etcd.
 *
 * etcd admits whoever has a certificate of this authority, so it signs nothing else. Like the
 * cluster's other keys, the certificates do not expire. All files are written as by
 * cli_private_file_write(), and all functions return 0 or a negative errno. */
#ifndef SHERD_CLIENT_CLI_ACCESS_CERTIFICATES_H
#define SHERD_CLIENT_CLI_ACCESS_CERTIFICATES_H

struct cli_authority;

#define CLI_NO_GNUTLS "cannot load libgnutls.so.30 to make certificates; install libgnutls30"

/* Returns 0 or a negative errno, which is -ELIBACC if libgnutls.so.30 cannot be loaded. */
int cli_authority_new(struct cli_authority **out);

/* NULL is allowed. */
void cli_authority_free(struct cli_authority *authority);

/* Writes DIR/etcd-ca.pem, and with `has_key` also etcd-ca.key. */
int cli_authority_write(const struct cli_authority *authority, const char *dir, bool has_key);

/* Writes a new certificate and its key as DIR/NAME.pem and NAME.key. It is a client's, and unless
 * `host` is NULL also that of a server at this name or address, which may have brackets. */
int cli_authority_issue(const struct cli_authority *authority, const char *dir, const char *name,
                        const char *host);

#endif
