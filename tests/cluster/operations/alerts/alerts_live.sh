#!/bin/sh
# alerts_live.sh: a real Prometheus scrapes a cluster and a gateway under load. Every query of the
# dashboard returns data, and killing a node fires its alert.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

if ! command -v prometheus >/dev/null || ! /usr/bin/python3 -c 'import redis, yaml'; then
    echo "this needs prometheus, python3-redis and python3-yaml"
    exit 77
fi

cluster_up --store disk --metrics --json
cp "$out" "$work/up.json"
spare_port=$(random_port)
gateway_up --redis 127.0.0.1:0 --metrics-port "$spare_port"
SHERD=$sherd CLUSTER=$cluster WORK=$work METRICS_PORT=$spare_port \
    PROMETHEUS_PORT=$((spare_port + 1)) /usr/bin/python3 "$(dirname "$0")/test_live.py" ||
    fail "see above"
