/* local_node.h - opens this node's stores, and owns and connects the modules of this folder.
 *
 * Only the service holds a node. It gives the modules above the members that each of them needs. */
#ifndef SHERD_SERVER_NODE_LOCAL_NODE_H
#define SHERD_SERVER_NODE_LOCAL_NODE_H

#include "client/access/credential.h"
#include "client/base/conf.h"
#include "server/node/index/indexer.h"
#include "server/node/records.h"

struct sherd_local_node {
    struct sherd_local_clock clock;
    struct sherd_counters counters;
    struct sherd_stores stores;
    struct sherd_partitions partitions;
    struct sherd_partition_state states[SHERD_PARTITIONS];
    struct sherd_work_queues queues;
    struct sherd_metadata metadata;
    struct sherd_parity parity;
    struct sherd_records records;
    struct sherd_indexer indexer;
};

/* `node` is all zero, and must not move afterwards. `incarnation` is the one to use if the store
 * remembers none. */
void sherd_local_node_init(struct sherd_local_node *node, const struct sherd_conf *conf,
                           uint64_t incarnation, struct sherd_signals *signals);

/* Opens the stores that the configuration names, and reads back the node metadata. If there is
 * none, it saves the incarnation. It loads the memory image, if there is one, and builds the
 * ordered index. 0, or negative errno, logged. */
int sherd_local_node_open(struct sherd_local_node *node, const struct sherd_conf *conf,
                          const struct sherd_credential *credential, uint64_t budget_bytes);

/* Also closes the stores. */
void sherd_local_node_fini(struct sherd_local_node *node);

#endif
