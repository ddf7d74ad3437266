/* state_dir.h - whether a server's state_dir is the one that it should have.
 *
 * A disk that is not mounted, or that belongs to another node or cluster, must not look like a node
 * that has lost its data. So a server begins a new store only in a folder that exists, holds no
 * foreign store and is not on the bare mount point of its last disk, or when the keeper says that
 * the node never had one. The checks change nothing when they refuse. They return 0, or a negative
 * errno, logged. */
#ifndef SHERD_SERVER_NODE_STATE_DIR_H
#define SHERD_SERVER_NODE_STATE_DIR_H

#include <stdatomic.h>

#include "client/access/credential.h"
#include "client/base/conf.h"

enum { SHERD_STORE_PATH_BYTES_MAX = SHERD_CONF_PATH_BYTES_MAX + 32 };

/* The folder of a node's store within state_dir. */
void sherd_state_dir_store_path(const struct sherd_conf *conf, int node,
                                char out[SHERD_STORE_PATH_BYTES_MAX]);

/* Returns a node whose store is in state_dir, or -1. It is -1 as well if a running server holds
 * such a store, because the nodes then share the folder. */
int sherd_state_dir_find_idle_store(const struct sherd_conf *conf);

/* Before the store is opened. `init` is the option --init. It may wait five seconds for the keeper,
 * or for the servers with which this one shares the folder. That time does not run while
 * etcd is unreachable. With an empty folder that is no mount point, it waits until it has seen a
 * map. -ECANCELED, which is not logged: *stop was set. */
int sherd_state_dir_check(const struct sherd_conf *conf, const struct sherd_credential *credential,
                          bool init, const atomic_bool *stop);

/* Before anything is written to a store of `cluster`. It waits up to a second for the keeper or a
 * node of that cluster, and refuses if the keeper or most nodes are of another. */
int sherd_state_dir_check_cluster(const struct sherd_conf *conf,
                                  const struct sherd_credential *credential, uint64_t cluster);

/* Before a server without a disk loads a memory image of `cluster`. False if the keeper or most
 * nodes are of another cluster, or if the keeper has no map, as before --init. It logs nothing. */
bool sherd_state_dir_is_cluster_current(const struct sherd_conf *conf,
                                        const struct sherd_credential *credential,
                                        uint64_t cluster);

/* Renames this node's damaged store to the first free one of store-N.damaged, store-N.damaged.2,
 * and so on. */
int sherd_state_dir_set_aside(const struct sherd_conf *conf);

#endif
