/* node.h - what the nodes of a cluster say of themselves. */
#ifndef SHERD_BENCH_CLUSTER_NODE_H
#define SHERD_BENCH_CLUSTER_NODE_H

#include <sherd/sherd.h>

#include "bench/values.h"

struct bench_node {
    char incarnation[32];
    uint64_t voting, learning, unclean, sealing;
    uint64_t bytes, shards, shard_bytes, undecided;
    uint64_t to_repair; /* keys and partitions that it knows of */
    uint64_t rebuilt_keys, rebuilt_bytes;
    uint64_t uptime_ms, cpu_us, bytes_in, bytes_out; /* since it began */
};

/* What all nodes together have spent. */
struct bench_cost {
    uint64_t cpu_us, bytes_in, bytes_out;
    uint64_t uptime_ms; /* of the one that began last */
};

/* A client for asking nodes; the caller's, for sherd_close. 0, or an exit code after a report. */
int bench_node_client(const char *conf, struct sherd_client **out);

/* The newest map; waits for one. 0, or an exit code after a report. */
int bench_node_map(struct sherd_client *client, struct sherd_cluster_info *out);

/* How a look for one record ends, by a client of its own. `ns` may be NULL. NO_CLUSTER also if none
 * can be opened. */
enum sherd_outcome bench_node_find(const char *conf, const char *ns, const struct bench_key *key);

/* 0; -EAGAIN: the node does not answer now; other negative errno. */
int bench_node_look(struct sherd_client *client, unsigned node, struct bench_node *out);

/* False: one does not answer now. */
bool bench_node_costs(struct sherd_client *client, unsigned nodes, struct bench_cost *out);

#endif
