/* table.h - every metric of servers and gateways. docs/monitoring.md lists the same, which a test
 * checks.
 *
 * Each row is X(ID, type, name, labels, help), and defines SHERD_METRIC_ID. The labels are
 * separated by commas, in the order in which text.h takes their values. */
#ifndef SHERD_CLIENT_METRICS_TABLE_H
#define SHERD_CLIENT_METRICS_TABLE_H

/* clang-format off */
#define SHERD_PROCESS_METRIC_MAP(X) \
    X(PROCESS_CPU, counter, "process_cpu_seconds_total", "", \
      "Processor time of all threads, user and system.") \
    X(PROCESS_RESIDENT, gauge, "process_resident_memory_bytes", "", \
      "Resident memory, including the mapped pages of a disk store.") \
    X(PROCESS_VIRTUAL, gauge, "process_virtual_memory_bytes", "", "Address space in use.") \
    X(PROCESS_OPEN_FDS, gauge, "process_open_fds", "", "Open file descriptors.") \
    X(PROCESS_MAX_FDS, gauge, "process_max_fds", "", "The limit of open file descriptors.") \
    X(PROCESS_START, gauge, "process_start_time_seconds", "", \
      "When the process started, in seconds since 1970.") \
    X(BUILD_INFO, gauge, "sherd_build_info", "program,version", "Always 1.") \
    X(READY, gauge, "sherd_ready", "", "1 if /health/ready succeeds, else 0.")

#define SHERD_SERVER_METRIC_MAP(X) \
    X(NODE_INFO, gauge, "sherd_node_info", "node,cluster,store", "Always 1.") \
    X(OPERATIONS, counter, "sherd_operations_total", "namespace,kind,outcome", \
      "Finished operations that clients reported to this node.") \
    X(OPERATION_DURATION, histogram, "sherd_operation_duration_seconds", "namespace,kind", \
      "Latency of those operations, as the clients measured it.") \
    X(HITS, counter, "sherd_hits_total", "namespace", "Reported reads that found a value.") \
    X(MISSES, counter, "sherd_misses_total", "namespace", "Reported reads that found no value.") \
    X(READS, counter, "sherd_reads_total", "namespace,source", \
      "Reported reads by how they were answered: local_hit, remote_hit, miss or skip.") \
    X(REQUESTS, counter, "sherd_shard_requests_total", "", \
      "Requests that this node served. One operation makes several.") \
    X(RECEIVED_BYTES, counter, "sherd_received_bytes_total", "", \
      "Bytes of requests from the network.") \
    X(SENT_BYTES, counter, "sherd_sent_bytes_total", "", "Bytes of answers to the network.") \
    X(CONNECTIONS, gauge, "sherd_connections", "", \
      "Open connections from clients and other nodes.") \
    X(REFUSALS, counter, "sherd_refusals_total", "reason", \
      "Requests and messages that this node refused or dropped.") \
    X(NAMESPACE_KEYS, gauge, "sherd_namespace_keys", "namespace,tier", \
      "This node's share of the keys: each key counts on one node.") \
    X(NAMESPACE_STORED, gauge, "sherd_namespace_stored_bytes", "namespace,tier", \
      "This node's share of the values' own size.") \
    X(NAMESPACE_HELD, gauge, "sherd_namespace_held_bytes", "namespace,tier", \
      "Bytes of shards on this node, including parity.") \
    X(NAMESPACE_QUOTA, gauge, "sherd_namespace_quota_bytes", "namespace,kind", \
      "The whole namespace's quota. Absent if it has none.") \
    X(HOT_USED, gauge, "sherd_hot_used_bytes", "namespace", \
      "Memory that the hot shards of a namespace on disk use, including their overhead.") \
    X(HOT_CAPACITY, gauge, "sherd_hot_capacity_bytes", "namespace", "Memory that they may use.") \
    X(HOT_HITS, counter, "sherd_hot_hits_total", "namespace", \
      "Reads of a shard that were served from its copy in memory.") \
    X(HOT_MISSES, counter, "sherd_hot_misses_total", "namespace", \
      "Reads of a shard that went to the disk store.") \
    X(HOT_PROMOTIONS, counter, "sherd_hot_promotions_total", "namespace", \
      "Shards that were copied into memory.") \
    X(HOT_DEMOTIONS, counter, "sherd_hot_demotions_total", "namespace", \
      "Copies that were dropped, for space or because their key changed.") \
    X(STORE_USED, gauge, "sherd_store_used_bytes", "tier", \
      "Space that the store uses, including its overhead.") \
    X(STORE_CACHE, gauge, "sherd_store_cache_bytes", "tier", \
      "Estimated part of the used space that caches can give back.") \
    X(STORE_CAPACITY, gauge, "sherd_store_capacity_bytes", "tier", \
      "Space that the store may use. Absent if there is no limit.") \
    X(STORE_FULL, gauge, "sherd_store_full", "tier", "1 if the store has no space for a value.") \
    X(STORE_FAULT, gauge, "sherd_store_fault", "", \
      "1 if the store refuses changes after an error.") \
    X(TOMBSTONES, gauge, "sherd_tombstones", "", "Tombstones on this node.") \
    X(UNDECIDED, gauge, "sherd_undecided_writes", "", \
      "Writes on this node that are neither committed nor aborted yet.") \
    X(LOST_VALUES, gauge, "sherd_lost_values", "", "Keys that are marked as lost on this node.") \
    X(DAMAGED_SHARDS, counter, "sherd_damaged_shards_total", "", \
      "Stored shards that were found damaged.") \
    X(EVICTIONS, counter, "sherd_evictions_total", "", \
      "Values that this node evicted from caches.") \
    X(SHED, counter, "sherd_parity_sheds_total", "", \
      "Cached values whose parity this node dropped to make space.") \
    X(SCRUBBED_BYTES, counter, "sherd_scrubbed_bytes_total", "", "Bytes that the scrub checked.") \
    X(NODE_PARTITIONS, gauge, "sherd_node_partitions", "state", \
      "Partitions in which this node has a slot, by the state of the slot.") \
    X(PARTITIONS_DEGRADED, gauge, "sherd_partitions_degraded", "", \
      "Partitions of the cluster that lack a reachable voter, as this node sees it.") \
    X(PARTITIONS_LOST, gauge, "sherd_partitions_lost", "", \
      "Partitions of the cluster that are lost, by this node's map.") \
    X(PEERS_UNREACHABLE, gauge, "sherd_peers_unreachable", "", \
      "Other nodes that this node has not reached for 3 seconds.") \
    X(KEEPER_REACHABLE, gauge, "sherd_keeper_reachable", "", \
      "1 if this node has heard the keeper in the last 3 seconds.") \
    X(IS_KEEPER, gauge, "sherd_is_keeper", "", "1 if this server is the keeper.") \
    X(KEEPER_CHANGES, counter, "sherd_keeper_changes_total", "", \
      "How often this server has seen a new keeper take over. Only candidates see that.") \
    X(LEASE_REACHABLE, gauge, "sherd_lease_reachable", "backend", \
      "1 if this server can use the keeper's lease and state. Absent unless it is a candidate.") \
    X(ORIGIN_FETCHES, counter, "sherd_origin_fetches_total", "", \
      "Reads of an origin by this node.") \
    X(ORIGIN_JOINED, counter, "sherd_origin_joined_total", "", \
      "Misses that have shared the fetch of another.") \
    X(ORIGIN_WRITES, counter, "sherd_origin_writes_total", "", \
      "Puts and deletes that an origin has taken from this node.") \
    X(ORIGIN_FAILURES, counter, "sherd_origin_failures_total", "", \
      "Calls of an origin that have failed.") \
    X(ORIGIN_UNWRITTEN, gauge, "sherd_origin_unwritten_keys", "", \
      "Keys that this node has queued for writing to their origin.") \
    X(ORIGIN_FAILING, gauge, "sherd_origin_failing_keys", "", \
      "Those of the queued keys whose last attempt has failed.") \
    X(ORIGIN_REFUSED, gauge, "sherd_origin_refused_keys", "", \
      "Keys of this agent whose acknowledged write the origin refuses.") \
    X(ORIGIN_LOST, gauge, "sherd_origin_lost_keys", "", \
      "Keys of this agent whose acknowledged write was lost before the origin had it.") \
    X(ETCD_MEMBERS_DOWN, gauge, "sherd_etcd_members_down", "", \
      "Members of etcd that are down. Only on the keeper's server, or while there is none.") \
    X(RAFT_FAILING, gauge, "sherd_raft_failing", "", \
      "1 if Raft namespaces cannot be written. On the same servers.") \
    X(NODE_BUSY, gauge, "sherd_node_busy_ratio", "", \
      "How busy this node was in the last second, from 0 to 1.") \
    X(NODE_FULL, gauge, "sherd_node_full_ratio", "", \
      "The used share of this node's fuller tier, without caches.") \
    X(HOST_CPU, gauge, "sherd_host_cpu_ratio", "", \
      "The use of the processors that this server may run on, or of their quota.") \
    X(HOST_CPUS, gauge, "sherd_host_cpus", "", \
      "The processors that this server may use.") \
    X(HOST_MEMORY_USED, gauge, "sherd_host_memory_used_bytes", "", \
      "Memory in use on the host, or in the control group.") \
    X(HOST_MEMORY_TOTAL, gauge, "sherd_host_memory_total_bytes", "", \
      "Memory of the host, or the limit of the control group.") \
    X(HOST_DISK_USED, gauge, "sherd_host_disk_used_bytes", "", \
      "Used space in the file system of state_dir.") \
    X(HOST_DISK_TOTAL, gauge, "sherd_host_disk_total_bytes", "", \
      "Used and available space in that file system.") \
    X(HOST_DISK_BUSY, gauge, "sherd_host_disk_busy_ratio", "", \
      "The share of the last second in which its device worked.") \
    X(HOST_NETWORK_IN, gauge, "sherd_host_network_in_bytes_per_second", "", \
      "What the host received in the last second, without loopback.") \
    X(HOST_NETWORK_OUT, gauge, "sherd_host_network_out_bytes_per_second", "", \
      "What the host sent in the last second, without loopback.") \
    X(MAP_VERSION, gauge, "sherd_map_version", "", "The version of this node's cluster map.") \
    X(CLOCK_SKEW, gauge, "sherd_clock_skew_seconds", "", \
      "How far this node's clock is ahead of the cluster's time. Negative if it is behind.") \
    X(REPAIR_ACTIVE, gauge, "sherd_repair_active", "task", \
      "1 for the repair task that is running, 0 for the others.") \
    X(REPAIR_PROGRESS, gauge, "sherd_repair_progress_ratio", "", \
      "The finished share of the running task's partitions. 1 if no task is running.") \
    X(REPAIR_BACKLOG, gauge, "sherd_repair_backlog", "", \
      "Keys and partitions that this node has yet to repair.") \
    X(REPAIRED_KEYS, counter, "sherd_repaired_keys_total", "", \
      "Keys that were repaired one by one, after a write or read missed a shard.") \
    X(REBUILT_KEYS, counter, "sherd_rebuilt_keys_total", "", "Keys that repair tasks rebuilt.") \
    X(REBUILT_BYTES, counter, "sherd_rebuilt_bytes_total", "", "Bytes that repair tasks rebuilt.")

#define SHERD_KEEPER_METRIC_MAP(X) \
    X(KEEPER_NODES, gauge, "sherd_keeper_nodes", "state", "Nodes of the cluster, by state.") \
    X(KEEPER_NODE_UP, gauge, "sherd_keeper_node_up", "node,endpoint", \
      "1 if the keeper hears the node.") \
    X(KEEPER_CANDIDATES, gauge, "sherd_keeper_candidates", "", \
      "Running servers that can be the keeper, this one included.") \
    X(KEEPER_PARTITIONS, gauge, "sherd_keeper_partitions", "", "Partitions of the cluster.") \
    X(KEEPER_PARTITIONS_IN, gauge, "sherd_keeper_partitions_in_state", "state", \
      "Partitions by state. One partition can be in several states.") \
    X(KEEPER_MOVES, gauge, "sherd_keeper_moves_remaining", "", \
      "Slots that are still to move between nodes, including those under way.") \
    X(KEEPER_FAULT, gauge, "sherd_keeper_fault", "", "1 if the keeper cannot write its map.")

#define SHERD_GATEWAY_METRIC_MAP(X) \
    X(GATEWAY_REQUESTS, counter, "sherd_gateway_requests_total", \
      "protocol,kind,outcome,namespace", \
      "Answered requests. The kind is the command, or the name of the HTTP route.") \
    X(GATEWAY_REQUEST_DURATION, histogram, "sherd_gateway_request_duration_seconds", \
      "protocol,kind,namespace", "Time from reading a request until its reply is ready.") \
    X(GATEWAY_CLUSTER_REQUESTS, counter, "sherd_gateway_cluster_requests_total", "", \
      "Requests that reached the cluster.") \
    X(GATEWAY_HITS, counter, "sherd_gateway_hits_total", "", "Reads of a key that had a value.") \
    X(GATEWAY_MISSES, counter, "sherd_gateway_misses_total", "", "Reads of a key that had none.") \
    X(GATEWAY_WRITES, counter, "sherd_gateway_writes_total", "", "Requests that changed a key.") \
    X(GATEWAY_FAILURES, counter, "sherd_gateway_failures_total", "", \
      "Requests that the cluster failed.") \
    X(GATEWAY_CONNECTIONS, gauge, "sherd_gateway_connections", "", "Open connections.") \
    X(GATEWAY_ACCEPTED, counter, "sherd_gateway_connections_accepted_total", "", \
      "Connections that were accepted.") \
    X(GATEWAY_BUFFERED_BYTES, gauge, "sherd_gateway_buffered_bytes", "", \
      "Bytes of requests and replies that are held in memory.") \
    X(GATEWAY_SEARCH_KEYS, gauge, "sherd_gateway_search_keys", "namespace", \
      "Keys in this gateway's search index, with or without text.") \
    X(GATEWAY_SEARCH_READS, counter, "sherd_gateway_search_reads_total", "namespace", \
      "Values that were read for the search index.") \
    X(GATEWAY_SEARCH_CURRENT, gauge, "sherd_gateway_search_current", "namespace", \
      "1 if the search index is complete and follows the changes.") \
    X(GATEWAY_SEARCH_BYTES, gauge, "sherd_gateway_search_bytes", "namespace", \
      "Size of the search index's file.") \
    X(GATEWAY_REFUSALS, counter, "sherd_gateway_refusals_total", "reason", \
      "Clients that were turned away: connection_limit, other_limit or access.")
/* clang-format on */

#define SHERD_METRIC_MAP(X)     \
    SHERD_PROCESS_METRIC_MAP(X) \
    SHERD_SERVER_METRIC_MAP(X) SHERD_KEEPER_METRIC_MAP(X) SHERD_GATEWAY_METRIC_MAP(X)

enum sherd_metric {
#define X(id, type, name, labels, help) SHERD_METRIC_##id,
    SHERD_METRIC_MAP(X)
#undef X
        SHERD_METRICS
};

#endif
