#!/bin/sh
# gateway_metrics.sh: the gateway's counters equal what its clients sent, its labels are bounded,
# and its health paths follow the cluster.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

if ! command -v promtool >/dev/null || ! command -v redis-benchmark >/dev/null; then
    echo "this needs prometheus and redis-tools"
    exit 77
fi

cluster_up --store memory
expect 0 sherd ns create photos
METRICS_PORT=$(random_port)
gateway_up --redis 127.0.0.1:0 --memcached 127.0.0.1:0 --http 127.0.0.1:0 --threads 2 \
    --metrics-port "$METRICS_PORT"
expect 6 "$gateway" --dir "$cluster" --redis 127.0.0.1:0 --metrics-port "$METRICS_PORT"
says 'in use'

export METRICS_PORT
GATEWAY_PID=$gateway_pid CLUSTER=$cluster /usr/bin/python3 "$(dirname "$0")/test_metrics.py" ||
    fail "see above"
gateway_pids= # the last test has stopped it
wait "$gateway_pid" || fail "the gateway did not end in order"
