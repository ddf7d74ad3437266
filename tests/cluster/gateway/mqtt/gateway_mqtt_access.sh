#!/bin/sh
# gateway_mqtt_access.sh: MQTT on a cluster with keys: sign-in, TLS, the broker's ACL, and credit.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh
. tests/cluster/gateway/mqtt/mqtt.sh

SHERD_JWT_SECRET=$(openssl rand -hex 32)
export SHERD_JWT_SECRET
cluster_up --nodes 3 --code 2+1 --secure
[ $# -gt 0 ] || set -- test_access
run_python "$@"
