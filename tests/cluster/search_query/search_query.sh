#!/bin/sh
# Search as its users see it, over HTTP and with `sherd search`, on a cluster with keys.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

unset SHERD_GATEWAY_URL
cluster_up --secure --nodes 3 --code 2+1
expect 6 sherd search --dir "$cluster" apple
says 'no gateway is running'
expect 0 sherd cluster start --gateway --dir "$cluster"
expect 0 sherd set fruit 'a red apple'
expect 2 sherd search --dir "$cluster" apple
says 'sherd ns set default --search on'
expect 0 sherd ns set default --search on
prints searchable
expect 0 sherd search --dir "$cluster" --timeout 60s 'red AND app*'
prints "$(printf 'fruit\ta red apple')"
expect 0 sherd search --conf "$cluster/cluster.conf" apple
prints fruit

echo '== a backup keeps the rule'
expect 0 sherd ns create saved --search on
expect 0 sherd -n saved backup "$work/archive"
expect 0 sherd ns drop saved
expect 0 sherd restore "$work/archive"
expect 0 sherd ns show saved --json
prints '"search":true'

echo '== without a quorum, the error names the cluster'
node stop 1
node stop 2
expect 5 sherd search --dir "$cluster" apple
! grep -q gateway "$err" || fail "the error names the gateway"
expect 5 sherd search --dir "$cluster" --timeout 1s apple
expect 0 sherd cluster start --dir "$cluster"
expect 0 sherd search --dir "$cluster" --timeout 60s apple

gateway_up --http 127.0.0.1:0 --threads 2
export HTTP_GATEWAY="$gateway" HTTP_SHERD="$sherd" HTTP_CLUSTER="$cluster" HTTP_WORK="$work"
export PYTHONPATH="$PWD/tests/cluster/gateway/http:$PWD/tests/cluster/gateway/http_access"
cd tests/cluster/search_query || exit 2
/usr/bin/python3 -m unittest "$@" || fail "the Python tests"
