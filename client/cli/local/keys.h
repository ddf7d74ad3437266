/* keys.h - the files that only a local cluster with keys has.
 *
 * These are DIR/node-N.key, admin.key, gateway.key, gateway.conf, and jwt.conf with the secret for
 * tokens. Only their owner may read them. */
#ifndef SHERD_CLIENT_CLI_LOCAL_KEYS_H
#define SHERD_CLIENT_CLI_LOCAL_KEYS_H

#include "client/cli/place.h"

/* The lines by which cluster.conf uses them, so that its clients act as the administrator. */
#define CLI_KEYS_CONF_LINES "credential = \"admin.key\"\ninclude(\"jwt.conf\")\n"

/* Whether one of these files exists already; `out` then has its path. */
bool cli_keys_find(const char *dir, unsigned node_count, char out[CLI_PATH_SIZE]);

/* Writes all of them or none, for the nodes of `conf`. Returns 0 or a negative errno. */
int cli_keys_write(const char *dir, const struct sherd_conf *conf);

bool cli_keys_exist(const char *dir);
void cli_keys_remove(const char *dir, unsigned node_count);

#endif
