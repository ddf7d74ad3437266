#!/bin/sh
# gateway_mqtt.sh: requests, repeated deliveries and announcements, through a Mosquitto broker.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh
. tests/cluster/gateway/mqtt/mqtt.sh

cluster_up --nodes 3 --code 2+1
[ $# -gt 0 ] || set -- test_requests test_connection
run_python "$@"
