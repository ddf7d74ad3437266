/* bundle.h - the folder that `cluster init` writes, with a folder for each place of use.
 *
 *   cluster.conf                                 for all clients; it holds no secret
 *   node-N/   cluster.conf  sherd.conf  node.key
 *   admin/    cluster.conf  sherd.conf  admin.key
 *   gateway/  cluster.conf  sherd.conf  gateway.key
 *
 * With etcd members (backend.h), each node and the administrator also get etcd-ca.pem,
 * etcd-client.pem and etcd-client.key, and the administrator etcd-ca.key. A member's etcd.yaml,
 * etcd-N.pem and etcd-N.key are in its node's folder, or else in etcd-N/.
 *
 * The files of a folder name each other by relative paths, so it can be copied anywhere. */
#ifndef SHERD_CLIENT_CLI_SETUP_BUNDLE_H
#define SHERD_CLIENT_CLI_SETUP_BUNDLE_H

#include "client/base/conf.h"
#include "client/cli/cli.h"
#include "client/cli/setup/backend.h"

/* Writes all of it into --out, which must be new or empty, or else leaves nothing. With --from a
 * node's folder has only node.key, since the node has its configuration. 0, or an exit code. */
int cli_bundle_write(const struct cli *cli, const struct sherd_conf *conf,
                     const struct cli_backend *backend);

/* The folder of a host in which its nodes have their state_dir, as node-N. */
const char *cli_bundle_state_dir(const struct cli_options *options);

#endif
