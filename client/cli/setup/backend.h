/* backend.h - decides where a cluster of `cluster init` keeps the keeper's state.
 *
 *   no option              etcd members on the hosts of three nodes; on one machine, a folder
 *   --etcd                 such members, on one machine too
 *   --etcd-urls            an etcd that exists
 *   --etcd --etcd-urls     members at those addresses, apart from the nodes */
#ifndef SHERD_CLIENT_CLI_SETUP_BACKEND_H
#define SHERD_CLIENT_CLI_SETUP_BACKEND_H

#include "client/cli/local/etcd_plan.h"

struct cli_backend {
    enum { CLI_BACKEND_FOLDER, CLI_BACKEND_EXISTING, CLI_BACKEND_ON_NODES, CLI_BACKEND_APART } kind;
    char urls[CLI_PATH_SIZE];      /* from --etcd-urls */
    struct cli_etcd_plan plan;     /* it has no authority yet; without members its count is 0 */
    size_t nodes[CLI_MEMBERS_MAX]; /* CLI_BACKEND_ON_NODES: whose folder has each member's files */
};

/* *out borrows from `cli` and `conf`. Returns 0, or an exit code. */
int cli_backend_choose(const struct cli *cli, const struct sherd_conf *conf,
                       struct cli_backend *out);

/* The name of the folder that has a member's files: node-N or etcd-N. Returns `out`. */
enum { CLI_FOLDER_NAME_SIZE = 32 };
const char *cli_backend_folder(const struct cli_backend *backend, unsigned member,
                               char out[CLI_FOLDER_NAME_SIZE]);

/* Whether a majority of the members is left when any one host fails. */
bool cli_backend_survives_host(const struct cli_backend *backend);

#endif
