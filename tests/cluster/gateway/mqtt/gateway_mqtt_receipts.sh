#!/bin/sh
# gateway_mqtt_receipts.sh: the receipts of MQTT requests in backups, restores and accounts.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh
. tests/cluster/gateway/mqtt/mqtt.sh

cluster_up --nodes 3 --code 2+1
run_python test_receipts
