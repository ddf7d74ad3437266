#!/bin/sh
# The gateway's reports on the cluster, against those of the command line.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

cluster_up --store disk --secure --nodes 4 --code 2+1 --zones 4
expect 0 sherd ns create hidden --code 2+2
expect 0 sherd user add limited --role writer --ns default --out "$work/limited.key"
expect 0 sherd user add tenant --role writer --prefix mine/ --out "$work/tenant.key"

gateway_up --http 127.0.0.1:0 --threads 2
export HTTP_GATEWAY="$gateway" HTTP_SHERD="$sherd" HTTP_CLUSTER="$cluster" HTTP_WORK="$work"
export PYTHONPATH="$PWD/tests/cluster/gateway/http:$PWD/tests/cluster/gateway/http_access"
cd tests/cluster/gateway/state || exit 2
/usr/bin/python3 -m unittest test_state.Healthy test_state.Outage || fail "the Python tests"
