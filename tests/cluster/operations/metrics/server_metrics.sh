#!/bin/sh
# The servers' /metrics and health paths, through a start, a rebuild and a failover.
. tests/cluster/harness/lib.sh

command -v promtool >/dev/null || { echo "promtool is not installed"; exit 77; }

needs_hooks
cluster_up --secure --nodes 4 --code 2+2 --store disk --recovery-rate 1M
expect 0 sherd cluster down --dir "$cluster"
addresses=
for number in 0 1 2 3; do
    port=$((base_port + 10 + number))
    echo "metrics_port = $port" >>"$cluster/node-$number.conf"
    addresses="$addresses 127.0.0.1:$port"
done
set_clock "$work/clock" 7000
expect 0 sherd cluster start --dir "$cluster"
node kill 1
expect 0 env SHERD_CLOCK_FILE="$work/clock" "$sherd" cluster start 1 --dir "$cluster"
NODES=$addresses SHERD=$sherd CLUSTER=$cluster /usr/bin/python3 "$(dirname "$0")/server_metrics.py" ||
    fail "the checks of metrics and health"
