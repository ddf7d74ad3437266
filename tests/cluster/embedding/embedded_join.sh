#!/bin/sh
# embedded_join.sh HOST: a node inside host.c joins a cluster of servers with keys, and takes data.
# Its removal stops the node, and not the program.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/harness/by_hand.sh
. "$(dirname "$0")/../harness/by_hand.sh"

cluster_up --code 1+1 --nodes 2 --secure
expect 0 sherd set fruit cherry
endpoint=127.0.0.1:$((base_port + 17))
credential=$(sed -n 's/^credential *= *"\(.*\)"/\1/p' "$cluster/node-0.conf")
(cd "$cluster" && exec "$1" "join=127.0.0.1:$base_port" "nodes=$endpoint" store=memory \
    max_memory=256MiB "credential=$credential" >"$work/host" 2>&1) &
pids=$!
file_says "$work/host" serving
status_says "$endpoint.* up"
expect 0 sherd node remove "$endpoint"
wait "$pids" || fail "the program has failed: $(tail "$work/host")"
pids=
file_says "$work/host" 'was removed from the cluster'
expect 0 sherd get fruit
prints cherry
