/* keyset.h - all secrets that a cluster begins with.
 *
 * These are the cluster key, a key pair for each node ("node-0" and so on), the users "admin" and
 * "gateway", and a secret for tokens. Each node's credential carries the roster of these users, so
 * that the servers admit each other and the administrator from their first start. */
#ifndef SHERD_CLIENT_CLI_ACCESS_KEYSET_H
#define SHERD_CLIENT_CLI_ACCESS_KEYSET_H

#include "client/base/conf.h"

struct cli_keyset;

/* Makes keys for the nodes of `conf`. Returns 0 or a negative errno. */
int cli_keyset_new(const struct sherd_conf *conf, struct cli_keyset **out);

/* Wipes the secrets. NULL is allowed. */
void cli_keyset_free(struct cli_keyset *set);

/* These write a credential, and return what cli_keyfile_write() does. */
int cli_keyset_write_node(const struct cli_keyset *set, size_t node, const char *path);
int cli_keyset_write_admin(const struct cli_keyset *set, const char *path);
int cli_keyset_write_gateway(const struct cli_keyset *set, const char *path);

const char *cli_keyset_jwt_secret(const struct cli_keyset *set);

#endif
